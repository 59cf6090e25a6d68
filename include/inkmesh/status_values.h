// What the parts of the core keep for its status. Headers include this file and not core_status.h, so that a new metric compiles
// only the sources that fill or read the status.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh {

struct ChannelStatus;
struct CoreStatus;
struct PeerStatus;

/// Another process that runs under a node's id. Its frames are ignored.
struct DuplicateProcess {
  Epoch epoch;
  std::string address;  ///< empty: unknown
};

/// A process with which this node exchanges nothing.
struct RefusedProcess {
  enum class Reason : std::uint8_t {
    other_cluster,    ///< its store has another cluster id
    wrong_address,    ///< it calls under a peer's id, and nobody answers at that peer's address
    does_not_call,    ///< it answers at a peer's address, and never calls this node
    other_addresses,  ///< one side is new, and the two cluster files have different addresses
    removed,          ///< it was a node of this cluster
  };
  NodeId node;
  std::string address;  ///< empty: unknown
  Reason reason = Reason::other_cluster;
  std::string text = {};  ///< for operators: what happened, and what to do
};

/// Strokes of a node have times more than a day ahead: its clock was wrong when it numbered them.
struct StrokesAhead {
  NodeId node;
  std::uint64_t ahead_ms = 0;  ///< of the latest time
};

/// Strokes of this node's clients that were sent to a peer.
struct Forwarded {
  std::uint64_t strokes = 0;
  std::uint64_t bytes = 0;  ///< about
};

/// Strokes of a channel that this node's disk returns wrongly.
struct DamagedChannel {
  Channel name;
  std::uint64_t strokes = 0;
  std::vector<NodeId> waits_for;  ///< nodes that may have a copy and have not answered yet
};

/// Strokes that were damaged at this node, and of which no node has a copy. Gaps have taken their place.
struct LostStrokes {
  Channel channel;
  std::uint64_t strokes = 0;
  TimeUs since_us = 0;  ///< when the first of them was given up
  TimeUs last_us = 0;   ///< when the last of them was given up
};

/// See core/clients/disk_health.h.
struct DiskStatus {
  enum class State : std::uint8_t { well, slow, hanging };
  State state = State::well;
  std::string path = {};            ///< of the store
  std::uint64_t waited_ms = 0;      ///< by the oldest operation that has not ended
  std::uint64_t slow_write_ms = 0;  ///< the duration of the last slow write
};

/// Lost strokes and similar permanent losses are reported for this long.
constexpr TimeUs kLostShownUs = TimeUs{30} * 86'400 * 1'000'000;

/// The channels with a fork that a node remembers. It notices further ones again when some have ended.
constexpr std::size_t kForkedChannelsMax = 1000;

}  // namespace inkmesh
