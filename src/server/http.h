// HTTP without sockets: the requests that the server answers itself, what it reads from headers, and the addresses that
// connections are counted by.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ip_network.h"
#include "base/mutex.h"
#include "server/refusal_texts.h"
#include "server/server.h"

namespace inkmesh::server {

// ---- requests -------------------------------------------------------------------------------------------------------

/// A target without `http://host` before it, as clients of proxies send it (RFC 9112, section 3.2.2).
std::string_view origin_form(std::string_view target);

/// The part of a target before `?`, in origin form.
std::string_view path_of(std::string_view target);

/// The decoded value of a parameter in a target such as `/status?channel=drawing_demo`; empty: there is none.
std::string parameter_of(std::string_view target, std::string_view name);

/// The host that a request is for: the Host header, unless the target has `http://host` before it.
std::string_view host_of(std::string_view target, std::string_view host);

/// True for the value of Sec-WebSocket-Key: 16 bytes in base64.
bool valid_websocket_key(std::string_view key);

/// An error as JSON: `{"type":"error","code":…,"message":…}`. The code follows from the HTTP status. For `problem`, see http_refusal().
std::string error_json(int status, std::string_view message, std::string_view problem = {});
HttpResponse http_error(int status, std::string_view message);
/// The same for an error of the protocol, whose code decides the status.
HttpResponse http_error(ErrorCode code, std::string message);
/// `allowed`: methods, as in "GET, HEAD".
HttpResponse wrong_method(std::string_view allowed);
/// `target` is relative, so that it also holds behind a proxy that puts the node below a path.
HttpResponse redirect_to(std::string_view target);
/// For requests without a WebSocket handshake to an endpoint's path.
HttpResponse upgrade_required();

/// `Sun, 06 Nov 1994 08:49:37 GMT`, for a time in seconds since 1970.
std::string http_date(std::int64_t seconds);

/// How the client finds the end of a body.
enum class BodyEnd { length, last_chunk, close };

/// The status line and the headers of an answer, up to the blank line. `keep`: the client may send another request on the
/// connection within kHttpIdleMs.
std::string head_of(const HttpResponse& response, bool keep, BodyEnd end = BodyEnd::length);

/// The response for the page or file that a target names. Null: there is none.
const HttpResponse* find_page(std::string_view target, std::string_view accept_encoding, const HttpFiles& files);

/// `Not Found` for 404.
const char* reason_of(int status);

// ---- client addresses -----------------------------------------------------------------------------------------------

/// An IPv6 address. IPv4 addresses are mapped into it (::ffff:192.0.2.1).
using IpAddress = std::array<std::uint8_t, 16>;

/// Parses `192.0.2.1` or `2001:db8::1`, either with a port (`192.0.2.1:80`, `[2001:db8::1]:80`).
std::optional<IpAddress> parse_ip(std::string_view text);

bool is_loopback_ip(const IpAddress& address);
/// True for `localhost` and the names below it, which browsers resolve to this machine without asking DNS (RFC 6761).
bool is_localhost(std::string_view name);

/// The proxies whose X-Forwarded-For and X-Forwarded-Host headers are trusted.
class TrustedProxies {
 public:
  /// `places`: addresses without ports, and networks such as `172.16.0.0/12`. Throws std::runtime_error that names the first
  /// invalid one.
  explicit TrustedProxies(const std::vector<std::string>& places);

  bool contains(const IpAddress& address) const;

  /// The client's address. For a trusted `peer` it is the rightmost address of `forwarded_for` that is no trusted
  /// proxy, if there is one; else `peer`.
  IpAddress client_of(const IpAddress& peer, std::string_view forwarded_for) const;

 private:
  std::vector<IpNetwork> networks_;
};

/// The pages that may use the server.
class Pages {
 public:
  /// See ServerPolicy.
  Pages(std::vector<std::string> origins, std::vector<std::string> own_addresses, Callers callers = Callers::any)
      : origins_(std::move(origins)), own_addresses_(std::move(own_addresses)), callers_(callers) {}

  /// True for requests without an origin, which are no browser's, for pages of the server itself, and for those on the
  /// list; with an empty list for all pages of `callers`. `host`: see host_of(). `forwarded_host`: the X-Forwarded-Host header of a
  /// trusted proxy. Proxies often put another name into Host.
  bool allow(std::string_view origin, std::string_view host, std::string_view forwarded_host) const;
  /// True for the origins on the list, except `null`, which any site can have in a sandboxed frame.
  bool may_send_credentials(std::string_view origin) const;
  /// True for the pages of the server itself.
  bool is_own(std::string_view origin, std::string_view host, std::string_view forwarded_host) const;

 private:
  std::vector<std::string> origins_;
  std::vector<std::string> own_addresses_;
  Callers callers_;
};

/// The token of an Authorization header; nothing if there is none.
std::optional<std::string> bearer_token(const std::string& authorization);

/// Clients with the same number share one client's part of the node's time: those of one IPv4 address, or of one /64
/// network of IPv6, which is one customer's.
std::uint64_t share_of(const IpAddress& address);

/// The network of a share: addresses of one /24 network of IPv4, or one /48 of IPv6, have one part together. So somebody who
/// rents some hundred addresses does not get some hundred parts.
std::uint64_t network_of(std::uint64_t share);

/// Counts the connections of each address. All shards share it; the lock is taken twice for each connection.
class AddressCounts {
 public:
  /// Counts one connection of share_of(address). False if there are `limit` already.
  bool enter(const IpAddress& address, std::uint32_t limit);
  void leave(const IpAddress& address);
  std::uint32_t count(const IpAddress& address);

 private:
  Mutex mutex_;
  std::map<std::uint64_t, std::uint32_t> counts_ GUARDED_BY(mutex_);  ///< by share_of()
};

}  // namespace inkmesh::server
