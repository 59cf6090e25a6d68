find_package(OpenSSL 3 REQUIRED)
find_path(ROBIN_MAP_INCLUDE_DIR tsl/robin_map.h REQUIRED)

inkmesh_library(inkmesh_model)
target_link_libraries(inkmesh_model PUBLIC inkmesh_base PRIVATE OpenSSL::Crypto)
# An object of its own, so that the simulator's mutants need not compile it again.
set_source_files_properties(variants.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
