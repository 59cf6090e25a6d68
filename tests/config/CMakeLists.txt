inkmesh_test(test_config LABELS config short LINKS inkmesh_config)
target_compile_definitions(test_config PRIVATE INKMESH_CLUSTER_YAML="${CMAKE_SOURCE_DIR}/cluster.yaml"
  INKMESH_CONFIGURATION_MD="${CMAKE_SOURCE_DIR}/docs/reference/configuration.md")
