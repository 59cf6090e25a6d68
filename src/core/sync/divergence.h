// Detects that a peer knows of data that this node's store has lost, and starts a resync.
#pragma once

#include <string>

#include "core/cluster/durable_state.h"
#include "core/cluster/witnesses.h"
#include "core/log/basics.h"
#include "core/sync/anti_entropy.h"
#include "core/sync/disk_losses.h"

namespace inkmesh::core {

class Divergence : Basics {
 public:
  Divergence(const Basics& basics, DurableState& state, Witnesses& witnesses, AntiEntropy& anti_entropy,
             DiskLosses& disk_losses)
      : Basics(basics), state_(state), witnesses_(witnesses), anti_entropy_(anti_entropy), disk_losses_(disk_losses) {}

  /// `last`: the last stroke of a peer's run, before that is accepted.
  void on_run(NodeIx peer, const ChannelLog& log, const Stroke& last);
  /// The peer has seen this node's store at that position, which must be in its past.
  void on_witnessed(NodeIx peer, const StorePosition& position);

 private:
  void on_loss(ResyncReason reason, const std::string& evidence);

  DurableState& state_;
  Witnesses& witnesses_;
  AntiEntropy& anti_entropy_;
  DiskLosses& disk_losses_;
};

}  // namespace inkmesh::core
