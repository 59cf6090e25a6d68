# Libraries that tests of several folders use.

# Links no core: the program that uses it has one, inkmesh_core or a mutant of it.
add_library(inkmesh_memory_store STATIC memory_index.cpp memory_store.cpp)
target_include_directories(inkmesh_memory_store PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(inkmesh_memory_store PUBLIC inkmesh_common)
