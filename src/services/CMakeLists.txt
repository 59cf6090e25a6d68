# The services that plug into the loop. The folders yjs, documents and surveys are pure libraries of their own, which the simulator runs too.
file(GLOB sources CONFIGURE_DEPENDS */*.cpp)
list(FILTER sources EXCLUDE REGEX "/(yjs|documents|surveys)/[^/]+$")
inkmesh_library(inkmesh_services ${sources})
target_link_libraries(inkmesh_services
  PUBLIC inkmesh_node inkmesh_documents inkmesh_surveys
  PRIVATE inkmesh_config inkmesh_http_client inkmesh_web
)
