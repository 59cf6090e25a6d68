#include "model/hidden_strokes.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "model/removal_marks.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {
namespace {

void erase_removed(std::vector<PaintingPlace>& places, const RangeSet& removed) {
  const auto is_removed = [&removed](const PaintingPlace& place) { return removed.has(place.origin, place.seq); };
  places.erase(std::remove_if(places.begin(), places.end(), is_removed), places.end());
}

}  // namespace

RangeSet covered_by(const RangeSet& strokes, const Cursor& cursor) {
  RangeSet::Entries covered;
  for (const auto& [origin, ranges] : strokes.entries())
    covered.emplace_back(origin, split_ranges(ranges, cursor.at(origin)).first);
  return RangeSet(std::move(covered));
}

// ---- removed strokes ------------------------------------------------------------------------------------------------

RangeSet& RemovedSet::unshared() {
  if (strokes_.use_count() > 1) strokes_ = std::make_shared<RangeSet>(*strokes_);
  return *strokes_;
}

void RemovedSet::add(const Stroke& entry) {
  if (entry.removes == nullptr) return;
  RangeSet& strokes = unshared();
  if (entry.gap == nullptr && entry.data.empty()) strokes.add(entry.origin, {entry.seq, entry.seq});
  for (const auto& [name, ranges] : entry.removes->entries()) {
    if (key_of(name).kind != RemovalKey::Kind::origin) continue;
    for (const NumberRange& range : ranges)
      strokes.add(name, range);
    add_removal(removals_[name][entry.origin], ranges.back().last, {entry.seq, entry.ts});
  }
}

void RemovedSet::add(const RemovedSet& other) {
  unshared().add(other.strokes());
  for (const auto& [name, by_origin] : other.removals_) {
    for (const auto& [origin, removals] : by_origin) {
      Removals& known = removals_[name][origin];
      for (const auto& [last, removal] : removals)
        add_removal(known, last, removal);
    }
  }
}

/// Two removals are joined into one with the earlier place and the higher number, which can only make a reader start earlier.
void RemovedSet::add_removal(Removals& removals, Seq last, Removal removal) {
  const auto join = [](Removal& kept, const Removal& other) { kept = other.seq < kept.seq ? other : kept; };
  join(removals.try_emplace(last, removal).first->second, removal);
  if (removals.size() <= kRemovalsMax) return;
  auto next = removals.begin();
  for (std::size_t pairs = kRemovalsMax / 4; pairs > 0; --pairs, ++next) {
    join(std::next(next)->second, next->second);
    next = removals.erase(next);
  }
}

void RemovedSet::forget(const RangeSet& strokes) {
  strokes_ = std::make_shared<RangeSet>(strokes_->without(strokes));
  for (auto named = removals_.begin(); named != removals_.end();) {
    const RangeSet::Ranges& left = strokes_->of(named->first);
    auto& by_origin = named->second;
    for (auto next = by_origin.begin(); next != by_origin.end();) {
      Removals& removals = next->second;
      removals.erase(removals.begin(), left.empty() ? removals.end() : removals.lower_bound(left.front().first));
      next = removals.empty() ? by_origin.erase(next) : std::next(next);
    }
    named = by_origin.empty() ? removals_.erase(named) : std::next(named);
  }
}

std::optional<PaintingPlace> RemovedSet::include_removals(Cursor& start, const Cursor& heads,
                                                          const PaintingPlace& passed, TimeUs recent) const {
  std::optional<PaintingPlace> earliest;
  // Numbers that the reader gets, and whose removals have yet to be checked.
  std::vector<std::pair<std::string_view, NumberRange>> unchecked;
  for (const auto& [name, by_origin] : removals_)
    unchecked.push_back({name, {start.at(name) + 1, kNumberMax}});
  while (!unchecked.empty()) {
    const auto [name, seqs] = unchecked.back();
    unchecked.pop_back();
    for (const auto& [origin, removals] : removals_.find(name)->second) {
      for (auto next = removals.lower_bound(seqs.first); next != removals.end() && next->first <= seqs.last; ++next) {
        const auto [seq, ts] = next->second;
        const Seq skipped = start.at(origin);
        if (seq > skipped || (next->first > heads.at(name) && ts < recent)) continue;
        if (const PaintingPlace place{ts, origin, seq}; place < passed) {
          earliest = std::min(earliest.value_or(place), place);
          continue;
        }
        start.set(origin, seq - 1);
        if (removals_.count(origin) != 0) unchecked.push_back({origin, {seq, skipped}});
      }
    }
  }
  return earliest;
}

// ---- versions -------------------------------------------------------------------------------------------------------

void ShapeVersions::add(const Stroke& entry, const RangeSet& removed) {
  const std::string* const shape = replacement_mark_of(entry);
  if (shape == nullptr || removed.has(entry.origin, entry.seq)) return;
  std::vector<PaintingPlace>& places = versions_[*shape];
  erase_removed(places, removed);
  places.push_back(PaintingPlace::of(entry));
}

void ShapeVersions::forget(const RangeSet& removed) {
  for (auto next = versions_.begin(); next != versions_.end();) {
    erase_removed(next->second, removed);
    next = next->second.empty() ? versions_.erase(next) : std::next(next);
  }
}

bool ShapeVersions::hide(const Stroke& stroke, const RangeSet& removed, const Duplicates& duplicates,
                         const Cursor* heads) const {
  const auto versions = versions_.empty() ? versions_.end() : versions_.find(shape_of(stroke));
  if (versions == versions_.end()) return false;
  const PaintingPlace place = PaintingPlace::of(stroke);
  return std::any_of(versions->second.begin(), versions->second.end(), [&](const PaintingPlace& other) {
    return place < other && (heads == nullptr || other.seq <= heads->at(other.origin)) &&
           !removed.has(other.origin, other.seq) && !duplicates.has_earlier_copy(other);
  });
}

}  // namespace inkmesh::core
