#include "cli/init/setup.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <utility>

#include "access/jws.h"
#include "access/proxy_secret.h"
#include "access/token_keys.h"
#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "cli/common/own_cluster.h"
#include "cli/common/private_file.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "cli/init/balancer_text.h"
#include "cli/init/cluster_text.h"
#include "cli/init/own_certificate.h"
#include "cli/init/setup_addresses.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli::setup {
namespace {

constexpr std::string_view kInstalledFolder = "/etc/inkmesh/";

std::vector<Server> servers_of(const ClusterConfig& cluster) {
  std::vector<Server> servers;
  for (const NodeSettings& node : cluster.nodes) {
    const std::string host = machine_address(node.mesh.advertise.host);
    const Address& client = node.client.listen;
    Server server{node.id,
                  host,
                  {parse_network(client.host) && !config::is_wildcard(client) ? client.host : host, client.port},
                  {client.port, node.gossip.listen.port, node.mesh.listen.port}};
    if (node.admin) server.ports.insert(server.admin_port = node.admin->port);
    servers.push_back(server);
  }
  return servers;
}

bool is_trusted_proxy(const ClusterConfig& cluster, const std::string& host) {
  const std::optional<IpNetwork> address = parse_network(host);
  return std::any_of(cluster.trusted_proxies.begin(), cluster.trusted_proxies.end(), [&](const std::string& text) {
    const std::optional<IpNetwork> network = parse_network(text);
    return network && address && network->contains(address->first);
  });
}

}  // namespace

std::vector<std::string> shared_files_of(const ClusterConfig& cluster) {
  std::set<std::string> paths{access::proxy_secret_file(cluster)};
  for (const TokenKeySettings& key : cluster.auth ? cluster.auth->keys : std::vector<TokenKeySettings>())
    paths.insert(key.file);
  for (const WebhookSettings& hook : cluster.webhooks)
    paths.insert({hook.secret_file, hook.ca_file});
  std::vector<std::string> names;
  for (const std::string& path : paths) {
    const std::string name = starts_with(path, kInstalledFolder) ? path.substr(kInstalledFolder.size()) : "";
    // Scripts use the name as a word, and the folder's own files have no dot.
    if (valid_client(name) && name.find('.', 1) != std::string::npos) names.push_back(name);
  }
  return names;
}

Setup::Setup(std::string name, const std::filesystem::path& root, const std::vector<std::string>& balancers)
    : name_(std::move(name)), folder_(root), is_new_(!folder_.has(kClusterFile)) {
  if (!is_new_) read_cluster(balancers);
  std::vector<std::string> mended;
  balancer_file(mended);  // refuses an unusable one before anything is written
  if (!is_new_) return;
  text_ = empty_cluster_file(balancers);
  if (!folder_.has(kSecretFile)) folder_.write(kSecretFile, random_secret());
}

void Setup::read_cluster(const std::vector<std::string>& balancers) {
  const std::string path = folder_.path(kClusterFile);
  cluster_ = config::load_cluster(path);
  text_ = text_of_file(folder_.read(kClusterFile), path);
  servers_ = servers_of(cluster_);
  if (cluster_.tls)
    throw UsageError(path + " has tls, but this command sets up a balancer that terminates TLS. Remove that key");
  for (const char* const reserved : {kBalancerFolder, kBackupFolder}) {
    if (find_node(cluster_.nodes, reserved) != nullptr)
      throw UsageError(path + " has a node named " + reserved + ", but this command needs that name for a subfolder");
  }
  const auto unknown = std::find_if_not(balancers.begin(), balancers.end(),
                                        [this](const std::string& host) { return is_trusted_proxy(cluster_, host); });
  if (unknown != balancers.end()) {
    throw UsageError(*unknown + " is not a balancer of this cluster. Add it to trusted_proxies in " + path +
                     ", and repeat the command");
  }
}

void Setup::take_text(std::string text) {
  cluster_ = config::parse_cluster(text, kClusterFile);
  text_ = std::move(text);
  servers_ = servers_of(cluster_);
}

std::vector<std::string> Setup::balancers() const {
  return installed_balancers(cluster_, text_);
}

