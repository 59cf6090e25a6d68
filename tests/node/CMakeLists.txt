inkmesh_test(test_node LABELS node threads short LINKS inkmesh_node inkmesh_wire inkmesh_memory_store)
inkmesh_link_first(test_node inkmesh_node inkmesh_wire inkmesh_access inkmesh_model)
target_include_directories(test_node SYSTEM PRIVATE ${RAPIDJSON_INCLUDE_DIRS})
target_sources(test_node PRIVATE ../support/test_clock.cpp)
