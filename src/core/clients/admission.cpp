#include "core/clients/admission.h"

#include <algorithm>
#include <utility>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// Clients that one tick sends away: 400 a second. Other nodes take several times as many.
constexpr std::size_t kAwayPerTick = 20;
/// Of the reason in a close frame.
constexpr std::size_t kReasonBytesMax = 100;

std::string all_of(const std::vector<Problem>& reasons) {
  std::string text;
  for (const Problem& reason : reasons)
    text += (text.empty() ? "" : "; ") + reason.text;
  return text;
}

std::string first_of(const std::vector<Problem>& reasons) {
  return reasons.front().text.substr(0, kReasonBytesMax);
}

}  // namespace

// ---- other nodes ----------------------------------------------------------------------------------------------------

bool Admission::is_better_off(NodeIx node) const {
  const Membership::Liveness& known = membership_.liveness(node);
  const Peer& peer = peers_[node];
  // It has had the time to say that it is unfit.
  if (!membership_.reachable(node) || turn_.ms() < known.linked_since_ms + kSettledMs) return false;
  if (peer.unfit_ms != 0 && turn_.ms() < peer.unfit_ms + kUnfitMs) return false;
  if (peer.full_ms != 0 && turn_.ms() < peer.full_ms + kWellMs) return false;
  return !clocks_.is_wrong(node);
}

bool Admission::some_is_better_off() const {
  const std::vector<NodeIx>& peers = cluster_.peers();
  return std::any_of(peers.begin(), peers.end(), [this](NodeIx peer) { return is_better_off(peer); });
}

// ---- this node ------------------------------------------------------------------------------------------------------

void Admission::note_faults(const std::vector<Problem>& faults) {
  if (!faults.empty()) {
    faults_ = faults;
    fault_ms_ = turn_.ms();
    if (fault_since_ms_ == 0) fault_since_ms_ = turn_.ms();
  } else if (turn_.ms() >= fault_ms_ + kWellMs) {
    fault_since_ms_ = 0;
  }
}

void Admission::tick(State state) {
  for (const NodeIx node : cluster_.peers()) {
    if (membership_.process(node).full) peers_[node].full_ms = turn_.ms();
  }
  note_faults(state.faults);
  // A fault that is over sends nobody away. Those who were sent away stay there until the node is well.
  const bool is_new = !state.faults.empty() && turn_.ms() >= fault_since_ms_ + kFaultLastsMs;
  const bool lasts = fault_since_ms_ != 0 && (is_new || !away_for_.empty());
  const bool waits = !state.starting.empty();
  const bool others = (lasts || waits) && some_is_better_off();
  // The peers do not count this process: they are better off.
  if (state.excluded) {
    send_away({*state.excluded});
  } else {
    send_away(lasts && others ? faults_ : std::vector<Problem>());
  }
  if (state.draining) {
    take(kDraining);
  } else if (!away_for_.empty()) {
    take(all_of(away_for_));
  } else {
    take(waits && others ? state.starting : std::string());
  }
  const bool unfit = state.draining || waits || fault_since_ms_ != 0 || !away_for_.empty();
  if (!unfit || turn_.ms() < told_ms_ + kHeartbeatMs) return;
  told_ms_ = turn_.ms();
  for (const NodeIx node : cluster_.peers()) {
    if (membership_.reachable(node)) links_.send(node, Unfit{});
  }
}

void Admission::send_away(std::vector<Problem> reasons) {
  const bool was_away = !away_for_.empty();
  away_for_ = std::move(reasons);
  if (away_for_.empty()) {
    to_send_away_.clear();
    return;
  }
  if (!was_away) {
    const std::vector<ConnId> all = connections_.all();
    to_send_away_.assign(all.begin(), all.end());
  }
  for (std::size_t left = kAwayPerTick; left > 0 && !to_send_away_.empty(); --left) {
    turn_.emit(SendGoAway{to_send_away_.front(), first_of(away_for_)});
    to_send_away_.pop_front();
  }
}

void Admission::on_opened(ConnId conn) {
  if (!away_for_.empty()) turn_.emit(SendGoAway{conn, first_of(away_for_)});
}

void Admission::take(const std::string& refuse_because) {
  if (refuse_because == refused_because_) return;
  const bool took = refused_because_.empty();
  const bool takes = refuse_because.empty();
  refused_because_ = refuse_because;
  turn_.emit(TakeClients{takes, refuse_because});
  if (takes) {
    turn_.log_repeated(Severity::info, "accepts clients", "this node accepts clients again");
  } else if (took && !away_for_.empty()) {
    turn_.log_repeated(
        Severity::warning, "sends clients away",
        "this node sends its clients to other nodes, and accepts none until it is healthy: " + refuse_because);
  }
}

}  // namespace inkmesh::core
