#include "cli/init/setup_addresses.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>

#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "cli/common/usage_error.h"
#include "cli/init/logins.h"
#include "config/config_values.h"
#include "node/process/host_names.h"

namespace inkmesh::cli::setup {
namespace {

bool is_ipv6_text(const std::string& host) {
  return host.find(':') != std::string::npos;
}

/// IPv6 may come with or without brackets.
std::optional<Address> parse_host(const std::string& text) {
  return config::parse_address((is_ipv6_text(text) && text.front() != '[' ? "[" + text + "]" : text) + ":1");
}

/// `text`: the name as it was given, which may be an alias in ssh_config.
std::string resolved_address(Address name, const std::string& text) {
  node::HostAddresses known = node::look_up_names({name});
  if (name.host != "localhost" && known[name.host].empty()) {
    std::string target = ssh_settings(text)["hostname"];
    if (parse_network(target)) return target;
    if (!target.empty() && target != name.host) known = node::look_up_names({name = {target, name.port}});
  }
  if (name.host == "localhost" || node::means_loopback(name, known)) {
    throw UsageError(name.host + " resolves to a loopback address, which other machines cannot reach. " +
                     "Give the IP address instead");
  }
  const auto found = known.find(name.host);
  if (found == known.end() || found->second.empty())
    throw UsageError(name.host + " does not resolve on this machine. Correct the name, or give the IP address");
  std::set<std::string> hosts;
  std::remove_copy_if(found->second.begin(), found->second.end(), std::inserter(hosts, hosts.end()), is_ipv6_text);
  if (hosts.empty()) hosts.insert(found->second.begin(), found->second.end());
  if (hosts.size() == 1) return *hosts.begin();
  throw UsageError(name.host + " has the addresses " + joined({hosts.begin(), hosts.end()}) +
                   ". Give the address at which the other servers reach it");
}

/// No wildcard, multicast or broadcast address, and no link-local IPv6 address, which needs the name of an interface.
bool can_be_of_machine(const std::string& host) {
  const std::optional<IpNetwork> address = parse_network(host);
  const std::vector<const char*> excluded = {"0.0.0.0/8", "224.0.0.0/4", "255.255.255.255",
                                             "::",        "fe80::/10",   "ff00::/8"};
  return address && std::none_of(excluded.begin(), excluded.end(), [&address](const char* text) {
           const std::optional<IpNetwork> network = parse_network(text);
           return network && network->contains(address->first);
         });
}

}  // namespace

std::string public_name(std::string text) {
  // The shell completes the folder's name with a slash.
  if (ends_with(text, "/")) text.pop_back();
  const std::optional<Address> name = parse_host(text);
  if (name && !parse_network(name->host) && name->host.find('.') != std::string::npos) return name->host;
  throw UsageError("expected the cluster's public DNS name first, such as draw.example.org, found \"" + text + "\"");
}

std::string machine_address(const std::string& text) {
  const std::optional<Address> given = parse_host(text);
  if (!given) throw UsageError("expected an IP address or a host name, without a port, found \"" + text + "\"");
  std::string host = parse_network(given->host) ? given->host : resolved_address(*given, text);
  if (can_be_of_machine(host)) return host;
  throw UsageError(host + " is a wildcard, multicast or link-local address. Give the address at which the other " +
                   "servers reach the machine");
}

std::vector<std::string> machine_addresses(const std::vector<std::string>& texts) {
  std::vector<std::string> hosts;
  for (const std::string& text : texts) {
    const std::string host = machine_address(text);
    if (std::find(hosts.begin(), hosts.end(), host) != hosts.end()) throw UsageError(host + " is given twice");
    hosts.push_back(host);
  }
  return hosts;
}

bool is_this_machine(const std::string& host) {
  return is_loopback({host, 0}) || node::interface_addresses().count(host) != 0;
}

void require_one_network(const std::vector<std::string>& hosts) {
  const auto kind = [](const std::string& host) {
    return std::string(is_ipv6_text(host) ? "an IPv6" : "an IPv4") + (is_loopback({host, 0}) ? " loopback" : "");
  };
  for (const std::string& host : hosts) {
    if (kind(host) == kind(hosts.front())) continue;
    throw UsageError(hosts.front() + " is " + kind(hosts.front()) + " address, but " + host + " is " + kind(host) +
                     " address. Give all machines addresses of one kind");
  }
}

}  // namespace inkmesh::cli::setup
