#include "core/replication/offering.h"

#include <algorithm>
#include <utility>

#include "base/sorted.h"

namespace inkmesh::core {
namespace {

bool may_have_history_in(const ChannelLog& log) {
  return may_have_history(log.name, log.last_removal_ts() != 0);
}

}  // namespace

void Offering::advance(ChannelLogs& logs, Replication& replication, HistoryHandoff* history, std::size_t offers_max,
                       const Takers& takers) {
  if (is_done()) return;
  for (Offered& offered : std::exchange(offers_, {})) {
    if (!continue_offer(offered, replication, history)) offers_.push_back(std::move(offered));
  }
  const auto is_wanted = [&takers](std::uint64_t hash, const ListedChannel& channel) {
    return !takers(hash, may_have_history(channel.name, channel.has_removals)).empty();
  };
  for (const ChannelRef& log : pass_.advance(logs, offers_max - std::min(offers_max, offers_.size()), is_wanted)) {
    for (const NodeIx peer : takers(log->hash, may_have_history_in(*log)))
      offer(replication, peer, *log);
  }
}

bool Offering::continue_offer(Offered& offered, const Replication& replication, HistoryHandoff* history) {
  if (offered.history != nullptr) return offered.history->is_done();
  const auto is_confirmed = [&](const Replication::Due& due) { return replication.confirmed(offered.peer, due); };
  if (!std::all_of(offered.strokes.begin(), offered.strokes.end(), is_confirmed)) return false;
  ChannelLog& log = *offered.strokes.front().log;
  if (history == nullptr || log.deleted() || !may_have_history_in(log)) return true;
  Cursor confirmed;
  for (const Replication::Due& due : offered.strokes)
    confirmed.set(due.origin_log->origin(), due.seq);
  offered.history = history->begin(offered.peer, log, std::move(confirmed));
  return false;
}

void Offering::offer(Replication& replication, NodeIx peer, ChannelLog& log) {
  if (!log.held()) return;
  replication.offer_confirmed(peer, log);
  replication.offer_all(peer, log);
  Offered& offered = offers_.emplace_back(Offered{peer, {}});
  for (const auto& [origin, origin_log] : log.origins) {
    if (origin_log.committed() != 0) offered.strokes.push_back({&log, &origin_log, origin_log.committed()});
  }
}

void Offering::offer_again(Replication& replication) const {
  for (const Offered& offered : offers_) {
    if (offered.history == nullptr) replication.offer_all(offered.peer, *offered.strokes.front().log);
  }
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
