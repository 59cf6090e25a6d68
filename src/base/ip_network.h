// IP addresses and networks, such as 10.0.0.2 and 172.16.0.0/12.
#pragma once

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace inkmesh {

/// The addresses whose first bits are those of `first`.
struct IpNetwork {
  std::array<std::uint8_t, 16> first{};  ///< IPv6. IPv4 addresses are mapped into it (::ffff:192.0.2.1)
  unsigned bits = 128;                   ///< of 128. A single address has all

  bool contains(const std::array<std::uint8_t, 16>& address) const {
    const unsigned bytes = bits / 8;
    if (!std::equal(first.begin(), first.begin() + bytes, address.begin())) return false;
    const unsigned rest = bits % 8;
    return rest == 0 || ((first[bytes] ^ address[bytes]) >> (8 - rest)) == 0;
  }
};

/// Parses `10.0.0.2`, `172.16.0.0/12`, `::1` or `2001:db8::/32`. Bits behind the network's own are set to 0.
inline std::optional<IpNetwork> parse_network(std::string_view text) {
  const std::size_t slash = text.find('/');
  const std::string_view address = text.substr(0, slash);
  // inet_pton() ignores all behind a zero byte.
  if (address.size() >= INET6_ADDRSTRLEN || address.find('\0') != std::string_view::npos) return std::nullopt;
  IpNetwork network;
  unsigned bits_max = 128;
  if (inet_pton(AF_INET, std::string(address).c_str(), &network.first[12]) == 1) {
    network.first[10] = network.first[11] = 0xff;
    bits_max = 32;
  } else if (inet_pton(AF_INET6, std::string(address).c_str(), network.first.data()) != 1) {
    return std::nullopt;
  }
  if (slash == std::string_view::npos) return network;
  const std::string_view digits = text.substr(slash + 1);
  unsigned bits = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), bits);
  const bool has_zeros = digits.size() > 1 && digits.front() == '0';
  if (error != std::errc() || end != digits.data() + digits.size() || has_zeros || bits > bits_max) return std::nullopt;
  network.bits = 128 - bits_max + bits;
  for (unsigned bit = network.bits; bit < 128; ++bit)
    network.first[bit / 8] = static_cast<std::uint8_t>(network.first[bit / 8] & ~(0x80U >> bit % 8));
  return network;
}

/// Not of the internet: a loopback or private address. Kubernetes and VPNs also use the shared addresses of RFC 6598.
inline bool is_private_ip(const std::array<std::uint8_t, 16>& address) {
  static const std::array networks = {parse_network("127.0.0.0/8"),   parse_network("10.0.0.0/8"),
                                      parse_network("172.16.0.0/12"), parse_network("192.168.0.0/16"),
                                      parse_network("100.64.0.0/10"), parse_network("::1"),
                                      parse_network("fc00::/7")};
  return std::any_of(networks.begin(), networks.end(), [&](const auto& network) { return network->contains(address); });
}

/// False also for a host name.
inline bool is_public_host(std::string_view host) {
  const std::optional<IpNetwork> address = parse_network(host);
  return address && !is_private_ip(address->first);
}

/// The text for parse_network(). Equal networks have equal text.
inline std::string format_network(const IpNetwork& network) {
  const auto* const address = reinterpret_cast<const in6_addr*>(network.first.data());
  const bool is_ipv4 = network.bits >= 96 && IN6_IS_ADDR_V4MAPPED(address);
  std::array<char, INET6_ADDRSTRLEN> text{};
  inet_ntop(is_ipv4 ? AF_INET : AF_INET6, &network.first[is_ipv4 ? 12 : 0], text.data(), text.size());
  if (network.bits == 128) return text.data();
  return text.data() + ("/" + std::to_string(network.bits - (is_ipv4 ? 96 : 0)));
}

}  // namespace inkmesh
