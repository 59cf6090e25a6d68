// Which nodes get a stroke, how fast nodes notice a crash, full stores and slow readers.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "inkmesh/types.h"
#include "scene.h"

namespace inkmesh::sim::routing_test {
namespace {

const Channel kDrawing = "drawing_abc123";

TEST(Interest, WithoutHomesOnlyInterestedNodesGetStrokes) {
  Scene scene(calm(4, 0, 1));
  SimClient& near = scene.world.client("near", 0);
  SimClient& far = scene.world.client("far", 1);
  SimClient& elsewhere = scene.world.client("elsewhere", 2);
  near.subscribe(kDrawing);
  far.subscribe(kDrawing);
  elsewhere.subscribe("drawing_other");
  scene.world.run_for(2_s);
  SimClient& author = scene.world.client("author", 0);
  for (int i = 0; i < 100; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.converges(5_s));
  // Long enough for every kind of repair.
  scene.world.run_for(30_s);
  EXPECT_EQ(far.subscription(kDrawing).strokes.size(), 100U);
  for (NodeIndex from = 0; from < 4; ++from) {
    for (const NodeIndex to : {2U, 3U}) {
      if (from == to) continue;
      EXPECT_EQ(scene.world.network().strokes_sent(from, to), 0U) << from << " to " << to;
      const PeerStatus peer = scene.peer(from, to);
      EXPECT_EQ(peer.forwarded_interest.strokes + peer.forwarded_home.strokes + peer.forwarded_standin.strokes, 0U);
    }
  }
  EXPECT_EQ(scene.world.network().strokes_sent(0, 1), 100U) << "each stroke once, to the interested node";
}

TEST(Interest, OtherNodesGetNoStrokesRightAfterTheStart) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Options options = calm(3, 0, 1);
    options.seed = seed;
    World world(options);
    world.start();
    SimClient& reader = world.client("reader", 1);
    reader.subscribe(kDrawing);
    SimClient& author = world.client("author", 0);
    for (int i = 0; i < 100; ++i) {
      author.publish(kDrawing);
      world.run_for(10_ms);
    }
    ASSERT_TRUE(world.run_until_true([&] { return reader.subscription(kDrawing).strokes.size() == 100; }, 3_s));
    world.run_for(10_s);
    EXPECT_EQ(world.network().strokes_sent(0, 2) + world.network().strokes_sent(1, 2), 0U);
  }
}

TEST(Interest, EachStrokeCrossesALinkOnce) {
  Scene scene(calm(5, 2, 2));
  std::vector<SimClient*> readers;
  for (NodeIndex node = 0; node < 5; ++node) {
    readers.push_back(&scene.world.client("reader" + std::to_string(node), node));
    readers.back()->subscribe(kDrawing);
  }
  scene.world.run_for(2_s);
  SimClient& author = scene.world.client("author", 3);
  for (int i = 0; i < 100; ++i) {
    author.publish(kDrawing);
    scene.world.run_for(3_ms);
  }
  ASSERT_TRUE(scene.converges(5_s));
  scene.world.run_for(30_s);
  for (NodeIndex from = 0; from < 5; ++from) {
    for (NodeIndex to = 0; to < 5; ++to) {
      if (from == to) continue;
      EXPECT_EQ(scene.world.network().strokes_sent(from, to), from == 3 ? 100U : 0U) << from << " to " << to;
    }
  }
}

