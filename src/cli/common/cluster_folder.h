// Finds the cluster that an operator means without naming it: that of a folder of `inkmesh init`, or that of this server.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "inkmesh/config.h"

namespace inkmesh::cli {

/// A cluster whose files are on this machine.
struct OwnCluster {
  std::string source;    ///< the folder, or the service's cluster file
  ClusterConfig config;  ///< with the paths of its token keys on this machine
  bool is_folder = false;
};

/// True for the top of a folder of `inkmesh init`, whatever its name.
bool is_cluster_folder(const std::filesystem::path& path);

/// Points the token keys at a folder's copies. The file's own paths may lead to the secrets of another cluster, of which this machine is a server.
void use_keys_in(const std::filesystem::path& folder, ClusterConfig& cluster);

/// Throws config::ConfigError.
OwnCluster read_cluster_folder(const std::filesystem::path& folder);

/// Where a command looks for a cluster.
struct SearchPlaces {
  static SearchPlaces of_this_process();

  std::filesystem::path working_directory;
  std::filesystem::path home;  ///< empty: none
  std::string service_file;
};

/// The first of these:
/// - the folder in which the command runs, unless this machine is a server of the same cluster;
/// - the service's cluster, if one of its nodes has a store here;
/// - the folder in the working directory, or else in the home directory;
/// - the service's cluster.
/// Folders of other users do not count, because they could direct a token anywhere. Throws UsageError if several folders are equally near,
/// and config::ConfigError.
std::optional<OwnCluster> find_own_cluster(const SearchPlaces& places = SearchPlaces::of_this_process());

/// All clusters among which find_own_cluster() chooses, the service's first. Those whose file has mistakes are left out.
std::vector<OwnCluster> nearby_clusters(const SearchPlaces& places = SearchPlaces::of_this_process());

/// True if the node has its store on this machine. `cluster`: from config::load_cluster().
bool has_store_here(const ClusterConfig& cluster, const NodeId& node);

}  // namespace inkmesh::cli
