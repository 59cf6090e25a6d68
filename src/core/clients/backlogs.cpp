#include "core/clients/backlogs.h"

#include <algorithm>
#include <utility>

namespace inkmesh::core {
namespace {

/// A peer's backlog counts for so long at most. The news of its end may be lost, and a disk that hangs must not slow down the cluster.
constexpr MonotonicMs kPeerBacklogMs = 3000;
/// Longer than the pauses of a person who draws.
constexpr MonotonicMs kSharedMs = 30'000;
/// A node works off so much in some milliseconds, even if each publish starts a drawing.
constexpr std::uint64_t kQueuedPublishesMax = 256;
constexpr std::uint64_t kQueuedBytesMax = std::uint64_t{256} << 10;

}  // namespace

void Backlogs::on_publish(const Publish& publish) {
  if (publish.share == 0) return;  // the node's own, such as a merge of a document
  const std::uint64_t before = std::exchange(last_share_, publish.share);
  if (before != publish.share && before != 0) shared_until_ms_ = turn_.ms() + kSharedMs;
}

void Backlogs::on_report(NodeIx peer, const BacklogReport& report) {
  until_ms_[peer] = report.has_backlog ? turn_.ms() + kPeerBacklogMs : 0;
  peers_until_ms_ = 0;
  for (const NodeIx one : cluster_.contacts())
    peers_until_ms_ = std::max(peers_until_ms_, until_ms_[one]);
}

void Backlogs::flush() {
  const bool is_behind = of_store_ || logs_.has_eviction_backlog();
  if (std::exchange(is_behind_, is_behind) == is_behind) return;
  for (const NodeIx peer : cluster_.contacts()) {
    if (membership_.reachable(peer)) links_.send(peer, BacklogReport{is_behind});
  }
}

bool Backlogs::exist() const {
  return is_behind_ || turn_.ms() < peers_until_ms_ || (turn_.ms() < shared_until_ms_ && is_queue_long());
}

bool Backlogs::is_queue_long() const {
  return acks_.size() + repeated_.size() > kQueuedPublishesMax || logs_.waiting_bytes() > kQueuedBytesMax ||
         in_flight_.moving_bytes() > kQueuedBytesMax;
}

}  // namespace inkmesh::core
