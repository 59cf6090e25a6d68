find_path(WEBSOCKETPP_INCLUDE_DIR websocketpp/server.hpp REQUIRED)
find_package(ZLIB REQUIRED)

inkmesh_library(inkmesh_server)
target_include_directories(inkmesh_server SYSTEM PUBLIC ${WEBSOCKETPP_INCLUDE_DIR})
target_compile_definitions(inkmesh_server PUBLIC _WEBSOCKETPP_CPP11_STL_)
target_link_libraries(inkmesh_server PUBLIC inkmesh_model inkmesh_wire inkmesh_access inkmesh_net ZLIB::ZLIB)
