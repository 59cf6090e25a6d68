// The signals of the node's process: SIGTERM and SIGINT ask it to stop, SIGHUP to read its files again. `inkmesh node` blocks
// SIGHUP from its very start, so that it comes late rather than ends the process.
#pragma once

#include <chrono>
#include <csignal>

namespace inkmesh::node {

/// Blocks the signals for the calling thread and for all threads that it starts later. Ignores SIGPIPE: a write to a
/// closed connection fails with an error.
class ProcessSignals {
 public:
  ProcessSignals();

  /// Waits for one of the signals and returns it; 0: none came in that time. If SIGTERM or SIGINT comes again, it ends the
  /// process at once. The other one of the two does not: a terminal sends SIGINT to a supervisor too, which then sends
  /// SIGTERM. Main thread only.
  int wait(std::chrono::milliseconds time) const;
  /// True when SIGTERM or SIGINT has come and wait() has not returned it yet.
  bool stop_waits() const;

 private:
  sigset_t set_{};
};

}  // namespace inkmesh::node
