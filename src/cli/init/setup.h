// A cluster's folder: reads the operator's files at its top, and derives a folder for each server and others for the load balancer and the backup.
//
// The operator owns cluster.yaml, haproxy.cfg, backup.env, the certificate and the secrets at the top. A server's address and key are saved before the cluster file names
// them, so a run that was interrupted continues with the same id and key.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "cli/init/firewall_text.h"
#include "cli/init/setup_folder.h"
#include "inkmesh/config.h"

namespace inkmesh::cli::setup {

inline constexpr const char* kClusterFile = "cluster.yaml";
inline constexpr const char* kBalancerFile = "haproxy.cfg";
inline constexpr const char* kSecretFile = "token.secret";
inline constexpr const char* kBalancerFolder = "balancer";
inline constexpr const char* kBackupFolder = "nightly-backup";
/// In the folder of a server that was added later: the admin addresses of the other nodes, of which its installer asks one.
inline constexpr const char* kJoinsFile = "joins";
/// In each subfolder: the names of the keys and secrets that its installer installs.
inline constexpr const char* kSecretsFile = "secrets";
/// In a server's folder: its other addresses, from which it connects to some machines.
inline constexpr const char* kSourcesFile = "sources";

/// The files in /etc/inkmesh that a cluster file names for all servers, such as token.secret.
std::vector<std::string> shared_files_of(const ClusterConfig& cluster);

/// Edits take effect with write(). All functions throw UsageError or config::ConfigError for mistakes in the folder, and
/// std::runtime_error if it cannot be written.
class Setup {
 public:
  /// Locks the folder, and reads its files. A new cluster gets `balancers`; an existing one must have them already.
  Setup(std::string name, const std::filesystem::path& root, const std::vector<std::string>& balancers);

  /// Adds nodes until the server has so many. 0: a new server gets as many as the smallest other one has.
  void add_server(const std::string& host, std::size_t nodes);
  void replace_key(const NodeId& node);
  /// For a server that does not have the address at which the others reach it.
  void move_behind_nat(const std::string& host);
  /// For a balancer that connects from a second address.
  void trust_source(const std::string& address);
  /// Saves the edits, and derives all other files. Returns the safer defaults that it has added to haproxy.cfg.
  std::vector<std::string> write();

  const Folder& folder() const {
    return folder_;
  }
  bool is_new() const {
    return is_new_;
  }
  const ClusterConfig& cluster() const {
    return cluster_;
  }
  const std::vector<Server>& servers() const {
    return servers_;
  }
  /// The machines that get the balancer's folder.
  std::vector<std::string> balancers() const;
  /// The machine that gets kBackupFolder. Empty: none.
  std::string backup_host() const;
  const std::vector<NodeId>& added() const {
    return added_;
  }

 private:
  void read_cluster(const std::vector<std::string>& balancers);
  void take_text(std::string text);
  NodeId id_for(const std::string& host) const;
  bool has_sign_on_proxy() const;
  void add_node(const std::string& host);
  std::vector<Server> running_servers() const;
  std::string present_balancer_file() const;
  std::string balancer_file(std::vector<std::string>& mended) const;
  void check_secrets() const;
  void save(const std::string& name, const std::string& text) const;
  void write_nodes() const;
  void write_balancer(const std::string& text, const std::string& certificate) const;
  void write_backup() const;
  std::string node_installer(const NodeId& node) const;
  void write_secrets(const NodeId& node) const;
  void write_installer(const std::string& subfolder, const std::string& script) const;

  const std::string name_;
  const Folder folder_;
  const bool is_new_;
  std::string text_;  ///< of the cluster file
  ClusterConfig cluster_;
  std::vector<Server> servers_;  ///< of cluster_
  std::vector<NodeId> added_;
};

}  // namespace inkmesh::cli::setup
