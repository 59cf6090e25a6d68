// The key pairs of nodes: Ed25519, as in SSH. A node is trusted by its listed public key alone.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "access/openssl.h"
#include "inkmesh/config.h"

namespace inkmesh::access {

class NodeKey {
 public:
  /// Throws std::runtime_error when the system has no random numbers.
  static NodeKey generate();
  /// Reads a private key. Throws std::runtime_error with the file and the reason, also if others than the file's
  /// owner and group may read it.
  static NodeKey load(const std::string& path);

  /// The key of a node that the cluster file lists with keys. Throws std::runtime_error also if the file does not list this one.
  static NodeKey load_own(const ClusterConfig& config, const NodeSettings& self);

  /// Writes the private key to a new file that only its owner can read, and its group if the folder passes on a group
  /// (setgid). Throws std::runtime_error, also if there is such a file.
  void save(const std::string& path) const;

  /// The public key as in cluster.yaml: `ed25519:` and 44 characters of base64.
  std::string public_text() const;

  EVP_PKEY* get() const {
    return key_.get();
  }

 private:
  explicit NodeKey(KeyPtr&& key) : key_(std::move(key)) {}

  KeyPtr key_;
};

/// The public key of any OpenSSL key as public_text() has it; nothing when it is null or not of Ed25519.
std::optional<std::string> public_text_of(const EVP_PKEY* key);

}  // namespace inkmesh::access
