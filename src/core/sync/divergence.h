// Detects that a peer's data contradicts this node's. A fork is reported to the operator. Evidence that this node's store has lost data
// starts a resync.
#pragma once

#include <cstdint>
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

  /// Checks the last stroke of a peer's run. False: another process has numbered it under this one's origin, so the run must be dropped.
  bool admits(NodeIx peer, const ChannelLog& log, const Stroke& last);
  /// Equal heads must have equal running hashes.
  void compare(NodeIx peer, const ChannelLog& log, const Offer& offer);
  /// The peer has seen this node's store at that position, which must be in its past.
  void on_witnessed(NodeIx peer, const StorePosition& position);

  /// Since the start.
  std::uint64_t forks() const {
    return forks_;
  }

 private:
  void on_loss(ResyncReason reason, const std::string& evidence);

  DurableState& state_;
  Witnesses& witnesses_;
  AntiEntropy& anti_entropy_;
  DiskLosses& disk_losses_;
  std::uint64_t forks_ = 0;
};

}  // namespace inkmesh::core
