#include "core/clients/painted_search.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/clients/page_limits.h"
#include "core/cluster/timing.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kBegunSearchesMax = 32;
constexpr std::size_t kPaintedReadsMax = 3;
constexpr std::size_t kPaintedReadBytes = std::size_t{256} << 10;
/// What a search counts in the queue for each read.
constexpr std::size_t kPaintedReadCost = std::size_t{16} << 10;

/// Which copy has the mark depends on the order in which this node got them.
StrokePtr without_duplicate_mark(const StrokePtr& stroke) {
  if (!stroke->duplicate) return stroke;
  Stroke unmarked = *stroke;
  unmarked.duplicate = false;
  return std::make_shared<const Stroke>(std::move(unmarked));
}

}  // namespace

bool Count::holds(const ChannelLog& log, const Strokes& entries) const {
  const auto was_counted = [this](const StrokePtr& entry) {
    return entry->gap != nullptr && names_any(strokes, entry->origin, {entry->gap->first, entry->seq});
  };
  return at.search_version == log.view.search.version && std::none_of(entries.begin(), entries.end(), was_counted);
}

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
    const auto& active = search.request.log->active();
    const auto is_ahead = [](const OriginLog& origin_log) { return origin_log.visible() > origin_log.committed(); };
    if (std::any_of(active.begin(), active.end(), is_ahead)) search.last_append = logs_.last_append();
    begun_.push_back(search.ticket);
    advance(search.ticket);
  }
}

/// Continues until the search ends or has to wait.
void PaintedSearch::advance(Ticket ticket) {
  for (auto next = searches_.find(ticket); next != searches_.end(); next = searches_.find(ticket)) {
    Search& search = next->second;
    ChannelLog& log = *search.request.log;
    if (search.is_reading || reads_ >= kPaintedReadsMax || turn_.ms() < search.read_ms) return;
    if (log.deleted()) return finish(search);
    if (!orphans_.may_serve(log)) return;
    if (!search.walk) {
      if (!logs_.answered(search.last_append)) return;
      begin(search);
      continue;
    }
    search.walk->skip(*search.found.count.at.removed);
    if (search.walk->has_ended()) {
      if (search.request.purpose == For::start) has_start(search, {});
      return finish(search);
    }
    if (search.request.purpose != For::start && !versions_.covers(log, search.needed_ts)) return;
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
  search.found.count.at = request.log->view.snapshot(*request.log);
  search.found.start = search.found.count.at.heads;
  if (!request.before) {
    walk_back_from(search, search.found.start);
    if (request.purpose == For::start && request.count == 0 && has_start(search, {request.log->last_ts() + 1}))
      finish(search);
    return;
  }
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
    parts.push_back({origin, 0, std::min(last.at(origin), search.found.count.at.heads.at(origin)), ts});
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
  const OrderedWalk::Merged merged = read.merge(log, *search.walk, done, &search.found.count.at);
  if (merged.entries.empty() && !merged.unreadable.empty()) return on_unreadable(search);
  if (!orphans_.may_serve(log)) return;
  if (search.request.purpose == For::start) return count_shapes(search, merged.entries);
  count_plain(search, merged.entries);
}

/// Peers usually repair a record at once. The reader of a page can ask another node.
void PaintedSearch::on_unreadable(Search& search) {
  if (search.request.purpose == For::plain_page || search.waited_ms >= kAnswerMs) {
    search.found = {true};
    return finish(search);
  }
  search.waited_ms += kReadDamagedMs;
  search.read_ms = turn_.ms() + kReadDamagedMs;
}

void PaintedSearch::count_plain(Search& search, const Strokes& entries) {
  const Request& request = search.request;
  const View& view = request.log->view;
  const ViewSnapshot& at = search.found.count.at;
  drop_withheld(search);
  for (const StrokePtr& entry : entries) {
    const PaintingPlace place = PaintingPlace::of(*entry);
    const bool may_paint = (!request.before || place < *request.before) && view.shows(*entry, &at) &&
                           !view.duplicates().has_earlier_copy(place);
    if (may_paint && !versions_.covers(*request.log, entry->ts)) {
      // As far as this page will need, so that the window is read only once more.
      const std::size_t lacking = std::min(request.count - search.count, entries.size() - 1);
      search.needed_ts = std::min(entry->ts, entries[lacking]->ts);
      return;
    }
    const bool is_page = request.purpose == For::plain_page;
    const bool is_full =
        search.count >= request.count || (is_page && (search.count >= kPageStrokes || search.bytes >= kPageBytes));
    if (may_paint && is_full) {
      search.found.before = {entry->ts, entry->origin, entry->seq + 1};
      return finish(search);
    }
    pass(search, *entry);
    if (!may_paint) continue;
    ++search.count;
    search.bytes += stroke_bytes(*entry);
    if (is_page) search.found.strokes.push_back(without_duplicate_mark(entry));
  }
  search.needed_ts = kNumberMax;
}

void PaintedSearch::count_shapes(Search& search, const Strokes& entries) {
  for (const StrokePtr& entry : entries) {
    const PaintingPlace place = PaintingPlace::of(*entry);
    while (search.needed && place < *search.needed) {
      if (has_start(search, PaintingPlace(*search.needed))) return finish(search);
    }
    if (!pass(search, *entry) || search.needed) continue;
    search.found.count.strokes.add(entry->origin, {entry->seq, entry->seq});
    search.shapes.insert(shape_of(*entry));
    if (search.shapes.size() == search.request.count && has_start(search, place)) return finish(search);
  }
}

/// A stroke may have been removed permanently during the search. An older one then takes its place.
void PaintedSearch::drop_withheld(Search& search) {
  Strokes& strokes = search.found.strokes;
  const auto is_withheld = [&search](const StrokePtr& stroke) {
    if (search.request.log->view.for_reader(stroke, true, &search.found.count.at) == stroke) return false;
    --search.count;
    search.bytes -= stroke_bytes(*stroke);
    return true;
  };
  strokes.erase(std::remove_if(strokes.begin(), strokes.end(), is_withheld), strokes.end());
}

/// Returns true if the reader gets the entry, because it is a stroke that is not removed.
bool PaintedSearch::pass(Search& search, const Stroke& entry) {
  Found& found = search.found;
  search.walk->pass(entry);
  if (entry.data.empty() || found.count.at.removed->has(entry.origin, entry.seq)) return false;
  found.start.set(entry.origin, entry.seq - 1);
  found.ts = entry.ts;
  return true;
}

/// The walk has enough strokes, and has passed all from that place on. Returns false if it must continue to Search::needed.
bool PaintedSearch::has_start(Search& search, const PaintingPlace& passed) {
  const ChannelLog& log = *search.request.log;
  Found& found = search.found;
  if (search.needed) found.ts = std::min(found.ts.value_or(kNumberMax), search.needed->ts);
  const TimeUs oldest = found.ts.value_or(log.last_ts());
  search.needed = log.view.removed().include_removals(found.start, found.count.at.heads, passed,
                                                      oldest - std::min(oldest, kClockErrorUs));
  found.before = search.needed || found.start.empty() ? PaintingPlace() : passed;
  return !search.needed;
}

void PaintedSearch::finish(Search& search) {
  drop_withheld(search);
  Found found = std::move(search.found);
  std::reverse(found.strokes.begin(), found.strokes.end());
  const Request request = std::move(search.request);
  cancel(search.ticket);
  request.then(std::move(found));
}

}  // namespace inkmesh::core
