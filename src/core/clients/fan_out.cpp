#include "core/clients/fan_out.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string_view>
#include <tuple>
#include <utility>

#include "base/invariant.h"
#include "base/sorted.h"
#include "core/clients/cursor_checks.h"

namespace inkmesh::core {
namespace {

const std::vector<ConnId>& nobody() {
  static const std::vector<ConnId> none;
  return none;
}

bool needs_whole_cursor(ConnId conn) {
  return kind_of(conn) == ConnKind::stream;
}

/// Strokes that one author has published at several nodes can arrive together, origin by origin. Each origin keeps its order, whatever
/// its times say.
Strokes in_painting_order(Strokes entries) {
  if (entries.size() == 1) return entries;
  std::map<std::string_view, TimeUs> latest;
  std::vector<std::tuple<TimeUs, std::string_view, std::size_t>> places;
  for (const StrokePtr& entry : entries) {
    TimeUs& ts = latest[entry->origin];
    ts = std::max(ts, entry->ts);
    places.emplace_back(ts, entry->origin, places.size());
  }
  std::sort(places.begin(), places.end());
  Strokes sorted;
  for (const auto& [ts, origin, index] : places)
    sorted.push_back(entries[index]);
  return sorted;
}

/// The cursor after `strokes`. Null stays null.
std::shared_ptr<const Cursor> cursor_after(const std::shared_ptr<const Cursor>& before, const Strokes& strokes) {
  if (before == nullptr) return nullptr;
  const auto after = std::make_shared<Cursor>(*before);
  for (const StrokePtr& stroke : strokes)
    after->raise(stroke->origin, stroke->seq);
  return after;
}

/// `seq`: the number of the stroke's origin in a reader's cursor. A gap may begin before it.
void advance_cursor(Seq& seq, const Stroke& next) {
  require(first_seq(next) <= seq + 1, "a reader skips no stroke");
  require(next.seq > seq, "a reader gets no stroke twice");
  seq = next.seq;
}

}  // namespace

void move_past(Cursor& cursor, const Strokes& strokes) {
  for (auto next = strokes.begin(); next != strokes.end();) {
    const Origin& origin = (*next)->origin;
    Seq seq = cursor.at(origin);
    for (; next != strokes.end() && (*next)->origin == origin; ++next)
      advance_cursor(seq, **next);
    cursor.set(origin, seq);
  }
}

Cursor cursor_before(const ChannelLog& log, const Strokes& newest) {
  Cursor before = log.visible();
  for (auto stroke = newest.rbegin(); stroke != newest.rend(); ++stroke)
    before.set((*stroke)->origin, first_seq(**stroke) - 1);
  return before;
}

std::size_t id_bytes_of(const Cursor& cursor, std::size_t stroke_bytes) {
  constexpr std::size_t number_bytes = 10;
  constexpr std::size_t event_bytes = std::size_t{24} << 10;  // of strokes that share one id
  std::size_t bytes = 0;
  cursor.write_entries([&bytes](const std::string& key, Seq /*seq*/) { bytes += key.size() + number_bytes; });
  return bytes * (1 + stroke_bytes / event_bytes);
}

// ---- subscribers ------------------------------------------------------------------------------------------------------

void FanOut::add(ConnId conn, ChannelLog& log) {
  insert_sorted(audiences_.of(log).others, conn);
}

void FanOut::remove(ConnId conn, ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  erase_following(audience, conn);
  erase_sorted(audience.others, conn);
  erase_sorted(audience.viewers, conn);
  if (audience.empty() && !audience.listed) audiences_.erase(log);
}

void FanOut::withhold_removed(ConnId conn, ChannelLog& log) {
  insert_sorted(audiences_.of(log).viewers, conn);
}

void FanOut::follow(ConnId conn, ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  // Its replay has included them, because they are visible.
  require(audience.kept.empty(), "no strokes wait for the fan-out when a subscriber begins to follow");
  erase_sorted(audience.others, conn);
  insert_sorted(audience.following, conn);
  audience.recipients = nullptr;
  if (!is_plain(conn)) return;
  if (audience.plain == nullptr) {
    const Cursor cursor = log.visible();
    audience.plain = std::make_unique<PlainAudience>(PlainAudience{cursor, PlainEvents(log, cursor)});
  }
  ++audience.plain->count;
}

void FanOut::erase_following(Audience& audience, ConnId conn) {
  if (!erase_sorted(audience.following, conn)) return;
  audience.recipients = nullptr;
  if (is_plain(conn) && --audience.plain->count == 0) audience.plain = nullptr;
}

void FanOut::stop_following(ConnId conn, ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  erase_following(audience, conn);
  insert_sorted(audience.others, conn);
}

const std::vector<ConnId>& FanOut::following(const ChannelLog& log) const {
  const Audience* const audience = audiences_.find(log);
  return audience == nullptr ? nobody() : audience->following;
}

const std::vector<ConnId>& FanOut::others(const ChannelLog& log) const {
  const Audience* const audience = audiences_.find(log);
  return audience == nullptr ? nobody() : audience->others;
}

std::vector<ConnId> FanOut::next_subscribers(const ChannelLog& log, ConnId conn, std::size_t max) const {
  const std::vector<ConnId>& some = following(log);
  const std::vector<ConnId>& rest = others(log);
  auto a = std::upper_bound(some.begin(), some.end(), conn);
  auto b = std::upper_bound(rest.begin(), rest.end(), conn);
  std::vector<ConnId> next;
  while (next.size() < max && (a != some.end() || b != rest.end())) {
    const bool follows = b == rest.end() || (a != some.end() && *a < *b);
    next.push_back(follows ? *a++ : *b++);
  }
  return next;
}

// ---- strokes ----------------------------------------------------------------------------------------------------------

void FanOut::deliver(ChannelLog& log, OriginLog& origin_log, const StrokePtr& stroke) {
  advance_cursor(origin_log.fanned_out, *stroke);
  Audience* const audience = audiences_.find(log);
  if (audience == nullptr) return;
  // A stroke can arrive after its removal.
  audience->kept.push_back(log.view.for_reader(stroke, true));
  if (!std::exchange(audience->listed, true)) channels_.emplace_back(&log);
}

void FanOut::unlist(ChannelLog& log) {
  Audience& audience = audiences_.of(log);
  audience.listed = false;
  if (audience.empty()) audiences_.erase(log);
}

std::vector<FanOut::Stopped> FanOut::send(ChannelLog& log) {
  std::vector<Stopped> stopped;
  if (audiences_.find(log) == nullptr) return stopped;
  Audience& audience = audiences_.of(log);
  Strokes kept = std::exchange(audience.kept, {});
  std::shared_ptr<const Cursor> cursor;
  if (!kept.empty() && std::any_of(audience.following.begin(), audience.following.end(), needs_whole_cursor))
    cursor = std::make_shared<const Cursor>(labelled(log, cursor_before(log, kept)));
  for (auto begin = kept.begin(), end = begin; begin != kept.end() && !audience.following.empty(); begin = end) {
    DeliverStrokes part;
    while (end != kept.end() && part.credit_bytes < kSentTogetherBytes)
      part.credit_bytes += stroke_bytes(**end++);
    part.cursor = cursor;
    if (cursor != nullptr) part.id_bytes = id_bytes_of(*cursor, part.credit_bytes);
    DeliverPlain plain;
    if (audience.plain != nullptr) {
      for (const StrokePtr& entry : in_painting_order({begin, end}))
        audience.plain->events.pass(log, entry, audience.plain->cursor, plain);
    }
    if (std::vector<ConnId> full = count_for_following(audience, part, plain); !full.empty()) {
      for (const ConnId conn : full)
        stop_following(conn, log);
      stopped.push_back({std::move(full), Strokes(begin, kept.end())});
    }
    if (begin == kept.begin() && end == kept.end()) {
      part.strokes = std::move(kept);
      send_to_following(log, audience, std::move(part), std::move(plain));
      break;
    }
    part.strokes = Strokes(begin, end);
    cursor = cursor_after(cursor, part.strokes);
    send_to_following(log, audience, std::move(part), std::move(plain));
  }
  return stopped;
}

std::vector<ConnId> FanOut::count_for_following(const Audience& audience, const DeliverStrokes& part,
                                                const DeliverPlain& plain) {
  std::vector<ConnId> full;
  for (const ConnId conn : audience.following) {
    const std::size_t id_bytes = needs_whole_cursor(conn) ? part.id_bytes : 0;
    if (!connections_.take_strokes(conn, is_plain(conn) ? plain.credit_bytes : part.credit_bytes + id_bytes))
      full.push_back(conn);
  }
  return full;
}

void FanOut::send_to_following(const ChannelLog& log, Audience& audience, DeliverStrokes&& part, DeliverPlain&& plain) {
  if (audience.following.empty()) return;
  if (!audience.recipients) audience.recipients = std::make_shared<const std::vector<ConnId>>(audience.following);
  sent_ += part.strokes.size() * audience.following.size();
  part.to = audience.recipients;
  const std::size_t plain_count = audience.plain == nullptr ? 0 : audience.plain->count;
  if (plain_count < audience.following.size()) {
    if (!audience.viewers.empty()) send_to_viewers(log, audience, part);
    if (!part.to->empty()) turn_.emit(std::move(part));
  }
  if (plain_count == 0 || plain.events.empty()) return;
  plain.to = audience.recipients;
  turn_.emit(std::move(plain));
}

/// If the part has removed strokes, the viewers get a frame of their own, and leave its recipients.
void FanOut::send_to_viewers(const ChannelLog& log, const Audience& audience, DeliverStrokes& part) {
  const auto for_viewer = [&log](const StrokePtr& stroke) { return log.view.for_reader(stroke, false); };
  const auto is_shown = [&](const StrokePtr& stroke) { return for_viewer(stroke) == stroke; };
  if (std::all_of(part.strokes.begin(), part.strokes.end(), is_shown)) return;
  std::vector<ConnId> viewers;
  std::vector<ConnId> writers;
  for (const ConnId conn : audience.following)
    (std::binary_search(audience.viewers.begin(), audience.viewers.end(), conn) ? viewers : writers).push_back(conn);
  part.to = std::make_shared<const std::vector<ConnId>>(std::move(writers));
  if (viewers.empty()) return;
  DeliverStrokes withheld = part;
  withheld.to = std::make_shared<const std::vector<ConnId>>(std::move(viewers));
  std::transform(part.strokes.begin(), part.strokes.end(), withheld.strokes.begin(), for_viewer);
  turn_.emit(std::move(withheld));
}

}  // namespace inkmesh::core
