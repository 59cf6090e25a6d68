#include "cli/admin/restart_rule.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "config/reload.h"

namespace inkmesh::cli {
namespace {

const NodeView* view_of(const NodeId& id, const std::vector<NodeView>& all) {
  const auto found = std::find_if(all.begin(), all.end(), [&id](const NodeView& node) { return node.id == id; });
  return found == all.end() ? nullptr : &*found;
}

bool is_unlinked(const JsonObject& peer) {
  return peer.text("state") != "up" && peer.text("state") != "suspect";
}

bool has_hanging_disk(const NodeView& node) {
  if (!node.status) return false;
  const std::vector<std::string> codes = node.status->texts("problem_codes");
  return std::count(codes.begin(), codes.end(), "disk_hangs") != 0;
}

/// It reaches no other node, or none reaches it.
bool is_cut_off(const NodeView& node, const std::vector<NodeView>& all) {
  const std::vector<JsonObject> peers = node.status->objects("peers");
  const auto reaches_it = [&node](const NodeView& other) {
    if (!other.status) return true;
    const std::vector<JsonObject> links = other.status->objects("peers");
    return std::any_of(links.begin(), links.end(),
                       [&node](const JsonObject& peer) { return peer.text("id") == node.id && !is_unlinked(peer); });
  };
  return !peers.empty() &&
         (std::all_of(peers.begin(), peers.end(), is_unlinked) || std::none_of(all.begin(), all.end(), reaches_it));
}

/// `leaving`: a node that is about to restart, which may mend its own broken links. Empty: none.
std::string why_behind_without(const NodeView& node, const std::vector<NodeView>& all, const NodeId& leaving) {
  if (!node.why_unready.empty()) return node.id + " accepts no clients (" + node.why_unready + ")";
  if (!node.status) return {};
  if (node.status->flag("needs_resync")) return node.id + " is resyncing";
  // Nodes with different lists do not compare their stores, and the restart may be what brings the new list.
  const bool compares =
      !node.status->flag("cluster_files_differ") && node.status->object("list_change").text("stage") == "none";
  for (const JsonObject& peer : node.status->objects("peers")) {
    const NodeView* const other = view_of(peer.text("id"), all);
    if (other == nullptr || (other->id == leaving && is_unlinked(peer))) continue;
    if (peer.text("state") != "up" || (other->status && other->status->text("epoch") != peer.text("epoch")))
      return node.id + " does not reach " + other->id;
    if (compares && !peer.flag("handed_over")) return node.id + " is still comparing its store with " + other->id;
  }
  return {};
}

}  // namespace

NodeView NodeView::of(NodeStatus status) {
  const std::string reasons = joined(status.texts("reasons"));
  const std::string why = status.flag("ready") ? "" : reasons.empty() ? "it is not ready" : reasons;
  return {status.id(), true, why, std::move(status)};
}

std::string why_behind(const NodeView& node, const std::vector<NodeView>& all) {
  return why_behind_without(node, all, {});
}

bool is_serving(const NodeView& node, const std::vector<NodeView>& all) {
  if (!node.why_unready.empty()) return false;
  const std::vector<std::string> keys = node.status ? node.status->texts("needs_restart") : std::vector<std::string>();
  const auto awaits = [&keys](const std::string& key) { return std::count(keys.begin(), keys.end(), key) != 0; };
  return !awaits(node::kEncryptionOfLinks) && !(awaits("nodes") && is_cut_off(node, all));
}

std::string why_no_restart(const NodeView& node, const std::vector<NodeView>& all) {
  if (!node.runs) return {};
  if (has_hanging_disk(node)) return "the disk of " + node.id + " hangs, so the node would not start again";
  // A node that is away is the cause of what the others lack, so it is named first.
  const bool serves = is_serving(node, all);
  for (const NodeView& other : all) {
    if (other.id != node.id && (serves ? !other.why_unready.empty() : !other.runs)) return why_behind(other, all);
  }
  for (const NodeView& other : all) {
    std::string why = serves && other.id != node.id ? why_behind_without(other, all, node.id) : "";
    if (!why.empty()) return why;
  }
  return {};
}

std::vector<std::string> awaiting_restart(const NodeStatus& status) {
  std::vector<std::string> reasons = status.texts("needs_restart");
  if (status.flag("program_replaced")) reasons.insert(reasons.begin(), kProgramReason);
  return reasons;
}

}  // namespace inkmesh::cli
