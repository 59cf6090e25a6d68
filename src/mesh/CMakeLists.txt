find_path(ZMQ_INCLUDE_DIR zmq.hpp REQUIRED)
find_library(ZMQ_LIBRARY zmq REQUIRED)

inkmesh_library(inkmesh_mesh)
target_include_directories(inkmesh_mesh SYSTEM PRIVATE ${ZMQ_INCLUDE_DIR})
target_link_libraries(inkmesh_mesh PUBLIC inkmesh_model inkmesh_wire inkmesh_access inkmesh_net PRIVATE ${ZMQ_LIBRARY})
