#include "config/remembered_list.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <stdexcept>
#include <system_error>
#include <utility>

#include "base/cluster_config.h"
#include "base/descriptor.h"
#include "base/file_text.h"
#include "base/flush_folder.h"
#include "config/config_yaml.h"

namespace inkmesh::config {
namespace {

/// After a crash the file is whole, or as it was.
void replace_file(const std::filesystem::path& path, const std::string& text) {
  const std::string unfinished = path.string() + ".new";
  const Descriptor file(open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  if (file) errno = ENOSPC;  // for a write of a part
  const bool is_written = file && write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (!is_written || fsync(file.get()) != 0) throw std::system_error(errno, std::generic_category(), unfinished);
  std::filesystem::rename(unfinished, path);
  if (const int code = flush_folder(path.parent_path()))
    throw std::system_error(code, std::generic_category(), path.parent_path());
}

ClusterConfig load_list(const std::string& path) {
  try {
    return load_cluster(path);
  } catch (const ConfigError& error) {
    throw std::runtime_error(std::string(error.what()) +
                             "\nThe node has written this file, and cannot read it. If it is damaged, delete it, " +
                             "and start the node with the cluster file with which it ran last");
  }
}

bool same_list(const ClusterConfig& a, const ClusterConfig& b) {
  const auto is_in_b = [&b](const NodeSettings& node) {
    const NodeSettings* const other = find_node(b.nodes, node.id);
    return other != nullptr && machine_of(*other) == machine_of(node) && other->zone == node.zone;
  };
  return a.replicas == b.replicas && a.ack == b.ack && a.ack_zones == b.ack_zones && a.nodes.size() == b.nodes.size() &&
         std::all_of(a.nodes.begin(), a.nodes.end(), is_in_b);
}

}  // namespace

RememberedList::RememberedList(const StorageSettings& storage, const NodeId& node)
    : node_(node), path_(path_of(storage.path, node) + '/' + kFileName) {}

void RememberedList::save(const ClusterConfig& in_force) const {
  ClusterConfig list;
  copy_node_list(in_force, list);
  // Only the list is read again. These make it a correct cluster file.
  list.key_file = in_force.key_file;
  list.open_to_all = list.insecure = true;
  const std::string text =
      "# The node list in force at this node. The node writes this file: do not edit or delete it.\n" + to_yaml(list);
  if (file_text(path_) != text) replace_file(path_, text);
}

void RememberedList::forget() const {
  std::filesystem::remove(path_);
}

bool RememberedList::exists() const {
  // A folder that cannot be read is the store's to report.
  std::error_code unreadable;
  return std::filesystem::exists(path_, unreadable);
}

std::optional<ClusterConfig> RememberedList::resume(const ClusterConfig& file) const {
  if (!exists()) return std::nullopt;
  ClusterConfig config = file;
  copy_node_list(load_list(path_), config);
  if (same_list(config, file)) return std::nullopt;
  for (NodeSettings& node : config.nodes) {
    const NodeSettings* const listed = find_node(file.nodes, node.id);
    if (listed != nullptr) {
      const NodeSettings before = std::exchange(node, *listed);
      node.machine = machine_of(before);
      node.zone = before.zone;
    } else if (node.keys.empty() == is_encrypted(file)) {
      throw std::runtime_error(
          "nodes: expected a change that removes nodes or turns keys on or off, found both: " + node.id +
          " could not hand off its strokes. Keep its entry until all nodes have restarted");
    }
  }
  return config;
}

bool RememberedList::has_moved(const ClusterConfig& file) const {
  const auto address_in = [this](const ClusterConfig& config) {
    const NodeSettings* const node = find_node(config.nodes, node_);
    return node == nullptr ? std::string() : format_address(node->mesh.advertise);
  };
  return exists() && address_in(load_list(path_)) != address_in(file);
}

}  // namespace inkmesh::config
