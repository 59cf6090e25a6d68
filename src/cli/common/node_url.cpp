#include "cli/common/node_url.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <stdexcept>
#include <string_view>

#include "access/board_name.h"
#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/percent_encoding.h"
#include "base/text.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

/// What a node serves directly below its address.
constexpr std::array<std::string_view, 12> kPages = {"ws",     "yjs",  "status", "readyz", "healthz",   "metrics",
                                                     "verify", "mesh", "pad",    "text",   "encrypted", "boards"};

/// The pieces of an address, as they were written.
struct UrlParts {
  std::string scheme;  ///< with "://"; empty: none
  std::string login;
  std::string host_and_port;
  std::string path;
};

UrlParts parts_of(const std::string& url) {
  std::string rest = board::trimmed(url).value_or(url);
  rest.erase(std::min(rest.find_first_of("?#"), rest.size()));
  UrlParts parts;
  if (const std::size_t end = rest.find("://"); end < rest.find('/')) {
    parts.scheme = rest.substr(0, end + 3);
    rest.erase(0, end + 3);
  }
  if (const std::size_t slash = rest.find('/'); slash != std::string::npos) {
    parts.path = rest.substr(slash);
    rest.erase(slash);
  }
  if (const std::size_t at = rest.rfind('@'); at != std::string::npos) {
    parts.login = rest.substr(0, at);
    rest.erase(0, at + 1);
  }
  parts.host_and_port = rest;
  return parts;
}

/// A proxy would take such a host for its own machine.
bool is_this_machine(const Address& address) {
  const std::string& host = address.host;
  if (host == "localhost" || ends_with(host, ".localhost") || host == "::1" || config::is_wildcard(address))
    return true;
  return host.rfind("127.", 0) == 0 && parse_network(host).has_value();
}

std::string as_prefix(std::string_view path) {
  std::string prefix;
  for (const char c : path.substr(0, path.find_last_not_of('/') + 1)) {
    const auto byte = static_cast<unsigned char>(c);
    prefix += byte > ' ' && byte < 0x7F ? std::string(1, c) : percent_encoded({&c, 1});
  }
  return prefix;
}

/// For an error message, which a zero byte would end.
std::string without_controls(std::string_view text) {
  std::string shown;
  for (const char c : text)
    shown += std::iscntrl(static_cast<unsigned char>(c)) != 0 ? percent_encoded({&c, 1}) : std::string(1, c);
  return shown;
}

/// The whole path becomes the prefix. Nothing: the parts are no address.
std::optional<NodeUrl> url_of(const UrlParts& parts) {
  std::string scheme = parts.scheme;
  for (char& c : scheme)
    c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  const bool tls = scheme == "https://" || scheme == "wss://";
  if (!tls && !scheme.empty() && scheme != "http://" && scheme != "ws://") return std::nullopt;
  const auto server = config::split_url((tls ? "https://" : "http://") + parts.host_and_port);
  if (!server) return std::nullopt;
  NodeUrl url(server->address, tls, as_prefix(parts.path));
  url.may_use_proxy = !is_this_machine(url.address);
  append_percent_decoded(url.login, parts.login);
  if (!url.login.empty() && parts.login.find(':') == std::string::npos) url.login += ':';
  return url;
}

/// Whether secrets for `from` may be sent to `to`: it is the same server, or the same host has added TLS.
bool is_same_server(const NodeUrl& from, const NodeUrl& to) {
  if (from.address.host != to.address.host) return false;
  return from.tls == to.tls ? from.address.port == to.address.port : to.tls;
}

/// An address that `from` has named gets its settings.
NodeUrl named_by(const NodeUrl& from, NodeUrl url) {
  url.may_use_proxy = from.may_use_proxy && !is_this_machine(url.address);
  url.login = is_same_server(from, url) ? from.login : std::string();
  return url;
}

}  // namespace

std::string NodeUrl::text() const {
  return (tls ? "https://" : "http://") + format_address(address) + path;
}

NodeUrl parse_url(const std::string& url) {
  UrlParts parts = parts_of(url);
  const std::size_t last = parts.path.rfind('/') + 1;
  const std::string name = parts.path.substr(last);
  if (std::find(kPages.begin(), kPages.end(), name) != kPages.end() || ends_with(name, ".html")) parts.path.erase(last);
  if (auto parsed = url_of(parts)) return std::move(*parsed);
  const std::string expected = ": expected http://host:port, https://host or http://[IPv6 address]:port";
  // A password with one of / ? # is not recognized as one, and must not be shown either.
  const std::size_t at = url.rfind('@');
  if (at == std::string::npos) throw UsageError(without_controls(without_secrets(url)) + expected);
  throw UsageError("…" + without_controls(url.substr(at, url.find_first_of("?#", at) - at)) + expected +
                   ". In a password, write / ? # as %2F %3F %23");
}

std::string without_secrets(const std::string& url) {
  const UrlParts parts = parts_of(url);
  return parts.scheme + parts.host_and_port + parts.path;
}

std::optional<NodeUrl> advertised_url(const std::string& text, const NodeUrl& current) {
  if (const auto address = config::parse_address(text)) return named_by(current, NodeUrl(*address, current.tls));
  const UrlParts parts = parts_of(text);
  const auto url = parts.scheme.empty() ? std::nullopt : url_of(parts);
  return url ? std::optional(named_by(current, *url)) : std::nullopt;
}

NodeUrl redirected_url(const NodeUrl& from, const std::string& target, const std::string& location, bool has_token) {
  const std::string redirects = format_address(from.address) + ": redirects to ";
  const std::string page = target.substr(0, target.find('?'));
  UrlParts parts = parts_of(location);
  const bool is_same_page = !parts.scheme.empty() && ends_with(parts.path, page);
  if (is_same_page) parts.path.erase(parts.path.size() - page.size());
  const auto to = is_same_page ? url_of(parts) : std::nullopt;
  if (!to) {
    throw std::runtime_error(redirects + as_prefix(without_secrets(location)) + ", which is not a node's " + page +
                             ". Commands cannot pass a login page: use the address of a node");
  }
  const std::string advice = ". If you trust that address, give it to the command";
  if (from.tls && !to->tls) throw std::runtime_error(redirects + to->text() + ", which has no TLS" + advice);
  if ((has_token || !from.login.empty()) && !is_same_server(from, *to)) {
    throw std::runtime_error(redirects + to->text() + ", and a token or password is not sent to another server" +
                             advice);
  }
  NodeUrl url = named_by(from, *to);
  url.any_certificate = from.any_certificate;
  return url;
}

}  // namespace inkmesh::cli
