// A node cannot know by itself that its disk has gone back to an earlier state, so its peers remember how far it had come.
//
// A store counts its commits. A node reports that count with the frames that it sends anyway, so a peer that counts one of its copies has
// also learned of the commit. Each peer keeps the last count, and repeats it in every answer to the node's Hellos. A process becomes a peer
// only through such an answer, so the node has checked its store before it handles any message of the witness.
//
// An example. In epoch A, ws2 reports commit 70. Its disk is set back to commit 40, and it starts in epoch B, noting that A ended at 40.
// It then reaches commit 90 while it is cut off. When ws3 answers with (A, 70), ws2 resyncs, because its own A never got that far.
#pragma once

#include <cstdint>

#include "core/cluster/durable_state.h"
#include "core/cluster/links.h"
#include "core/cluster/membership.h"

namespace inkmesh::core {

class Witnesses {
 public:
  /// `epoch`: of this process. `position`: see StoreAtStart.
  Witnesses(Turn& turn, const ClusterMap& cluster, const Membership& membership, Links& links, DurableState& state,
            const Epoch& epoch, std::uint64_t position);

  // ---- this node's store --------------------------------------------------------------------------------------------

  enum class Verdict {
    consistent,
    unknown_epoch,  ///< the store has no record of that process
    set_back,       ///< an earlier process had committed more than the store has
    rolled_back,    ///< this very process had: the machine was set back together with its memory
  };
  /// Compares what the peer remembers with the store's past. A loss is reported only once, so the caller must start a resync in this turn.
  Verdict check(NodeIx peer, const StorePosition& witnessed);
  /// The store lacks a stroke of that origin. True, once, if the process before this one has numbered it.
  bool has_lost_own(const Origin& origin);
  /// For each Append.
  void on_committed(const Committed& event);
  /// Adds the reports to the turn's frames. Call it last before Links::flush().
  void report();

  // ---- the stores of peers ------------------------------------------------------------------------------------------

  void on_report(NodeIx peer, const Stored& report);
  /// What this node remembers of the peer's store.
  const StorePosition& witnessed(NodeIx peer) const;
  /// The epoch in which this node met the peer before its present one; empty: none.
  const Epoch& former_epoch(NodeIx peer) const {
    return peers_[peer].former_epoch;
  }
  /// A session with the peer has begun or ended.
  void on_session(NodeIx peer);
  /// Stores the latest reports every few seconds, because each one would cost a flush.
  void tick();
  /// Stores them now.
  void save();

 private:
  struct Peer {
    StorePosition unsaved;  ///< its latest report, unless the state has that
    Epoch former_epoch;
    std::uint64_t reported = 0;  ///< to the peer, in this session
    /// The peer has revealed a loss, and keeps its evidence until a later Append shows that the state is on the disk.
    Ticket silent_before = 0;
  };

  /// True if the peer has been sent a report.
  bool report_to(NodeIx peer);
  void save(NodeIx peer);

  Turn& turn_;
  const ClusterMap& cluster_;
  const Membership& membership_;
  Links& links_;
  DurableState& state_;
  StorePosition own_;
  Ticket committed_ = 0;  ///< the last Append on the disk
  Origin last_origin_;    ///< of the process before this one; empty: there was none, or its loss is known
  ByPeer<Peer> peers_;
  bool may_owe_ = true;        ///< false: no contact has needed a report since the last commit, session or tick
  std::size_t next_idle_ = 0;  ///< rotates over the contacts
  MonotonicMs report_ms_ = 0;  ///< when a peer without other traffic may get the next report
  MonotonicMs save_ms_ = 0;
};

}  // namespace inkmesh::core
