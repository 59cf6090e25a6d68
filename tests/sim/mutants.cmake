# The simulation with deliberate bugs that a switch turns on: mutants.txt lists them as edits.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(mutants ${CMAKE_CURRENT_BINARY_DIR}/mutants)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS mutants.txt)
file(STRINGS mutants.txt mutated REGEX "^  (src|tests)/.*\\.cpp$")
list(TRANSFORM mutated STRIP)
list(REMOVE_DUPLICATES mutated)
list(TRANSFORM mutated PREPEND ${CMAKE_SOURCE_DIR}/ OUTPUT_VARIABLE original_sources)
list(TRANSFORM mutated PREPEND ${mutants}/ OUTPUT_VARIABLE mutated_sources)
add_custom_command(
  OUTPUT ${mutants}/mutants.h ${mutated_sources}
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/mutants.py ${CMAKE_SOURCE_DIR} ${mutants}
  DEPENDS mutants.py mutants.txt ${original_sources}
  VERBATIM)
add_custom_target(mutated_sources DEPENDS ${mutants}/mutants.h)

add_executable(inkmesh_mutants mutants.cpp)
add_dependencies(inkmesh_mutants mutated_sources)
target_include_directories(inkmesh_mutants PRIVATE ${mutants} .)
target_link_libraries(inkmesh_mutants PRIVATE inkmesh_simulation)

# The tests of test_sim with these bugs.
add_executable(inkmesh_mutant_tests mutant_switch.cpp $<TARGET_OBJECTS:test_sim>)
add_dependencies(inkmesh_mutant_tests mutated_sources)
target_include_directories(inkmesh_mutant_tests PRIVATE ${mutants})
target_link_libraries(inkmesh_mutant_tests PRIVATE inkmesh_simulation inkmesh_source_folder inkmesh_cli GTest::gmock GTest::gtest GTest::gtest_main)

# A library is one object. So the programs get a copy of each library that has a changed source, which the linker takes instead.
add_library(inkmesh_mutated OBJECT ${mutants}/tests/sim/disk.cpp)
foreach(library inkmesh_model inkmesh_core inkmesh_documents inkmesh_surveys)
  get_target_property(sources ${library} SOURCES)
  list(FILTER sources EXCLUDE REGEX "/variants\\.cpp$")
  foreach(source ${sources})
    if(source IN_LIST original_sources)
      string(REPLACE ${CMAKE_SOURCE_DIR}/ ${mutants}/ source ${source})
    endif()
    target_sources(inkmesh_mutated PRIVATE ${source})
  endforeach()
endforeach()
add_dependencies(inkmesh_mutated mutated_sources)
target_include_directories(inkmesh_mutated PRIVATE ${mutants} .)
target_compile_options(inkmesh_mutated PRIVATE ${INKMESH_LESS_OPTIMIZED})
target_link_libraries(inkmesh_mutated PRIVATE inkmesh_simulation)
target_link_libraries(inkmesh_mutants PRIVATE inkmesh_mutated)
target_link_libraries(inkmesh_mutant_tests PRIVATE inkmesh_mutated)
inkmesh_labels_need(sim inkmesh_mutants inkmesh_mutant_tests)

