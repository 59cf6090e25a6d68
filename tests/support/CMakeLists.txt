# Libraries that tests of several folders use.

inkmesh_library(inkmesh_memory_store memory_index.cpp memory_store.cpp)
target_include_directories(inkmesh_memory_store PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(inkmesh_memory_store PUBLIC inkmesh_core)
