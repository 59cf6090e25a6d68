#include "config/unfinished_change.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/cluster_config.h"
#include "base/descriptor.h"
#include "base/flush_folder.h"
#include "config/config_yaml.h"

namespace inkmesh::config {
namespace {

/// After a crash the file is whole, or as it was.
void replace_file(const std::filesystem::path& path, const std::string& text) {
  const std::string unfinished = path.string() + ".new";
  const Descriptor file(open(unfinished.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644));
  errno = ENOSPC;  // for a write of a part
  const bool is_written = file && write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
  if (!is_written || fsync(file.get()) != 0) throw std::system_error(errno, std::generic_category(), unfinished);
  std::filesystem::rename(unfinished, path);
  if (const int code = flush_folder(path.parent_path()))
    throw std::system_error(code, std::generic_category(), path.parent_path());
}

}  // namespace

UnfinishedChange::UnfinishedChange(const StorageSettings& storage, const NodeId& node)
    : path_(path_of(storage.path, node) + '/' + kFileName) {}

void UnfinishedChange::begin(const ClusterConfig& in_force) const {
  ClusterConfig list;
  copy_node_list(in_force, list);
  // Only the list is read again. These make it a correct cluster file.
  list.key_file = in_force.key_file;
  list.open_to_all = list.insecure = true;
  replace_file(path_, to_yaml(list));
}

void UnfinishedChange::end() const {
  std::filesystem::remove(path_);
}

std::optional<ClusterConfig> UnfinishedChange::resume(const ClusterConfig& file) const {
  // A folder that cannot be read is the store's to report.
  std::error_code unreadable;
  if (!std::filesystem::exists(path_, unreadable)) return std::nullopt;
  ClusterConfig config = file;
  copy_node_list(load_cluster(path_), config);
  if (is_encrypted(config) != is_encrypted(file)) return std::nullopt;
  for (NodeSettings& node : config.nodes) {
    const NodeSettings* const listed = find_node(file.nodes, node.id);
    if (listed == nullptr) continue;
    const NodeSettings before = std::exchange(node, *listed);
    node.machine = machine_of(before);
    node.zone = before.zone;
  }
  return config;
}

}  // namespace inkmesh::config
