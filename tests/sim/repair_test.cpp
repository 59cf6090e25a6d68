// Recovery from lost disks, damaged records and lost gossip.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::repair_test {
namespace {

const Channel kDrawing = "drawing_abc123";

TEST(LostDisk, IsRefilledFromPeers) {
  Scene scene(calm(3, 2, 2));
  std::vector<SimClient*> authors;
  for (NodeIndex node = 0; node < 3; ++node) {
    authors.push_back(&scene.world.client("author" + std::to_string(node), node));
    for (int i = 0; i < 300; ++i)
      authors.back()->publish("drawing_" + std::to_string(i % 30));
  }
  for (const SimClient* author : authors)
    ASSERT_TRUE(scene.acknowledged(*author, 10_s));
  ASSERT_TRUE(scene.converges(10_s));
  for (NodeIndex node = 0; node < 3; ++node) {
    scene.world.node(node).crash(true);
    scene.world.lose_disk(node);
    scene.world.run_for(1_s);
    scene.world.node(node).start();
    // Without subscribers all strokes return by anti-entropy.
    ASSERT_TRUE(scene.converges(10_s)) << node;
    EXPECT_GT(scene.world.node(node).store().usage().strokes, 0U);
  }
}

TEST(LostDisk, HistoriesAreIncompleteUntilAllPeersHaveHandedOverTheirStrokes) {
  Scene scene(calm(3, 2, 2));
  const auto draw_at = [&scene](const std::string& author, NodeIndex node, const Channel& channel) {
    SimClient& client = scene.world.client(author, node);
    client.set_stay(true);
    for (int i = 0; i < 20; ++i)
      client.publish(channel);
    return scene.acknowledged(client, 5_s);
  };
  // The homes of one channel are nodes 0 and 2, those of the other are nodes 0 and 1.
  Channel of_two;
  Channel of_one;
  for (int i = 0; of_two.empty() || of_one.empty(); ++i) {
    const Channel channel = "drawing_" + std::to_string(i);
    std::vector<NodeIndex> homes = scene.world.homes(channel);
    std::sort(homes.begin(), homes.end());
    if (homes == std::vector<NodeIndex>{0, 2}) of_two = channel;
    if (homes == std::vector<NodeIndex>{0, 1}) of_one = channel;
  }
  ASSERT_TRUE(draw_at("ann", 0, of_two));
  ASSERT_TRUE(draw_at("ben", 0, of_one));
  scene.world.node(2).crash(true);
  scene.world.node(0).crash(true);
  scene.world.lose_disk(0);
  scene.world.node(0).start();
  scene.world.run_for(5_s);
  EXPECT_GT(scene.world.node(0).store().usage().strokes, 0U) << "node 1 has handed over its strokes";
  scene.world.node(0).crash(false);
  scene.world.node(0).start();
  SimClient& reader = scene.world.client("reader", 0);
  reader.set_stay(true);
  reader.subscribe(of_two);
  scene.world.run_for(5_s);
  EXPECT_FALSE(reader.subscription(of_two).complete) << "only node 2 has the strokes";
  scene.world.node(2).start();
  ASSERT_TRUE(scene.world.run_until_true([&] { return reader.subscription(of_two).complete; }, 5_s));
  EXPECT_EQ(reader.subscription(of_two).strokes.size(), 20U);
  EXPECT_TRUE(scene.holds());
}

TEST(DamagedRecords, AreFetchedFromPeersAndNeverSentToClients) {
  Scene scene(calm(3, 2, 2));
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  SimClient& author = scene.world.client("author", homes[0]);
  for (int i = 0; i < 100; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 5_s));
  ASSERT_TRUE(scene.converges(5_s));
  scene.world.run_for(5_s);
  const Origin origin = scene.world.node(homes[0]).origin();
  for (const Seq seq : {Seq{1}, Seq{40}, Seq{41}, Seq{100}}) {
    ASSERT_TRUE(scene.world.node(homes[0]).store().damage(kDrawing, origin, seq));
  }
  SimClient& reader = scene.world.client("reader", homes[0]);
  reader.subscribe(kDrawing);
  ASSERT_TRUE(scene.converges(10_s));
  EXPECT_EQ(reader.subscription(kDrawing).strokes.size(), 100U);
  EXPECT_EQ(scene.world.node(homes[0]).store().damaged(), 0U);
}

