#include "model/resolved_ops.h"

#include <algorithm>
#include <string>

#include "base/reserved_names.h"
#include "model/removal_marks.h"
#include "model/shapes.h"

namespace inkmesh::core {
namespace {

std::string mark_of_ops(std::string_view client) {
  return std::string(node_of(finishing_mark_of(client))).append(kResolvedSuffix);
}

std::string mark_of_numbers(std::string_view origin) {
  return std::string(epoch_of(origin)).append(kResolvedSuffix);
}

/// The first range that ends at `number` or later.
RangeSet::Ranges::const_iterator first_reaching(const RangeSet::Ranges& ranges, Seq number) {
  return std::partition_point(ranges.begin(), ranges.end(),
                              [number](const NumberRange& range) { return range.last < number; });
}

}  // namespace

bool is_resolving(const RangeKey& key) {
  return key.kind() == KeyKind::other && std::string_view(key).substr(node_of(key).size()) == kResolvedSuffix;
}

void add_resolved(std::string_view origin, Seq seq, std::string_view client, Op op, RangeSet::Entries& marks) {
  if (op == 0 || op > kNumberMax) return;
  marks.emplace_back(mark_of_ops(client), RangeSet::Ranges{{op, op}});
  marks.emplace_back(mark_of_numbers(origin), RangeSet::Ranges{{seq, seq}});
}

bool may_expunge_op(const RangeSet& removes, const RangeSet& resolved, std::string_view origin, NumberRange gap,
                    std::string_view client, Op op) {
  const RangeSet::Ranges& expunged = removes.of(RangeKey::permanent(origin, kExpunged));
  auto next = first_reaching(expunged, gap.first);
  if (next == expunged.end() || next->first > gap.last) return false;
  if (resolved.has(mark_of_ops(client), op)) return true;
  const RangeSet::Ranges& known = resolved.of(mark_of_numbers(origin));
  for (; next != expunged.end() && next->first <= gap.last; ++next) {
    const NumberRange part{std::max(next->first, gap.first), std::min(next->last, gap.last)};
    const auto around = first_reaching(known, part.first);
    if (around == known.end() || around->first > part.first || around->last < part.last) return true;
  }
  return false;
}

}  // namespace inkmesh::core
