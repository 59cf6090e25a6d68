#include "cli/init/cluster_text.h"

#include <algorithm>

#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "cli/init/text_lines.h"

namespace inkmesh::cli::setup {
namespace {

std::size_t indent_of(const std::string& line) {
  return line.find_first_not_of(' ');
}

}  // namespace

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
         "# backup_node: ws1    # its server makes the nightly backup, with the settings in backup.env\n"
         "# prometheus: [192.0.2.3]    # may reach the admin addresses\n"
         "auth:\n"
         "  keys:\n"
         "    - {id: k1, algorithm: HS256, secret_file: " +
         kInstalledSecret +
         "}\n"
         "  sign_in: {key: k1}    # for inkmesh invite and Share. Remove it if your back end signs all tokens\n"
         "size_limits:    # for each board and each text, so that one guest cannot fill the disk\n"
         "  - {channels: \"drawing_*\", size: 256MiB}\n"
         "  - {channels: \"yjs:*\", size: 256MiB}\n"
         "storage:\n"
         "  path: /var/lib/inkmesh/{node}\n";
}

NodePorts free_ports(const std::set<std::uint16_t>& taken, std::uint16_t admin) {
  std::set<std::uint16_t> used = taken;
  NodePorts ports;
  ports.admin = admin;
  for (std::uint16_t* const port : {&ports.admin, &ports.client, &ports.gossip, &ports.mesh}) {
    while (!used.insert(*port).second)
      ++*port;
  }
  return ports;
}

std::string node_entry(const NodeId& node, const std::string& host, const std::string& url, const std::string& key,
                       const NodePorts& ports) {
  const auto at = [&host](std::uint16_t port) { return '"' + format_address({host, port}) + '"'; };
  const std::string entry =
      join_lines({"- id: " + node, "  client: {listen: " + at(ports.client) + ", advertise: \"" + url + "\"}",
                  "  gossip: " + at(ports.gossip), "  mesh: " + at(ports.mesh), "  admin: " + at(ports.admin),
                  "  key: \"" + key + "\""});
  return is_public_host(host) && host.find(':') == std::string::npos ? behind_nat(entry, host) : entry;
}

std::optional<std::string> with_entry(const std::string& cluster_file, const std::string& entry) {
  Lines lines = split_lines(cluster_file);
  const auto list = std::find_if(lines.begin(), lines.end(),
                                 [](const std::string& line) { return split_words(line) == Lines{"nodes:"}; });
  if (list == lines.end()) return std::nullopt;
  const std::size_t margin = indent_of(*list);
  auto last = list;
  std::size_t indent = margin + 2;
  for (auto line = list + 1; line != lines.end(); ++line) {
    const std::vector<std::string> words = split_words(*line);
    const bool is_at_margin = trim(*line).empty() || indent_of(*line) <= margin;
    // A comment at the margin belongs to the next key, and an indented comment to the node above it.
    if (words.empty() && (is_at_margin || line != last + 1)) continue;
    if (!words.empty() && is_at_margin && words.front() != "-") break;
    last = line;
  }
  const auto item =
      std::find_if(list + 1, last + 1, [](const std::string& line) { return !split_words(line).empty(); });
  if (item != last + 1) indent = indent_of(*item);
  Lines added = split_lines(entry);
  for (std::string& line : added)
    line = std::string(indent, ' ').append(line).append(ends_with(*list, "\r") ? "\r" : "");
  lines.insert(last + 1, added.begin(), added.end());
  return join_lines(lines);
}

std::string behind_nat(const std::string& cluster_file, const std::string& host) {
  const std::string own = '"' + format_address({host, 0});
  const std::string old_start = own.substr(0, own.size() - 1);
  const std::string new_start = host.find(':') == std::string::npos ? "\"0.0.0.0:" : "\"[::]:";
  std::string text = cluster_file;
  for (const std::string key : {"listen: ", "admin: "})
    text = replace_all(std::move(text), std::string(key).append(old_start), std::string(key).append(new_start));
  for (const std::string key : {"gossip: ", "mesh: "}) {
    for (std::size_t at = 0; (at = text.find(key + old_start, at)) != std::string::npos;) {
      at += key.size();
      const std::string address = text.substr(at, text.find('"', at + 1) + 1 - at);
      std::string both = "{listen: " + new_start;
      text.replace(at, address.size(),
                   both.append(address.substr(old_start.size())).append(", advertise: ").append(address).append("}"));
    }
  }
  return text;
}

std::optional<std::string> with_proxy(const std::string& cluster_file, const std::string& proxy) {
  Lines lines = split_lines(cluster_file);
  for (std::string& line : lines) {
    if (!starts_with(trim(line), "trusted_proxies: [")) continue;
    line.insert(line.find('[') + 1, '"' + proxy + "\", ");
    return join_lines(lines);
  }
  return std::nullopt;
}

}  // namespace inkmesh::cli::setup