# Random seeds seldom meet these bugs. Each must fail the test that stands beside it.
file(STRINGS mutants.txt bugs REGEX "^[a-z_]+$")
foreach(pair
    trust_restarted_nodes=Restarts.BesideAFailureLeaveHistoriesIncompleteAtAllNodes
    acknowledge_while_unplaced=Starting.EmptyNodesDoNothingUntilTheyHaveMetAllOthers
    forget_returned_homes=Rest.AHomeThatReturnsGetsWhatWasDrawnMeanwhile
    forget_unconfirmed=Rest.AHomeThatWasCutOffGetsWhatWasDrawnMeanwhile
    count_given_copies=ExtraCopies.AHomeStopsCountingACopyThatWasDropped
    keep_mark_of_old_list=OldStores.WithoutTheirListTheyResyncForAFileWithMoreCopies
    forget_changed_channels=Rest.TheNextProcessOffersWhatAHomeHasNotConfirmed
    rest_as_if_confirmed=Rest.DrawingsLeaveTheMemoryWhileTheirHomeIsDown
    refill_from_memory=Rest.AHomeThatHasLostItsDiskGetsDrawingsAtRest
    give_away_unconfirmed=ExtraCopies.StayWhileANodeIsAwayOrAClientHasTheDrawingOpen
    serve_before_deletions=Files/Scenarios.*/a_deletion_while_a_node_is_away
    standin_on_same_machine=Places.AMachineThatBurnsTakesNoStrokeAndStopsNobody
    ignore_zones=Places.WithAckZonesAZoneThatBurnsTakesNoStroke
    compact_at_once=Places.RemovedStrokesStayUntilAnotherMachineHasTheRemoval
    compact_beside_own_machine=Places.RemovedStrokesStayUntilAnotherMachineHasTheRemoval
    compact_without_quorum=RetriedRemoval.IsNotAcknowledgedWithTooFewCopies
    ignore_removed_removal=Files/Scenarios.GiveTheWrittenOutput/removal_of_a_removal
    take_returning_strokes_for_fork=ExtraCopies.StrokesThatReturnAreNoSignOfARestoredStore
    keep_inflight_bytes=StandIns.AFullHomeDoesNotKeepBytesInFlight
    complete_with_orphan=Orphans.NodesThatCannotPublishTheRemovalHideTheCopyAndAreNotComplete
    serve_orphan=Orphans.NodesThatCannotPublishTheRemovalHideTheCopyAndAreNotComplete
    serve_during_search=Orphans.ANodeReturnsBeforeOrAfterCompaction
    show_before_op_check=Orphans.ANodeReturnsBeforeOrAfterCompaction
    forget_duplicates=Orphans.BothCopiesAreColdOrTheirNodesHaveRestarted
    keep_duplicate_in_history=Orphans.APermanentRemovalReachesACopyInTheHistory
    trust_any_removal=UnprovenRemovals.NumbersThatNobodyHasUsedAreLeftOut
    ignore_time_of_unproven=UnprovenRemovals.InAPartitionTheyReachEarlierStrokesButNoLaterOnes
    drop_unproven=UnprovenRemovals.InAPartitionTheyReachEarlierStrokesButNoLaterOnes
    keep_refused_edits=Documents.EditsThatWereShownButNotStoredComeBackFromTheirReaders
    count_machines_too_early=Places.HomesMoveWhenTheLastNodeKnowsTheMachines
    leave_without_moving=ListChange.ThreeNodesGrowToSixAndShrinkToFourWhilePeopleDraw
    move_without_history=HistoryHandoff.SurvivesTheReplacementOfAllNodesOneAfterAnother
    trust_history_of_staying_home=HistoryHandoff.AHomeThatStepsDownFillsTheHolesOfOneThatStays
    refill_without_history=HistoryHandoff.SurvivesTheReplacementOfAllDisksOneAfterAnother
    renew_moved_history=HistoryHandoff.StrokesExpireWhenTheyWouldHaveAtTheirFirstNode
    move_without_comparison=ListChange.AHomeThatStaysHasAllStrokesBeforeAnotherOneLeaves
    ack_by_old_list_only=ListChange.TheNewHomesHaveEachAcknowledgedStrokeWhenTheListComesInForce
    take_list_at_once=ListChange.TheNewHomesHaveEachAcknowledgedStrokeWhenTheListComesInForce
    wait_for_unborn_node=ListChange.LinesForServersThatAreOffChangeNothing
    trust_callers=OtherClusters.ACopiedFileKeepsALiveAddressWhileALiveNodeIsOff
    ignore_cluster_id=OtherClusters.AStoreOfAnotherClusterRunsOnALiveServer
    copies_keep_id=OtherClusters.CopiesOfAllStoresBecomeAClusterOfTheirOwn
    obey_strangers=OtherClusters.AClusterThatNeverFormedAnswersAtALiveAddress
    refuse_own_backup=ClusterId.AllNodesAreRestoredAndThenOneOfThemAgain
    resync_own_channels_only=Copies.ReachAllHomesBeforeANodeWithALostDiskHasResynced
    follow_notice_once=FormerReader.CatchesUpWhenTheHomesReturn
    lose_notice_in_crash=FormerReader.CatchesUpIfTheHomesCrashBeforeTheirNotices
    found_alone=ClusterId.HalvesThatStartInAPartitionBecomeOneCluster
    send_unannounced=Capabilities.ANodeGetsNoMessageThatItHasNotAnnounced
    forget_node_list=ShorterFile.NothingIsCompleteUntilTheRemovedNodesHaveHandedOff
    follow_empty_disk=ShorterFile.ANodeWithAnEmptyDiskDoesNotMakeTheOthersDropNodes
    count_replaced_disks=ShorterFile.OneDeadNodeIsNeededIfAnotherHasLostItsDisk
    ignore_lost_disk=RemovalAfterLoss.AnEmptyDiskStillCountsWhileItsNodeIsAway
    resynced_at_once=Files/Scenarios.GiveTheWrittenOutput/removal_comes_first
    forget_own_loss=RemovalAfterLoss.TheOnlyRemainingNodeCountsItsOwnLoss
    trust_unreachable_disks=RemovalAfterLoss.ThreeCopiesSurviveASecondLossThatNobodyHasSeen
    drop_running_node=RemovalAfterLoss.ThreeCopiesLetTheClusterDropADeadNodeButNoRunningOne
    join_again_for_backup=OutdatedList.ItsOtherNodesAreLongGone
    resync_under_outdated_list=OutdatedList.AllItsNodesHaveGoneBack
    give_up_all=ShorterFile.LostNodesAreGivenUpAtOneNodeAndAllRememberIt
    follow_backup=ShorterFile.ABackupFromBeforeTheGrowthDoesNotMakeTheOthersDropNodes
    confirm_own_copy=ClusterId.ANodeThatHasAdoptedTheIdOfACopyDoesNotConfirmItAfterARestart
    trust_newcomers=OtherClusters.ATestNodeRunsAtALiveAddressAndItsFileHasAnotherOne
    believe_one_stranger=OtherClusters.OneOfTheirNodesDoesNotMakeAnEmptyNodeThinkThatItRunsTwice
    repair_waits_for_removed=ShorterFile.AStrokeThatIsDamagedEverywhereDoesNotWaitForADeadNode
    wait_for_unlisted_damage=Orphans.ASearchIsRepeatedForDamageThatTheRepairsHadNoRoomFor
    forget_joining_holders=ListChange.AStrokeIsNotLostWhileANewNodeThatHasRunIsDown
    confirm_while_leaving=ShorterFile.ALeavingNodeThatHasMovedConfirmsNothingToOneThatIsCutOff
    hide_removal=Keys/Retired.ANodeThatBootsIsToldAndDisturbsNobody/false
    wait_for_retired=Keys/Retired.ANodeThatBootsIsToldAndDisturbsNobody/false
    forget_removal=Keys/Retired.ItRemembersThatWhenItReachesNobody/true
    remove_by_backup=RetiredNodes.ABackupWithAShorterFileRemovesNobody
    trust_own_disk=SetBack.APeerWithoutTheStrokesIsAWitness
    compare_bare_commits=SetBack.NewCommitsAndRestartsDoNotHideIt
    report_to_homes_only=SetBack.APeerWithoutTheStrokesIsAWitness
    confirm_without_report=SetBack.ThePeerThatCountedACopyKnowsOfItsCommit
    forget_reports=SetBack.WitnessesRememberThroughAPowerCut
    report_before_verdict_is_stored=SetBack.ACrashBeforeTheVerdictIsStoredDoesNotHideIt
    run_on_after_rollback=SetBack.AProcessThatWasRolledBackStops
    hide_loss_from_feed=SetBack.APeerWithoutTheStrokesIsAWitness
    count_own_lost_revocations=LostRevocations.ARestoredNodeAcceptsNoTokenWhileTheOtherCopyMayBeAway
    forget_former_keys=Keys/Retired.ANodeThatBootsIsToldAndDisturbsNobody/true
    believe_former_key=RetiredNodes.AFormerKeyCannotKeepHistoriesIncomplete
    serve_while_locked_out=RetiredNodes.TheyServeNobodyIfTheOthersDoNotKnowTheirKeys
    wait_for_long_gone_peers=RetiredNodes.ABackupFollowsNodesThatItHasNeverMet
    feed_of_one_node=Feed.HasEachChangeOnceAtAnyNodeAlsoAfterRestarts
    feed_by_bare_number=Feed.ADiskThatIsSetBackUsesItsNumbersAgain
    feed_forgets_silent_nodes=Feed.ASilentNodeKeepsItsPositionAndTooManyMakeAPageIncomplete
    feed_with_one_version=Feed.HasBothVersionsIfTheCopiesDiffer
    survey_counts_empty_disks=Feed.ANodeWithAnEmptyDiskMakesNoPageComplete
    list_past_slowest_node=Lists.APageEndsWhereTheSlowestNodeHasStopped
    list_before_deletions=Lists.ANodeThatReturnsNamesNoDrawingThatWasDeletedMeanwhile
    take_distant_peers_for_near=Zones.TimeLimitsFollowTheRoundTrip)
  string(REPLACE "=" ";" pair ${pair})
  list(POP_FRONT pair bug test)
  list(REMOVE_ITEM bugs ${bug})
  add_test(NAME sim.mutant_${bug} COMMAND inkmesh_mutant_tests --gtest_filter=${test})
  set_tests_properties(sim.mutant_${bug} PROPERTIES LABELS sim TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
    ENVIRONMENT INKMESH_MUTANT=${bug} PASS_REGULAR_EXPRESSION "1 FAILED TEST")
