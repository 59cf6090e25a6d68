inkmesh_test(test_mesh LABELS mesh threads short LINKS inkmesh_mesh ${ZMQ_LIBRARY} ${CMAKE_DL_LIBS})
target_sources(test_mesh PRIVATE ../support/test_clock.cpp kernel_timeouts.cpp)
target_link_options(test_mesh PRIVATE LINKER:--wrap=setsockopt)
