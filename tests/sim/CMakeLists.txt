# The simulated cluster: the shipped core, a store in memory and virtual time.
set(simulation_sources
  ack_watch.cpp
  bounds.cpp
  checker.cpp
  describe.cpp
  disk.cpp
  server.cpp
  faults.cpp
  history.cpp
  list_change.cpp
  network.cpp
  options.cpp
  person.cpp
  run.cpp
  scenario.cpp
  shrink.cpp
  sim_client.cpp
  sim_documents.cpp
  sim_node.cpp
  world.cpp
)
list(TRANSFORM simulation_sources PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
# It has a deliberate bug, so it is compiled twice. The other sources need not be.
set_source_files_properties(disk.cpp PROPERTIES UNITY_GROUP disk)
inkmesh_library(inkmesh_simulation ${simulation_sources})
target_link_libraries(inkmesh_simulation PUBLIC inkmesh_memory_store inkmesh_core inkmesh_documents)

add_executable(inkmesh_sim main.cpp)
target_link_libraries(inkmesh_sim PRIVATE inkmesh_simulation)

# Measures what a mesh of hundreds of nodes costs each of them. The test only checks that the promises hold.
add_executable(inkmesh_scale scale.cpp)
target_compile_options(inkmesh_scale PRIVATE ${INKMESH_LESS_OPTIMIZED})
target_link_libraries(inkmesh_scale PRIVATE inkmesh_simulation inkmesh_wire)
add_test(NAME sim.scale COMMAND inkmesh_scale --nodes 3,20 --seconds 2)
set_tests_properties(sim.scale PROPERTIES LABELS "sim" TIMEOUT 120)

inkmesh_test(test_sim LABELS sim LINKS inkmesh_simulation)
add_dependencies(tests_sim inkmesh_sim inkmesh_scale)
set_source_files_properties(scenarios_test.cpp PROPERTIES COMPILE_DEFINITIONS INKMESH_SCENARIOS="${CMAKE_SOURCE_DIR}/tests/scenarios")

# Random seeds. A build with sanitizers needs ten times as long: .ci/run gives it some of its own.
if(NOT INKMESH_SANITIZE)
  add_test(NAME sim.seeds COMMAND inkmesh_sim --seeds 1000 --keep-going)
  add_test(NAME sim.partitions COMMAND inkmesh_sim --partitions --seeds 100 --keep-going)
  add_test(NAME sim.list_changes COMMAND inkmesh_sim --list-changes --seeds 300 --keep-going)
  add_test(NAME sim.fifty_nodes COMMAND inkmesh_sim --nodes 50 --clients 10 --ops 200 --seeds 3 --keep-going)
  add_test(NAME sim.many_clients COMMAND inkmesh_sim --nodes 5 --ops 500 --clients 2000 --seeds 1)
  set_tests_properties(sim.seeds sim.partitions sim.list_changes sim.fifty_nodes sim.many_clients PROPERTIES LABELS sim TIMEOUT 600)
  include(mutants.cmake)
endif()

# Minutes of them: only with scripts/test --soak.
add_test(NAME soak.seeds CONFIGURATIONS soak COMMAND inkmesh_sim --seed 900001 --seeds 8000 --keep-going)
add_test(NAME soak.long_runs CONFIGURATIONS soak COMMAND inkmesh_sim --nodes 5 --ops 500 --seeds 2000 --keep-going)
add_test(NAME soak.partitions CONFIGURATIONS soak COMMAND inkmesh_sim --partitions --seed 101 --seeds 500 --keep-going)
add_test(NAME soak.list_changes CONFIGURATIONS soak COMMAND inkmesh_sim --list-changes --seed 301 --seeds 6000 --keep-going)
add_test(NAME soak.fifty_nodes CONFIGURATIONS soak COMMAND inkmesh_sim --nodes 50 --clients 10 --ops 200 --seed 4 --seeds 30 --keep-going)
add_test(NAME soak.two_hundred_nodes CONFIGURATIONS soak COMMAND inkmesh_sim --nodes 200 --clients 1000 --ops 500 --seed 2)
add_test(NAME soak.many_clients CONFIGURATIONS soak COMMAND inkmesh_sim --nodes 5 --ops 500 --clients 2000 --seed 2 --seeds 6 --keep-going)
set_tests_properties(soak.seeds soak.long_runs soak.partitions soak.list_changes soak.fifty_nodes soak.two_hundred_nodes soak.many_clients
  PROPERTIES LABELS soak TIMEOUT 1800)
