// The names and addresses that `inkmesh init` is given. Each function throws UsageError for bad input.
#pragma once

#include <string>
#include <vector>

namespace inkmesh::cli::setup {

/// A DNS name in lower case.
std::string public_name(std::string text);

/// The IP address of a machine, from that address or a host name. Firewalls and `trusted_proxies` need addresses.
std::string machine_address(const std::string& text);

/// The same for each text. No machine may be named twice.
std::vector<std::string> machine_addresses(const std::vector<std::string>& texts);

bool is_this_machine(const std::string& host);

/// A machine would connect to an address of another kind from an address that the firewall does not know.
void require_one_network(const std::vector<std::string>& hosts);

}  // namespace inkmesh::cli::setup
