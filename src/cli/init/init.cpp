// inkmesh init: writes a folder for each server of a cluster, and one for its load balancer.
#include <algorithm>
#include <filesystem>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/common/commands.h"
#include "cli/common/node_url.h"
#include "cli/common/own_cluster.h"
#include "cli/common/service.h"
#include "cli/common/usage_error.h"
#include "cli/init/cluster_text.h"
#include "cli/init/logins.h"
#include "cli/init/setup.h"
#include "cli/init/setup_addresses.h"

namespace inkmesh::cli::setup {
namespace {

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

/// Each machine once.
std::vector<std::string> hosts_of(const Setup& setup) {
  std::vector<std::string> hosts;
  for (const Server& server : setup.servers()) {
    if (std::find(hosts.begin(), hosts.end(), server.host) == hosts.end()) hosts.push_back(server.host);
  }
  return hosts;
}

/// The commands that install a folder. `is_alone`: the cluster has one server.
std::string install_commands(const Folder& folder, const std::string& name, const std::string& host, bool is_alone) {
  if (is_alone && is_this_machine(host)) return "  sh " + folder.path(name) + "/install\n";
  const std::string target = host.find(':') == std::string::npos ? host : "'[" + host + "]'";
  return "  scp -r " + folder.path(name) + " root@" + target + ": && ssh -t root@" + host + " sh " + name +
         "/install\n";
}

void print_install_commands(const Setup& setup) {
  const Folder& folder = setup.folder();
  const std::vector<NodeId>& added = setup.added();
  const std::map<NodeId, std::string> all = folder.servers();
  const bool is_alone =
      std::all_of(all.begin(), all.end(), [&all](const auto& node) { return node.second == all.begin()->second; });
  for (const auto& [node, host] : all) {
    if (std::find(added.begin(), added.end(), node) == added.end())
      std::cout << install_commands(folder, node, host, is_alone);
  }
  for (const NodeId& node : added)
    std::cout << install_commands(folder, node, all.at(node), is_alone);
  for (const std::string& balancer : setup.balancers())
    std::cout << install_commands(folder, kBalancerFolder, balancer, is_alone);
  if (!setup.backup_host().empty()) std::cout << install_commands(folder, kBackupFolder, setup.backup_host(), is_alone);
}

/// These steps are part of `inkmesh apply`.
void print_retirements(const Setup& setup) {
  const Folder& folder = setup.folder();
  for (const auto& [node, host] : folder.servers()) {
    if (find_node(setup.cluster().nodes, node) == nullptr) {
      std::cout << node << " is not in the cluster file. The firewalls stay open to it until you have run "
                << "'inkmesh retire' there, deleted " << folder.path(node)
                << ", and repeated these steps. If it is dead, skip its line and the retire.\n";
    }
    for (const std::string& former : folder.read_list(node + "/" + kFormerFile)) {
      std::cout << node << " was at " << former << ". Stop it there first. The firewalls stay open to that machine "
                << "until you have run 'inkmesh retire' there, deleted " << folder.path(node + "/" + kFormerFile)
                << ", and repeated these steps.\n";
    }
  }
}

void report(const Setup& setup, const std::string& name, const std::string& root) {
  const bool is_new = setup.is_new();
  const std::size_t nodes = setup.servers().size();
  const std::size_t machines = hosts_of(setup).size();
  std::cout << (is_new ? "Created the cluster " : "Updated the cluster ") << name << " with " << counted(nodes, "node")
            << (machines == nodes ? "" : " on " + counted(machines, "server"))
            << (is_new || setup.added().empty() ? "" : ", and added " + joined(setup.added()))
            << ". Install it with:\n\n  inkmesh apply " << root
            << "\n\nTo do that by hand instead, install its folders in this order:\n\n";
  print_install_commands(setup);
  std::cout << "\nThen, on a server: inkmesh status https://" << name << " --wait " << (is_new ? 120 : 3600) << '\n';
  print_retirements(setup);
  if (is_new) std::cout << "To let a person sign in and make boards: inkmesh invite NAME\n";
  if (is_new && machines == 1) {
    std::cout << "If you meant to add this server to a cluster, delete " << setup.folder().path("")
              << " instead, and run the command where you created that cluster.\n";
  }
  if (machines == 2 && setup.cluster().ack == 2)
    std::cerr << "Warning: with two servers, no stroke is acknowledged while either is down. A third avoids that.\n";
}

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
  setup::Setup folder(name, root, is_new && balancers.empty() ? std::vector{hosts.front()} : balancers);
  std::vector<std::string> grown = hosts;
  if (hosts.empty() && arguments.nodes_per_server != 0) grown = setup::hosts_of(folder);
  for (const std::string& host : grown)
    folder.add_server(host, arguments.nodes_per_server);
  for (const NodeId& node : arguments.new_keys)
    folder.replace_key(node);
  for (std::size_t i = 0; i < machines.size(); ++i) {
    setup::note_login(folder.folder(), machines[i],
                      i < hosts.size() ? arguments.servers[i] : arguments.balancers[i - hosts.size()]);
  }
  if (const std::vector<std::string> mended = folder.write(); !mended.empty())
    std::cout << "Added safer defaults to " << folder.folder().path(setup::kBalancerFile) << ": " << joined(mended)
              << ".\n";
  setup::report(folder, name, root);
  return kOk;
}

}  // namespace inkmesh::cli
