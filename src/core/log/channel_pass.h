// A pass over the channels of the store, also those at rest. It lists them page by page, and wakes a few at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "core/log/channel_log.h"

namespace inkmesh::core {

class ChannelPass {
 public:
  /// The pass comes to these channels after those so far. It has all that are committed now.
  void add(HashRange range) {
    ranges_.push_back(range);
  }
  bool running() const {
    return !ranges_.empty() || page_.is_open() || !listed_.empty() || !waking_.empty();
  }
  /// The hash of the last channel that the pass has come to.
  std::uint64_t place() const {
    return place_;
  }

  /// `hash`: channel_hash() of the channel.
  using IsWanted = std::function<bool(std::uint64_t hash, const ListedChannel& channel)>;
  /// Returns wanted channels that are known now: at most `room`, unless an earlier call had more. Goes no further than the hash `upto`.
  std::vector<ChannelRef> advance(ChannelLogs& logs, std::size_t room, const IsWanted& is_wanted,
                                  std::uint64_t upto = UINT64_MAX);

 private:
  void ask(ChannelLogs& logs);

  std::deque<HashRange> ranges_;
  Awaited<ChannelsListed> page_;
  std::deque<ListedChannel> listed_;
  std::vector<ChannelRef> waking_;
  std::uint64_t place_ = 0;
};

}  // namespace inkmesh::core
