#include "core/clients/newest_starts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kNewestSearchesMax = 3;
constexpr std::size_t kNewestReadBytes = std::size_t{256} << 10;
/// What a read counts in the queue beside its strokes.
constexpr std::size_t kNewestReadCostBytes = std::size_t{4} << 10;

std::size_t search_budget(std::size_t count, std::size_t origins) {
  return 50'000 + 4 * count + 256 * origins;
}

}  // namespace

Ticket NewestStarts::find(Request&& request) {
  const Ticket ticket = turn_.next_ticket();
  Search& search = searches_.try_emplace(ticket, ticket, std::move(request)).first->second;
  waiting_.enter(search, search.request.share);
  waiting_.add(search);
  return ticket;
}

void NewestStarts::cancel(Ticket ticket) {
  waiting_.leave(searches_.at(ticket));
  searches_.erase(ticket);
}

void NewestStarts::flush() {
  while (reads_ < kNewestSearchesMax && !waiting_.empty()) {
    auto& search = static_cast<Search&>(waiting_.take());
    begin(search);
    advance(search);
  }
}

void NewestStarts::tick() {
  for (; !repetitions_.empty() && repetitions_.front().ms <= turn_.ms(); repetitions_.pop_front()) {
    const auto search = searches_.find(repetitions_.front().search);
    if (search != searches_.end()) waiting_.add(search->second);
  }
}

void NewestStarts::begin(Search& search) {
  const Request& request = search.request;
  std::vector<NewestStrokes::Head> heads;
  heads.reserve(request.log->origins.size());
  for (const auto& [origin, origin_log] : request.log->origins) {
    // Only what the reader can get now counts. Strokes that the store has refused are visible until the node halts.
    const Seq shown = std::min(origin_log.visible(), origin_log.appended());
    const Seq head = request.is_committed_only ? origin_log.committed() : shown;
    heads.push_back({origin, head, origin_log.ts(), origin_log.has_removals()});
  }
  search.newest = std::make_unique<NewestStrokes>(heads, request.count, kClockErrorUs);
  search.budget = search_budget(request.count, heads.size());
}

/// Gives the search what is in memory, until it ends or needs a read.
void NewestStarts::advance(Search& search) {
  const ChannelLog& log = *search.request.log;
  while (const auto& wanted = search.newest->wanted()) {
    const OriginLog& origin_log = *log.find(wanted->origin);
    if (wanted->seqs.first > origin_log.committed()) {
      if (const StrokePtr entry = origin_log.recent(wanted->seqs.first)) {
        search.newest->add(*log.withheld.for_client(entry));
      } else {
        // The store has refused it, or the channel was deleted.
        begin(search);
      }
      continue;
    }
    Read read{0, log.name, {}, kNewestReadBytes, wanted->seqs.last - wanted->seqs.first + 1, wanted->origin};
    read.after.set(wanted->origin, wanted->seqs.first - 1);
    read.is_for_client = true;
    waiting_.charge(search, kNewestReadCostBytes);
    ++reads_;
    store_.send(std::move(read), [this, ticket = search.ticket](const ReadDone& done) { on_read(ticket, done); });
    return;
  }
  finish(search, search.newest->start());
}

void NewestStarts::on_read(Ticket ticket, const ReadDone& done) {
  --reads_;
  const auto found = searches_.find(ticket);
  if (found == searches_.end()) return;
  Search& search = found->second;
  const ChannelLog& log = *search.request.log;
  std::size_t bytes = 0;
  for (const StrokePtr& entry : done.strokes) {
    if (!search.newest->add(*log.withheld.for_client(entry))) break;
    bytes += stroke_bytes(*entry);
    search.budget -= std::min(search.budget, 1 + (entry->removes == nullptr ? 0 : entry->removes->size()));
  }
  waiting_.charge(search, bytes);
  if (search.budget == 0 && search.newest->wanted()) return finish(search, {});
  if (bytes == 0 && !log.deleted()) return repeat_later(search);
  advance(search);
}

void NewestStarts::repeat_later(Search& search) {
  if (search.waited_ms >= kAnswerMs) return finish(search, {});
  search.newest.reset();
  search.waited_ms += kReadDamagedMs;
  repetitions_.push_back({turn_.ms() + kReadDamagedMs, search.ticket});
}

void NewestStarts::finish(Search& search, NewestStrokes::Start start) {
  const Request request = std::move(search.request);
  cancel(search.ticket);
  request.then(std::move(start));
}

}  // namespace inkmesh::core
