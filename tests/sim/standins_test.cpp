// Which nodes store a copy while a home cannot: stand-ins, and nodes that have one already.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::standins_test {
namespace {

const Channel kDrawing = "drawing_abc123";

/// The number of strokes of the drawing on the node's disk.
std::uint64_t stored(Scene& scene, NodeIndex node) {
  std::uint64_t strokes = 0;
  const Cursor all = scene.world.checker().stored(kDrawing);
  for (const auto& [origin, seq] : all.seqs()) {
    strokes += scene.world.node(node).store().head(kDrawing, origin);
  }
  return strokes;
}

TEST(StandIns, StoreStrokesBeforeAHomeCountsAsDownAndHandThemBack) {
  Scene scene(calm(4, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  SimClient& author = scene.world.client("author", homes[0]);
  author.set_stay(true);
  author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 1_s));

  scene.world.node(homes[1]).crash(true);
  author.publish(kDrawing);
  // The home has to be silent for 250 ms first.
  ASSERT_TRUE(scene.acknowledged(author, 700_ms));
  EXPECT_NE(scene.peer(homes[0], homes[1]).state, "down") << "the stand-in was chosen too late";
  EXPECT_EQ(scene.world.node(homes[0]).core().status().standins, 1U);
  for (int i = 0; i < 20; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 3_s));

  scene.world.node(homes[1]).start();
  ASSERT_TRUE(scene.converges(10_s));
  EXPECT_EQ(stored(scene, homes[1]), 22U);
  EXPECT_TRUE(
      scene.world.run_until_true([&] { return scene.world.node(homes[0]).core().status().standins == 0; }, 5_s));
}

// The home never confirms the stroke, and its link stays up, so only a timeout can free the sender's window.
TEST(StandIns, AFullHomeDoesNotKeepBytesInFlight) {
  Scene scene(calm(3, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  const auto bytes_in_flight = [&] { return scene.peer(homes[0], homes[1]).inflight_bytes; };
  scene.world.node(homes[1]).store().refuse_next(store::WriteResult::full, 1'000'000);
  SimClient& author = scene.world.client("author", homes[0]);
  author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 3_s));
  EXPECT_GT(bytes_in_flight(), 0U);
  EXPECT_TRUE(scene.world.run_until_true([&] { return bytes_in_flight() == 0; }, 10_s));
  EXPECT_EQ(stored(scene, homes[1]), 0U);
}

TEST(StandIns, AreChosenOnTheSameSideOfAPartition) {
  // The home can reach only one other node, and does not know yet that the rest are cut off.
  for (NodeIndex left = 0; left < 6; ++left) {
    Scene scene(calm(6, 2, 2));
    const NodeIndex home = scene.world.homes(kDrawing)[0];
    if (left == home) continue;
    SimClient& author = scene.world.client("author", home);
    author.set_stay(true);
    ASSERT_TRUE(scene.world.run_until_true([&] { return author.connected(); }, 1_s));
    for (NodeIndex node = 0; node < 6; ++node) {
      for (NodeIndex cut = 0; cut < 6; ++cut) {
        if ((node == home || node == left) == (cut == home || cut == left)) continue;
        scene.world.network().cut(node, cut);
      }
    }
    author.publish(kDrawing);
    EXPECT_TRUE(scene.acknowledged(author, 1_s)) << scene.world.node(left).id();
    scene.world.network().heal_all();
    EXPECT_TRUE(scene.converges(10_s));
  }
}

TEST(StandIns, AreChosenForARetryWhoseStrokeIsNotCommittedYet) {
  Options options = calm(3, 2, 2);
  options.commit_us_min = 300_ms;
  options.commit_us_max = 300_ms + 1;
  Scene scene(options);
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  SimClient& author = scene.world.client("author", homes[0]);
  author.publish(kDrawing);
  // The stroke is on the origin's disk, and the other home is still writing it.
  scene.world.run_for(400_ms);
  scene.world.node(homes[0]).crash(true);
  author.reconnect(homes[1]);
  scene.world.run_for(50_ms);
  ASSERT_TRUE(author.connected());
  ASSERT_EQ(scene.world.node(homes[1]).store().usage().strokes, 0U);
  EXPECT_TRUE(scene.acknowledged(author, 4_s));
  EXPECT_TRUE(scene.holds());
  scene.world.node(homes[0]).start();
  EXPECT_TRUE(
      scene.world.run_until_true([&] { return scene.world.node(homes[1]).core().status().standins == 0; }, 10_s));
}

