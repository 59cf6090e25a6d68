# CTest reads this file before the tests. If scripts/test names a build folder, each test runs under its program cpu_time, which adds a
# line to cpu_times.txt there. CMake 3.25 has no TEST_LAUNCHER, so this replaces CTest's add_test().
if(DEFINED ENV{INKMESH_MEASURED_BUILD})
  function(add_test name)
    cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "")
    set(folder $ENV{INKMESH_MEASURED_BUILD})
    _add_test("${name}" ${folder}/cpu_time ${folder}/cpu_times.txt "${name}" ${arg_UNPARSED_ARGUMENTS})
  endfunction()
endif()
