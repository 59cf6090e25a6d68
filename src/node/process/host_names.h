// What the host names of a cluster file mean on this machine. Debian's /etc/hosts gives a server's own name the address
// 127.0.1.1, and a node that listens there is out of reach of all other machines.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::node {

/// The numeric addresses of host names. No addresses: the name is unknown. No entry: the name server did not answer.
using HostAddresses = std::map<std::string, std::vector<std::string>>;

/// Looks up the names among these addresses, but not `localhost`. Waits at most 3 s.
HostAddresses look_up_names(const std::vector<Address>& addresses);

/// The names of /etc/hosts with their IPv4 addresses. Asks no name server. Not thread-safe.
HostAddresses names_of_hosts_file();

/// This machine's numeric addresses, without loopback addresses. Empty where the system does not list its interfaces.
std::set<std::string> interface_addresses();

/// Only this machine is reached there.
bool means_loopback(const Address& address, const HostAddresses& known);

/// Why only its own machine reaches an address, as a clause: "its mesh address ws1:10081 resolves to 127.0.1.1". `role`: "mesh",
/// "gossip" or "client". Empty: other machines may reach it.
std::string loopback_clause(const char* role, const Address& address, const HostAddresses& known);

/// Why a node listens only on its own machine, as loopback_clause() says it. Empty: it does not.
struct LoopbackListening {
  std::string for_peers;
  /// Only if a name is the cause, and clients are told that name. 127.0.0.1 is a choice, and so is a proxy in front.
  std::string for_clients;
};

LoopbackListening loopback_listening(const NodeSettings& node, const HostAddresses& known);

/// The same, with the names as they resolve now.
LoopbackListening loopback_listening(const NodeSettings& node);

/// For operators: what happened, what it means, what to do. `clause`: a member of LoopbackListening.
std::string unreachable_for_peers(const NodeId& node, const std::string& clause);
std::string unreachable_for_clients(const NodeId& node, const std::string& clause);

}  // namespace inkmesh::node
