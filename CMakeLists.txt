cmake_minimum_required(VERSION 3.25)
file(READ package.json manifest)
string(JSON version GET "${manifest}" version)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS package.json)
project(inkmesh VERSION ${version} LANGUAGES C CXX)

list(APPEND CMAKE_MODULE_PATH ${CMAKE_SOURCE_DIR}/cmake)
option(INKMESH_TESTS "Build the tests" ON)
option(INKMESH_BENCH "Build the benchmark together with everything else" OFF)
option(INKMESH_FUZZ "Build the fuzzers instead of the tests (clang only)" OFF)
set(INKMESH_SANITIZE "" CACHE STRING "Sanitizers for every target, as -fsanitize takes them")

set(CMAKE_CXX_STANDARD 17)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})

# A compiler spends most of its time on the headers of a source, and on their templates. In a unity build, the sources of a batch
# share that work. So the sources of a target cannot use one name for two things, even in unnamed namespaces.
set(CMAKE_UNITY_BUILD_BATCH_SIZE 16)

find_program(CCACHE ccache)
if(CCACHE)
  set(CMAKE_C_COMPILER_LAUNCHER ${CCACHE})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
endif()

find_package(Threads REQUIRED)
include(InkmeshTargets)
include(InkmeshTests)

# Dependencies: include <- core <- {wire, store} <- access <- {mesh, server, yjs} <- node <- the program.
add_subdirectory(src/core)
add_subdirectory(src/wire)
add_subdirectory(src/access)
add_subdirectory(src/yjs)
add_subdirectory(src/store)
add_subdirectory(src/mesh)
add_subdirectory(src/server)
add_subdirectory(web)
add_subdirectory(src/node)
add_subdirectory(src/cli)

if(INKMESH_FUZZ)
  add_subdirectory(tests/fuzz)
elseif(INKMESH_TESTS)
  enable_testing()
  find_package(GTest REQUIRED)
  include(GoogleTest)
  add_subdirectory(tests)
endif()

if(NOT INKMESH_SANITIZE)
  add_subdirectory(bench)
endif()
include(InkmeshPackage)
