// Interest: the channels that a node's clients have open. Strokes go only to interested nodes, to homes and to their stand-ins.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"
#include "inkmesh/mesh_message.h"
#include "model/split_map.h"

namespace inkmesh::core {

class Interest {
 public:
  /// `provisional_max`: channels of one peer that are known from its pulls only.
  Interest(Turn& turn, const ClusterMap& cluster, std::size_t provisional_max);

  // ---- which peers are interested; channels by channel_hash() --------------------------------------------------------

  /// Also true while this node has missed a change of the peer's interest. False for a peer of unknown().
  bool interested(NodeIx peer, std::uint64_t channel) const;
  /// All interested peers, ascending. Valid until the next call or change.
  const std::vector<NodeIx>& interested(std::uint64_t channel) const;
  /// Peers that have not told their interest since they started, ascending; and this node.
  const std::vector<NodeIx>& unknown() const {
    return unknown_;
  }
  bool is_unknown(NodeIx peer) const {
    return peers_[peer].state == State::unknown;
  }

  // ---- how nodes learn that -----------------------------------------------------------------------------------------
  // Each node tells all others its set, as numbered changes: only the first subscriber of a channel and the last one to leave are a
  // change. Heartbeats carry the number and a digest of the set. A peer that misses a number, or sees another digest, asks for the full
  // set (InterestWant, InterestFull). Until that comes, the set is stale, and counts as interest in every channel.

  // This node's set.

  /// A client subscribes. True for the first one.
  bool open(std::uint64_t channel);
  /// A client leaves. True for the last one.
  bool close(std::uint64_t channel);
  std::size_t size() const {
    return counts_.size();
  }
  bool ours(std::uint64_t channel) const {
    return counts_.find(channel) != nullptr;
  }
  /// Subscribers of this node.
  std::uint32_t count(std::uint64_t channel) const {
    const std::uint32_t* const count = counts_.find(channel);
    return count == nullptr ? 0 : *count;
  }
  std::uint64_t version() const {
    return version_;
  }
  std::uint64_t digest() const {
    return digest_;
  }
  InterestFull full() const;
  /// The turn's changes as the next version; nothing when there are none.
  std::optional<InterestDelta> flush();

  // The peers' sets.

  /// The peer has restarted: its set is unknown until the first one comes.
  void forget(NodeIx peer);

  struct Change {
    bool want_full = false;             ///< a change is missing: ask for the full set
    std::vector<std::uint64_t> opened;  ///< channels that the peer has newly open
    std::vector<std::uint64_t> closed;
  };
  Change apply(NodeIx peer, const InterestDelta& delta);
  Change apply(NodeIx peer, const InterestFull& full);
  /// Compares the set with a heartbeat.
  Change check(NodeIx peer, std::uint64_t version, std::uint64_t digest);
  /// The peer pulled the channel for a subscriber, before its gossip came. That counts for two seconds.
  Change add_provisional(NodeIx peer, std::uint64_t channel);

  /// The peer's set is neither unknown nor stale.
  bool is_current(NodeIx peer) const {
    return peers_[peer].state == State::current;
  }
  std::size_t size(NodeIx peer) const {
    return peers_[peer].channels.size();
  }
  std::size_t provisional(NodeIx peer) const {
    return peers_[peer].provisional.size();
  }
  /// Removes old provisional channels.
  void tick();

 private:
  enum class State { unknown, stale, current };
  struct Peer {
    State state = State::unknown;
    std::uint64_t version = 0;
    std::uint64_t digest = 0;
    MonotonicMs asked_ms = 0;
    std::unordered_set<std::uint64_t> channels;
    std::unordered_map<std::uint64_t, MonotonicMs> provisional;          ///< until when
    std::deque<std::pair<MonotonicMs, std::uint64_t>> provisional_ends;  ///< at the earliest, by time
  };

  void set_current(NodeIx node);
  void set_stale(NodeIx node);
  Change want_full(Peer& peer);
  void list(NodeIx node, std::uint64_t channel);
  void unlist(NodeIx node, std::uint64_t channel);

  Turn& turn_;
  const ClusterMap& cluster_;
  const std::size_t provisional_max_;
  SplitMap<std::uint64_t, std::uint32_t> counts_{turn_.hash_seed()};  ///< subscribers of this node
  std::map<std::uint64_t, bool> changed_;  ///< in this turn: whether it was open when the turn began
  std::uint64_t version_ = 0;
  std::uint64_t digest_ = 0;  ///< xor of the mixed hashes
  ByPeer<Peer> peers_;
  /// The peers' sets once more, by channel: ascending, none empty.
  SplitMap<std::uint64_t, std::vector<NodeIx>> by_channel_{turn_.hash_seed()};
  std::vector<NodeIx> unknown_;                ///< ascending
  std::vector<NodeIx> stale_;                  ///< ascending
  mutable std::vector<NodeIx> open_or_stale_;  ///< the last answer of interested(), where some set is stale
};

}  // namespace inkmesh::core
