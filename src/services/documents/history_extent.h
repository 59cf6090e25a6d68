// What a read of a document's history has found: how far it reaches back, and which strokes made up the document at a time.
//
// A document's history is that of any drawing: its removed strokes, which are edits and earlier merges. The document at a time is the
// strokes that were stored and not removed then. A merge is later than all that it replaces, so those strokes have all edits until
// that time, and no others. They stay for `history_days` after their removal, so no copy of the document has to be stored for them.
#pragma once

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh::node {

class HistoryExtent {
 public:
  /// `horizon`: what was deleted before that time has expired, even if a stroke still has it. `at`: for live_strokes().
  explicit HistoryExtent(TimeUs horizon, TimeUs at = 0) : horizon_(horizon), at_(at) {}

  /// Takes each entry of the history once, in any order.
  void add(const Stroke& entry);

  /// The earliest time at which the document is known. Nothing: all times.
  std::optional<TimeUs> since() const;
  /// True if its gaps hide only times that have expired or were erased, so that no other node can add a version by filling them.
  bool has_only_forgotten_gaps() const {
    return !missing_.empty() && since().value_or(0) == forgotten_ts();
  }
  /// The strokes of the document at the time `at`.
  RangeSet live_strokes() const;

 private:
  /// The time before which the history has expired or was erased.
  TimeUs forgotten_ts() const;

  const TimeUs horizon_;
  const TimeUs at_;
  TimeUs expired_ts_ = 0;  ///< of the last stroke before the horizon
  RangeSet stored_;        ///< until `at_`
  RangeSet missing_;       ///< gaps that no node could fill
  std::vector<std::pair<TimeUs, std::shared_ptr<const RangeSet>>> removals_;
};

}  // namespace inkmesh::node
