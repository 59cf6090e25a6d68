#include "inkmesh/range_set.h"

#include <algorithm>

#include "base/varint.h"
#include "inkmesh/types.h"

namespace inkmesh {
namespace {

using Ranges = RangeSet::Ranges;

constexpr std::size_t kNameBytesMax = 255;

template <typename Entries>
auto place_of(Entries& entries, std::string_view name) {
  return std::lower_bound(entries.begin(), entries.end(), name,
                          [](const auto& entry, std::string_view key) { return entry.first < key; });
}

/// Appends a range that begins at or past the begin of the last one.
void append(Ranges& ranges, const NumberRange& range) {
  if (!ranges.empty() && range.first <= ranges.back().last + 1) {
    ranges.back().last = std::max(ranges.back().last, range.last);
  } else {
    ranges.push_back(range);
  }
}

/// Adds the name if it is new. Only then is a text parsed.
template <typename Name>
Ranges& ranges_under(RangeSet::Entries& entries, const Name& name) {
  auto entry = place_of(entries, name);
  if (entry == entries.end() || entry->first != name) entry = entries.emplace(entry, name, Ranges());
  return entry->second;
}

/// The ranges that touch the new one become one with it.
void insert(Ranges& ranges, NumberRange range) {
  const auto begin =
      std::lower_bound(ranges.begin(), ranges.end(), range.first,
                       [](const NumberRange& each, std::uint64_t first) { return each.last + 1 < first; });
  auto end = begin;
  for (; end != ranges.end() && end->first <= range.last + 1; ++end)
    range = {std::min(range.first, end->first), std::max(range.last, end->last)};
  if (begin == end) {
    ranges.insert(begin, range);
  } else {
    *begin = range;
    ranges.erase(begin + 1, end);
  }
}

/// Removes a number from the begin of `bytes`. Nothing if there is none up to kNumberMax.
std::optional<std::uint64_t> take_varint(std::string_view& bytes) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; !bytes.empty() && shift < 56; shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    number |= std::uint64_t{byte & 0x7FU} << shift;
    if ((byte & 0x80U) != 0) continue;
    const bool is_shortest = byte != 0 || shift == 0;
    return is_shortest && number <= kNumberMax ? std::optional(number) : std::nullopt;
  }
  return std::nullopt;
}

}  // namespace

RangeSet::RangeSet(Entries entries) {
  std::sort(entries.begin(), entries.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  for (auto& [name, ranges] : entries) {
    if (ranges.empty()) continue;
    if (entries_.empty() || entries_.back().first != name) {
      entries_.emplace_back(std::move(name), std::move(ranges));
    } else {
      Ranges& all = entries_.back().second;
      all.insert(all.end(), ranges.begin(), ranges.end());
    }
  }
  const auto by_first = [](const NumberRange& a, const NumberRange& b) { return a.first < b.first; };
  for (auto& [name, ranges] : entries_) {
    std::sort(ranges.begin(), ranges.end(), by_first);
    Ranges joined;
    for (const NumberRange& range : ranges)
      append(joined, range);
    ranges = std::move(joined);
  }
}

void RangeSet::add(std::string_view name, NumberRange range) {
  insert(ranges_under(entries_, name), range);
}

void RangeSet::add(const RangeSet& other) {
  for (const auto& [key, ranges] : other.entries_) {
    Ranges& own = ranges_under(entries_, key);
    for (const NumberRange& range : ranges)
      insert(own, range);
  }
}

const Ranges& RangeSet::of(std::string_view name) const {
  static const Ranges none;
  const auto entry = place_of(entries_, name);
  return entry == entries_.end() || entry->first != name ? none : entry->second;
}

RangeSet RangeSet::without(const RangeSet& other) const {
  RangeSet left;
  for (const auto& [name, ranges] : entries_) {
    const Ranges& cuts = other.of(name);
    // Each new removal is compared with all earlier ones.
    auto cut = std::partition_point(
        cuts.begin(), cuts.end(), [first = ranges.front().first](const NumberRange& one) { return one.last < first; });
    Ranges rest;
    for (NumberRange range : ranges) {
      for (; cut != cuts.end() && cut->first <= range.last; ++cut) {
        if (cut->first > range.first) rest.push_back({range.first, cut->first - 1});
        range.first = std::max(range.first, cut->last + 1);
        if (cut->last > range.last) break;  // it may cut the next range too
      }
      if (range.first <= range.last) rest.push_back(range);
    }
    if (!rest.empty()) left.entries_.emplace_back(name, std::move(rest));
  }
  return left;
}

bool RangeSet::has(std::string_view name, std::uint64_t number) const {
  return has(of(name), number);
}

bool RangeSet::has(const Ranges& ranges, std::uint64_t number) {
  const auto range = std::lower_bound(ranges.begin(), ranges.end(), number,
                                      [](const NumberRange& each, std::uint64_t key) { return each.last < key; });
  return range != ranges.end() && range->first <= number;
}

std::size_t RangeSet::size() const {
  std::size_t size = 0;
  for (const auto& [name, ranges] : entries_)
    size += ranges.size();
  return size;
}

std::size_t RangeSet::memory_bytes() const {
  return entries_.size() * (sizeof(std::string) + sizeof(Ranges) + kOriginBytesMax) + size() * sizeof(NumberRange);
}

std::string RangeSet::to_bytes() const {
  std::string out;
  for (const auto& [name, ranges] : entries_) {
    out.push_back(static_cast<char>(name.size()));
    out.append(name);
    put_varint(out, ranges.size());
    std::uint64_t before = 0;
    for (const NumberRange& range : ranges) {
      put_varint(out, range.first - before);
      put_varint(out, range.last - range.first);
      before = range.last;
    }
  }
  return out;
}

std::optional<RangeSet> RangeSet::from_bytes(std::string_view bytes) {
  RangeSet set;
  while (!bytes.empty()) {
    const std::size_t name_bytes = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    if (name_bytes == 0 || name_bytes > std::min(bytes.size(), kNameBytesMax)) return std::nullopt;
    const std::string_view name = bytes.substr(0, name_bytes);
    bytes.remove_prefix(name_bytes);
    if (!set.entries_.empty() && name <= set.entries_.back().first) return std::nullopt;
    const auto count = take_varint(bytes);
    // Each range has at least two bytes.
    if (!count || *count == 0 || *count > bytes.size() / 2) return std::nullopt;
    Ranges ranges;
    ranges.reserve(static_cast<std::size_t>(*count));
    std::uint64_t before = 0;
    for (std::uint64_t i = 0; i < *count; ++i) {
      const auto step = take_varint(bytes);
      const auto more = step ? take_varint(bytes) : std::nullopt;
      const std::uint64_t step_min = i == 0 ? 1 : 2;
      if (!more || *step < step_min || before + *step + *more > kNumberMax) return std::nullopt;
      ranges.push_back({before + *step, before + *step + *more});
      before = ranges.back().last;
    }
    set.entries_.emplace_back(name, std::move(ranges));
  }
  return set;
}

}  // namespace inkmesh
