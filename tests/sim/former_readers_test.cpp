// How a permanent removal reaches a node with an extra copy that was unable to fetch it at first.
#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "model/removal_marks.h"
#include "scene.h"

namespace inkmesh::sim::former_readers_test {
namespace {

const Channel kDrawing = "drawing_abc123";
const std::vector<NodeId> kAllNodes{"ws1", "ws2", "ws3"};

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
    RangeSet removes({{origin, {{1, 1}}}});
    core::add_marked(removes, core::kExpunged);
    author.remove(kDrawing, removes);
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

  bool gets_the_removal() {
    return world.run_until_true([this] { return has_the_removal(); }, 10_s);
  }

  bool gets_the_removal_by_a_read() {
    world.run_for(10_s);
    EXPECT_FALSE(has_the_removal()) << "the node needs no read in this case";
    SimClient& reader = world.client("operator", node);
    reader.set_stay(true);
    reader.subscribe(kDrawing);
    return gets_the_removal();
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
  EXPECT_TRUE(gets_the_removal());
}

TEST_F(FormerReader, CatchesUpIfItRestartedWhileItReachedNobody) {
  block_outgoing_links(true);
  miss_the_removal();
  world.node(node).crash(true);
  world.run_for(1_s);
  world.node(node).start();
  world.run_for(90_s);
  block_outgoing_links(false);
  EXPECT_TRUE(gets_the_removal());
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
  EXPECT_TRUE(gets_the_removal());
}

TEST_F(FormerReader, CatchesUpAfterAPartition) {
  world.network().isolate(node);
  miss_the_removal();
  world.network().heal_all();
  EXPECT_TRUE(gets_the_removal());
}

// ---- no notice arrives: the remedy in docs/operating/deleting.md ----

TEST_F(FormerReader, CatchesUpOnAReadIfTheHomesHaveForgottenTheirNotices) {
  return_after_the_others_have_restarted();
  EXPECT_TRUE(gets_the_removal_by_a_read());
}

TEST_F(FormerReader, CatchesUpOnAReadAfterARestore) {
  const auto backup = world.node(node).store().backup();
  remove_permanently();
  world.node(node).crash(true);
  world.lose_disk(node);
  world.restore(node, *backup);
  world.node(node).start();
  EXPECT_TRUE(gets_the_removal_by_a_read());
}

TEST_F(FormerReader, CatchesUpOnAReadWhenItIsAddedAgain) {
  world.node(node).crash(true);
  std::vector<NodeId> others = kAllNodes;
  others.erase(others.begin() + node);
  restart_the_others(others);
  miss_the_removal();
  restart_the_others();
  world.node(node).start();
  EXPECT_TRUE(gets_the_removal_by_a_read());
}

struct FormerReaderWithoutHomes : FormerReader {
  FormerReaderWithoutHomes() : FormerReader(calm(3, 0, 1)) {}
};

TEST_F(FormerReaderWithoutHomes, CatchesUpOnAReadIfTheOriginHasForgottenItsNotice) {
  return_after_the_others_have_restarted();
  EXPECT_TRUE(gets_the_removal_by_a_read());
}

}  // namespace
}  // namespace inkmesh::sim::former_readers_test
