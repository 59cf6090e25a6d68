// inkmesh init: writes a folder for each server of a cluster, and one for its load balancer.
//
// The operator owns cluster.yaml and haproxy.cfg at the top of the folder, and the command only lists servers in them. It derives all
// other files from these two, except keys. A server's address and key are saved before the cluster file names them, so a run that
// was interrupted continues with the same id and key.
#include <sys/random.h>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "access/encoding.h"
#include "base/cluster_config.h"
#include "base/ip_network.h"
#include "base/text.h"
#include "cli/common/commands.h"
#include "cli/common/node_url.h"
#include "cli/common/own_cluster.h"
#include "cli/common/service.h"
#include "cli/common/usage_error.h"
#include "cli/init/setup_addresses.h"
#include "cli/init/setup_folder.h"
#include "cli/init/setup_texts.h"
#include "cli/init/shipped_files.h"
#include "config/config_values.h"
#include "config/config_yaml.h"
#include "node/process/host_names.h"

namespace inkmesh::cli::setup {
namespace {

constexpr const char* kClusterFile = "cluster.yaml";
constexpr const char* kBalancerFile = "haproxy.cfg";
constexpr const char* kSecretFile = "token.secret";
/// In the folder of a server that was added later: the admin addresses of the other nodes, of which its installer asks one.
constexpr const char* kJoinsFile = "joins";

std::string new_token_secret() {
  std::string bytes(32, '\0');
  if (::getentropy(bytes.data(), bytes.size()) != 0) throw std::runtime_error("the system has no random numbers");
  return access::sha256(bytes) + "\n";
}

std::vector<Server> servers_of(const ClusterConfig& cluster) {
  std::vector<Server> servers;
  for (const NodeSettings& node : cluster.nodes) {
    const std::string host = machine_address(node.mesh.advertise.host);
    const Address& client = node.client.listen;
    Server server{node.id,
                  host,
                  {parse_network(client.host) && !config::is_wildcard(client) ? client.host : host, client.port},
                  {client.port, node.gossip.listen.port, node.mesh.listen.port}};
    if (node.admin) server.ports.insert(node.admin->port);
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

bool needs_secret(const ClusterConfig& cluster) {
  return cluster.auth && std::any_of(cluster.auth->keys.begin(), cluster.auth->keys.end(),
                                     [](const TokenKeySettings& key) { return key.file == kInstalledSecret; });
}

/// A line for each node but `except`, if other servers can reach its admin address.
std::string admin_urls(const ClusterConfig& cluster, const NodeId& except) {
  std::string lines;
  for (const NodeSettings& node : cluster.nodes) {
    if (node.id != except && node.admin && node.admin->host == node.mesh.advertise.host)
      lines += "http://" + format_address(*node.admin) + "\n";
  }
  return lines;
}

/// An operator who adds a server from the wrong directory must not found a second cluster.
void refuse_second_cluster(const std::string& name) {
  const std::optional<ClusterConfig> installed = config_of_service();
  const auto has_name = [&name](const NodeSettings& node) {
    return !node.client_url.empty() && parse_url(node.client_url).address.host == name;
  };
  if (!installed || std::none_of(installed->nodes.begin(), installed->nodes.end(), has_name)) return;
  throw UsageError("this server already belongs to the cluster " + name + ", but there is no " + name + "/" +
                   kClusterFile +
                   " here. Run the command where you created the cluster, and for a new cluster of that name, on "
                   "another machine. If the folder is lost, "
                   "create it from this server's files, and add the balancer's haproxy.cfg: mkdir -p -m 700 " +
                   name + " && cp " + kServiceConfig + " " + kInstalledSecret + " " + name);
}

bool is_this_machine(const std::string& host) {
  return is_loopback({host, 0}) || node::interface_addresses().count(host) != 0;
}

/// The commands that install a folder. `is_alone`: the cluster has one server.
std::string install_commands(const Folder& folder, const std::string& name, const std::string& host, bool is_alone) {
  if (is_alone && is_this_machine(host)) return "  sh " + folder.path(name) + "/install\n";
  const std::string target = host.find(':') == std::string::npos ? host : "'[" + host + "]'";
  return "  scp -r " + folder.path(name) + " root@" + target + ": && ssh -t root@" + host + " sh " + name +
         "/install\n";
}

class Init {
 public:
  Init(std::string name, const std::filesystem::path& root) : name_(std::move(name)), folder_(root) {}

  void run(const std::vector<std::string>& hosts, const std::vector<std::string>& balancers) {
    const bool is_new = !folder_.has(kClusterFile);
    if (is_new) {
      text_ = empty_cluster_file(balancers.empty() ? std::vector{hosts.at(0)} : balancers);
      if (!folder_.has(kSecretFile)) folder_.write(kSecretFile, new_token_secret());
    } else {
      read_cluster(hosts, balancers);
    }
    for (const std::string& host : hosts)
      add_server(host, !is_new);
    const std::string balancer_text = balancer_file();
    save(kClusterFile, text_);
    save(kBalancerFile, balancer_text);
    write_nodes();
    folder_.write(std::string("balancer/") + kBalancerFile, balancer_text);
    write_installer("balancer", replace_all(kBalancerInstaller, "@NAME@", name_));
    report(is_new);
  }

 private:
  void read_cluster(std::vector<std::string> hosts, const std::vector<std::string>& balancers) {
    const std::string path = folder_.path(kClusterFile);
    cluster_ = config::load_cluster(path);
    text_ = folder_.read(kClusterFile);
    servers_ = servers_of(cluster_);
    if (cluster_.tls)
      throw UsageError(path + " has tls, but this command sets up a balancer that terminates TLS. Remove that key");
    if (find_node(cluster_.nodes, "balancer") != nullptr)
      throw UsageError(path + " has a node named balancer, but that is the name of the load balancer's folder");
    if (needs_secret(cluster_) && !folder_.has(kSecretFile))
      throw UsageError(folder_.path(kSecretFile) + " is missing. Copy " + kInstalledSecret + " from a server");
    const auto unknown = std::find_if_not(balancers.begin(), balancers.end(),
                                          [this](const std::string& host) { return is_trusted_proxy(cluster_, host); });
    if (unknown != balancers.end()) {
      throw UsageError(*unknown + " is not a balancer of this cluster. Add it to trusted_proxies in " + path +
                       ", and repeat the command");
    }
    hosts.insert(hosts.begin(), servers_.front().host);
    require_one_network(hosts);
    folder_.note_version(text_);
  }

  /// The id that the address already has in this folder, or the number after the highest one.
  NodeId id_for(const std::string& host) const {
    std::map<NodeId, std::string> taken = folder_.servers();
    for (const Server& server : servers_)
      taken[server.node] = server.host;
    std::uint64_t highest = 0;
    for (const auto& [node, address] : taken) {
      if (address == host) return node;
      if (starts_with(node, "ws")) highest = std::max(highest, config::parse_whole(node.substr(2)).value_or(0));
    }
    return "ws" + std::to_string(highest + 1);
  }

  void add_server(const std::string& host, bool is_joining) {
    const NodeId node = id_for(host);
    if (find_node(cluster_.nodes, node) != nullptr) return;
    // Before the address, by which a repeated command knows the server.
    if (is_joining) folder_.write(node + "/" + kJoinsFile, "");
    folder_.note_server(node, host);
    // The operator may have moved the cluster below a path.
    const std::string url = cluster_.nodes.empty() ? "" : cluster_.nodes.front().client_url;
    const std::string entry = node_entry(node, host, url.empty() ? "https://" + name_ : url, folder_.key_of(node));
    const auto refusal = [&](const std::string& why) {
      return UsageError(node + " cannot be added to " + folder_.path(kClusterFile) + ":\n" + why +
                        "\nAdd this entry to nodes, with what it lacks, and repeat the command:\n" + entry);
    };
    const std::optional<std::string> text = with_entry(text_, entry);
    if (!text) throw refusal("nodes is not a list of lines that begin with -");
    try {
      cluster_ = config::parse_cluster(*text, kClusterFile);
    } catch (const config::ConfigError& error) {
      throw refusal(error.what());
    }
    text_ = *text;
    servers_ = servers_of(cluster_);
    added_.push_back(node);
  }

  std::string balancer_file() const {
    const std::string before = folder_.has(kBalancerFile) ? folder_.read(kBalancerFile) : new_balancer_file(name_);
    const std::optional<std::string> text = with_servers(before, servers_);
    if (!text) {
      throw UsageError(folder_.path(kBalancerFile) +
                       " has no server line in 'backend nodes'. Add one, or delete the file to get a new one");
    }
    folder_.note_version(before);
    return *text;
  }

  void save(const std::string& name, const std::string& text) const {
    folder_.note_version(text);
    if (!folder_.has(name) || folder_.read(name) != text) folder_.write(name, text);
  }

  /// A removed node also gets the cluster file, and the firewalls stay open to it, because it has to hand off its strokes.
  void write_nodes() const {
    for (const Server& server : servers_)
      folder_.note_server(server.node, server.host);
    const std::map<NodeId, std::string> all = folder_.servers();
    std::vector<std::string> peers;
    peers.reserve(all.size());
    for (const auto& [node, host] : all)
      peers.push_back(machine_address(host));
    for (const Server& server : servers_) {
      folder_.write(server.node + "/firewall.nft",
                    firewall_rules(server.host, servers_, peers, cluster_.trusted_proxies));
      const std::string secret = server.node + "/" + kSecretFile;
      if (needs_secret(cluster_)) folder_.write(secret, folder_.read(kSecretFile));
      const std::string joins = server.node + "/" + kJoinsFile;
      if (folder_.has(joins)) folder_.write(joins, admin_urls(cluster_, server.node));
    }
    for (const auto& [node, host] : all) {
      folder_.write(node + "/" + kClusterFile, text_);
      write_installer(node, replace_all(kNodeInstaller, "@NODE@", node));
    }
  }

  void write_installer(const std::string& subfolder, const std::string& script) const {
    folder_.write(subfolder + "/versions", folder_.read("versions"));
    folder_.write(subfolder + "/install", script);
  }

  void report(bool is_new) const {
    std::cout << (is_new ? "Created the cluster " : "Updated the cluster ") << name_ << " with "
              << counted(servers_.size(), "node") << (is_new || added_.empty() ? "" : ", and added " + joined(added_))
              << ". Install its folders in this order:\n\n";
    std::vector<NodeId> removed;
    const std::map<NodeId, std::string> all = folder_.servers();
    for (const auto& [node, host] : all) {
      if (std::find(added_.begin(), added_.end(), node) == added_.end())
        std::cout << install_commands(folder_, node, host, all.size() == 1);
      if (find_node(cluster_.nodes, node) == nullptr) removed.push_back(node);
    }
    for (const NodeId& node : added_)
      std::cout << install_commands(folder_, node, all.at(node), all.size() == 1);
    for (const std::string& proxy : cluster_.trusted_proxies) {
      if (proxy.find('/') == std::string::npos)
        std::cout << install_commands(folder_, "balancer", proxy, all.size() == 1);
    }
    std::cout << "\nThen, on a server: inkmesh status https://" << name_ << " --wait " << (is_new ? 120 : 3600) << '\n';
    if (is_new) std::cout << "To let a person sign in and make boards: inkmesh invite NAME\n";
    for (const NodeId& node : removed) {
      std::cout << node << " is not in the cluster file. The firewalls stay open to it until you have run "
                << "'inkmesh retire' there, deleted " << folder_.path(node)
                << ", and repeated these steps. If it is dead, skip its line and the retire.\n";
    }
    if (is_new && servers_.size() == 1) {
      std::cout << "If you meant to add this server to a cluster, delete " << folder_.path("")
                << " instead, and run the command where you created that cluster.\n";
    }
    if (servers_.size() == 2 && cluster_.ack == 2)
      std::cerr
          << "Warning: with two nodes, no stroke is acknowledged while either is down. A third node avoids that.\n";
  }

  const std::string name_;
  const Folder folder_;
  std::string text_;  ///< of the cluster file
  ClusterConfig cluster_;
  std::vector<Server> servers_;  ///< of cluster_
  std::vector<NodeId> added_;
};

}  // namespace
}  // namespace inkmesh::cli::setup

namespace inkmesh::cli {

int run_init(const InitArguments& arguments) {
  const std::string name = setup::public_name(arguments.name);
  const std::vector<std::string> hosts = setup::machine_addresses(arguments.servers);
  const std::vector<std::string> balancers = setup::machine_addresses(arguments.balancers);
  std::vector<std::string> machines = hosts;
  machines.insert(machines.end(), balancers.begin(), balancers.end());
  setup::require_one_network(machines);
  // In the cluster's own folder, the command must not start a second cluster.
  const bool is_inside = std::filesystem::current_path().filename() == name && std::filesystem::exists("versions");
  const std::filesystem::path root = is_inside ? "." : name;
  const bool is_new = !std::filesystem::exists(root / setup::kClusterFile);
  if (is_new) setup::refuse_second_cluster(name);
  if (is_new && hosts.empty()) {
    throw UsageError("there is no " + (root / setup::kClusterFile).string() +
                     ". For a new cluster, give the addresses of its servers after the name");
  }
  setup::Init(name, root).run(hosts, balancers);
  return kOk;
}

}  // namespace inkmesh::cli
