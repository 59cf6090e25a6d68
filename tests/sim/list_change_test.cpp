// The node list changes by reloads, and nodes share machines and zones.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::list_change_test {
namespace {

using Stage = ListChangeStatus::Stage;
using ::testing::ElementsAre;

/// Nodes ws1 to wsN.
std::vector<NodeId> first(unsigned count) {
  std::vector<NodeId> ids;
  for (unsigned node = 1; node <= count; ++node)
    ids.push_back("ws" + std::to_string(node));
  return ids;
}

Channel drawing(unsigned number) {
  return "drawing_" + std::to_string(number);
}

/// A cluster of which the first nodes run, and have stored some drawings.
class Cluster {
 public:
  static constexpr unsigned kDrawings = 300;

  Cluster(const Options& options, unsigned running, bool has_places = true, unsigned drawings = kDrawings)
      : world(options) {
    for (NodeIndex node = 0; node < world.size(); ++node) {
      world.node(node).set_list(first(running));
      world.node(node).set_absent(node >= running);
      world.node(node).set_has_places(has_places);
    }
    world.start();
    world.run_for(3_s);
    for (NodeIndex node = 0; node < running; ++node) {
      SimClient& author = world.client("author" + std::to_string(node), node);
      for (unsigned number = node; number < drawings; number += running)
        author.publish(drawing(number));
    }
    world.run_for(15_s);  // the drawings are at rest
  }

  ListChangeStatus change_at(NodeIndex node) {
    return world.node(node).core().status().list_change;
  }
  /// Writes the file on all servers, and reloads the nodes that run.
  void reload(const std::vector<NodeId>& list) {
    for (NodeIndex node = 0; node < world.size(); ++node) {
      SimNode& each = world.node(node);
      each.set_has_places(true);
      if (std::find(list.begin(), list.end(), each.id()) != list.end()) each.set_list(list);
      each.reload(each.file_with(list));
      world.run_for(100_ms);
    }
  }
  void start(NodeIndex node) {
    world.node(node).set_absent(false);
    world.node(node).start();
  }
  /// Until the first node has no change under way, somebody there draws in one drawing after the other and opens it. Each stroke is
  /// acknowledged in time, each history is complete, and the node needs no resync.
  testing::AssertionResult goes_unnoticed(SimUs at_most) {
    SimClient& user = world.client("user" + std::to_string(world.clients().size()), 0);
    const SimUs until = world.now() + at_most;
    for (unsigned step = 0; change_at(0).stage != Stage::none; ++step) {
      if (world.now() > until) return testing::AssertionFailure() << "the change does not end";
      if (auto served = is_served(user, drawing(step % kDrawings)); !served) return served;
      if (world.node(0).core().status().needs_resync) return testing::AssertionFailure() << "ws1 resyncs";
    }
    return holds();
  }
  testing::AssertionResult is_served(SimClient& user, const Channel& channel) {
    user.subscribe(channel);
    user.publish(channel);
    const auto is_done = [&] { return user.outbox() == 0 && user.subscription(channel).complete; };
    if (!world.run_until_true(is_done, 900_ms))
      return holds() ? testing::AssertionFailure() << user.describe(channel) : holds();
    user.unsubscribe(channel);
    world.run_for(20_ms);
    return holds();
  }
  testing::AssertionResult holds() const {
    if (!world.failed()) return testing::AssertionSuccess();
    return testing::AssertionFailure() << world.checker().first_violation()->text;
  }
  testing::AssertionResult converges() {
    const World::Difference difference = world.converge(20_s, 100_ms);
    if (!difference.empty()) return testing::AssertionFailure() << difference.channel << " " << difference.text;
    world.check_end();
    return holds();
  }

