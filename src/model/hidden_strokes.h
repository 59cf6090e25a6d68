// Which strokes a client would not paint because of other entries: removed strokes, and earlier versions of a shape ("From strokes to a
// drawing" in docs/reference/protocol.md). Duplicates have their own class.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/cursor.h"
#include "inkmesh/painting_place.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "model/duplicates.h"

namespace inkmesh::core {

/// The numbers of `strokes` that the cursor covers.
RangeSet covered_by(const RangeSet& strokes, const Cursor& cursor);

/// The removed strokes of a channel, and where their removals are. Entries may come in any order, and twice.
class RemovedSet {
 public:
  /// Removals of one origin's strokes by another origin that are kept apart. Beyond that, those of the oldest strokes are joined in pairs.
  static constexpr std::size_t kRemovalsMax = 4096;

  void add(const Stroke& entry);
  void add(const RemovedSet& other);
  /// For strokes that nobody can read any more.
  void forget(const RangeSet& strokes);

  /// By origin. It also has the removals without data, so that consecutive erasures take one range.
  const RangeSet& strokes() const {
    return *strokes_;
  }
  /// The same, but later changes do not affect it.
  std::shared_ptr<const RangeSet> snapshot() const {
    return strokes_;
  }

  /// A reader that begins at `start` must get the removals of the strokes that it gets. This moves `start` back before those between
  /// `passed` and `heads`, and returns the earliest one before `passed`, which a slow clock can cause. A removal of strokes beyond
  /// `heads` counts only if it is not older than `recent`.
  std::optional<PaintingPlace> include_removals(Cursor& start, const Cursor& heads, const PaintingPlace& passed,
                                                TimeUs recent) const;

 private:
  struct Removal {
    Seq seq = 0;
    TimeUs ts = 0;
  };
  /// Of one origin, by the highest number that they list.
  using Removals = std::map<Seq, Removal>;

  static void add_removal(Removals& removals, Seq last, Removal removal);
  RangeSet& unshared();

  std::shared_ptr<RangeSet> strokes_ = std::make_shared<RangeSet>();
  std::map<Origin, std::map<Origin, Removals>, std::less<>>
      removals_;  ///< by the origin of the strokes, and then by their own
};

/// The versions of those shapes that have a later one. It takes about 200 bytes for each that is not removed.
///
/// A first version can be the newest: its client has sent it again after the stroke that others replaced was lost. It looks like any other
/// stroke, so it is kept only if its shape is known by then. Of the rest, a summary by client tells when one may have been missed.
class ShapeVersions {
 public:
  /// Further clients share one summary.
  static constexpr std::size_t kClientsMax = 16'384;

  /// Any stroke or gap, in any order. It may come twice. Until has_had_any(), it ignores first versions.
  void add(const Stroke& entry, const RangeSet& removed);
  /// True since the first later version.
  bool has_had_any() const {
    return has_had_any_;
  }
  /// hide() is right only when the entries from this time on have been added again. kNumberMax: none need to be.
  TimeUs missed_ts() const {
    return missed_ts_;
  }
  /// The caller does that.
  TimeUs take_missed_ts() {
    return std::exchange(missed_ts_, kNumberMax);
  }
  /// The caller adds all entries again.
  void start_over();
  void forget(const RangeSet& removed);
  /// True if a later version of the stroke's shape is painted. `heads`: only versions up to here count; null: all do.
  bool hide(const Stroke& stroke, const RangeSet& removed, const Duplicates& duplicates, const Cursor* heads) const;

 private:
  struct FirstVersions {
    Op lowest_op = kNumberMax;
    TimeUs latest_ts = 0;
  };

  void note_first(const Stroke& entry, std::string_view shape);
  bool may_have_first(std::string_view shape, TimeUs since) const;

  std::map<std::string, std::vector<PaintingPlace>> versions_;  ///< by their `NAME~replaced`
  std::map<std::string, FirstVersions, std::less<>> firsts_;    ///< by the client's part of their `NAME~replaced`
  FirstVersions further_firsts_;
  bool has_had_any_ = false;
  TimeUs missed_ts_ = kNumberMax;
};

}  // namespace inkmesh::core
