// A permanent removal reaches a node with an extra copy, however long that node was unable to fetch it.
#include <gtest/gtest.h>

#include <cstdint>

#include "model/removal_marks.h"
#include "scene.h"

namespace inkmesh::sim::former_readers_test {
namespace {

const Channel kDrawing = "drawing_abc123";

struct FormerReader : testing::Test {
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

  void remove_and_wait(SimUs duration) {
    RangeSet removes({{origin, {{1, 1}}}});
    core::add_marked(removes, core::kExpunged);
    author.remove(kDrawing, removes);
    EXPECT_TRUE(scene.acknowledged(author, 4_s));
    world.run_for(duration);
    EXPECT_EQ(head(), 1U) << "the fault has not kept the removal away";
  }

  bool gets_the_removal() {
    return world.run_until_true([this] { return head() == 2; }, 10_s);
  }

  Seq head() {
    return world.node(node).store().head(kDrawing, origin);
  }

  Scene scene{calm(3, 2, 2)};
  World& world = scene.world;
  const NodeIndex node = scene.non_home(kDrawing);
  SimClient& author = world.client("author", world.homes(kDrawing).front());
  Origin origin;
};

TEST_F(FormerReader, CatchesUpWhenItReachesItsPeersAgain) {
  block_outgoing_links(true);
  remove_and_wait(90_s);
  block_outgoing_links(false);
  EXPECT_TRUE(gets_the_removal());
}

TEST_F(FormerReader, CatchesUpIfItRestartedWhileItReachedNobody) {
  block_outgoing_links(true);
  remove_and_wait(90_s);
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
  remove_and_wait(90_s);
  world.node(node).crash(true);
  world.run_for(1_s);
  store.set_map_bytes(UINT64_MAX);
  world.node(node).start();
  EXPECT_TRUE(gets_the_removal());
}

TEST_F(FormerReader, CatchesUpAfterAPartition) {
  world.network().isolate(node);
  remove_and_wait(90_s);
  world.network().heal_all();
  EXPECT_TRUE(gets_the_removal());
}

}  // namespace
}  // namespace inkmesh::sim::former_readers_test
