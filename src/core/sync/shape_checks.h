// Adds to a publish what its sender cannot know of shapes, before the node decides on it:
//
//   a replacement (Publish::replaces)    gets the `NAME~replaced` of the stroke that it removes
//   a permanent removal                  gets the marks of the shapes that it finishes (model/shapes.h), and of its strokes' ops (model/resolved_ops.h).
//                                        After a clash it also gets the copies of its strokes, and the other strokes with their ops
//   a later version of a shape           gets nothing, but waits until the node knows the finished shapes
//
// The first two need the strokes that they list, so they may wait for a round of catch-up. A single stroke is taken from memory, or read.
// All other questions need a scan of the log and the history, which is kept for a moment, so that a series of removals reads them once.
// A publish with a `NAME~replaced` waits only if it is the first since a drawing with a permanent removal was loaded.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/log/basics.h"
#include "core/sync/catch_up.h"
#include "inkmesh/event.h"
#include "model/shapes.h"

namespace inkmesh::core {

class ShapeChecks : Basics {
 public:
  /// The state of one publish.
  struct Wait {
    MonotonicMs since_ms = 0;  ///< its arrival
    CatchUp::Round round = 0;
    std::map<std::pair<Origin, Seq>, std::shared_ptr<std::optional<Strokes>>> reads = {};
  };

  /// `on_read`: runs when the store has answered, and publishes should be tried again.
  ShapeChecks(const Basics& basics, CatchUp& catch_up, std::function<void()> on_read)
      : Basics(basics), catch_up_(catch_up), on_read_(std::move(on_read)) {}

  /// Begins or continues the check. True once it has ended, which may have changed the publish. Then the publish must be decided at once.
  bool passes(ChannelLog& log, Publish& publish, Wait& wait);
  /// True if a publish has waited for a round since the last call.
  bool take_awaits_round() {
    return std::exchange(awaits_round_, false);
  }
  /// Drops the scans that nobody has used lately.
  void expire();

 private:
  struct Scan {
    std::uint64_t generation = 0;  ///< see ChannelLogs::generation()
    ShapeIndex shapes = {};
    RangeSet removed = {};
    Cursor upto = {};
    MonotonicMs used_ms = 0;
    bool is_reading = false;
    bool is_damaged = false;  ///< it lacks strokes

    void add(const Stroke& entry);
  };

  bool inherit(ChannelLog& log, Publish& publish, Wait& wait);
  bool add_marks(ChannelLog& log, Publish& publish, Wait& wait);
  bool knows_finished(ChannelLog& log);

  // Each returns false, nothing or null while the publish has to wait.

  bool has_caught_up(ChannelLog& log, Wait& wait);
  /// A stroke that the log has. Null: it cannot be read any more.
  std::optional<StrokePtr> stroke_at(ChannelLog& log, const Origin& origin, Seq seq, Wait& wait);
  /// With all appended strokes.
  const Scan* scan_of(ChannelLog& log);

  bool make_room();
  static bool add_recent(const ChannelLog& log, Scan& scan);
  void read(ChannelLog& log, const std::shared_ptr<Scan>& scan);

  CatchUp& catch_up_;
  const std::function<void()> on_read_;
  std::map<ChannelRef, std::shared_ptr<Scan>> scans_;
  bool awaits_round_ = false;
};

}  // namespace inkmesh::core
