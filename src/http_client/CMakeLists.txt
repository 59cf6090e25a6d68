find_package(CURL 7.84 REQUIRED)

# Only libcurl's headers are needed: libcurl.cpp loads the library.
inkmesh_library(inkmesh_http_client)
target_compile_options(inkmesh_http_client PRIVATE ${INKMESH_LESS_OPTIMIZED})
target_include_directories(inkmesh_http_client SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
target_link_libraries(inkmesh_http_client PRIVATE inkmesh_access ${CMAKE_DL_LIBS})
