#include "core/move.h"

#include <algorithm>

#include "core/timing.h"

namespace inkmesh::core {
namespace {

/// About so many channels are offered and not confirmed.
constexpr std::size_t kMovedAtOnce = 128;

}  // namespace

void Move::tick() {
  offering_.advance(logs_, replication_, kMovedAtOnce, [this](std::uint64_t hash) { return takers(hash); });
  if (turn_.ms() < offered_ms_ + kOfferAgainMs) return;
  offered_ms_ = turn_.ms();
  offering_.offer_again(replication_);
}

std::vector<NodeIx> Move::takers(std::uint64_t hash) const {
  const Layout& next = *cluster_.next();
  std::vector<NodeIx> homes = next.homes(hash);
  // Without homes, a node that leaves may have the only copy.
  if (homes.empty() && !next.has(cluster_.self())) homes.push_back(next.order(hash).front());
  homes.erase(std::remove(homes.begin(), homes.end(), cluster_.self()), homes.end());
  return homes;
}

}  // namespace inkmesh::core
