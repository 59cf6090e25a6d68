// The part of a channel's view (view.h) that no reader may get: strokes that were removed permanently, and versions of finished shapes.
// The store withholds the former from every read (model/withholding_reader.h), so this set is for strokes that come from memory or
// arrive after their removal.
#pragma once

#include <cstddef>

#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

struct ChannelLog;

class PermanentRemovals {
 public:
  bool has_stored = false;      ///< the channel was loaded with permanent removals
  bool has_expunged = false;    ///< a person has removed strokes permanently
  bool lacks_finished = false;  ///< the channel was loaded with such a removal, and finished() may lack its marks

  /// A removal of `log`, the owner of this set, is visible.
  void add(const ChannelLog& log, const RangeSet& removes);
  /// `forgotten`: see StoredChannel.
  void add_stored(const ChannelLog& log, const RangeSet& forgotten);
  /// Keeps only strokes that are in memory or have not arrived.
  void trim(const ChannelLog& log);
  bool has(const Stroke& stroke) const;

  /// Notes the shapes that committed `removes` finish. Returns true if one is new.
  bool add_finished(const RangeSet& removes);
  /// The marks of the finished shapes (model/shapes.h).
  const RangeSet& finished() const {
    return finished_;
  }
  bool is_of_finished_shape(const Stroke& stroke) const;

 private:
  RangeSet finished_;
  RangeSet by_epoch_;              ///< numbers, by the epoch of their origin
  std::size_t trimmed_bytes_ = 0;  ///< its memory after the last trim()
};

}  // namespace inkmesh::core
