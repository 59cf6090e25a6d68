// Parses and formats the values of cluster.yaml: addresses, sizes and numbers. A parser returns nothing for invalid
// text.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/size_text.h"
#include "inkmesh/config.h"

namespace inkmesh::config {

/// Parses "127.0.0.1:8081", "[::1]:8081" or "ws1.example.org:8081". The result is normalized, so that equal addresses
/// have equal text: short IPv6, IPv4 instead of IPv4-mapped IPv6, names in lower case.
std::optional<Address> parse_address(std::string_view text);

/// The addresses of a host, as far as they are known without a name server: two for localhost, else the host itself.
std::vector<std::string> hosts_meant(const std::string& host);

/// True for 0.0.0.0 and ::, which are only good for listening.
bool is_wildcard(const Address& address);

/// Where the node itself takes clients, as other machines reach it. A URL that it advertises may lead to any node.
Address direct_client_address(const NodeSettings& node);
/// Where other machines reach the node's admin address. Nothing: it has none.
std::optional<Address> direct_admin_address(const NodeSettings& node);

struct UrlParts {
  bool tls = false;
  Address address;
  std::string path;  ///< all behind the host and port, unchecked
};
/// Parses a URL that begins with http:// or https://, and has no user name. The default port is that of the scheme.
std::optional<UrlParts> split_url(std::string_view url);

/// Parses a time as RFC 3339 writes it, such as "2026-12-22T13:30:00.123+01:00", or a date, which stands for its first moment
/// in UTC. Returns seconds since 1970; a part of a second counts as a whole one.
std::optional<std::int64_t> parse_time(std::string_view text);

/// The text for parse_time(), in UTC.
std::string format_time(std::int64_t seconds);

/// Parses an origin as browsers send it: "https://app.example.org", "capacitor://localhost", "file://" or "null". The result lacks the
/// port of https and http, as in browsers.
std::optional<std::string> parse_origin(std::string_view text);

/// Parses a channel, or the beginning of its name with * behind it. The name of a board that can be no channel, and the
/// address of a board's page, stand for the board's channel.
std::optional<std::string> parse_pattern(std::string_view text);

/// Parses decimal digits. Leading zeros are refused, because YAML readers disagree about octal numbers.
std::optional<std::uint64_t> parse_whole(std::string_view text);

/// Parses a number with the unit B, KiB, MiB, GiB or TiB, such as "64GiB".
std::optional<std::uint64_t> parse_size(std::string_view text);

}  // namespace inkmesh::config
