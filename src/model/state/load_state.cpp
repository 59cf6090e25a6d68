// Finds a node's state among its store's meta entries, and converts the separate entries of releases up to 0.3.0.
#include <charconv>
#include <sstream>
#include <utility>

#include "base/cluster_config.h"
#include "inkmesh/node_state.h"
#include "model/led_change.h"

namespace inkmesh {
namespace {

using Meta = std::map<std::string, std::string>;

/// Every start of an earlier release fills this entry, and every start of this one empties it.
constexpr const char* kOldEpochsEntry = "lives";

std::string entry_in(const Meta& meta, const std::string& name) {
  const auto entry = meta.find(name);
  return entry == meta.end() ? std::string() : entry->second;
}

/// 0 unless the whole text is a decimal number.
std::uint64_t hash_in(const std::string& text) {
  std::uint64_t hash = 0;
  const char* const end = text.data() + text.size();
  return std::from_chars(text.data(), end, hash).ptr == end ? hash : 0;
}

/// Some entries exist once for each node, and have its id at the end of their name.
void convert_node_entry(const std::string& name, const std::string& value, NodeState& state) {
  const std::size_t id_at = name.rfind(' ') + 1;
  const std::string kind = name.substr(0, id_at);
  const NodeId id = name.substr(id_at);
  if (value.empty() || !valid_node_id(id)) return;
  if (kind == "met " && valid_origin(make_origin(id, value))) state.nodes[id].epoch = value;
  if (kind == "left ") state.nodes[id].has_left = true;
  if (kind == "removed by ") state.nodes[id].has_removed_us = true;
  if (kind == kGivenUpEntry) {
    KnownNode::GivenUp given_up;
    std::istringstream(value) >> given_up.since_us >> given_up.drawings_percent >> given_up.is_replaced;
    state.nodes[id].given_up = given_up;
  }
}

NodeState convert_entries(const Meta& meta) {
  NodeState state;
  std::istringstream(entry_in(meta, "cluster")) >> std::hex >> state.cluster.value >> state.cluster.parent >>
      state.cluster.is_of_copy >> state.address;
  if (const auto mark = meta.find(kCompleteMark); mark != meta.end()) {
    state.complete_for = hash_in(mark->second);
    state.resync_reason = resync_reason(mark->second);
  }
  const std::string epochs = entry_in(meta, kOldEpochsEntry);
  for (std::size_t at = 0; at + kEpochBytes <= epochs.size(); at += kEpochBytes)
    state.processes.push_back({epochs.substr(at, kEpochBytes), kNumberMax});  // where they ended is not known
  state.agreed_list = hash_in(entry_in(meta, "moving"));
  state.acknowledged_under = hash_in(entry_in(meta, "acknowledged"));
  state.is_list_used = !entry_in(meta, "reloaded").empty();
  for (const auto& [name, value] : meta)
    convert_node_entry(name, value, state);
  return state;
}

void convert_list(const ClusterConfig& kept, NodeState& state) {
  for (const NodeSettings& node : kept.nodes)
    state.nodes[node.id].entry = node;
  NodeList list = node_list(kept);
  if (state.complete_for != 0 && state.complete_for != hash_of(list)) list = without_places(list);
  // The file was written apart from the entries, so it may be out of date.
  if (state.complete_for == 0 || state.complete_for == hash_of(list)) state.list = std::move(list);
}

}  // namespace

bool predates_state(const Meta& meta) {
  return meta.count(kStateEntry) == 0;
}

NodeState load_state(const Meta& meta, const std::optional<ClusterConfig>& kept_list) {
  if (predates_state(meta)) {
    NodeState state = convert_entries(meta);
    if (kept_list) convert_list(*kept_list, state);
    return state;
  }
  std::optional<NodeState> state = decode_state(meta.at(kStateEntry));
  if (!state) state.emplace().require_resync(ResyncReason::lost_records);
  if (const std::string loss = entry_in(meta, kCompleteMark); !loss.empty()) {
    state->require_resync(resync_reason(loss));
    forget_led_change(*state);
  }
  if (state->is_unused() && !entry_in(meta, kFirstRunEntry).empty()) state->is_list_used = true;
  return std::move(*state);
}

/// If the record is ever lost, the outdated entries of an earlier release must not count again.
std::vector<MetaEntry> entries_at_start(const NodeState& state) {
  return {{kStateEntry, encode_state(state)},
          {kOldEpochsEntry, {}},
          {kCompleteMark, {}},
          {kFirstRunEntry, state.is_unused() ? "1" : ""}};
}

}  // namespace inkmesh