TEST(StandIns, AreChosenForARetryBeforeTheHomeCountsAsDown) {
  Options options = calm(3, 2, 2);
  options.commit_us_min = options.commit_us_max = 100_ms;
  Scene scene(options);
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  SimClient& author = scene.world.client("author", homes[0]);
  author.publish(kDrawing);
  // The stroke is on the origin's disk. The other home is still writing it and has no reason to expect more copies yet.
  scene.world.run_for(150_ms);
  scene.world.node(homes[0]).crash(true);
  author.reconnect(homes[1]);
  ASSERT_TRUE(scene.world.run_until_true([&] { return author.connected(); }, 20_ms));
  ASSERT_EQ(scene.world.node(homes[1]).store().usage().strokes, 0U);
  EXPECT_TRUE(scene.acknowledged(author, 800_ms));
  EXPECT_NE(scene.peer(homes[1], homes[0]).state, "down");
  EXPECT_TRUE(scene.holds());
}

TEST(StandIns, AreChosenWhenAHomeConfirmsOnlyOtherStrokes) {
  // The home still sends its own strokes and heads, but receives nothing. That must not delay the stand-in.
  for (SimUs phase = 0; phase < 500_ms; phase += 50_ms) {
    Scene scene(calm(4, 2, 2));
    const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
    SimClient& busy = scene.world.client("busy", homes[1]);
    SimClient& author = scene.world.client("author", homes[0]);
    for (SimClient* client : {&busy, &author})
      client->set_stay(true);
    const auto keep_drawing = [&](SimUs until) {
      for (; scene.world.now() < until; scene.world.run_for(20_ms))
        busy.publish(kDrawing);
    };
    keep_drawing(scene.world.now() + 500_ms + phase);
    scene.world.network().cut(homes[0], homes[1]);
    author.publish(kDrawing);
    keep_drawing(scene.world.now() + 450_ms);
    EXPECT_EQ(author.outbox(), 0U) << phase;
    EXPECT_TRUE(scene.holds());
  }
}

TEST(Copies, AreFetchedForAWaitingAuthor) {
  Options options = calm(3, 2, 2);
  options.commit_us_min = options.commit_us_max = 100_ms;
  Scene scene(options);
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  const NodeIndex reader_at = scene.non_home(kDrawing);
  SimClient& reader = scene.world.client("reader", reader_at);
  reader.set_stay(true);
  reader.subscribe(kDrawing);
  ASSERT_TRUE(scene.live(reader, kDrawing));
  // The origin crashes while one other node writes the stroke. The remaining home knows of it but cannot pull it yet.
  scene.world.network().cut(homes[0], homes[1]);
  SimClient& author = scene.world.client("author", homes[0]);
  author.publish(kDrawing);
  ASSERT_TRUE(scene.world.run_until_true([&] { return reader.subscription(kDrawing).strokes.size() == 1; }, 1_s));
  ASSERT_EQ(stored(scene, reader_at), 0U);
  scene.world.node(homes[0]).crash(false);
  author.reconnect(homes[1]);
  ASSERT_TRUE(scene.acknowledged(author, 800_ms));
  EXPECT_TRUE(author.acks().back().duplicate);
  EXPECT_NE(scene.peer(homes[1], homes[0]).state, "down");
  EXPECT_TRUE(scene.holds());
}

