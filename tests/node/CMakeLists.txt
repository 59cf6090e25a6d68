inkmesh_test(test_node LABELS node threads LINKS inkmesh_node inkmesh_wire inkmesh_memory_store)
target_include_directories(test_node SYSTEM PRIVATE ${RAPIDJSON_INCLUDE_DIRS})
target_sources(test_node PRIVATE ../support/test_clock.cpp)
