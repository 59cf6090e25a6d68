#include "core/cluster/rivals.h"

#include <algorithm>
#include <vector>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

std::string process_text(const DuplicateProcess& process) {
  return "epoch " + process.epoch + (process.address.empty() ? "" : " at " + process.address);
}

}  // namespace

void Rivals::tick(bool is_accepted) {
  check_superseded(is_accepted);
  for (const NodeIx node : cluster_.contacts())
    check_duplicate(node);
}

void Rivals::forget(NodeIx node) {
  forget_duplicate(node);
  verdicts_[node] = {};
}

// ---- a peer's rival -------------------------------------------------------------------------------------------------

void Rivals::note_duplicate(NodeIx peer, const DuplicateProcess& caller, const Epoch& used) {
  std::optional<Duplicate>& known = duplicates_[peer];
  if (!known || turn_.ms() > known->heard_ms + kDuplicateGoneMs) known = Duplicate{caller, used, turn_.ms()};
  if (known->process.epoch == caller.epoch) known->heard_ms = turn_.ms();
}

std::optional<DuplicateProcess> Rivals::duplicate(NodeIx peer) const {
  const std::optional<Duplicate>& known = duplicates_[peer];
  return known && known->logged_ms != 0 ? std::optional(known->process) : std::nullopt;
}

void Rivals::check_duplicate(NodeIx node) {
  std::optional<Duplicate>& known = duplicates_[node];
  if (!known) return;
  if (turn_.ms() > known->heard_ms + kDuplicateGoneMs) {
    if (known->logged_ms != 0) turn_.log(Severity::info, "one process runs as " + cluster_.id(node) + " again");
    known.reset();
    return;
  }
  if (known->heard_ms < known->since_ms + kDuplicateAfterMs) return;
  if (known->logged_ms != 0 && turn_.ms() < known->logged_ms + kLogAgainMs) return;
  known->logged_ms = turn_.ms();
  turn_.log(Severity::error, "two processes run as " + cluster_.id(node) + ": this node uses epoch " + known->used +
                                 " and ignores " + process_text(known->process) + ". Stop one of the two");
}

// ---- this process's rival -------------------------------------------------------------------------------------------

void Rivals::note_accepted(NodeIx peer, const Epoch& accepts, bool is_doubtful) {
  Verdicts& verdicts = verdicts_[peer];
  if (accepts == own_epoch_) verdicts.was_for_us = true;
  if (accepts == own_epoch_ || accepts.empty()) {
    verdicts.for_other.reset();
    return;
  }
  const MonotonicMs first_ms = verdicts.for_other ? verdicts.for_other->first_ms : turn_.ms();
  verdicts.for_other = ForOther{accepts, first_ms, turn_.ms(), is_doubtful};
  // A peer that has not accepted this process yet names the one that ran as this node before.
  if (verdicts.was_for_us) rival_ = accepts;
}

/// Only the time between two answers counts. A peer that has named the previous process just after a restart may have died since.
void Rivals::check_superseded(bool is_accepted) {
  const std::vector<NodeIx>& peers = cluster_.peers();
  const auto names_other = [this](NodeIx node) { return verdicts_[node].for_other.has_value(); };
  const bool most_agree =
      2 * static_cast<std::size_t>(std::count_if(peers.begin(), peers.end(), names_other)) > peers.size();
  const ForOther* longest = nullptr;
  for (const NodeIx node : peers) {
    const std::optional<ForOther>& answers = verdicts_[node].for_other;
    if (!answers || (answers->is_doubtful && !most_agree)) continue;
    if (longest == nullptr || answers->lasted_ms() > longest->lasted_ms()) longest = &*answers;
  }
  if (longest != nullptr) {
    if (superseded_ || longest->lasted_ms() < kDuplicateAfterMs) return;
    superseded_ = true;
    rival_ = longest->epoch;
    turn_.log(Severity::error, why_superseded() + ". Until then this process accepts no clients");
  } else if (superseded_ && is_accepted) {
    superseded_ = false;
    turn_.log(Severity::info, "the other nodes use this process again: it accepts clients");
  }
}

std::string Rivals::why_superseded() const {
  return "another process runs as " + cluster_.id(cluster_.self()) + ", epoch " + rival_ +
         ", and the other nodes use that one: stop one of the two";
}

}  // namespace inkmesh::core
