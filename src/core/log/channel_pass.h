// A pass over the channels of the store, including cold ones, in the order of their hashes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <vector>

#include "core/log/paged_pass.h"

namespace inkmesh::core {

class ChannelPass {
 public:
  /// The pass comes to these channels after those so far. It has all that are committed now.
  void add(HashRange range) {
    ranges_.push_back(range);
  }
  bool running() const {
    return !ranges_.empty() || pages_.is_busy();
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
  PagedPass<ChannelsListed> pages_;
  std::uint64_t place_ = 0;
};

}  // namespace inkmesh::core
