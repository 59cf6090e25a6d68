#include "config/config_paths.h"

#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <string>
#include <system_error>

#include "base/cluster_config.h"
#include "base/json_writer.h"

namespace inkmesh::config {
namespace {

/// The first place in a path that is probably not meant as it is written.
struct Suspicion {
  std::size_t at = std::string::npos;
  const char* text = "";
};

Suspicion suspicion_of(const std::string& path) {
  // The message must not repeat a private key.
  if (const std::size_t at = path.find("-----BEGIN"); at != std::string::npos) {
    return {at, "expected the name of a file, found its contents. Save them in a file"};
  }
  if (const std::size_t at = path.find("://"); at != std::string::npos) {
    return {at, "expected a path, found a URL. Nodes download nothing: save the file on each server"};
  }
  if (path.rfind('~', 0) == 0) return {0, "~ is not expanded: write the whole path, such as /home/NAME/data"};
  if (const std::size_t at = path.find('$'); at != std::string::npos) {
    return {at, "variables such as $HOME are not expanded: write the whole path"};
  }
  return {path.find('\n'), "the path has a line break: write it in the line of its key, without | or >"};
}

void check_path(const ClusterConfig& config, const std::string& key, const std::string& path,
                std::vector<ConfigMistake>& mistakes) {
  const Suspicion suspicion = suspicion_of(path);
  if (suspicion.at == std::string::npos) return;
  const std::string part = path.substr(0, path.find('/', suspicion.at));
  const bool exists = std::any_of(config.nodes.begin(), config.nodes.end(), [&part](const NodeSettings& node) {
    return ::access(path_of(part, node.id).c_str(), F_OK) == 0;
  });
  if (!exists) mistakes.push_back({0, key, suspicion.text});
}

}  // namespace

void check_paths(const ClusterConfig& config, std::vector<ConfigMistake>& mistakes) {
  check_path(config, "storage.path", config.storage.path, mistakes);
  check_path(config, "key_file", config.key_file, mistakes);
  if (config.tls) {
    check_path(config, "tls.certificate", config.tls->certificate, mistakes);
    check_path(config, "tls.key", config.tls->key, mistakes);
  }
  for (std::size_t i = 0; config.auth && i < config.auth->keys.size(); ++i) {
    const TokenKeySettings& key = config.auth->keys[i];
    const char* const name = key.algorithm == TokenAlgorithm::hs256 ? "secret_file" : "public_key_file";
    check_path(config, "auth.keys[" + std::to_string(i) + "]." + name, key.file, mistakes);
  }
  for (std::size_t i = 0; i < config.webhooks.size(); ++i) {
    const std::string key = "webhooks[" + std::to_string(i) + "].";
    check_path(config, key + "secret_file", config.webhooks[i].secret_file, mistakes);
    check_path(config, key + "ca_file", config.webhooks[i].ca_file, mistakes);
  }
}

void resolve_storage_path(const std::string& file, StorageSettings& storage) {
  namespace fs = std::filesystem;
  if (fs::path(storage.path).is_absolute()) return;
  // The file itself may be a link that an update points elsewhere.
  fs::path base = fs::canonical(fs::absolute(file).parent_path());
  std::error_code is_missing;
  if (fs::equivalent(base, "/etc/inkmesh", is_missing)) base = "/var/lib/inkmesh";
  storage.relative_path = storage.path;
  storage.path = base / storage.path;
}

void require_no_stray_store(const std::string& file, const StorageSettings& storage, const NodeId& node) {
  namespace fs = std::filesystem;
  if (storage.relative_path.empty()) return;
  const fs::path stray = path_of(storage.relative_path, node);
  const std::string used = path_of(storage.path, node);
  std::error_code is_missing;
  if (!fs::exists(stray / "data.mdb", is_missing) || fs::equivalent(stray, used, is_missing)) return;
  throw ConfigError(file, {{0, "storage.path",
                            "a relative path no longer begins in the working directory, so " + node + " would use " +
                                used + " and not its store in " + fs::absolute(stray).string() +
                                ". To keep that store, write under storage: path: " +
                                json_string(fs::absolute(storage.relative_path).string())}});
}

}  // namespace inkmesh::config
