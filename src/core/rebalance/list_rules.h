// The decisions in a change of the node list (list_change.h), from what one node knows at one moment.
// tests/core/rebalance/list_rules_test.cpp has them as tables, and checks the rule below on random facts.
//
// A node that stays puts the next list in force without the move only if one of these holds:
//   - a peer whose store is intact has that list in force, so the move is over;
//   - the node's own list is out of date, so it has no say in who is a member;
//   - the removed nodes that have not handed off their strokes cannot have the only copy of one, or were given up.
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "core/cluster/cluster_map.h"
#include "inkmesh/mesh_message.h"
#include "model/by_peer.h"

namespace inkmesh::core {

/// What this node knows of a node on either list.
struct ContactFacts {
  enum class Link { down, unlinked, reachable };
  enum class List { other, ours, next };
  enum class Store {
    intact,
    resyncing,  ///< for another list, or no heartbeat has told yet
    gone_back,  ///< new, restored or damaged: it may lack strokes that it has acknowledged
  };

  Link link = Link::down;
  List in_force = List::other;
  Store store = Store::resyncing;
  std::optional<ListProgress::Stage> stage =
      {};                  ///< on the way to our next list; nothing: it has not reported that list
  bool was_heard = false;  ///< also by an earlier process of this node
  bool is_given_up = false;
  bool has_agreed_list = false;  ///< see Profile
  bool is_removed = false;       ///< see Profile
  bool says_we_join = false;     ///< see ListProgress::receiver_joins
};

class ListRules {
 public:
  using Stage = ListProgress::Stage;

  /// `cluster` has a next list, and outlives this. `stage` and `has_gone_back`: of this node, as in ContactFacts.
  ListRules(const ClusterMap& cluster, Stage stage, bool has_gone_back, ByPeer<ContactFacts> contacts)
      : cluster_(cluster), stage_(stage), has_gone_back_(has_gone_back), contacts_(std::move(contacts)) {}

  /// What the other nodes have done with the next list.
  enum class Elsewhere {
    pending,   ///< nothing that this node must follow
    finished,  ///< all nodes have moved their strokes, and the list is in force
    in_force,  ///< it is in force, but strokes may not have moved. A report that they have may still come
  };
  Elsewhere elsewhere() const;

  /// The nodes without which the change does not get past that stage, by id.
  std::vector<NodeIx> behind(Stage stage) const;
  /// The peers that have the next list in force, and that this node cannot safely follow.
  std::vector<NodeIx> skipped() const;
  /// This node leaves it to a peer to put the next list in force first. After a restart, nobody could tell this node's list from that of an
  /// old backup, and the change would stop.
  bool lets_peer_lead() const;
  /// The peer is being removed, and is down without having handed off its strokes.
  bool is_gone(NodeIx peer) const {
    return still_holds(peer) && contacts_[peer].link == ContactFacts::Link::down;
  }

 private:
  bool stays(NodeIx node) const {
    return cluster_.layout().has(node) && cluster_.next()->has(node);
  }
  bool has_reached(NodeIx node, Stage stage) const {
    return contacts_[node].stage >= stage;
  }
  bool has_next_list(NodeIx node) const {
    return contacts_[node].in_force == ContactFacts::List::next;
  }
  bool still_holds(NodeIx peer) const {
    return cluster_.layout().has(peer) && !cluster_.next()->has(peer) && !has_reached(peer, Stage::moved);
  }
  /// Which of the nodes that still hold strokes are to be dropped.
  enum class Dropped { those_down, all };
  bool can_do_without(Dropped dropped) const;
  bool may_follow(NodeIx peer) const;
  bool has_outdated_list() const;
  bool is_awaited_as_joiner() const;

  const ClusterMap& cluster_;
  const Stage stage_;
  const bool has_gone_back_;
  const ByPeer<ContactFacts> contacts_;
};

}  // namespace inkmesh::core