/// Twenty strokes that both homes have, and no client any more.
struct TwentyStrokes {
  explicit TwentyStrokes(unsigned nodes = 3) : scene(calm(nodes, 2, 2)) {
    const std::vector<NodeIndex> both = scene.world.homes(kDrawing);
    first = both[0];
    second = both[1];
    SimClient& author = scene.world.client("author", first);
    for (int i = 0; i < 20; ++i)
      author.publish(kDrawing);
    EXPECT_TRUE(scene.acknowledged(author, 5_s));
    scene.world.run_for(5_s);
    author.stop();
    scene.world.run_for(2_s);
    origin = scene.world.node(first).origin();
  }
  store::MemoryStore& store(NodeIndex node) {
    return scene.world.node(node).store();
  }
  void damage(NodeIndex node, Seq seq) {
    ASSERT_TRUE(store(node).damage(kDrawing, origin, seq));
  }
  /// The store's own check meets the record.
  void check_finds(NodeIndex node, Seq seq) {
    scene.world.node(node).feed(DamageFound{kDrawing, {{origin, seq}}});
  }
  void restart(NodeIndex node, bool empty) {
    scene.world.node(node).crash(false);
    if (empty) scene.world.lose_disk(node);
    scene.world.node(node).start();
  }
  /// The numbers of the strokes that a new client gets. Fails unless the history is complete.
  std::vector<Seq> seen_at(NodeIndex node) {
    SimClient& reader = scene.world.client("reader" + std::to_string(++readers), node);
    reader.set_stay(true);
    reader.subscribe(kDrawing);
    EXPECT_TRUE(scene.world.run_until_true([&] { return reader.subscription(kDrawing).complete; }, 15_s))
        << reader.describe();
    EXPECT_EQ(reader.subscription(kDrawing).seen.at(origin), 20U) << "each number, as a stroke or within a gap";
    std::vector<Seq> seen;
    for (const StrokePtr& stroke : reader.subscription(kDrawing).strokes) {
      if (stroke->gap == nullptr) seen.push_back(stroke->seq);
    }
    reader.stop();
    return seen;
  }
  std::uint64_t lost_at(NodeIndex node) const {
    const CoreStatus status = scene.world.node(node).core().status();
    return status.lost_strokes.empty() ? 0 : status.lost_strokes[0].strokes;
  }
  static std::vector<Seq> all_but(Seq without) {
    std::vector<Seq> all;
    for (Seq seq = 1; seq <= 20; ++seq) {
      if (seq != without) all.push_back(seq);
    }
    return all;
  }
  /// The heads of all nodes have the same running hash, and none reports a fork.
  testing::AssertionResult hashes_agree() {
    scene.world.run_for(30_s);  // the drawing goes to rest
    std::set<std::uint64_t> hashes;
    for (const NodeIndex node : {first, second}) {
      for (const StoredHead& head : store(node).heads()) {
        if (head.origin == origin) hashes.insert(head.running_hash);
      }
      if (scene.world.node(node).core().status().forks != 0) return testing::AssertionFailure() << "a fork";
    }
    if (hashes.size() == 1) return testing::AssertionSuccess();
    return testing::AssertionFailure() << hashes.size() << " hashes";
  }

  Scene scene;
  NodeIndex first = 0;
  NodeIndex second = 0;
  Origin origin;
  int readers = 0;
};

