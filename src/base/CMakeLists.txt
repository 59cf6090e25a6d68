find_library(UNISTRING unistring REQUIRED)

inkmesh_library(inkmesh_base)
target_link_libraries(inkmesh_base PUBLIC ${UNISTRING})
