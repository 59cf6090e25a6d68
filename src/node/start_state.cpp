#include "node/start_state.h"

#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "base/cluster_config.h"
#include "base/random_seed.h"
#include "base/text.h"
#include "config/config_yaml.h"
#include "node/process/logging.h"

namespace inkmesh::node {
namespace {

/// False: the store is full.
bool put_entries(store::Store& store, const std::vector<MetaEntry>& entries) {
  const store::WriteOutcome outcome = store.put_meta(entries);
  if (outcome.result == store::WriteResult::fatal) throw store::StoreError(outcome.detail);
  return outcome.result == store::WriteResult::ok;
}

/// Releases up to 0.3.0 kept the node list in force as a cluster file in the store's folder.
std::optional<ClusterConfig> read_kept_list(const std::string& path) {
  if (!std::filesystem::exists(path)) return std::nullopt;
  try {
    return config::load_cluster(path);
  } catch (const config::ConfigError& error) {
    throw std::runtime_error(std::string(error.what()) +
                             "\nThe node has written this file, and cannot read it. If it is damaged, delete it, " +
                             "and start the node with the cluster file with which it ran last");
  }
}

/// `file` with the list in force. Nodes that are on both lists have the addresses and keys of `file`.
ClusterConfig with_list_in_force(const ClusterConfig& file, const NodeState& state) {
  const NodeList& list = *state.list;
  ClusterConfig config = file;
  config.nodes.clear();
  config.replicas = list.replicas;
  config.ack = list.ack;
  config.ack_zones = list.ack_zones;
  for (const NodeId& id : list.nodes) {
    const NodeSettings* const listed = find_node(file.nodes, id);
    NodeSettings& node = config.nodes.emplace_back(listed != nullptr ? *listed : state.node(id).entry);
    if (node.keys.empty() == is_encrypted(file)) {
      throw std::runtime_error(
          "nodes: expected a change that removes nodes or turns keys on or off, found both: " + id +
          " could not hand off its strokes. Keep its entry until all nodes have restarted. "
          "If it left long ago and this store is from a snapshot, start with --restored");
    }
    if (list.places.empty()) continue;
    node.machine = list.places.at(id).machine;
    node.zone = list.places.at(id).zone;
  }
  return config;
}

/// True if readers of the change feed may have seen changes that the store no longer has.
bool has_new_loss(const std::map<std::string, std::string>& meta) {
  const auto mark = meta.find(kCompleteMark);
  if (mark == meta.end()) return false;
  const ResyncReason reason = resync_reason(mark->second);
  return reason == ResyncReason::restored || reason == ResyncReason::copied || reason == ResyncReason::lost_records;
}

/// Operators erase a store when they read that its node has left, so the refusal says that only with `has_handed_off`.
void require_accepted(const StartPlan& plan, const StartFacts& facts, bool has_handed_off) {
  if (plan.refusal == StartPlan::Refusal::not_listed) {
    const char* const advice = has_handed_off
                                   ? "A node that has left the cluster does not start again. Run `inkmesh retire`"
                                   : "Keep the store, because it has no record of a handoff. If the node was removed, "
                                     "run `inkmesh retire`";
    throw NotListed("--node " + facts.self + ": it has a store here, but the nodes of the cluster file are " +
                    joined(facts.file.nodes) + ". " + advice);
  }
  if (plan.refusal == StartPlan::Refusal::unknown_list) {
    throw std::runtime_error(
        "the node list has changed since this node ran last, and the cluster file lacks " +
        joined(plan.state.unaccounted(facts.file.nodes)) +
        ", which may have the only copies of strokes. The store does not have their addresses. Start once with the "
        "former cluster file, and then remove them as in 'Change the cluster' in docs/operating/cluster_changes.md");
  }
}

}  // namespace

void mark_restored(store::Store& store) {
  if (!put_entries(store, {{kCompleteMark, std::string(name_of(ResyncReason::restored))}}))
    throw std::runtime_error("cannot mark the store as restored, because it is full. Free space on its disk");
}

StartState start_state(const ClusterConfig& file, const NodeId& self, const RunOptions& options, store::Store& store,
                       const StoreAtStart& stored) {
  const std::map<std::string, std::string> meta = store.meta();
  const std::string kept_list = path_of(file.storage.path, self) + "/old_list.yaml";
  NodeState state = load_state(meta, predates_state(meta) ? read_kept_list(kept_list) : std::nullopt);
  // Only leaving takes the list out of the state record. The store of an earlier release may lack it for other reasons.
  const bool has_handed_off = !predates_state(meta) && !state.list && !state.removed_by().empty();
  // Without a reload, the node could never get from that list to the file's.
  if (!options.reload) state.list.reset();

  StartFacts facts{self, node_list(file), {}, stored.channels + stored.deletions == 0};
  if (const NodeSettings* const own = find_node(file.nodes, self)) facts.address = format_address(own->mesh.advertise);
  // A backup from before keys were turned on or off cannot reach the nodes that were removed since.
  if (state.is_copy() && !facts.address.empty() && state.node(self).entry.keys.empty() == is_encrypted(file))
    state.list.reset();
  StartPlan plan = plan_start(std::move(state), facts);
  require_accepted(plan, facts, has_handed_off);
  StartState start{std::move(plan.state)};
  const NodeList& in_force = *start.state.list;
  if (hash_of(in_force) != hash_of(in_force.places.empty() ? without_places(facts.file) : facts.file))
    start.former = with_list_in_force(file, start.state);
  for (const NodeSettings& node : file.nodes)
    start.state.nodes[node.id].entry = node;

  start.unwritten = entries_at_start(start.state);
  // The feed's reset comes first, because the other entries clear the mark of the loss.
  if (has_new_loss(meta))
    start.unwritten.insert(start.unwritten.begin(),
                           MetaEntry{std::string(kSetBackEntry), epoch_from_bits(random_seed())});
  if (put_entries(store, start.unwritten)) {
    start.unwritten.clear();
    std::filesystem::remove(kept_list);
  }
  return start;
}

FirstRun::~FirstRun() {
  if (!is_first_) return;
  const store::WriteOutcome outcome = store_.put_meta({{kFirstRunEntry, {}}});
  if (outcome.result != store::WriteResult::ok)
    log(Severity::warning, "the store has not recorded the end of this first run", {{"error", outcome.detail}});
}

}  // namespace inkmesh::node
