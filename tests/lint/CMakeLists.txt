# scripts/lint finds faults. It looks at sources alone: once is enough, whatever the sanitizer.
if(INKMESH_SANITIZE)
  return()
endif()
find_package(Python3 REQUIRED COMPONENTS Interpreter)

add_test(NAME lint.tools COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
set_tests_properties(lint.tools PROPERTIES LABELS lint PROCESSORS 3 COST 60 TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
inkmesh_labels_need(lint)
