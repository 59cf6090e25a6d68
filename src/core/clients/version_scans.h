// Reads the later versions of shapes into a channel's view (KnownVersions), for readers that get only what is painted: plain streams, and
// pages that scroll back. Other readers hide earlier versions themselves.
#pragma once

#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "core/clients/walk_reads.h"
#include "core/log/store_requests.h"

namespace inkmesh::core {

class VersionScans {
 public:
  explicit VersionScans(StoreRequests& store) : store_(store) {}

  /// True if View::shows() is right for the strokes from that time on. Otherwise take_awaited() names the channel after the next read.
  bool covers(ChannelLog& log, TimeUs ts);
  /// The channels whose readers should ask again.
  std::vector<ChannelRef> take_awaited() {
    return std::exchange(progressed_, {});
  }
  /// take_awaited() has something: the next turn should come at once.
  bool pending() const {
    return !progressed_.empty();
  }
  /// At the end of a turn: starts the reads that readers wait for.
  void flush();

 private:
  static void on_read(ChannelLog& log, const WindowRead& read, const ReadDone& done);

  StoreRequests& store_;
  std::deque<ChannelRef> queued_;
  std::size_t reads_ = 0;  ///< open at the store
  std::vector<ChannelRef> progressed_;
};

}  // namespace inkmesh::core
