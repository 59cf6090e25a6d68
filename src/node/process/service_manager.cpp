#include "node/process/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <system_error>

#include "base/descriptor.h"
#include "node/process/logging.h"

namespace inkmesh::node {
namespace {

/// Longer than a stop may take in the unit, and than a virtual machine pauses when it is moved.
constexpr MonotonicMs kWatchdogMs = 30'000;
/// So that a few messages may be lost or late.
constexpr MonotonicMs kFeedsPerTimeout = 6;

MonotonicMs watchdog_ms() {
  const char* const given = std::getenv("WATCHDOG_USEC");
  const MonotonicMs given_ms = given == nullptr ? 0 : std::strtoull(given, nullptr, 10) / 1000;
  return given_ms == 0 ? kWatchdogMs : given_ms;
}

void send_to_manager(std::string_view message, int flags) {
  const char* const given = std::getenv("NOTIFY_SOCKET");
  if (given == nullptr) return;
  std::string path = given;
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path) return;
  if (path[0] == '@') path[0] = '\0';  // a name without a file
  std::copy(path.begin(), path.end(), std::begin(address.sun_path));
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  const Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket || sendto(socket.get(), message.data(), message.size(), MSG_NOSIGNAL | flags,
                        reinterpret_cast<const sockaddr*>(&address), size) < 0) {
    log(Severity::warning, "the service manager was not told the state of the node, and may stop it",
        {{"message", message}, {"error", std::generic_category().message(errno)}});
  }
}

}  // namespace

void tell_service_manager(std::string_view message) {
  send_to_manager(message, 0);
}

Watchdog::Watchdog() : timeout_ms_(watchdog_ms()) {}

void Watchdog::feed(MonotonicMs now_ms) {
  if (now_ms < next_ms_) return;
  next_ms_ = now_ms + timeout_ms_ / kFeedsPerTimeout;
  // Each message has the timeout, because any of them may be lost.
  send_to_manager("WATCHDOG_USEC=" + std::to_string(timeout_ms_ * 1000) + "\nWATCHDOG=1", MSG_DONTWAIT);
}

}  // namespace inkmesh::node
