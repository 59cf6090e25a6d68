# The benchmark: a load generator, and a minimal server for comparison. scripts/bench builds and runs these targets. They are
# part of `all` only with INKMESH_BENCH; their tests always are.
find_package(CLI11 REQUIRED)
set(CMAKE_CXX_STANDARD 20)

inkmesh_library(inkmesh_bench_common
  common/net.cpp
  common/websocket.cpp
)
target_include_directories(inkmesh_bench_common PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(inkmesh_bench_common PUBLIC inkmesh_generator)

inkmesh_library(inkmesh_bench_load
  load/catchup.cpp
  load/churn.cpp
  load/copies.cpp
  load/crowd.cpp
  load/dialect_floor.cpp
  load/dialect_nats.cpp
  load/dialect_socketio.cpp
  load/dialect_ws_redis.cpp
  load/dialects.cpp
  load/drawing_run.cpp
  load/event_stream.cpp
  load/failover.cpp
  load/fill.cpp
  load/idle.cpp
  load/json.cpp
  load/links.cpp
  load/plans.cpp
  load/reconnect.cpp
  load/timeline.cpp
  load/usage.cpp
  ${PROJECT_SOURCE_DIR}/src/server/chunked_body.cpp
)
target_link_libraries(inkmesh_bench_load PUBLIC inkmesh_bench_common PRIVATE inkmesh_core)

add_executable(bench_load load/main.cpp)
target_link_libraries(bench_load PRIVATE inkmesh_bench_load CLI11::CLI11)

add_executable(bench_floor
  floor/log.cpp
  floor/main.cpp
  floor/server.cpp
  ${PROJECT_SOURCE_DIR}/src/store/commit_schedule.cpp
)
target_link_libraries(bench_floor PRIVATE inkmesh_bench_common)

add_executable(bench_disk disk/main.cpp)
target_include_directories(bench_disk SYSTEM PRIVATE ${LMDB_INCLUDE_DIR})
target_link_libraries(bench_disk PRIVATE inkmesh_bench_load CLI11::CLI11 ${LMDB_LIBRARY})

if(NOT INKMESH_BENCH)
  set_target_properties(bench_load bench_floor bench_disk PROPERTIES EXCLUDE_FROM_ALL TRUE)
endif()

# scripts/bench --only micro installs the library.
find_package(benchmark QUIET)
if(benchmark_FOUND AND INKMESH_TESTS)
  add_executable(bench_micro EXCLUDE_FROM_ALL
    micro/codecs.cpp
    micro/core.cpp
    micro/store.cpp
  )
  target_link_libraries(bench_micro PRIVATE inkmesh_bench_load inkmesh_memory_store inkmesh_wire inkmesh_store
                                            benchmark::benchmark_main)
endif()

if(INKMESH_TESTS)
  add_subdirectory(tests)
endif()