TEST(Copies, OfInterestedNodesCount) {
  // The other home and its stand-in get nothing. The nodes with subscribers have the other copies.
  Scene scene(calm(4, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  std::vector<NodeIndex> others;
  for (NodeIndex node = 0; node < 4; ++node) {
    if (node != homes[0] && node != homes[1]) others.push_back(node);
  }
  for (const NodeIndex node : others) {
    SimClient& reader = scene.world.client("reader" + std::to_string(node), node);
    reader.set_stay(true);
    reader.subscribe(kDrawing);
    ASSERT_TRUE(scene.live(reader, kDrawing));
  }
  scene.world.node(homes[1]).crash(true);
  SimClient& author = scene.world.client("author", homes[0]);
  author.publish(kDrawing);
  ASSERT_TRUE(
      scene.world.run_until_true([&] { return stored(scene, others[0]) == 1 && stored(scene, others[1]) == 1; }, 1_s));
  scene.world.node(homes[0]).crash(true);
  author.reconnect(others[0]);
  // One round trip is enough: there is no need to wait for the silent home.
  EXPECT_TRUE(scene.acknowledged(author, 100_ms));
  EXPECT_TRUE(scene.holds());
}

TEST(StandIns, AreChosenForAHomeThatHasRestartedButCannotBeReached) {
  // The publish comes at different times after the restart.
  for (SimUs later = 0; later < 700_ms; later += 25_ms) {
    Scene scene(calm(3, 2, 2));
    const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
    SimClient& author = scene.world.client("author", homes[0]);
    author.set_stay(true);
    ASSERT_TRUE(scene.world.run_until_true([&] { return author.connected(); }, 1_s));
    scene.world.node(homes[1]).crash(false);
    scene.world.network().cut(homes[0], homes[1]);
    scene.world.node(homes[1]).start();
    scene.world.run_for(later);
    author.publish(kDrawing);
    EXPECT_TRUE(scene.acknowledged(author, 1_s)) << later / 1000 << " ms after its start";
    scene.world.network().heal_all();
    EXPECT_TRUE(scene.converges(10_s));
  }
}

TEST(StandIns, HandBackStrokesWhoseOriginIsLost) {
  Scene scene(calm(4, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  SimClient& author = scene.world.client("author", homes[0]);
  scene.world.node(homes[1]).crash(true);
  for (int i = 0; i < 20; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 3_s));
  // The origin and its disk are lost. Only a stand-in has the strokes.
  scene.world.node(homes[0]).crash(true);
  scene.world.lose_disk(homes[0]);
  scene.world.run_for(500_ms);
  scene.world.node(homes[1]).start();
  scene.world.run_for(2_s);
  scene.world.node(homes[0]).start();
  ASSERT_TRUE(scene.converges(10_s));
  EXPECT_EQ(stored(scene, homes[0]), 20U);
  EXPECT_EQ(stored(scene, homes[1]), 20U);
}

// The second home and the origin together would otherwise call a history complete that only the first home has.
TEST(Copies, ReachAllHomesBeforeANodeWithALostDiskHasResynced) {
  Scene scene(calm(3, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  const NodeIndex origin = scene.non_home(kDrawing);
  SimClient& author = scene.world.client("author", origin);
  author.set_stay(true);
  scene.world.network().isolate(homes[1]);
  author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 3_s));

  scene.world.node(origin).crash(true);
  scene.world.lose_disk(origin);
  scene.world.run_for(5_s);
  scene.world.network().heal(origin, homes[1]);
  scene.world.network().heal(homes[1], origin);
  scene.world.node(origin).start();
  const auto has_resynced = [&] { return !scene.world.node(origin).core().status().needs_resync; };
  scene.world.run_for(10_s);
  ASSERT_EQ(stored(scene, homes[1]), 0U);
  EXPECT_FALSE(has_resynced());

  scene.world.network().heal_all();
  EXPECT_TRUE(scene.world.run_until_true(has_resynced, 10_s));
  EXPECT_EQ(stored(scene, homes[1]), 1U);
}

TEST(StandIns, AreReplacedAfterACrash) {
  Scene scene(calm(5, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  SimClient& author = scene.world.client("author", homes[0]);
  author.set_stay(true);
  scene.world.node(homes[1]).crash(true);
  for (int i = 0; i < 10; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 3_s));
  std::vector<NodeIndex> standing;
  for (NodeIndex node = 0; node < 5; ++node) {
    if (node != homes[0] && node != homes[1] && stored(scene, node) != 0) standing.push_back(node);
  }
  ASSERT_EQ(standing.size(), 1U);

  scene.world.node(standing[0]).crash(true);
  scene.world.lose_disk(standing[0]);
  for (int i = 0; i < 10; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 5_s));
  // The old strokes get a second copy again as well, before any home returns.
  ASSERT_TRUE(scene.world.run_until_true(
      [&] {
        std::uint64_t whole = 0;
        for (NodeIndex node = 0; node < 5; ++node)
          whole += stored(scene, node) == 20 ? 1 : 0;
        return whole >= 2;
      },
      10_s));
  scene.world.node(homes[1]).start();
  scene.world.node(standing[0]).start();
  ASSERT_TRUE(scene.converges(10_s));
  EXPECT_EQ(stored(scene, homes[1]), 20U);
}

}  // namespace
}  // namespace inkmesh::sim::standins_test
