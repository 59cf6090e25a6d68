#include "server/back_end.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/ip_network.h"
#include "server/http_syntax.h"

namespace inkmesh::server {
namespace {

/// Kubernetes and VPNs also use the shared addresses of RFC 6598.
bool is_private_ip(const IpAddress& address) {
  static const std::array networks = {parse_network("127.0.0.0/8"),   parse_network("10.0.0.0/8"),
                                      parse_network("172.16.0.0/12"), parse_network("192.168.0.0/16"),
                                      parse_network("100.64.0.0/10"), parse_network("::1"),
                                      parse_network("fc00::/7")};
  return std::any_of(networks.begin(), networks.end(), [&](const auto& network) { return network->contains(address); });
}

}  // namespace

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
