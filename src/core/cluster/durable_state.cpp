#include "core/cluster/durable_state.h"

#include <string>
#include <utility>

#include "model/led_change.h"

namespace inkmesh::core {
namespace {

/// The reason names the cause, which peers cannot tell as well.
bool names_cause(ResyncReason because) {
  return because != ResyncReason::new_or_lost && because != ResyncReason::other_list &&
         because != ResyncReason::unknown;
}

const char* text_of(ResyncReason because) {
  switch (because) {
    case ResyncReason::new_or_lost:
      return "the store is empty (new node or lost disk)";
    case ResyncReason::other_list:
      return "the node list, replicas or ack have changed";
    case ResyncReason::restored:
      return "the store was restored from a backup (--restored)";
    case ResyncReason::copied:
      return "the store's files were copied (backup or moved folder)";
    case ResyncReason::lost_records:
      return "the store has lost records";
    case ResyncReason::lost_epoch:
      return "the store was lost or restored: a peer has met an epoch of this node that the store does not know";
    case ResyncReason::set_back:
      return "the store has gone back to an earlier state: a peer knows of writes that it lacks";
    case ResyncReason::duplicate_node_id:
      return "another process ran as this node, and the store may lack strokes that it acknowledged";
    case ResyncReason::unknown:
      break;
  }
  return "the store is marked as incomplete by another release, without a reason";
}

}  // namespace

DurableState::DurableState(Turn& turn, const ClusterMap& cluster, NodeState state, Epoch epoch)
    : turn_(turn), cluster_(cluster), state_(std::move(state)), epoch_(std::move(epoch)) {
  note_list();
}

void DurableState::flush() {
  if (is_changed_ || is_changed_lazily_) turn_.emit(MetaEntry{kStateEntry, encode_state(state_), !is_changed_});
  is_changed_ = is_changed_lazily_ = false;
}

void DurableState::note_list() {
  if (cluster_.has_left()) {
    edit().list.reset();
    // In case the server boots again with its old cluster file.
    for (const NodeIx node : cluster_.next()->nodes())
      edit(cluster_.id(node)).has_removed_us = true;
    return;
  }
  edit().list = *cluster_.layout().list();
  for (const NodeId& sender : state_.removed_by()) {
    const auto node = cluster_.find(sender);
    if (!node || !cluster_.layout().has(*node)) edit(sender).has_removed_us = false;
  }
}

void DurableState::note_entries(const std::vector<NodeSettings>& entries) {
  for (const NodeSettings& entry : entries)
    edit(entry.id).entry = entry;
}

void DurableState::reset_feed() {
  turn_.emit(MetaEntry{std::string(kSetBackEntry), epoch_ + std::to_string(turn_.next_ticket())});
}

void DurableState::note_incomplete(ResyncReason reason) {
  const bool keeps_reason =
      may_lack_strokes() && (names_cause(state_.resync_reason) || reason == ResyncReason::other_list);
  if (!keeps_reason) edit().require_resync(reason);
  if (reason != ResyncReason::other_list) forget_led_change(edit());
}

void DurableState::log_resync() {
  const std::optional<ResyncReason> reason = needs_resync();
  if (!reason) return;
  turn_.log(Severity::warning, std::string(text_of(*reason)) +
                                   ": resyncing. Histories may be `complete: false` until every peer has been reached");
}

}  // namespace inkmesh::core
