#include "cli/init/firewall_text.h"

#include "base/text.h"

namespace inkmesh::cli::setup {
namespace {

std::string port_set(const std::set<std::uint16_t>& ports) {
  std::vector<std::string> numbers;
  numbers.reserve(ports.size());
  for (const std::uint16_t port : ports)
    numbers.push_back(std::to_string(port));
  return "tcp dport { " + joined(numbers) + " }";
}

/// One rule for each source, because a set can neither mix IPv4 with IPv6 nor hold networks that overlap.
std::string accept_rules(const std::set<std::uint16_t>& ports, const std::vector<std::string>& sources,
                         const char* remark = "") {
  if (ports.empty()) return {};
  std::string rules;
  for (const std::string& source : std::set<std::string>(sources.begin(), sources.end())) {
    const char* const family = source.find(':') == std::string::npos ? "ip" : "ip6";
    rules += "    " + port_set(ports) + " " + family + " saddr " + source + " accept" + remark + "\n";
  }
  return rules;
}

}  // namespace

std::string firewall_rules(const std::string& host, const std::vector<Server>& servers,
                           const std::vector<std::string>& peers, const ClusterConfig& cluster) {
  std::set<std::uint16_t> all_ports;
  std::set<std::uint16_t> client_ports;
  std::set<std::uint16_t> admin_ports;
  for (const Server& server : servers) {
    if (server.host != host) continue;
    all_ports.insert(server.ports.begin(), server.ports.end());
    client_ports.insert(server.client.port);
    if (server.admin_port != 0) admin_ports.insert(server.admin_port);
  }
  return "# Written by inkmesh init, and loaded by inkmesh-firewall.service. Closes only the ports of inkmesh.\n"
         "# These two lines remove the previous rules of this file, and no others.\n"
         "table inet inkmesh\n"
         "delete table inet inkmesh\n"
         "table inet inkmesh {\n"
         "  chain input {\n"
         "    type filter hook input priority 0; policy accept;\n"
         "    iif lo accept\n"
         "    # Your own rules.\n"
         "    include \"/etc/inkmesh/firewall-*.nft\"\n"
         "    # The servers.\n" +
         accept_rules(all_ports, peers) + "    # The load balancers.\n" +
         accept_rules(client_ports, cluster.trusted_proxies) +
         // deploy/init/install-node knows these rules by their remark.
         accept_rules(admin_ports, cluster.prometheus, " # Prometheus") + "    " + port_set(all_ports) +
         " drop\n  }\n}\n";
}

}  // namespace inkmesh::cli::setup
