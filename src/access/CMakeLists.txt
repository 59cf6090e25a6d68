find_package(OpenSSL 3 REQUIRED)

inkmesh_library(inkmesh_access)
target_link_libraries(inkmesh_access PUBLIC inkmesh_model OpenSSL::SSL)
