// Nodes that start with a cluster file which lacks some of their peers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "members.h"

namespace inkmesh::sim::members_test {
namespace {

using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::IsEmpty;
using Stage = ListChangeStatus::Stage;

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

TEST(ShorterFile, ANodeWhoseDiskHasHungSinceItsFirstStartKeepsItsListAfterACrash) {
  World world(calm(5, 2, 2));
  world.start();
  world.node(2).disk().hang(false);
  SimClient& author = world.client("author", 4);
  for (unsigned number = 1; number <= kDrawings; ++number)
    author.publish(drawing(number));
  world.run_for(5_s);
  ASSERT_EQ(world.checker().acks(), kDrawings);
  for (NodeIndex node = 0; node < 5; ++node) {
    if (node < 3) world.node(node).set_list(kThree);
    world.node(node).reload(world.node(node).file_with(kThree));
  }
  world.node(2).crash(false);
  world.node(2).start();
  world.run_for(15_s);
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

}  // namespace
}  // namespace inkmesh::sim::members_test
