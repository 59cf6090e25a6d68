#include "server/back_end.h"

#include <optional>

#include "base/ip_network.h"
#include "server/http_syntax.h"

namespace inkmesh::server {

bool is_back_end(const IpAddress& address, const std::function<std::string_view(const char*)>& header) {
  if (!header("Origin").empty() || !is_private_ip(address)) return false;
  // The proxy need not be trusted: a client can add entries, but cannot remove the proxy's. An entry of `Forwarded` is never a bare address.
  for (const char* name : {"X-Forwarded-For", "X-Real-IP", "CF-Connecting-IP", "Forwarded"}) {
    for (const std::string_view entry : list_elements(header(name))) {
      const std::optional<IpAddress> hop = parse_ip(entry);
      if (!hop || !is_private_ip(*hop)) return false;
    }
  }
  return true;
}

}  // namespace inkmesh::server
