#include "cli/init/setup_texts.h"

#include <algorithm>
#include <sstream>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/init/shipped_files.h"

namespace inkmesh::cli::setup {
namespace {

using Lines = std::vector<std::string>;

Lines split_lines(const std::string& text) {
  Lines lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);)
    lines.push_back(line);
  return lines;
}

std::string join_lines(const Lines& lines) {
  std::string text;
  for (const std::string& line : lines)
    text += line + "\n";
  return text;
}

/// The words before a comment.
std::vector<std::string> split_words(const std::string& line) {
  std::vector<std::string> words;
  std::istringstream in(line);
  for (std::string word; in >> word && word.front() != '#';)
    words.push_back(word);
  return words;
}

std::string port_set(const std::set<std::uint16_t>& ports) {
  std::vector<std::string> numbers;
  numbers.reserve(ports.size());
  for (const std::uint16_t port : ports)
    numbers.push_back(std::to_string(port));
  return "tcp dport { " + joined(numbers) + " }";
}

/// One rule for each source, because a set can neither mix IPv4 with IPv6 nor hold networks that overlap.
std::string accept_rules(const std::set<std::uint16_t>& ports, const std::vector<std::string>& sources) {
  std::string rules;
  for (const std::string& source : std::set<std::string>(sources.begin(), sources.end())) {
    const char* const family = source.find(':') == std::string::npos ? "ip" : "ip6";
    rules += "    " + port_set(ports) + " " + family + " saddr " + source + " accept\n";
  }
  return rules;
}

/// Replaces the `server` lines of a backend. False if it has none.
bool list_servers(Lines& lines, const std::string& backend, const std::vector<Server>& servers) {
  Lines kept;
  Lines old;
  std::size_t place = 0;
  bool is_inside = false;
  for (const std::string& line : lines) {
    const std::vector<std::string> words = split_words(line);
    const std::string first = words.empty() ? "" : words.front();
    if (first == "backend" || first == "listen") is_inside = words.size() > 1 && words[1] == backend;
    if (is_inside && first == "server" && words.size() > 2) {
      place = kept.size();
      old.push_back(line);
    } else {
      kept.push_back(line);
    }
  }
  if (old.empty()) return false;
  for (const Server& server : servers) {
    const std::string address = format_address(server.client);
    const auto same = std::find_if(old.begin(), old.end(), [&](const std::string& line) {
      const std::vector<std::string> words = split_words(line);
      return words[1] == server.node && words[2] == address;
    });
    kept.insert(kept.begin() + static_cast<std::ptrdiff_t>(place++),
                same == old.end() ? "    server " + server.node + " " + address : *same);
  }
  lines = kept;
  return true;
}

}  // namespace

std::string replace_all(std::string text, std::string_view from, std::string_view to) {
  for (std::size_t at = 0; (at = text.find(from, at)) != std::string::npos; at += to.size())
    text.replace(at, from.size(), to);
  return text;
}

std::string empty_cluster_file(const std::vector<std::string>& balancers) {
  std::vector<std::string> proxies;
  proxies.reserve(balancers.size());
  for (const std::string& host : balancers)
    proxies.push_back('"' + host + '"');
  return "# The cluster file of all servers. docs/reference/configuration.md explains its keys.\n"
         "nodes:\n"
         "key_file: /etc/inkmesh/{node}.key\n"
         "trusted_proxies: [" +
         joined(proxies) +
         "]    # the load balancers\n"
         "auth:\n"
         "  keys:\n"
         "    - {id: k1, algorithm: HS256, secret_file: " +
         kInstalledSecret +
         "}\n"
         "  sign_in: {key: k1}    # for inkmesh invite and Share. Remove it if your back end signs all tokens\n"
         "storage:\n"
         "  path: /var/lib/inkmesh/{node}\n";
}

std::string node_entry(const NodeId& node, const std::string& host, const std::string& url, const std::string& key) {
  const auto at = [&host](std::uint16_t port) { return '"' + format_address({host, port}) + '"'; };
  return join_lines({"- id: " + node, "  client: {listen: " + at(8081) + ", advertise: \"" + url + "\"}",
                     "  gossip: " + at(9081), "  mesh: " + at(10081), "  admin: " + at(9090),
                     "  key: \"" + key + "\""});
}

std::optional<std::string> with_entry(const std::string& cluster_file, const std::string& entry) {
  Lines lines = split_lines(cluster_file);
  const auto list = std::find_if(lines.begin(), lines.end(), [](const std::string& line) {
    return starts_with(line, "nodes:") && split_words(line).size() == 1;
  });
  if (list == lines.end()) return std::nullopt;
  auto last = list;
  std::size_t indent = 2;
  for (auto line = list + 1; line != lines.end(); ++line) {
    const std::vector<std::string> words = split_words(*line);
    // A comment at the margin belongs to the next key, and an indented comment to the node above it.
    if (words.empty() && (!starts_with(*line, " ") || line != last + 1)) continue;
    if (!words.empty() && line->front() != ' ' && words.front() != "-") break;
    last = line;
  }
  const auto item =
      std::find_if(list + 1, last + 1, [](const std::string& line) { return !split_words(line).empty(); });
  if (item != last + 1) indent = item->find_first_not_of(' ');
  Lines added = split_lines(entry);
  for (std::string& line : added)
    line = std::string(indent, ' ').append(line).append(ends_with(*list, "\r") ? "\r" : "");
  lines.insert(last + 1, added.begin(), added.end());
  return join_lines(lines);
}

std::string firewall_rules(const std::string& host, const std::vector<Server>& servers,
                           const std::vector<std::string>& peers, const std::vector<std::string>& balancers) {
  std::set<std::uint16_t> all_ports;
  std::set<std::uint16_t> client_ports;
  for (const Server& server : servers) {
    if (server.host != host) continue;
    all_ports.insert(server.ports.begin(), server.ports.end());
    client_ports.insert(server.client.port);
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
         accept_rules(all_ports, peers) + "    # The load balancers.\n" + accept_rules(client_ports, balancers) +
         "    " + port_set(all_ports) + " drop\n  }\n}\n";
}

std::string new_balancer_file(const std::string& name) {
  return replace_all(replace_all(kHaproxyFile, "draw.example.org", name), "bind :443", "bind :443,:::443 v6only");
}

std::optional<std::string> with_servers(const std::string& balancer_file, const std::vector<Server>& servers) {
  Lines lines = split_lines(balancer_file);
  if (!list_servers(lines, "nodes", servers)) return std::nullopt;
  list_servers(lines, "tls_nodes", servers);
  return join_lines(lines);
}

}  // namespace inkmesh::cli::setup