std::string Setup::backup_host() const {
  const auto found = std::find_if(servers_.begin(), servers_.end(),
                                  [this](const Server& server) { return server.node == cluster_.backup_node; });
  return found == servers_.end() ? "" : found->host;
}

bool Setup::has_sign_on_proxy() const {
  return !access::proxy_secret_file(cluster_).empty();
}

// ---- edits ----------------------------------------------------------------------------------------------------------

/// An id that the address has in this folder but not in the cluster file, or the number after the highest one.
NodeId Setup::id_for(const std::string& host) const {
  std::map<NodeId, std::string> taken = folder_.servers();
  for (const Server& server : servers_)
    taken[server.node] = server.host;
  std::uint64_t highest = 0;
  for (const auto& [node, address] : taken) {
    if (address == host && find_node(cluster_.nodes, node) == nullptr) return node;
    if (starts_with(node, "ws")) highest = std::max(highest, config::parse_whole(node.substr(2)).value_or(0));
  }
  return "ws" + std::to_string(highest + 1);
}

void Setup::add_server(const std::string& host, std::size_t nodes) {
  if (!servers_.empty()) require_one_network({servers_.front().host, host});
  std::map<std::string, std::size_t> counts;
  for (const Server& server : servers_)
    ++counts[server.host];
  const auto has_fewer = [](const auto& a, const auto& b) { return a.second < b.second; };
  const std::size_t usual = counts.empty() ? 1 : std::min_element(counts.begin(), counts.end(), has_fewer)->second;
  const std::size_t present = counts[host];
  if (nodes != 0 && present > nodes) {
    throw UsageError(host + " has " + counted(present, "node") + ". To remove a node, delete its entry in " +
                     folder_.path(kClusterFile));
  }
  for (std::size_t count = present; count < (nodes == 0 ? usual : nodes); ++count)
    add_node(host);
}

void Setup::add_node(const std::string& host) {
  const NodeId node = id_for(host);
  std::set<std::uint16_t> taken;
  const NodeSettings* sibling = nullptr;
  for (const Server& server : running_servers()) {
    if (server.host != host || server.node == node) continue;
    taken.insert(server.ports.begin(), server.ports.end());
    if (sibling == nullptr) sibling = find_node(cluster_.nodes, server.node);
  }
  // Before the address, by which a repeated command knows the server.
  if (!is_new_) folder_.write(node + "/" + kJoinsFile, "");
  folder_.note_server(node, host);
  // The operator may have moved the cluster below a path, and Prometheus expects one port at all servers.
  const NodeSettings model = cluster_.nodes.empty() ? NodeSettings() : cluster_.nodes.front();
  std::string entry = node_entry(node, host, model.client_url.empty() ? "https://" + name_ : model.client_url,
                                 folder_.key_of(node), free_ports(taken, model.admin ? model.admin->port : kAdminPort));
  // Otherwise both copies of an acknowledged stroke could be on this server.
  if (sibling != nullptr && (!sibling->machine.empty() || sibling->mesh.advertise.host != host))
    entry += "  machine: \"" + machine_of(*sibling) + "\"\n";
  if (sibling != nullptr && !sibling->zone.empty()) entry += "  zone: \"" + sibling->zone + "\"\n";
  const auto refusal = [&](const std::string& why) {
    return UsageError(node + " cannot be added to " + folder_.path(kClusterFile) + ":\n" + why +
                      "\nAdd this entry to nodes, with what it lacks, and repeat the command:\n" + entry);
  };
  std::optional<std::string> text = with_entry(text_, entry);
  if (!text) throw refusal("this command can only add to a list whose key `nodes:` has a line of its own");
  try {
    take_text(std::move(*text));
  } catch (const config::ConfigError& error) {
    throw refusal(error.what());
  }
  added_.push_back(node);
}

void Setup::replace_key(const NodeId& node) {
  const NodeSettings* const listed = find_node(cluster_.nodes, node);
  const std::string path = folder_.path(kClusterFile);
  if (listed == nullptr) throw UsageError(path + " has no node " + node);
  if (listed->keys.size() != 1 || text_.find(listed->keys.front()) == std::string::npos)
    throw UsageError("the entry of " + node + " in " + path +
                     " must have exactly one key, as inkmesh keygen prints it");
  take_text(replace_all(text_, listed->keys.front(), folder_.new_key(node)));
}

