// With which node list and cluster id a node starts, for each kind of store and file.
#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "inkmesh/node_state.h"

namespace inkmesh::start_plan_test {
namespace {

using Refusal = StartPlan::Refusal;

const NodeList kOne{{"ws1"}, 1, 1};
const NodeList kTwo{{"ws1", "ws2"}};
const NodeList kThree{{"ws1", "ws2", "ws3"}};
const NodeList kFour{{"ws1", "ws2", "ws3", "ws4"}};
const NodeList kOthers{{"ws2", "ws3"}};
const NodeList kThreeCopies{kThree.nodes, 3, 3};
const NodeList kSharedMachine{kThree.nodes, 2, 2, 1, {{"ws1", {"a", ""}}, {"ws2", {"a", ""}}, {"ws3", {"b", ""}}}};

/// The state of ws1 after it has run with these nodes.
NodeState member_of(const NodeList& list) {
  NodeState state{ClusterId{7}, "here", hash_of(list)};
  state.list = list;
  for (const NodeId& node : list.nodes) {
    if (node != "ws1") state.nodes[node].epoch = "aaaaaaaa";
  }
  return state;
}

template <typename Edit>
NodeState with(NodeState state, Edit edit) {
  edit(state);
  return state;
}

enum class Id { none, kept, unconfirmed };

struct Row {
  const char* what;
  NodeState state;
  StartFacts facts;
  std::optional<NodeList> in_force;
  Id id = Id::kept;
  Refusal refusal = Refusal::none;
};

TEST(StartPlan, FollowsTheTable) {
  const NodeState member = member_of(kThree);
  const NodeState unused = with({}, [](NodeState& state) { state.list = kThree; });
  const NodeState reloaded = with(unused, [](NodeState& state) { state.is_list_used = true; });
  const NodeState backup = with(member, [](NodeState& state) { state.require_resync(ResyncReason::restored); });
  const NodeState damaged = with(member, [](NodeState& state) { state.require_resync(ResyncReason::lost_records); });
  const NodeState listless = with(member, [](NodeState& state) { state.list.reset(); });
  const NodeState retired = with(listless, [](NodeState& state) { state.nodes["ws2"].has_removed_us = true; });
  const auto file = [](const NodeList& list, const char* address = "here") { return StartFacts{"ws1", list, address}; };
  const std::vector<Row> rows = {
      {"a new store", {}, file(kThree), kThree, Id::none},
      {"a corrected first file", unused, file(kTwo), kTwo, Id::none},
      {"a change before any peer was met", reloaded, file(kTwo), kThree, Id::none},
      {"a restart", member, file(kThree), kThree},
      {"a restart at a new address", member, file(kThree, "there"), kThree},
      {"a longer file", member, file(kFour), kThree},
      {"a shorter file", member, file(kTwo), kThree},
      {"more copies", member, file(kThreeCopies), kThree},
      {"a file without this node", member, file(kOthers, ""), kThree},
      {"a damaged store with a shorter file", damaged, file(kTwo), kThree},
      {"a backup from before the cluster grew", backup, file(kFour), kFour},
      {"a backup with a shorter file", backup, file(kTwo), kThree},
      {"a backup that runs alone elsewhere", backup, file(kOne, "there"), kOne, Id::unconfirmed},
      {"a node that was tried alone", member_of(kOne), {"ws1", kThree, "here", true}, kThree, Id::none},
      {"a single node with drawings grows", member_of(kOne), file(kThree), kOne},
      {"an old store with its file", listless, file(kThree), kThree},
      {"an old store with a longer file", listless, file(kFour), kFour},
      {"an old store that knows no machines", listless, file(kSharedMachine), kThree},
      {"an old store with a shorter file", listless, file(kTwo), {}, Id::kept, Refusal::unknown_list},
      {"a node that has left", retired, file(kOthers, ""), {}, Id::kept, Refusal::not_listed},
      {"a node that has left is listed again", retired, file(kTwo), kTwo},
      {"a new store with a wrong id", {}, file(kOthers, ""), {}, Id::none, Refusal::not_listed},
  };
  for (const Row& row : rows) {
    const StartPlan plan = plan_start(row.state, row.facts);
    const ClusterId& id = plan.state.cluster;
    EXPECT_EQ(plan.refusal, row.refusal) << row.what;
    EXPECT_EQ(plan.state.list ? hash_of(*plan.state.list) : 0, row.in_force ? hash_of(*row.in_force) : 0) << row.what;
    EXPECT_EQ(id.value == 0, row.id == Id::none) << row.what;
    EXPECT_EQ(id.is_of_copy, row.id == Id::unconfirmed) << row.what;
    // A store never becomes complete by a start, and does not stay so in another cluster.
    EXPECT_EQ(plan.state.complete_for, row.id == Id::none ? 0 : row.state.complete_for) << row.what;
  }
}

}  // namespace
}  // namespace inkmesh::start_plan_test
