inkmesh_test(test_mesh LABELS mesh threads LINKS inkmesh_mesh ${ZMQ_LIBRARY} ${CMAKE_DL_LIBS})
