# The simulated cluster: the shipped core, a store in memory and virtual time.
set(simulation_sources
  ack_watch.cpp
  back_end.cpp
  bounds.cpp
  checker.cpp
  describe.cpp
  disk.cpp
  server.cpp
  faults.cpp
  history.cpp
  liar.cpp
  list_change.cpp
  network.cpp
  newest_readers.cpp
  options.cpp
  orphan_watch.cpp
  other_cluster.cpp
  person.cpp
  permanent_removals.cpp
  plain_readers.cpp
  removal_watch.cpp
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
set_source_files_properties(disk.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
inkmesh_library(inkmesh_simulation ${simulation_sources})
target_link_libraries(inkmesh_simulation PUBLIC inkmesh_memory_store inkmesh_core inkmesh_documents inkmesh_surveys inkmesh_jemalloc)

add_executable(inkmesh_sim main.cpp)
target_link_libraries(inkmesh_sim PRIVATE inkmesh_simulation)

# Under sanitizers, .ci/run has time only for the random runs below. With --all, it repeats these tests, too.
if(NOT INKMESH_SHORT_CI)
  inkmesh_test(test_sim LABELS sim LINKS inkmesh_simulation inkmesh_source_folder inkmesh_cli)
  inkmesh_link_first(test_sim inkmesh_core inkmesh_memory_store inkmesh_simulation inkmesh_model)
endif()

if(INKMESH_TOOL_TESTS AND NOT INKMESH_SHORT_CI)
  # Measures what a mesh of hundreds of nodes costs each of them. The test only checks that the promises hold.
  add_executable(inkmesh_scale scale.cpp)
  target_compile_options(inkmesh_scale PRIVATE ${INKMESH_LESS_OPTIMIZED})
  target_link_libraries(inkmesh_scale PRIVATE inkmesh_simulation inkmesh_wire)
  add_test(NAME sim.scale COMMAND inkmesh_scale --nodes 3,20 --seconds 2)
  set_tests_properties(sim.scale PROPERTIES LABELS sim TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
  inkmesh_labels_need(sim inkmesh_scale)
endif()

# sim_run(LABEL NAME FIRST_SEED SEEDS [OPTION...]): random runs. Their seeds are the same each time, so that a change is judged by its
# own bugs. They have a low priority, so that real nodes in other tests keep their heartbeats. The label `soak` runs only
# with the CTest configuration of that name.
function(sim_run label name first_seed seeds)
  set(only "")
  set(timeout_s ${INKMESH_TEST_TIMEOUT_S})
  if(NOT label STREQUAL sim)
    set(only CONFIGURATIONS ${label})
    set(timeout_s 3600)
  endif()
  add_test(NAME ${label}.${name} ${only}
    COMMAND nice -n 5 $<TARGET_FILE:inkmesh_sim> --seed ${first_seed} --seeds ${seeds} --keep-going ${ARGN})
  set_tests_properties(${label}.${name} PROPERTIES LABELS ${label} PROCESSORS 3 COST 20 TIMEOUT ${timeout_s})
  inkmesh_labels_need(${label} inkmesh_sim)
endfunction()

if(INKMESH_SANITIZE)
  # A seed takes ten times as long here.
  foreach(part 1 2)
    math(EXPR first_seed "100001 + (${part} - 1) * 1000")
    sim_run(sim seeds_${part} ${first_seed} 40)
    math(EXPR first_seed "${first_seed} + 40")
    sim_run(soak seeds_${part} ${first_seed} 400)
  endforeach()
  return()
endif()

set(long_runs --nodes 5 --ops 500)
set(fifty_nodes --nodes 50 --clients 10 --ops 200)
set(many_clients --nodes 5 --ops 500 --clients 2000)

sim_run(sim seeds_1 1 100)
sim_run(sim seeds_2 101 100)
set_property(TEST sim.seeds_1 sim.seeds_2 APPEND PROPERTY LABELS quick short)
inkmesh_labels_need(short inkmesh_sim)
sim_run(sim seeds_3 201 400)
sim_run(sim partitions 1 100 --partitions)
sim_run(sim list_changes 1 300 --list-changes)
sim_run(sim mistakes 1 150 --mistakes)
sim_run(sim back_end 1 60 --back-end)
sim_run(sim readers 1 60 --readers)
sim_run(sim liar 1 150 --liar)
# A gap arrives that begins inside an unproven range and ends after it.
sim_run(sim liar_gap 116497 1 --liar)
# The accepting node's clock jumps a year ahead between a heartbeat and an unproven removal.
sim_run(sim liar_clock 200380 1 --liar)
# A retried removal of unknown strokes waits for silent peers, and must still be answered within a second.
sim_run(sim liar_retry 17704 1 --liar)
# A disk is rolled back while the only peer that could tell remembers just the node's earlier disk.
sim_run(sim earlier_disk 70360 1)
# All nodes crash at the end of a removal, while one still resyncs. That node must not have been the first to put the shorter list in force.
sim_run(sim resync_leads 14394 1 --liar)
# A damaged record hides the removal of a stroke that was stored twice, and a reader's cursor is past it.
sim_run(sim damage_hides_removal 2223 1)
# Retried replacements wait for a silent peer, and must still be answered within a second.
sim_run(sim liar_replacement 5860 1 --liar)
# The store refuses the removal that completes a mark without one.
sim_run(sim liar_refused_removal 16806 1 --liar)
# A stroke is committed and compacted after the move has offered its drawing.
sim_run(sim liar_move_compacts 22880 1 --liar)
# A pause makes a peer look distant, and a removal waits for it.
sim_run(sim liar_distance 11569 1 --liar)
# Publishes wait for a hanging disk while their token ends.
sim_run(sim liar_hang 992 1 --liar)
# A node publishes a clashing stroke again after its author's token has ended.
sim_run(sim liar_clash 2364 1 --liar)
# A removal waits for a hanging disk behind the stroke that it lists.
sim_run(sim liar_own_stroke 4834 1 --liar)
# A disk hangs from its node's first start, and the node crashes during a removal.
sim_run(sim first_run 92622 1)
sim_run(sim first_run_list_change 3066 1 --list-changes)
sim_run(sim fifty_nodes 1 1 ${fifty_nodes})
sim_run(sim many_clients 1 1 ${many_clients})

sim_run(soak seeds_1 601 400)
sim_run(soak seeds_2 900001 8000)
sim_run(soak long_runs 1 2000 ${long_runs})
sim_run(soak partitions 101 500 --partitions)
sim_run(soak list_changes 301 6000 --list-changes)
sim_run(soak mistakes 151 5850 --mistakes)
sim_run(soak back_end 61 3150 --back-end)
sim_run(soak back_end_list_changes 1 2100 --back-end --list-changes)
sim_run(soak readers 61 2000 --readers)
sim_run(soak liar 151 2850 --liar)
sim_run(soak liar_partitions 1 300 --liar --partitions)
sim_run(soak fifty_nodes 2 32 ${fifty_nodes})
sim_run(soak many_clients 2 6 ${many_clients})
sim_run(soak two_hundred_nodes 2 1 --nodes 200 --clients 1000 --ops 500)

if(INKMESH_TOOL_TESTS)
  include(mutants.cmake)
endif()
