// The stages of a change of the node list at one node, and the move. tests/sim has whole clusters.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/rebalance/scripted_peers.h"

namespace inkmesh::list_change_test {
namespace {

using Shown = ListChangeStatus::Stage;
using Stage = ListProgress::Stage;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr unsigned kDrawings = 60;
const NodeList kThree{{"me", "ws1", "ws2"}};
const NodeList kFour{{"me", "ws1", "ws2", "ws3"}};
const NodeList kWithoutWs2{{"me", "ws1"}};
const NodeList kWithoutMe{{"ws1", "ws2"}};

struct Change : ScriptedPeers {
  Change(const NodeList& before, const NodeList& after) : ScriptedPeers(before, kDrawings), next(after) {
    for (const NodeId& id : next.nodes) {
      if (id != "me") peers.try_emplace(id, Peer{next});
    }
    feed(ListChanged{next});
    run(200);
  }
  void report(const std::vector<NodeId>& nodes, Stage stage) {
    for (const NodeId& id : nodes)
      send(id, ListProgress{hash_of(next), stage});
    run(2000);
  }
  ListChangeStatus status() const {
    return core->list_change();
  }
  bool has_next_list() const {
    return hash_of(core->list_in_force()) == hash_of(next);
  }
  /// The drawings of which that node is a home on the next list.
  std::set<Channel> drawings_of(const NodeId& id) const {
    const core::ClusterMap map(next, id);
    std::set<Channel> drawings;
    for (unsigned number = 0; number < kDrawings; ++number) {
      if (core::contains(map.homes(channel_hash(drawing(number))), map.self())) drawings.insert(drawing(number));
    }
    return drawings;
  }

