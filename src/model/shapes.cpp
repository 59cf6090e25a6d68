#include "model/shapes.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "base/reserved_names.h"
#include "model/removal_marks.h"
#include "model/resolved_ops.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {
namespace {

/// The name and number under which a removal finishes the shape.
std::pair<std::string, std::uint64_t> finishing_mark(std::string_view shape) {
  const std::string_view name = node_of(shape);
  Op op = 0;
  const char* const end = std::from_chars(name.data(), name.data() + name.size(), op).ptr;
  const std::string_view rest = name.substr(static_cast<std::size_t>(end - name.data()));
  if (op == 0 || op > kNumberMax || name.front() == '0' || rest.empty() || rest.front() != '-')
    return {RangeKey::finished(name), 1};
  return {RangeKey::finished(std::string("0").append(rest)), op};
}

std::string shape_of_mark(std::string_view mark, std::uint64_t number) {
  std::string name(node_of(mark));
  if (name.rfind("0-", 0) == 0) name.replace(0, 1, std::to_string(number));
  return name.append(kReplacementMark);
}

}  // namespace

std::string finishing_mark_of(std::string_view client) {
  return finishing_mark(implicit_shape(client, 1)).first;
}

bool is_finished(const RangeSet& removes, std::string_view shape) {
  const auto [name, number] = finishing_mark(shape);
  return removes.has(name, number);
}

std::shared_ptr<const RangeSet> with_added(std::string_view data, const RangeSet& removes, RangeSet added) {
  added.add(removes);
  add_original_hash(added, data_hash(data, &removes));
  return std::make_shared<const RangeSet>(std::move(added));
}

std::vector<std::pair<Origin, Seq>> strokes_in(const RangeSet& removes, std::size_t count_max) {
  std::vector<std::pair<Origin, Seq>> strokes;
  for (const auto& [name, ranges] : removes.entries()) {
    if (name.kind() != KeyKind::origin || !name.lists_strokes()) continue;
    for (const NumberRange& range : ranges) {
      if (range.last - range.first >= count_max - strokes.size()) return {};
      for (Seq seq = range.first; seq <= range.last; ++seq)
        strokes.emplace_back(name, seq);
    }
  }
  return strokes;
}

void ShapeIndex::add(const Stroke& entry) {
  if (entry.data.empty()) return;
  auto [name, number] = finishing_mark(shape_of(entry));
  Version version{{intern(entry.origin), entry.seq}, entry.ts, intern(entry.client), entry.op,
                  {intern(std::move(name)), number}, {}};
  if (replacement_mark_of(entry) != nullptr) {
    has_later_versions_ = true;
    for (auto& [origin, seq] : strokes_in(*entry.removes, 1))
      version.replaced = {intern(std::move(origin)), seq};
  }
  versions_.push_back(version);
}

std::string ShapeIndex::shape_at(std::string_view origin, Seq seq) const {
  const auto name = names_.find(origin);
  if (name == names_.end()) return {};
  const Place place(&*name, seq);
  for (const auto member : {&Version::place, &Version::replaced}) {
    for (const Version& version : versions_) {
      if (version.*member == place) return shape_of_mark(*version.shape.first, version.shape.second);
    }
  }
  return {};
}

std::vector<const ShapeIndex::Version*> ShapeIndex::expunged_by(const RangeSet& removal) const {
  if (!removes_for_good(removal, kExpunged)) return {};
  for (; indexed_ < versions_.size(); ++indexed_) {
    const Version& version = versions_[indexed_];
    by_place_.emplace(std::pair(epoch_of(*version.place.first), version.place.second), indexed_);
    by_shape_.emplace(version.shape, indexed_);
  }
  std::vector<const Version*> expunged;
  for (const auto& [key, ranges] : removal.entries()) {
    if (key.kind() != KeyKind::permanent || key.mark() != kExpunged) continue;
    for (const NumberRange& range : ranges) {
      const auto end = by_place_.upper_bound({key.epoch(), range.last});
      for (auto next = by_place_.lower_bound({key.epoch(), range.first}); next != end; ++next)
        expunged.push_back(&versions_[next->second]);
    }
  }
  return expunged;
}

RangeSet ShapeIndex::resolved_by(const RangeSet& removal) const {
  RangeSet::Entries marks;
  for (const Version* const version : expunged_by(removal))
    add_resolved(*version->place.first, version->place.second, *version->client, version->op, marks);
  return RangeSet(std::move(marks));
}

RangeSet ShapeIndex::finished_by(const RangeSet& removal, const RangeSet& removed) const {
  std::map<Shape, std::vector<const Version*>> touched;
  for (const Version* const version : expunged_by(removal))
    touched.try_emplace(version->shape);
  for (auto& [shape, versions] : touched) {
    for (auto [next, end] = by_shape_.equal_range(shape); next != end; ++next) {
      const Version& version = versions_[next->second];
      if (!is_forgotten(removed, *version.place.first, version.place.second)) versions.push_back(&version);
    }
  }
  RangeSet::Entries marks;
  for (const auto& [shape, versions] : touched) {
    if (expunges_current(versions, removal, removed))
      marks.emplace_back(*shape.first, RangeSet::Ranges{{shape.second, shape.second}});
  }
  return RangeSet(std::move(marks));
}

/// Duplicates count as one version: it has the place of its first copy, and is removed with any of them.
bool ShapeIndex::expunges_current(const std::vector<const Version*>& versions, const RangeSet& removal,
                                  const RangeSet& removed) {
  using Order = std::tuple<TimeUs, std::string_view, Seq>;
  struct Copies {
    Order first;
    bool is_present = true;
    bool is_expunged = false;
  };
  std::map<std::pair<const ClientName*, Op>, Copies> by_op;
  for (const Version* const version : versions) {
    const auto [origin, seq] = version->place;
    const Order order(version->ts, *origin, seq);
    Copies& copies = by_op.try_emplace({version->client, version->op}, Copies{order}).first->second;
    copies.first = std::min(copies.first, order);
    copies.is_present = copies.is_present && !removed.has(*origin, seq);
    copies.is_expunged = copies.is_expunged || is_marked(removal, *origin, seq, kExpunged);
  }
  const auto current = std::max_element(by_op.begin(), by_op.end(), [](const auto& a, const auto& b) {
    return std::tie(a.second.is_present, a.second.first) < std::tie(b.second.is_present, b.second.first);
  });
  return current != by_op.end() && current->second.is_expunged;
}

RangeSet ShapeIndex::removal_of_finished(const RangeSet& removed) const {
  RangeSet::Entries left;
  for (const Version& version : versions_) {
    const auto [origin, seq] = version.place;
    if (removed.has(*version.shape.first, version.shape.second) && !is_marked(removed, *origin, seq, kExpunged))
      left.emplace_back(*origin, RangeSet::Ranges{{seq, seq}});
  }
  RangeSet removal(std::move(left));
  add_marked(removal, kExpunged);
  return removal;
}

}  // namespace inkmesh::core
