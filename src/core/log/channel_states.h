// The state that a part of the core keeps for a channel while it has something to keep. It lies with the channel, so that the part finds it
// without a search. No other part can reach it, and a channel without it pays for a pointer.
#pragma once

#include <memory>

#include "core/log/channel_log.h"

namespace inkmesh::core {

/// `State` inherits ChannelState. A new user of this class raises ChannelLog::kStates.
template <typename State>
class ChannelStates {
 public:
  explicit ChannelStates(ChannelLogs& logs) : place_(logs.new_state_place()) {}

  /// Null: the channel has none.
  State* find(const ChannelLog& log) const {
    return static_cast<State*>(log.states_[place_].get());
  }
  /// The channel's, made when there is none.
  State& of(ChannelLog& log) const {
    if (log.states_[place_] == nullptr) log.states_[place_] = std::make_unique<State>();
    return *find(log);
  }
  void erase(ChannelLog& log) const {
    log.states_[place_] = nullptr;
  }

 private:
  const std::size_t place_;
};

}  // namespace inkmesh::core
