// The decisions of a start. tests/model/state/start_plan_test.cpp has them as a table.
#include <algorithm>
#include <utility>

#include "inkmesh/node_state.h"

namespace inkmesh {
namespace {

bool lists(const NodeList& list, const NodeId& node) {
  return std::find(list.nodes.begin(), list.nodes.end(), node) != list.nodes.end();
}

/// A restart with another file is normally a reload, because removed nodes may have the only copies of strokes.
bool keeps_list(const NodeState& state, const NodeList& file, bool has_moved) {
  if (!state.list || state.is_unused()) return false;
  if (!state.is_copy()) return true;
  // The list of a backup may be long out of date, and a copy at another address is meant to run without the other nodes.
  const auto is_removed = [&file](const NodeId& node) { return !lists(file, node); };
  return !has_moved && std::any_of(state.list->nodes.begin(), state.list->nodes.end(), is_removed);
}

/// For a store that has no list. Nothing: the file may have dropped nodes with the only copies of strokes.
std::optional<NodeList> first_list(const NodeState& state, const NodeList& file) {
  if (state.complete_for == 0 || state.complete_for == hash_of(file)) return file;
  // A store of release 0.1.0 keeps its homes until all nodes can move their strokes.
  if (state.complete_for == hash_of(without_places(file))) return without_places(file);
  const bool is_known_change = state.agreed_list == hash_of(file) || !state.removed_by().empty();
  if (is_known_change || state.unaccounted(file.nodes).empty()) return file;
  return std::nullopt;
}

}  // namespace

StartPlan plan_start(NodeState state, const StartFacts& facts) {
  using Refusal = StartPlan::Refusal;
  if (!lists(facts.file, facts.self)) {
    const bool is_leaving = state.list && lists(*state.list, facts.self);
    return {is_leaving ? Refusal::none : Refusal::not_listed, std::move(state)};
  }
  const bool was_tried_alone = facts.is_empty && state.has_met_nobody() && state.cluster.value != 0;
  if (was_tried_alone && facts.file.nodes.size() > 1) {
    state.cluster = {};
    state.list.reset();
    state.require_resync(ResyncReason::new_or_lost);
  }
  const bool has_moved = std::exchange(state.address, facts.address) != facts.address;
  if (has_moved && state.is_copy() && state.cluster.value != 0) state.cluster.is_of_copy = true;
  if (!keeps_list(state, facts.file, has_moved)) state.list = first_list(state, facts.file);
  const Refusal refusal = state.list ? Refusal::none : Refusal::unknown_list;
  return {refusal, std::move(state)};
}

}  // namespace inkmesh
