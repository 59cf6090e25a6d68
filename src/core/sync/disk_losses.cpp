#include "core/sync/disk_losses.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "base/text.h"
#include "model/disk_loss_entry.h"

namespace inkmesh::core {
namespace {

/// The Cause. The ResyncReason cannot replace it, because `copied` may hide a loss.
constexpr const char* kCauseEntry = "resync cause";
static_assert(DiskLoss::kNodesMax * (kNodeIdBytesMax + 1) + 32 <= kMetaBytesMax);

constexpr TimeUs kDiskLossReportedUs = TimeUs{30} * 86'400 * 1'000'000;

/// The ids of both, as far as they fit into a record.
std::vector<NodeId> nodes_of_both(const std::vector<NodeId>& a, const std::vector<NodeId>& b) {
  std::set<NodeId> both(a.begin(), a.end());
  both.insert(b.begin(), b.end());
  std::vector<NodeId> nodes(both.begin(), both.end());
  nodes.resize(std::min(nodes.size(), DiskLoss::kNodesMax));
  return nodes;
}

bool supersedes(const DiskLoss& a, const DiskLoss& b) {
  return std::tie(a.since_us, a.is_resolved, a.nodes) > std::tie(b.since_us, b.is_resolved, b.nodes);
}

bool proves_loss(ResyncReason reason, const ClusterId& cluster) {
  switch (reason) {
    case ResyncReason::lost_records:
    case ResyncReason::lost_epoch:
    case ResyncReason::set_back:
    case ResyncReason::duplicate_node_id:
      return true;
    case ResyncReason::restored:
      return !cluster.is_of_copy;  // such stores found a new cluster, or a peer proves their loss
    case ResyncReason::new_or_lost:
    case ResyncReason::other_list:
    case ResyncReason::copied:
    case ResyncReason::unknown:
      break;
  }
  return false;
}

}  // namespace

DiskLosses::DiskLosses(const Basics& basics, const DurableState& state, const std::map<std::string, std::string>& meta)
    : Basics(basics), state_(state) {
  if (const auto entry = meta.find(kDiskLossEntry); entry != meta.end()) record_ = decode_loss(entry->second);
  if (const auto entry = meta.find(kCauseEntry); entry != meta.end())
    stored_cause_ = entry->second == "1" ? Cause::loss : entry->second == "2" ? Cause::joining : Cause::unknown;
  if (!state_.may_lack_strokes()) return;
  cause_ = stored_cause_;
  if (cause_ == Cause::unknown && proves_loss(state_->resync_reason, state_->cluster)) cause_ = Cause::loss;
  was_lost_ = is_lost();
}

// ---- which stores are lost ------------------------------------------------------------------------------------------

void DiskLosses::note_own_loss() {
  if (cause_ == Cause::joining) return;
  was_lost_ = true;
  set_cause(Cause::loss);
}

void DiskLosses::note_joining() {
  if (state_.may_lack_strokes()) set_cause(Cause::joining);
}

void DiskLosses::set_cause(Cause cause) {
  if (std::exchange(stored_cause_, cause) != cause)
    turn_.emit(MetaEntry{kCauseEntry, std::to_string(static_cast<int>(cause))});
  if (std::exchange(cause_, cause) != cause) tell_all();
}

bool DiskLosses::is_lost(NodeIx peer) const {
  return !lost_processes_[peer].empty() && membership_.is_peer(peer, lost_processes_[peer]);
}

std::vector<NodeId> DiskLosses::lost_quorum() const {
  Quorum quorum(cluster_.layout());
  std::vector<NodeId> lost;
  for (const NodeIx node : cluster_.layout().nodes()) {
    if (!(node == cluster_.self() ? is_lost() : is_lost(node))) continue;
    quorum.add(node);
    lost.push_back(cluster_.id(node));
  }
  return quorum.is_reached() ? lost : std::vector<NodeId>();
}

void DiskLosses::tick() {
  set_cause(state_.may_lack_strokes() ? cause_ : Cause::unknown);
  // A node that is not lost itself may have outdated reports, and would take two losses in a row for one.
  if (!is_lost()) return recorded_.clear();
  // That peer may be about to say that this node joins. The resync waits for it meanwhile.
  const auto has_other_list = [this](NodeIx peer) { return membership_.up(peer) && !membership_.same_list(peer); };
  if (std::none_of(cluster_.peers().begin(), cluster_.peers().end(), has_other_list)) judge();
}

void DiskLosses::judge() {
  const std::vector<NodeId> lost = lost_quorum();
  if (lost.empty()) return;
  // An empty store does not know the last record, which a wrong clock may have dated ahead.
  const bool is_overruled = record_.is_resolved && record_.since_us != last_unresolved_us_;
  if (!is_overruled && std::includes(recorded_.begin(), recorded_.end(), lost.begin(), lost.end())) return;
  recorded_ = lost;
  record_loss(std::max(turn_.now().wall_us, record_.since_us + 1), lost);
}

// ---- the record -----------------------------------------------------------------------------------------------------

/// The strokes of an unresolved loss are still missing, so its nodes stay in the record.
void DiskLosses::record_loss(TimeUs since_us, const std::vector<NodeId>& lost) {
  set_record({std::min(since_us, kNumberMax), false, nodes_of_both(lost, report().value_or(DiskLoss()).nodes)});
  tell_all();
}

void DiskLosses::set_record(DiskLoss loss) {
  record_ = std::move(loss);
  turn_.emit(MetaEntry{kDiskLossEntry, encode_loss(record_)});
  if (!report()) return;
  last_unresolved_us_ = record_.since_us;
  turn_.log_repeated(Severity::error, "lost disks",
                     "acknowledged strokes may be missing, because " + joined(record_.nodes) +
                         " lost data of which no other node may have a copy: inkmesh status says what to do");
}

void DiskLosses::resolve(TimeUs since_us) {
  if (since_us == 0 || since_us != record_.since_us || record_.is_resolved) return;
  set_record({since_us, true, record_.nodes});
  tell_all();
}

std::optional<DiskLoss> DiskLosses::report() const {
  const bool is_old = turn_.now().wall_us >= record_.since_us + kDiskLossReportedUs;
  if (record_.since_us == 0 || record_.is_resolved || is_old) return std::nullopt;
  return record_;
}

// ---- peers ----------------------------------------------------------------------------------------------------------

void DiskLosses::tell(NodeIx peer) {
  if (!was_lost_ && record_.since_us == 0) return;
  links_.send(peer, LossReport{is_lost(), record_}, 32 + record_.nodes.size() * (kNodeIdBytesMax + 1));
}

/// The others ask when their link stands again.
void DiskLosses::tell_all() {
  for (const NodeIx peer : cluster_.peers()) {
    if (membership_.reachable(peer)) tell(peer);
  }
}

void DiskLosses::on_report(NodeIx peer, const LossReport& report) {
  lost_processes_[peer] = report.is_lost ? membership_.process(peer).epoch : Epoch();
  const DiskLoss& later = report.last;
  if (!supersedes(later, record_)) return;
  // The nodes that have made it may have forgotten an earlier loss with their disks.
  const bool lacks_nodes = !later.is_resolved && this->report() && later.since_us < kNumberMax &&
                           nodes_of_both(later.nodes, record_.nodes) != later.nodes;
  lacks_nodes ? record_loss(later.since_us + 1, later.nodes) : set_record(later);
}

}  // namespace inkmesh::core
