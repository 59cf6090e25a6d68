#include "core/log/withheld.h"

#include <map>
#include <string_view>
#include <utility>

#include "base/reserved_names.h"
#include "core/log/channel_log.h"
#include "model/gaps.h"
#include "model/removal_marks.h"
#include "model/shapes.h"

namespace inkmesh::core {
namespace {

/// About 4,000 ranges.
constexpr std::size_t kLargeBytes = std::size_t{64} << 10;
/// About 1,000 ranges of strokes that have not arrived. Only for ordinary removals, which can name strokes that do not exist.
constexpr std::size_t kAwaitedBytesMax = std::size_t{16} << 10;

/// Besides, the set may have one range of each origin, as it has after the drawing was cleared.
bool fits(const RangeSet& set, std::size_t bytes_max, const ChannelLog& log) {
  constexpr std::size_t origin_bytes = 128;
  return set.memory_bytes() <= bytes_max + log.origins.size() * origin_bytes;
}

}  // namespace

void Withheld::add(const ChannelLog& log, const RangeSet& removes) {
  for (const auto& [name, ranges] : removes.entries()) {
    std::string_view epoch = forgotten_epoch(name);
    if (epoch.empty() && has_no_history && !is_replacement_mark(name)) epoch = epoch_of(name);
    if (epoch.empty()) continue;
    for (const NumberRange& range : ranges)
      by_epoch_.add(epoch, range);
  }
  // The store withholds only strokes that were removed permanently.
  if (is_large() && by_epoch_.memory_bytes() > 2 * shrunk_bytes_) shrink(log, has_no_history);
}

bool Withheld::is_large() const {
  return by_epoch_.memory_bytes() > kLargeBytes;
}

void Withheld::add_stored(const ChannelLog& log, const RangeSet& forgotten) {
  lacks_stored = false;
  has_expunged = has_expunged || removes_for_good(forgotten, kExpunged);
  Withheld stored;
  stored.add(log, forgotten);
  stored.trim(log);
  by_epoch_.add(stored.by_epoch_);
}

void Withheld::trim(const ChannelLog& log) {
  if (!empty()) shrink(log, false);
}

void Withheld::shrink(const ChannelLog& log, bool keeps_stored) {
  std::map<std::string_view, const OriginLog*> origins;
  for (const auto& [origin, origin_log] : log.origins)
    origins.emplace(epoch_of(origin), &origin_log);
  RangeSet kept;
  RangeSet awaited;
  for (const auto& [epoch, ranges] : by_epoch_.entries()) {
    const auto origin = origins.find(epoch);
    const Seq first = origin == origins.end() || keeps_stored ? 0 : origin->second->first_recent();
    const Seq head = origin == origins.end() ? 0 : origin->second->appended();
    for (const NumberRange& range : ranges) {
      if (range.last >= first) (range.first <= head ? kept : awaited).add(epoch, range);
    }
  }
  if (!has_no_history || fits(awaited, kAwaitedBytesMax, log)) kept.add(awaited);
  by_epoch_ = std::move(kept);
  shrunk_bytes_ = by_epoch_.memory_bytes();
}

bool Withheld::add_finished(const RangeSet& removes) {
  const RangeSet added = finished_in(removes).without(finished_);
  for (const auto& [name, ranges] : added.entries()) {
    for (const NumberRange& range : ranges)
      finished_.add(name, range);
  }
  return !added.empty();
}

bool Withheld::is_of_finished_shape(const Stroke& stroke) const {
  return !finished_.empty() && !stroke.data.empty() && is_finished(finished_, shape_of(stroke));
}

bool Withheld::has(const Stroke& stroke) const {
  return !empty() && stroke.gap == nullptr && by_epoch_.has(epoch_of(stroke.origin), stroke.seq);
}

StrokePtr Withheld::for_client(const StrokePtr& stroke) const {
  const RangeSet& orphans = duplicates.orphans();
  const bool is_orphan = (!orphans.empty() && stroke->gap == nullptr && orphans.has(stroke->origin, stroke->seq)) ||
                         duplicates.open().has(*stroke) || is_of_finished_shape(*stroke);
  return is_orphan || has(*stroke) ? part_of_gap(*stroke, stroke->seq, stroke->seq, stroke->removes) : stroke;
}

}  // namespace inkmesh::core
