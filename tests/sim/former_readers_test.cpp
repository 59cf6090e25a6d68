// How a permanent removal reaches a node with an extra copy that no client reads.
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "model/removal_marks.h"
#include "scene.h"

namespace inkmesh::sim::former_readers_test {
namespace {

const Channel kDrawing = "drawing_abc123";
const std::vector<NodeId> kAllNodes{"ws1", "ws2", "ws3"};
constexpr std::size_t kManyDrawings = 100;

RangeSet permanent(const Origin& origin, Seq seq) {
  RangeSet removes({{origin, {{seq, seq}}}});
  core::add_marked(removes, core::kExpunged);
  return removes;
}

struct FormerReader : testing::Test {
  explicit FormerReader(const Options& options = calm(3, 2, 2)) : scene(options) {}

  void SetUp() override {
    author.set_stay(true);
    author.publish(kDrawing);
    ASSERT_TRUE(scene.acknowledged(author, 4_s));
    origin = author.acks().front().origin;
    SimClient& reader = world.client("reader", node);
    reader.subscribe(kDrawing);
    ASSERT_TRUE(scene.live(reader, kDrawing));
    reader.unsubscribe(kDrawing);
    world.run_for(30_s);
  }

  /// Its peers still reach the node.
  void block_outgoing_links(bool is_blocked) {
    for (const NodeIndex home : world.homes(kDrawing))
      world.network().set_astray(node, home, is_blocked);
  }

  void remove_permanently() {
    author.remove(kDrawing, permanent(origin, 1));
    EXPECT_TRUE(scene.acknowledged(author, 4_s));
    world.run_for(90_s);
  }

  void miss_the_removal() {
    remove_permanently();
    EXPECT_FALSE(has_the_removal()) << "the fault has not kept the removal away";
  }

  /// `list`: in their cluster files.
  void restart_the_others(const std::vector<NodeId>& list = kAllNodes) {
    for (const NodeIndex other : {(node + 1) % 3, (node + 2) % 3}) {
      world.node(other).crash(true);
      world.node(other).set_list(list);
      world.node(other).start();
      world.run_for(5_s);
    }
  }

  void return_after_the_others_have_restarted() {
    world.node(node).crash(true);
    miss_the_removal();
    restart_the_others();
    world.node(node).start();
  }

  void crash_the_homes() {
    for (const NodeIndex home : world.homes(kDrawing))
      world.node(home).crash(true);
  }

  /// The homes are down afterwards, and have nothing left to tell.
  void store_only_the_notice() {
    block_outgoing_links(true);
    miss_the_removal();
    EXPECT_TRUE(world.node(node).store().has_channel(kDeletionsChannel));
    crash_the_homes();
    block_outgoing_links(false);
  }

  Channel drawing_with_same_homes() const {
    for (unsigned number = 0;; ++number) {
      Channel channel = "drawing_" + std::to_string(number);
      if (scene.non_home(channel) == node) return channel;
    }
  }

  /// The node stores the first stroke of that origin, not just a gap.
  bool has_data(const Channel& channel, const Origin& of) {
    const StrokePtr stored = world.node(node).store().intact(channel, of, 1);
    return stored != nullptr && stored->gap == nullptr;
  }

  /// Compaction follows 30 s after the removal.
  bool loses_the_stroke() {
    EXPECT_TRUE(has_data(kDrawing, origin));
    return world.run_until_true([this] { return !has_data(kDrawing, origin); }, 50_s);
  }

  bool has_the_removal() {
    const auto& removal = author.acks().back();
    return world.node(node).store().head(kDrawing, removal.origin) >= removal.seq;
  }

