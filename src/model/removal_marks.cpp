#include "model/removal_marks.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <system_error>
#include <vector>

#include "base/reserved_names.h"
#include "base/text.h"

namespace inkmesh::core {
namespace {

/// `text`: the key without kUnproven.
RemovalKey unproven_key(std::string_view text) {
  if (text.size() <= kEpochBytes + 1 || text[kEpochBytes] != '-' || !can_be_epoch(text.substr(0, kEpochBytes)))
    return {};
  RemovalKey key{RemovalKey::Kind::unproven, text.substr(0, kEpochBytes)};
  text.remove_prefix(kEpochBytes + 1);
  for (const std::string_view mark : {kExpunged, kOutdated}) {
    if (text.back() == mark[1]) key.mark = mark;
  }
  if (!key.mark.empty()) text.remove_suffix(1);
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), key.latest.emplace());
  return error == std::errc() && end == text.data() + text.size() ? key : RemovalKey();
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

RemovalKey key_of(std::string_view name) {
  using Kind = RemovalKey::Kind;
  for (const std::string_view mark : {kExpunged, kOutdated}) {
    if (ends_with(name, mark)) return {Kind::permanent, node_of(name), mark};
  }
  if (is_replacement_mark(name)) return {Kind::replaced};
  if (ends_with(name, kFinished)) return {Kind::finished};
  if (ends_with(name, kOriginal)) return {Kind::original};
  if (ends_with(name, kUnproven)) return unproven_key(node_of(name));
  return name == kShapesContinue ? RemovalKey() : RemovalKey{Kind::origin, epoch_of(name)};
}

bool can_be_epoch(std::string_view text) {
  const auto is_allowed = [](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z' && c != 'i' && c != 'l' && c != 'o' && c != 'u');
  };
  return text.size() == kEpochBytes && std::all_of(text.begin(), text.end(), is_allowed);
}

std::string_view epoch_of(std::string_view origin) {
  return origin.substr(origin.rfind('~') + 1);
}

std::string_view forgotten_epoch(std::string_view name) {
  const RemovalKey key = key_of(name);
  return key.kind == RemovalKey::Kind::permanent ? key.epoch : std::string_view();
}

std::string implicit_shape(std::string_view client, Op op) {
  std::uint64_t hash = 0;
  for (const char character : client)
    hash = (131 * hash + static_cast<unsigned char>(character)) % 1'000'000'000;
  return std::to_string(op) + "-" + std::to_string(hash) + std::string(kReplacementMark);
}

const std::string* replacement_mark_in(const RangeSet& removes) {
  for (const auto& [name, ranges] : removes.entries()) {
    if (key_of(name).kind == RemovalKey::Kind::replaced) return &name;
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
  const RangeSet::Ranges& ranges = removes.of(name);
  const auto next = std::partition_point(ranges.begin(), ranges.end(),
                                         [seqs](const NumberRange& range) { return range.last < seqs.first; });
  return next != ranges.end() && next->first <= seqs.last;
}

void add_removed_strokes(const RangeSet& removes, RangeSet& all) {
  for (const auto& [name, ranges] : removes.entries()) {
    const RemovalKey::Kind kind = key_of(name).kind;
    if (kind == RemovalKey::Kind::replaced || kind == RemovalKey::Kind::original) continue;
    for (const NumberRange& range : ranges)
      all.add(name, range);
  }
}

bool removes_for_good(const RangeSet& removes, std::string_view mark) {
  return std::any_of(removes.entries().begin(), removes.entries().end(), [mark](const auto& entry) {
    const RemovalKey key = key_of(entry.first);
    return key.kind == RemovalKey::Kind::permanent && (mark.empty() || key.mark == mark);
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

bool has_unnamed(const RangeSet& removes) {
  if (!removes_for_good(removes)) return false;
  RangeSet::Entries marked;
  RangeSet::Entries named;
  for (const auto& [name, ranges] : removes.entries()) {
    const RemovalKey key = key_of(name);
    if (key.kind == RemovalKey::Kind::permanent) marked.emplace_back(key.epoch, ranges);
    if (key.kind == RemovalKey::Kind::origin) named.emplace_back(key.epoch, ranges);
  }
  return !RangeSet(std::move(marked)).without(RangeSet(std::move(named))).empty();
}

void add_unnamed(const RangeSet& forgotten, const RangeSet& removed, const Cursor& upto, RangeSet& unnamed) {
  // The removal must fit into a message. It causes the next compaction, which finds the others.
  std::size_t left = 1000;
  for (const auto& [origin, last] : upto.seqs()) {
    for (const std::string_view mark : {kExpunged, kOutdated}) {
      const std::string name = marked_name(origin, mark);
      for (const NumberRange& range : without(forgotten.of(name), removed.of(origin), last)) {
        if (left-- == 0) return;
        unnamed.add(origin, range);
        unnamed.add(name, range);
      }
    }
  }
}

}  // namespace inkmesh::core
