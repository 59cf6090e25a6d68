// Messages to the service manager that has started the process: systemd, if the unit has `Type=notify`.
#pragma once

#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh::node {

/// `READY=1` once clients can connect, `STOPPING=1` when the node begins to stop. Nothing happens without a service manager
/// that waits for messages.
void tell_service_manager(std::string_view message);

/// Has the service manager restart the process when feed() is no longer called.
///
/// The process turns the watchdog on itself, and the unit has no `WatchdogSec`. So the unit also runs a release that feeds none, and a
/// start may take as long as it needs. If an operator sets `WatchdogSec`, that time counts.
class Watchdog {
 public:
  Watchdog();

  /// Call it at least once a second, on one thread. It never blocks.
  void feed(MonotonicMs now_ms);

 private:
  MonotonicMs timeout_ms_;
  MonotonicMs next_ms_ = 0;
};

}  // namespace inkmesh::node