TEST(DamagedRecords, OfDifferentStrokesAreRepairedFromEachOtherWithoutAReader) {
  TwentyStrokes drawing;
  drawing.damage(drawing.first, 5);
  drawing.damage(drawing.second, 12);
  drawing.check_finds(drawing.first, 5);
  drawing.check_finds(drawing.second, 12);
  drawing.scene.world.run_for(1_s);
  EXPECT_EQ(drawing.store(drawing.first).damaged() + drawing.store(drawing.second).damaged(), 0U);
  for (const NodeIndex node : {drawing.first, drawing.second}) {
    drawing.restart(node, true);
    drawing.scene.world.run_for(10_s);
    EXPECT_EQ(drawing.seen_at(node), TwentyStrokes::all_but(0));
  }
}

TEST(DamagedRecords, WhenOneOfTwoDamagedStoresIsEmptiedNothingElseIsLost) {
  TwentyStrokes drawing;
  const auto backup = drawing.store(drawing.first).backup();
  drawing.damage(drawing.first, 5);
  drawing.damage(drawing.second, 12);
  drawing.restart(drawing.first, true);
  drawing.scene.world.run_for(12_s);
  for (const NodeIndex node : {drawing.first, drawing.second}) {
    EXPECT_EQ(drawing.seen_at(node), TwentyStrokes::all_but(12));
    EXPECT_EQ(drawing.lost_at(node), 1U);
  }
  EXPECT_TRUE(drawing.hashes_agree());
  // The same once more with the other one, as by an operator who follows advice.
  drawing.restart(drawing.second, true);
  drawing.scene.world.run_for(12_s);
  EXPECT_EQ(drawing.seen_at(drawing.second), TwentyStrokes::all_but(12));

  // The first folder is put back: the stroke returns everywhere.
  drawing.scene.world.node(drawing.first).crash(false);
  drawing.scene.world.restore(drawing.first, *backup);
  drawing.scene.world.node(drawing.first).start();
  drawing.scene.world.run_for(15_s);
  for (const NodeIndex node : {drawing.first, drawing.second}) {
    EXPECT_EQ(drawing.seen_at(node), TwentyStrokes::all_but(0));
    EXPECT_EQ(drawing.lost_at(node), 0U);
  }
  EXPECT_TRUE(drawing.hashes_agree());
  EXPECT_TRUE(drawing.scene.holds());
}

TEST(DamagedRecords, AStrokeThatIsDamagedOnEveryDiskIsTheOnlyOneThatIsLost) {
  TwentyStrokes drawing;
  SimClient& old = drawing.scene.world.client("old", drawing.first);
  old.set_stay(true);
  old.subscribe(kDrawing, StartAt{StartAt::Kind::cursor, Cursor(Cursor::Map{{drawing.origin, 10}}), 0});
  ASSERT_TRUE(drawing.scene.live(old, kDrawing));
  ASSERT_TRUE(drawing.scene.world.damage_everywhere(kDrawing, drawing.origin, 12));
  EXPECT_EQ(drawing.seen_at(drawing.second), TwentyStrokes::all_but(12));
  EXPECT_EQ(drawing.seen_at(drawing.first), TwentyStrokes::all_but(12));
  EXPECT_EQ(drawing.lost_at(drawing.first), 1U);
  drawing.restart(drawing.first, false);
  drawing.scene.world.run_for(5_s);
  EXPECT_EQ(drawing.lost_at(drawing.first), 1U) << "it is remembered";
  // New strokes go on behind it, and reach a client whose cursor lies before it.
  SimClient& author = drawing.scene.world.client("second-author", drawing.second);
  author.publish(kDrawing);
  EXPECT_TRUE(drawing.scene.acknowledged(author, 5_s));
  EXPECT_TRUE(drawing.scene.world.run_until_true(
      [&] { return old.subscription(kDrawing).complete && old.subscription(kDrawing).seen.size() == 2; }, 5_s));
  EXPECT_TRUE(drawing.hashes_agree());
  EXPECT_TRUE(drawing.scene.holds());
}

