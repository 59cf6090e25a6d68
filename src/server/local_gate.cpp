#include "server/local_gate.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>

#include "inkmesh/problem_codes.h"
#include "server/http_syntax.h"
#include "server/refusal_texts.h"

namespace inkmesh::server {
namespace {

bool is_from_other_page(const RequestSource& source) {
  const std::string_view site = source.header("Sec-Fetch-Site");
  return !source.header("Origin").empty() || !(site.empty() || site == "none" || site == "same-origin");
}

bool is_from_this_machine(const RequestSource& source) {
  // A connection that was reset has no peer, but its requests still count. No other machine reaches a loopback address.
  if (!source.peer) return source.own && is_loopback_ip(*source.own);
  return is_loopback_ip(*source.peer) || source.peer == source.own;
}

/// Without headers of its own, nginx speaks HTTP/1.0, or has `Connection: upgrade` in each request if it passes WebSockets on.
bool has_trace_of_proxy(const RequestSource& source) {
  constexpr const char* headers[] = {
      "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "Forwarded", "X-Real-IP", "CF-Connecting-IP", "Via"};
  return source.has_proxy_header || source.version != "HTTP/1.1" ||
         (equal_in_any_case(source.header("Connection"), "upgrade") && source.header("Upgrade").empty()) ||
         std::any_of(std::begin(headers), std::end(headers),
                     [&](const char* name) { return !source.header(name).empty(); });
}

/// A page can point its own domain at this machine (DNS rebinding). Nobody owns an IP address or a name without a dot in that way.
/// At the client address, such a name is that of a proxy's upstream.
bool names_this_machine(const RequestSource& source) {
  if (const std::optional<IpAddress> address = parse_ip(source.host))
    return source.is_at_admin_address || is_loopback_ip(*address) || *address == source.own;
  const std::string_view name = source.host.substr(0, source.host.find(':'));
  return is_localhost(name) || (source.is_at_admin_address && name.find('.') == std::string_view::npos);
}

}  // namespace

std::optional<HttpResponse> refusal_without_auth(const RequestSource& source, bool is_allowed_page) {
  const auto refuse = [](ProblemCode code, const char* served, const char* remedy) {
    return http_refusal(403, code,
                        std::string("the cluster file has no auth, so the node serves only ") + served + ". " + remedy +
                            " auth in that file, or write auth: none to let everybody in. For inkmesh dev, add "
                            "--tokens or --network");
  };
  if (!is_from_this_machine(source)) return refuse(ProblemCode::local_only, "its own machine", "Set up");
  if (has_trace_of_proxy(source))
    return refuse(ProblemCode::local_only, "HTTP/1.1 requests that have passed no proxy", "Set up");
  if (!names_this_machine(source))
    return refuse(ProblemCode::local_only, "requests for localhost or its own IP address", "Use that, or set up");
  if (is_allowed_page) return std::nullopt;
  return refuse(ProblemCode::origin_refused, "the pages in origins, or else those of localhost",
                "Add this page's origin there, or set up");
}

const char* refusal_of_listing(const RequestSource& source) {
  if (is_from_other_page(source)) return "the cluster has no auth, so pages of other origins may not list its drawings";
  if (!source.is_at_admin_address && (!is_from_this_machine(source) || has_trace_of_proxy(source))) {
    return "the cluster has no auth, so the names of its drawings are secrets: ask at the admin address of a node, or "
           "on the node's own machine without a proxy";
  }
  if (names_this_machine(source)) return nullptr;
  return "the cluster has no auth, and a page could have pointed this host name at the node: use the node's IP address "
         "or localhost";
}

}  // namespace inkmesh::server
