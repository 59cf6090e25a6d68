// One op with different data at two nodes: each acknowledged stroke is drawn. World::check_clashes() checks random runs as well.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <string_view>
#include <vector>

#include "plain_readers.h"
#include "scene.h"

namespace inkmesh::sim::clashes_test {
namespace {

const Channel kChat = "chat";

/// Its clients share one name, and count their ops from 1. The sizes of their strokes tell them apart.
class SharedName : public Scene {
 public:
  explicit SharedName(const Options& options) : Scene(options) {}

  SimClient& publish(NodeIndex node, std::size_t size) {
    SimClient& author = world.client("ann", node);
    author.set_stay(true);
    author.publish(kChat, size);
    return author;
  }
  static std::vector<std::size_t> sizes_of(const Strokes& strokes) {
    std::vector<std::size_t> sizes;
    for (const StrokePtr& stroke : strokes)
      sizes.push_back(stroke->data.size() - std::string_view(R"({"by":"ann","op":1,"p":""})").size());
    return sizes;
  }
  std::vector<std::size_t> painted(NodeIndex node) {
    return sizes_of(scroll_back(world, node, kChat, 10).value());
  }
};

TEST(Clashes, StrokesOfTheSameMomentAreAllDrawnOnce) {
  SharedName scene(calm(3, 2, 2));
  PlainReader live(scene.world, kChat);
  live.connect(2);
  const std::vector<const SimClient*> authors = {&scene.publish(0, 1), &scene.publish(1, 2), &scene.publish(2, 3)};
  scene.world.run_for(3_s);
  std::vector<std::size_t> acknowledged;
  for (std::size_t at = 0; at < authors.size(); ++at) {
    if (!authors[at]->acks().empty()) acknowledged.push_back(at + 1);
  }
  ASSERT_TRUE(scene.holds());
  ASSERT_GE(acknowledged.size(), 2U);
  for (const NodeIndex node : {0U, 1U, 2U})
    EXPECT_THAT(scene.painted(node), testing::UnorderedElementsAreArray(acknowledged)) << node;
  EXPECT_THAT(SharedName::sizes_of(live.shown()), testing::IsSupersetOf(acknowledged));
}

/// With `ack: 1`, both sides of a partition acknowledge.
class Partitioned : public SharedName, public testing::Test {
 protected:
  Partitioned() : SharedName(calm(3, 3, 1)) {
    world.network().isolate(0);
    world.run_for(3_s);
    first = &publish(0, 1);
    world.run_for(1_s);
    second = &publish(1, 2);
    EXPECT_TRUE(acknowledged(*first, 2_s));
    EXPECT_TRUE(acknowledged(*second, 2_s));
  }
  void erase(const SimClient& author) {
    SimClient& eraser = world.client("bob", author.node());
    eraser.remove(kChat, RangeSet({{author.acks().front().origin, {{1, 1}}}}));
    EXPECT_TRUE(acknowledged(eraser, 2_s));
  }
  void heal() {
    world.network().heal_all();
    world.run_for(4_s);
  }
  void expect_painted(const std::vector<std::size_t>& sizes) {
    for (const NodeIndex node : {0U, 1U, 2U})
      EXPECT_EQ(painted(node), sizes) << node;
    EXPECT_TRUE(holds());
  }

  const SimClient* first = nullptr;
  const SimClient* second = nullptr;
};

TEST_F(Partitioned, ErasingTheFirstStrokeLaterLeavesTheSecond) {
  heal();
  expect_painted({1, 2});
  erase(*first);
  world.run_for(2_s);
  expect_painted({2});
}

TEST_F(Partitioned, ErasingTheHiddenCopyLaterTakesTheStrokeThatWasPublishedAgain) {
  heal();
  erase(*second);
  world.run_for(3_s);
  expect_painted({1});
}

TEST_F(Partitioned, TheHiddenCopyIsErasedInAColdDrawing) {
  heal();
  world.run_for(150_s);
  erase(*second);
  world.run_for(3_s);
  expect_painted({1});
}

// A library lists all strokes with the op of the one that it shows.
TEST_F(Partitioned, ErasingBothCopiesLeavesTheStrokeThatWasPublishedAgain) {
  heal();
  SimClient& eraser = world.client("bob", 2);
  eraser.remove(kChat, RangeSet({{first->acks().front().origin, {{1, 1}}}, {second->acks().front().origin, {{1, 1}}}}));
  world.run_for(3_s);
  expect_painted({2});
}

TEST_F(Partitioned, TheFirstStrokeIsErasedBeforeTheNodesMeet) {
  erase(*first);
  heal();
  expect_painted({2});
}

TEST_F(Partitioned, TheSecondStrokeIsErasedBeforeTheNodesMeet) {
  erase(*second);
  heal();
  expect_painted({1});
}

TEST_F(Partitioned, RestartsPublishNothingAgain) {
  heal();
  const Cursor stored = world.checker().stored(kChat);
  for (const NodeIndex node : {0U, 1U, 2U})
    world.node(node).crash(false);
  world.start();
  world.run_for(4_s);
  expect_painted({1, 2});
  EXPECT_EQ(world.checker().stored(kChat), stored);
}

}  // namespace
}  // namespace inkmesh::sim::clashes_test
