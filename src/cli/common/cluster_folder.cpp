#include "cli/common/cluster_folder.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/common/service.h"
#include "cli/common/usage_error.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

using Path = std::filesystem::path;

bool path_exists(const Path& path) {
  return ::access(path.c_str(), F_OK) == 0;
}

/// With sudo, also a folder of the user who has called it.
bool is_own_folder(const Path& path) {
  struct stat found {};
  if (!is_cluster_folder(path) || ::stat(path.c_str(), &found) != 0) return false;
  const char* const caller = ::geteuid() == 0 ? std::getenv("SUDO_UID") : nullptr;
  return found.st_uid == ::geteuid() || (caller != nullptr && std::to_string(found.st_uid) == caller);
}

/// The folder that is the directory, or whose subfolder it is. Empty: none.
Path folder_around(const Path& directory) {
  return is_own_folder(directory) ? directory : is_own_folder(directory.parent_path()) ? directory.parent_path() : "";
}

/// Sorted. A folder and the links to it count once.
std::vector<std::string> folders_in(const Path& directory) {
  std::vector<std::string> found;
  std::error_code failure;
  for (std::filesystem::directory_iterator entry(directory, failure), end; entry != end; entry.increment(failure)) {
    if (entry->is_directory(failure) && is_own_folder(entry->path()))
      found.push_back(std::filesystem::canonical(entry->path()));
  }
  std::sort(found.begin(), found.end());
  found.erase(std::unique(found.begin(), found.end()), found.end());
  return found;
}

OwnCluster read_service_file(const std::string& path) {
  return {path, config::load_cluster(path)};
}

/// The package also puts a cluster file on the operator's own machine.
bool is_served_here(const ClusterConfig& cluster) {
  return std::any_of(cluster.nodes.begin(), cluster.nodes.end(),
                     [&cluster](const NodeSettings& node) { return has_store_here(cluster, node.id); });
}

bool share_a_node(const ClusterConfig& one, const ClusterConfig& other) {
  return std::any_of(one.nodes.begin(), one.nodes.end(), [&other](const NodeSettings& node) {
    const NodeSettings* const same = find_node(other.nodes, node.id);
    return same != nullptr && client_address(*same) == client_address(node);
  });
}

}  // namespace

bool is_cluster_folder(const Path& path) {
  // The folder of each server has the first two files, too.
  return !path.empty() && path_exists(path / "cluster.yaml") && path_exists(path / "versions") &&
         !path_exists(path / "install");
}

void use_keys_in(const Path& folder, ClusterConfig& cluster) {
  if (!cluster.auth) return;
  for (TokenKeySettings& key : cluster.auth->keys)
    key.file = folder / Path(key.file).filename();
}

OwnCluster read_cluster_folder(const Path& folder) {
  OwnCluster own{folder, config::load_cluster(folder / "cluster.yaml"), true};
  use_keys_in(folder, own.config);
  return own;
}

SearchPlaces SearchPlaces::of_this_process() {
  const char* const home = std::getenv("HOME");
  std::error_code is_deleted;
  return {std::filesystem::current_path(is_deleted), home != nullptr ? home : "", kServiceConfig};
}

std::optional<OwnCluster> find_own_cluster(const SearchPlaces& places) {
  std::optional<OwnCluster> service;
  if (::access(places.service_file.c_str(), R_OK) == 0) service = read_service_file(places.service_file);
  const bool is_server = service && is_served_here(service->config);
  if (const Path around = folder_around(places.working_directory); !around.empty()) {
    OwnCluster folder = read_cluster_folder(around);
    // The folder may have edits that are not applied yet.
    return is_server && share_a_node(folder.config, service->config) ? *service : folder;
  }
  if (is_server) return service;
  for (const Path& directory : {places.working_directory, places.home}) {
    const std::vector<std::string> folders = folders_in(directory);
    if (folders.size() == 1) return read_cluster_folder(folders.front());
    if (folders.empty()) continue;
    throw UsageError("these folders each have a cluster: " + joined(folders) +
                     ". Give one of them in place of the URL, or run the command inside it");
  }
  return service;
}

std::vector<OwnCluster> nearby_clusters(const SearchPlaces& places) {
  std::vector<std::string> sources{places.service_file};
  if (const Path around = folder_around(places.working_directory); !around.empty()) sources.push_back(around);
  for (const Path& directory : {places.working_directory, places.home}) {
    const std::vector<std::string> folders = folders_in(directory);
    sources.insert(sources.end(), folders.begin(), folders.end());
  }
  std::vector<OwnCluster> clusters;
  for (const std::string& source : sources) {
    try {
      clusters.push_back(source == places.service_file ? read_service_file(source) : read_cluster_folder(source));
    } catch (const config::ConfigError&) {
      continue;  // the command was not asked to use this file
    }
  }
  return clusters;
}

bool has_store_here(const ClusterConfig& cluster, const NodeId& node) {
  return path_exists(Path(path_of(cluster.storage.path, node)) / "data.mdb");
}

}  // namespace inkmesh::cli
