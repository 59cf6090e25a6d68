// Duplicates: strokes of different origins with the same (client, op). A retry makes one while the first node is unreachable.
//
// A removal names strokes by origin and seq, so it misses a duplicate that its author did not know. Such a duplicate is an orphan, and
// needs a removal of its own (marks: inkmesh/range_key.h):
//
//   the other copy was removed    the orphan is removed
//   with ~expunged                with ~expunged, even if it is only in the history by now
//   without a mark                with ~outdated, so that the history has the stroke once
//   with ~outdated                without a mark. The other copy may have been the orphan, and the history must keep one of the two
//
// A gap does not tell which of its numbers had an op, so it counts with the strongest mark of any of them. Expunged numbers whose
// ops are known to be others do not count (resolved_ops.h).
//
// Strokes with one op and different data are a clash: two nodes have accepted them before either knew of the other. Readers take them for
// duplicates, and would lose an acknowledged stroke. So each stroke that they would not draw is published again with the op of
// op_after_clash(), before it is removed as an orphan (core/clients/clashes.h).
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
  /// A stroke that has to be published again.
  struct Clash {
    Origin origin;
    Seq seq = 0;
    ClientName client;
    Op new_op = 0;
  };

  /// Applies the `removes` of a stored stroke or gap. Returns true if orphans() has changed.
  bool apply(const RangeSet& removes);

  bool empty() const {
    return pairs_.empty() && unproven_.empty() && clashes_.empty() && !is_partial_;
  }
  /// True if the channel's next view needs no search, because it notices each stroke that may be an orphan.
  bool can_be_forgotten() const {
    return empty() && open_.until() == 0 && !awaits_first_version_;
  }
  /// True if apply() may have missed something: there are too many pairs to watch, or a stroke of a clash has become an orphan.
  bool needs_search() const {
    return is_partial_ || has_clashing_orphan_;
  }
  const std::vector<Clash>& clashes() const {
    return clashes_;
  }
  bool has_clash(std::string_view client, Op new_op) const;
  /// The store has a stroke with this op. Returns true if that ends a clash.
  bool settle(std::string_view client, Op new_op);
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

    /// All but Removal::expunged.
    void apply(const RangeSet& removes);
  };
  struct Pair {
    Copy stroke;  ///< never a gap
    Copy other;
    bool is_clash = false;
    ClientName client;
    Op op = 0;

    void apply(const RangeSet& removes, const RangeSet& resolved);
    /// How `stroke` has yet to be removed.
    Removal needed() const;
  };

  /// True if `test` holds for another copy of that stroke.
  template <typename Test>
  bool has_copy(std::string_view origin, Seq seq, const Test& test) const;

  std::vector<Pair> pairs_;  ///< by the origin and number of Pair::stroke
  RangeSet unproven_;        ///< the `removes` that unproven removals and finished shapes still need
  RangeSet resolved_;        ///< the marks of resolved_ops.h, while there are pairs
  OpenRanges open_;
  RangeSet orphans_;
  std::vector<Clash> clashes_;
  bool is_partial_ = false;
  bool has_clashing_orphan_ = false;
  /// A later version of a finished shape has its key, and the store reports a copy of the first version. But it may never have had the
  /// first version, which then looks like any other stroke.
  bool awaits_first_version_ = false;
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
    std::uint64_t hash = 0;  ///< of a stroke's data
  };
  /// A stroke of a client.
  struct Place {
    Op op = 0;
    const Origin* origin = nullptr;
    Seq seq = 0;
    TimeUs ts = 0;
    std::uint64_t hash = 0;
  };
  using ByOrigin = std::map<Origin, std::vector<Entry>>;

  /// The gaps of an old drawing name everybody who has ever drawn in it, but only clients that still have strokes matter.
  struct PackedGap {
    Origin origin;
    NumberRange seqs;
    std::string ops;  ///< RangeSet::to_bytes()
  };

  /// Also adds them to `first_versions`, under the marks that would finish their shapes, if `removed_` has these.
  void add_ops(const PackedGap& gap, RangeSet& first_versions);
  /// `strokes`: of the client, by op.
  static void add_pairs(const ClientName& client, const ByOrigin& of_client, const std::vector<Place>& strokes,
                        Duplicates& found);
  /// `same_op`: all strokes with one op. `gone`: the strokes that are removed, or will be.
  static void add_clashes(const ClientName& client, const ByOrigin& of_client, const std::vector<Place>& same_op,
                          const RangeSet& gone, Duplicates& found);
  static std::vector<Place> strokes_by_op(const ByOrigin& of_client);

  std::map<ClientName, ByOrigin> clients_;
  std::vector<PackedGap> gaps_;
  UnprovenFinder unproven_;
  ShapeIndex shapes_;
  RangeSet removed_;
};

}  // namespace inkmesh::core
