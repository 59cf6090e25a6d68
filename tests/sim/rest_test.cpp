// Drawings at rest are only in the store, and extra copies of them go.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::rest_test {
namespace {

const Channel kDrawing = "drawing";

/// Three nodes. A client of the node that is no home has drawn two strokes.
class ExtraCopy : public Scene {
 public:
  explicit ExtraCopy(MonotonicMs keep_ms, unsigned replicas = 2) : Scene(options(keep_ms, replicas)) {
    author.set_stay(true);
    author.publish(kDrawing);
    author.publish(kDrawing);
    world.run_for(500_ms);
  }

  bool is_here() {
    return world.node(extra).store().has_channel(kDrawing);
  }
  CoreStatus status() {
    return world.node(extra).core().status();
  }
  void restart(NodeIndex node) {
    world.node(node).crash(false);
    world.node(node).start();
  }

  const NodeIndex extra = non_home(kDrawing);
  SimClient& author = world.client("author", extra);

 private:
  static Options options(MonotonicMs keep_ms, unsigned replicas) {
    Options made = calm(3, replicas, replicas == 2 ? 2 : 1);
    made.extra_copies_ms = keep_ms;
    return made;
  }
};

TEST(Rest, NeitherAStartNorAPeersStartWakesDrawings) {
  constexpr unsigned drawings = 500;
  Scene scene(calm(3, 2, 2));
  SimClient& author = scene.world.client("author", 0);
  for (unsigned number = 0; number < drawings; ++number)
    author.publish("drawing_" + std::to_string(number));
  scene.world.run_for(30_s);
  const auto is_woken = [&scene] {
    std::uint64_t in_memory = 0;
    for (NodeIndex node = 0; node < scene.world.size(); ++node)
      in_memory += scene.world.node(node).core().status().channels_in_memory;
    return in_memory > scene.world.size();  // each has the deletions
  };
  for (const NodeIndex node : {NodeIndex{0}, NodeIndex{1}}) {
    scene.world.node(node).crash(false);
    scene.world.node(node).start();
    EXPECT_FALSE(scene.world.run_until_true(is_woken, 2_s));
    EXPECT_TRUE(scene.world.node(node).core().status().ready);
  }
  EXPECT_EQ(scene.world.node(0).core().status().channels, drawings);
  SimClient& reader = scene.world.client("reader", 1);
  reader.subscribe("drawing_7");
  ASSERT_TRUE(scene.live(reader, "drawing_7", 100_ms));
  EXPECT_TRUE(reader.subscription("drawing_7").complete);
  EXPECT_EQ(reader.subscription("drawing_7").strokes.size(), 1U);
}

TEST(Rest, TheNextProcessOffersWhatAHomeHasNotConfirmed) {
  ExtraCopy scene(86'400'000, 1);
  const NodeIndex home = scene.world.homes(kDrawing).front();
  scene.world.node(home).crash(false);
  scene.author.publish(kDrawing);
  scene.world.run_for(20_s);
  for (NodeIndex node = 0; node < scene.world.size(); ++node)
    scene.restart(node);
  EXPECT_TRUE(scene.converges(5_s));
}

TEST(Rest, AHomeThatReturnsGetsWhatWasDrawnMeanwhile) {
  ExtraCopy scene(86'400'000, 1);
  const NodeIndex home = scene.world.homes(kDrawing).front();
  scene.world.node(home).crash(false);
  scene.author.publish(kDrawing);
  scene.world.run_for(20_s);
  scene.world.node(home).start();
  EXPECT_TRUE(scene.converges(5_s));
}

TEST(Rest, AHomeThatWasCutOffGetsWhatWasDrawnMeanwhile) {
  ExtraCopy scene(86'400'000, 1);
  scene.world.network().isolate(scene.world.homes(kDrawing).front());
  scene.author.publish(kDrawing);
  scene.world.run_for(20_s);
  scene.world.network().heal_all();
  EXPECT_TRUE(scene.converges(5_s));
}

TEST(Rest, DrawingsLeaveTheMemoryWhileTheirHomeIsDown) {
  constexpr unsigned drawings = 400;
  constexpr std::size_t owed = 10;
  for (const unsigned replicas : {1U, 2U}) {
    Options options = calm(4, replicas, replicas);
    options.limits.owed_channels = owed;
    Scene scene(options);
    scene.world.node(3).crash(false);
    SimClient& author = scene.world.client("author", 0);
    for (unsigned number = 0; number < drawings; ++number)
      author.publish("drawing_" + std::to_string(number));
    ASSERT_TRUE(scene.acknowledged(author, 5_s));
    scene.world.run_for(60_s);
    for (NodeIndex node = 0; node < 3; ++node)
      EXPECT_LE(scene.world.node(node).core().status().channels_in_memory, owed + 1) << "with the deletions";

    scene.world.node(3).start();
    ASSERT_TRUE(scene.world.run_until_true([&] { return scene.world.node(3).core().status().ready; }, 3_s));
    for (unsigned number = 0; number < drawings; ++number) {
      const Channel drawing = "drawing_" + std::to_string(number);
      const std::vector<NodeIndex> homes = scene.world.homes(drawing);
      EXPECT_EQ(scene.world.node(3).store().has_channel(drawing), std::count(homes.begin(), homes.end(), 3) == 1);
    }
    EXPECT_TRUE(scene.converges(5_s));
  }
}

TEST(Rest, AHomeThatHasLostItsDiskGetsDrawingsAtRest) {
  ExtraCopy scene(86'400'000, 1);
  const NodeIndex home = scene.world.homes(kDrawing).front();
  scene.world.run_for(30_s);
  ASSERT_EQ(scene.status().channels_in_memory, 1U);
  scene.world.node(home).crash(true);
  scene.world.lose_disk(home);
  scene.world.node(home).start();
  EXPECT_TRUE(scene.converges(5_s));
}

TEST(ExtraCopies, TheNodeGoesOnWithItsNextNumber) {
  ExtraCopy scene(5000);
  scene.world.run_for(4_s);
  EXPECT_TRUE(scene.is_here());
  ASSERT_TRUE(scene.world.run_until_true([&] { return scene.status().copies_given_away == 1; }, 20_s));
  EXPECT_FALSE(scene.is_here());
  EXPECT_EQ(scene.status().channels, 0U);
  scene.world.run_for(1_s);
  scene.author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(scene.author, 100_ms));
  EXPECT_EQ(scene.author.acks().back().seq, 3U);
  EXPECT_TRUE(scene.author.errors().empty());
  EXPECT_TRUE(scene.converges(1_s));
}

