#include "node/process/host_names.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <optional>
#include <set>
#include <thread>

#include "base/cluster_config.h"
#include "base/ip_network.h"

namespace inkmesh::node {
namespace {

constexpr std::chrono::seconds kLookupsWithin{3};
constexpr std::size_t kParallelLookups = 16;

/// Nothing: the name server did not answer.
using Lookup = std::optional<std::vector<std::string>>;

bool is_host_name(const Address& address) {
  return address.host != "localhost" && !parse_network(address.host);
}

Lookup look_up_name(const std::string& name) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(name.c_str(), nullptr, &hints, &found);
  if (error != 0) return error == EAI_NONAME ? Lookup(std::in_place) : std::nullopt;
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, ::freeaddrinfo);
  std::vector<std::string> hosts;
  for (const addrinfo* entry = found; entry != nullptr; entry = entry->ai_next) {
    std::array<char, NI_MAXHOST> host{};
    if (::getnameinfo(entry->ai_addr, entry->ai_addrlen, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) == 0)
      hosts.emplace_back(host.data());
  }
  return hosts;
}

std::string listen_advice(const NodeId& node) {
  return " Let it listen at an address of its network, as in {listen: \"0.0.0.0:PORT\", advertise: \"HOST:PORT\"}, or "
         "correct the name in /etc/hosts. Then restart " +
         node + ".";
}

}  // namespace

HostAddresses look_up_names(const std::vector<Address>& addresses) {
  std::set<std::string> names;
  for (const Address& address : addresses) {
    if (is_host_name(address)) names.insert(address.host);
  }
  // A lookup cannot be cancelled, so its thread may outlive this call.
  struct Work {
    std::vector<std::packaged_task<Lookup()>> lookups;
    std::atomic<std::size_t> next = 0;
  };
  const auto work = std::make_shared<Work>();
  std::map<std::string, std::future<Lookup>> results;
  for (const std::string& name : names)
    results[name] = work->lookups.emplace_back([name] { return look_up_name(name); }).get_future();
  for (std::size_t threads = 0; threads < std::min(kParallelLookups, names.size()); ++threads) {
    std::thread([work] {
      for (std::size_t i = work->next++; i < work->lookups.size(); i = work->next++)
        work->lookups[i]();
    }).detach();
  }
  const auto deadline = std::chrono::steady_clock::now() + kLookupsWithin;
  HostAddresses known;
  for (auto& [name, result] : results) {
    if (result.wait_until(deadline) != std::future_status::ready) continue;
    if (Lookup hosts = result.get()) known[name] = std::move(*hosts);
  }
  work->next = names.size();
  return known;
}

HostAddresses names_of_hosts_file() {
  HostAddresses known;
  ::sethostent(0);
  while (const hostent* const entry = ::gethostent()) {
    std::array<char, INET6_ADDRSTRLEN> host{};
    if (::inet_ntop(entry->h_addrtype, *entry->h_addr_list, host.data(), host.size()) == nullptr) continue;
    known[entry->h_name].emplace_back(host.data());
    for (char** alias = entry->h_aliases; *alias != nullptr; ++alias)
      known[*alias].emplace_back(host.data());
  }
  ::endhostent();
  return known;
}

std::set<std::string> interface_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> owner(first, ::freeifaddrs);
  std::set<std::string> hosts;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    const int family = entry->ifa_addr == nullptr ? AF_UNSPEC : entry->ifa_addr->sa_family;
    if (family != AF_INET && family != AF_INET6) continue;
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::array<char, NI_MAXHOST> host{};
    if (::getnameinfo(entry->ifa_addr, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) != 0) continue;
    if (!is_loopback({host.data(), 0})) hosts.emplace(host.data());
  }
  return hosts;
}

bool means_loopback(const Address& address, const HostAddresses& known) {
  if (!is_host_name(address)) return is_loopback(address);
  const auto found = known.find(address.host);
  if (found == known.end() || found->second.empty()) return false;
  return std::all_of(found->second.begin(), found->second.end(), [](const std::string& host) {
    return is_loopback({host, 0});
  });
}

std::string loopback_clause(const char* role, const Address& address, const HostAddresses& known) {
  if (!means_loopback(address, known)) return {};
  const std::string subject = std::string("its ") + role + " address " + format_address(address);
  if (!is_host_name(address)) return subject + " is a loopback address";
  return subject + " resolves to the loopback address " + known.at(address.host).front();
}

LoopbackListening loopback_listening(const NodeSettings& node, const HostAddresses& known) {
  LoopbackListening found;
  found.for_peers = loopback_clause("mesh", node.mesh.listen, known);
  if (found.for_peers.empty()) found.for_peers = loopback_clause("gossip", node.gossip.listen, known);
  const Address& client = node.client.listen;
  if (is_host_name(client) && client_address(node) == format_address(client))
    found.for_clients = loopback_clause("client", client, known);
  return found;
}

LoopbackListening loopback_listening(const NodeSettings& node) {
  return loopback_listening(node, look_up_names({node.client.listen, node.gossip.listen, node.mesh.listen}));
}

std::string unreachable_for_peers(const NodeId& node, const std::string& clause) {
  return "Nodes on other machines cannot connect to " + node + ", because " + clause + " on its server." +
         listen_advice(node);
}

std::string unreachable_for_clients(const NodeId& node, const std::string& clause) {
  return "Clients on other machines cannot connect to " + node + ", because " + clause + " on its server." +
         listen_advice(node);
}

}  // namespace inkmesh::node
