// Which clocks count for the median, and which nodes' strokes have times far ahead.
#include "core/cluster/clocks.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "core/cluster/timing.h"
#include "inkmesh/effect.h"

namespace inkmesh::core::clocks_test {
namespace {

struct ClocksTest : testing::Test {
  Turn turn;
  Effects effects;
  ClusterMap cluster{{{"me", "you", "them"}, 2, 1}, "me"};
  DurableState state{turn, cluster, NodeState{ClusterId{0xa}}, "mmmmmmmm"};
  Identity identity{turn, state, 0};
  Membership membership{turn, cluster, identity, "mmmmmmmm"};
  Clocks clocks{turn, cluster, membership};
};

/// Both peers agree that this node is 100 s behind.
struct WrongClockTest : ClocksTest {
  static constexpr TimeUs kWallUs = 1'000'000;
  const NodeIx you = cluster.peers().back();

  WrongClockTest() {
    turn.begin(Now{1000, kWallUs}, effects);
    for (const NodeIx peer : cluster.peers()) {
      answer(peer, "aaaaaaaa");
      clocks.note_time(peer, kWallUs + 100'000'000);
    }
  }
  void answer(NodeIx peer, const Epoch& epoch) {
    membership.note_answer(peer, {cluster.id(peer), epoch, cluster.list_hash(), "mmmmmmmm"});
  }
};

TEST_F(WrongClockTest, AClockCountsAsLongAsItsProcessIsThePeer) {
  EXPECT_EQ(clocks.lead_ms(), -100'000);
  EXPECT_FALSE(clocks.is_wrong(you));
  membership.note_disconnected(you);
  answer(you, "aaaaaaaa");
  EXPECT_TRUE(clocks.is_wrong());
  answer(you, "bbbbbbbb");
  EXPECT_EQ(clocks.offset_ms(you), std::nullopt);
  EXPECT_FALSE(clocks.is_wrong()) << "two clocks cannot tell which one is wrong";
  clocks.note_time(you, kWallUs + 100'000'000);
  EXPECT_TRUE(clocks.is_wrong());
  membership.forget(you);
  EXPECT_FALSE(clocks.is_wrong());
}

/// "you" is 2 s ahead at its heartbeat.
struct EarliestTimeTest : WrongClockTest {
  static constexpr TimeUs kHeardUs = kWallUs + 2'000'000;
  static constexpr TimeUs kYearUs = TimeUs{365} * 86'400 * 1'000'000;

  EarliestTimeTest() {
    clocks.note_time(you, kHeardUs);
  }
};

TEST_F(EarliestTimeTest, ItFollowsThePeersClockWhateverOursIsSetTo) {
  for (const TimeUs ours : {kWallUs + 300'000, kWallUs + kYearUs, kWallUs + 30'000'000, TimeUs{1}}) {
    turn.begin(Now{1300, ours}, effects);
    EXPECT_EQ(clocks.earliest_time(you), kHeardUs + 299'000) << ours;
  }
}

TEST_F(EarliestTimeTest, AClockThatIsFarAheadCountsAsAMinuteAhead) {
  clocks.note_time(you, kWallUs + kYearUs);
  EXPECT_EQ(clocks.earliest_time(you), kWallUs + 59'999'000);
}

TEST_F(EarliestTimeTest, OurClockCountsForAProcessThatHasSentNoHeartbeat) {
  answer(you, "bbbbbbbb");
  EXPECT_EQ(clocks.earliest_time(you), kWallUs - 1000);
}

TEST_F(WrongClockTest, AClockDoesNotCountWhileItsPeerIsDown) {
  EXPECT_TRUE(clocks.is_wrong());
  turn.begin(Now{1000 + kDownMs, kWallUs}, effects);
  membership.tick();
  EXPECT_FALSE(clocks.is_wrong());
  for (const NodeIx peer : cluster.peers())
    membership.heard(peer, "aaaaaaaa");
  EXPECT_TRUE(clocks.is_wrong());
}

struct StrokesAheadTest : ClocksTest {
  static constexpr TimeUs kHourUs = TimeUs{3'600} * 1'000'000;
  TimeUs wall_us = 1000 * kHourUs;

  void at(MonotonicMs ms) {
    effects.clear();
    turn.begin(Now{ms, wall_us}, effects);
  }
  std::size_t logged() const {
    return effects.size();
  }
  std::string ahead() const {
    std::string text;
    for (const StrokesAhead& each : clocks.strokes_ahead())
      text += each.node + " " + std::to_string(each.ahead_ms / 3'600'000) + " ";
    return text;
  }
};

TEST_F(StrokesAheadTest, EachNodeIsLoggedForItself) {
  at(1000);
  clocks.ahead("you~aaaaaaaa", wall_us + 100 * kHourUs);
  EXPECT_EQ(logged(), 1U);
  clocks.ahead("them~aaaaaaaa", wall_us + 50 * kHourUs);
  EXPECT_EQ(logged(), 2U);
  clocks.ahead("you~bbbbbbbb", wall_us + 200 * kHourUs);
  clocks.ahead("them~aaaaaaaa", wall_us + 30 * kHourUs);
  EXPECT_EQ(logged(), 2U) << "once a minute";
  EXPECT_EQ(ahead(), "them 50 you 200 ");
  at(61'000);
  clocks.ahead("you~aaaaaaaa", wall_us + 100 * kHourUs);
  EXPECT_EQ(logged(), 1U);
}

TEST_F(StrokesAheadTest, OfManyNodesThoseWithTheLatestTimesAreKept) {
  at(1000);
  clocks.holds("far~aaaaaaaa", wall_us + 500 * kHourUs);
  for (std::size_t i = 0; i < kFurthestMax; ++i)
    clocks.holds(make_origin("n" + std::to_string(i), "aaaaaaaa"), wall_us + (100 + i % 2) * kHourUs);
  clocks.ahead("further~aaaaaaaa", wall_us + 600 * kHourUs);
  clocks.ahead("near~aaaaaaaa", wall_us + 90 * kHourUs);
  EXPECT_EQ(clocks.strokes_ahead().size(), kFurthestMax);
  EXPECT_EQ(ahead().substr(0, 20), "far 500 further 600 ");
  EXPECT_EQ(ahead().find("near"), std::string::npos);
}

}  // namespace
}  // namespace inkmesh::core::clocks_test
