#include "model/hidden_strokes.h"

#include <algorithm>

#include "base/reserved_names.h"
#include "model/removal_marks.h"

namespace inkmesh::core {

void HiddenStrokes::add(const Stroke& entry) {
  if (entry.removes == nullptr) return;
  if (const std::string* const shape = replacement_mark_of(entry))
    versions_[*shape].push_back(PaintingPlace::of(entry));
  for (const auto& [name, ranges] : entry.removes->entries()) {
    if (is_replacement_mark(name) || !forgotten_epoch(name).empty()) continue;
    Ranges& known = removed_[name];
    for (NumberRange range : ranges) {
      auto next = known.lower_bound(range.first - 1);
      for (; next != known.end() && next->second <= range.last + 1; next = known.erase(next))
        range = {std::min(range.first, next->second), std::max(range.last, next->first)};
      known.emplace_hint(next, range.last, range.first);
    }
  }
}

bool HiddenStrokes::is_removed(const Origin& origin, Seq seq) const {
  const auto known = removed_.find(origin);
  if (known == removed_.end()) return false;
  const auto range = known->second.lower_bound(seq);
  return range != known->second.end() && range->second <= seq;
}

bool HiddenStrokes::has(const Stroke& stroke, const Duplicates& duplicates) const {
  if (is_removed(stroke.origin, stroke.seq)) return true;
  if (versions_.empty()) return false;
  const auto versions = versions_.find(shape_of(stroke));
  if (versions == versions_.end()) return false;
  const PaintingPlace place = PaintingPlace::of(stroke);
  return std::any_of(versions->second.begin(), versions->second.end(), [&](const PaintingPlace& other) {
    return place < other && !is_removed(other.origin, other.seq) && !duplicates.has_earlier_copy(other);
  });
}

}  // namespace inkmesh::core
