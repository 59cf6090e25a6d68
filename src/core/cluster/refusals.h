// The processes with which this node exchanges nothing, and why. Each one repeats its Hello twice a second, and is forgotten when it stops.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "core/cluster/identity.h"
#include "core/cluster/turn.h"
#include "inkmesh/mesh_message.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class Refusals {
 public:
  using Reason = RefusedProcess::Reason;

  /// Further processes are refused as well, but not reported.
  static constexpr std::size_t kReportedMax = 32;

  Refusals(Turn& turn, const Identity& identity, NodeId self)
      : turn_(turn), identity_(identity), self_(std::move(self)) {}

  /// `address`: from which the process has called; empty: unknown, or this node has called it.
  void note(const Hello& hello, const std::string& address, Reason reason);
  /// The process has become a peer.
  void forget(const Hello& hello);
  void tick();
  /// Without those that may just be starting.
  std::vector<RefusedProcess> report() const;

 private:
  struct Entry {
    RefusedProcess process;
    MonotonicMs since_ms = 0;
    MonotonicMs heard_ms = 0;
    MonotonicMs logged_ms = 0;  ///< 0: it is not reported yet
  };

  std::string explain(const RefusedProcess& process, const Hello& hello) const;

  Turn& turn_;
  const Identity& identity_;
  const NodeId self_;
  std::map<Origin, Entry> entries_;
};

}  // namespace inkmesh::core
