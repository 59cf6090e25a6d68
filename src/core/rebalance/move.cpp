#include "core/rebalance/move.h"

#include <algorithm>

#include "base/sorted.h"
#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// The approximate limit on channels that are offered and not yet confirmed. Confirmed ones are replaced with the next tick, so a node hands
/// off about 5,000 a second at most.
constexpr std::size_t kMovedAtOnce = 256;

}  // namespace

void Move::begin() {
  offering_ = {};
  offering_.add({});
  comparison_ = anti_entropy_.compare_with_all();
}

void Move::advance() {
  offering_.advance(logs_, replication_, &history_, kMovedAtOnce,
                    [this](std::uint64_t hash, bool has_history) { return takers(hash, has_history); });
  if (turn_.ms() < offered_ms_ + kOfferAgainMs) return;
  offered_ms_ = turn_.ms();
  offering_.offer_again(replication_);
}

std::vector<NodeIx> Move::waits_for() const {
  std::vector<NodeIx> peers = offering_.waits_for();
  for (const NodeIx peer : cluster_.peers()) {
    if (cluster_.next()->has(peer) && !anti_entropy_.has_confirmed(peer, comparison_)) insert_sorted(peers, peer);
  }
  return peers;
}

std::vector<NodeIx> Move::takers(std::uint64_t hash, bool has_history) const {
  const Layout& next = *cluster_.next();
  std::vector<NodeIx> homes = next.homes(hash);
  // Without homes, a node that leaves may have the only copy.
  if (homes.empty() && !next.has(cluster_.self())) homes.push_back(next.order(hash).front());
  const std::vector<NodeIx> before = cluster_.homes(hash);
  const bool owes_history = has_history && (fills_holes_ || !contains(homes, cluster_.self()));
  const bool is_compared = contains(before, cluster_.self()) && !owes_history;
  const auto needs_none = [&](NodeIx home) {
    return home == cluster_.self() || (is_compared && contains(before, home));
  };
  homes.erase(std::remove_if(homes.begin(), homes.end(), needs_none), homes.end());
  return homes;
}

}  // namespace inkmesh::core
