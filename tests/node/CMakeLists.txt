inkmesh_test(test_node LABELS node services wiring threads short
  LINKS inkmesh_wiring inkmesh_wire inkmesh_memory_store inkmesh_source_folder yaml-cpp)
# The tests of the services and of the table of routes share most headers with these, so they share the program.
file(GLOB others CONFIGURE_DEPENDS ../services/*/*_test.cpp ../wiring/*_test.cpp)
list(FILTER others EXCLUDE REGEX "/services/(yjs|documents)/")
target_sources(test_node PRIVATE ${others} ../support/test_clock.cpp)
inkmesh_link_first(test_node inkmesh_node inkmesh_services inkmesh_wire inkmesh_access inkmesh_model)
target_include_directories(test_node SYSTEM PRIVATE ${RAPIDJSON_INCLUDE_DIRS})
