inkmesh_test(test_server
  LABELS server threads short
  SOURCES
    ../support/test_clock.cpp
    server_fixture.cpp
    raw_client.cpp
    timed_waits.cpp
    tls_client.cpp
    arrived_test.cpp
    back_end_test.cpp
    backlog_test.cpp
    chunked_body_test.cpp
    client_memory_test.cpp
    client_protocol_test.cpp
    compression_test.cpp
    deflate_test.cpp
    endpoints_test.cpp
    events_test.cpp
    frame_walk_test.cpp
    frames_out_test.cpp
    handshake_test.cpp
    hazards_test.cpp
    held_frames_test.cpp
    http_memory_test.cpp
    http_reader_test.cpp
    http_syntax_test.cpp
    http_test.cpp
    missing_page_test.cpp
    limits_test.cpp
    local_gate_test.cpp
    long_messages_test.cpp
    outbox_test.cpp
    sessions_test.cpp
    sign_in_gate_test.cpp
    stop_test.cpp
    yjs_protocol_test.cpp
    tls_test.cpp
  LINKS inkmesh_wiring
)
target_link_options(test_server PRIVATE LINKER:--wrap=pthread_cond_clockwait)

# The tests that depend on the threads once more, with the server on the caller's event loop.
add_test(NAME server.without_threads COMMAND test_server --gtest_filter=*Arrived*:Backlog.*:CompressionTest.*:Endpoints.*:EventStreams.*:FramesOut.*:Hazards.*:HttpMemory.*:LongMessages.*:Sessions.*:Stop.*:Tls.*)
set_tests_properties(server.without_threads PROPERTIES LABELS "server;threads" ENVIRONMENT INKMESH_TEST_SHARDS=0 TIMEOUT ${INKMESH_TEST_TIMEOUT_S})

# A request without a declaration of its needs does not compile. The same file with the declaration does.
if(NOT INKMESH_SANITIZE)
  set(check_needs ${CMAKE_CXX_COMPILER} -std=c++17 -fsyntax-only -I${CMAKE_SOURCE_DIR}/include -I${CMAKE_SOURCE_DIR}/src
                  ${CMAKE_CURRENT_SOURCE_DIR}/request_without_needs.cpp)
  add_test(NAME server.request_with_needs COMMAND ${check_needs})
  add_test(NAME server.request_without_needs COMMAND ${check_needs} -DWITHOUT_NEEDS)
  set_tests_properties(server.request_without_needs PROPERTIES
    PASS_REGULAR_EXPRESSION "error: .*declare what this request needs")
  set_tests_properties(server.request_with_needs server.request_without_needs PROPERTIES LABELS server TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
endif()
