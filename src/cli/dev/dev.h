// The parts of `inkmesh dev`: its ports and its processes. dev_plan.h makes the cluster file.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/common/commands.h"
#include "inkmesh/config.h"

namespace inkmesh::cli {

/// Addresses of the cluster that other processes use: "127.0.0.1:8081 (ws1 client)".
std::vector<std::string> ports_in_use(const ClusterConfig& cluster);

/// The arguments of `inkmesh node` for a node of the cluster, and the same as a command for a shell.
std::vector<std::string> node_arguments(const std::string& config_path, const NodeId& node,
                                        const std::string& log_level);
std::string shell_command(const std::vector<std::string>& arguments);

/// "ended with exit code 1", or "was killed by signal 9 (Killed)".
std::string describe_exit(int wait_status);

/// The last lines of a file after the offset `from`, indented.
std::string last_lines(const std::string& path, std::size_t count, std::uintmax_t from = 0);

/// A child process that runs this program. The kernel kills it when the thread that started it ends, so it never
/// outlives its parent: start it from the main thread.
class ChildProcess {
 public:
  /// Appends the output to `log_path`. The child has its own process group, so that a terminal's Ctrl-C does not reach
  /// it. Throws std::runtime_error.
  ChildProcess(const std::vector<std::string>& arguments, const std::string& log_path);

  pid_t pid() const {
    return pid_;
  }
  /// The wait status after the process has ended. Does not wait.
  std::optional<int> exit_status();
  /// Sends a signal unless the process has ended.
  void signal(int number);

 private:
  pid_t pid_ = -1;
  std::optional<int> status_;
};

}  // namespace inkmesh::cli
