#include "services/documents/history_extent.h"

#include <algorithm>

#include "model/removal_marks.h"

namespace inkmesh::node {

void HistoryExtent::add(const Stroke& entry) {
  // The removals in a gap have no time. But the merge that has replaced them has one, and it is later.
  if (entry.gap != nullptr) return missing_.add(entry.origin, {entry.gap->first, entry.seq});
  if (entry.removes != nullptr) removals_.emplace_back(entry.ts, entry.removes);
  if (entry.ts <= horizon_) expired_ts_ = std::max(expired_ts_, entry.ts);
  if (entry.ts <= at_ && !entry.data.empty()) stored_.add(entry.origin, {entry.seq, entry.seq});
}

TimeUs HistoryExtent::forgotten_ts() const {
  TimeUs forgotten = expired_ts_;
  for (const auto& [ts, removes] : removals_) {
    // An erasure may have arrived after its strokes were read.
    if (ts > forgotten && core::removes_for_good(*removes)) forgotten = ts;
  }
  return forgotten;
}

std::optional<TimeUs> HistoryExtent::since() const {
  TimeUs since = forgotten_ts();
  for (const auto& [ts, removes] : removals_) {
    if (ts > since && !(removes->without(missing_) == *removes)) since = ts;
  }
  return since == 0 ? std::nullopt : std::optional(since);
}

RangeSet HistoryExtent::live_strokes() const {
  RangeSet::Entries removed;
  for (const auto& [ts, removes] : removals_) {
    if (ts <= at_) removed.insert(removed.end(), removes->entries().begin(), removes->entries().end());
  }
  return stored_.without(RangeSet(std::move(removed)));
}

}  // namespace inkmesh::node
