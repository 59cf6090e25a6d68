// Duplicates: strokes of different origins with the same (client, op). A retry makes one while the first node is unreachable.
//
// A removal names strokes by origin and seq, so it misses a duplicate that its author did not know. Such a duplicate is an orphan, and
// needs a removal of its own (marks: removal_marks.h):
//
//   the other copy was removed    the orphan is removed
//   with ~expunged                with ~expunged, even if it is only in the history by now
//   without a mark                with ~outdated, so that the history has the stroke once
//   with ~outdated                without a mark. The other copy may have been the orphan, and the history must keep one of the two
//
// A gap does not tell which of its numbers had an op, so it counts with the strongest mark of any of them.
//
// A stroke that a removal lists only as unproven is an orphan too (unproven_removals.h), and so is a version of a finished shape (shapes.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/painting_place.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "model/shapes.h"
#include "model/unproven_removals.h"

namespace inkmesh::core {

/// The duplicates of one channel whose data can still be read.
class Duplicates {
 public:
  /// Applies the `removes` of a stored stroke or gap. Returns true if orphans() has changed.
  bool apply(const RangeSet& removes);

  bool empty() const {
    return pairs_.empty() && unproven_.empty() && !is_partial_;
  }
  /// True if there are too many pairs to watch. apply() then misses orphans, so each removal needs a new search.
  bool is_partial() const {
    return is_partial_;
  }
  /// The strokes that need a removal, by origin.
  const RangeSet& orphans() const {
    return orphans_;
  }
  /// A stroke that arrives in these is an orphan, which the next search finds.
  const OpenRanges& open() const {
    return open_;
  }
  /// The `removes` for as many orphans as fit into one stroke.
  RangeSet next_removal() const;

  /// True if the stroke there has a copy that is painted in its place.
  bool has_earlier_copy(const PaintingPlace& place) const;
  /// True if a reader with that cursor has passed another copy of the stroke.
  bool has_copy_in(const Stroke& stroke, const Cursor& cursor) const;

 private:
  friend class DuplicateFinder;

  /// From the weakest to the strongest.
  enum class Removal : std::uint8_t { none, plain, outdated, expunged };
  struct Copy {
    Origin origin;
    NumberRange seqs;  ///< of the stroke, or of the gap that has replaced it
    TimeUs ts = 0;
    Removal removal = Removal::none;

    void apply(const RangeSet& removes);
  };
  struct Pair {
    Copy stroke;  ///< never a gap
    Copy other;

    /// How `stroke` has yet to be removed.
    Removal needed() const;
  };

  /// True if `test` holds for another copy of that stroke.
  template <typename Test>
  bool has_copy(std::string_view origin, Seq seq, const Test& test) const;

  std::vector<Pair> pairs_;  ///< by the origin and number of Pair::stroke
  RangeSet unproven_;        ///< the `removes` that unproven removals and finished shapes still need
  OpenRanges open_;
  RangeSet orphans_;
  bool is_partial_ = false;
};

/// Finds the duplicates among all entries of a channel. It takes 150 bytes for each stroke, and 350 for each client with strokes.
class DuplicateFinder {
 public:
  /// A stroke or gap of the log, or a stroke of the history, in any order.
  void add(const Stroke& entry);
  void add_removes(const RangeSet& removes);
  /// All `removes` so far, and the numbers of all gaps.
  const RangeSet& removed() const {
    return removed_;
  }
  bool has_later_versions() const {
    return shapes_.has_later_versions();
  }
  /// To be called once.
  Duplicates finish();

 private:
  struct Entry {
    NumberRange ops;
    NumberRange seqs;
    TimeUs ts = 0;
    bool is_gap = false;
  };
  using ByOrigin = std::map<Origin, std::vector<Entry>>;

  /// The gaps of an old drawing name everybody who has ever drawn in it, but only clients that still have strokes matter.
  struct PackedGap {
    Origin origin;
    NumberRange seqs;
    std::string ops;  ///< RangeSet::to_bytes()
  };

  void add_ops(const PackedGap& gap);
  static void add_pairs(const ByOrigin& of_client, Duplicates& found);

  std::map<ClientName, ByOrigin> clients_;
  std::vector<PackedGap> gaps_;
  UnprovenFinder unproven_;
  ShapeIndex shapes_;
  RangeSet removed_;
};

}  // namespace inkmesh::core
