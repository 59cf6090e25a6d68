// The part of Setup that derives the subfolders for the servers, the balancer and the backup.
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include "access/proxy_secret.h"
#include "access/token_keys.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "base/unicode_text.h"
#include "cli/backup/nightly_settings.h"
#include "cli/common/private_file.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "cli/init/setup.h"
#include "cli/init/setup_addresses.h"
#include "cli/init/shipped_files.h"
#include "cli/init/text_lines.h"
#include "config/config_values.h"

namespace inkmesh::cli::setup {
namespace {

/// In a server's folder: the client port of its node, and then all its ports.
constexpr const char* kPortsFile = "/ports";

/// A line for each node but `except`, if other servers can reach its admin address.
std::string admin_urls(const ClusterConfig& cluster, const NodeId& except) {
  std::string lines;
  for (const NodeSettings& node : cluster.nodes) {
    const std::optional<Address> admin = config::direct_admin_address(node);
    if (node.id != except && admin && admin->host == node.mesh.advertise.host)
      lines += "http://" + format_address(*admin) + "\n";
  }
  return lines;
}

/// Writes these files and their list into a subfolder, and removes those without a text.
void write_secret_files(const Folder& folder, const std::string& subfolder,
                        const std::map<std::string, std::string>& texts) {
  std::set<std::string> names;
  for (const auto& [name, text] : texts) {
    text.empty() ? folder.remove(subfolder + name) : folder.write(subfolder + name, text);
    if (!text.empty()) names.insert(name);
  }
  folder.write_list(subfolder + kSecretsFile, names);
}

std::string port_list(const std::set<std::uint16_t>& ports, const char* separator) {
  std::string text;
  for (const std::uint16_t port : ports)
    text += (text.empty() ? "" : separator) + std::to_string(port);
  return text;
}

}  // namespace

void Setup::write_balancer(const std::string& text, const std::string& certificate) const {
  const std::string subfolder = std::string(kBalancerFolder) + "/";
  folder_.write(subfolder + kBalancerFile, text);
  std::map<std::string, std::string> secrets{{name_ + ".pem", certificate}, {access::kProxySecretName, ""}};
  // The balancer knows no byte order mark, UTF-16 or CRLF.
  if (has_sign_on_proxy())
    secrets[access::kProxySecretName] = access::secret_in(as_utf8(folder_.read(access::kProxySecretName))) + "\n";
  write_secret_files(folder_, subfolder, secrets);
  write_installer(kBalancerFolder, replace_all(kBalancerInstaller, "@NAME@", name_));
}

void Setup::write_backup() const {
  if (cluster_.backup_node.empty()) return folder_.remove(kBackupFolder);
  const std::string path = folder_.path(kBackupSettings);
  const std::string text = folder_.has(kBackupSettings) ? text_of_file(folder_.read(kBackupSettings), path) : "";
  const NightlySettings settings(parse_environment_file(text));
  if (!settings.mistake.empty()) throw UsageError(path + ": " + settings.mistake);
  if (!starts_with(settings.folder, "/")) throw UsageError(path + ": FOLDER must begin with a slash");
  std::map<std::string, std::string> secrets{{kBackupSettings, text}, {kBackupPassword, ""}};
  if (settings.uses_default_password()) {
    if (!folder_.has(kBackupPassword)) folder_.write(kBackupPassword, random_secret());
    secrets[kBackupPassword] = folder_.read(kBackupPassword);
  }
  for (const auto& [name, secret] : secrets)
    folder_.note_version(secret);
  write_secret_files(folder_, std::string(kBackupFolder) + "/", secrets);
  write_installer(kBackupFolder, replace_all(replace_all(kBackupInstaller, "@NODE@", cluster_.backup_node), "@FOLDER@",
                                             shell_quoted(settings.folder)));
}

/// A removed node also gets the cluster file, and the firewalls stay open to it, because it has to hand off its strokes.
void Setup::write_nodes() const {
  for (const Server& server : servers_)
    folder_.note_server(server.node, server.host);
  const std::map<NodeId, std::string> all = folder_.servers();
  std::vector<std::string> peers;
  for (const auto& [node, host] : all) {
    peers.push_back(machine_address(host));
    for (const char* const list : {kSourcesFile, kFormerFile}) {
      for (const std::string& address : folder_.read_list(node + "/" + list))
        peers.push_back(machine_address(address));
    }
    write_secrets(node);
  }
  const std::vector<Server> running = running_servers();
  for (const Server& server : running)
    folder_.write(server.node + "/firewall.nft", firewall_rules(server.host, running, peers, cluster_));
  for (const Server& server : servers_) {
    folder_.write(server.node + kPortsFile,
                  std::to_string(server.client.port) + " " + port_list(server.ports, " ") + "\n");
    const std::string joins = server.node + "/" + kJoinsFile;
    if (folder_.has(joins)) folder_.write(joins, admin_urls(cluster_, server.node));
  }
  for (const auto& [node, host] : all) {
    folder_.write(node + "/" + kClusterFile, text_);
    write_installer(node, node_installer(node));
  }
}

/// With the removed nodes, whose ports must stay closed to strangers also on a server that keeps other nodes.
std::vector<Server> Setup::running_servers() const {
  std::vector<Server> running = servers_;
  for (const auto& [node, host] : folder_.servers()) {
    if (find_node(cluster_.nodes, node) != nullptr || !folder_.has(node + kPortsFile)) continue;
    Server server{node, host, {host, 0}, {}};
    std::istringstream ports(folder_.read(node + kPortsFile));
    if (!(ports >> server.client.port)) continue;
    server.ports = {std::istream_iterator<std::uint16_t>(ports), {}};
    running.push_back(server);
  }
  return running;
}

/// deploy/init/install-node, also for a removed node.
std::string Setup::node_installer(const NodeId& node) const {
  const NodeSettings* const listed = find_node(cluster_.nodes, node);
  const std::map<NodeId, std::string> all = folder_.servers();
  std::map<std::string, std::string> values;
  values["@NODE@"] = node;
  values["@ROLE@"] = listed == nullptr                          ? "removed"
                     : config::is_wildcard(listed->mesh.listen) ? "anywhere"
                                                                : "at_address";
  values["@BACKUP@"] = backup_host().empty() ? "nowhere" : backup_host() == all.at(node) ? "here" : "elsewhere";
  std::string& ports = values["@PORTS@"];
  for (const Server& server : servers_) {
    if (server.node == node) ports = port_list(server.ports, ",");
  }
  for (const auto& [other, host] : all) {
    if (host == all.at(node)) values["@NEIGHBOURS@"] += other + " ";
  }
  std::string script = kNodeInstaller;
  for (const auto& [name, value] : values)
    script = replace_all(std::move(script), name, value);
  return script;
}

/// A removed server gets no new secret, because it may be removed for having been broken into.
void Setup::write_secrets(const NodeId& node) const {
  const bool is_listed = find_node(cluster_.nodes, node) != nullptr;
  Lines names;
  if (is_listed && folder_.has_key(node)) names.push_back(node + ".key");
  for (const std::string& name : shared_files_of(cluster_)) {
    if (!is_listed || !folder_.has(name)) continue;
    const std::string copy = std::filesystem::path(node) / name;
    // The installers may replace a secret that this folder has had.
    if (folder_.has(copy)) folder_.note_version(folder_.read(copy));
    folder_.note_version(folder_.read(name));
    folder_.write(copy, folder_.read(name));
    names.push_back(name);
  }
  folder_.write(node + "/" + kSecretsFile, join_lines(names));
}

void Setup::write_installer(const std::string& subfolder, const std::string& script) const {
  folder_.write(subfolder + "/versions", folder_.read("versions"));
  folder_.write(subfolder + "/install", script);
}

}  // namespace inkmesh::cli::setup
