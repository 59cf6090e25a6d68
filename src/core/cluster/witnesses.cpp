#include "core/cluster/witnesses.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "inkmesh/stroke.h"

namespace inkmesh::core {
namespace {

/// Far more restarts than a peer may have missed. If it has missed more, this node resyncs needlessly.
constexpr std::size_t kRememberedProcesses = 250;
/// Peers without other traffic get a report in turn, one at this interval. So the cost does not grow with the cluster.
constexpr MonotonicMs kIdleReportMs = 2 * kTickMs;
constexpr MonotonicMs kSaveReportsMs = 5000;

void make_room(std::vector<StorePosition>& processes) {
  if (processes.size() >= kRememberedProcesses) processes.erase(processes.begin());
}

}  // namespace

Witnesses::Witnesses(Turn& turn, const ClusterMap& cluster, const Membership& membership, Links& links,
                     DurableState& state, const Epoch& epoch, std::uint64_t position)
    : turn_(turn), cluster_(cluster), membership_(membership), links_(links), state_(state), own_{epoch, position} {
  std::vector<StorePosition>& processes = state_.edit().processes;
  if (!processes.empty()) {
    processes.back().commits = position;
    last_origin_ = make_origin(cluster_.id(cluster_.self()), processes.back().epoch);
  }
  make_room(processes);
  processes.push_back(own_);
}

// ---- this node's store ----------------------------------------------------------------------------------------------

Witnesses::Verdict Witnesses::check(NodeIx peer, const StorePosition& witnessed) {
  if (witnessed.epoch.empty()) return Verdict::consistent;
  if (witnessed.epoch == own_.epoch)
    return witnessed.commits <= own_.commits ? Verdict::consistent : Verdict::rolled_back;
  const auto is_it = [&witnessed](const StorePosition& end) { return end.epoch == witnessed.epoch; };
  const auto end = std::find_if(state_->processes.begin(), state_->processes.end(), is_it);
  const bool is_known = end != state_->processes.end();
  if (is_known && witnessed.commits <= end->commits) return Verdict::consistent;

  // The resync brings back all that this process has stored, however much other peers remember of it.
  std::vector<StorePosition>& processes = state_.edit().processes;
  if (is_known) processes.erase(end);
  make_room(processes);
  processes.insert(processes.end() - 1, {witnessed.epoch, kNumberMax});
  last_origin_.clear();
  peers_[peer].silent_before = turn_.next_ticket();
  return is_known ? Verdict::set_back : Verdict::unknown_epoch;
}

bool Witnesses::has_lost_own(const Origin& origin) {
  if (last_origin_.empty() || origin != last_origin_) return false;
  last_origin_.clear();
  return true;
}

void Witnesses::on_committed(const Committed& event) {
  committed_ = event.ticket;
  own_.commits = std::max(own_.commits, event.position);
  may_owe_ = true;
}

void Witnesses::report() {
  for (const NodeIx peer : links_.receivers())
    report_to(peer);
  if (!may_owe_) return;
  if (turn_.ms() < report_ms_) return;
  const std::vector<NodeIx>& contacts = cluster_.contacts();
  for (std::size_t left = contacts.size(); left > 0; --left) {
    if (!report_to(contacts[next_idle_++ % contacts.size()])) continue;
    report_ms_ = turn_.ms() + kIdleReportMs;
    return;
  }
  may_owe_ = false;
}

bool Witnesses::report_to(NodeIx node) {
  Peer& peer = peers_[node];
  if (peer.reported == own_.commits || committed_ < peer.silent_before || !membership_.reachable(node)) return false;
  peer.reported = own_.commits;
  links_.send(node, Stored{own_.commits}, 0);
  return true;
}

// ---- the stores of peers --------------------------------------------------------------------------------------------

void Witnesses::on_report(NodeIx peer, const Stored& report) {
  const Epoch& epoch = membership_.process(peer).epoch;
  const StorePosition& before = witnessed(peer);
  if (before.epoch != epoch || before.commits < report.commits) peers_[peer].unsaved = {epoch, report.commits};
}

const StorePosition& Witnesses::witnessed(NodeIx peer) const {
  const StorePosition& unsaved = peers_[peer].unsaved;
  return unsaved.epoch.empty() ? state_->node(cluster_.id(peer)).witnessed : unsaved;
}

void Witnesses::on_session(NodeIx peer) {
  peers_[peer].reported = 0;
  may_owe_ = true;
  // A disk is set back while its node is away, so this is the report that matters.
  save(peer);
  const NodeId& id = cluster_.id(peer);
  const Epoch& epoch = membership_.process(peer).epoch;
  if (!epoch.empty() && epoch != state_->node(id).epoch)
    peers_[peer].former_epoch = std::exchange(state_.edit(id).epoch, epoch);
}

void Witnesses::tick() {
  may_owe_ = true;  // a peer may have become reachable
  if (turn_.ms() < save_ms_) return;
  for (const NodeIx peer : cluster_.contacts()) {
    StorePosition& unsaved = peers_[peer].unsaved;
    if (unsaved.epoch.empty()) continue;
    state_.edit_lazily(cluster_.id(peer)).witnessed = std::exchange(unsaved, {});
    save_ms_ = turn_.ms() + kSaveReportsMs;
  }
}

void Witnesses::save() {
  for (const NodeIx peer : cluster_.contacts())
    save(peer);
}

void Witnesses::save(NodeIx peer) {
  StorePosition& unsaved = peers_[peer].unsaved;
  if (!unsaved.epoch.empty()) state_.edit(cluster_.id(peer)).witnessed = std::exchange(unsaved, {});
}

}  // namespace inkmesh::core
