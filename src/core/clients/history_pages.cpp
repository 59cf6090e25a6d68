#include "core/clients/history_pages.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/clients/fan_out.h"
#include "core/clients/page_limits.h"
#include "core/cluster/timing.h"
#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/text_versions.h"

namespace inkmesh::core {
namespace {

/// Pages that are read at once: each takes some MiB on its way to the client.
constexpr std::size_t kPageReadsMax = 2;
/// Pages with removed strokes that are read or filled at once. Each may take the answers of all nodes.
constexpr std::size_t kFillingsMax = 8;
/// Bounds the memory of waiting pages: one with a cursor of 5,000 origins may wait behind 100 others.
constexpr std::size_t kWaitingOriginsMax = 500'000;
/// In a page's cursor: this page, or one before it, lacks the answer of some node. So the reader's last page can say that the
/// history is not complete. No origin has this name.
const Origin kLacksAnswers = "~lacks";

template <typename Nodes>
void remove(Nodes& nodes, NodeIx node) {
  nodes.erase(std::remove(nodes.begin(), nodes.end(), node), nodes.end());
}

Strokes up_to(const Cursor& heads, Strokes strokes) {
  const auto is_ahead = [&heads](const StrokePtr& stroke) { return first_seq(*stroke) > heads.at(stroke->origin); };
  strokes.erase(std::remove_if(strokes.begin(), strokes.end(), is_ahead), strokes.end());
  return strokes;
}

SendError damage_error(ConnId conn) {
  return {conn, std::nullopt, ErrorCode::unavailable,
          "a stroke that this page needs is damaged at this node, and waits for its repair", 500};
}

}  // namespace

void HistoryPages::request(HistoryRequest request) {
  // Searches can take long, and must not lock out the pages that need none.
  const std::size_t ahead = pending() - (request.start.kind == StartAt::Kind::last ? 0 : searches_);
  if (ahead >= pages_max_ || ahead * request.start.cursor.size() > kWaitingOriginsMax) {
    turn_.emit(SendError{request.conn, std::nullopt, ErrorCode::unavailable, "too many history requests at once", 500});
    return;
  }
  ChannelLog& log = logs_.at(request.channel);
  if (!log.is_drawing()) request.may_see_removed = true;
  if (!request.may_see_removed || log.view.has_no_history) request.removed = false;
  if (request.stored_only) return read(PendingPage{&log, std::move(request), 0, 0, false});
  if (request.is_plain) log.view.search.is_wanted = true;
  const CatchUp::Round round = catch_up_.request_round(log);
  start(PendingPage{&log, std::move(request), round, turn_.ms() + kAnswerMs, false});
}

/// A page is read from the store: strokes that were pulled count once they are committed.
bool HistoryPages::is_complete(ChannelLog& log, const PendingPage& page) const {
  if (!catch_up_.complete(log, page.round)) return false;
  const Cursor& heads = catch_up_.complete_heads(log);
  return log.committed().covers(heads) && orphans_.may_complete(log, heads);
}

/// While too few nodes can be reached for a complete history, the page has what those can give. Their copies know of removals that this
/// node may have missed.
bool HistoryPages::waits(const PendingPage& page) const {
  ChannelLog& log = *page.log;
  if (!orphans_.may_serve(log)) return true;
  // The newest strokes of a long history that is still arriving would be followed by all the others. Removals may be among them.
  const bool needs_rest =
      (page.request.start.kind == StartAt::Kind::last || !page.request.may_see_removed) && catch_up_.is_fetching(log);
  if (turn_.ms() >= page.until_ms && !needs_rest) return false;
  const bool can_complete = catch_up_.can_complete(log) && !log.view.search.is_damaged;
  return can_complete ? !is_complete(log, page) : !catch_up_.asked(log, page.round);
}

void HistoryPages::start(PendingPage page) {
  if (waits(page)) {
    waiting_.push_back(std::move(page));
  } else {
    read(std::move(page));
  }
}

bool HistoryPages::refuses_viewer(const ChannelLog& log, const HistoryRequest& request) {
  if (request.may_see_removed || !log.view.search.is_damaged) return false;
  turn_.emit(damage_error(request.conn));
  return true;
}

void HistoryPages::find_newest(PendingPage page) {
  page.complete = is_complete(*page.log, page);
  // Requests over HTTP have no connection in the core, so those for one drawing share a place in the queue.
  PaintedSearch::Request request{
      page.log, PaintedSearch::For::start, page.request.start.last, std::nullopt, page.log->hash, {}};
  request.then = [this, page = std::move(page)](PaintedSearch::Found&& found) mutable {
    --searches_;
    const bool is_by_time = page.request.removed && found.ts;
    if (!page.request.removed) page.before = std::move(found.before);
    if (!found.start.empty()) {
      if (!is_by_time) page.at = found.count.at;
      page.count = is_by_time ? Count{found.count.at} : std::move(found.count);
    }
    page.request.start = is_by_time ? StartAt{StartAt::Kind::since, {}, *found.ts}
                                    : StartAt{StartAt::Kind::cursor, std::move(found.start)};
    read(std::move(page));
  };
  ++searches_;
  painted_.find(std::move(request));
}

void HistoryPages::find_painted(PendingPage page) {
  const HistoryRequest& asked = page.request;
  PaintedSearch::Request request{
      page.log, PaintedSearch::For::plain_page, asked.start.last, asked.before, page.log->hash, {}};
  request.then = [this, asked, complete = is_complete(*page.log, page)](PaintedSearch::Found&& found) {
    --searches_;
    const ChannelLog& log = logs_.at(asked.channel);
    if (found.is_unreadable) return turn_.emit(damage_error(asked.conn));
    if (refuses_viewer(log, asked)) return;
    const auto is_withheld = [&asked](const StrokePtr& one) { return !asked.may_see_removed && is_text_version(*one); };
    found.strokes.erase(std::remove_if(found.strokes.begin(), found.strokes.end(), is_withheld), found.strokes.end());
    answer({asked.conn, asked.channel, std::move(found.strokes), std::move(found.count.at.heads), false, complete,
            std::move(found.before), !asked.before});
  };
  ++searches_;
  painted_.find(std::move(request));
}

void HistoryPages::read(PendingPage page) {
  if (page.request.is_plain) return find_painted(std::move(page));
  if (page.request.start.kind == StartAt::Kind::last) return find_newest(std::move(page));
  if (!page.count) page.complete = !page.request.stored_only && is_complete(*page.log, page);
  if (auto refusal = cursors_.check(*page.log, page.request.start.cursor, page.complete)) {
    refusal->conn = page.request.conn;
    return turn_.emit(std::move(*refusal));
  }
  const bool removed = page.request.removed;
  if (removed && removed_reads_ + fillings_.size() >= kFillingsMax) {
    removed_queue_.push_back(std::move(page));
    return;
  }
  if (reads_ >= kPageReadsMax) {
    (removed ? removed_queue_ : queue_).push_back(std::move(page));
    return;
  }
  if (!page.count && !page.request.may_see_removed) page.at = page.log->view.snapshot(*page.log);
  page.view_version = page.log->view.version();
  Read read;
  read.channel = page.request.channel;
  if (page.request.start.kind == StartAt::Kind::since) {
    read.since = page.request.start.since;
  } else {
    read.after = page.request.start.cursor;
  }
  read.limit_bytes = kPageBytes;
  read.limit_strokes = kPageStrokes;
  read.is_for_client = true;
  if (removed) {
    read.removed = Read::Removed::in_place;
    ++removed_reads_;
  }
  ++reads_;
  store_.send(std::move(read), [this, asked = std::move(page)](const ReadDone& done) { on_read(asked, done); });
}

/// The page that waits longest. One with removed strokes waits for the others: they open drawings.
void HistoryPages::read_next() {
  std::deque<PendingPage>& next = queue_.empty() ? removed_queue_ : queue_;
  if (next.empty() || reads_ >= kPageReadsMax) return;
  if (&next == &removed_queue_ && removed_reads_ + fillings_.size() >= kFillingsMax) return;
  PendingPage page = std::move(next.front());
  next.pop_front();
  read(std::move(page));
}

void HistoryPages::on_read(const PendingPage& asked, const ReadDone& done) {
  --reads_;
  if (asked.request.removed) --removed_reads_;
  ChannelLog& log = *asked.log;
  if (!orphans_.may_serve(log) || asked.view_version != log.view.version()) {
    waiting_.push_back(asked);
    return read_next();
  }
  if (refuses_viewer(log, asked.request)) return read_next();
  HistoryPage page;
  page.conn = asked.request.conn;
  page.channel = asked.request.channel;
  page.strokes = done.strokes;
  // The store may be ahead of its reports, and only the report tells whether a stroke is a duplicate.
  if (asked.at || log.may_have_orphans())
    page.strokes = up_to(asked.at ? asked.at->heads : log.committed(), std::move(page.strokes));
  if (asked.at) {
    for (StrokePtr& stroke : page.strokes)
      stroke = log.view.for_reader(stroke, asked.request.may_see_removed, &*asked.at);
  }
  page.cursor = done.after;
  page.cursor.set_label(asked.request.start.cursor.label());
  page.more = done.more;
  page.before = asked.before;
  page.complete = done.damaged.empty() && asked.complete;
  if (asked.count && !(asked.count->holds(log, page.strokes) && orphans_.may_complete(log, {}))) page.complete = false;
  if (asked.request.removed) {
    fill(std::move(page), done);
  } else {
    move_past(page.cursor, page.strokes);
    answer(std::move(page));
  }
  read_next();
}

void HistoryPages::answer(HistoryPage page) {
  const ChannelLog& log = logs_.at(page.channel);
  if (log.deleted()) {
    turn_.emit(SendError{page.conn, std::nullopt, ErrorCode::deleted, "the channel was deleted", 0});
    return;
  }
  for (StrokePtr& stroke : page.strokes)
    stroke = log.view.for_reader(stroke, true);
  page.complete = page.complete && !page.more;
  // An empty cursor fits every channel, and tells programs that nobody has drawn on this one.
  page.cursor = page.cursor.empty() ? Cursor() : labelled(log, std::move(page.cursor));
  turn_.emit(std::move(page));
}

// ---- removed strokes of other nodes ---------------------------------------------------------------------------------

void HistoryPages::fill(HistoryPage page, const ReadDone& done) {
  ChannelLog& log = logs_.at(page.channel);
  // From the first gap of each origin on. Of origins without gaps nothing is wanted.
  Cursor wanted;
  const Origin* last = nullptr;
  for (const auto& [origin, origin_log] : log.origins)
    wanted.set(origin, kNumberMax);
  for (const StrokePtr& stroke : page.strokes) {
    if (stroke->gap == nullptr || (last != nullptr && *last == stroke->origin)) continue;
    last = &stroke->origin;
    wanted.set(stroke->origin, std::max(stroke->gap->first - 1, done.after.at(stroke->origin)));
  }
  Filling filling{&log, std::move(page), done.after, done.forgotten, {}, {}, {}, {}, {}, turn_.ms() + kAnswerMs};
  if (last == nullptr || log.deleted()) return finish(std::move(filling));
  filling.asked = catch_up_.holders(log);
  filling.missing = log.homes.empty() ? cluster_.peers() : log.homes;
  remove(filling.missing, cluster_.self());
  if (filling.asked.empty()) return finish(std::move(filling));
  const Ticket question = turn_.next_ticket();
  for (const NodeIx peer : filling.asked)
    links_.send(peer, HistoryPull{question, log.name, wanted}, kFileChannelBytesMax + 32 + wanted.size() * 40);
  fillings_.emplace(question, std::move(filling));
}

void HistoryPages::on_run(NodeIx peer, const HistoryRun& part) {
  const StrokeRun& run = part.run;
  const auto it = fillings_.find(part.request);
  if (it == fillings_.end() || it->second.page.channel != run.channel()) return;
  Filling& filling = it->second;
  filling.last[peer] = Place(run.origin(), run.strokes.back()->seq);
  for (const StrokePtr& stroke : run.strokes) {
    const Place place(stroke->origin, stroke->seq);
    if (stroke->gap != nullptr || is_forgotten(filling.forgotten, stroke->origin, stroke->seq)) continue;
    filling.found.emplace(place, stroke);
  }
}

void HistoryPages::on_done(NodeIx peer, const HistoryDone& done) {
  const auto it = fillings_.find(done.request);
  if (it == fillings_.end()) return;
  Filling& filling = it->second;
  remove(filling.asked, peer);
  // It may have lost its history with its disk.
  if (!done.needs_resync) remove(filling.missing, peer);
  if (const auto last = filling.last.find(peer); done.more && last != filling.last.end()) {
    filling.end = filling.end ? std::min(*filling.end, last->second) : last->second;
  }
  if (!filling.asked.empty()) return;
  Filling whole = std::move(filling);
  fillings_.erase(it);
  finish(std::move(whole));
  read_next();
}

void HistoryPages::finish(Filling filling) {
  HistoryPage& page = filling.page;
  const Strokes log = std::exchange(page.strokes, {});
  std::size_t bytes = 0;
  const auto add = [&](StrokePtr stroke) {
    const bool has_end = filling.end && stroke->origin == filling.end->first && stroke->seq > filling.end->second;
    const bool is_past = filling.end && Place(stroke->origin, first_seq(*stroke)) > *filling.end;
    if (is_past || bytes > 2 * kPageBytes || page.strokes.size() >= 2 * kPageStrokes) return false;
    if (has_end) stroke = part_of_gap(*stroke, first_seq(*stroke), filling.end->second, stroke->removes);
    bytes += stroke_bytes(*stroke);
    page.strokes.push_back(std::move(stroke));
    return !has_end;
  };
  for (const StrokePtr& stroke : log) {
    const auto next = [&](Seq seq) -> StrokePtr {
      const auto known = filling.found.lower_bound(Place(stroke->origin, seq));
      const bool is_inside =
          known != filling.found.end() && known->first.first == stroke->origin && known->first.second <= stroke->seq;
      return is_inside ? known->second : nullptr;
    };
    const bool fits =
        stroke->gap == nullptr ? add(stroke) : fill_gap(stroke, filling.after.at(stroke->origin) + 1, next, add);
    if (fits) continue;
    page.more = true;
    break;
  }
  // An answer ended before the page begins: the reader goes on without it.
  const bool is_unfilled = page.strokes.empty();
  if (is_unfilled) page.strokes = log;
  for (const StrokePtr& stroke : page.strokes)
    page.cursor.raise(stroke->origin, stroke->seq);
  const bool has_gaps = std::any_of(page.strokes.begin(), page.strokes.end(),
                                    [](const StrokePtr& stroke) { return stroke->gap != nullptr; });
  if (has_gaps && (is_unfilled || !filling.missing.empty())) page.cursor.set(kLacksAnswers, 1);
  page.complete = page.complete && page.cursor.at(kLacksAnswers) == 0;
  answer(std::move(page));
}

void HistoryPages::flush() {
  constexpr std::size_t looks_max = 16;
  for (std::size_t at = std::min(waiting_.size(), looks_max); at-- > 0;) {
    if (waits(waiting_[at])) continue;
    PendingPage page = std::move(waiting_[at]);
    waiting_.erase(waiting_.begin() + static_cast<std::ptrdiff_t>(at));
    read(std::move(page));
  }
}

// ---- by the clock ---------------------------------------------------------------------------------------------------

void HistoryPages::tick() {
  for (PendingPage& page : std::exchange(waiting_, {}))
    start(std::move(page));
  for (auto it = fillings_.begin(); it != fillings_.end();) {
    if (turn_.ms() < it->second.until_ms) {
      ++it;
      continue;
    }
    Filling late = std::move(it->second);
    it = fillings_.erase(it);
    finish(std::move(late));
  }
  read_next();
}

}  // namespace inkmesh::core
