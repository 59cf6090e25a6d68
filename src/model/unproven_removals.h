// Removals of strokes that no reachable node has. A client may have seen those strokes at a node that is now cut off, or it may be
// guessing numbers that nobody has used yet. The node that accepts the removal cannot tell, so it stores such ranges under a name that
// removes nothing by itself (see inkmesh/range_key.h for such names):
//
//   EPOCH-TS~unproven     remove these strokes of that process, but only those with a time up to TS
//   EPOCH-TSe~unproven    the same for EPOCH~expunged
//   EPOCH-TSo~unproven    the same for EPOCH~outdated
//   HASH~original         data_hash() of the publish as its client sent it, so that a retry is recognized
//
// Once a node has both the removal and the strokes, they are orphans, and it publishes an ordinary removal (core/clients/orphans.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "model/removal_marks.h"

namespace inkmesh::core {

/// The highest time of its unproven names; 0: it has none. `mark`: only of those with this one.
TimeUs latest_unproven(const RangeSet& removes, std::optional<Mark> mark = std::nullopt);

/// The stroke's `removes` without unproven names whose time lies too far after its own. No node writes those, but strokes from before 1.0.0 can have them
/// from a client. Null if the stroke removes nothing.
std::shared_ptr<const RangeSet> credible_removes(const Stroke& stroke);

/// Adds `HASH~original`, unless the set has such a name already.
void add_original_hash(RangeSet& removes, std::uint64_t hash);
std::optional<std::uint64_t> original_hash(const RangeSet& removes);

/// The numbers up to `last`, and those after it.
std::pair<RangeSet::Ranges, RangeSet::Ranges> split_ranges(const RangeSet::Ranges& ranges, Seq last);

/// The unproven ranges of a channel whose strokes may still arrive.
class OpenRanges {
 public:
  /// Adds all unproven ranges of a removal.
  void add(const RangeSet& removes);
  /// `key`: an unproven one.
  void add(const RangeKey& key, const RangeSet::Ranges& ranges);

  /// Later strokes are in none of them; 0: there are none.
  TimeUs until() const {
    return until_;
  }
  /// Only the first ranges are kept, so this may miss a stroke that is no later than until().
  bool has(const Stroke& stroke) const;

 private:
  struct Open {
    Epoch epoch;
    TimeUs latest = 0;
    NumberRange seqs;
  };

  std::vector<Open> ranges_;
  TimeUs until_ = 0;
};

/// Matches the unproven ranges of a channel with its strokes. It takes 16 bytes for each stroke.
class UnprovenFinder {
 public:
  /// A stroke or gap of the log, or a stroke of the history, in any order.
  void add(const Stroke& entry);

  struct Found {
    RangeSet removes;  ///< the ordinary removal that is still needed
    OpenRanges open;
  };
  /// `removed`: all `removes` of the channel, and the numbers of its gaps. To be called once.
  Found finish(const RangeSet& removed);

 private:
  using Position = std::pair<TimeUs, Seq>;  ///< both rise together within an origin
  struct OfOrigin {
    /// Only strokes with data. Otherwise a node's removal could be listed itself, and need another one.
    std::vector<Position> strokes;
    Position last;  ///< of any entry
  };

  std::map<Origin, OfOrigin> origins_;
};

}  // namespace inkmesh::core
