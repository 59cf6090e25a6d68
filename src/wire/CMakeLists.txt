find_path(CEREAL_INCLUDE_DIR cereal/cereal.hpp REQUIRED)

inkmesh_library(inkmesh_wire)
# Tests link the program with another mesh_version.cpp (tests/e2e/CMakeLists.txt).
set_source_files_properties(mesh_version.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(inkmesh_wire PUBLIC inkmesh_model)
target_include_directories(inkmesh_wire SYSTEM PRIVATE ${CEREAL_INCLUDE_DIR})
