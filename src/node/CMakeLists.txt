add_subdirectory(config)

# Pure, as the core is: the simulator runs it, too.
inkmesh_library(inkmesh_documents
  document_clients.cpp
  document_content.cpp
  document_merge.cpp
  document_outlet.cpp
  document_safety.cpp
  documents.cpp
  documents_merging.cpp
  documents_people.cpp
  documents_saving.cpp
)
target_link_libraries(inkmesh_documents PUBLIC inkmesh_core inkmesh_yjs)

inkmesh_library(inkmesh_node
  document_transfers.cpp
  effects.cpp
  embedded_files.cpp
  file_transfers.cpp
  http_routes.cpp
  inbox.cpp
  logging.cpp
  loop.cpp
  memory.cpp
  metrics.cpp
  node.cpp
  problems.cpp
  process.cpp
  process_signals.cpp
  reload.cpp
  repeated_lines.cpp
  rewriter.cpp
  service_manager.cpp
  status_json.cpp
  trends.cpp
  version.cpp
  warnings.cpp
)
set_source_files_properties(version.cpp PROPERTIES COMPILE_DEFINITIONS INKMESH_VERSION="${PROJECT_VERSION}")
target_link_libraries(inkmesh_node
  PUBLIC inkmesh_core inkmesh_documents inkmesh_server inkmesh_mesh inkmesh_store
  PRIVATE inkmesh_config inkmesh_web inkmesh_wire
)
