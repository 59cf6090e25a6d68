// Detects that a peer's data contradicts this node's. A fork is reported to the operator. Evidence that this node's store has lost data
// starts a resync.
#pragma once

#include <cstdint>

#include "core/cluster/epoch_history.h"
#include "core/log/basics.h"
#include "core/sync/anti_entropy.h"

namespace inkmesh::core {

class Divergence : Basics {
 public:
  Divergence(const Basics& basics, EpochHistory& epochs, AntiEntropy& anti_entropy)
      : Basics(basics), epochs_(epochs), anti_entropy_(anti_entropy) {}

  /// Checks the last stroke of a peer's run. False: another process has numbered it under this one's origin, so the run must be dropped.
  bool admits(NodeIx peer, const ChannelLog& log, const Stroke& last);
  /// Equal heads must have equal running hashes.
  void compare(NodeIx peer, const ChannelLog& log, const Offer& offer);
  /// The peer has met this node in `epoch`, which the store must remember.
  void on_met(NodeIx peer, const Epoch& epoch);

  /// Since the start.
  std::uint64_t forks() const {
    return forks_;
  }

 private:
  EpochHistory& epochs_;
  AntiEntropy& anti_entropy_;
  std::uint64_t forks_ = 0;
};

}  // namespace inkmesh::core
