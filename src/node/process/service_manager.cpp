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

void tell_service_manager(std::string_view message) {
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
  if (!socket || sendto(socket.get(), message.data(), message.size(), MSG_NOSIGNAL,
                        reinterpret_cast<const sockaddr*>(&address), size) < 0) {
    log(Severity::warning, "the service manager was not told the state of the node, and may stop it",
        {{"message", message}, {"error", std::generic_category().message(errno)}});
  }
}

}  // namespace inkmesh::node
