// The nodes of the cluster: their numbers in this process, the node list that is in force, and the next one while the list changes
// (list_change.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "inkmesh/node_list.h"
#include "inkmesh/types.h"
#include "model/by_peer.h"
#include "model/layout.h"

namespace inkmesh::core {

class ClusterMap {
 public:
  /// `self` is on the list.
  ClusterMap(const NodeList& list, const NodeId& self);

  NodeIx self() const {
    return self_;
  }
  /// Also of a node that has left.
  const NodeId& id(NodeIx node) const {
    return ids_[node];
  }
  /// Finds this node and its contacts.
  std::optional<NodeIx> find(std::string_view id) const;

  // ---- the list in force --------------------------------------------------------------------------------------------

  const Layout& layout() const {
    return layout_;
  }
  std::size_t size() const {
    return layout_.nodes().size();
  }
  /// All other nodes, by id.
  const std::vector<NodeIx>& peers() const {
    return peers_;
  }
  std::size_t replicas() const {
    return layout_.replicas();
  }
  /// Nodes with different hashes have different lists in force.
  std::uint64_t list_hash() const {
    return layout_.hash();
  }
  std::vector<NodeIx> order(std::uint64_t channel_hash) const {
    return layout_.order(channel_hash);
  }
  std::vector<NodeIx> homes(std::uint64_t channel_hash) const {
    return layout_.homes(channel_hash);
  }
  /// This node and the peer are homes of the channel.
  bool is_shared(NodeIx peer, std::uint64_t channel_hash) const {
    const std::vector<NodeIx> all = homes(channel_hash);
    return contains(all, self_) && contains(all, peer);
  }
  /// Channels have homes, and not all nodes are.
  bool has_extra_copies() const {
    return replicas() != 0 && replicas() < size();
  }
  /// So few nodes that all of them are asked about a channel.
  bool small() const {
    return size() <= kSmallMax;
  }
  /// The nodes that most likely hold a stroke that was published a moment ago by a node that is gone: in a small
  /// cluster all others, otherwise the homes and their first stand-ins.
  std::vector<NodeIx> likely_holders(std::uint64_t channel_hash) const;

  /// True if a stroke may have been acknowledged although only the peers with `is_named(peer)` have it. `may_have_joined(node)`: a node
  /// that joins may have strokes of which this node knows nothing. `has_lost_own`: this node may have had a copy, too.
  template <typename IsNamed, typename MayHaveJoined>
  bool could_acknowledge(IsNamed&& is_named, MayHaveJoined&& may_have_joined, bool has_lost_own) const {
    Quorum quorum(layout_);
    if (has_lost_own) quorum.add(self());
    bool one_stays = false;
    for (const NodeIx peer : peers_) {
      if (!is_named(peer)) continue;
      quorum.add(peer);
      if (quorum.is_reached()) return true;
      one_stays = one_stays || (next_ && next_->has(peer));
    }
    if (!one_stays) return false;
    // That peer may have the next list in force by now, and count the nodes that join.
    Quorum of_next(*next_);
    for (const NodeIx contact : contacts_) {
      if (layout_.has(contact) ? is_named(contact) : may_have_joined(contact)) of_next.add(contact);
    }
    return of_next.is_reached();
  }
  /// For the copies of a stroke that is acknowledged now. From begin_move() on, they must be enough for both lists.
  Quorum quorum() const {
    return Quorum(layout_, has_left_ ? next() : moving_to());
  }

  // ---- the next list ------------------------------------------------------------------------------------------------

  /// Null: there is none.
  const Layout* next() const {
    return next_ ? &*next_ : nullptr;
  }
  /// The same from begin_move() on.
  const Layout* moving_to() const {
    return is_moving_ ? next() : nullptr;
  }
  /// A node that joins may hold strokes. Before the move, it holds none unless it `was_heard` at some time.
  bool may_have_joined(bool was_heard) const {
    return is_moving_ || was_heard;
  }
  /// There is a next list, and this node is not on it.
  bool leaves() const {
    return next_ && !next_->has(self_);
  }
  /// The nodes that this one has links to: its peers, and those of the next list. None after leave().
  const std::vector<NodeIx>& contacts() const {
    return contacts_;
  }
  bool is_contact(NodeIx node) const {
    return !has_left_ && node != self_ && (layout_.has(node) || (next_ && next_->has(node)));
  }
  bool has_left() const {
    return has_left_;
  }

  /// Replaces the next list. There is none afterwards if `list` is the one in force. Returns false if nothing has changed.
  bool set_next(const NodeList& list);
  void begin_move() {
    is_moving_ = true;
  }
  /// Puts the next list in force. This node is on it.
  void take_next();
  /// The others have put the next list in force. This node is not on it.
  void leave();

 private:
  static constexpr std::size_t kSmallMax = 9;
  static constexpr std::size_t kFirstStandIns = 2;

  Layout layout_of(const NodeList& list);
  void list_peers();

  std::vector<NodeId> ids_;                        ///< of all nodes that this process has known
  std::map<NodeId, NodeIx, std::less<>> numbers_;  ///< the same
  Layout layout_;
  NodeIx self_ = 0;
  std::optional<Layout> next_;
  bool is_moving_ = false;
  bool has_left_ = false;
  std::vector<NodeIx> peers_;
  std::vector<NodeIx> contacts_;
};

}  // namespace inkmesh::core
