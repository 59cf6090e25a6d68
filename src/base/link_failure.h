// Why a node has no link to a peer, and what that usually means.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/text.h"

namespace inkmesh {

/// The outcome of the last attempt to connect to a peer's mesh address.
enum class LinkFailure : std::uint8_t {
  none,  ///< the peer has answered, or no attempt has ended yet
  unknown_name,
  timeout,
  no_route,
  refused,
  handshake,
  key_refused,
  wrong_key,
};

struct LinkFailureMeaning {
  std::string_view name;   ///< as /status has it
  std::string_view cause;  ///< `{}` stands for the peer
};

/// In the order of LinkFailure.
inline constexpr std::array<LinkFailureMeaning, 8> kLinkFailures{{
    {"", ""},
    {"unknown_name", "The host name of {} does not resolve."},
    {"timeout",
     "Connections to {} time out: its machine is down, or a firewall drops them. The firewall of inkmesh init admits "
     "only the addresses that its folder has, so look for a server that connects from another one, for ufw, and for "
     "the "
     "cloud's security group."},
    {"no_route",
     "There is no route to {}: its machine is down, its address is wrong, or a firewall rejects connections."},
    {"refused",
     "The machine of {} refuses connections at the mesh port: the node does not run, listens at another address, or a "
     "firewall rejects them."},
    {"handshake",
     "A program answers at the mesh address of {}, but not as that node: it is another program, it hangs, or only one "
     "side has keys."},
    {"key_refused",
     "{} refuses the key of the node that connects: its cluster file is outdated, or it was not reloaded."},
    {"wrong_key", "The key of {} is refused, because the cluster file of the node that connects has another one."},
}};

inline std::string_view name_of(LinkFailure failure) {
  return kLinkFailures.at(static_cast<std::size_t>(failure)).name;
}

/// A sentence with a space in front. Empty if `name` is that of no failure.
inline std::string explain_link_failure(std::string_view name, const std::string& peer) {
  for (const LinkFailureMeaning& known : kLinkFailures) {
    if (known.name == name && !name.empty()) return ' ' + replace_all(std::string(known.cause), "{}", peer);
  }
  return {};
}

}  // namespace inkmesh
