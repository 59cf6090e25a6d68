// Plain streams in old drawings. `inkmesh_sim --readers` has them among random faults, with retries and removals.
#include <gtest/gtest.h>

#include <string>

#include "model/state_hash.h"
#include "plain_readers.h"
#include "scene.h"
#include "support/painting.h"

namespace inkmesh::sim::plain_test {
namespace {

const Channel kChat = "chat";

/// A drawing with two strokes of each of 60 processes.
class OldDrawing : public testing::Test {
 protected:
  void SetUp() override {
    for (NodeIndex restart = 0; restart < 60; ++restart) {
      const NodeIndex node = restart % 3;
      draw_at(node);
      scene.world.node(node).crash(false);
      scene.world.node(node).start();
      scene.world.run_for(3_s);
    }
  }

  void draw_at(NodeIndex node) {
    SimClient& author = scene.world.client("ann" + std::to_string(scene.world.clients().size()), node);
    author.publish(kChat);
    author.publish(kChat);
    ASSERT_TRUE(scene.acknowledged(author, 5_s));
    author.stop();
  }

  const Strokes& entries() {
    SimClient& full = scene.world.client("full" + std::to_string(scene.world.clients().size()), 0);
    full.subscribe(kChat);
    EXPECT_TRUE(scene.live(full, kChat));
    return full.subscription(kChat).strokes;
  }

  bool completes(PlainReader& reader, NodeIndex node) {
    reader.connect(node);
    return scene.world.run_until_true([&reader] { return reader.is_complete(); }, 3_s);
  }

  void TearDown() override {
    EXPECT_TRUE(scene.holds());
  }

  Scene scene{calm(3, 3, 2)};
};

TEST_F(OldDrawing, IdsStayShortAndResumeAfterEveryEventAtAnyNode) {
  const Strokes painted = painting::drawing(entries());
  ASSERT_EQ(painted.size(), 120U);
  PlainReader reader(scene.world, kChat);
  for (std::size_t shown = 1; shown <= painted.size(); ++shown) {
    reader.connect(static_cast<NodeIndex>(shown % 3), 1);
    ASSERT_TRUE(scene.world.run_until_true([&] { return reader.shown().size() == shown; }, 3_s));
    EXPECT_LE(reader.id().size(), 18U);
  }
  EXPECT_EQ(difference(reader.shown(), painted), "");
  EXPECT_EQ(difference(scroll_back(scene.world, 1, kChat, 7).value(), painted), "");
  reader.close();
}

TEST_F(OldDrawing, AFollowingReaderFoldsTheOriginsThatEndMeanwhile) {
  PlainReader reader(scene.world, kChat);
  ASSERT_TRUE(completes(reader, 0));
  for (int restart = 0; restart < 20; ++restart) {
    draw_at(1);
    scene.world.node(1).crash(false);
    scene.world.node(1).start();
    scene.world.run_for(3_s);
  }
  EXPECT_LE(reader.id().size(), 18U);
  reader.close();
  draw_at(0);
  ASSERT_TRUE(completes(reader, 2));
  EXPECT_EQ(difference(reader.shown(), painting::drawing(entries())), "");
  reader.close();
}

TEST_F(OldDrawing, AnIdThatHasMissedStrokesOfOneOldOriginGetsThemAndOneThatFitsNothingIsRefused) {
  const Strokes painted = painting::drawing(entries());
  PlainReader first(scene.world, kChat);
  ASSERT_TRUE(completes(first, 0));
  first.close();
  ASSERT_TRUE(is_folded(first.id()));

  // As if the oldest origin's second stroke had come to the cluster only now.
  const Origin& oldest = painted.front()->origin;
  Cursor id = first.id();
  const std::uint64_t sum = id.at(kFoldedSum) - 1 - core::head_hash(oldest, 2, 0) + core::head_hash(oldest, 1, 0);
  id.set(kFoldedSum, (sum & kNumberMax >> 1U) + 1);
  PlainReader late(scene.world, kChat, {StartAt::Kind::cursor, id});
  ASSERT_TRUE(completes(late, 1));
  EXPECT_EQ(difference(late.shown(), {painted[1]}), "");
  late.close();

  id.set(kFoldedSum, 12345);
  PlainReader wrong(scene.world, kChat, {StartAt::Kind::cursor, id});
  EXPECT_FALSE(completes(wrong, 2));
  EXPECT_EQ(wrong.error(), ErrorCode::bad_message);
  EXPECT_TRUE(wrong.shown().empty());
}

TEST(Plain, AReaderIsToldOnlyOfRemovalsThatMayConcernIt) {
  Scene scene(calm(3, 3, 2));
  SimClient& author = scene.world.client("ann", 1);
  for (int stroke = 0; stroke < 3; ++stroke)
    author.publish(kChat);
  ASSERT_TRUE(scene.acknowledged(author, 3_s));
  const Origin origin = author.acks().front().origin;
  author.remove(kChat, RangeSet({{origin, {{1, 1}}}}));
  ASSERT_TRUE(scene.acknowledged(author, 3_s));

  PlainReader reader(scene.world, kChat);
  reader.connect(0);
  ASSERT_TRUE(scene.world.run_until_true([&reader] { return reader.is_complete(); }, 3_s));
  EXPECT_EQ(reader.shown().size(), 2U);
  EXPECT_EQ(reader.removals_told(), 0U);
  author.remove(kChat, RangeSet({{origin, {{2, 2}}}}));
  ASSERT_TRUE(scene.world.run_until_true([&reader] { return reader.removals_told() == 1; }, 3_s));

  reader.close();
  author.remove(kChat, RangeSet({{origin, {{3, 3}}}}));
  ASSERT_TRUE(scene.acknowledged(author, 3_s));
  reader.connect(2);
  ASSERT_TRUE(scene.world.run_until_true([&reader] { return reader.is_complete(); }, 3_s));
  EXPECT_EQ(reader.removals_told(), 2U);
  reader.close();
}

}  // namespace
}  // namespace inkmesh::sim::plain_test
