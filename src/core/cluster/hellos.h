// Decides from Hellos which processes are peers, what this node says in its own, and which role it has in the cluster.
#pragma once

#include <optional>

#include "core/cluster/cluster_map.h"
#include "core/cluster/durable_state.h"
#include "core/cluster/identity.h"
#include "core/cluster/lost_nodes.h"
#include "core/cluster/membership.h"
#include "core/cluster/refusals.h"
#include "core/cluster/role.h"
#include "core/cluster/turn.h"
#include "core/cluster/witnesses.h"
#include "inkmesh/core.h"

namespace inkmesh::core {

struct ClusterParts;

/// This node's part in a change of the node list. See ListChange for the fields.
struct ListPosition {
  bool joins = false;
  bool leaves = false;
  bool has_agreed_list = false;
  bool has_acknowledged = false;
};

/// What Hellos needs of parts that it may not include. Core::Parts implements it.
class HelloContext {
 public:
  virtual ListPosition list_position() const = 0;
  /// That process has handed off its strokes, and is about to learn that it has left.
  virtual bool has_handed_off(const Hello& hello) const = 0;
  /// The peer has seen this node's store at that position.
  virtual void on_witnessed(NodeIx peer, const StorePosition& position) = 0;
  virtual void on_role(const Role& role) = 0;

 protected:
  ~HelloContext() = default;
};

class Hellos {
 public:
  Hellos(ClusterParts& parts, HelloContext& context);

  /// Once the context can answer, and before announced().
  void prepare();
  /// In the first turn.
  void start();
  /// These return the contact that the Hello names, with which a session may have begun.
  std::optional<NodeIx> on_answer(const Hello& hello);
  std::optional<NodeIx> on_call(const PeerDialled& call);
  /// Tells the processes that have dialled this node as `peer` whose frames it accepts.
  void answer(NodeIx peer, const Epoch& accepts);

  /// Gives the cluster an id, if that is this node's task now.
  void found_cluster();
  /// Tells the mesh if this node's profile has changed.
  void announce();
  /// Tells the mesh the contacts, the list in force and the profile.
  void set_peers();
  const Profile& announced() const {
    return announced_;
  }

  /// With each tick, and when a peer has told this node that it joins or was removed.
  void update_role();
  const Role& role() const {
    return role_;
  }
  /// The store is new or was replaced, so only the cluster file says that this node is a member. A node that it has not met may be a running cluster,
  /// which would not know of the strokes that this one acknowledges. That ends when a peer with an intact store has the same node list in
  /// force, or when all peers have.
  bool is_unplaced() const {
    return is_unplaced_;
  }
  /// When that was so last; 0: never.
  MonotonicMs unplaced_ms() const {
    return unplaced_ms_;
  }

 private:
  /// A starting node dials its own address, where another process may answer.
  void on_own_address(const Hello& hello);
  void after_hello(NodeIx peer, const Hello& hello);
  void set_removed_by(const NodeId& peer, bool is_removed);
  /// Returns `accepts` for a caller that is on no list of this node.
  Epoch answer_stranger(const PeerDialled& call);
  Profile profile() const;
  void update_standing();
  bool is_list_confirmed() const;

  const CoreSettings& settings_;
  Turn& turn_;
  const ClusterMap& cluster_;
  DurableState& state_;
  Identity& identity_;
  Refusals& refusals_;
  Membership& membership_;
  const Witnesses& witnesses_;
  LostNodes& lost_nodes_;
  HelloContext& context_;
  Role role_;
  bool is_removed_ = false;  ///< some peer's removal notice is in force
  bool is_unplaced_;
  Profile announced_;
  MonotonicMs started_ms_ = 0;
  MonotonicMs unplaced_ms_ = 0;
};

}  // namespace inkmesh::core
