// When a starting node reports that it is ready for clients.
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>
#include <utility>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::starting_test {
namespace {

bool ready(const Scene& scene, NodeIndex node) {
  return scene.world.node(node).core().status().ready;
}

TEST(Starting, DoesNotWaitForPeersThatAreDown) {
  for (const unsigned nodes : {3U, 5U}) {
    Scene scene(calm(nodes, 2, 2));
    scene.world.node(1).crash(true);
    scene.world.run_for(3_s);
    scene.world.node(0).crash(false);
    scene.world.node(0).start();
    const SimUs began = scene.world.now();
    EXPECT_TRUE(scene.world.run_until_true([&] { return ready(scene, 0); }, 1200_ms)) << nodes;
    EXPECT_GT(scene.world.now() - began, 500_ms) << "heartbeats of running peers come twice a second";
  }
}

TEST(Starting, DoesNotWaitForPeersThatPause) {
  Scene scene(calm(3, 3, 2));
  scene.world.node(0).crash(false);
  scene.world.node(0).start();
  ASSERT_TRUE(scene.world.run_until_true([&] { return scene.peer(0, 1).state == "up"; }, 2_s));
  ASSERT_FALSE(scene.peer(0, 1).handed_over);
  scene.world.node(1).pause(scene.world.now() + 10_s);
  EXPECT_TRUE(scene.world.run_until_true([&] { return ready(scene, 0); }, 1500_ms));
  EXPECT_FALSE(scene.peer(0, 1).handed_over);
  EXPECT_EQ(scene.peer(0, 2).handed_over, true);
}

/// Restarts node 0 at an address that these peers do not find.
void restart_at_new_address(Scene& scene, std::initializer_list<NodeIndex> lagging) {
  scene.world.node(0).crash(false);
  for (const NodeIndex peer : lagging)
    scene.world.network().set_astray(peer, 0, true);
  scene.world.run_for(3_s);
  scene.world.node(0).start();
}

bool becomes_ready(Scene& scene, SimUs within) {
  return scene.world.run_until_true([&] { return ready(scene, 0); }, within);
}

TEST(Starting, WaitsForEachPeerThatAnswersToCallBackAndHandOver) {
  for (const unsigned nodes : {2U, 3U, 5U}) {
    Scene scene(calm(nodes, 2, 2));
    restart_at_new_address(scene, {1});
    EXPECT_FALSE(becomes_ready(scene, 45_s)) << nodes;
    scene.world.network().set_astray(1, 0, false);
    ASSERT_TRUE(becomes_ready(scene, 8_s)) << nodes;
    EXPECT_TRUE(scene.peer(0, 1).handed_over) << nodes;
  }
}

TEST(Starting, StopsWaitingForAPeerThatNeverCallsBack) {
  Scene scene(calm(3, 2, 2));
  restart_at_new_address(scene, {1});
  EXPECT_TRUE(becomes_ready(scene, 65_s));
  EXPECT_FALSE(scene.world.run_until_true([&] { return !ready(scene, 0) || !ready(scene, 2); }, 10_s));
}

TEST(Starting, KeepsWaitingForACallWithoutWhichItAcknowledgesNothing) {
  Scene scene(calm(2, 2, 2));
  restart_at_new_address(scene, {1});
  EXPECT_FALSE(becomes_ready(scene, 90_s));
}

TEST(Starting, ALatePeerThatCannotCallLeavesTheOthersReady) {
  Scene scene(calm(3, 2, 2));
  for (NodeIndex node = 0; node < 3; ++node)
    scene.world.node(node).crash(false);
  for (const NodeIndex node : {0U, 1U})
    scene.world.node(node).start();
  scene.world.run_for(5_s);
  for (const NodeIndex peer : {0U, 1U})
    scene.world.network().set_astray(2, peer, true);
  scene.world.node(2).start();
  EXPECT_FALSE(scene.world.run_until_true([&] { return !ready(scene, 0); }, 10_s));
}

TEST(Starting, WaitsForCallsAlsoIfItReachedNobodyAtFirst) {
  Scene scene(calm(3, 2, 2));
  for (const NodeIndex peer : {1U, 2U})
    scene.world.network().set_astray(0, peer, true);
  restart_at_new_address(scene, {1, 2});
  ASSERT_TRUE(becomes_ready(scene, 5_s));
  for (const NodeIndex peer : {1U, 2U})
    scene.world.network().set_astray(0, peer, false);
  ASSERT_TRUE(scene.world.run_until_true([&] { return !ready(scene, 0); }, 5_s));
  EXPECT_FALSE(becomes_ready(scene, 30_s));
  for (const NodeIndex peer : {1U, 2U})
    scene.world.network().set_astray(peer, 0, false);
  EXPECT_TRUE(becomes_ready(scene, 8_s));
}

/// The missing node may be a cluster that has run for years.
TEST(Starting, EmptyNodesDoNothingUntilTheyHaveMetAllOthers) {
  for (const auto& [nodes, ack] : {std::pair(3U, 2U), std::pair(2U, 1U), std::pair(5U, 2U)}) {
    for (const NodeIndex missing : {0U, nodes - 1}) {
      Scene scene(calm(nodes, 2, ack), [missing](World& world) { world.node(missing).set_absent(true); });
      const NodeIndex node = missing == 0 ? 1 : 0;
      SimClient& author = scene.world.client("author", node);
      author.set_stay(true);
      author.publish("drawing_1");
      EXPECT_FALSE(scene.acknowledged(author, 6_s)) << nodes;
      EXPECT_FALSE(ready(scene, node)) << nodes;
      EXPECT_FALSE(scene.world.node(node).core().knows_revocations()) << nodes;
      scene.world.node(missing).set_absent(false);
      scene.world.node(missing).start();
      EXPECT_TRUE(scene.converges(5_s)) << nodes;
      EXPECT_TRUE(ready(scene, node)) << nodes;
    }
  }
}

TEST(Starting, AnEmptyNodeNeedsOnlyOneMember) {
  Scene scene(calm(3, 2, 2));
  scene.world.node(2).crash(true);
  scene.world.node(0).crash(true);
  scene.world.lose_disk(0);
  scene.world.node(0).start();
  ASSERT_TRUE(becomes_ready(scene, 6_s));
  SimClient& author = scene.world.client("author", 0);
  author.publish("drawing_1");
  EXPECT_TRUE(scene.acknowledged(author, 2_s));
}

TEST(Starting, WaitsForTheStrokesThatItMissed) {
  constexpr int kMissed = 400;
  Options options = calm(3, 3, 2);
  options.appends_per_commit_max = 1;
  options.commit_us_min = options.commit_us_max = 10_ms;
  options.ack_us = 0;  // the disk is slower than the clients
  Scene scene(options);
  // Another node goes down as well. The starting node still waits for the one that answers.
  scene.world.node(0).crash(false);
  SimClient& author = scene.world.client("author", 1);
  author.set_stay(true);
  for (int i = 0; i < kMissed; ++i)
    author.publish("drawing_" + std::to_string(i % 200));
  ASSERT_TRUE(scene.acknowledged(author, 20_s));
  scene.world.node(2).crash(false);
  scene.world.node(0).start();
  ASSERT_TRUE(scene.world.run_until_true([&] { return ready(scene, 0); }, 4_s));
  EXPECT_EQ(scene.world.node(0).store().usage().strokes, std::uint64_t{kMissed});
}

}  // namespace
}  // namespace inkmesh::sim::starting_test
