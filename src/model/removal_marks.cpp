#include "model/removal_marks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "base/reserved_names.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {

RangeSet by_epoch(const RangeSet& removes, KeyKind kind) {
  RangeSet::Entries entries;
  for (const auto& [key, ranges] : removes.entries()) {
    if (key.kind() == kind) entries.emplace_back(key.epoch(), ranges);
  }
  return RangeSet(std::move(entries));
}

std::string implicit_shape(std::string_view client, Op op) {
  std::uint64_t hash = 0;
  for (const char character : client)
    hash = (131 * hash + static_cast<unsigned char>(character)) % 1'000'000'000;
  return std::to_string(op) + "-" + std::to_string(hash) + std::string(kReplacementMark);
}

const std::string* replacement_mark_in(const RangeSet& removes) {
  for (const auto& [name, ranges] : removes.entries()) {
    if (name.kind() == KeyKind::replaced) return &name;
  }
  return nullptr;
}

const std::string* replacement_mark_of(const Stroke& entry) {
  return entry.data.empty() || entry.removes == nullptr ? nullptr : replacement_mark_in(*entry.removes);
}

std::string shape_of(const Stroke& entry) {
  if (entry.data.empty()) return {};
  const std::string* const mark = replacement_mark_of(entry);
  return mark != nullptr ? *mark : implicit_shape(entry.client, entry.op);
}

bool names_any(const RangeSet& removes, std::string_view name, NumberRange seqs) {
  const RangeSet::Ranges& ranges = removes.of(name);
  const auto next = std::partition_point(ranges.begin(), ranges.end(),
                                         [seqs](const NumberRange& range) { return range.last < seqs.first; });
  return next != ranges.end() && next->first <= seqs.last;
}

void add_removed_strokes(const RangeSet& removes, RangeSet& all) {
  for (const auto& [key, ranges] : removes.entries()) {
    if (key.kind() == KeyKind::replaced || key.kind() == KeyKind::original) continue;
    for (const NumberRange& range : ranges)
      all.add(key, range);
  }
}

bool removes_for_good(const RangeSet& removes, Mark mark) {
  return removes.has_key([mark](const RangeKey& key) {
    return key.kind() == KeyKind::permanent && (mark == Mark::none || key.mark() == mark);
  });
}

void add_marked(RangeSet& removes, Mark mark) {
  RangeSet::Entries marked;
  for (const auto& [key, ranges] : removes.entries()) {
    if (key.kind() != KeyKind::permanent) marked.emplace_back(RangeKey::permanent(key, mark), ranges);
  }
  removes.add(RangeSet(std::move(marked)));
}

bool add_forgotten(const RangeSet& removes, RangeSet& forgotten) {
  const RangeSet permanent = of_kind(removes, KeyKind::permanent);
  forgotten.add(permanent);
  return !permanent.empty();
}

bool is_marked(const RangeSet& forgotten, std::string_view origin, Seq seq, Mark mark) {
  return forgotten.has(RangeKey::permanent(origin, mark), seq);
}

bool has_unnamed(const RangeSet& removes) {
  return removes_for_good(removes) &&
         !by_epoch(removes, KeyKind::permanent).without(by_epoch(removes, KeyKind::origin)).empty();
}

void add_unnamed(const RangeSet& forgotten, const RangeSet& removed, const Cursor& upto, RangeSet& unnamed) {
  // The removal must fit into a message. It causes the next compaction, which finds the others.
  std::size_t left = 1000;
  for (const auto& [origin, last] : upto.seqs()) {
    for (const Mark mark : {kExpunged, kOutdated}) {
      const RangeKey name = RangeKey::permanent(origin, mark);
      const RangeSet rest = RangeSet({{origin, forgotten.of(name)}}).without(removed);
      for (const NumberRange& range : split_ranges(rest.of(origin), last).first) {
        if (left-- == 0) return;
        unnamed.add(origin, range);
        unnamed.add(name, range);
      }
    }
  }
}

}  // namespace inkmesh::core
