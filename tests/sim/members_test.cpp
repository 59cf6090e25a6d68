// Who belongs to the cluster, when operators make mistakes: mixed-up addresses, copied stores, shorter files, and retired nodes that boot.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "other_cluster.h"
#include "scene.h"

namespace inkmesh::sim::members_test {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Reason = RefusedProcess::Reason;
using Stage = ListChangeStatus::Stage;

constexpr unsigned kDrawings = 60;
const std::vector<NodeId> kThree{"ws1", "ws2", "ws3"};
const std::vector<NodeId> kFive{"ws1", "ws2", "ws3", "ws4", "ws5"};

Channel drawing(unsigned number) {
  return "drawing_" + std::to_string(number);
}

CoreStatus status(World& world, NodeIndex node) {
  return world.node(node).core().status();
}

std::set<std::string> ids(World& world) {
  std::set<std::string> all;
  for (NodeIndex node = 0; node < world.size(); ++node) {
    if (world.node(node).up()) all.insert(status(world, node).cluster_id);
  }
  return all;
}

auto refuses(Reason reason) {
  return Contains(Field(&RefusedProcess::reason, reason));
}

Options options_with(unsigned nodes, bool has_keys) {
  Options options = calm(nodes, 2, 2);
  options.has_keys = has_keys;
  return options;
}

/// A cluster with drawings, each of which was drawn at one of its homes: no third node has a copy.
class Members : public Scene {
 public:
  explicit Members(unsigned nodes, bool has_keys = true) : Scene(options_with(nodes, has_keys)) {
    for (NodeIndex node = 0; node < nodes; ++node)
      world.client("author" + std::to_string(node), node);
    for (unsigned number = 1; number <= kDrawings; ++number)
      world.clients()[world.homes(drawing(number)).front()]->publish(drawing(number));
    world.run_for(2_s);
  }

