#include "server/listing_gate.h"

#include <algorithm>
#include <iterator>
#include <optional>

#include "base/ip_network.h"
#include "server/http_syntax.h"

namespace inkmesh::server {
namespace {

bool is_loopback_ip(const IpAddress& address) {
  return parse_network("127.0.0.0/8")->contains(address) || parse_network("::1")->contains(address);
}

bool is_from_other_page(const ListingCaller& caller) {
  const std::string_view site = caller.header("Sec-Fetch-Site");
  return !caller.header("Origin").empty() || !(site.empty() || site == "none" || site == "same-origin");
}

/// Without headers of its own, nginx speaks HTTP/1.0, or has `Connection: upgrade` in each request if it passes WebSockets on.
/// Java's client lists `Upgrade` with another token, and is no proxy.
bool has_trace_of_proxy(const ListingCaller& caller) {
  constexpr const char* headers[] = {
      "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "Forwarded", "X-Real-IP", "CF-Connecting-IP", "Via"};
  return caller.has_proxy_header || caller.version != "HTTP/1.1" ||
         equal_in_any_case(caller.header("Connection"), "upgrade") ||
         std::any_of(std::begin(headers), std::end(headers),
                     [&](const char* name) { return !caller.header(name).empty(); });
}

/// A page can point its own domain at this machine (DNS rebinding). Nobody owns an IP address or a name without a dot in that way.
bool names_this_machine(const ListingCaller& caller) {
  if (const std::optional<IpAddress> address = parse_ip(caller.host))
    return caller.is_at_admin_address || is_loopback_ip(*address) || *address == caller.own;
  const std::string_view name = caller.host.substr(0, caller.host.find(':'));
  return caller.is_at_admin_address ? name.find('.') == std::string_view::npos : equal_in_any_case(name, "localhost");
}

}  // namespace

const char* refusal_of_listing(const ListingCaller& caller) {
  if (is_from_other_page(caller)) return "the cluster has no auth, so pages of other origins may not list its drawings";
  const bool is_local =
      caller.peer && (is_loopback_ip(*caller.peer) || caller.peer == caller.own) && !has_trace_of_proxy(caller);
  if (!caller.is_at_admin_address && !is_local) {
    return "the cluster has no auth, so the names of its drawings are secrets: ask at the admin address of a node, or "
           "on the node's own machine without a proxy";
  }
  if (names_this_machine(caller)) return nullptr;
  return "the cluster has no auth, and a page could have pointed this host name at the node: use the node's IP address "
         "or localhost";
}

}  // namespace inkmesh::server
