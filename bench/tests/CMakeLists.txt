inkmesh_test(bench_test LABELS bench LINKS inkmesh_bench_load)

if(NOT INKMESH_SANITIZE)
  find_package(Python3 REQUIRED COMPONENTS Interpreter)
  add_test(NAME bench.manual COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/manual_test.py)
  set_tests_properties(bench.manual PROPERTIES LABELS bench TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
endif()
