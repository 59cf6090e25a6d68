find_path(ASIO_INCLUDE_DIR asio.hpp REQUIRED)

inkmesh_library(inkmesh_net)
target_include_directories(inkmesh_net SYSTEM PUBLIC ${ASIO_INCLUDE_DIR})
# Asio would choose its allocator by the headers that a file includes before it: memory of one file would be released
# by the other function in the next.
target_compile_definitions(inkmesh_net PUBLIC ASIO_STANDALONE ASIO_DISABLE_STD_ALIGNED_ALLOC)
target_link_libraries(inkmesh_net PUBLIC inkmesh_access)
