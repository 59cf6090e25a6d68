#include "model/unproven_removals.h"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <system_error>

#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kOpenRangesMax = 256;
/// Twice the most by which a node takes a peer's clock to be ahead. Equals UNPROVEN_LEAD_US in web/packages/client/drawing.js.
constexpr TimeUs kUnprovenLeadUs = 120'000'000;

std::optional<std::uint64_t> decimal_of(std::string_view digits) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), number);
  return error == std::errc() && end == digits.data() + digits.size() ? std::optional(number) : std::nullopt;
}

/// Nothing for all other names.
std::optional<RemovalTarget> unproven_target(std::string_view name) {
  const RemovalKey key = key_of(name);
  return key.kind == RemovalKey::Kind::unproven ? std::optional(key) : std::nullopt;
}

}  // namespace

std::optional<RemovalTarget> target_of(std::string_view name) {
  const RemovalKey key = key_of(name);
  return can_be_epoch(key.epoch) ? std::optional(key) : std::nullopt;
}

std::string unproven_name(const RemovalTarget& target, TimeUs latest) {
  std::string name = std::string(target.epoch) + '-' + std::to_string(latest);
  if (!target.mark.empty()) name += target.mark[1];
  return name.append(kUnproven);
}

TimeUs latest_unproven(const RangeSet& removes, std::optional<std::string_view> mark) {
  TimeUs latest = 0;
  for (const auto& [name, ranges] : removes.entries()) {
    const auto target = unproven_target(name);
    if (target && target->mark == mark.value_or(target->mark)) latest = std::max(latest, *target->latest);
  }
  return latest;
}

std::shared_ptr<const RangeSet> credible_removes(const Stroke& stroke) {
  const TimeUs latest_max = stroke.ts + kUnprovenLeadUs;
  if (stroke.removes == nullptr || latest_unproven(*stroke.removes) <= latest_max) return stroke.removes;
  RangeSet::Entries credible;
  for (const auto& entry : stroke.removes->entries()) {
    const auto target = unproven_target(entry.first);
    if (!target || *target->latest <= latest_max) credible.push_back(entry);
  }
  return std::make_shared<const RangeSet>(std::move(credible));
}

void add_original_hash(RangeSet& removes, std::uint64_t hash) {
  if (!original_hash(removes)) removes.add(std::to_string(hash).append(kOriginal), {1, 1});
}

std::optional<std::uint64_t> original_hash(const RangeSet& removes) {
  for (const auto& [name, ranges] : removes.entries()) {
    if (key_of(name).kind != RemovalKey::Kind::original) continue;
    if (const auto hash = decimal_of(node_of(name))) return hash;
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
  for (const auto& [name, ranges] : removes.entries()) {
    if (const auto target = unproven_target(name)) add(*target, ranges);
  }
}

void OpenRanges::add(const RemovalTarget& target, const RangeSet::Ranges& ranges) {
  const TimeUs latest = target.latest.value_or(0);
  for (const NumberRange& seqs : ranges) {
    until_ = std::max(until_, latest);
    if (ranges_.size() < kOpenRangesMax) ranges_.push_back({Epoch(target.epoch), latest, seqs});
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
  std::map<std::string_view, const Origin*> by_epoch;
  for (auto& [origin, of_origin] : origins_) {
    by_epoch.emplace(epoch_of(origin), &origin);
    std::sort(of_origin.strokes.begin(), of_origin.strokes.end());
  }
  RangeSet::Entries named;
  for (const auto& [name, ranges] : removed.entries()) {
    const auto target = unproven_target(name);
    if (!target) continue;
    const auto origin = by_epoch.find(target->epoch);
    const OfOrigin none;
    const auto& [strokes, last] = origin == by_epoch.end() ? none : origins_.at(*origin->second);
    if (last.first <= *target->latest) found.open.add(*target, split_ranges(ranges, last.second).second);
    const auto later = std::upper_bound(strokes.begin(), strokes.end(), Position(*target->latest, kNumberMax));
    if (later == strokes.begin()) continue;
    const RangeSet::Ranges in_time = split_ranges(ranges, std::prev(later)->second).first;
    named.emplace_back(*origin->second, in_time);
    if (!target->mark.empty()) named.emplace_back(marked_name(*origin->second, target->mark), in_time);
  }
  found.removes = RangeSet(std::move(named)).without(removed);
  return found;
}

}  // namespace inkmesh::core
