// "From strokes to a drawing" of docs/reference/protocol.md, as plainly as possible, and what `last` promises in its terms.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "base/text.h"
#include "inkmesh/stroke.h"

namespace inkmesh::painting {

inline bool is_earlier(const StrokePtr& a, const StrokePtr& b) {
  return std::tie(a->ts, a->origin, a->seq) < std::tie(b->ts, b->origin, b->seq);
}

inline std::string place_of(const Stroke& stroke) {
  return stroke.origin + ":" + std::to_string(stroke.seq);
}

inline std::string shape(const Stroke& stroke) {
  if (stroke.removes != nullptr) {
    for (const auto& [key, ranges] : stroke.removes->entries()) {
      if (ends_with(key, "~replaced")) return key;
    }
  }
  std::uint64_t number = 0;
  for (const char byte : stroke.client)
    number = (131 * number + static_cast<unsigned char>(byte)) % 1'000'000'000;
  return std::to_string(stroke.op) + "-" + std::to_string(number) + "~replaced";
}

/// The strokes that a reader of these entries paints, in order.
inline Strokes drawing(const Strokes& entries) {
  RangeSet removed;
  std::map<std::pair<ClientName, Op>, Strokes> copies;
  for (const StrokePtr& entry : entries) {
    if (entry->removes != nullptr) removed.add(*entry->removes);
    if (!entry->data.empty()) copies[{entry->client, entry->op}].push_back(entry);
  }
  const auto is_removed = [&removed](const StrokePtr& copy) { return removed.has(copy->origin, copy->seq); };
  std::map<std::string, StrokePtr> shapes;
  for (const auto& [op, same] : copies) {
    if (std::any_of(same.begin(), same.end(), is_removed)) continue;
    const StrokePtr& lowest = *std::min_element(same.begin(), same.end(), is_earlier);
    StrokePtr& version = shapes[shape(*lowest)];
    if (version == nullptr || is_earlier(version, lowest)) version = lowest;
  }
  Strokes painted;
  for (const auto& [key, stroke] : shapes)
    painted.push_back(stroke);
  std::sort(painted.begin(), painted.end(), is_earlier);
  return painted;
}

/// The shapes of which a reader has got a copy, but not all copies of that stroke.
inline std::set<std::string> with_missed_copies(const Strokes& all, const Strokes& got) {
  std::set<std::pair<ClientName, Op>> ops;
  std::set<std::string> places;
  for (const StrokePtr& entry : got) {
    if (!entry->data.empty()) ops.emplace(entry->client, entry->op);
    places.insert(place_of(*entry));
  }
  std::set<std::string> shapes;
  for (const StrokePtr& entry : all) {
    if (!entry->data.empty() && ops.count({entry->client, entry->op}) != 0 && places.count(place_of(*entry)) == 0)
      shapes.insert(shape(*entry));
  }
  return shapes;
}

/// What is wrong with the entries that a reader has `got` for `last` = `count`, if a full reader gets `all`. Empty: nothing. It must
/// paint the end of the drawing, and at least `count` strokes if there are that many. A stroke whose first copy is before the start is
/// painted at its later copy.
inline std::string newest_fault(const Strokes& all, const Strokes& got, std::size_t count) {
  Strokes whole = drawing(all);
  Strokes end = drawing(got);
  if (end.size() < std::min(count, whole.size()))
    return "paints " + std::to_string(end.size()) + " of " + std::to_string(whole.size()) + " strokes";
  const std::set<std::string> moved = with_missed_copies(all, got);
  const auto is_moved = [&moved](const StrokePtr& stroke) { return moved.count(shape(*stroke)) != 0; };
  for (const StrokePtr& stroke : end) {
    const auto is_same_shape = [&stroke](const StrokePtr& other) { return shape(*other) == shape(*stroke); };
    if (is_moved(stroke) && std::none_of(whole.begin(), whole.end(), is_same_shape))
      return "paints the removed " + place_of(*stroke);
  }
  for (Strokes* const strokes : {&whole, &end})
    strokes->erase(std::remove_if(strokes->begin(), strokes->end(), is_moved), strokes->end());
  for (; !end.empty(); end.pop_back(), whole.pop_back()) {
    const std::string expected = whole.empty() ? "nothing" : place_of(*whole.back());
    if (place_of(*end.back()) != expected) return "paints " + place_of(*end.back()) + " in place of " + expected;
  }
  return {};
}

/// True if a removal is older than a stroke that it names, or names one that is not there. `last` may then give more strokes.
inline bool has_early_removal(const Strokes& entries) {
  std::map<std::pair<Origin, Seq>, StrokePtr> by_place;
  for (const StrokePtr& entry : entries)
    by_place[{entry->origin, entry->seq}] = entry;
  for (const StrokePtr& removal : entries) {
    if (removal->removes == nullptr) continue;
    for (const auto& [name, ranges] : removal->removes->entries()) {
      if (ends_with(name, "~replaced") || ends_with(name, "~expunged") || ends_with(name, "~outdated")) continue;
      const auto past = by_place.upper_bound({name, ranges.back().last});
      const bool has_later = past != by_place.end() && past->first.first == name;
      const bool has_earlier = past != by_place.begin() && std::prev(past)->first.first == name;
      if (!has_later && (!has_earlier || std::prev(past)->first.second < ranges.back().last)) return true;
      if (has_earlier && is_earlier(removal, std::prev(past)->second)) return true;
    }
  }
  return false;
}

}  // namespace inkmesh::painting
