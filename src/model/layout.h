// The layout of one node list: which nodes are the homes of a channel, and which copies are enough for an acknowledgement.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "inkmesh/node_list.h"
#include "model/by_peer.h"

namespace inkmesh::core {

class Layout {
 public:
  /// `index_of` gives each node its number.
  Layout(const NodeList& list, const std::function<NodeIx(const NodeId&)>& index_of);

  const std::shared_ptr<const NodeList>& list() const {
    return list_;
  }
  /// By id.
  const std::vector<NodeIx>& nodes() const {
    return nodes_;
  }
  bool has(NodeIx node) const {
    return node < spots_.size() && spots_[node].is_listed;
  }
  /// Homes of a channel: at most as many as there are nodes.
  std::size_t replicas() const {
    return replicas_;
  }
  /// Equal for lists with the same homes and quorums. A list without shared machines and without zones has the hash of release 0.1.0.
  std::uint64_t hash() const {
    return hash_;
  }
  /// For people: "2 nodes", "2 machines", "3 machines in 2 zones".
  std::string quorum_text() const;
  /// False for a node that is not on the list.
  bool same_machine(NodeIx a, NodeIx b) const {
    return has(a) && has(b) && spots_[a].machine == spots_[b].machine;
  }
  bool same_zone(NodeIx a, NodeIx b) const {
    return has(a) && has(b) && spots_[a].zone == spots_[b].zone;
  }

  /// All nodes for a channel: its homes, and then those that stand in for them. Each node has a weight for the channel (highest random
  /// weight: Thaler and Ravishankar, 1998). The next home is the heaviest node of the machines with the fewest homes, and among these of the
  /// zones with the fewest.
  std::vector<NodeIx> order(std::uint64_t channel_hash) const {
    return first_of(channel_hash, nodes_.size());
  }
  /// The first replicas() of order(). All nodes for kDeletionsChannel. The homes are always a quorum, unless there are none.
  std::vector<NodeIx> homes(std::uint64_t channel_hash) const {
    return first_of(channel_hash, channel_hash == deletions_hash_ ? nodes_.size() : replicas_);
  }

 private:
  friend class Quorum;

  struct Spot {
    bool is_listed = false;
    std::uint16_t rank = 0;     ///< its place in `nodes_`
    std::uint16_t machine = 0;  ///< machines and zones are numbered as they come in `nodes_`
    std::uint16_t zone = 0;
    std::uint64_t hash = 0;  ///< of its id
  };

  std::vector<NodeIx> first_of(std::uint64_t channel_hash, std::size_t count) const;
  void spread_homes(std::vector<NodeIx>& order) const;

  std::shared_ptr<const NodeList> list_;
  std::vector<NodeIx> nodes_;
  std::vector<Spot> spots_;  ///< by node
  std::size_t machines_ = 0;
  std::size_t zones_ = 0;
  std::size_t replicas_;
  std::size_t ack_;
  std::size_t ack_zones_;
  bool is_spread_ = false;        ///< places change the order of some channels
  bool counts_machines_ = false;  ///< false: each node counts for `ack`, as there are fewer machines
  std::uint64_t hash_ = 0;
  std::uint64_t deletions_hash_;
};

/// Counts nodes until their copies of a stroke are enough for its acknowledgement: they are on `ack` machines in `ack_zones` zones.
class Quorum {
 public:
  /// With `next`, the nodes must be enough for both lists. The layouts must outlive it.
  explicit Quorum(const Layout& layout, const Layout* next = nullptr) : counts_{Count{&layout}, Count{next}} {}

  /// Returns false if the node adds nothing that was missing.
  bool add(NodeIx node);
  bool is_reached() const;

 private:
  /// Different numbers, up to as many as are needed.
  struct Distinct {
    bool add(std::uint16_t number, std::size_t needed);

    std::array<std::uint16_t, 16> numbers = {};
    std::size_t size = 0;
  };
  struct Count {
    const Layout* layout = nullptr;
    Distinct machines = {};
    Distinct zones = {};
  };

  std::array<Count, 2> counts_;
};

}  // namespace inkmesh::core
