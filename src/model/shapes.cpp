#include "model/shapes.h"

#include <algorithm>
#include <charconv>
#include <tuple>

#include "base/reserved_names.h"
#include "model/clash_ops.h"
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
  Version version{{intern(entry.origin), entry.seq}, entry.ts, intern(entry.client), entry.op, data_hash(entry.data),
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
    if (version.op != 0) by_op_.emplace(std::pair(version.client, version.op), indexed_);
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

std::vector<const ShapeIndex::Version*> ShapeIndex::with_op(const ClientName* client, Op op) const {
  std::vector<const Version*> found;
  for (auto [next, end] = by_op_.equal_range({client, op}); next != end; ++next)
    found.push_back(&versions_[next->second]);
  return found;
}

std::vector<const ShapeIndex::Version*> ShapeIndex::under_other_ops(const std::vector<const Version*>& expunged,
                                                                    const RangeSet& removal) const {
  std::vector<const Version*> copies;
  std::set<std::pair<const ClientName*, Op>> new_ops;
  for (const Version* const stroke : expunged) {
    if (stroke->op >= kFirstOpAfterClash) new_ops.emplace(stroke->client, stroke->op);
    // A library lists all strokes with the op of the one that it shows, and means only that one.
    const std::vector<const Version*> same_op = with_op(stroke->client, stroke->op);
    const bool lists_other_data = std::any_of(same_op.begin(), same_op.end(), [&](const Version* other) {
      return other->hash != stroke->hash && is_marked(removal, *other->place.first, other->place.second, kExpunged);
    });
    if (lists_other_data) continue;
    for (const Version* const again : with_op(stroke->client, op_after_clash(stroke->op, stroke->hash)))
      copies.push_back(again);
  }
  if (new_ops.empty()) return copies;
  for (const Version& version : versions_) {
    if (new_ops.count({version.client, op_after_clash(version.op, version.hash)}) != 0) copies.push_back(&version);
  }
  return copies;
}

ShapeIndex::Clashing ShapeIndex::clashing_with(const RangeSet& removal, const RangeSet& removed) const {
  Clashing found;
  std::vector<const Version*> expunged = expunged_by(removal);
  for (const Version* const copy : under_other_ops(expunged, removal)) {
    const auto& [origin, seq] = copy->place;
    if (is_marked(removal, *origin, seq, kExpunged) || is_forgotten(removed, *origin, seq)) continue;
    found.copies.add(*origin, {seq, seq});
    expunged.push_back(copy);
  }
  add_marked(found.copies, kExpunged);
  const auto is_gone = [&](const Version* version) {
    const auto& [origin, seq] = version->place;
    return found.copies.has(*origin, seq) || removal.has(*origin, seq) || is_forgotten(removal, *origin, seq) ||
           removed.has(*origin, seq) || is_forgotten(removed, *origin, seq);
  };
  std::set<std::pair<const ClientName*, Op>> saved;
  for (const Version* const stroke : expunged) {
    const std::vector<const Version*> same_op = with_op(stroke->client, stroke->op);
    for (const Version* const other : same_op) {
      const Op new_op = op_after_clash(other->op, other->hash);
      const auto removes_it = [&](const Version* copy) { return copy->hash == other->hash && is_gone(copy); };
      if (std::none_of(same_op.begin(), same_op.end(), removes_it) && with_op(other->client, new_op).empty() &&
          saved.emplace(other->client, new_op).second)
        found.bystanders.emplace_back(*other->place.first, other->place.second);
    }
  }
  return found;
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
