#include "core/retention/history_intake.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>
#include <vector>

namespace inkmesh::core {

void HistoryIntake::request(Ticket ticket, HistoryGiven&& given, bool is_steady) {
  using State = HistoryReceipt::State;
  const Channel channel = given.channel();
  // A peer chooses its receivers itself, also among the homes of the next list.
  if (given.is_from_folder) {
    if (!is_steady) return answer(ticket, channel, State::unsteady);
    const std::vector<NodeIx> homes = cluster_.homes(channel_hash(channel));
    if (!homes.empty() && !contains(homes, cluster_.self())) return answer(ticket, channel, State::elsewhere);
  }
  loading_.push_back({ticket, &logs_.wake(channel, Urgency::background), std::move(given)});
}

void HistoryIntake::advance() {
  for (auto page = loading_.begin(); page != loading_.end();) {
    const bool is_loaded = page->log->is_known();
    if (is_loaded) take(*page);
    page = is_loaded ? loading_.erase(page) : std::next(page);
  }
}

void HistoryIntake::take(const Page& page) {
  using State = HistoryReceipt::State;
  ChannelLog& log = *page.log;
  if (log.deleted()) return answer(page.ticket, log.name, State::stored);
  const Cursor heads = log.committed();
  AddToHistory query{log.name, {}, !publisher_.store_is_full()};
  for (const AgedStroke& aged : page.given.strokes) {
    const std::optional<std::uint64_t> removed_at = compaction_.removed_at(aged);
    if (!removed_at) continue;
    if (aged.stroke->seq > heads.at(aged.stroke->origin)) return answer(page.ticket, log.name, State::waiting);
    query.entries.push_back({aged.stroke, *removed_at});
  }
  if (query.entries.empty()) return answer(page.ticket, log.name, State::stored);
  store_.send(AskIndex{0, std::move(query)}, [this, ticket = page.ticket, of = page.log](const IndexAnswered& event) {
    const auto& added = std::get<AddedToHistory>(event.answer);
    if (added.oldest_removed != 0 && !of->deleted()) {
      compaction_.plan_arrived(*of, added.oldest_removed);
      // A stroke may be a copy or a version of one that was removed permanently (core/clients/orphans.h).
      if (of->origins.size() > 1 || of->view.permanent.has_expunged) of->suspect_view();
    }
    answer(ticket, of->name, added.done ? State::stored : State::full);
  });
}

void HistoryIntake::answer(Ticket ticket, const Channel& channel, HistoryReceipt::State state) {
  HistoryReceipt receipt{state};
  for (const NodeIx home : cluster_.homes(channel_hash(channel)))
    receipt.homes.push_back(cluster_.id(home));
  turn_.emit(LogsMerged{ticket, std::move(receipt)});
}

}  // namespace inkmesh::core
