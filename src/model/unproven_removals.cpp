#include "model/unproven_removals.h"

#include <algorithm>
#include <iterator>

#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kOpenRangesMax = 256;
/// Twice the most by which a node takes a peer's clock to be ahead. Equals UNPROVEN_LEAD_US in web/packages/client/drawing.js.
constexpr TimeUs kUnprovenLeadUs = 120'000'000;

}  // namespace

TimeUs latest_unproven(const RangeSet& removes, std::optional<Mark> mark) {
  TimeUs latest = 0;
  for (const auto& [key, ranges] : removes.entries()) {
    if (key.mark() == mark.value_or(key.mark())) latest = std::max(latest, key.latest().value_or(0));
  }
  return latest;
}

std::shared_ptr<const RangeSet> credible_removes(const Stroke& stroke) {
  const TimeUs latest_max = stroke.ts + kUnprovenLeadUs;
  if (stroke.removes == nullptr || latest_unproven(*stroke.removes) <= latest_max) return stroke.removes;
  return std::make_shared<const RangeSet>(
      stroke.removes->only([latest_max](const RangeKey& key) { return key.latest().value_or(0) <= latest_max; }));
}

void add_original_hash(RangeSet& removes, std::uint64_t hash) {
  if (!original_hash(removes)) removes.add(RangeKey::original(hash), {1, 1});
}

std::optional<std::uint64_t> original_hash(const RangeSet& removes) {
  for (const auto& [key, ranges] : removes.entries()) {
    if (key.hash()) return key.hash();
  }
  return std::nullopt;
}

std::pair<RangeSet::Ranges, RangeSet::Ranges> split_ranges(const RangeSet::Ranges& ranges, Seq last) {
  std::pair<RangeSet::Ranges, RangeSet::Ranges> parts;
  for (const NumberRange& range : ranges) {
    if (range.first <= last) parts.first.push_back({range.first, std::min(range.last, last)});
    if (range.last > last) parts.second.push_back({std::max(range.first, last + 1), range.last});
  }
  return parts;
}

void OpenRanges::add(const RangeSet& removes) {
  for (const auto& [key, ranges] : removes.entries()) {
    if (key.latest()) add(key, ranges);
  }
}

void OpenRanges::add(const RangeKey& key, const RangeSet::Ranges& ranges) {
  const TimeUs latest = key.latest().value_or(0);
  for (const NumberRange& seqs : ranges) {
    until_ = std::max(until_, latest);
    if (ranges_.size() < kOpenRangesMax) ranges_.push_back({Epoch(key.epoch()), latest, seqs});
  }
}

bool OpenRanges::has(const Stroke& stroke) const {
  if (stroke.ts > until_ || stroke.data.empty()) return false;
  return std::any_of(ranges_.begin(), ranges_.end(), [&stroke](const Open& open) {
    return stroke.ts <= open.latest && open.seqs.first <= stroke.seq && stroke.seq <= open.seqs.last &&
           open.epoch == epoch_of(stroke.origin);
  });
}

void UnprovenFinder::add(const Stroke& entry) {
  OfOrigin& of_origin = origins_[entry.origin];
  of_origin.last = std::max(of_origin.last, Position(entry.ts, entry.seq));
  if (!entry.data.empty()) of_origin.strokes.emplace_back(entry.ts, entry.seq);
}

UnprovenFinder::Found UnprovenFinder::finish(const RangeSet& removed) {
  Found found;
  if (latest_unproven(removed) == 0) return found;
  std::map<std::string_view, const Origin*> origin_of;
  for (auto& [origin, of_origin] : origins_) {
    origin_of.emplace(epoch_of(origin), &origin);
    std::sort(of_origin.strokes.begin(), of_origin.strokes.end());
  }
  RangeSet::Entries named;
  for (const auto& [key, ranges] : removed.entries()) {
    const std::optional<TimeUs> latest = key.latest();
    if (!latest) continue;
    const auto origin = origin_of.find(key.epoch());
    const OfOrigin none;
    const auto& [strokes, last] = origin == origin_of.end() ? none : origins_.at(*origin->second);
    if (last.first <= *latest) found.open.add(key, split_ranges(ranges, last.second).second);
    const auto later = std::upper_bound(strokes.begin(), strokes.end(), Position(*latest, kNumberMax));
    if (later == strokes.begin()) continue;
    const RangeSet::Ranges in_time = split_ranges(ranges, std::prev(later)->second).first;
    named.emplace_back(*origin->second, in_time);
    if (key.mark() != Mark::none) named.emplace_back(RangeKey::permanent(key.epoch(), key.mark()), in_time);
  }
  found.removes = RangeSet(std::move(named)).without(removed);
  return found;
}

}  // namespace inkmesh::core