TEST(DamagedRecords, AreFetchedFromTheMemoryOfANodeWhoseRecordIsDamagedToo) {
  TwentyStrokes drawing(2);
  World& world = drawing.scene.world;
  SimClient& author = world.client("second-author", drawing.first);
  author.set_stay(true);
  author.publish(kDrawing);
  ASSERT_TRUE(drawing.scene.acknowledged(author, 5_s));
  // Only the first node has it in memory now, and keeps it while the drawing is busy.
  drawing.restart(drawing.second, false);
  for (int i = 0; i < 4; ++i) {
    author.publish(kDrawing);
    world.run_for(500_ms);
  }
  ASSERT_TRUE(world.damage_everywhere(kDrawing, drawing.origin, 21));
  drawing.check_finds(drawing.second, 21);
  EXPECT_TRUE(world.run_until_true([&] { return drawing.store(drawing.second).damaged() == 0; }, 200_ms))
      << "the first answer has the stroke: a delayed denial would make the node give it up";
  EXPECT_EQ(drawing.lost_at(drawing.second), 0U);
}

TEST(DamagedRecords, AreFetchedFromANodeThatIsNoHome) {
  TwentyStrokes drawing;
  const NodeIndex other = drawing.scene.non_home(kDrawing);
  SimClient& reader = drawing.scene.world.client("reader", other);
  reader.subscribe(kDrawing);
  ASSERT_TRUE(drawing.scene.live(reader, kDrawing));
  drawing.scene.world.run_for(2_s);
  reader.stop();
  drawing.damage(other, 3);
  drawing.damage(drawing.first, 12);
  drawing.damage(drawing.second, 12);
  EXPECT_EQ(drawing.seen_at(drawing.first), TwentyStrokes::all_but(0));
  EXPECT_EQ(drawing.seen_at(drawing.second), TwentyStrokes::all_but(0));
}

TEST(DamagedRecords, WaitForANodeThatIsDownWhileEverythingElseIsServed) {
  TwentyStrokes drawing;
  drawing.scene.world.node(drawing.second).crash(false);
  drawing.damage(drawing.first, 12);
  SimClient& reader = drawing.scene.world.client("reader", drawing.first);
  reader.set_stay(true);
  reader.subscribe(kDrawing);
  SimClient& author = drawing.scene.world.client("second-author", drawing.scene.non_home(kDrawing));
  author.set_stay(true);
  author.publish(kDrawing);
  drawing.scene.world.run_for(20_s);
  const SimClient::Subscription& subscription = reader.subscription(kDrawing);
  EXPECT_TRUE(subscription.live);
  EXPECT_FALSE(subscription.complete);
  EXPECT_EQ(subscription.seen.at(drawing.origin), 11U);
  EXPECT_EQ(subscription.strokes.size(), 12U) << "that of the other author, too";
  const CoreStatus status = drawing.scene.world.node(drawing.first).core().status();
  ASSERT_EQ(status.damaged_channels.size(), 1U);
  EXPECT_EQ(status.damaged_channels[0].name, kDrawing);
  EXPECT_EQ(status.damaged_channels[0].waits_for, std::vector<NodeId>{drawing.scene.world.node(drawing.second).id()});
  drawing.scene.world.node(drawing.second).start();
  EXPECT_TRUE(drawing.scene.world.run_until_true([&] { return subscription.complete; }, 5_s));
  EXPECT_EQ(subscription.strokes.size(), 21U);
}

TEST(DamagedRecords, AGapThatIsDamagedOnEveryDiskIsLostNumberByNumber) {
  Options options = calm(3, 2, 2);
  options.compact_after_ms = 1000;
  Scene scene(options);
  const std::vector<NodeIndex> homes = scene.world.homes(kDrawing);
  SimClient& author = scene.world.client("author", homes[0]);
  author.subscribe(kDrawing);
  for (int i = 0; i < 20; ++i)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 5_s));
  const Origin origin = scene.world.node(homes[0]).origin();
  author.remove(kDrawing, RangeSet({{origin, {{5, 14}}}}));
  ASSERT_TRUE(scene.acknowledged(author, 5_s));
  scene.world.run_for(70_s);
  for (const NodeIndex home : homes) {
    ASSERT_NE(scene.world.node(home).store().intact(kDrawing, origin, 8)->gap, nullptr);
    ASSERT_TRUE(scene.world.node(home).store().damage(kDrawing, origin, 8));
  }
  SimClient& reader = scene.world.client("reader", homes[1]);
  reader.subscribe(kDrawing);
  EXPECT_TRUE(scene.converges(15_s));
}

