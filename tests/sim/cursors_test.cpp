// Cursors that do not fit their channel: those of another one, and those with strokes that the cluster has lost.
#include <gtest/gtest.h>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::cursors_test {
namespace {

const Channel kDrawing = "drawing_1";

SimClient& reader_at(Scene& scene, NodeIndex node, const StartAt& start = {}, const ClientName& name = "reader") {
  SimClient& reader = scene.world.client(name, node);
  reader.set_stay(true);
  reader.keep_labels();
  reader.subscribe(kDrawing, start);
  EXPECT_TRUE(scene.live(reader, kDrawing));
  return reader;
}

bool restarts(Scene& scene, const SimClient& reader) {
  const SimClient::Subscription& subscription = reader.subscription(kDrawing);
  return scene.world.run_until_true([&] { return subscription.restarts != 0 && subscription.complete; }, 10_s);
}

TEST(Cursors, ThatOfAnotherChannelGetsTheWholeDrawing) {
  Scene scene(calm(3, 2, 2));
  SimClient& author = scene.world.client("author", 0);
  author.subscribe("other");
  for (const Channel& channel : {kDrawing, kDrawing, kDrawing, Channel("other"), Channel("other")})
    author.publish(channel);
  ASSERT_TRUE(scene.converges(3_s));
  const SimClient& reader = reader_at(scene, 1, {StartAt::Kind::cursor, author.subscription("other").seen});
  EXPECT_EQ(reader.subscription(kDrawing).restarts, 1U);
  EXPECT_EQ(reader.subscription(kDrawing).strokes.size(), 3U);
  EXPECT_EQ(scene.world.node(1).core().status().cursors_ahead, 0U);
  EXPECT_TRUE(scene.holds());
}

/// A node that is cut off shows the reader a stroke, and is then killed with its author.
class LoneStroke : public Scene, public testing::Test {
 protected:
  LoneStroke() : Scene(calm(3, 2, 2)) {
    SimClient& author = world.client("author", 0);
    author.set_stay(true);
    author.publish(kDrawing);
    EXPECT_TRUE(acknowledged(author, 2_s));
    world.run_for(1_s);
    world.network().isolate(0);
    author.publish(kDrawing);
    world.run_for(200_ms);
    EXPECT_EQ(reader.subscription(kDrawing).strokes.size(), 2U);
    author.stop();
    world.node(0).crash(false);
    world.network().heal_all();
    reader.reconnect(1);
    world.run_for(6_s);
    EXPECT_TRUE(reader.subscription(kDrawing).complete);
    EXPECT_EQ(reader.subscription(kDrawing).restarts, 0U) << "the stroke may return with its node";
  }

  SimClient& reader = reader_at(*this, 0);
};

TEST_F(LoneStroke, ItsReaderContinuesIfItReturns) {
  world.node(0).start();
  EXPECT_FALSE(restarts(*this, reader));
  EXPECT_TRUE(holds());
}

TEST_F(LoneStroke, ItsReaderStartsOverOnceItIsKnownToBeLost) {
  world.lose_disk(0);
  world.node(0).start();
  ASSERT_TRUE(restarts(*this, reader)) << holds().message();
  EXPECT_EQ(reader.subscription(kDrawing).strokes.size(), 1U);
  EXPECT_EQ(world.node(1).core().status().cursors_ahead, 1U);
  EXPECT_TRUE(holds());
}

TEST(Cursors, OneThatWasBuiltByHandGetsALabelOnlyIfTheNodeHasItsStrokes) {
  Scene scene(calm(3, 2, 2));
  scene.world.client("author", 0).publish(kDrawing);
  ASSERT_TRUE(scene.converges(3_s));
  const auto label_after = [&](const ClientName& name, const Origin& origin) {
    SimClient& reader = reader_at(scene, 1, {StartAt::Kind::cursor, Cursor({{origin, 1}})}, name);
    reader.reconnect(2);
    scene.world.run_for(2_s);
    EXPECT_EQ(reader.subscription(kDrawing).restarts, 0U);
    return reader.subscription(kDrawing).seen.label();
  };
  EXPECT_NE(label_after("saved", scene.world.node(0).origin()), 0U);
  EXPECT_EQ(label_after("invented", "ws1~zzzzzzzz"), 0U);
  EXPECT_TRUE(scene.holds());
}

}  // namespace
}  // namespace inkmesh::sim::cursors_test
