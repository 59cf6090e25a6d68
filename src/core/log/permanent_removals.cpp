#include "core/log/permanent_removals.h"

#include <algorithm>
#include <utility>

#include "core/log/channel.h"
#include "model/removal_marks.h"
#include "model/shapes.h"

namespace inkmesh::core {

void PermanentRemovals::add(const ChannelLog& log, const RangeSet& removes) {
  constexpr std::size_t large_bytes = std::size_t{64} << 10;  // about 4,000 ranges
  by_epoch_.add(by_epoch(removes, KeyKind::permanent));
  if (by_epoch_.memory_bytes() > std::max(large_bytes, 2 * trimmed_bytes_)) trim(log);
}

void PermanentRemovals::add_stored(const ChannelLog& log, const RangeSet& forgotten) {
  has_stored = !forgotten.empty();
  has_expunged = has_expunged || removes_for_good(forgotten, kExpunged);
  add(log, forgotten);
  trim(log);
}

void PermanentRemovals::trim(const ChannelLog& log) {
  if (by_epoch_.empty()) return;
  RangeSet::Entries only_stored;
  for (const auto& [origin, origin_log] : log.origins) {
    if (const Seq last = origin_log.first_recent() - 1; last != 0)
      only_stored.emplace_back(epoch_of(origin), RangeSet::Ranges{{1, last}});
  }
  by_epoch_ = by_epoch_.without(RangeSet(std::move(only_stored)));
  trimmed_bytes_ = by_epoch_.memory_bytes();
}

bool PermanentRemovals::has(const Stroke& stroke) const {
  return !by_epoch_.empty() && stroke.gap == nullptr && by_epoch_.has(epoch_of(stroke.origin), stroke.seq);
}

bool PermanentRemovals::add_finished(const RangeSet& removes) {
  const RangeSet added = of_kind(removes, KeyKind::finished).without(finished_);
  finished_.add(added);
  return !added.empty();
}

bool PermanentRemovals::is_of_finished_shape(const Stroke& stroke) const {
  return !finished_.empty() && !stroke.data.empty() && is_finished(finished_, shape_of(stroke));
}

}  // namespace inkmesh::core