  void restart(NodeIndex node, const std::vector<NodeId>& list) {
    world.node(node).crash(false);
    world.node(node).set_list(list);
    world.node(node).start();
    world.run_for(2_s);
  }
  ListChangeStatus change(NodeIndex node) {
    return status(world, node).list_change;
  }
  /// Opens all drawings at ws1, so that the checker sees each `complete`. Returns how many are.
  unsigned complete_drawings() {
    SimClient& reader = world.client("reader" + std::to_string(world.clients().size()), 0);
    for (unsigned number = 1; number <= kDrawings; ++number)
      reader.subscribe(drawing(number));
    world.run_for(3_s);
    unsigned complete = 0;
    for (unsigned number = 1; number <= kDrawings; ++number) {
      if (reader.subscription(drawing(number)).complete) ++complete;
      reader.unsubscribe(drawing(number));
    }
    return complete;
  }
};

// ---- identity -------------------------------------------------------------------------------------------------------

TEST(ClusterId, HalvesThatStartInAPartitionBecomeOneCluster) {
  World world(calm(4, 2, 2));
  for (const NodeIndex a : {0U, 1U}) {
    for (const NodeIndex b : {2U, 3U})
      world.network().cut(a, b);
  }
  world.start();
  world.client("left", 0).publish(drawing(1));
  world.client("right", 3).publish(drawing(1));
  world.run_for(8_s);
  EXPECT_EQ(world.checker().acks(), 0U);
  EXPECT_THAT(ids(world), ElementsAre(""));
  world.network().heal_all();
  world.run_for(3_s);
  EXPECT_EQ(world.converge(5_s, 100_ms).text, "");
  EXPECT_THAT(ids(world), ElementsAre(testing::SizeIs(16)));
}

TEST(ClusterId, AnEmptyDiskAndABackupGetTheIdOfTheirPeers) {
  Members scene(3);
  const std::set<std::string> before = ids(scene.world);
  const auto backup = scene.world.node(1).store().backup();
  for (const NodeIndex node : {0U, 1U}) {
    scene.world.node(node).crash(true);
    scene.world.lose_disk(node);
    if (node == 1) scene.world.restore(node, *backup);
    scene.world.node(node).start();
    scene.world.run_for(6_s);
  }
  EXPECT_EQ(ids(scene.world), before);
  EXPECT_TRUE(scene.converges(5_s));
}

TEST(ClusterId, AllNodesAreRestoredAndThenOneOfThemAgain) {
  Members scene(3);
  std::vector<std::shared_ptr<const store::MemoryStore::Backup>> backups;
  for (NodeIndex node = 0; node < 3; ++node) {
    backups.push_back(scene.world.node(node).store().backup());
    scene.world.node(node).crash(true);
    scene.world.restore(node, *backups.back());
    scene.world.node(node).set_address("new");
  }
  scene.world.start();
  scene.world.run_for(5_s);
  const std::set<std::string> restored = ids(scene.world);
  scene.world.node(2).crash(true);
  scene.world.restore(2, *backups.back());
  scene.world.start();
  scene.world.run_for(6_s);
  EXPECT_EQ(ids(scene.world), restored);
  EXPECT_EQ(scene.complete_drawings(), kDrawings);
}

TEST(ClusterId, ARestoreOfAllNodesInTheirPlacesKeepsIt) {
  Members scene(3);
  const std::set<std::string> before = ids(scene.world);
  for (NodeIndex node = 0; node < 3; ++node) {
    scene.world.node(node).crash(true);
    scene.world.restore(node, *scene.world.node(node).store().backup());
  }
  scene.world.start();
  scene.world.run_for(5_s);
  EXPECT_EQ(ids(scene.world), before) << "so an original disk that turns up is accepted";
}

TEST(ClusterId, ANodeThatHasAdoptedTheIdOfACopyDoesNotConfirmItAfterARestart) {
  Members live(3);
  Options with_other_epochs = calm(3, 2, 2);
  ++with_other_epochs.seed;
  World test(with_other_epochs);
  test.restore(1, *live.world.node(1).store().backup());
  test.node(1).set_address("other");
  for (const NodeIndex node : {0U, 1U})
    test.node(node).start();
  while (test.agenda().step(3_s)) {
  }
  test.node(0).crash(false);
  test.start();
  while (test.agenda().step(8_s)) {
  }
  EXPECT_THAT(ids(test), ElementsAre(testing::Ne(*ids(live.world).begin())));
}

TEST(Capabilities, ANodeGetsNoMessageThatItHasNotAnnounced) {
  World world(calm(3, 2, 2));
  world.node(2).set_capabilities(kRequiredCapabilities);
  std::set<NodeIndex> told;
  world.network().on_frame = [&](NodeIndex, NodeIndex to, const Frame& frame) {
    for (const LinkMessage& message : frame.messages) {
      if (capability_for(message) == Capability::backup_notices) told.insert(to);
    }
  };
  world.start();
  world.run_for(5_s);
  for (const NodeIndex peer : {1U, 2U})
    world.node(0).feed(RelayToPeer{world.node(peer).id(), SurveyQuestion{0, BackupNotice{}}});
  world.run_for(1_s);
  EXPECT_THAT(told, ElementsAre(1U));
}

TEST(OtherClusters, ACopiedFileKeepsALiveAddressWhileALiveNodeIsOff) {
  Members scene(3);
  scene.world.node(0).crash(true);
  OtherCluster test(scene.world, Random(1));
  test.keep_live_address(2);
  test.start();
  scene.world.run_for(10_s);
  EXPECT_THAT(status(scene.world, 2).refused, refuses(Reason::wrong_address));
  EXPECT_THAT(status(test.world(), 0).refused, Contains(Field(&RefusedProcess::node, "ws3")));
  EXPECT_TRUE(status(scene.world, 2).ready);
  test.end();
  scene.world.start();
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(OtherClusters, ATestNodeRunsAtALiveAddressAndItsFileHasAnotherOne) {
  for (const bool is_copy : {false, true}) {
    Members scene(3);
    scene.world.node(0).crash(true);
    OtherCluster test(scene.world, Random(1));
    if (is_copy) test.copy_stores();
    test.world().node(0).set_address("first");
    test.keep_live_address(2);
    test.take_address(0, false);
    test.start();
    scene.world.run_for(10_s);
    ASSERT_TRUE(scene.holds());
    EXPECT_THAT(status(scene.world, 2).refused, refuses(Reason::other_addresses));
    EXPECT_THAT(status(test.world(), 0).refused, refuses(Reason::other_addresses));
    EXPECT_TRUE(status(scene.world, 1).ready);
    EXPECT_EQ(scene.complete_drawings(), kDrawings);
  }
}

TEST(ClusterId, EmptyDisksJoinAlthoughEachNodeHasOtherAddressesInItsFile) {
  Members scene(4);
  for (NodeIndex node = 0; node < 4; ++node) {
    scene.world.node(node).crash(false);
    scene.world.node(node).set_addresses(node);
    if (node < 2) scene.world.lose_disk(node);
  }
  scene.world.start();
  scene.world.run_for(6_s);
  EXPECT_THAT(ids(scene.world), ElementsAre(testing::SizeIs(16)));
}

TEST(OtherClusters, AStoreOfAnotherClusterRunsOnALiveServer) {
  Members scene(3);
  OtherCluster test(scene.world, Random(1));
  test.start();
  scene.world.run_for(3_s);
  scene.world.node(0).crash(true);
  test.take_address(0, true);
  scene.world.run_for(8_s);
  EXPECT_THAT(status(scene.world, 1).refused, refuses(Reason::other_cluster));
  EXPECT_THAT(texts_of(status(test.world(), 0).not_ready_reasons), ElementsAre(HasSubstr("other cluster")));
  EXPECT_TRUE(status(scene.world, 1).ready);
  test.end();
  scene.world.start();
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(OtherClusters, OfTwoNodesWithDifferentIdsNeitherCallsAHistoryComplete) {
  Members scene(2);
  OtherCluster test(scene.world, Random(1));
  test.start();
  scene.world.run_for(3_s);
  test.take_address(1, true);
  scene.world.run_for(3_s);
  EXPECT_EQ(scene.complete_drawings(), 0U);
}

TEST(OtherClusters, CopiesOfAllStoresBecomeAClusterOfTheirOwn) {
  Members scene(3);
  OtherCluster test(scene.world, Random(1));
  test.copy_stores();
  test.start();
  scene.world.run_for(3_s);
  EXPECT_THAT(ids(test.world()), ElementsAre(testing::Ne(*ids(scene.world).begin())));
  test.take_address(1, true);
  scene.world.run_for(5_s);
  test.end();
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(OtherClusters, AClusterThatNeverFormedAnswersAtALiveAddress) {
  Members scene(3);
  OtherCluster test(scene.world, Random(1));
  test.world().node(1).set_absent(true);
  test.start();
  scene.world.node(2).crash(true);
  test.take_address(2, false);
  scene.world.run_for(8_s);
  EXPECT_TRUE(status(scene.world, 0).ready) << "that its ws3 uses another ws1 does not concern the live one";
  test.end();
  EXPECT_TRUE(scene.holds());
}

TEST(OtherClusters, AProcessThatItsPeersDoNotFindAcknowledgesNothingAlone) {
  Scene scene(calm(3, 2, 1));
  scene.world.node(0).crash(true);
  for (const NodeIndex peer : {1U, 2U})
    scene.world.network().set_astray(peer, 0, true);
  scene.world.run_for(3_s);
  scene.world.node(0).start();
  EXPECT_FALSE(scene.world.run_until_true([&] { return status(scene.world, 0).ready; }, 8_s));
  EXPECT_FALSE(scene.world.node(0).server().takes_clients());
  for (const NodeIndex peer : {1U, 2U})
    scene.world.network().set_astray(peer, 0, false);
  EXPECT_TRUE(scene.world.run_until_true([&] { return status(scene.world, 0).ready; }, 8_s));
}

TEST(OldStores, WithoutTheirListTheyResyncForAFileWithMoreCopies) {
  Members scene(3);
  for (NodeIndex node = 0; node < 3; ++node) {
    scene.world.node(node).crash(false);
    scene.world.node(node).forget_list();
    scene.world.node(node).set_copies(3, 3);
  }
  // With three copies one node would know all strokes, but the old ones have only two.
  scene.world.node(0).start();
  scene.world.run_for(3_s);
  EXPECT_TRUE(scene.world.node(0).core().status().needs_resync);
  EXPECT_EQ(scene.complete_drawings(), 0U);
  scene.world.start();
  EXPECT_TRUE(scene.converges(20_s));
}

// ---- shorter files --------------------------------------------------------------------------------------------------

TEST(ShorterFile, NothingIsCompleteUntilTheRemovedNodesHaveHandedOff) {
  Members scene(5);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  for (const NodeIndex node : {3U, 4U})
    scene.world.node(node).crash(true);
  scene.world.run_for(5_s);
  EXPECT_EQ(scene.complete_drawings(), 0U);
  EXPECT_THAT(scene.change(0).missing, ElementsAre("ws4", "ws5"));
  EXPECT_NEAR(scene.change(0).at_risk_percent, 10, 3);
  for (const NodeIndex node : {3U, 4U})
    scene.world.node(node).set_list(kThree);
  scene.world.start();
  scene.world.run_for(5_s);
  for (const NodeIndex node : {3U, 4U}) {
    ASSERT_EQ(scene.change(node).stage, Stage::left);
    scene.world.switch_off(node);
  }
  EXPECT_EQ(scene.complete_drawings(), kDrawings);
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(ShorterFile, LostNodesAreGivenUpAtOneNodeAndAllRememberIt) {
  Members scene(5);
  for (const NodeIndex node : {3U, 4U})
    scene.world.node(node).crash(true);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  scene.world.node(1).feed(GiveUpNodes{{"ws3", "ws4"}});
  scene.world.run_for(3_s);
  EXPECT_THAT(scene.change(0).waits_for, ElementsAre("ws5"));
  scene.world.node(1).feed(GiveUpNodes{{"ws5"}});
  scene.world.run_for(5_s);
  for (NodeIndex node = 0; node < 3; ++node) {
    scene.restart(node, kThree);
    EXPECT_EQ(scene.change(node).stage, Stage::none);
    EXPECT_THAT(status(scene.world, node).given_up,
                ElementsAre(Field(&GivenUpNode::node, "ws4"), Field(&GivenUpNode::node, "ws5")));
  }

  for (NodeIndex node = 0; node < 5; ++node)
    scene.restart(node, kFive);
  scene.world.run_for(10_s);
  EXPECT_THAT(status(scene.world, 0).given_up, IsEmpty()) << "their disks have turned up";
  EXPECT_EQ(scene.complete_drawings(), kDrawings);
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(ShorterFile, ANodeWithAnEmptyDiskDoesNotMakeTheOthersDropNodes) {
  Members scene(5);
  scene.world.node(2).crash(true);
  scene.world.lose_disk(2);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  scene.world.run_for(10_s);
  ASSERT_THAT(scene.change(0).skipped, ElementsAre("ws3"));
  EXPECT_EQ(scene.complete_drawings(), 0U);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kFive);
  EXPECT_TRUE(scene.converges(20_s));
}

TEST(ShorterFile, ANodeWhoseDiskHasHungSinceItsFirstStartCountsAsEmptyAndTheRemedyLosesNothing) {
  World world(calm(5, 2, 2));
  const auto give_file = [&world](const std::vector<NodeId>& list) {
    for (NodeIndex node = 0; node < 5; ++node) {
      if (node < list.size()) world.node(node).set_list(list);
      world.node(node).reload(world.node(node).file_with(list));
    }
  };
  world.start();
  world.node(2).disk().hang(false);
  SimClient& author = world.client("author", 4);
  for (unsigned number = 1; number <= kDrawings; ++number)
    author.publish(drawing(number));
  world.run_for(5_s);
  ASSERT_EQ(world.checker().acks(), kDrawings);
  give_file(kThree);
  world.node(2).crash(false);
  world.node(2).start();
  world.run_for(10_s);
  ASSERT_THAT(status(world, 0).list_change.skipped, ElementsAre("ws3"));

  give_file(kFive);
  EXPECT_EQ(world.converge(20_s, 100_ms).text, "");
  give_file(kThree);
  world.run_for(10_s);
  for (NodeIndex node = 0; node < 5; ++node)
    EXPECT_EQ(status(world, node).list_change.stage, node < 3 ? Stage::none : Stage::left);
  world.check_end();
  EXPECT_FALSE(world.failed());
}

TEST(ShorterFile, OneDeadNodeIsNeededIfAnotherHasLostItsDisk) {
  Members scene(3);
  scene.world.node(2).crash(true);
  scene.world.node(1).crash(true);
  scene.world.lose_disk(1);
  scene.restart(1, kThree);
  for (NodeIndex node = 0; node < 2; ++node)
    scene.world.node(node).reload(scene.world.node(node).file_with({"ws1", "ws2"}));
  scene.world.run_for(10_s);
  EXPECT_THAT(scene.change(0).waits_for, ElementsAre("ws3"));
  EXPECT_EQ(scene.complete_drawings(), 0U);
}

TEST(ShorterFile, ABackupFromBeforeTheGrowthDoesNotMakeTheOthersDropNodes) {
  Members scene(5);
  store::MemoryStore& store = scene.world.node(0).store();
  scene.world.node(0).crash(true);
  scene.world.restore(0, *store.backup());
  scene.world.node(0).edit_state([](NodeState& state) {
    state.list = NodeList{kThree, 2, 2};
    state.agreed_list = hash_of(*state.list);
  });
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  scene.world.run_for(5_s);
  EXPECT_THAT(scene.change(1).skipped, ElementsAre("ws1"));
}

/// Removes ws4, and gives up ws5 at the node `asked`. Returns the only node that has the new list in force.
NodeIndex crash_after_the_first_has_finished(World& world, NodeIndex asked) {
  for (NodeIndex node = 0; node < 4; ++node) {
    world.node(node).set_list(kThree);
    world.node(node).reload(world.node(node).file());
  }
  world.run_for(3_s);
  world.node(asked).feed(GiveUpNodes{{"ws5"}});
  const auto has_finished = [&](NodeIndex node) { return world.node(node).state().list->nodes == kThree; };
  EXPECT_TRUE(world.run_until_true([&] { return has_finished(0) || has_finished(1) || has_finished(2); }, 20_s));
  for (NodeIndex node = 0; node < 4; ++node)
    world.node(node).crash(true);
  EXPECT_EQ(has_finished(0) + has_finished(1) + has_finished(2), 1);
  return has_finished(0) ? 0 : has_finished(1) ? 1 : 2;
}

TEST(ShorterFile, ACrashAtItsEndDoesNotStopARemovalDuringAResync) {
  for (NodeIndex emptied = 0; emptied < 3; ++emptied) {
    SCOPED_TRACE(emptied);
    Members scene(5);
    World& world = scene.world;
    // The resync waits for ws5, so it lasts for the whole change.
    world.node(4).crash(true);
    world.node(emptied).crash(true);
    world.lose_disk(emptied);
    scene.restart(emptied, kFive);
    EXPECT_NE(crash_after_the_first_has_finished(world, emptied), emptied) << "an intact node goes first";
    for (NodeIndex node = 0; node < 4; ++node)
      world.node(node).start();
    world.run_for(10_s);
    for (NodeIndex node = 0; node < 3; ++node)
      EXPECT_EQ(scene.change(node).stage, Stage::none);
  }
}

TEST(ShorterFile, NorIfAllRemainingNodesResyncUnlessTheFirstOneIsRestored) {
  for (const bool is_restored : {false, true}) {
    Members scene(5);
    World& world = scene.world;
    world.node(4).crash(true);
    for (NodeIndex node = 0; node < 3; ++node) {
      world.node(node).crash(true);
      world.lose_disk(node);
      scene.restart(node, kFive);
    }
    const NodeIndex first = crash_after_the_first_has_finished(world, 0);
    if (is_restored) world.restore(first, *world.node(first).store().backup());
    for (NodeIndex node = 0; node < 4; ++node)
      world.node(node).start();
    world.run_for(15_s);
    EXPECT_EQ(scene.change((first + 1) % 3).skipped.size(), is_restored ? 1U : 0U);
    for (NodeIndex node = 0; !is_restored && node < 3; ++node)
      EXPECT_TRUE(scene.change(node).stage == Stage::none && !world.node(node).core().may_lack_strokes()) << node;
  }
}

TEST(ShorterFile, TheOldFileResolvesAChangeThatOnlyANodeWithALaterLossHasFinished) {
  const auto reload_all = [](World& world, const std::vector<NodeId>& list) {
    for (NodeIndex node = 0; node < world.size(); ++node) {
      world.node(node).set_list(list);
      world.node(node).reload(world.node(node).file());
    }
  };
  const NodeList shorter{kThree, 2, 2};
  for (const ResyncReason reason : {ResyncReason::new_or_lost, ResyncReason::lost_records, ResyncReason::set_back}) {
    SCOPED_TRACE(static_cast<int>(reason));
    Members scene(5);
    World& world = scene.world;
    reload_all(world, kThree);
    ASSERT_TRUE(world.run_until_true([&] { return world.node(0).state().agreed_list == hash_of(shorter); }, 3_s));
    for (NodeIndex node = 0; node < 5; ++node)
      world.node(node).crash(true);
    world.node(0).edit_state([&](NodeState& state) {
      state.list = shorter;
      state.require_resync(reason);
    });
    world.start();
    world.run_for(5_s);
    ASSERT_THAT(scene.change(1).skipped, ElementsAre("ws1"));
    EXPECT_EQ(scene.complete_drawings(), 0U);

    reload_all(world, kFive);
    world.run_for(10_s);
    EXPECT_EQ(scene.complete_drawings(), kDrawings);
    EXPECT_TRUE(scene.converges(10_s));
  }
}

TEST(ShorterFile, BackupsThatStartWithoutOtherNodesSayThatStrokesMayBeMissing) {
  Members scene(5);
  for (NodeIndex node = 0; node < 5; ++node) {
    scene.world.node(node).crash(true);
    scene.world.restore(node, *scene.world.node(node).store().backup());
    scene.world.node(node).set_list(kThree);
    scene.world.node(node).set_address("new");
    scene.world.node(node).set_absent(node >= 3);
  }
  scene.world.start();
  scene.world.run_for(5_s);
  std::set<NodeId> named;
  for (NodeIndex node = 0; node < 3; ++node) {
    for (const GivenUpNode& lost : status(scene.world, node).given_up)
      named.insert(lost.node);
  }
  EXPECT_THAT(named, ElementsAre("ws4", "ws5"));
}

TEST(ShorterFile, NewDisksUnderTheIdsOfLostNodesBringNoStrokeBack) {
  Members scene(5);
  for (const NodeIndex node : {3U, 4U})
    scene.world.switch_off(node);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  scene.world.node(0).feed(GiveUpNodes{{"ws4", "ws5"}});
  scene.world.run_for(5_s);
  for (NodeIndex node = 0; node < 5; ++node) {
    scene.world.node(node).set_absent(false);
    scene.restart(node, kFive);
  }
  scene.world.run_for(10_s);
  EXPECT_EQ(scene.change(0).stage, Stage::none);
  EXPECT_THAT(status(scene.world, 0).given_up, testing::SizeIs(2));
}

TEST(ShorterFile, AStrokeThatIsDamagedEverywhereDoesNotWaitForADeadNode) {
  Members scene(4);
  World& world = scene.world;
  world.switch_off(3);
  unsigned damaged = 0;
  for (const StoredHead& head : world.node(0).store().heads()) {
    if (world.damage_everywhere(head.channel, head.origin, 1)) ++damaged;
  }
  ASSERT_GT(damaged, 0U);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  EXPECT_TRUE(world.run_until_true([&] { return scene.change(0).stage == Stage::none; }, 30_s));
}

TEST(ShorterFile, ALeavingNodeThatHasMovedConfirmsNothingToOneThatIsCutOff) {
  Members scene(5);
  World& world = scene.world;
  for (NodeIndex node = 0; node < 3; ++node)
    world.network().cut(4, node);
  world.run_for(3_s);
  for (NodeIndex node = 0; node < 5; ++node)
    world.node(node).reload(world.node(node).file_with(kThree));
  SimClient& author = world.client("late", 4);
  author.set_stay(true);
  for (unsigned step = 0; step < 500 && scene.change(3).stage != Stage::left; ++step) {
    author.publish(drawing(100 + step));
    world.run_for(10_ms);
  }
  ASSERT_EQ(scene.change(3).stage, Stage::left);
  for (const NodeIndex node : {3U, 4U})
    world.switch_off(node);
  world.run_for(5_s);
  for (const auto& [channel, record] : world.checker().channels()) {
    for (const Checker::Acked& acked : record.acked)
      ASSERT_GE(world.checker().stored(channel).at(acked.origin), acked.seq) << channel;
  }
}

TEST(ShorterFile, AChangeOutlivesARestartAlsoBeforeTheNodesHaveMet) {
  World world(calm(2, 2, 1));
  world.node(0).start();
  world.node(0).set_list({"ws1"});
  world.node(0).reload(world.node(0).file());
  world.run_for(1_s);
  world.node(0).crash(true);
  world.node(0).start();
  world.run_for(3_s);
  EXPECT_THAT(status(world, 0).list_change.waits_for, ElementsAre("ws2"));
}

// ---- retired nodes --------------------------------------------------------------------------------------------------

/// With node keys, and without.
class Retired : public Members, public testing::TestWithParam<bool> {
 protected:
  Retired() : Members(4, GetParam()) {
    world.node(3).crash(true);
    for (NodeIndex node = 0; node < 3; ++node)
      restart(node, kThree);
    world.run_for(5_s);
    world.node(3).start();
    world.run_for(3_s);
  }
  void cut_off(NodeIndex node) {
    for (NodeIndex other = 0; other < node; ++other)
      world.network().cut(node, other);
  }

  const std::shared_ptr<const store::MemoryStore::Backup> disk_before = world.node(3).store().backup();
};

INSTANTIATE_TEST_SUITE_P(Keys, Retired, testing::Bool(), testing::PrintToStringParamName());

TEST_P(Retired, ANodeThatBootsIsToldAndDisturbsNobody) {
  EXPECT_THAT(texts_of(status(world, 3).not_ready_reasons), Contains(HasSubstr("removed")));
  EXPECT_THAT(status(world, 0).refused, refuses(Reason::removed));
  world.node(3).server().ask_history(drawing(1), {},
                                     [](const HistoryPage&) { ADD_FAILURE() << "it learns of no deletion"; });
  EXPECT_EQ(complete_drawings(), kDrawings);
}

TEST_P(Retired, ItRemembersThatWhenItReachesNobody) {
  cut_off(3);
  restart(3, {});
  world.run_for(5_s);
  EXPECT_FALSE(world.node(3).server().takes_clients());
}

TEST_P(Retired, ItIsToldWithAnEmptyDiskToo) {
  world.node(3).crash(true);
  world.lose_disk(3);
  restart(3, {});
  EXPECT_FALSE(world.node(3).server().takes_clients());
  EXPECT_EQ(complete_drawings(), kDrawings);
}

TEST_P(Retired, ItReturnsWhenItIsListedAgain) {
  for (NodeIndex node = 0; node < 3; ++node)
    restart(node, {});
  EXPECT_TRUE(converges(20_s));
  world.run_for(5_s);
  EXPECT_TRUE(status(world, 3).ready);
}

TEST_P(Retired, ItIsToldWithTheNewFileAndAfterTheOthersHaveRestarted) {
  world.node(3).crash(true);
  world.node(3).store().restore(*disk_before);
  for (NodeIndex node = 0; node < 3; ++node)
    restart(node, kThree);
  restart(3, kThree);
  EXPECT_THAT(status(world, 3).removed_by, ElementsAre("ws1", "ws2", "ws3"));
  EXPECT_FALSE(world.node(3).core().knows_revocations());
}

TEST(RetiredNodes, AFormerKeyCannotKeepHistoriesIncomplete) {
  Members scene(4);
  scene.world.switch_off(3);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  scene.world.run_for(5_s);
  Profile boast;
  boast.has_uncounted = true;
  scene.world.node(0).feed(PeerDialled{{"ws4", "aaaaaaaa", 1, {}, false, {}, boast}, {}, true, true});
  EXPECT_EQ(scene.complete_drawings(), kDrawings);
}

/// ws4 and ws5 are given up. The others then cannot send them a notice, for the reason that `forget` brings about.
void expect_locked_out(const std::function<void(World&, NodeIndex)>& forget) {
  Members scene(5);
  World& world = scene.world;
  for (const NodeIndex node : {3U, 4U})
    world.node(node).crash(true);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.restart(node, kThree);
  world.node(0).feed(GiveUpNodes{{"ws4", "ws5"}});
  world.run_for(5_s);
  for (NodeIndex node = 0; node < 3; ++node) {
    world.node(node).crash(false);
    forget(world, node);
  }
  world.start();
  world.run_for(6_s);
  for (const NodeIndex node : {3U, 4U}) {
    EXPECT_THAT(texts_of(status(world, node).not_ready_reasons), Contains(HasSubstr("keys: ")));
    EXPECT_FALSE(world.node(node).core().knows_deletions());
  }
  EXPECT_TRUE(status(world, 0).ready);
}

TEST(RetiredNodes, TheyServeNobodyIfTheOthersDoNotKnowTheirKeys) {
  expect_locked_out([](World& world, NodeIndex node) {
    world.node(node).edit_state([](NodeState& state) { state.nodes["ws4"].entry = state.nodes["ws5"].entry = {}; });
  });
}

TEST(RetiredNodes, TheyServeNobodyIfTheOthersHaveNewKeys) {
  expect_locked_out([](World& world, NodeIndex node) {
    for (const NodeId& id : kThree)
      world.node(node).set_key(id, "new key of " + id);
  });
}

TEST(NodeKeys, NewNodesThatStartBeforeTheyAreListedAcknowledgeNothing) {
  World world(calm(5, 2, 2));
  for (NodeIndex node = 0; node < 3; ++node) {
    world.node(node).set_list(kThree);
    world.node(node).start();
  }
  world.run_for(3_s);
  world.start();
  world.run_for(500_ms);
  SimClient& author = world.client("early", 4);
  author.set_stay(true);
  author.publish(drawing(1));
  world.run_for(8_s);
  EXPECT_EQ(world.checker().acks(), 0U);
  for (NodeIndex node = 0; node < 3; ++node)
    world.node(node).reload(world.node(node).file_with(kFive));
  EXPECT_EQ(world.converge(20_s, 100_ms).text, "");
}

TEST(NodeKeys, OneWrongFileStopsNoNode) {
  Members scene(3);
  scene.world.node(0).set_key("ws2", "a typing error");
  scene.restart(0, kThree);
  scene.world.run_for(6_s);
  for (NodeIndex node = 0; node < 3; ++node)
    EXPECT_TRUE(status(scene.world, node).ready) << node;
}

TEST(RetiredNodes, ANodeThatHasLeftKnowsThatByItself) {
  Members scene(4);
  for (NodeIndex node = 0; node < 4; ++node)
    scene.restart(node, kThree);
  scene.world.run_for(3_s);
  ASSERT_EQ(scene.change(3).stage, Stage::left);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.world.node(node).crash(true);
  scene.restart(3, {});
  EXPECT_THAT(status(scene.world, 3).removed_by, ElementsAre("ws1", "ws2", "ws3"));
}

void change_to(World& world, const std::vector<NodeId>& list, const std::vector<NodeIndex>& running) {
  for (const NodeIndex node : running) {
    world.node(node).set_list(list);
    world.node(node).reload(world.node(node).file());
    world.node(node).start();
  }
  world.run_for(8_s);
}

TEST(RetiredNodes, ANodeReturnsWhenNoneOfItsFormerPeersIsLeft) {
  World world(calm(4, 2, 2));
  change_to(world, {"ws1", "ws2"}, {0, 1});
  world.node(1).crash(true);
  change_to(world, {"ws1", "ws3", "ws4"}, {0, 2, 3});
  change_to(world, {"ws3", "ws4"}, {0, 2, 3});
  world.switch_off(0);
  change_to(world, {"ws2", "ws3", "ws4"}, {2, 3, 1});
  EXPECT_EQ(world.converge(10_s, 100_ms).text, "");
}

TEST(RetiredNodes, ABackupFollowsNodesThatItHasNeverMet) {
  World world(calm(4, 2, 2));
  change_to(world, {"ws1", "ws2"}, {0, 1});
  const auto backup = world.node(0).store().backup();
  change_to(world, {"ws1", "ws2", "ws3", "ws4"}, {0, 1, 2, 3});
  change_to(world, {"ws1", "ws3", "ws4"}, {0, 1, 2, 3});
  world.switch_off(1);
  world.node(0).crash(true);
  world.restore(0, *backup);
  // With one copy, the backup cannot do without its only peer.
  world.node(0).edit_state([](NodeState& state) { state.list.value().ack = 1; });
  world.start();
  EXPECT_TRUE(world.run_until_true([&] { return !status(world, 0).needs_resync; }, 20_s));
  EXPECT_THAT(status(world, 0).given_up, IsEmpty());
}

TEST(RetiredNodes, ABackupWithAShorterFileRemovesNobody) {
  Members scene(4, false);  // with keys, the backup would not hear the call
  const auto backup = scene.world.node(0).store().backup();
  scene.world.node(0).crash(true);
  scene.world.restore(0, *backup);
  scene.world.node(0).forget_list();
  scene.restart(0, kThree);
  scene.world.run_for(5_s);
  EXPECT_TRUE(status(scene.world, 3).ready);

  // A node without an id would believe it.
  scene.world.node(3).crash(true);
  scene.world.lose_disk(3);
  for (const NodeIndex peer : {1U, 2U})
    scene.world.network().cut(3, peer);
  scene.world.node(3).start();
  scene.world.run_for(2_s);
  EXPECT_THAT(status(scene.world, 3).removed_by, IsEmpty());
}

}  // namespace
}  // namespace inkmesh::sim::members_test
