# Fuzz targets for every parser of input from outside: fuzz_NAME.cpp. Under AddressSanitizer they become libFuzzer programs, for
# scripts/fuzz. Otherwise each becomes a test that runs its corpus (corpus/NAME) and former findings (regressions/NAME).
file(GLOB targets CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} fuzz_*.cpp)
list(TRANSFORM targets REPLACE "^fuzz_(.*)\\.cpp$" "\\1")

# Limits the allocations of a decoder.
add_library(inkmesh_allowance STATIC allowance.cpp)
target_link_libraries(inkmesh_allowance PUBLIC inkmesh_common)
target_link_options(inkmesh_allowance INTERFACE LINKER:--wrap=malloc,--wrap=calloc,--wrap=realloc)

add_library(inkmesh_fuzzed INTERFACE)
target_link_libraries(inkmesh_fuzzed INTERFACE inkmesh_test_code inkmesh_allowance inkmesh_cli inkmesh_node inkmesh_yjs)

if(NOT INKMESH_SANITIZE)
  inkmesh_test(test_allowance LABELS fuzz short LINKS inkmesh_allowance)
  list(JOIN targets "," names)
  list(TRANSFORM targets REPLACE ".+" "fuzz_\\0.cpp" OUTPUT_VARIABLE sources)
  add_custom_command(OUTPUT all_targets.cpp
    COMMAND ${CMAKE_COMMAND} -DTARGETS=${names} -DOUTPUT=all_targets.cpp -P ${CMAKE_CURRENT_SOURCE_DIR}/all_targets.cmake
    DEPENDS all_targets.cmake ${sources}
    VERBATIM)
  add_executable(replay replay.cpp ${CMAKE_CURRENT_BINARY_DIR}/all_targets.cpp)
  set_target_properties(replay PROPERTIES UNITY_BUILD OFF)
  target_include_directories(replay PRIVATE .)
  target_link_libraries(replay PRIVATE inkmesh_fuzzed)
  inkmesh_labels_need("fuzz;short" replay)
  foreach(name ${targets})
    # Never built: it gives editors and clang-tidy a compile command for the source.
    add_library(fuzz_${name} OBJECT EXCLUDE_FROM_ALL fuzz_${name}.cpp)
    target_link_libraries(fuzz_${name} PRIVATE inkmesh_fuzzed)
    add_test(NAME fuzz.${name}
      COMMAND replay ${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name} ${CMAKE_CURRENT_SOURCE_DIR}/regressions/${name})
    set_tests_properties(fuzz.${name} PROPERTIES LABELS "fuzz;short" TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
  endforeach()
elseif(INKMESH_SANITIZE MATCHES address)
  # The fuzzers share the libraries with the tests. Those that have parsers report their coverage.
  foreach(library base model wire access generator yjs store server config node services cli)
    target_compile_options(inkmesh_${library} PRIVATE -fsanitize=fuzzer-no-link)
  endforeach()
  add_custom_target(fuzzers)
  foreach(name ${targets})
    add_executable(fuzz_${name} EXCLUDE_FROM_ALL fuzz_${name}.cpp)
    target_compile_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
    target_link_libraries(fuzz_${name} PRIVATE inkmesh_fuzzed)
    add_dependencies(fuzzers fuzz_${name})
  endforeach()
endif()
