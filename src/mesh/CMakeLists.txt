find_path(ZMQ_INCLUDE_DIR zmq.hpp REQUIRED)
find_library(ZMQ_LIBRARY zmq REQUIRED)
find_path(ASIO_INCLUDE_DIR asio.hpp REQUIRED)

inkmesh_library(inkmesh_mesh)
target_include_directories(inkmesh_mesh SYSTEM PUBLIC ${ASIO_INCLUDE_DIR} PRIVATE ${ZMQ_INCLUDE_DIR})
# Asio would choose its allocator by the headers that a file includes before it: memory of one file would be released
# by the other function in the next.
target_compile_definitions(inkmesh_mesh PUBLIC ASIO_STANDALONE ASIO_DISABLE_STD_ALIGNED_ALLOC)
target_link_libraries(inkmesh_mesh PUBLIC inkmesh_model inkmesh_wire inkmesh_access PRIVATE ${ZMQ_LIBRARY})
