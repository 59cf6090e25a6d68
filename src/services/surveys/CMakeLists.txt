# Pure, as the core is: the simulator runs it, too.
inkmesh_library(inkmesh_surveys)
target_link_libraries(inkmesh_surveys PUBLIC inkmesh_core)
