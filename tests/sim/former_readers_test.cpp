// A permanent removal reaches a node with an extra copy, however long that node was unable to fetch it.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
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

TEST_F(FormerReader, CatchesUpAlthoughTheHomesHaveForgottenTheirNotices) {
  return_after_the_others_have_restarted();
  EXPECT_TRUE(gets_the_removal());
}

TEST_F(FormerReader, CatchesUpAfterARestoreEvenIfItIsCutOffAtFirst) {
  const auto backup = world.node(node).store().backup();
  remove_permanently();
  world.node(node).crash(true);
  world.lose_disk(node);
  world.restore(node, *backup);
  world.network().isolate(node);
  world.node(node).start();
  world.run_for(90_s);
  ASSERT_FALSE(has_the_removal());
  world.network().heal_all();
  EXPECT_TRUE(gets_the_removal());
}

TEST_F(FormerReader, CatchesUpWhenItIsAddedAgain) {
  world.node(node).crash(true);
  std::vector<NodeId> others = kAllNodes;
  others.erase(others.begin() + node);
  restart_the_others(others);
  miss_the_removal();
  restart_the_others();
  world.node(node).start();
  EXPECT_TRUE(gets_the_removal());
}

struct FormerReaderWithoutHomes : FormerReader {
  FormerReaderWithoutHomes() : FormerReader(calm(3, 0, 1)) {}
};

TEST_F(FormerReaderWithoutHomes, CatchesUpAlthoughTheOriginHasForgottenItsNotice) {
  return_after_the_others_have_restarted();
  EXPECT_TRUE(gets_the_removal());
}

TEST_F(FormerReaderWithoutHomes, KeepsAskingUntilTheOriginIsBack) {
  return_after_the_others_have_restarted();
  world.network().isolate((node + 1) % 3);
  world.run_for(90_s);
  ASSERT_FALSE(has_the_removal());
  world.network().heal_all();
  EXPECT_TRUE(gets_the_removal());
}

// The node is cut off until its copies are due, so that both passes could begin at the same moment.
TEST(FormerReaderOfManyDrawings, RefreshesAllCopiesBeforeItDropsThem) {
  Options options = calm(3, 2, 2);
  options.extra_copies_ms = 60'000;
  options.link_us_min = options.link_us_max = 60_ms;  // so that the refresh takes longer than a drop
  Scene scene(options);
  std::vector<Channel> drawings;
  for (unsigned number = 0; drawings.size() < 500; ++number) {
    const Channel drawing = "drawing_" + std::to_string(number);
    if (scene.non_home(drawing) == 0) drawings.push_back(drawing);
  }
  const auto draw_everywhere_at = [&](NodeIndex node) {
    SimClient& author = scene.world.client("author" + std::to_string(node), node);
    author.set_stay(true);
    for (const Channel& drawing : drawings)
      author.publish(drawing);
    EXPECT_TRUE(scene.acknowledged(author, 20_s));
    return author.acks().back().origin;
  };
  draw_everywhere_at(0);
  SimNode& node = scene.world.node(0);
  node.crash(true);
  scene.world.run_for(5_s);
  const Origin missed = draw_everywhere_at(1);
  scene.world.network().isolate(0);
  node.start();
  scene.world.run_for(90_s);

  scene.world.network().heal_all();
  const auto is_fresh = [&](const Channel& drawing) { return node.store().head(drawing, missed) == 1; };
  scene.world.run_for(15_s);
  EXPECT_TRUE(std::all_of(drawings.begin(), drawings.end(), is_fresh));
  scene.world.run_for(45_s);
  EXPECT_EQ(node.core().status().copies_given_away, drawings.size());
}

}  // namespace
}  // namespace inkmesh::sim::former_readers_test
