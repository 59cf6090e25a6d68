// The systemd service of a node, as the package installs it.
#pragma once

#include <sys/types.h>

#include <string>

namespace inkmesh::cli {

/// The cluster file of the service.
inline constexpr const char* kServiceConfig = "/etc/inkmesh/cluster.yaml";

class Service {
 public:
  /// Throws UsageError unless `instance` is a node's id.
  explicit Service(const std::string& instance);

  const std::string& unit() const {
    return unit_;
  }

  /// 0: it does not run. Throws std::runtime_error without systemd.
  pid_t main_pid() const;
  /// It runs, is being restarted, or starts at the next boot. False without systemd.
  bool is_in_use() const;
  /// It is stopping or starting, and has not failed. False without systemd.
  bool is_changing() const;

  /// Waits until the node runs. A service that was stopped stays stopped. Throws std::runtime_error.
  void restart() const;
  /// Waits until the node has stopped. It does not start at the next boot either. Throws std::runtime_error.
  void disable() const;

 private:
  /// Empty without systemd.
  std::string property(const std::string& name) const;

  std::string unit_;
};

}  // namespace inkmesh::cli
