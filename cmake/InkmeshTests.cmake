# Functions that declare tests.
#
# scripts/test gives CTest four slots for each core. A test that mostly waits takes one slot, so several of them run beside the
# tests that compute. No test runs alone, and none may depend on how fast the machine is.

find_program(NODE_JS NAMES node nodejs REQUIRED)

# The timeout only ends a test that hangs.
set(INKMESH_TEST_TIMEOUT_S 400)
if(INKMESH_SANITIZE)
  set(INKMESH_TEST_TIMEOUT_S 900)
endif()

# inkmesh_js_test(NAME FILE [LABELS ...] [FIXTURES ...] [BUSY] [BROWSER] [LONG]): a file for Node's test runner. It finds the
# programs of this build in its environment. Exit status 77 says that this machine does not allow the test.
#   BUSY     it keeps a core busy for most of its time
#   BROWSER  it starts Chromium, and gets the label `browser`. Implies BUSY
#   LONG     it takes more than half a minute, so it starts early
function(inkmesh_js_test name file)
  cmake_parse_arguments(PARSE_ARGV 2 arg "BUSY;BROWSER;LONG" "" "LABELS;FIXTURES")
  set(slots 1)
  if(arg_BUSY OR arg_BROWSER)
    set(slots 3)
  endif()
  if(arg_BROWSER)
    list(APPEND arg_LABELS browser)
  endif()
  set(cost 10)
  if(arg_LONG)
    set(cost 60)
  endif()
  set(environment
    INKMESH_BIN=$<TARGET_FILE:inkmesh>
    INKMESH_OTHER_VERSION_BIN=${CMAKE_BINARY_DIR}/inkmesh_other_version
    INKMESH_RELEASED_BIN=${CMAKE_BINARY_DIR}/released/usr/bin/inkmesh
    INKMESH_BUILD=${CMAKE_BINARY_DIR}
    INKMESH_ARTIFACTS=${CMAKE_BINARY_DIR}/artifacts
    INKMESH_SANITIZE=${INKMESH_SANITIZE})
  get_filename_component(file ${file} ABSOLUTE)
  add_test(NAME ${name} COMMAND ${NODE_JS} --test-reporter=spec ${file} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES
    LABELS "${arg_LABELS}"
    FIXTURES_REQUIRED "${arg_FIXTURES}"
    ENVIRONMENT "${environment}"
    PROCESSORS ${slots}
    COST ${cost}
    TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
    SKIP_RETURN_CODE 77)
endfunction()
