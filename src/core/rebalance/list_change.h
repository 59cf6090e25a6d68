// A change of the node list while the nodes run. The operator gives the next list to one node after the other. The old list stays in force
// until the homes of the next one have all strokes: so `complete` and anti-entropy hold throughout, and no node needs a resync.
//
//              all nodes have the next list             the move is done            all nodes have moved
//   waiting -------------------------------> moving ---------------------> moved ------------------------> the next list is in force
//      |                                        ^                            |                                        ^
//      |                                        +----------------------------+ a node has restarted                   |
//      +--- a peer has started with only the next list, which it has in force at once: this node resyncs -------------+
//
// The last way skips the move. list_rules.h decides when that is safe, and for which nodes each stage waits.
//
// From `moving` on, new strokes go to the homes of both lists, and an acknowledgement needs a quorum of each (joint consensus: Ongaro and
// Ousterhout, 2014).
//
// A node that joins knows only the next list. The others do not count it, and tell it so: it takes no clients and acknowledges nothing until
// the list is in force. A node that leaves sends its clients away from `moving` on. The others do not wait for leaving nodes that are
// down, unless these may have the only copies of a stroke and were not given up (lost_nodes.h). Only nodes that are down can leave while others join.
//
// Nodes tell each other their stage with ListProgress.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/cluster/lost_nodes.h"
#include "core/log/basics.h"
#include "core/rebalance/list_rules.h"
#include "core/rebalance/move.h"
#include "core/replication/pending_acks.h"
#include "inkmesh/node_list.h"

namespace inkmesh::core {

class ListChange : Basics {
 public:
  ListChange(const Basics& basics, DurableState& state, LostNodes& lost, Replication& replication,
             HistoryHandoff& history, const PendingAcks& acks, AntiEntropy& anti_entropy);

  /// The next task of the caller.
  enum class Step {
    none,
    begin_move,
    take,             ///< the next list: all nodes have moved
    take_and_resync,  ///< the next list: a peer has it in force, and strokes may not have moved
  };
  /// `has_clients`: that this node has not sent away yet.
  Step tick(bool has_clients);
  /// With each tick and each answer of the index.
  void advance() {
    if (cluster_.moving_to() != nullptr && !is_dropped_) move_.advance();
  }

  /// The next list is another one, or there is none any more. Returns `begin_move` if an earlier process had begun the move to it.
  Step on_next_list();
  /// The caller has taken a step, with ClusterMap. `was_joining`: joins() before it.
  void on_step(Step step, bool was_joining = false);
  /// In place of on_step(), at a node that has left.
  void on_left();
  void on_progress(NodeIx peer, ListProgress progress);
  /// Counts for nodes that leave and are down.
  void give_up(const std::vector<NodeId>& ids);
  void on_given_up(const NodesGivenUp& message);
  void on_new_process(NodeIx peer);
  /// The node is no contact any more.
  void forget(NodeIx peer);
  /// Tells the peer this node's stage, if there is anything to tell.
  void tell(NodeIx peer);

  /// This node has given its strokes to the homes of the next list.
  bool has_moved() const {
    return cluster_.moving_to() != nullptr && move_.is_done();
  }
  /// The peers have this node only on their next list.
  bool joins() const;
  /// The peer has this node only on its next list, or had it so before it put that list in force.
  bool is_added_by(NodeIx peer) const {
    return peers_[peer].receiver_joins;
  }
  /// The next list lacks this node, and the move to it has begun or is over.
  bool leaves() const {
    return (cluster_.moving_to() != nullptr && cluster_.leaves()) || is_dropped_ || cluster_.has_left();
  }
  /// See Profile.
  bool has_agreed_list() const {
    return has_agreed_list_;
  }
  /// This node has helped to acknowledge strokes. If it turns out to be joining, the others must learn of them (Uncounted).
  bool has_acknowledged() const {
    return acks_.has_acknowledged() || has_peer_strokes_;
  }
  /// A peer with this node's list has sent strokes of its own.
  void note_peer_strokes() {
    has_peer_strokes_ = true;
  }
  /// Keeps has_acknowledged() for the next process. Call it before the turn's strokes go to the store.
  void note_strokes(bool has_own);
  /// That process has handed over its strokes, and is about to learn that it has left.
  bool has_left(const Hello& hello) const {
    return left_.count(make_origin(hello.node, hello.epoch)) != 0;
  }
  ListChangeStatus status() const;
  void check_invariants() const;

 private:
  using Stage = ListProgress::Stage;

  /// Only with a next list.
  ListRules rules() const;
  ContactFacts facts_of(NodeIx contact) const;
  Step follow(ListRules::Elsewhere elsewhere);
  bool prepare_sums();
  void end();
  void tell_all();

  DurableState& state_;
  LostNodes& lost_;
  const PendingAcks& acks_;
  Move move_;
  bool has_agreed_list_;
  bool has_peer_strokes_;
  Awaited<RangesSummed> sums_;  ///< of the next list
  bool has_sums_ = false;
  ByPeer<ListProgress> peers_;  ///< the last note of the peer's process
  Stage stage_ = Stage::waiting;
  bool has_told_ = false;            ///< of a next list: peers must learn that there is none any more
  bool is_dropped_ = false;          ///< a peer has the next list in force, before this leaving node has moved
  MonotonicMs told_ms_ = 0;          ///< all peers
  MonotonicMs follow_since_ms_ = 0;  ///< since when a peer has the next list in force; 0: none has
  std::set<Origin> left_;            ///< see has_left()
};

}  // namespace inkmesh::core
