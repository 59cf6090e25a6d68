// One op with different data at two nodes: each acknowledged stroke is drawn. World::check_clashes() checks random runs as well.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <set>
#include <string_view>
#include <tuple>
#include <vector>

#include "model/removal_marks.h"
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
  /// Removes the strokes of these sizes permanently. `is_published_again`: only those with a new op, or only the others.
  void expunge(const std::set<std::size_t>& sizes, bool is_published_again, NodeIndex node) {
    RangeSet removes;
    for (const StrokePtr& stroke : strokes_with_data()) {
      if (sizes.count(sizes_of({stroke}).front()) != 0 && (stroke->op != 1) == is_published_again)
        removes.add(stroke->origin, {stroke->seq, stroke->seq});
    }
    ASSERT_FALSE(removes.empty());
    core::add_marked(removes, core::kExpunged);
    SimClient& eraser = world.client("eve", node);
    eraser.remove(kChat, removes);
    EXPECT_TRUE(acknowledged(eraser, 2_s));
    world.run_for(3_s);
  }
  /// The sizes of the strokes that are still in the drawing or its history.
  std::set<std::size_t> kept() {
    std::set<std::size_t> sizes;
    for (const StrokePtr& stroke : strokes_with_data()) {
      if (!core::is_forgotten(world.checker().channels().at(kChat).removed, stroke->origin, stroke->seq))
        sizes.insert(sizes_of({stroke}).front());
    }
    return sizes;
  }
  Strokes strokes_with_data() {
    Strokes found;
    for (const auto& [origin, strokes] : world.checker().channels().at(kChat).strokes) {
      for (const StrokePtr& stroke : strokes) {
        if (stroke != nullptr && !stroke->data.empty()) found.push_back(stroke);
      }
    }
    return found;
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

struct PermanentRemoval {
  std::set<std::size_t> listed;
  bool is_published_again = false;
  std::size_t left = 0;
};

/// With the node that gets the removal, and whether the drawing is cold by then.
class RemovedForGood : public Partitioned,
                       public testing::WithParamInterface<std::tuple<PermanentRemoval, NodeIndex, bool>> {};

TEST_P(RemovedForGood, AllCopiesOfOneStrokeGoAndTheOtherStrokeStays) {
  const auto& [removal, node, is_cold] = GetParam();
  heal();
  if (is_cold) world.run_for(150_s);
  expunge(removal.listed, removal.is_published_again, node);
  expect_painted({removal.left});
  EXPECT_THAT(kept(), testing::ElementsAre(removal.left));
}

INSTANTIATE_TEST_SUITE_P(
    Clashes, RemovedForGood,
    testing::Combine(testing::Values(PermanentRemoval{{1}, false, 2}, PermanentRemoval{{2}, false, 1},
                                     PermanentRemoval{{2}, true, 1}, PermanentRemoval{{1, 2}, false, 2}),
                     testing::Values(0U, 2U), testing::Bool()));

TEST_F(Partitioned, RemovingTheErasedHiddenCopyForGoodTakesItsStrokeOutOfTheHistory) {
  heal();
  erase(*second);
  world.run_for(3_s);
  expunge({2}, false, 0);
  expect_painted({1});
  EXPECT_THAT(kept(), testing::ElementsAre(1));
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
