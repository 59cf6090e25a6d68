inkmesh_library(inkmesh_node)
set_source_files_properties(process/version.cpp PROPERTIES COMPILE_DEFINITIONS INKMESH_VERSION="${PROJECT_VERSION}")
target_link_libraries(inkmesh_node
  PUBLIC inkmesh_core inkmesh_server inkmesh_mesh inkmesh_store
  PRIVATE inkmesh_config inkmesh_wire
)
