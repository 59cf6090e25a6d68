#include "core/cluster/epoch_history.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/cluster/node_entries.h"
#include "inkmesh/effect.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {
namespace {

// The names under which the notes are stored.
const std::string kOwn = "lives";
const std::string kMet = "met ";

/// Far more epochs than a peer may have missed.
constexpr std::size_t kOwnBytesMax = kMetaBytesMax / kEpochBytes * kEpochBytes;

std::string find(const std::map<std::string, std::string>& notes, const std::string& name) {
  const auto it = notes.find(name);
  return it == notes.end() ? std::string{} : it->second;
}

/// The meaning of the store's mark. Nothing: the store is complete for this node list.
std::optional<ResyncReason> read_mark(const std::map<std::string, std::string>& notes, std::uint64_t list_hash) {
  const auto mark = notes.find(kCompleteMark);
  if (mark == notes.end()) return ResyncReason::new_or_lost;
  if (mark->second == std::to_string(list_hash)) return std::nullopt;
  const bool of_a_list = !mark->second.empty() && mark->second.find_first_not_of("0123456789") == std::string::npos;
  if (!of_a_list) return resync_reason(mark->second);
  return ResyncReason::other_list;
}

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
      return "the store was restored: peers have strokes of this node's last epoch that it lacks";
    case ResyncReason::duplicate_node_id:
      return "another process ran as this node, and the store may lack strokes that it acknowledged";
    case ResyncReason::unknown:
      break;
  }
  return "the store is marked as incomplete by another release, without a reason";
}

}  // namespace

EpochHistory::EpochHistory(Turn& turn, const ClusterMap& cluster, const std::map<std::string, std::string>& notes,
                           const Epoch& epoch)
    : turn_(turn), cluster_(cluster), own_(find(notes, kOwn)), present_(node_entries(notes, kMet)) {
  needs_resync_ = read_mark(notes, cluster_.list_hash());
  if (own_.size() >= kEpochBytes) {
    last_ = make_origin(cluster_.id(cluster_.self()), own_.substr(own_.size() - kEpochBytes));
  }
  own_ += epoch;
  if (own_.size() > kOwnBytesMax) own_.erase(0, own_.size() - kOwnBytesMax);
}

bool EpochHistory::has_met(const std::map<std::string, std::string>& notes, const NodeId& node) {
  return notes.count(kMet + node) != 0;
}

std::vector<NodeId> EpochHistory::met_nodes(const std::map<std::string, std::string>& notes) {
  std::vector<NodeId> nodes;
  for (const auto& [node, epoch] : node_entries(notes, kMet))
    nodes.push_back(node);
  return nodes;
}

void EpochHistory::begin() {
  turn_.emit(MetaEntry{kOwn, own_});
  if (!needs_resync_) return;
  turn_.log(Severity::warning, std::string(text_of(*needs_resync_)) +
                                   ": resyncing. Histories stay `complete: false` until every peer has been reached");
}

void EpochHistory::note_complete() {
  needs_resync_.reset();
  turn_.emit(MetaEntry{kCompleteMark, std::to_string(cluster_.list_hash())});
}

void EpochHistory::note_incomplete(ResyncReason because) {
  if (!needs_resync_ || !names_cause(*needs_resync_)) needs_resync_ = because;
  turn_.emit(MetaEntry{kCompleteMark, std::string(name_of(*needs_resync_))});
}

void EpochHistory::met(NodeIx peer, const Epoch& epoch) {
  Epoch& present = present_[cluster_.id(peer)];
  if (present == epoch) return;
  former_[peer] = std::exchange(present, epoch);
  turn_.emit(MetaEntry{kMet + cluster_.id(peer), epoch});
}

bool EpochHistory::lacks(const Epoch& epoch) {
  if (epoch.empty()) return false;
  for (std::size_t at = 0; at < own_.size(); at += kEpochBytes) {
    if (own_.compare(at, kEpochBytes, epoch) == 0) return false;
  }
  own_.insert(own_.size() - kEpochBytes, epoch);
  turn_.emit(MetaEntry{kOwn, own_.substr(own_.size() - std::min(own_.size(), kOwnBytesMax))});
  return true;
}

bool EpochHistory::set_back_within(const Origin& origin) {
  if (last_.empty() || origin != last_) return false;
  last_.clear();
  return true;
}

}  // namespace inkmesh::core
