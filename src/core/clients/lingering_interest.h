// Keeps this node interested in a channel for a moment after an event stream has ended. A reader that polls is back at once, and each
// of its polls would otherwise be two changes of interest, which all nodes are told.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>

#include "core/cluster/interest.h"
#include "core/cluster/turn.h"
#include "core/sync/catch_up.h"

namespace inkmesh::core {

class LingeringInterest {
 public:
  /// A balancer sends the next poll to another node, so it may take a few polls until one comes back.
  static constexpr MonotonicMs kLingerMs = 30'000;
  /// Interest in further channels ends at once.
  static constexpr std::size_t kChannelsMax = 1'000;

  LingeringInterest(const Turn& turn, Interest& interest, CatchUp& catch_up)
      : turn_(turn), interest_(interest), catch_up_(catch_up) {}

  /// To be called before the reader's own interest is closed.
  void keep(ChannelLog& log) {
    if (channels_.size() >= kChannelsMax && !has(log.hash)) return;
    const auto [kept, is_new] = channels_.try_emplace(log.hash, Kept{&log});
    kept->second.until_ms = turn_.ms() + kLingerMs;
    if (is_new) interest_.open(log.hash);
  }

  /// True if Interest::count() has one subscriber too many for this channel_hash().
  bool has(std::uint64_t channel) const {
    return channels_.count(channel) != 0;
  }

  void tick() {
    for (auto it = channels_.begin(); it != channels_.end();) {
      const bool is_over = turn_.ms() >= it->second.until_ms || it->second.log->deleted();
      if (is_over && interest_.close(it->first)) catch_up_.on_closed(*it->second.log);
      it = is_over ? channels_.erase(it) : std::next(it);
    }
  }

 private:
  struct Kept {
    ChannelRef log;
    MonotonicMs until_ms = 0;
  };

  const Turn& turn_;
  Interest& interest_;
  CatchUp& catch_up_;
  std::map<std::uint64_t, Kept> channels_;
};

}  // namespace inkmesh::core
