find_package(OpenSSL 3 REQUIRED)

inkmesh_library(inkmesh_model)
target_link_libraries(inkmesh_model PRIVATE OpenSSL::Crypto)
