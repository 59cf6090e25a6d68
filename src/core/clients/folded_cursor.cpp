#include "core/clients/folded_cursor.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/clients/cursor_checks.h"
#include "model/state_hash.h"

namespace inkmesh::core {
namespace {

/// The newest origins stay listed, because strokes that come late are usually theirs.
constexpr std::size_t kListedOrigins = 16;
/// How many late strokes of a folded origin unfolded() can recognize.
constexpr Seq kLateStrokesMax = 64;
/// A cursor's numbers go from 1 to 2^53 - 1.
constexpr std::uint64_t kSumMask = kNumberMax >> 1U;

std::uint64_t summand(const Origin& origin, Seq seq) {
  return head_hash(origin, seq, 0);
}

}  // namespace

FoldedCursor::FoldedCursor(const ChannelLog& log, const Cursor& cursor) : listed_(labelled(log, cursor)) {
  if (cursor.size() <= kListedOrigins) return;
  TimeUs first_unread_ts = kNumberMax;
  for (const auto& [origin, origin_log] : log.origins) {
    if (origin_log.appended() != 0 && cursor.at(origin) == 0)
      first_unread_ts = std::min(first_unread_ts, origin_log.ts());
  }
  fold(log, first_unread_ts);
}

void FoldedCursor::advance(const ChannelLog& log, const Stroke& entry, Seq before) {
  const std::size_t listed = listed_.size();
  listed_.set(entry.origin, entry.seq);
  if (listed_.size() == listed) return;
  sum_ -= summand(entry.origin, before);
  if (!newest_.empty()) {
    TimeUs& newest = newest_[NodeId(node_of(entry.origin))];
    newest = std::max(newest, entry.ts);
  }
  if (listed_.size() > kListedOrigins) fold(log, entry.ts);
}

void FoldedCursor::fold(const ChannelLog& log, TimeUs before_ts) {
  if (newest_.empty()) {
    for (const auto& [origin, origin_log] : log.origins) {
      TimeUs& newest = newest_[NodeId(node_of(origin))];
      newest = std::max(newest, origin_log.ts());
    }
  }
  Cursor::Map kept;
  std::vector<const OriginLog*> ended;
  for (const auto& [origin, seq] : listed_.seqs()) {
    const OriginLog* const origin_log = log.find(origin);
    const auto newest = newest_.find(node_of(origin));
    if (origin_log != nullptr && origin_log->appended() == seq && newest != newest_.end() &&
        origin_log->ts() < std::min(before_ts, newest->second)) {
      ended.push_back(origin_log);
    } else {
      kept.emplace_back(origin, seq);
    }
  }
  const auto is_newer = [](const OriginLog* a, const OriginLog* b) { return a->ts() > b->ts(); };
  std::stable_sort(ended.begin(), ended.end(), is_newer);
  for (const OriginLog* const origin_log : ended) {
    if (kept.size() < kListedOrigins) {
      kept.emplace_back(origin_log->origin(), origin_log->appended());
    } else {
      sum_ += summand(origin_log->origin(), origin_log->appended());
      upto_ = std::max({upto_, origin_log->ts(), TimeUs{1}});
    }
  }
  const CursorLabel label = listed_.label();
  listed_ = Cursor(std::move(kept));
  listed_.set_label(label);
}

Cursor FoldedCursor::id() const {
  Cursor id = listed_;
  if (upto_ == 0) return id;
  id.set(kFoldedSum, (sum_ & kSumMask) + 1);
  id.set(kFoldedUpto, upto_);
  return id;
}

std::optional<Cursor> unfolded(const ChannelLog& log, const Cursor& id) {
  const TimeUs upto = id.at(kFoldedUpto);
  std::uint64_t missing = id.at(kFoldedSum) - 1;
  Cursor::Map seqs;
  for (const auto& entry : id.seqs()) {
    if (entry.first != kFoldedSum && entry.first != kFoldedUpto) seqs.push_back(entry);
  }
  for (const auto& [origin, origin_log] : log.origins) {
    if (origin_log.appended() == 0 || origin_log.ts() > upto || id.at(origin) != 0) continue;
    seqs.emplace_back(origin, origin_log.appended());
    missing -= summand(origin, origin_log.appended());
  }
  Cursor cursor(std::move(seqs));
  if ((missing & kSumMask) == 0) return cursor;
  // One origin may have had fewer strokes, or none, when the id was made.
  for (const auto& [origin, origin_log] : log.origins) {
    if (id.at(origin) != 0) continue;
    const std::uint64_t origin_hash = channel_hash(origin);
    const std::uint64_t wanted = missing + head_hash(origin_hash, cursor.at(origin), 0);
    const Seq head = origin_log.appended();
    for (Seq late = 0; late <= std::min(head, kLateStrokesMax); ++late) {
      const Seq seq = late == kLateStrokesMax ? 0 : head - late;
      if (((wanted - head_hash(origin_hash, seq, 0)) & kSumMask) != 0) continue;
      cursor.set(origin, seq);
      return cursor;
    }
  }
  return std::nullopt;
}

}  // namespace inkmesh::core
