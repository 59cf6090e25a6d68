#include "core/move.h"

#include <algorithm>

#include "base/sorted.h"
#include "core/timing.h"

namespace inkmesh::core {
namespace {

/// About so many channels are offered and not confirmed.
constexpr std::size_t kMovedAtOnce = 64;

}  // namespace

void Move::tick() {
  const auto is_confirmed = [this](const Awaited& one) { return replication_.confirmed(one.home, one.strokes); };
  awaited_.erase(std::remove_if(awaited_.begin(), awaited_.end(), is_confirmed), awaited_.end());
  // The offers to a node end when it is no stand-in any more.
  if (turn_.ms() >= offered_ms_ + kOfferAgainMs) {
    offered_ms_ = turn_.ms();
    for (const Awaited& one : awaited_)
      replication_.offer_all(one.home, *one.strokes.log);
  }
  const std::size_t on_their_way = awaited_.size() / std::max<std::size_t>(cluster_.next()->replicas(), 1);
  if (on_their_way >= kMovedAtOnce) return;
  sweep_.advance(Sweep::part_of(kMovedAtOnce - on_their_way, logs_.size()), [this](HashRange range) {
    logs_.for_each(
        range, [](const RestingChannel&) { return true; }, [this](ChannelLog& log) { offer(log); });
  });
}

void Move::offer(ChannelLog& log) {
  if (!log.held()) return;
  const Layout& next = *cluster_.next();
  std::vector<NodeIx> homes = next.homes(log.hash);
  // Without homes, a node that leaves may have the only copy.
  if (homes.empty() && !next.has(cluster_.self())) homes.push_back(next.order(log.hash).front());
  for (const NodeIx home : homes) {
    if (home == cluster_.self()) continue;
    replication_.offer_all(home, log);
    for (const auto& [origin, origin_log] : log.origins) {
      if (origin_log.committed() != 0) awaited_.push_back({home, {&log, &origin_log, origin_log.committed()}});
    }
  }
}

unsigned Move::percent() const {
  return is_done() ? 100 : std::min(sweep_.percent(), 99U);
}

std::vector<NodeIx> Move::waits_for() const {
  std::vector<NodeIx> homes;
  for (const Awaited& one : awaited_)
    insert_sorted(homes, one.home);
  return homes;
}

}  // namespace inkmesh::core
