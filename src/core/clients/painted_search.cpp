#include "core/clients/painted_search.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/clients/page_limits.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kBegunSearchesMax = 32;
constexpr std::size_t kPaintedReadsMax = 3;
constexpr std::size_t kPaintedReadBytes = std::size_t{256} << 10;
/// What a search counts in the queue for each read.
constexpr std::size_t kPaintedReadCost = std::size_t{16} << 10;
constexpr std::size_t kUnpaintedMax = 50'000;

/// Which copy has the mark depends on the order in which this node got them.
StrokePtr without_duplicate_mark(const StrokePtr& stroke) {
  if (!stroke->duplicate) return stroke;
  Stroke unmarked = *stroke;
  unmarked.duplicate = false;
  return std::make_shared<const Stroke>(std::move(unmarked));
}

}  // namespace

Ticket PaintedSearch::find(Request&& request) {
  const Ticket ticket = turn_.next_ticket();
  Search& search = searches_.try_emplace(ticket, ticket, std::move(request)).first->second;
  waiting_.enter(search, search.request.share);
  waiting_.add(search);
  return ticket;
}

void PaintedSearch::cancel(Ticket ticket) {
  waiting_.leave(searches_.at(ticket));
  searches_.erase(ticket);
  begun_.erase(std::remove(begun_.begin(), begun_.end(), ticket), begun_.end());
}

void PaintedSearch::flush() {
  for (const Ticket ticket : std::vector(begun_))
    advance(ticket);
  for (std::size_t left = kBegunSearchesMax - begun_.size(); left > 0; --left) {
    if (waiting_.empty() || reads_ >= kPaintedReadsMax) break;
    auto& search = static_cast<Search&>(waiting_.take());
    waiting_.charge(search, kPaintedReadCost);
    begun_.push_back(search.ticket);
    advance(search.ticket);
  }
}

/// Continues until the search ends or has to wait.
void PaintedSearch::advance(Ticket ticket) {
  for (auto next = searches_.find(ticket); next != searches_.end(); next = searches_.find(ticket)) {
    Search& search = next->second;
    ChannelLog& log = *search.request.log;
    if (search.is_reading || reads_ >= kPaintedReadsMax) return;
    if (log.deleted() || (search.walk && search.walk->has_ended())) return finish(search);
    if (log.withheld.is_searching || !orphans_.may_serve(log)) return;
    if (!search.walk) {
      begin(search);
      continue;
    }
    if (!removals_.covers(log, search.needed_ts)) return;
    const WindowRead read(log, *search.walk, kPaintedReadBytes);
    if (read.stored()) {
      ask_store(search, *read.stored(),
                [this, read](Search& same, const ReadDone& done) { on_window(same, read, done); });
    } else {
      on_window(search, read, {});
    }
  }
}

void PaintedSearch::begin(Search& search) {
  const Request& request = search.request;
  search.found.heads = request.log->committed();
  if (!request.before) return walk_back_from(search, search.found.heads);
  // The store finds each origin's last entry up to that time.
  Read read{0, request.log->name, {}, 0, 1, {}, request.before->ts + 1};
  read.is_for_client = true;
  ask_store(search, std::move(read), [](Search& same, const ReadDone& done) { walk_back_from(same, done.after); });
}

void PaintedSearch::walk_back_from(Search& search, const Cursor& last) {
  const Request& request = search.request;
  std::vector<OrderedWalk::Part> parts;
  for (const auto& [origin, origin_log] : request.log->origins) {
    const TimeUs ts = request.before ? std::min(origin_log.ts(), request.before->ts) : origin_log.ts();
    parts.push_back({origin, 0, std::min(last.at(origin), search.found.heads.at(origin)), ts});
  }
  // One more than it needs tells whether anything is older.
  search.walk.emplace(OrderedWalk::Direction::backward, std::move(parts), request.count + 1);
}

void PaintedSearch::ask_store(Search& search, Read read, std::function<void(Search&, const ReadDone&)> then) {
  search.is_reading = true;
  ++reads_;
  waiting_.charge(search, kPaintedReadCost);
  const auto place = std::find(begun_.begin(), begun_.end(), search.ticket);
  std::rotate(place, place + 1, begun_.end());
  store_.send(std::move(read), [this, ticket = search.ticket, then = std::move(then)](const ReadDone& done) {
    --reads_;
    const auto found = searches_.find(ticket);
    if (found == searches_.end()) return;
    found->second.is_reading = false;
    then(found->second, done);
  });
}

void PaintedSearch::on_window(Search& search, const WindowRead& read, const ReadDone& done) {
  ChannelLog& log = *search.request.log;
  Found& found = search.found;
  const OrderedWalk::Merged merged = read.merge(log, *search.walk, done);
  if (merged.entries.empty() && !merged.unreadable.empty()) {
    found.end = Found::End::unreadable;
    return finish(search);
  }
  if (!orphans_.may_serve(log)) return;
  for (const StrokePtr& entry : merged.entries) {
    search.needed_ts = entry->ts;
    if (!entry->data.empty() && !removals_.covers(log, entry->ts)) {
      // As far as this page will need, so that the window is read only once more.
      const std::size_t lacking = std::min(search.request.count - search.count, merged.entries.size() - 1);
      search.needed_ts = std::min(entry->ts, merged.entries[lacking]->ts);
      return;
    }
    const bool paints = is_painted(search, *entry);
    if (!paints && entry->gap == nullptr && search.unpainted >= kUnpaintedMax) found.end = Found::End::exhausted;
    if (found.end == Found::End::exhausted || (paints && is_full(search))) {
      found.before = {entry->ts, entry->origin, entry->seq + 1};
      return finish(search);
    }
    search.walk->pass(*entry);
    ++(paints ? search.count : search.unpainted);
    if (!paints || !search.request.is_page) continue;
    search.bytes += stroke_bytes(*entry);
    found.strokes.push_back(without_duplicate_mark(entry));
  }
  search.needed_ts = kNumberMax;
}

bool PaintedSearch::is_painted(const Search& search, const Stroke& entry) const {
  if (entry.data.empty()) return false;
  const ChannelLog& log = *search.request.log;
  const PaintingPlace place = PaintingPlace::of(entry);
  return (!search.request.before || place < *search.request.before) && !removals_.hides(log, entry) &&
         !log.withheld.duplicates.has_earlier_copy(place);
}

bool PaintedSearch::is_full(const Search& search) {
  return search.count >= search.request.count ||
         (search.request.is_page && (search.count >= kPageStrokes || search.bytes >= kPageBytes));
}

void PaintedSearch::finish(Search& search) {
  Found found = std::move(search.found);
  std::reverse(found.strokes.begin(), found.strokes.end());
  if (search.walk && !search.request.is_page) found.start = search.walk->left();
  const Request request = std::move(search.request);
  cancel(search.ticket);
  request.then(std::move(found));
}

}  // namespace inkmesh::core
