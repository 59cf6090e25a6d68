# Pure, as the core is: the simulator runs it, too.
inkmesh_library(inkmesh_documents)
target_link_libraries(inkmesh_documents PUBLIC inkmesh_model inkmesh_yjs)
