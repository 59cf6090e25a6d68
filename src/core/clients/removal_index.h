// Knows which strokes of a channel are hidden, for readers that get only what is painted: plain streams, and pages that scroll back.
//
// Other readers apply removals themselves, so the store has no such index. A channel gets one with its first such reader. New removals are
// added with their commit. Stored ones are read from the newest backwards, and only as far as a reader needs: a removal is newer than its
// stroke, give or take the error of the clocks.
//
// The index starts over after a compaction, which bounds it by the drawing's log. It also does after a search for duplicates, which
// follows each repair.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "core/clients/walk_reads.h"
#include "core/log/channel_states.h"
#include "model/hidden_strokes.h"
#include "model/ordered_walk.h"

namespace inkmesh::core {

class RemovalIndex {
 public:
  explicit RemovalIndex(ChannelLogs& logs) : store_(logs.store()), channels_(logs) {}

  /// True if hides() is right for the strokes from that time on. Otherwise take_awaited() names the channel later.
  bool covers(ChannelLog& log, TimeUs ts);
  /// True if the stroke is removed, or a later version has replaced it.
  bool hides(const ChannelLog& log, const Stroke& stroke) const;
  /// The channels whose readers should ask again.
  std::vector<ChannelRef> take_awaited() {
    return std::exchange(progressed_, {});
  }

  /// take_awaited() has something: the next turn should come at once.
  bool pending() const {
    return !progressed_.empty();
  }

  void on_committed(const ChannelLogs::Batch& strokes);
  void on_compacted(ChannelLog& log);
  /// At the end of a turn: starts the reads that readers wait for.
  void flush();

 private:
  struct Index {
    OrderedWalk unread;
    std::uint32_t search_version = 0;  ///< DuplicateSearch::version when it began
    HiddenStrokes hidden = {};
    TimeUs wanted_ts = kNumberMax;
    bool is_reading = false;  ///< or queued

    bool covers(TimeUs ts) const;
  };
  struct State : ChannelState {
    std::shared_ptr<Index> index;
  };
  struct Scan {
    ChannelRef log;
    std::shared_ptr<Index> index;
  };

  static std::shared_ptr<Index> new_index(const ChannelLog& log);
  void on_read(const Scan& scan, const WindowRead& read, const ReadDone& done);

  StoreRequests& store_;
  const ChannelStates<State> channels_;
  std::deque<Scan> queued_;  ///< they take turns, one read each
  std::size_t reads_ = 0;    ///< open at the store
  std::vector<ChannelRef> progressed_;
};

}  // namespace inkmesh::core
