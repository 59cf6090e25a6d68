// A node whose disk hangs sends its clients away and takes clients again, and nobody is sent in circles.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "inkmesh/problem_codes.h"
#include "scene.h"

namespace inkmesh::sim::hanging_disks_test {
namespace {

using State = DiskStatus::State;

const Channel kDrawing = "drawing_abc123";

class HangingDisks : public testing::Test {
 protected:
  explicit HangingDisks(const Options& options = calm(3, 2, 2)) : scene_(options) {
    ann_.set_stay(true);
  }

  SimNode& node(NodeIndex index) {
    return scene_.world.node(index);
  }
  State state(NodeIndex index) {
    return node(index).core().status().disk.state;
  }
  /// Ann publishes four strokes a second, at Bob's node. Returns how often Bob was sent to another one.
  unsigned draw(SimUs duration) {
    unsigned moves = 0;
    for (SimUs passed = 0; passed < duration; passed += 250_ms) {
      ann_.publish(kDrawing);
      scene_.world.run_for(250_ms);
      if (bob_.node() == ann_.node()) continue;
      ann_.reconnect(bob_.node());
      ++moves;
    }
    return moves;
  }

  Scene scene_;
  SimClient& ann_ = scene_.world.client("ann", 0);
  /// He waits for nothing, so he does not leave a node by himself.
  SimClient& bob_ = scene_.world.client("bob", 0);
};

TEST_F(HangingDisks, ClientsMoveAndTheNodeTakesClientsAgain) {
  draw(1_s);
  node(0).disk().hang(false);
  EXPECT_EQ(draw(6_s), 1U);
  EXPECT_TRUE(scene_.acknowledged(ann_, 1_s));
  const CoreStatus status = node(0).core().status();
  ASSERT_EQ(status.not_ready_reasons.size(), 1U);
  EXPECT_EQ(status.not_ready_reasons[0].code, ProblemCode::disk_hangs);
  EXPECT_GT(status.disk.waited_ms, 5000U);
  EXPECT_EQ(state(1), State::well);
  EXPECT_EQ(state(2), State::well);

  node(0).disk().resume();
  EXPECT_TRUE(scene_.world.run_until_true([&] { return node(0).server().takes_clients(); }, 7_s));
  EXPECT_EQ(state(0), State::well);
  EXPECT_TRUE(scene_.converges(10_s));
}

TEST_F(HangingDisks, ANodeWithoutStrokesNoticesItToo) {
  node(2).disk().hang(false);
  scene_.world.run_for(15_s);
  EXPECT_FALSE(node(2).server().takes_clients());
}

TEST_F(HangingDisks, WhenAllHangNobodyMoves) {
  draw(1_s);
  for (NodeIndex each = 0; each < 3; ++each)
    node(each).disk().hang(false);
  EXPECT_EQ(draw(20_s), 0U) << "the idle nodes have tested their disks in time";
  for (NodeIndex each = 0; each < 3; ++each) {
    EXPECT_EQ(state(each), State::hanging);
    EXPECT_TRUE(node(each).core().status().ready);
    node(each).disk().resume();
  }
  EXPECT_EQ(draw(10_s), 0U);
  EXPECT_TRUE(scene_.converges(10_s));
}

TEST_F(HangingDisks, WhenAllAreSlowNobodyIsSentInCircles) {
  for (const SimUs delay : {700_ms, 2050_ms, 5100_ms}) {
    for (NodeIndex each = 0; each < 3; ++each)
      node(each).disk().set_flush_delay(delay);
    EXPECT_LE(draw(30_s), delay < 1_s ? 0U : 2U) << delay;
    for (NodeIndex each = 0; each < 3; ++each) {
      EXPECT_NE(state(each), State::well) << delay;
      node(each).disk().set_flush_delay(0);
    }
    scene_.world.run_for(20_s);
  }
  EXPECT_TRUE(scene_.converges(10_s));
}

TEST_F(HangingDisks, DisksThatHangOnlyUnderLoadPassTheirClientsOnLessAndLess) {
  unsigned moves = 0;
  for (SimUs passed = 0; passed < 300_s; passed += 1_s) {
    for (NodeIndex each = 0; each < 3; ++each)
      each == ann_.node() ? node(each).disk().hang(false) : node(each).disk().resume();
    const unsigned moved = draw(250_ms);
    scene_.world.run_for(750_ms);
    if (passed >= 180_s) moves += moved;
  }
  EXPECT_LE(moves, 6U) << "without probation it is one every 5 s";
}

TEST_F(HangingDisks, ASlowDiskIsNamedAndKeepsItsClients) {
  const NodeIndex slow = scene_.world.homes(kDrawing)[0];
  const NodeIndex other = scene_.world.homes(kDrawing)[1];
  ann_.reconnect(other);
  bob_.reconnect(other);
  node(slow).disk().set_flush_delay(700_ms);
  draw(6_s);
  const CoreStatus status = node(slow).core().status();
  EXPECT_EQ(status.disk.state, State::slow);
  EXPECT_NEAR(static_cast<double>(status.disk.slow_write_ms), 700, 60);
  EXPECT_TRUE(status.ready);
  EXPECT_EQ(state(other), State::well);
  for (const PeerStatus& peer : node(other).core().status().peers)
    EXPECT_EQ(peer.has_standin, peer.id == node(slow).id()) << peer.id;

  scene_.world.run_for(30_s);
  EXPECT_EQ(state(slow), State::slow) << "without strokes, too";
  node(slow).disk().set_flush_delay(0);
  scene_.world.run_for(7_s);
  EXPECT_EQ(state(slow), State::well);
}

TEST_F(HangingDisks, ANodeThatWasPausedDuringCommitsDoesNotBlameItsDisk) {
  node(0).disk().set_flush_delay(120_ms);
  for (int pause = 0; pause < 8; ++pause) {
    ann_.publish(kDrawing);
    scene_.world.run_for(60_ms);
    // The store's thread stops with the process, and needs a moment after it.
    node(0).disk().hang(false);
    node(0).pause(scene_.world.now() + 2500_ms);
    scene_.world.run_for(2520_ms);
    EXPECT_EQ(state(0), State::well);
    node(0).disk().resume();
    scene_.world.run_for(300_ms);
    EXPECT_EQ(state(0), State::well);
  }
}

constexpr unsigned kLargeBytes = 30'000;

Options alone_with_large_strokes() {
  Options options = calm(1, 1, 1);
  options.data_bytes_max = kLargeBytes;
  return options;
}

struct HangingDiskAlone : HangingDisks {
  HangingDiskAlone() : HangingDisks(alone_with_large_strokes()) {}
};

TEST_F(HangingDiskAlone, TheNodeKeepsItsClientsAndGoesOnReadingThem) {
  draw(1_s);
  node(0).disk().hang(true);
  // Their first ops cannot be looked up, so they pile up.
  for (int i = 0; i < 50; ++i)
    scene_.world.client("author" + std::to_string(i), 0).publish(kDrawing, kLargeBytes);
  draw(10_s);
  EXPECT_EQ(state(0), State::hanging);
  EXPECT_TRUE(node(0).core().status().ready);
  EXPECT_FALSE(node(0).core().behind()) << "the server would not answer /status";
  ASSERT_FALSE(ann_.errors().empty()) << "so it must refuse what it cannot keep";
  EXPECT_EQ(ann_.errors().back().code, ErrorCode::unavailable);
  node(0).disk().resume();
  EXPECT_TRUE(scene_.acknowledged(ann_, 10_s));
}

}  // namespace
}  // namespace inkmesh::sim::hanging_disks_test
