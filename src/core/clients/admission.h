// Whether this node takes clients. A node that has a fault (a full or hanging disk, a wrong clock, an expired certificate) sends its
// people to nodes without one, and takes none until it has been well for some seconds. While no other node is better off, it serves what it can.
//
//   takes clients --- it has a fault, and some peer has none ---> sends clients away
//                 <-- well for kWellMs, or no peer is better off -
//
// A node with a fault tells its peers (Unfit), so that they do not send their clients to it.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "core/clients/connections.h"
#include "core/cluster/timing.h"
#include "core/log/basics.h"
#include "inkmesh/problem.h"
#include "inkmesh/types.h"

namespace inkmesh::core {

class Admission : Basics {
 public:
  static constexpr const char* kDraining = "draining: the node is about to stop";

  /// The faults of this node now.
  struct State {
    /// Why clients are better served by other nodes, for people: `full: the disk has no room for new strokes`.
    std::vector<Problem> faults;
    /// Why the peers do not count this process: another one runs as this node, or it joins or leaves. Nothing: they do.
    std::optional<Problem> excluded;
    std::string starting;  ///< what the start waits for. Empty: nothing
    bool draining = false;
  };

  Admission(const Basics& basics, const Connections& connections) : Basics(basics), connections_(connections) {}

  void tick(State state);
  void on_unfit(NodeIx peer) {
    unfit_ms_ = peers_[peer].unfit_ms = turn_.ms();
  }
  /// Some peer has sent Unfit lately.
  bool has_unfit_peer() const {
    return unfit_ms_ != 0 && turn_.ms() < unfit_ms_ + kUnfitMs;
  }
  /// A client has connected, maybe before it could be refused.
  void on_opened(ConnId conn);

  /// Why this node's clients are sent away; empty: they are not.
  const std::vector<Problem>& sent_away_for() const {
    return away_for_;
  }
  /// False once all of them were told.
  bool has_clients() const {
    return away_for_.empty() || !to_send_away_.empty();
  }

 private:
  struct Peer {
    MonotonicMs unfit_ms = 0;  ///< when it reported that last; 0: never
    MonotonicMs full_ms = 0;   ///< when its store was full last
  };

  bool is_better_off(NodeIx peer) const;
  bool some_is_better_off() const;
  void note_faults(const std::vector<Problem>& faults);
  void send_away(std::vector<Problem> reasons);
  void take(const std::string& refuse_because);

  const Connections& connections_;
  ByPeer<Peer> peers_;
  MonotonicMs unfit_ms_ = 0;        ///< the latest of all peers
  std::vector<Problem> faults_;     ///< the last ones
  MonotonicMs fault_since_ms_ = 0;  ///< 0: the node is well
  MonotonicMs fault_ms_ = 0;        ///< when there was one last
  std::vector<Problem> away_for_;
  std::deque<ConnId> to_send_away_;
  std::string refused_because_;  ///< new clients; empty: they are taken
  MonotonicMs told_ms_ = 0;      ///< when the peers were told that this node is unfit
};

}  // namespace inkmesh::core
