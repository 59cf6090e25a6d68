#include "model/removal_marks.h"

#include <algorithm>
#include <string>
#include <vector>

#include "base/reserved_names.h"
#include "base/text.h"

namespace inkmesh::core {
namespace {

const RangeSet::Ranges& ranges_of(const RangeSet& set, std::string_view name) {
  static const RangeSet::Ranges none;
  const auto entry = std::partition_point(set.entries().begin(), set.entries().end(),
                                          [name](const auto& each) { return each.first < name; });
  return entry == set.entries().end() || entry->first != name ? none : entry->second;
}

/// The numbers of `all` up to `last` that `some` lacks.
RangeSet::Ranges without(const RangeSet::Ranges& all, const RangeSet::Ranges& some, Seq last) {
  RangeSet::Ranges rest;
  auto next = some.begin();
  for (NumberRange range : all) {
    range.last = std::min(range.last, last);
    while (range.first <= range.last) {
      while (next != some.end() && next->last < range.first)
        ++next;
      if (next == some.end() || next->first > range.last) {
        rest.push_back(range);
        break;
      }
      if (next->first > range.first) rest.push_back({range.first, next->first - 1});
      range.first = next->last + 1;
    }
  }
  return rest;
}

}  // namespace

std::string_view epoch_of(std::string_view origin) {
  return origin.substr(origin.rfind('~') + 1);
}

std::string_view forgotten_epoch(std::string_view name) {
  return ends_with(name, kExpunged) || ends_with(name, kOutdated) ? node_of(name) : std::string_view();
}

std::string implicit_shape(std::string_view client, Op op) {
  std::uint64_t hash = 0;
  for (const char character : client)
    hash = (131 * hash + static_cast<unsigned char>(character)) % 1'000'000'000;
  return std::to_string(op) + "-" + std::to_string(hash) + std::string(kReplacementMark);
}

const std::string* replacement_mark_in(const RangeSet& removes) {
  for (const auto& [name, ranges] : removes.entries()) {
    if (is_replacement_mark(name)) return &name;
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

std::string marked_name(std::string_view origin, std::string_view mark) {
  return std::string(epoch_of(origin)).append(mark);
}

bool names_any(const RangeSet& removes, std::string_view name, NumberRange seqs) {
  const RangeSet::Ranges& ranges = ranges_of(removes, name);
  const auto next = std::partition_point(ranges.begin(), ranges.end(),
                                         [seqs](const NumberRange& range) { return range.last < seqs.first; });
  return next != ranges.end() && next->first <= seqs.last;
}

void add_removed_strokes(const RangeSet& removes, RangeSet& all) {
  for (const auto& [name, ranges] : removes.entries()) {
    if (is_replacement_mark(name) || ends_with(name, kOriginal)) continue;
    for (const NumberRange& range : ranges)
      all.add(name, range);
  }
}

bool removes_for_good(const RangeSet& removes, std::string_view mark) {
  return std::any_of(removes.entries().begin(), removes.entries().end(), [mark](const auto& entry) {
    return !forgotten_epoch(entry.first).empty() && ends_with(entry.first, mark);
  });
}

void add_marked(RangeSet& removes, std::string_view mark) {
  RangeSet::Entries marked;
  for (const auto& [origin, ranges] : removes.entries()) {
    if (forgotten_epoch(origin).empty()) marked.emplace_back(marked_name(origin, mark), ranges);
  }
  removes.add(RangeSet(std::move(marked)));
}

bool add_forgotten(const RangeSet& removes, RangeSet& forgotten) {
  bool any = false;
  for (const auto& [name, ranges] : removes.entries()) {
    if (forgotten_epoch(name).empty()) continue;
    any = true;
    for (const NumberRange& range : ranges)
      forgotten.add(name, range);
  }
  return any;
}

bool is_marked(const RangeSet& forgotten, std::string_view origin, Seq seq, std::string_view mark) {
  return forgotten.has(marked_name(origin, mark), seq);
}

void add_unnamed(const RangeSet& forgotten, const RangeSet& removed, const Cursor& upto, RangeSet& unnamed) {
  // The removal must fit into a message. It causes the next compaction, which finds the others.
  std::size_t left = 1000;
  for (const auto& [origin, last] : upto.seqs()) {
    for (const std::string_view mark : {kExpunged, kOutdated}) {
      const std::string name = marked_name(origin, mark);
      for (const NumberRange& range : without(ranges_of(forgotten, name), ranges_of(removed, origin), last)) {
        if (left-- == 0) return;
        unnamed.add(origin, range);
        unnamed.add(name, range);
      }
    }
  }
}

}  // namespace inkmesh::core