endforeach()

# The search for a rare bug begins at the seed that has caught it last. A change of the core or the simulator shifts the runs, and can make
# a bug so rare that its search takes minutes. So the search gives up after 500 seeds. If that happens, give the bug a test in the list
# above, or find its new seed with `inkmesh_mutants NAME`.
set(seeds_max 500)
foreach(rare
    answer_before_heads=43
    apply_deleted=210
    count_dead_copies=153
    delete_half=65
    gap_without_marks=39
    gap_without_ops=140
    gap_without_removes=39
    give_away_as_home=400
    give_up_at_once=106
    hash_past_lost_stroke=149
    ignore_reported_duplicates=159
    keep_duplicate=24
    keep_refused_strokes=48
    miss_sessions=673
    number_again_after_giving=68
    pause_past_unsent=14
    send_all_away=28
    send_without_room=47
    stop_at_last_gap=18
    take_for_same_process=78
    take_rest_for_new=28
    take_whole_gap=15
    tell_own_history_only=29
    tell_what_a_late_node_has=118)
  string(REPLACE "=" ";" rare ${rare})
  list(POP_FRONT rare bug seed)
  list(REMOVE_ITEM bugs ${bug})
  add_test(NAME sim.mutant_${bug} COMMAND inkmesh_mutants --seed ${seed} --seeds ${seeds_max} ${bug})
  set_tests_properties(sim.mutant_${bug} PROPERTIES LABELS sim TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
endforeach()

# An invariant of the core must stop these bugs before a checker sees their effect, because a real node has no checker. The simulator
# reports only the first violation of a run.
function(mutant_breaks bug invariant)
  add_test(NAME sim.invariant_${bug} COMMAND inkmesh_mutants --seeds ${seeds_max} ${bug})
  set_tests_properties(sim.invariant_${bug} PROPERTIES LABELS sim TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
    PASS_REGULAR_EXPRESSION "breaks an invariant of the core: ${invariant}\n1 of 1 caught")
  list(REMOVE_ITEM bugs ${bug})
  set(bugs ${bugs} PARENT_SCOPE)
endfunction()
# core/replication
mutant_breaks(ack_with_one_copy "an acknowledged stroke is committed on a quorum of nodes")
mutant_breaks(ack_before_commit "an acknowledged stroke is committed on a quorum of nodes")
mutant_breaks(give_away_unconfirmed "a node drops its copy only when each home has confirmed all of it")
mutant_breaks(offer_once "strokes are offered to a peer until it has confirmed them")
# core/clients
mutant_breaks(show_past_gap "a reader skips no stroke")
mutant_breaks(skip_first_of_page "a reader skips no stroke")
mutant_breaks(show_twice "a reader gets no stroke twice")
mutant_breaks(skip_read "a reader skips no stroke")
# core/retention
mutant_breaks(compact_at_once "removals are compacted only when [a-z ]+ has them")
mutant_breaks(compact_without_quorum "removals are compacted only when a quorum of nodes has them")
mutant_breaks(expire_documents "strokes expire only in drawings, and only by a keep rule")

add_test(NAME sim.mutants COMMAND inkmesh_mutants --seeds ${seeds_max} ${bugs})
set_tests_properties(sim.mutants PROPERTIES LABELS sim PROCESSORS 3 COST 25 TIMEOUT ${INKMESH_TEST_TIMEOUT_S})
add_test(NAME sim.mutants_list COMMAND inkmesh_mutants --list)
set_tests_properties(sim.mutants_list PROPERTIES LABELS sim TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
  PASS_REGULAR_EXPRESSION "show_past_gap +shows strokes although")
add_test(NAME sim.mutants_show COMMAND inkmesh_mutants --seed 8 --seeds 1 --show show_past_gap)
set_tests_properties(sim.mutants_show PROPERTIES LABELS sim TIMEOUT ${INKMESH_TEST_TIMEOUT_S}
  PASS_REGULAR_EXPRESSION "BROKEN: .*again: inkmesh_mutants --seed 8 --seeds 1 --show show_past_gap\n.*BUG")
