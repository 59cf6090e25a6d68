# Libraries that tests of several folders use.

inkmesh_library(inkmesh_memory_store memory_index.cpp memory_store.cpp)
target_include_directories(inkmesh_memory_store PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(inkmesh_memory_store PUBLIC inkmesh_core)

inkmesh_library(inkmesh_source_folder source_folder.cpp)
target_include_directories(inkmesh_source_folder PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_compile_definitions(inkmesh_source_folder PRIVATE INKMESH_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