TEST(Gossip, InterestIsCorrectAgainAfterLostMessages) {
  Scene scene(calm(3, 1, 1));
  scene.world.network().set_gossip_loss(1000);
  SimClient& reader = scene.world.client("reader", 2);
  for (int i = 0; i < 50; ++i)
    reader.subscribe("drawing_" + std::to_string(i));
  scene.world.run_for(300_ms);
  scene.world.network().set_gossip_loss(0);
  scene.world.run_for(2_s);
  for (const NodeIndex node : {0U, 1U})
    EXPECT_EQ(scene.peer(node, 2).interest_channels, 50U);
  scene.world.network().set_gossip_loss(1000);
  for (int i = 0; i < 50; ++i)
    reader.unsubscribe("drawing_" + std::to_string(i));
  scene.world.run_for(300_ms);
  scene.world.network().set_gossip_loss(0);
  scene.world.run_for(2_s);
  for (const NodeIndex node : {0U, 1U})
    EXPECT_EQ(scene.peer(node, 2).interest_channels, 0U);
  EXPECT_TRUE(scene.holds());
}

/// Two homes of all channels have equal stores, except for the last stroke of `differing` channels.
struct Comparison {
  Comparison(unsigned channels, unsigned differing) : world(calm(2, 2, 2)) {
    const Origin origin = make_origin("ws1", "00000000");
    for (unsigned i = 0; i < channels; ++i) {
      const Channel channel = "drawing_" + std::to_string(i);
      std::uint64_t running_hash = 0;
      for (Seq seq = 1; seq <= 2; ++seq) {
        const std::string data = "{\"n\":" + std::to_string(seq) + "}";
        world.checker().published(channel, "ann", seq, {data, nullptr});
        const auto stroke = std::make_shared<const Stroke>(
            Stroke{channel, origin, seq, 1'763'000'000'000'000 + seq, "ann", seq, data, false});
        world.checker().observed(stroke);
        running_hash = next_running_hash(running_hash, *stroke);
        const Append append{seq, 1, {Append::Item{stroke, running_hash}}};
        world.node(0).store().append({&append});
        if (seq == 1 || i >= differing) world.node(1).store().append({&append});
      }
    }
    world.start();
    converged = world.run_until_true(
        [&] { return world.node(1).store().usage().strokes == std::uint64_t{2} * channels; }, 15_s);
    for (NodeIndex node = 0; node < 2; ++node) {
      for (const PeerStatus& peer : world.node(node).core().status().peers)
        bytes += peer.antientropy_bytes;
    }
  }
  World world;
  bool converged = false;
  std::uint64_t bytes = 0;
};

TEST(AntiEntropy, TrafficDependsOnTheDifferenceNotOnTheStoreSize) {
  const Comparison small(1000, 5);
  const Comparison large(10'000, 5);
  const Comparison many_differ(10'000, 1000);
  ASSERT_TRUE(small.converged);
  ASSERT_TRUE(large.converged);
  ASSERT_TRUE(many_differ.converged);
  RecordProperty("bytes_1000_5", std::to_string(small.bytes));
  RecordProperty("bytes_10000_5", std::to_string(large.bytes));
  RecordProperty("bytes_10000_1000", std::to_string(many_differ.bytes));
  EXPECT_GT(large.bytes, 0U);
  EXPECT_LT(large.bytes, 64U * 1024);
  // Ten times the channels add at most one level to the tree.
  EXPECT_LT(large.bytes, 3 * small.bytes);
  EXPECT_GT(many_differ.bytes, 10 * large.bytes);
}

}  // namespace
}  // namespace inkmesh::sim::repair_test
