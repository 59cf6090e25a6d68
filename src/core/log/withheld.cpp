#include "core/log/withheld.h"

#include <map>
#include <string_view>
#include <utility>

#include "base/reserved_names.h"
#include "core/log/channel_log.h"
#include "model/gaps.h"
#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

/// The memory of a channel's set: about 4000 ranges until the next compaction, and 1000 after it.
constexpr std::size_t kWithheldBytesMax = std::size_t{64} << 10;
constexpr std::size_t kTrimmedBytesMax = std::size_t{16} << 10;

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
  if (!fits(by_epoch_, kWithheldBytesMax, log)) trim(log);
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
  if (empty()) return;
  std::map<std::string_view, Seq> first_recent;
  for (const auto& [epoch, ranges] : by_epoch_.entries())
    first_recent.emplace(epoch, 0);
  for (const auto& [origin, origin_log] : log.origins) {
    const auto named = first_recent.find(epoch_of(origin));
    if (named != first_recent.end() && named->second == 0) named->second = origin_log.first_recent();
  }
  RangeSet kept;
  for (const auto& [epoch, ranges] : by_epoch_.entries()) {
    const Seq first = first_recent[epoch];
    for (const NumberRange& range : ranges) {
      if (range.last >= first) kept.add(epoch, range);
    }
  }
  // Only removals of strokes that do not exist take that much.
  by_epoch_ = fits(kept, kTrimmedBytesMax, log) ? std::move(kept) : RangeSet();
}

bool Withheld::has(const Stroke& stroke) const {
  return !empty() && stroke.gap == nullptr && by_epoch_.has(epoch_of(stroke.origin), stroke.seq);
}

StrokePtr Withheld::for_client(const StrokePtr& stroke) const {
  const RangeSet& orphans = duplicates.orphans();
  const bool is_orphan = (!orphans.empty() && stroke->gap == nullptr && orphans.has(stroke->origin, stroke->seq)) ||
                         duplicates.open().has(*stroke);
  return is_orphan || has(*stroke) ? part_of_gap(*stroke, stroke->seq, stroke->seq, stroke->removes) : stroke;
}

}  // namespace inkmesh::core
