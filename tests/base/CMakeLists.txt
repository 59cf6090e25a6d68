inkmesh_test(test_base LABELS base short LINKS ${UNISTRING})
target_compile_definitions(test_base PRIVATE INKMESH_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