  const NodeList next;
};

TEST(ListStages, NothingMovesBeforeAllNodesHaveTheFile) {
  Change change(kThree, kFour);
  change.report({"ws1"}, Stage::waiting);
  EXPECT_EQ(change.status().stage, Shown::waiting);
  EXPECT_THAT(change.status().waits_for, ElementsAre("ws2"));
  EXPECT_THAT(change.peers["ws3"].offered, IsEmpty());
  EXPECT_TRUE(change.peers["ws3"].progress_of_me.value().receiver_joins);
  EXPECT_FALSE(change.peers["ws1"].progress_of_me.value().receiver_joins);
}

TEST(ListStages, ANewHomeIsOfferedItsDrawingsAndNoOthers) {
  Change change(kThree, kFour);
  change.report({"ws1", "ws2"}, Stage::waiting);
  ASSERT_FALSE(change.drawings_of("ws3").empty());
  EXPECT_EQ(change.peers["ws3"].offered, change.drawings_of("ws3"));
}

TEST(ListStages, TheListComesInForceOnceAllHaveMoved) {
  Change change(kThree, kFour);
  change.peers["ws3"].confirms = false;
  change.report({"ws1", "ws2"}, Stage::waiting);
  change.report({"ws1"}, Stage::moved);
  EXPECT_EQ(change.status().stage, Shown::moving);
  EXPECT_THAT(change.status().waits_for, ElementsAre("ws3"));

  change.peers["ws3"].confirms = true;
  change.run(2000);
  EXPECT_EQ(change.status().stage, Shown::moved);
  EXPECT_THAT(change.status().waits_for, ElementsAre("ws2"));
  EXPECT_FALSE(change.has_next_list());

  change.report({"ws2"}, Stage::moved);
  EXPECT_TRUE(change.has_next_list());
  EXPECT_EQ(change.stored.complete_for, hash_of(kFour)) << "no resync is needed";
  EXPECT_EQ(change.peers["ws1"].progress_of_me.value().stage, Stage::taken);
}

TEST(ListStages, AHomeThatRestartsIsOfferedEverythingAgain) {
  Change change(kThree, kFour);
  change.report({"ws1", "ws2"}, Stage::waiting);
  ASSERT_EQ(change.status().stage, Shown::moved);
  change.peers["ws3"] = {kFour, "dddddddd"};
  change.peers["ws3"].confirms = false;
  change.run(500);
  change.report({"ws1", "ws2"}, Stage::moved);
  EXPECT_FALSE(change.has_next_list()) << "its disk may be another one";
  EXPECT_EQ(change.peers["ws3"].offered, change.drawings_of("ws3"));
}

TEST(ListStages, ARestartContinuesTheMoveWithoutWaitingForThePeers) {
  Change change(kThree, kFour);
  change.peers["ws3"].confirms = false;
  change.report({"ws1", "ws2"}, Stage::waiting);
  change.restart(kFour);
  change.run(100);
  EXPECT_FALSE(change.has_next_list());
  EXPECT_EQ(change.status().stage, Shown::moving);
}

TEST(ListStages, TheOldFileCancelsAMove) {
  Change change(kThree, kFour);
  change.report({"ws1", "ws2"}, Stage::waiting);
  change.feed(ListChanged{kThree});
  change.report({"ws1", "ws2"}, Stage::moved);
  EXPECT_EQ(change.status().stage, Shown::none);
  EXPECT_FALSE(change.has_next_list());
  EXPECT_EQ(change.stored.agreed_list, 0U);
  EXPECT_EQ(change.peers["ws1"].progress_of_me.value().list_hash, 0U);
}

TEST(ListStages, ANodeThatStaysReportsItsMoveOnlyAfterThoseThatLeave) {
  Change change(kThree, kWithoutWs2);
  change.report({"ws1", "ws2"}, Stage::waiting);
  EXPECT_EQ(change.peers["ws1"].progress_of_me.value().stage, Stage::waiting);
  change.report({"ws2"}, Stage::moved);
  EXPECT_EQ(change.peers["ws1"].progress_of_me.value().stage, Stage::moved);
}

TEST(ListStages, APeerWithTheListInForceIsFollowedWithAResync) {
  Change change(kThree, kFour);
  change.peers["ws1"].in_force = kFour;
  change.peers["ws2"].is_up = false;
  change.run(500);
  EXPECT_FALSE(change.has_next_list()) << "its report of a finished move may still come";
  change.run(3000);
  EXPECT_TRUE(change.has_next_list());
  EXPECT_TRUE(change.core->status().needs_resync);
}

TEST(ListStages, ANodeLeavesAfterItsHandoffAndRemembersThat) {
  Change change(kThree, kWithoutMe);
  change.report({"ws1", "ws2"}, Stage::waiting);
  EXPECT_EQ(change.peers["ws1"].progress_of_me.value().stage, Stage::moved);
  change.report({"ws1"}, Stage::taken);
  EXPECT_EQ(change.status().stage, Shown::left);
  EXPECT_EQ(plan_start(change.stored, {"me", kWithoutMe}).refusal, StartPlan::Refusal::not_listed);
}

TEST(ListStages, ANodeThatWasDroppedBeforeItsHandoffKeepsItsList) {
  Change change(kThree, kWithoutMe);
  change.peers["ws1"].confirms = false;
  change.report({"ws1", "ws2"}, Stage::waiting);
  ASSERT_EQ(change.status().stage, Shown::moving);
  change.report({"ws2"}, Stage::taken);
  EXPECT_EQ(change.status().stage, Shown::dropped);
  EXPECT_TRUE(change.stored.list.has_value());
}

TEST(ListStages, OnlyRemovedNodesThatAreDownCanBeGivenUp) {
  Change change(kFour, kWithoutWs2);
  change.peers["ws2"].is_up = change.peers["ws3"].is_up = false;
  change.run(3000);
  change.report({"ws1"}, Stage::moved);
  EXPECT_THAT(change.status().waits_for, ElementsAre("ws2", "ws3"));
  EXPECT_GT(change.status().at_risk_percent, 0U);

  change.feed(GiveUpNodes{{"me", "ws1", "ws2", "ws9"}});
  change.run(1000);
  EXPECT_THAT(change.status().waits_for, ElementsAre("ws3"));
  ASSERT_EQ(change.core->status().given_up.size(), 1U);
  EXPECT_TRUE(change.stored.node("ws2").given_up.has_value());

  change.feed(GiveUpNodes{{"ws3"}});
  change.run(2000);
  EXPECT_TRUE(change.has_next_list());
}

}  // namespace
}  // namespace inkmesh::list_change_test
