// Each reason for taking no clients says what the node waits for.
#include "node/status/readiness.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "inkmesh/problem_codes.h"

namespace inkmesh::node::readiness_test {
namespace {

using ::testing::EndsWith;
using ::testing::StartsWith;

const Problem kStarting{ProblemCode::starting, "starting: a"};
const Problem kLeaving{ProblemCode::leaving, "leaving: a"};

void add_peer(CoreStatus& core, const std::string& state, bool same_list, bool handed_over) {
  PeerStatus& peer = core.peers.emplace_back();
  peer.id = "ws" + std::to_string(core.peers.size() + 1);
  peer.state = state;
  peer.same_list = same_list;
  peer.handed_over = handed_over;
}

TEST(Readiness, AStartingOrJoiningNodeNamesItsPeers) {
  CoreStatus core;
  add_peer(core, "up", true, true);
  EXPECT_EQ(explained_reason(core, kStarting), "starting: a. It waits for the last answers of its peers and its store");
  add_peer(core, "unknown", false, false);
  add_peer(core, "up", true, false);
  add_peer(core, "up", false, false);
  for (const Problem& reason : {kStarting, Problem{ProblemCode::joining, "joining: a"}}) {
    EXPECT_THAT(explained_reason(core, reason),
                EndsWith("a. It waits for ws3 (not reached yet), ws4 (comparing stores), "
                         "ws5 (another node list is in force there)"));
  }
  while (core.peers.size() < 100)
    add_peer(core, "down", false, false);
  EXPECT_THAT(explained_reason(core, kStarting), EndsWith("ws12 (down) and 89 more"));
}

TEST(Readiness, AResyncThatWaitsForAMissingPeerNamesOnlyThatPeer) {
  CoreStatus core;
  core.needs_resync = true;
  add_peer(core, "down", true, false);
  add_peer(core, "up", true, false);
  core.peers[0].resync_waits = core.peers[1].resync_waits = true;
  EXPECT_THAT(explained_reason(core, kStarting), EndsWith("It waits for ws2 (down)"));
  core.peers[0].state = "up";
  EXPECT_THAT(explained_reason(core, kStarting), EndsWith("ws2 (comparing stores), ws3 (comparing stores)"));
}

TEST(Readiness, ALeavingNodeWaitsForItsPeersAndThenForItsOperator) {
  using Stage = ListChangeStatus::Stage;
  CoreStatus core;
  core.list_change = {Stage::moved, true, 100, {"ws2"}};
  EXPECT_THAT(explained_reason(core, kLeaving), EndsWith("It waits for ws2"));
  core.list_change.stage = Stage::left;
  EXPECT_THAT(explained_reason(core, kLeaving), EndsWith("inkmesh status says what to do"));
  core.list_change.stage = Stage::dropped;
  EXPECT_THAT(explained_reason(core, kLeaving), EndsWith("inkmesh status says what to do"));
}

TEST(Readiness, HealthProblemsNameTheirRemedy) {
  for (const ProblemCode code : {ProblemCode::draining, ProblemCode::store_full, ProblemCode::clock_wrong,
                                 ProblemCode::certificate_expired, ProblemCode::certificate_not_yet_valid})
    EXPECT_THAT(explained_reason({}, {code, "any words"}), StartsWith("any words. It waits for "));
  EXPECT_EQ(explained_reason({}, {ProblemCode::superseded, "full: stop one of the two"}), "full: stop one of the two");
}

}  // namespace
}  // namespace inkmesh::node::readiness_test