  Scene scene;
  World& world = scene.world;
  const NodeIndex node = scene.non_home(kDrawing);
  SimClient& author = world.client("author", (node + 1) % 3);
  Origin origin;
};

TEST_F(FormerReader, CatchesUpWhenItReachesItsPeersAgain) {
  block_outgoing_links(true);
  miss_the_removal();
  block_outgoing_links(false);
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpIfItRestartedWhileItReachedNobody) {
  block_outgoing_links(true);
  miss_the_removal();
  world.node(node).crash(true);
  world.run_for(1_s);
  world.node(node).start();
  world.run_for(90_s);
  block_outgoing_links(false);
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpWhenItRestartsWithALargerStore) {
  store::MemoryStore& store = world.node(node).store();
  store.set_map_bytes(store.usage().used_bytes);
  world.node(node).check_fill();
  miss_the_removal();
  world.node(node).crash(true);
  world.run_for(1_s);
  store.set_map_bytes(UINT64_MAX);
  world.node(node).start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpAfterAPartition) {
  world.network().isolate(node);
  miss_the_removal();
  world.network().heal_all();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpAfterARestore) {
  const auto backup = world.node(node).store().backup();
  remove_permanently();
  world.node(node).crash(true);
  world.lose_disk(node);
  world.restore(node, *backup);
  world.node(node).start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpAfterItsDiskWasSetBack) {
  const auto snapshot = world.node(node).store().backup();
  remove_permanently();
  world.node(node).crash(true);
  world.set_back(node, *snapshot);
  world.node(node).start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpWhenItIsAddedAgain) {
  world.node(node).crash(true);
  std::vector<NodeId> others = kAllNodes;
  others.erase(others.begin() + node);
  restart_the_others(others);
  miss_the_removal();
  restart_the_others();
  world.node(node).start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpAfterAllHomesHaveRestarted) {
  return_after_the_others_have_restarted();
  EXPECT_TRUE(loses_the_stroke());
}

struct FormerReaderWithoutHomes : FormerReader {
  FormerReaderWithoutHomes() : FormerReader(calm(3, 0, 1)) {}
};

TEST_F(FormerReaderWithoutHomes, CatchesUpAfterTheOriginHasRestarted) {
  return_after_the_others_have_restarted();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReaderWithoutHomes, RoundsThatLackANodeDelayNoOtherRemoval) {
  SimClient& owner = world.client("owner", node);
  for (unsigned number = 0; number < kManyDrawings; ++number)
    owner.publish("drawing_" + std::to_string(number));
  ASSERT_TRUE(scene.acknowledged(owner, 30_s));
  world.node((node + 2) % 3).crash(true);
  for (const SendAck& ack : std::vector(owner.acks()))
    owner.remove(ack.channel, permanent(ack.origin, ack.seq));
  ASSERT_TRUE(scene.acknowledged(owner, 30_s));
  world.run_for(8_s);
  author.remove(kDrawing, permanent(origin, 1));
  ASSERT_TRUE(scene.acknowledged(author, 4_s));
  EXPECT_TRUE(world.run_until_true([this] { return has_the_removal(); }, 8_s));
}

TEST_F(FormerReader, ItsCopyDoesNotFollowABusyDrawingAfterTheRemoval) {
  author.remove(kDrawing, permanent(origin, 1));
  for (unsigned stroke = 0; stroke < 300; ++stroke) {
    author.publish(kDrawing);
    world.run_for(100_ms);
  }
  const Seq head = world.node(node).store().head(kDrawing, origin);
  EXPECT_GE(head, 2U);
  EXPECT_LT(head, 150U);
}

TEST(RemovalNotice, AJoiningNodeKeepsNoDrawingInMemoryForIt) {
  Scene scene(calm(4, 2, 2), [](World& world) {
    for (NodeIndex node = 0; node < 3; ++node)
      world.node(node).set_list(kAllNodes);
    world.node(3).set_absent(true);
  });
  World& world = scene.world;
  SimClient& author = world.client("author", 0);
  for (unsigned number = 0; number < kManyDrawings; ++number)
    author.publish("drawing_" + std::to_string(number));
  ASSERT_TRUE(scene.acknowledged(author, 30_s));
  for (const SendAck& ack : std::vector(author.acks()))
    author.remove(ack.channel, permanent(ack.origin, ack.seq));
  ASSERT_TRUE(scene.acknowledged(author, 30_s));
  // ws3 does not reach ws4, so the change never ends.
  world.network().set_astray(2, 3, true);
  world.network().set_astray(3, 2, true);
  for (NodeIndex node = 0; node < 3; ++node)
    world.node(node).reload(world.node(3).file());
  world.node(3).set_absent(false);
  world.node(3).start();
  world.run_for(200_s);
  const CoreStatus status = world.node(3).core().status();
  ASSERT_TRUE(status.list_change.joins());
  ASSERT_GT(status.channels, 20U);
  EXPECT_LT(status.channels_in_memory, status.channels / 2);
}

struct FormerReaderWithShortQueue : FormerReader {
  FormerReaderWithShortQueue() : FormerReader(options()) {}

