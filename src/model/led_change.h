// A node whose store has lost data may be the first to put a new node list in force. After a restart, its Hello looks like that of an old
// backup with the same list, which peers must not follow. So the node records that it has seen the move end, and tells its peers again.
//
// The record is a value of NodeState::agreed_list that release 1.0.0 reads as no agreed list. Each later loss deletes it, because the store
// may then be a backup from before further changes.
#pragma once

#include <cstdint>

#include "inkmesh/node_state.h"

namespace inkmesh {

constexpr std::uint64_t mark_of_led_change(std::uint64_t list_hash) {
  return ~list_hash;
}

inline void forget_led_change(NodeState& state) {
  if (state.list && state.agreed_list == mark_of_led_change(hash_of(*state.list))) state.agreed_list = 0;
}

}  // namespace inkmesh
