#include "core/cluster/interest.h"

#include <gtest/gtest.h>

#include "model/mix.h"

namespace inkmesh::core::interest_test {
namespace {

struct InterestTest : testing::Test {
  Effects effects;
  Turn turn;
  ClusterMap cluster{{{"ws1", "ws2"}, 2, 2}, "ws1"};
  Interest interest{turn, cluster, 2};

  InterestTest() {
    at(1000);
  }
  void at(MonotonicMs ms) {
    turn.begin(Now{ms, 0}, effects);
  }
};

constexpr NodeIx kPeer = 1;

TEST_F(InterestTest, OnlyTheFirstAndTheLastSubscriberAreAChange) {
  EXPECT_TRUE(interest.open(7));
  EXPECT_FALSE(interest.open(7));
  const auto opened = interest.flush();
  ASSERT_TRUE(opened);
  EXPECT_EQ(opened->from, 0U);
  EXPECT_EQ(opened->opened, std::vector<std::uint64_t>{7});
  EXPECT_FALSE(interest.close(7));
  EXPECT_FALSE(interest.flush());
  EXPECT_TRUE(interest.close(7));
  EXPECT_EQ(interest.flush()->closed, std::vector<std::uint64_t>{7});
  EXPECT_EQ(interest.digest(), 0U);
}

TEST_F(InterestTest, OpenedAndClosedInOneTurnIsNoChange) {
  interest.open(7);
  interest.close(7);
  EXPECT_FALSE(interest.flush());
  EXPECT_EQ(interest.version(), 0U);
}

TEST_F(InterestTest, AFullSetLeavesOutTheRunningTurn) {
  interest.open(1);
  interest.flush();
  interest.open(2);
  interest.close(1);
  const InterestFull full = interest.full();
  EXPECT_EQ(full.version, 1U);
  EXPECT_EQ(full.channels, std::vector<std::uint64_t>{1});
}

TEST_F(InterestTest, APeerIsUnknownUntilItsFirstSetComes) {
  EXPECT_TRUE(interest.is_unknown(kPeer));
  EXPECT_FALSE(interest.interested(kPeer, 42));
  interest.check(kPeer, 0, 0);
  EXPECT_FALSE(interest.is_unknown(kPeer));
  EXPECT_FALSE(interest.interested(kPeer, 42));
  interest.forget(kPeer);
  EXPECT_TRUE(interest.is_unknown(kPeer));
}

TEST_F(InterestTest, ChangesInOrderApplyAndAGapAsksForTheFullSet) {
  EXPECT_EQ(interest.apply(kPeer, InterestDelta{0, {5}, {}}).opened, std::vector<std::uint64_t>{5});
  EXPECT_TRUE(interest.interested(kPeer, 5));
  EXPECT_TRUE(interest.apply(kPeer, InterestDelta{2, {9}, {}}).want_full);
  EXPECT_TRUE(interest.interested(kPeer, 1234)) << "what it has open is not known now";
  const auto change = interest.apply(kPeer, InterestFull{3, {9}});
  EXPECT_EQ(change.opened, std::vector<std::uint64_t>{9});
  EXPECT_EQ(change.closed, std::vector<std::uint64_t>{5});
  EXPECT_FALSE(interest.interested(kPeer, 5));
}

TEST_F(InterestTest, AnotherDigestAsksForTheFullSetAtMostTwiceASecond) {
  interest.apply(kPeer, InterestDelta{0, {5}, {}});
  EXPECT_FALSE(interest.check(kPeer, 1, mix(5)).want_full);
  EXPECT_TRUE(interest.check(kPeer, 1, mix(6)).want_full);
  EXPECT_FALSE(interest.check(kPeer, 1, mix(6)).want_full);
  at(2000);
  EXPECT_TRUE(interest.check(kPeer, 1, mix(6)).want_full);
  interest.apply(kPeer, InterestFull{1, {6}});
  EXPECT_TRUE(interest.interested(kPeer, 6));
  EXPECT_FALSE(interest.interested(kPeer, 5));
}

TEST_F(InterestTest, TheListsByChannelAndByPeerAgree) {
  const std::vector<NodeIx> nobody;
  const std::vector<NodeIx> peer{kPeer};
  interest.apply(kPeer, InterestDelta{0, {5, 6}, {}});
  EXPECT_EQ(interest.interested(5), peer);
  EXPECT_EQ(interest.interested(7), nobody);
  interest.apply(kPeer, InterestDelta{1, {7}, {5}});
  EXPECT_EQ(interest.interested(5), nobody);
  EXPECT_EQ(interest.interested(7), peer);
  interest.apply(kPeer, InterestDelta{3, {}, {7}});
  EXPECT_EQ(interest.interested(1234), peer) << "what it has open is not known now";
  EXPECT_EQ(interest.interested(7), peer);
  interest.apply(kPeer, InterestFull{4, {8}});
  EXPECT_EQ(interest.interested(1234), nobody);
  EXPECT_EQ(interest.interested(7), nobody);
  EXPECT_EQ(interest.interested(8), peer);
  interest.add_provisional(kPeer, 9);
  EXPECT_EQ(interest.interested(9), peer);
  at(4000);
  interest.tick();
  EXPECT_EQ(interest.interested(9), nobody);
  EXPECT_EQ(interest.unknown(), std::vector<NodeIx>{0});
  interest.forget(kPeer);
  EXPECT_EQ(interest.interested(8), nobody);
  EXPECT_EQ(interest.unknown(), (std::vector<NodeIx>{0, kPeer}));
}

TEST_F(InterestTest, AProvisionalChannelCountsForTwoSeconds) {
  interest.check(kPeer, 0, 0);
  EXPECT_EQ(interest.add_provisional(kPeer, 8).opened, std::vector<std::uint64_t>{8});
  EXPECT_TRUE(interest.add_provisional(kPeer, 8).opened.empty());
  EXPECT_TRUE(interest.interested(kPeer, 8));
  at(4000);
  interest.tick();
  EXPECT_FALSE(interest.interested(kPeer, 8));
}

TEST_F(InterestTest, WithTooManyProvisionalChannelsAPeerCountsAsInterestedInAll) {
  interest.check(kPeer, 0, 0);
  interest.add_provisional(kPeer, 8);
  interest.add_provisional(kPeer, 9);
  EXPECT_TRUE(interest.add_provisional(kPeer, 10).want_full);
  EXPECT_EQ(interest.provisional(kPeer), 2U);
  EXPECT_TRUE(interest.interested(kPeer, 10));
  interest.apply(kPeer, InterestFull{1, {8, 9, 10}});
  EXPECT_TRUE(interest.interested(kPeer, 10));
  EXPECT_FALSE(interest.interested(kPeer, 11));
}

}  // namespace
}  // namespace inkmesh::core::interest_test
