// The rule: a permanent removal of a shape's current version ends all its versions, also those that are stored later.
//
// A gap does not tell of which shape its stroke was a version. So the node that accepts such a removal adds the shape to it, under a
// name that gaps keep (see inkmesh/range_key.h for such names):
//
//   NAME~finished       with the number 1: the shape NAME~replaced
//   0-HASH~finished     with the number OP: the shape OP-HASH~replaced, so that one client's strokes take few ranges
//   shapes~continue     from a client: this removal finishes no shape
//
// Versions of a finished shape are orphans (core/clients/orphans.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

/// The `0-HASH~finished` whose numbers are ops of that client.
std::string finishing_mark_of(std::string_view client);
/// True if `removes` finishes the shape with this `NAME~replaced`.
bool is_finished(const RangeSet& removes, std::string_view shape);

/// The `removes` of a publish with further names, and with the `HASH~original` by which its retries are recognized.
std::shared_ptr<const RangeSet> with_added(std::string_view data, const RangeSet& removes, RangeSet added);

/// The versions of all shapes of a channel. It takes 80 bytes for each stroke, and about 200 for each client and each `NAME~replaced`.
/// `removed`, in its methods: all `removes` of the channel, and the numbers of its gaps.
class ShapeIndex {
 public:
  ShapeIndex() = default;
  ShapeIndex(ShapeIndex&&) = default;
  ShapeIndex& operator=(ShapeIndex&&) = default;

  /// A stroke or gap of the log, or a stroke of the history, in any order.
  void add(const Stroke& entry);

  bool has_later_versions() const {
    return has_later_versions_;
  }
  /// The `NAME~replaced` of that stroke, or else of a version that has replaced it. Empty: there is neither.
  std::string shape_at(std::string_view origin, Seq seq) const;
  /// The marks of the shapes whose current version `removal` expunges: the one that is shown, or the last one of an erased shape.
  /// After the first call, which indexes all versions with 200 bytes each, the cost follows the removal.
  RangeSet finished_by(const RangeSet& removal, const RangeSet& removed) const;
  /// The marks that record the ops of the strokes that `removal` expunges (resolved_ops.h). It indexes the versions too.
  RangeSet resolved_by(const RangeSet& removal) const;
  /// What a permanent removal needs if its strokes have shared their ops with other data (clash_ops.h).
  struct Clashing {
    RangeSet copies;  ///< to be expunged too: the same strokes under their other ops
    /// To be published again first, because nodes will take them for duplicates of the expunged ones.
    std::vector<std::pair<Origin, Seq>> bystanders;
  };
  Clashing clashing_with(const RangeSet& removal, const RangeSet& removed) const;
  /// The permanent removal of the remaining versions of finished shapes.
  RangeSet removal_of_finished(const RangeSet& removed) const;

 private:
  /// The name and number of its mark.
  using Shape = std::pair<const std::string*, std::uint64_t>;
  using Place = std::pair<const Origin*, Seq>;
  struct Version {
    Place place;
    TimeUs ts = 0;
    const ClientName* client = nullptr;
    Op op = 0;
    std::uint64_t hash = 0;  ///< of its data
    Shape shape;
    Place replaced;  ///< the stroke that a later version removes, if that is exactly one
  };

  const std::string* intern(std::string name) {
    return &*names_.insert(std::move(name)).first;
  }
  std::vector<const Version*> expunged_by(const RangeSet& removal) const;
  std::vector<const Version*> with_op(const ClientName* client, Op op) const;
  /// The copies of these strokes from before and after a clash.
  std::vector<const Version*> under_other_ops(const std::vector<const Version*>& expunged,
                                              const RangeSet& removal) const;
  static bool expunges_current(const std::vector<const Version*>& versions, const RangeSet& removal,
                               const RangeSet& removed);

  std::set<std::string, std::less<>> names_;  ///< of origins, clients and marks
  std::vector<Version> versions_;
  bool has_later_versions_ = false;
  // The first `indexed_` of versions_.
  mutable std::size_t indexed_ = 0;
  mutable std::multimap<std::pair<std::string_view, Seq>, std::size_t> by_place_;  ///< by epoch and number
  mutable std::multimap<Shape, std::size_t> by_shape_;
  mutable std::multimap<std::pair<const ClientName*, Op>, std::size_t> by_op_;
};

/// The strokes that `removes` lists under their origins. Empty if they are more than `count_max`.
std::vector<std::pair<Origin, Seq>> strokes_in(const RangeSet& removes, std::size_t count_max);

}  // namespace inkmesh::core
