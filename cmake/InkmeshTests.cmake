# Functions that declare tests.
#
# scripts/test gives CTest six slots for each core. A test that mostly waits takes one slot, so several of them run beside the
# tests that compute. No test runs alone, and none may depend on how fast the machine is.
#
# The tests with the label `short` are the short suite. It has only the Debian packages that scripts/test names for it.

find_program(NODE_JS NAMES node nodejs REQUIRED)

# The timeout only ends a test that hangs.
set(INKMESH_TEST_TIMEOUT_S 900)

# The program that end-to-end tests run.
set(INKMESH_TESTED_PROGRAM $<TARGET_FILE:inkmesh>)
if(INKMESH_PACKAGED)
  set(INKMESH_TESTED_PROGRAM ${CMAKE_SOURCE_DIR}/build/package/inkmesh)
  if(NOT EXISTS ${INKMESH_TESTED_PROGRAM})
    message(FATAL_ERROR "${INKMESH_TESTED_PROGRAM} is missing. Run scripts/package first.")
  endif()
endif()

# For tests that connect only to this machine. With extra certificates, each Node.js process takes 0.15 s of CPU time longer to start.
set(INKMESH_NO_EXTRA_CERTIFICATES ENVIRONMENT_MODIFICATION NODE_EXTRA_CA_CERTS=unset:)

# Options for the sources and programs of tests. The libraries that they test stay optimized.
add_library(inkmesh_test_code INTERFACE)
target_include_directories(inkmesh_test_code INTERFACE ${CMAKE_SOURCE_DIR}/tests)
target_compile_options(inkmesh_test_code INTERFACE ${INKMESH_NOT_OPTIMIZED})
target_link_libraries(inkmesh_test_code INTERFACE inkmesh_common)
find_program(LLD ld.lld)
if(LLD AND NOT CMAKE_CROSSCOMPILING)
  target_link_options(inkmesh_test_code INTERFACE -fuse-ld=lld)
endif()

# Measures the CPU time of each test for scripts/test. It has no sanitizer, which would slow down the start of each test.
add_executable(cpu_time ${CMAKE_SOURCE_DIR}/tests/support/cpu_time.cpp)
target_compile_options(cpu_time PRIVATE -Wall -Wextra $<$<BOOL:${INKMESH_WERROR}>:-Werror>)
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_LIST_DIR}/measure_tests.cmake)

# inkmesh_labels_need(LABELS [TARGET...]): the target tests_LABEL builds the programs that the tests with this label run.
function(inkmesh_labels_need labels)
  foreach(label ${labels})
    if(NOT TARGET tests_${label})
      add_custom_target(tests_${label})
    endif()
    if(ARGN)
      add_dependencies(tests_${label} ${ARGN})
    endif()
  endforeach()
endfunction()

# inkmesh_test(NAME LABELS ... [SOURCES ...] LINKS ...): a GoogleTest program. Its sources are the named ones, or else every
# *_test.cpp in the current folder and below it. CTest runs each of its tests in a process of its own. .ci/run repeats the tests
# with the label `threads` under ThreadSanitizer.
function(inkmesh_test name)
  cmake_parse_arguments(arg "" "" "LABELS;SOURCES;LINKS" ${ARGN})
  if(NOT arg_SOURCES)
    file(GLOB_RECURSE arg_SOURCES CONFIGURE_DEPENDS *_test.cpp)
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE inkmesh_test_code ${arg_LINKS} GTest::gmock GTest::gtest GTest::gtest_main)
  gtest_discover_tests(${name} TEST_LIST ${name}_tests DISCOVERY_TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
    PROPERTIES TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
  # gtest_discover_tests() keeps only the first of several labels, so this file sets them afterwards.
  set(labels ${CMAKE_CURRENT_BINARY_DIR}/${name}_labels.cmake)
  file(WRITE ${labels} "set_tests_properties(\${${name}_tests} PROPERTIES LABELS \"${arg_LABELS}\")\n")
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${labels})
  inkmesh_labels_need("${arg_LABELS}" ${name})
endfunction()

# inkmesh_link_first(PROGRAM LIBRARY...): for tests that spend their time in these libraries. The linker keeps the first copy of each
# template and inline function, so the libraries would otherwise call the unoptimized copies from the tests.
function(inkmesh_link_first program)
  list(TRANSFORM ARGN REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
  list(JOIN files "," files)
  target_link_options(${program} PRIVATE "LINKER:--whole-archive,${files},--no-whole-archive")
endfunction()

# inkmesh_js_test(NAME FILE [LABELS ...] [FIXTURES ...] [BUSY] [BROWSER] [LONG] [COSTLY]): a file for Node's test runner. It finds the
# programs of this build in its environment. Exit status 77 says that this machine does not allow the test.
#   BUSY     it keeps a core busy for most of its time
#   BROWSER  it starts Chromium, and gets the label `browser`. Implies BUSY
#   LONG     it takes more than half a minute, so it starts early
#   COSTLY   it gets the label `costly`, which only `.ci/run --all` includes
# A test with the label `soak` runs only with the CTest configuration of that name.
function(inkmesh_js_test name file)
  cmake_parse_arguments(PARSE_ARGV 2 arg "BUSY;BROWSER;LONG;COSTLY" "" "LABELS;FIXTURES")
  set(slots 1)
  if(arg_BUSY OR arg_BROWSER)
    set(slots 3)
  endif()
  if(arg_BROWSER)
    list(APPEND arg_LABELS browser)
  endif()
  if(arg_COSTLY)
    list(APPEND arg_LABELS costly)
  endif()
  if("released" IN_LIST arg_FIXTURES OR "debian_packages" IN_LIST arg_FIXTURES)
    list(APPEND arg_LABELS last_release)
  endif()
  # CTest starts tests in the order of their cost. One that needs several slots must not be left for the end, because tests with
  # one slot would take each slot that becomes free.
  math(EXPR cost "${slots} * 10")
  if(arg_LONG)
    math(EXPR cost "${cost} + 30")
  endif()
  set(environment
    INKMESH_BIN=${INKMESH_TESTED_PROGRAM}
    INKMESH_OTHER_VERSION_BIN=${CMAKE_BINARY_DIR}/inkmesh_other_version
    INKMESH_BUILD=${CMAKE_BINARY_DIR}
    INKMESH_ARTIFACTS=${CMAKE_BINARY_DIR}/artifacts
    INKMESH_SANITIZE=${INKMESH_SANITIZE})
  get_filename_component(file ${file} ABSOLUTE)
  set(only "")
  if("soak" IN_LIST arg_LABELS)
    set(only CONFIGURATIONS soak)
  endif()
  add_test(NAME ${name} ${only} COMMAND ${NODE_JS} --test-reporter=spec ${file} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
  set_tests_properties(${name} PROPERTIES
    LABELS "${arg_LABELS}"
    FIXTURES_REQUIRED "${arg_FIXTURES}"
    ENVIRONMENT "${environment}"
    ${INKMESH_NO_EXTRA_CERTIFICATES}
    PROCESSORS ${slots}
    COST ${cost}
    TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
    SKIP_RETURN_CODE 77)
  inkmesh_labels_need("${arg_LABELS}" inkmesh inkmesh_other_version)
endfunction()