  /// A node takes no strokes of peers while any stroke waits for its disk.
  static Options options() {
    Options made = calm(3, 2, 2);
    made.limits.run_bytes = 1;
    return made;
  }
};

TEST_F(FormerReaderWithShortQueue, CatchesUpAfterItsDiskWasFarBehind) {
  world.node(node).stall_disk(100_s);
  world.client("other", node).publish("drawing_other");
  world.run_for(1_s);
  miss_the_removal();
  world.run_for(10_s);
  EXPECT_TRUE(loses_the_stroke());
}

/// More than the node catches up with at once.
TEST_F(FormerReader, CatchesUpWithManyDrawings) {
  SimClient& owner = world.client("owner", node);
  for (unsigned number = 0; owner.outbox() < kManyDrawings; ++number) {
    const Channel channel = "drawing_" + std::to_string(number);
    if (scene.non_home(channel) == node) owner.publish(channel);
  }
  ASSERT_TRUE(scene.acknowledged(owner, 30_s));
  owner.stop();
  world.node(node).crash(true);
  for (const SendAck& ack : owner.acks())
    author.remove(ack.channel, permanent(ack.origin, ack.seq));
  ASSERT_TRUE(scene.acknowledged(author, 30_s));
  restart_the_others();
  world.node(node).start();
  world.run_for(45_s);
  for (const SendAck& ack : owner.acks())
    ASSERT_FALSE(has_data(ack.channel, ack.origin)) << ack.channel;
}

TEST_F(FormerReader, CatchesUpIfItCrashesAfterTheNotice) {
  store_only_the_notice();
  world.node(node).crash(true);
  world.node(node).start();
  world.start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpWhenTheHomesReturn) {
  store_only_the_notice();
  world.run_for(30_s);
  world.start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpIfTheHomesCrashBeforeTheirNotices) {
  // After this notice, the homes collect drawings for some seconds.
  const Channel other = drawing_with_same_homes();
  author.publish(other);
  author.remove(other, permanent(origin, 1));
  world.run_for(1_s);
  author.remove(kDrawing, permanent(origin, 1));
  ASSERT_TRUE(scene.acknowledged(author, 1_s));
  crash_the_homes();
  world.start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, CatchesUpIfTheRemovalComesFromABackup) {
  Stroke removal{kDrawing, "gone~aaaaaaaa", 1, author.acks().front().ts + 1, "gone~aaaaaaaa", 1, ""};
  removal.removes = std::make_shared<const RangeSet>(permanent(origin, 1));
  const GivenLog given{kDrawing, removal.origin, 0, 0, {std::make_shared<const Stroke>(removal)}};
  const NodeIndex home = world.homes(kDrawing).front();
  world.node(node).crash(true);
  world.node(home).survey({LogsGiven{{given}}, {}, {world.node(home).id()}}, [](const surveys::Result&) {});
  world.run_for(40_s);
  restart_the_others();
  world.node(node).start();
  EXPECT_TRUE(loses_the_stroke());
}

TEST_F(FormerReader, NoticesAreFewAndCountAsNothingElse) {
  world.node(node).crash(true);
  author.delete_channel("drawing_other");
  for (Seq seq = 2; seq < 200; seq += 2) {
    author.publish(kDrawing);
    author.remove(kDrawing, permanent(origin, seq));
    world.run_for(40_ms);
  }
  world.run_for(10_s);
  const NodeIndex home = author.node();
  const ReadDone log = world.node(home).store().read({0, kDeletionsChannel, {}, SIZE_MAX, SIZE_MAX, {}});
  EXPECT_EQ(log.strokes.size(), 1U + 2 * 2) << "the deletion, and a first and a last notice of each home";
  EXPECT_EQ(world.node(home).core().status().deleted_channels, 1U);
  EXPECT_EQ(world.node(home).core().status().strokes_accepted, author.acks().size() + 1);

  world.node(node).start();
  world.run_for(15_s);
  world.node(node).crash(true);
  remove_permanently();
  EXPECT_EQ(scene.peer(home, node).deletions_missing, 0U);
}

}  // namespace
}  // namespace inkmesh::sim::former_readers_test
