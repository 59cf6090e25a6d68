// Replaces the removed strokes of an origin by gaps. docs/internals/storage_format.md describes the stored records.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

/// The running hash after a lost stroke: it would need the stroke's content. The hashes after it are unknown as well, until the node
/// learns one from a peer (core/sync/running_hashes.h).
constexpr std::uint64_t kUnknownHash = UINT64_MAX;

/// The gap in place of one stroke that is damaged at this node, and of which no node has a copy. `ts`: of the stroke before it.
StrokePtr lost_gap(const Channel& channel, const Origin& origin, Seq seq, TimeUs ts);
/// True for the result of lost_gap(). Every other gap has removals, ops or a running hash.
bool is_lost(const Stroke& stroke);

/// True if `entry`, which a log has under the stroke's number, is a gap that has replaced this very stroke. After a fork it may have
/// replaced another one.
bool is_gap_of(const Stroke& entry, const Stroke& stroke);

/// The same strokes without those that `removed` names and without those that have no data: consecutive ones become one gap,
/// which keeps their `removes` and their ops. Gaps that touch are joined while they are small. What does not change is the
/// same object in the result. Gaps of lost strokes do not change: such a stroke may return from a backup.
///
/// `strokes`: consecutive ones of one origin. `running_hash`: before the first of them; afterwards that of the last one.
Strokes compacted(const Strokes& strokes, const RangeSet& removed, std::uint64_t& running_hash);

/// For readers of the history: a gap in place of a part of a gap, or of a stroke that was removed for good. `removes`: that the
/// whole one removes, or null. It is never stored.
StrokePtr part_of_gap(const Stroke& whole, Seq first, Seq last, std::shared_ptr<const RangeSet> removes);

/// Puts known strokes in place of a gap, from the number `from` on: in order, with smaller gaps between them.
/// `next(seq)`: the known stroke with the lowest number from `seq` up to the gap's last one; null: there is none.
/// `add(stroke)`: takes the next entry, or returns false. Then fill_gap() does so, too.
template <typename Next, typename Add>
bool fill_gap(const StrokePtr& gap, Seq from, const Next& next, const Add& add) {
  Seq at = std::max(from, first_seq(*gap));
  StrokePtr known = next(at);
  if (known == nullptr) return add(gap);
  // Any of the other strokes may be the removal.
  std::shared_ptr<const RangeSet> removes = gap->removes;
  for (; known != nullptr; known = at > gap->seq ? nullptr : next(at)) {
    const Seq seq = known->seq;
    if (seq > at && !add(part_of_gap(*gap, at, seq - 1, std::exchange(removes, nullptr)))) return false;
    if (!add(std::move(known))) return false;
    at = seq + 1;
  }
  return at > gap->seq || add(part_of_gap(*gap, at, gap->seq, std::move(removes)));
}

/// Finds the strokes of a channel that are past the limits of a Compact.
class Expiry {
 public:
  explicit Expiry(const Compact& limits) : limits_(limits) {}

  /// Strokes that compacted() has left: all of an origin in order, one origin after the other.
  void add(const Strokes& strokes);
  /// Sets `expired` and `oldest_ts`.
  void finish(Compacted& answer);

 private:
  struct Left {
    TimeUs ts = 0;
    Seq seq = 0;
  };

  const Compact& limits_;
  std::map<Origin, std::vector<Left>> left_;
  TimeUs oldest_ts_ = 0;
};

/// Collects the stored strokes that removals name. It takes memory for what they name together, not for each removal.
class NamedStrokes {
 public:
  /// `upto`: the stored strokes. It must outlive this object.
  explicit NamedStrokes(const Cursor& upto) : upto_(upto) {}

  void add(const Strokes& removals);
  RangeSet take() {
    return RangeSet(std::move(entries_));
  }

 private:
  static constexpr std::size_t kJoinAt = 65'536;

  void join();

  const Cursor& upto_;
  RangeSet::Entries entries_;  ///< they may overlap
  std::size_t size_ = 0;       ///< ranges in `entries_`
  std::size_t size_max_ = kJoinAt;
};

}  // namespace inkmesh::core
