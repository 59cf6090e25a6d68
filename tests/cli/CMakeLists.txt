inkmesh_test(test_cli LABELS cli short LINKS inkmesh_cli inkmesh_access inkmesh_config inkmesh_store inkmesh_wire inkmesh_source_folder)
target_compile_definitions(test_cli PRIVATE INKMESH_CLUSTER_YAML="${CMAKE_SOURCE_DIR}/cluster.yaml"
  INKMESH_SHARED_CASES="${CMAKE_CURRENT_SOURCE_DIR}/formats/shared_cases.json")
target_sources(test_cli PRIVATE ../support/test_clock.cpp)
