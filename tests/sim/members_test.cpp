// Who belongs to the cluster, when operators make mistakes: mixed-up addresses, copied stores, and retired nodes that boot.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "members.h"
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

TEST(OtherClusters, OneOfTheirNodesDoesNotMakeAnEmptyNodeThinkThatItRunsTwice) {
  Members scene(3, false);
  OtherCluster test(scene.world, Random(1));
  test.start();
  scene.world.run_for(5_s);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.world.node(node).crash(true);
  scene.world.lose_disk(2);
  test.take_address(1, false);
  scene.world.node(2).start();
  scene.world.run_for(10_s);
  EXPECT_THAT(status(scene.world, 2).refused, refuses(Reason::other_addresses));
  EXPECT_EQ(status(scene.world, 2).superseded_by, "");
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
  for (const unsigned nodes : {3U, 5U}) {
    Members scene(nodes);
    OtherCluster test(scene.world, Random(1));
    test.world().node(1).set_absent(true);
    test.start();
    for (NodeIndex node = 2; node < nodes; ++node) {
      scene.world.node(node).crash(true);
      test.take_address(node, false);
    }
    scene.world.run_for(8_s);
    EXPECT_TRUE(status(scene.world, 0).ready) << "that its nodes use another ws1 does not concern the live one";
    test.end();
    EXPECT_TRUE(scene.holds());
  }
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
