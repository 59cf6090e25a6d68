// The strokes of a channel that clients must not get any more: those that were removed permanently, and with `history_days: 0` all
// removed ones. The store withholds the former from every read (model/withholding_reader.h). This set is for the others, and for
// strokes that come from memory or arrive after their removal.
#pragma once

#include <cstddef>

#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"
#include "model/duplicates.h"

namespace inkmesh::core {

struct ChannelLog;

class Withheld {
 public:
  bool has_no_history = false;  ///< every removal counts
  bool lacks_stored = false;    ///< the channel was loaded with removals, and add_stored() has not been called
  bool is_searching = false;    ///< with `has_no_history`: the log is being read for its removals. Clients wait
  bool has_expunged = false;    ///< a person has removed strokes permanently. Unknown while `lacks_stored`
  bool lacks_finished = false;  ///< the channel was loaded with removals, and finished() may lack some of their marks
  Duplicates duplicates;        ///< owner: Orphans. Clients do not get its orphans either

  /// A removal of `log`, the owner of this set, is visible.
  void add(const ChannelLog& log, const RangeSet& removes);
  /// `forgotten`: of a ReadDone.
  void add_stored(const ChannelLog& log, const RangeSet& forgotten);
  /// Keeps only strokes that are in memory or have not arrived. For the time after a compaction, when the store has no others.
  void trim(const ChannelLog& log);

  /// True if the set should be trimmed after the next compaction, even if further removals follow.
  bool is_large() const;

  /// Notes the shapes that committed `removes` finish. Returns true if one is new.
  bool add_finished(const RangeSet& removes);
  /// The marks of the finished shapes (model/shapes.h).
  const RangeSet& finished() const {
    return finished_;
  }
  bool is_of_finished_shape(const Stroke& stroke) const;

  bool empty() const {
    return by_epoch_.empty();
  }
  bool has(const Stroke& stroke) const;
  /// The stroke, or a gap in its place. Such a gap has no running hash, so it is not for peers.
  StrokePtr for_client(const StrokePtr& stroke) const;

 private:
  void shrink(const ChannelLog& log, bool keeps_stored);

  RangeSet finished_;
  RangeSet by_epoch_;             ///< numbers, by the epoch of their origin
  std::size_t shrunk_bytes_ = 0;  ///< its memory after the last shrink()
};

}  // namespace inkmesh::core
