// A node, from its settings to the end of its process.
#pragma once

#include <functional>
#include <string>

#include "inkmesh/config.h"
#include "inkmesh/types.h"

namespace inkmesh::node {

struct Wiring;

struct RunOptions {
  /// trace, debug, info, warning, error or off. Empty: log_level of the cluster file.
  std::string log_level = {};
  /// Reads the cluster file again after SIGHUP. It may throw std::exception: then nothing changes. Empty: SIGHUP is
  /// ignored.
  std::function<ClusterConfig()> reload = {};
  /// Log lines as JSON, also if the cluster file says `log_format: text`. Either goes to standard error.
  bool log_json = false;
  /// Threads that serve clients, 1 to 64. 0: one for every two cores; with fewer than four cores, the main loop serves
  /// them.
  unsigned threads = 0;
  /// The store comes from a backup, so it may lack strokes that this node acknowledged later.
  bool restored = false;
  /// A file descriptor. Once clients can connect, the node writes `ready\n` to it and closes it. -1: none. The node also tells
  /// systemd, if that waits for it.
  int ready_fd = -1;
  /// For /status: the address at which `inkmesh dev` starts and stops this node. Empty: the node runs on its own.
  std::string dev_controls = {};
};

constexpr int kExitStopped = 0;
/// The node could not start: an address is in use, the store does not open, or another process runs under its id. The
/// log names the reason.
constexpr int kExitCannotStart = 1;
/// The cluster file lacks the node, and it has no strokes to hand off.
constexpr int kExitNotListed = 2;
/// The node ended at once, because it could no longer keep the promises of the protocol. The log names the reason.
constexpr int kExitHalted = 70;

/// Runs the node `self` of the cluster until SIGTERM or SIGINT, and returns the exit code of the process. After the
/// first signal the node sends its clients away and stores pending strokes, which takes up to 3 s. The same signal
/// again ends the process at once. SIGHUP reads the cluster file and all keys and certificates again; a mistake in any of
/// them changes nothing, and is a problem in /status until a reload succeeds. A changed certificate is taken without a signal.
/// Call this function once, from the main thread, before other threads start: it blocks these signals for all threads. If the
/// node has to halt, the function ends the process and does not return. `wiring`: the node's routes and services.
int run_node(const ClusterConfig& config, const NodeId& self, const RunOptions& options, const Wiring& wiring);

}  // namespace inkmesh::node
