add_subdirectory(config)

inkmesh_test(test_node
  LABELS node threads
  SOURCES
    document_content_test.cpp
    document_outlet_test.cpp
    documents_saving_test.cpp
    document_transfers_test.cpp
    documents_test.cpp
    effects_test.cpp
    file_transfers_test.cpp
    http_routes_test.cpp
    inbox_test.cpp
    logging_test.cpp
    mailbox_test.cpp
    memory_test.cpp
    metrics_test.cpp
    problems_test.cpp
    process_test.cpp
    reload_test.cpp
    repeated_lines_test.cpp
    run_node_test.cpp
    signals_test.cpp
    status_json_test.cpp
    trends_test.cpp
  LINKS inkmesh_node inkmesh_wire
)
target_include_directories(test_node SYSTEM PRIVATE ${RAPIDJSON_INCLUDE_DIRS})
