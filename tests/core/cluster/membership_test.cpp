// Which process counts as a peer, and when its sessions begin.
#include "core/cluster/membership.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"
#include "inkmesh/effect.h"

namespace inkmesh::core::membership_test {
namespace {

const Epoch kNew = "bbbbbbbb";
const Epoch kOld = "aaaaaaaa";

struct MembershipTest : testing::Test {
  Turn turn;
  Effects effects;
  ClusterMap cluster{{{"me", "you"}, 2, 1}, "me"};
  DurableState state{turn, cluster, NodeState{ClusterId{0xa}}, "mmmmmmmm"};
  Identity identity{turn, state, 0};
  Membership membership{turn, cluster, identity, "mmmmmmmm"};
  NodeIx you = *cluster.find("you");

  void at(MonotonicMs ms) {
    turn.begin(Now{ms, 1'000'000}, effects);
    membership.tick();
  }
  /// Each of these returns the epoch of the process that is the peer then.
  Epoch heard(MonotonicMs ms, const Epoch& epoch) {
    at(ms);
    const bool is_peer = membership.heard(you, epoch);
    EXPECT_EQ(is_peer, membership.process(you).epoch == epoch);
    return membership.process(you).epoch;
  }
  Epoch dialled(MonotonicMs ms, const Epoch& epoch) {
    at(ms);
    membership.note_call(you, {{"you", epoch, cluster.list_hash()}, {}, true});
    return membership.process(you).epoch;
  }
  Epoch answered(MonotonicMs ms, const Epoch& epoch, const Profile& profile = {}) {
    at(ms);
    membership.note_answer(you, {"you", epoch, cluster.list_hash(), "mmmmmmmm", false, {}, profile});
    return membership.process(you).epoch;
  }
  std::size_t probes() const {
    return static_cast<std::size_t>(std::count_if(effects.begin(), effects.end(), [](const Effect& effect) {
      return std::holds_alternative<ProbePeer>(effect);
    }));
  }
};

TEST_F(MembershipTest, TheProcessThatAnswersAtTheAddressIsThePeer) {
  EXPECT_EQ(answered(1000, kOld), kOld);
  EXPECT_EQ(answered(1010, kNew), kNew);
  EXPECT_EQ(dialled(1020, kOld), kNew);
  EXPECT_EQ(heard(1030, kNew), kNew);
  EXPECT_EQ(answered(1040, kOld), kOld) << "the address leads there by now";
}

TEST_F(MembershipTest, ACallerIsNoPeerWhileNobodyAnswersAtTheAddress) {
  EXPECT_EQ(dialled(1000, kNew), "");
  EXPECT_EQ(heard(1010, kNew), "");
  EXPECT_EQ(answered(1020, kNew), kNew);
  membership.note_disconnected(you);
  EXPECT_EQ(dialled(1020 + kDownMs, kOld), kNew) << "although the peer is down";
}

TEST_F(MembershipTest, APeerThatAdoptsAnotherClusterIsRefused) {
  EXPECT_EQ(answered(1000, kOld), kOld);
  EXPECT_EQ(answered(1010, kOld, Profile{kCapabilities, {0xb}}), "");
  EXPECT_FALSE(membership.up(you));
  EXPECT_EQ(dialled(1020, kOld), "");
  EXPECT_EQ(membership.foreign_peers(), 1U);
}

TEST_F(MembershipTest, TheAddressIsProbedOnceASecondWhileAnotherProcessIsHeard) {
  answered(1000, kNew);
  for (MonotonicMs ms = 1100; ms < 4100; ms += 100) {
    answered(ms, kNew);
    heard(ms, kOld);
  }
  EXPECT_EQ(probes(), 3U);
}

TEST_F(MembershipTest, ACallerWithAnotherListIsReportedWithOurs) {
  answered(1000, kNew);
  effects.clear();
  membership.note_call(you, {{"you", kNew, cluster.list_hash() + 1}});
  turn.begin(Now{2000, 1'000'000}, effects);
  membership.report_lists(true);
  EXPECT_TRUE(effects.empty()) << "a node that joins expects it";
  turn.begin(Now{3000, 1'000'000}, effects);
  membership.report_lists(false);
  ASSERT_EQ(effects.size(), 1U);
  EXPECT_EQ(std::get<LogLine>(effects[0]).text,
            "peer you runs with another node list, replicas or ack (here: 2 nodes, replicas 2, ack of 1 node): give "
            "every node the same cluster.yaml");
  EXPECT_TRUE(membership.lists_differ());
}

TEST_F(MembershipTest, ASessionEndsWheneverFramesMayBeLost) {
  std::uint32_t last = membership.session(you);
  const auto is_new = [&] { return std::exchange(last, membership.session(you)) != last; };
  answered(1000, kNew);
  EXPECT_TRUE(is_new());
  answered(1010, kNew);
  heard(1020, kNew);
  EXPECT_FALSE(is_new());
  dialled(1030, kNew);
  EXPECT_TRUE(is_new()) << "the peer's frames come on another connection";
  dialled(1040, kOld);
  EXPECT_FALSE(is_new()) << "that process is not the peer";
  membership.note_disconnected(you);
  EXPECT_TRUE(is_new()) << "this node's frames may be lost";
  answered(1050, kNew);
  EXPECT_TRUE(is_new()) << "and those that it has sent since are";
  at(1050 + kDownMs);
  EXPECT_TRUE(is_new()) << "the peer is down";
  heard(1060 + kDownMs, kNew);
  EXPECT_TRUE(is_new()) << "and back";
}

TEST_F(MembershipTest, ASessionKnowsWhenThePeersProcessBegan) {
  answered(1000, kOld);
  const std::uint32_t learned = membership.session(you);
  membership.note_disconnected(you);
  answered(1010, kOld);
  EXPECT_GE(learned, membership.process_began(you)) << "the same process";
  membership.note_disconnected(you);
  answered(1020, kNew);
  EXPECT_LT(learned, membership.process_began(you));
}

}  // namespace
}  // namespace inkmesh::core::membership_test
