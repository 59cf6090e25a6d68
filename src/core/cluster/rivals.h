// Two processes that run under one node id by mistake. Membership decides which one is the peer, and this part reports the other one.
// It also finds out whether this process is the other one: the peers' answers name the epoch whose frames they accept.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class Rivals {
 public:
  Rivals(Turn& turn, const ClusterMap& cluster, Epoch own_epoch)
      : turn_(turn), cluster_(cluster), own_epoch_(std::move(own_epoch)) {}

  /// `is_accepted`: some peer accepts the frames of this process.
  void tick(bool is_accepted);
  /// The node is no contact any more.
  void forget(NodeIx node);

  // ---- a peer's rival -----------------------------------------------------------------------------------------------

  /// `caller` has dialled this node under the peer's id, while the process `used` is the peer and answers at its address.
  void note_duplicate(NodeIx peer, const DuplicateProcess& caller, const Epoch& used);
  /// Another process is the peer now.
  void forget_duplicate(NodeIx peer) {
    duplicates_[peer].reset();
  }
  /// A second process that has kept calling under the peer's id.
  std::optional<DuplicateProcess> duplicate(NodeIx peer) const;

  // ---- this process's rival -----------------------------------------------------------------------------------------

  /// The peer has answered that it accepts the frames of that epoch of this node. Empty: of none, or its answer does not count.
  /// `is_doubtful`: it may belong to another cluster, so its answer counts only if most peers give such an answer.
  void note_accepted(NodeIx peer, const Epoch& accepts, bool is_doubtful = false);
  /// The connection on which the peer has answered is lost.
  void note_disconnected(NodeIx peer) {
    verdicts_[peer].for_other.reset();
  }
  /// The peers use another process in this one's place.
  bool superseded() const {
    return superseded_;
  }
  const Epoch& superseded_by() const {
    return rival_;
  }
  /// For people: why this process takes no clients while it is superseded.
  std::string why_superseded() const;
  /// Another process ran as this node under that epoch, while this one ran.
  bool is_rival(const Epoch& epoch) const {
    return !epoch.empty() && epoch == rival_;
  }

 private:
  struct Duplicate {
    DuplicateProcess process;
    Epoch used;
    MonotonicMs since_ms = 0;
    MonotonicMs heard_ms = 0;
    MonotonicMs logged_ms = 0;  ///< 0: not reported
  };
  /// Consecutive answers of a peer that name another process of this node.
  struct ForOther {
    Epoch epoch;  ///< in the last one
    MonotonicMs first_ms = 0;
    MonotonicMs last_ms = 0;
    bool is_doubtful = false;

    MonotonicMs lasted_ms() const {
      return last_ms - first_ms;
    }
  };
  struct Verdicts {
    bool was_for_us = false;  ///< the peer has accepted this process at some time
    std::optional<ForOther> for_other;
  };

  void check_duplicate(NodeIx node);
  void check_superseded(bool is_accepted);

  Turn& turn_;
  const ClusterMap& cluster_;
  const Epoch own_epoch_;
  ByPeer<std::optional<Duplicate>> duplicates_;
  ByPeer<Verdicts> verdicts_;
  Epoch rival_;  ///< the last process that a peer used in this one's place
  bool superseded_ = false;
};

}  // namespace inkmesh::core
