#include "core/replication/offering.h"

#include <algorithm>
#include <utility>

#include "base/sorted.h"

namespace inkmesh::core {

void Offering::advance(ChannelLogs& logs, Replication& replication, std::size_t offers_max, const Takers& takers) {
  if (is_done()) return;
  const auto is_confirmed = [&replication](const Offered& offered) {
    return std::all_of(offered.strokes.begin(), offered.strokes.end(),
                       [&](const Replication::Due& due) { return replication.confirmed(offered.peer, due); });
  };
  const auto is_wanted = [&takers](std::uint64_t hash, const ListedChannel&) { return !takers(hash).empty(); };
  offers_.erase(std::remove_if(offers_.begin(), offers_.end(), is_confirmed), offers_.end());
  for (const ChannelRef& log : pass_.advance(logs, offers_max - std::min(offers_max, offers_.size()), is_wanted)) {
    for (const NodeIx peer : takers(log->hash))
      offer(replication, peer, *log);
  }
}

void Offering::offer(Replication& replication, NodeIx peer, ChannelLog& log) {
  if (!log.held()) return;
  replication.offer_all(peer, log);
  Offered& offered = offers_.emplace_back(Offered{peer, {}});
  for (const auto& [origin, origin_log] : log.origins) {
    if (origin_log.committed() != 0) offered.strokes.push_back({&log, &origin_log, origin_log.committed()});
  }
}

void Offering::offer_again(Replication& replication) const {
  for (const Offered& offered : offers_)
    replication.offer_all(offered.peer, *offered.strokes.front().log);
}

unsigned Offering::percent() const {
  return is_done() ? 100 : static_cast<unsigned>(std::min<std::uint64_t>(pass_.place() / (UINT64_MAX / 100), 99));
}

std::vector<NodeIx> Offering::waits_for() const {
  std::vector<NodeIx> peers;
  for (const Offered& offered : offers_)
    insert_sorted(peers, offered.peer);
  return peers;
}

}  // namespace inkmesh::core
