cmake_minimum_required(VERSION 3.25)
file(READ package.json manifest)
string(JSON version GET "${manifest}" version)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS package.json)
project(inkmesh VERSION ${version} LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
# CMakePresets.json repeats these defaults, so that `cmake --preset` keeps nothing of an earlier command line.
option(INKMESH_TESTS "Build the tests" ON)
option(INKMESH_BENCH "Build the benchmark together with everything else" OFF)
option(INKMESH_WERROR "Warnings are errors. scripts/build switches this on for developers and CI" OFF)
set(INKMESH_SANITIZE "" CACHE STRING "Sanitizers for every target, as -fsanitize takes them (clang only)")

set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

find_package(Threads REQUIRED)
include(InkmeshTargets)

if(INKMESH_TESTS)
  enable_testing()
  find_package(GTest REQUIRED)
  include(GoogleTest)
  include(InkmeshTests)
endif()

# Each of these depends only on those before it. tests/house/rules.py has the details.
add_subdirectory(web)
set(INKMESH_FOLDERS model core wire access net http_client yjs store mesh server config documents surveys node cli)
foreach(folder ${INKMESH_FOLDERS})
  add_subdirectory(src/${folder})
endforeach()

if(INKMESH_TESTS)
  add_subdirectory(tests)
endif()
if(NOT INKMESH_SANITIZE)
  add_subdirectory(bench)
endif()
include(InkmeshPackage)