  World world;
};

/// Two nodes on each machine.
Options on_machines(unsigned machines, unsigned zones = 1) {
  Options options = calm(2 * machines, 2, 2);
  options.machines = machines;
  options.zones = zones;
  return options;
}

TEST(ListChange, ThreeNodesGrowToSixAndShrinkToFourWhilePeopleDraw) {
  Cluster cluster(calm(6, 2, 2), 3);
  cluster.reload(first(6));
  for (NodeIndex node = 3; node < 6; ++node)
    cluster.start(node);
  ASSERT_TRUE(cluster.goes_unnoticed(20_s));
  ASSERT_TRUE(cluster.converges());
  for (NodeIndex node = 3; node < 6; ++node)
    EXPECT_NEAR(static_cast<double>(cluster.world.node(node).core().status().channels), 100, 25);

  cluster.world.client("guest", 5).subscribe(drawing(1));
  cluster.reload(first(4));
  ASSERT_TRUE(cluster.goes_unnoticed(20_s));
  cluster.world.run_for(2_s);
  for (NodeIndex node = 4; node < 6; ++node) {
    ASSERT_EQ(cluster.change_at(node).stage, Stage::left);
    cluster.world.switch_off(node);
  }
  EXPECT_TRUE(cluster.converges());
  for (NodeIndex node = 0; node < 4; ++node)
    EXPECT_EQ(cluster.world.node(node).starts(), 1U);
}

TEST(ListChange, TheNewHomesHaveEachAcknowledgedStrokeWhenTheListComesInForce) {
  // More than a node offers at once, so that the move takes several ticks.
  Cluster cluster(calm(6, 2, 2), 3, true, 3 * Cluster::kDrawings);
  World& world = cluster.world;
  cluster.reload(first(6));
  for (NodeIndex node = 3; node < 6; ++node)
    cluster.start(node);
  SimClient& user = world.client("user", 0);
  for (unsigned step = 0; cluster.change_at(0).stage != Stage::none && step < 2000; ++step) {
    user.publish(drawing(step % Cluster::kDrawings));
    world.run_for(5_ms);
  }
  ASSERT_EQ(cluster.change_at(0).stage, Stage::none);
  for (const auto& [channel, record] : world.checker().channels()) {
    for (const Checker::Acked& acked : record.acked) {
      // The last ones may be on their way.
      if (acked.at + 100_ms > world.now()) continue;
      for (const NodeIndex home : world.homes(channel))
        ASSERT_GE(world.node(home).store().head(channel, acked.origin), acked.seq) << channel;
    }
  }
}

TEST(ListChange, DrawingsThatKeepTheirHomesStayAtRest) {
  Cluster cluster(calm(3, 3, 2), 3);
  cluster.world.run_for(15_s);
  cluster.world.node(2).crash(true);
  cluster.reload(first(2));
  const auto in_memory = [&] { return cluster.world.node(0).core().status().channels_in_memory; };
  EXPECT_TRUE(
      cluster.world.run_until_true([&] { return cluster.change_at(0).stage == Stage::none || in_memory() > 1; }, 5_s));
  EXPECT_EQ(in_memory(), 1U) << "the deletions";
}

TEST(ListChange, AHomeThatStaysHasAllStrokesBeforeAnotherOneLeaves) {
  Options options = calm(3, 3, 2);
  options.appends_per_commit_max = 1;
  options.commit_us_min = options.commit_us_max = 20_ms;
  options.ack_us = 0;  // the disk is slower than the clients
  Cluster cluster(options, 3);
  cluster.world.node(1).crash(false);
  SimClient& author = cluster.world.client("late", 0);
  author.set_stay(true);
  for (unsigned number = 0; number < 5 * Cluster::kDrawings; ++number)
    author.publish(drawing(number));
  cluster.world.run_for(60_s);
  ASSERT_EQ(author.outbox(), 0U);
  cluster.start(1);
  cluster.reload(first(2));
  ASSERT_TRUE(cluster.world.run_until_true([&] { return cluster.change_at(0).stage == Stage::none; }, 60_s));
  EXPECT_EQ(cluster.world.node(1).store().usage().strokes, 6 * Cluster::kDrawings);
}

TEST(ListChange, TheOldHomesGiveTheirCopiesAway) {
  Options options = calm(6, 2, 2);
  options.extra_copies_ms = 10'000;
  Cluster cluster(options, 3);
  cluster.reload(first(6));
  for (NodeIndex node = 3; node < 6; ++node)
    cluster.start(node);
  ASSERT_TRUE(cluster.goes_unnoticed(20_s));
  cluster.world.run_for(40_s);
  ASSERT_TRUE(cluster.converges());
  std::uint64_t copies = 0;
  for (NodeIndex node = 0; node < 6; ++node) {
    copies += cluster.world.node(node).core().status().channels;
    EXPECT_NEAR(static_cast<double>(cluster.world.node(node).store().usage().channels), 100, 25);
  }
  EXPECT_EQ(copies, 2 * Cluster::kDrawings);
}

TEST(ListChange, LinesForServersThatAreOffChangeNothing) {
  Cluster cluster(calm(6, 2, 2), 3);
  cluster.reload(first(6));
  cluster.world.node(2).crash(false);
  cluster.world.node(2).start();
  cluster.world.run_for(5_s);
  EXPECT_EQ(cluster.change_at(0).stage, Stage::waiting);
  EXPECT_THAT(cluster.change_at(0).waits_for, ElementsAre("ws4", "ws5", "ws6"));
  SimClient& user = cluster.world.client("user", 0);
  for (unsigned number = 0; number < 20; ++number)
    ASSERT_TRUE(cluster.is_served(user, drawing(number)));
}

TEST(ListChange, ANewNodeCountsForHistoriesOnlyOnceItHasRun) {
  Cluster cluster(calm(4, 2, 2), 3);
  cluster.reload(first(4));
  cluster.world.node(2).crash(true);
  cluster.world.run_for(5_s);
  SimClient& user = cluster.world.client("user", 0);
  EXPECT_TRUE(cluster.is_served(user, drawing(1)));
  cluster.start(3);
  cluster.world.run_for(3_s);
  cluster.world.node(3).crash(true);
  cluster.world.node(0).crash(false);
  cluster.world.node(0).start();
  cluster.world.run_for(10_s);
  user.subscribe(drawing(3));
  cluster.world.run_for(2_s);
  EXPECT_FALSE(user.subscription(drawing(3)).complete) << "ws3 and ws4 would be a quorum of the next list";
}

TEST(ListChange, AStrokeIsNotLostWhileANewNodeThatHasRunIsDown) {
  for (const bool has_run : {false, true}) {
    Cluster cluster(calm(5, 2, 2), 3);
    World& world = cluster.world;
    // ws5 stays off, so the change waits.
    cluster.reload(first(5));
    if (has_run) cluster.start(3);
    world.run_for(3_s);
    world.node(3).set_absent(true);
    world.node(3).crash(true);
    ASSERT_TRUE(world.damage_everywhere(drawing(0), world.node(0).origin(), 1));
    world.client("reader", 0).subscribe(drawing(0));
    world.run_for(10_s);
    EXPECT_EQ(world.node(0).store().damaged(), has_run ? 1U : 0U);
    if (!has_run) continue;
    cluster.start(3);
    world.run_for(15_s);
    EXPECT_EQ(world.node(0).store().damaged(), 0U) << "ws4 has answered that it has no copy";
  }
}

TEST(ListChange, ANewNodeReplacesADeadOneInOneChange) {
  Cluster cluster(calm(4, 2, 2), 3);
  cluster.world.switch_off(2);
  cluster.world.run_for(5_s);
  cluster.reload({"ws1", "ws2", "ws4"});
  cluster.start(3);
  ASSERT_TRUE(cluster.goes_unnoticed(20_s));
  EXPECT_TRUE(cluster.converges());
  EXPECT_GT(cluster.world.node(3).core().status().channels, Cluster::kDrawings / 2);
}

TEST(ListChange, NewNodesTellOfStrokesThatTheyHaveStoredAloneBeforeARestart) {
  Cluster cluster(calm(6, 2, 2), 3);
  World& world = cluster.world;
  cluster.reload(first(6));
  for (NodeIndex node = 0; node < 3; ++node)
    world.node(node).crash(false);
  cluster.start(3);
  cluster.start(4);
  SimClient& early = world.client("early", 3);
  early.set_stay(true);
  early.publish(drawing(1));
  EXPECT_FALSE(world.run_until_true([&] { return early.outbox() == 0; }, 10_s));
  for (NodeIndex node = 0; node < 5; ++node) {
    world.node(node).crash(false);
    world.node(node).start();
  }
  world.run_for(10_s);
  SimClient& user = world.client("user", 0);
  for (unsigned number = 1; number < 3; ++number)
    user.subscribe(drawing(number));
  world.run_for(2_s);
  EXPECT_FALSE(user.subscription(drawing(2)).complete) << "the change waits for ws6";
  cluster.start(5);
  EXPECT_TRUE(cluster.converges());
}

TEST(ListChange, TheOldFileEndsAChangeThatWaits) {
  Cluster cluster(calm(4, 2, 2), 3);
  cluster.reload(first(4));
  cluster.reload(first(3));
  EXPECT_EQ(cluster.change_at(0).stage, Stage::none);
  EXPECT_EQ(cluster.world.node(0).core().status().peers.size(), 2U);
  EXPECT_TRUE(cluster.converges());
}

TEST(ListChange, ANodeThatJoinsTakesNoClientsBeforeTheListIsInForce) {
  Cluster cluster(calm(5, 2, 2), 3);
  cluster.reload(first(5));
  cluster.start(3);
  cluster.world.run_for(10_s);
  EXPECT_EQ(cluster.change_at(3).stage, Stage::joining);
  EXPECT_FALSE(cluster.world.node(3).server().takes_clients());
  cluster.start(4);
  ASSERT_TRUE(cluster.converges());
  cluster.world.run_for(5_s);
  EXPECT_TRUE(cluster.world.node(3).server().takes_clients());
}

TEST(ListChange, ADeadNodeIsRemovedButNotTwo) {
  Cluster cluster(calm(5, 2, 2), 5);
  cluster.world.node(3).crash(true);
  cluster.world.switch_off(4);
  cluster.reload(first(3));
  cluster.world.run_for(10_s);
  EXPECT_THAT(cluster.change_at(0).waits_for, ElementsAre("ws4", "ws5")) << "they may have the only copies";
  cluster.world.node(3).start();
  cluster.reload(first(3));
  cluster.world.run_for(10_s);
  ASSERT_EQ(cluster.change_at(3).stage, Stage::left);
  cluster.world.switch_off(3);
  EXPECT_TRUE(cluster.converges());
}

TEST(ListChange, ARemovedNodeThatHasNotMovedCanBeListedAgain) {
  Cluster cluster(calm(4, 2, 2), 4);
  cluster.world.node(3).pause(cluster.world.now() + 10_s);
  cluster.reload(first(3));
  cluster.world.run_for(15_s);
  EXPECT_EQ(cluster.change_at(3).stage, Stage::dropped);
  EXPECT_FALSE(cluster.world.node(3).server().takes_clients());
  cluster.reload(first(4));
  EXPECT_TRUE(cluster.converges());
}

TEST(ListChange, ANodeThatJoinsTakesACorrectedFile) {
  Cluster cluster(calm(5, 2, 2), 3);
  cluster.reload(first(5));
  cluster.start(3);
  cluster.world.run_for(5_s);
  cluster.reload(first(4));
  EXPECT_TRUE(cluster.converges());
}

TEST(ListChange, ARestartWithOnlyTheNewFileEndsInAResync) {
  Cluster cluster(calm(4, 2, 2), 3);
  cluster.reload(first(4));
  cluster.world.node(1).crash(false);
  cluster.world.node(1).forget_list();
  cluster.world.node(1).start();
  cluster.world.run_for(3_s);
  EXPECT_EQ(cluster.change_at(0).stage, Stage::none);
  EXPECT_TRUE(cluster.world.node(0).core().status().needs_resync);
  cluster.start(3);
  EXPECT_TRUE(cluster.converges());
}

TEST(Places, AMachineThatBurnsTakesNoStrokeAndStopsNobody) {
  Cluster cluster(on_machines(3), 6);
  for (const NodeIndex node : {1U, 4U}) {
    ASSERT_TRUE(cluster.world.checker().expendable(node));
    cluster.world.switch_off(node);
  }
  cluster.world.run_for(5_s);
  SimClient& user = cluster.world.client("user", 0);
  for (unsigned number = 0; number < 50; ++number)
    ASSERT_TRUE(cluster.is_served(user, drawing(number)));
}

void expect_compaction_to_wait_for_another_machine(unsigned ack) {
  SCOPED_TRACE(ack);
  Options options = on_machines(2);
  options.replicas = 4;
  options.ack = ack;
  options.compact_after_ms = 1000;
  Scene scene(options);
  SimClient& author = scene.world.client("author", 0);
  author.set_stay(true);
  author.subscribe(drawing(1));
  author.publish(drawing(1));
  ASSERT_TRUE(scene.converges(2_s));
  for (const NodeIndex node : {NodeIndex{1}, NodeIndex{3}})
    scene.world.node(node).crash(true);
  author.clear(drawing(1));
  scene.world.run_for(5_s);
  EXPECT_EQ(scene.world.node(0).core().status().strokes_compacted, 0U);
  scene.world.start();
  EXPECT_TRUE(
      scene.world.run_until_true([&] { return scene.world.node(0).core().status().strokes_compacted != 0; }, 70_s));
}

TEST(Places, RemovedStrokesStayUntilAnotherMachineHasTheRemoval) {
  expect_compaction_to_wait_for_another_machine(2);
  expect_compaction_to_wait_for_another_machine(1);  // here the quorum alone does not ask for it
}

TEST(Places, TwoNodesOfOneMachineAcknowledgeNothing) {
  Cluster cluster(on_machines(2), 4);
  cluster.world.node(1).crash(true);
  cluster.world.node(3).crash(true);
  SimClient& user = cluster.world.client("user", 0);
  user.publish(drawing(1));
  cluster.world.run_for(5_s);
  EXPECT_EQ(user.outbox(), 1U);
  EXPECT_EQ(cluster.world.node(0).core().status().lacks_quorum, "2 machines");
  cluster.world.node(3).start();
  EXPECT_TRUE(cluster.world.run_until_true([&] { return user.outbox() == 0; }, 5_s));
}

TEST(Places, WithAckZonesAZoneThatBurnsTakesNoStroke) {
  Options options = on_machines(4, 2);
  options.ack_zones = 2;
  Cluster cluster(options, 8);
  SimClient& user = cluster.world.client("user", 0);
  for (unsigned number = 0; number < 50; ++number)
    user.publish(drawing(number));
  ASSERT_TRUE(cluster.world.run_until_true([&] { return user.outbox() == 0; }, 1_s));
  for (const NodeIndex node : {0U, 2U, 4U, 6U}) {
    ASSERT_TRUE(cluster.world.checker().expendable(node));
    cluster.world.switch_off(node);
  }
}

/// As in an upgrade from a release that does not know machines.
TEST(Places, HomesMoveWhenTheLastNodeKnowsTheMachines) {
  Cluster cluster(on_machines(2), 4, false);
  const std::uint64_t old_hash = cluster.world.node(0).core().hello().list_hash;
  for (NodeIndex node = 0; node < 4; ++node) {
    EXPECT_EQ(cluster.world.node(0).core().hello().list_hash, old_hash);
    cluster.world.node(node).set_has_places(true);
    cluster.world.node(node).crash(false);
    cluster.world.node(node).forget_list();
    cluster.world.node(node).start();
    cluster.world.run_for(node < 3 ? 5_s : 0);
    EXPECT_FALSE(cluster.world.node(0).core().status().lists_differ);
  }
  ASSERT_TRUE(cluster.converges());
  EXPECT_NE(cluster.world.node(0).core().hello().list_hash, old_hash);
  EXPECT_FALSE(cluster.world.node(0).core().status().needs_resync);
  for (const NodeIndex node : {0U, 2U}) {
    ASSERT_TRUE(cluster.world.checker().expendable(node));
    cluster.world.switch_off(node);
  }
}

}  // namespace
}  // namespace inkmesh::sim::list_change_test