TEST(ExtraCopies, AHomeStopsCountingACopyThatWasDropped) {
  ExtraCopy scene(3000);
  const NodeIndex home = scene.world.homes(kDrawing).front();
  scene.world.client("reader", home).subscribe(kDrawing);  // it pulls, and so learns of the copy
  ASSERT_TRUE(scene.world.run_until_true([&] { return !scene.is_here(); }, 20_s));
  scene.author.reconnect(home);
  scene.world.run_for(1_s);
  scene.author.publish_again(kDrawing, 1);
  ASSERT_TRUE(scene.world.run_until_true([&] { return scene.author.acks().size() == 3; }, 2_s));
  EXPECT_EQ(scene.author.acks().back().copies, 2U);
}

TEST(ExtraCopies, ManyPublishesFetchTheirDrawingsAtOnce) {
  ExtraCopy scene(1000);
  const auto draw = [&scene] {
    for (unsigned number = 0; number < 300; ++number)
      scene.author.publish("drawing_" + std::to_string(number));
  };
  draw();
  ASSERT_TRUE(scene.world.run_until_true([&] { return scene.status().copies_given_away > 80; }, 30_s));
  scene.world.run_for(1_s);
  draw();
  EXPECT_TRUE(scene.acknowledged(scene.author, 100_ms));
  EXPECT_TRUE(scene.converges(1_s));
}

TEST(ExtraCopies, StrokesThatReturnAreNoSignOfARestoredStore) {
  ExtraCopy scene(1000);
  ASSERT_TRUE(scene.world.run_until_true([&] { return !scene.is_here(); }, 20_s));
  scene.restart(scene.extra);
  scene.author.subscribe(kDrawing);
  EXPECT_FALSE(scene.world.run_until_true([&] { return scene.status().needs_resync; }, 3_s));
  EXPECT_EQ(scene.author.subscription(kDrawing).strokes.size(), 2U);
  EXPECT_TRUE(scene.converges(1_s));
}

TEST(ExtraCopies, WithoutItsHomesTheNodeRefusesToNumber) {
  ExtraCopy scene(1000);
  ASSERT_TRUE(scene.world.run_until_true([&] { return !scene.is_here(); }, 20_s));
  for (const NodeIndex home : scene.world.homes(kDrawing))
    scene.world.node(home).crash(false);
  scene.author.publish(kDrawing);
  scene.world.run_for(1_s);
  ASSERT_FALSE(scene.author.errors().empty());
  EXPECT_EQ(scene.author.errors().front().code, ErrorCode::unavailable);
  EXPECT_FALSE(scene.is_here());
  scene.world.start();
  EXPECT_TRUE(scene.converges(10_s));
}

TEST(ExtraCopies, StayWhileANodeIsAwayOrAClientHasTheDrawingOpen) {
  ExtraCopy scene(1000);
  scene.world.node(scene.world.homes(kDrawing).back()).crash(false);
  scene.world.run_for(30_s);
  EXPECT_TRUE(scene.is_here());
  scene.author.subscribe(kDrawing);
  scene.world.start();
  scene.world.run_for(30_s);
  EXPECT_EQ(scene.status().copies_given_away, 0U);
  scene.author.unsubscribe(kDrawing);
  EXPECT_TRUE(scene.world.run_until_true([&] { return !scene.is_here(); }, 40_s));
  for (const NodeIndex home : scene.world.homes(kDrawing))
    EXPECT_EQ(scene.world.node(home).core().status().copies_given_away, 0U);
}

TEST(ExtraCopies, WithoutHomesNothingGoes) {
  ExtraCopy scene(1000, 0);
  scene.world.run_for(30_s);
  EXPECT_TRUE(scene.is_here());
}

}  // namespace
}  // namespace inkmesh::sim::rest_test
