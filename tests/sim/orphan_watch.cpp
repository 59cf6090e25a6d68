#include "orphan_watch.h"

#include <algorithm>

#include "model/removal_marks.h"

namespace inkmesh::sim {
namespace {

bool reaches(const Cursor& cursor, const Stroke& stroke) {
  return cursor.at(stroke.origin) >= stroke.seq;
}

/// True if a removal up to the cursor lists the number under that name.
bool is_listed(const Checker::ChannelRecord& record, const Cursor& cursor, const std::string& name, Seq seq) {
  return std::any_of(record.removals.begin(), record.removals.end(), [&](const StrokePtr& removal) {
    return removal->removes->has(name, seq) && reaches(cursor, *removal);
  });
}

std::string place_text(const Stroke& stroke) {
  return stroke.origin + ":" + std::to_string(stroke.seq);
}

}  // namespace

void OrphanWatch::on_event(const Event& event, SimUs now) {
  while (!appends_.empty() && appends_.begin()->second.answered_at < now)
    appends_.erase(appends_.begin());
  if (const auto* failed = std::get_if<AppendFailed>(&event)) appends_.erase(failed->ticket);
  if (const auto* done = std::get_if<Committed>(&event); done != nullptr && appends_.count(done->ticket) != 0)
    appends_.at(done->ticket).answered_at = now;
}

void OrphanWatch::on_effect(const NodeId& node, const Effect& effect, SimUs now) {
  if (const auto* append = std::get_if<Append>(&effect)) {
    appends_[append->ticket].items = append->items;
  } else if (const auto* deliver = std::get_if<DeliverStrokes>(&effect)) {
    check_data(node, deliver->strokes, now);
  } else if (const auto* live = std::get_if<SendLive>(&effect)) {
    if (live->complete) check_complete(node, live->channel, live->cursor, now);
  } else if (const auto* page = std::get_if<HistoryPage>(&effect)) {
    check_data(node, page->strokes, now);
    if (page->complete) check_complete(node, page->channel, page->cursor, now);
  }
}

const Checker::ChannelRecord* OrphanWatch::record_of(const Channel& channel) const {
  const auto found = checker_.channels().find(channel);
  if (found == checker_.channels().end() || found->second.duplicates.empty() || is_document(channel)) return nullptr;
  return found->second.lost.empty() && disk_.damaged() == 0 ? &found->second : nullptr;
}

Cursor OrphanWatch::committed(const Channel& channel, SimUs before) const {
  Cursor heads;
  for (const auto& [origin, strokes] : checker_.channels().at(channel).strokes)
    heads.set(origin, disk_.head(channel, origin));
  for (const auto& [ticket, sent] : appends_) {
    for (const Append::Item& item : sent.items) {
      const Stroke& stroke = *item.stroke;
      if (sent.answered_at >= before && stroke.channel == channel)
        heads.set(stroke.origin, std::min(heads.at(stroke.origin), first_seq(stroke) - 1));
    }
  }
  return heads;
}

/// Only a node with the copy in its history can match it (docs/reference/reliability.md, "Removed strokes that can reappear").
bool OrphanWatch::is_from_peers_history(const Stroke& stroke) const {
  const StrokePtr stored = disk_.intact(stroke.channel, stroke.origin, stroke.seq);
  return stored != nullptr && stored->gap != nullptr &&
         !disk_.has_in_history(stroke.channel, stroke.origin, stroke.seq);
}

void OrphanWatch::check_data(const NodeId& node, const Strokes& strokes, SimUs now) {
  const Checker::ChannelRecord* const record = strokes.empty() ? nullptr : record_of(strokes.front()->channel);
  if (record == nullptr) return;
  for (const StrokePtr& sent : strokes) {
    for (const auto& [copy, other] : record->duplicates) {
      if (sent->data.empty() || sent->seq != copy->seq || sent->origin != copy->origin) continue;
      if (is_from_peers_history(*copy)) continue;
      const Cursor heads = committed(copy->channel, now);
      if (reaches(heads, *other) &&
          is_listed(*record, heads, RangeKey::permanent(other->origin, core::kExpunged), other->seq))
        checker_.violation(copy->channel,
                           node + " serves " + place_text(*copy) + ", a copy of the expunged " + place_text(*other));
    }
  }
}

void OrphanWatch::check_complete(const NodeId& node, const Channel& channel, const Cursor& cursor, SimUs now) {
  const Checker::ChannelRecord* const record = record_of(channel);
  if (record == nullptr) return;
  const Cursor heads = committed(channel, now + 1);
  Cursor checked;
  for (const auto& [origin, seq] : cursor.seqs())
    checked.set(origin, std::min(seq, heads.at(origin)));
  for (const auto& [copy, other] : record->duplicates) {
    if (!reaches(checked, *copy) || !reaches(checked, *other)) continue;
    // A gap can arrive before the removal that explains it.
    if (disk_.intact(channel, copy->origin, copy->seq)->gap != nullptr) continue;
    // A mark alone withholds the copy, too.
    const auto is_marked = [&, &copy = copy](core::Mark mark) {
      return is_listed(*record, cursor, RangeKey::permanent(copy->origin, mark), copy->seq);
    };
    if (is_marked(core::kExpunged) || is_marked(core::kOutdated)) continue;
    if (is_listed(*record, checked, other->origin, other->seq) && !is_listed(*record, cursor, copy->origin, copy->seq))
      checker_.violation(
          channel, node + " complete with " + place_text(*copy) + ", a copy of the removed " + place_text(*other));
  }
}

}  // namespace inkmesh::sim