TEST(Interest, TheStatusSaysWhatWasSentToWhomAndWhy) {
  Scene scene(calm(5, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  const NodeIndex from = scene.non_home(kDrawing);
  SimClient& author = scene.world.client("author", from);
  author.subscribe(kDrawing);
  SimClient& reader = scene.world.client("reader", homes[0]);
  reader.subscribe(kDrawing);
  scene.world.run_for(2_s);
  for (int i = 0; i < 100; ++i)
    author.publish(kDrawing);
  for (int i = 0; i < 7; ++i) {
    author.signal(kDrawing);
    scene.world.run_for(100_ms);
  }
  ASSERT_TRUE(scene.converges(5_s));
  for (NodeIndex to = 0; to < 5; ++to) {
    if (to == from) continue;
    const PeerStatus peer = scene.peer(from, to);
    EXPECT_EQ(peer.forwarded_interest.strokes, to == homes[0] ? 100U : 0U);
    EXPECT_EQ(peer.forwarded_home.strokes, to == homes[1] ? 100U : 0U);
    EXPECT_EQ(peer.forwarded_home.bytes > 0, to == homes[1]);
    EXPECT_EQ(peer.forwarded_standin.strokes, 0U);
    EXPECT_EQ(peer.forwarded_signals, to == homes[0] ? 7U : 0U);
  }
  const std::vector<ChannelStatus> channels = scene.world.node(from).core().status().busy_channels;
  ASSERT_EQ(channels.size(), 1U);
  const auto id = [&](NodeIndex node) { return scene.world.node(node).id(); };
  EXPECT_EQ(channels[0].name, kDrawing);
  EXPECT_EQ(channels[0].subscribers, 1U);
  EXPECT_EQ(channels[0].strokes, 100U);
  EXPECT_EQ(channels[0].signals, 7U);
  EXPECT_EQ(channels[0].homes, (std::vector<NodeId>{id(homes[0]), id(homes[1])}));
  EXPECT_EQ(channels[0].interested, (std::vector<NodeId>{id(homes[0]), id(from)}));
}

TEST(Peers, ACrashIsNoticedWithinThreeSecondsAndAReturnAtOnce) {
  for (const bool machine : {false, true}) {
    SCOPED_TRACE(machine ? "its machine failed" : "its process ended");
    Scene scene(calm(4, 2, 2));
    for (NodeIndex of = 0; of < 3; ++of)
      ASSERT_EQ(scene.peer(of, 3).state, "up");
    scene.world.node(3).crash(machine);
    const auto all_report = [&](const std::string& state) {
      for (NodeIndex of = 0; of < 3; ++of) {
        if (scene.peer(of, 3).state != state) return false;
      }
      return true;
    };
    ASSERT_TRUE(scene.world.run_until_true([&] { return all_report("down"); }, 3_s));
    scene.world.run_for(5_s);
    scene.world.node(3).start();
    EXPECT_TRUE(scene.world.run_until_true([&] { return all_report("up"); }, 1_s));
    EXPECT_TRUE(scene.holds());
  }
}

TEST(FullStore, RefusesPublishesButServesReads) {
  Scene scene(calm(3, 2, 2));
  SimClient& author = scene.world.client("author", 0);
  author.set_stay(true);
  for (int i = 0; i < 50; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 5_s));
  store::MemoryStore& store = scene.world.node(0).store();
  store.set_map_bytes(store.usage().used_bytes + 10);
  scene.world.node(0).check_fill();
  scene.world.run_for(100_ms);
  author.publish(kDrawing);
  ASSERT_TRUE(scene.world.run_until_true([&] { return !author.errors().empty(); }, 1_s));
  EXPECT_EQ(author.errors().back().code, ErrorCode::storage_full);
  EXPECT_GT(author.errors().back().retry_ms, 0U);
  SimClient& reader = scene.world.client("reader", 0);
  reader.subscribe(kDrawing);
  ASSERT_TRUE(scene.live(reader, kDrawing));
  EXPECT_EQ(reader.subscription(kDrawing).strokes.size(), 50U);
  // The disk refuses strokes of other nodes as well, but subscribers get them.
  SimClient& other = scene.world.client("other", 1);
  other.publish(kDrawing);
  ASSERT_TRUE(scene.world.run_until_true([&] { return reader.subscription(kDrawing).strokes.size() == 51; }, 1_s));
  store.set_map_bytes(UINT64_MAX);
  scene.world.node(0).check_fill();
  ASSERT_TRUE(scene.converges(10_s));
  EXPECT_EQ(reader.subscription(kDrawing).strokes.size(), 52U);
}

TEST(FullStore, RefusesADeletedChannelAtOnceAndStoresTheDeletionLater) {
  Scene scene(calm(3, 3, 2));
  SimClient& author = scene.world.client("author", 0);
  for (int i = 0; i < 50; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 5_s));
  scene.world.run_for(3_s);
  store::MemoryStore& store = scene.world.node(1).store();
  store.set_map_bytes(store.usage().used_bytes + 10);
  scene.world.node(1).check_fill();
  SimClient& reader = scene.world.client("reader", 1);
  reader.set_stay(true);
  reader.subscribe(kDrawing);
  ASSERT_TRUE(scene.live(reader, kDrawing));
  author.delete_channel(kDrawing);
  ASSERT_TRUE(scene.world.run_until_true([&] { return !reader.subscription(kDrawing).wanted; }, 1_s));
  ASSERT_TRUE(scene.world.run_until_true([&] { return !store.has_channel(kDrawing); }, 5_s)) << "it makes room";
  ASSERT_TRUE(scene.world.run_until_true([&] { return store.has_channel(kDeletionsChannel); }, 5_s));
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(SlowReaders, FiftyOfThemStayWithinTheirBounds) {
  Options options = calm(2, 2, 2);
  options.outbox_bytes = std::size_t{512} << 10;
  options.data_bytes_max = 800;
  Scene scene(options);
  std::vector<SimClient*> slow;
  for (int i = 0; i < 50; ++i) {
    slow.push_back(&scene.world.client("slow" + std::to_string(i), 0));
    // Fast enough for a tenth of the strokes.
    slow.back()->set_us_per_kib(5_ms);
    slow.back()->subscribe(kDrawing);
  }
  SimClient& quick = scene.world.client("quick", 0);
  quick.subscribe(kDrawing);
  scene.world.run_for(1_s);
  SimClient& author = scene.world.client("author", 1);
  for (int i = 0; i < 4000; ++i)
    author.publish(kDrawing, 800);
  ASSERT_TRUE(scene.acknowledged(author, 10_s));
  ASSERT_TRUE(scene.world.run_until_true([&] { return quick.subscription(kDrawing).strokes.size() == 4000; }, 1_s))
      << "slow readers do not delay others";
  EXPECT_GT(scene.world.node(0).core().status().paused_subscriptions, 0U);
  ASSERT_TRUE(scene.converges(60_s));
  for (const SimClient* reader : slow)
    EXPECT_EQ(reader->subscription(kDrawing).strokes.size(), 4000U);
  EXPECT_LE(scene.world.node(0).server().unwritten_max(), options.outbox_bytes + kBatchBytesMax);
}

}  // namespace
}  // namespace inkmesh::sim::routing_test
