// Notices that so many stores have lost data at once that acknowledged strokes may be missing, and remembers that for the operator.
//
// A store counts as lost from the evidence of a loss until the end of its resync. A new or moved store resyncs too, but has no such evidence.
// A resync ends only after every listed node has handed off what it has. So a stroke can be missing only if all the nodes that had it are
// lost when the first of them ends its resync. That node knows it by then, because each peer says whether it is lost before it answers a
// HandoverQuery. It then makes a DiskLoss, which spreads with the same message, so that a node that was down learns of it too.
//
// An example, with `ack: 2`. ws1 starts with an empty disk while ws3 is down, so its resync waits. Then ws2 loses its disk. When ws3 returns,
// both learn from it that they have run before. Each tells the other, and records the loss. Had ws1 resynced in between, nobody would.
//
// There is one record for the cluster: the later one wins, and a resolved one stays resolved. A record also names the nodes of earlier losses
// that nobody has resolved. It has a meta entry of its own.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/cluster/durable_state.h"
#include "core/log/basics.h"
#include "inkmesh/disk_loss.h"

namespace inkmesh::core {

class DiskLosses : Basics {
 public:
  /// `meta`: the store's entries.
  DiskLosses(const Basics& basics, const DurableState& state, const std::map<std::string, std::string>& meta);

  /// A peer has proved that the store lacks writes, and a resync has begun.
  void note_own_loss();
  /// The peers are adding this node, so what they remember under its id is of a node that was removed.
  void note_joining();
  /// Before the peer's HandoverQuery is answered.
  void tell(NodeIx peer);
  void on_report(NodeIx peer, const LossReport& report);
  /// Ends the warning about the loss with that time, but not about a later one.
  void resolve(TimeUs since_us);
  /// Before anti-entropy, which may end the resync.
  void tick();

  /// Nothing once it is resolved, or 30 days old.
  std::optional<DiskLoss> report() const;

 private:
  /// Why the store resyncs. The numbers are stored.
  enum class Cause { unknown = 0, loss = 1, joining = 2 };

  bool is_lost() const {
    return cause_ == Cause::loss && state_.may_lack_strokes();
  }
  bool is_lost(NodeIx peer) const;
  /// The listed nodes that are lost now, by id, if they are a quorum. Otherwise none.
  std::vector<NodeId> lost_quorum() const;
  void judge();
  void set_cause(Cause cause);
  void record_loss(TimeUs since_us, const std::vector<NodeId>& lost);
  void set_record(DiskLoss loss);
  void tell_all();

  const DurableState& state_;
  DiskLoss record_;
  Cause cause_ = Cause::unknown;
  Cause stored_cause_ = Cause::unknown;
  bool was_lost_ = false;          ///< at any time in this process, so peers may have to hear that it has ended
  ByPeer<Epoch> lost_processes_;   ///< the process that has reported that its store is lost; empty: none
  std::vector<NodeId> recorded_;   ///< lost_quorum() when this process last made a record
  TimeUs last_unresolved_us_ = 0;  ///< the latest record that this process has known while it was not resolved
};

}  // namespace inkmesh::core
