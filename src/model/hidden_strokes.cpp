#include "model/hidden_strokes.h"

#include <algorithm>
#include <charconv>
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

/// The op in `OP-HASH~replaced`, and the rest. The op is 0 in a name that does not begin with a number.
std::pair<Op, std::string_view> op_and_client(std::string_view shape) {
  Op op = 0;
  const char* const end = std::from_chars(shape.data(), shape.data() + shape.size(), op).ptr;
  return {op, shape.substr(static_cast<std::size_t>(end - shape.data()))};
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
    if (name.kind() != KeyKind::origin) continue;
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
  const bool is_later = replacement_mark_of(entry) != nullptr;
  if (entry.data.empty() || !(is_later || has_had_any_) || removed.has(entry.origin, entry.seq)) return;
  has_had_any_ = true;
  const std::string shape = shape_of(entry);
  if (!is_later) note_first(entry, shape);
  if (!is_later && versions_.count(shape) == 0) return;
  std::vector<PaintingPlace>& places = versions_[shape];
  const auto is_same = [&entry](const PaintingPlace& place) {
    return place.seq == entry.seq && place.origin == entry.origin;
  };
  if (std::any_of(places.begin(), places.end(), is_same)) return;
  // From the time of a known version on, the first one is not missed.
  const auto is_older = [&entry](const PaintingPlace& place) { return place.ts <= entry.ts; };
  if (is_later && std::none_of(places.begin(), places.end(), is_older) && may_have_first(shape, entry.ts))
    missed_ts_ = std::min(missed_ts_, entry.ts);
  erase_removed(places, removed);
  places.push_back(PaintingPlace::of(entry));
}

void ShapeVersions::note_first(const Stroke& entry, std::string_view shape) {
  const std::string_view client = op_and_client(shape).second;
  auto known = firsts_.find(client);
  if (known == firsts_.end() && firsts_.size() < kClientsMax) known = firsts_.emplace(client, FirstVersions()).first;
  FirstVersions& firsts = known == firsts_.end() ? further_firsts_ : known->second;
  firsts = {std::min(firsts.lowest_op, entry.op), std::max(firsts.latest_ts, entry.ts)};
}

/// A client's ops usually rise, so its strokes after a later version have higher ops than that shape.
bool ShapeVersions::may_have_first(std::string_view shape, TimeUs since) const {
  const auto [op, client] = op_and_client(shape);
  const auto known = firsts_.find(client);
  const FirstVersions& firsts = known == firsts_.end() ? further_firsts_ : known->second;
  return firsts.lowest_op <= op && firsts.latest_ts >= since;
}

void ShapeVersions::start_over() {
  firsts_.clear();
  further_firsts_ = {};
  missed_ts_ = kNumberMax;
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