void Setup::move_behind_nat(const std::string& host) {
  take_text(behind_nat(text_, host));
  for (const NodeSettings& node : cluster_.nodes) {
    if (node.mesh.listen.host != host && node.gossip.listen.host != host && node.client.listen.host != host) continue;
    throw UsageError("the server at " + host + " does not have that address itself, as behind NAT. In the entry of " +
                     node.id + R"(, write each address as {listen: "0.0.0.0:PORT", advertise: "ADDRESS:PORT"})");
  }
}

void Setup::trust_source(const std::string& address) {
  if (is_trusted_proxy(cluster_, address)) return;
  const std::string entry = address + (address.find(':') == std::string::npos ? "/32" : "/128");
  std::optional<std::string> text = with_proxy(text_, entry);
  if (!text) throw UsageError("a balancer connects from " + address + ". Add " + entry + " to trusted_proxies");
  take_text(std::move(*text));
}

// ---- writing --------------------------------------------------------------------------------------------------------

std::string Setup::present_balancer_file() const {
  return folder_.has(kBalancerFile) ? folder_.read(kBalancerFile) : new_balancer_file(name_);
}

std::string Setup::balancer_file(std::vector<std::string>& mended) const {
  std::set<NodeId> known;
  for (const auto& [node, host] : folder_.servers())
    known.insert(node);
  const std::optional<std::string> text = with_servers(present_balancer_file(), servers_, known);
  if (!text) {
    throw UsageError(folder_.path(kBalancerFile) +
                     " has no server line in 'backend nodes'. Add one, or delete the file to get a new one");
  }
  const std::string safe = with_safe_defaults(*text, mended);
  return has_sign_on_proxy() ? with_proxy_secret(safe, mended) : safe;
}

void Setup::check_secrets() const {
  for (const TokenKeySettings& key : cluster_.auth ? cluster_.auth->keys : std::vector<TokenKeySettings>()) {
    const std::string name = starts_with(key.file, kInstalledFolder) ? key.file.substr(kInstalledFolder.size()) : "";
    if (name == kSecretFile && !folder_.has(name))
      throw UsageError(folder_.path(name) + " is missing. Copy " + kInstalledSecret + " from a server");
    try {
      if (!name.empty() && folder_.has(name)) access::checking_keys(key.algorithm, folder_.read(name));
    } catch (const std::runtime_error& error) {
      throw UsageError(folder_.path(name) + ": " + error.what());
    }
  }
  try {
    static_cast<void>(access::ProxySecret(folder_.read(access::kProxySecretName)));
  } catch (const std::runtime_error& error) {
    throw UsageError(folder_.path(access::kProxySecretName) + ": " + error.what());
  }
  for (const NodeSettings& node : cluster_.nodes) {
    if (node.keys.empty() || !folder_.has_key(node.id)) continue;
    if (std::find(node.keys.begin(), node.keys.end(), folder_.key_of(node.id)) != node.keys.end()) continue;
    throw UsageError(folder_.path(node.id + "/" + node.id + ".key") +
                     " is not the key that the cluster file lists for " + node.id +
                     ". If the server has the listed key, delete this file. To replace the key, run: inkmesh init " +
                     name_ + " --new-key " + node.id);
  }
}

std::vector<std::string> Setup::write() {
  if (!folder_.has(access::kProxySecretName)) folder_.write(access::kProxySecretName, random_secret());
  check_secrets();
  const std::string certificate = own_certificate(folder_, name_, kBalancerFolder);
  if (!is_new_) {
    // The servers may have any earlier version of a cluster file that comes without its history.
    if (!folder_.has("versions")) folder_.note_rebuilt();
    folder_.note_version(folder_.read(kClusterFile));
  }
  std::vector<std::string> mended;
  const std::string balancer_text = balancer_file(mended);
  folder_.note_version(present_balancer_file());
  save(kClusterFile, text_);
  save(kBalancerFile, balancer_text);
  write_backup();
  write_nodes();
  write_balancer(balancer_text, certificate);
  return mended;
}

void Setup::save(const std::string& name, const std::string& text) const {
  folder_.note_version(text);
  if (!folder_.has(name) || folder_.read(name) != text) folder_.write(name, text);
}

}  // namespace inkmesh::cli::setup
