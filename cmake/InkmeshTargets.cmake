# The compiler options of all targets, and functions that declare a library and a test program.

add_library(inkmesh_common INTERFACE)
target_include_directories(inkmesh_common INTERFACE ${CMAKE_SOURCE_DIR}/include ${CMAKE_SOURCE_DIR}/src)
target_compile_options(inkmesh_common INTERFACE -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Werror
                                                -fno-omit-frame-pointer)
target_link_libraries(inkmesh_common INTERFACE Threads::Threads)
if(CMAKE_UNITY_BUILD)
  # GCC takes the sources of a batch for headers, whose classes must not have members from an unnamed namespace.
  target_compile_options(inkmesh_common INTERFACE $<$<COMPILE_LANG_AND_ID:CXX,GNU>:-Wno-subobject-linkage>)
  # A batch names its sources by absolute paths. Without them in __FILE__, ccache finds the objects of another checkout.
  target_compile_options(inkmesh_common INTERFACE -fmacro-prefix-map=${CMAKE_SOURCE_DIR}/=)
endif()
if(INKMESH_SANITIZE)
  target_compile_options(inkmesh_common INTERFACE -fsanitize=${INKMESH_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(inkmesh_common INTERFACE -fsanitize=${INKMESH_SANITIZE})
  # Instrumented code makes GCC warn about the unused bytes of std::optional. The release build keeps the warning.
  target_compile_options(inkmesh_common INTERFACE -Wno-maybe-uninitialized)
  if(INKMESH_SANITIZE MATCHES thread)
    # GCC's ThreadSanitizer does not support atomic_thread_fence, which headers of libraries use.
    target_compile_options(inkmesh_common INTERFACE -Wno-tsan)
  endif()
endif()

# inkmesh_library(NAME SOURCES...): a static library.
function(inkmesh_library name)
  add_library(${name} STATIC ${ARGN})
  target_link_libraries(${name} PUBLIC inkmesh_common)
endfunction()

# inkmesh_test(NAME LABELS "a;b" SOURCES ... LINKS ...): a GoogleTest program. ctest runs each of its tests alone.
# .ci/run repeats the tests with the label `threads` under ThreadSanitizer.
function(inkmesh_test name)
  cmake_parse_arguments(arg "" "" "LABELS;SOURCES;LINKS" ${ARGN})
  add_executable(${name} ${arg_SOURCES})
  target_include_directories(${name} PRIVATE ${CMAKE_SOURCE_DIR}/tests)
  target_link_libraries(${name} PRIVATE inkmesh_common ${arg_LINKS} GTest::gmock GTest::gtest GTest::gtest_main)
  # -O1 compiles tests 25 % faster. At that level GCC warns of variables that are in fact initialized.
  target_compile_options(${name} PRIVATE $<$<CONFIG:RelWithDebInfo>:-O1 -Wno-maybe-uninitialized>)
  set(timeout_s 120)
  if(INKMESH_SANITIZE)
    set(timeout_s 480)
  endif()
  if(INKMESH_SANITIZE MATCHES address)
    # The same checks as calls: they are compiled faster than inlined ones.
    target_compile_options(${name} PRIVATE $<$<CXX_COMPILER_ID:GNU>:--param=asan-instrumentation-with-call-threshold=0>)
  endif()
  gtest_discover_tests(${name} TEST_LIST ${name}_tests PROPERTIES TIMEOUT ${timeout_s} DISCOVERY_TIMEOUT 60)
  # gtest_discover_tests() keeps only the first of several labels, so this file sets them afterwards.
  set(labels ${CMAKE_CURRENT_BINARY_DIR}/${name}_labels.cmake)
  file(WRITE ${labels} "set_tests_properties(\${${name}_tests} PROPERTIES LABELS \"${arg_LABELS}\")\n")
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${labels})
  # The target tests_LABEL builds the programs with that label.
  foreach(label ${arg_LABELS})
    if(NOT TARGET tests_${label})
      add_custom_target(tests_${label})
    endif()
    add_dependencies(tests_${label} ${name})
  endforeach()
endfunction()
