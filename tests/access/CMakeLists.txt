inkmesh_test(test_access LABELS access short LINKS inkmesh_access)
target_compile_definitions(test_access PRIVATE INKMESH_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
