#include "access/node_key.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <stdexcept>
#include <utility>

#include <openssl/err.h>
#include <openssl/pem.h>

#include "access/encoding.h"
#include "access/key_file.h"
#include "base/cluster_config.h"
#include "base/descriptor.h"

namespace inkmesh::access {
namespace {

constexpr std::size_t kKeyBytes = 32;
constexpr std::string_view kPrefix = "ed25519:";

std::runtime_error file_error(const std::string& path, const std::string& reason) {
  return std::runtime_error(path + ": " + reason);
}

}  // namespace

std::string openssl_error() {
  const unsigned long code = ERR_peek_error();
  ERR_clear_error();
  const char* const reason = code == 0 ? nullptr : ERR_reason_error_string(code);
  return reason == nullptr ? "unknown error" : reason;
}

std::string read_file(const std::string& path) {
  constexpr std::size_t kFileBytesMax = std::size_t{1} << 20;
  errno = 0;
  std::ifstream in(path, std::ios::binary);
  std::string text(kFileBytesMax + 1, '\0');
  in.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (in) throw file_error(path, "too long: a file with keys or certificates may have at most 1 MiB");
  if (!in.eof()) {
    const std::string reason = std::strerror(errno);
    throw file_error(shown_path(path), "cannot be read: " + reason);
  }
  text.resize(static_cast<std::size_t>(in.gcount()));
  return text;
}

std::string read_secret(const std::string& path) {
  if (::access(path.c_str(), R_OK) != 0 && errno == EACCES) {
    throw file_error(path, "the node may not read it. If it runs as the service, run: chgrp inkmesh " + path +
                               " && chmod 640 " + path);
  }
  std::string text = read_file(path);
  struct stat info {};
  if (stat(path.c_str(), &info) == 0 && (info.st_mode & S_IRWXO) != 0) {
    throw file_error(path, "every user of this machine can read this secret. Run: chmod o= " + path);
  }
  return text;
}

NodeKey NodeKey::generate() {
  const OwnErrors none_left;
  KeyPtr key(EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519"));
  if (!key) throw std::runtime_error("cannot make a key: " + openssl_error());
  return NodeKey(std::move(key));
}

NodeKey NodeKey::load(const std::string& path) {
  KeyFile file = parse_key_file(read_secret(path));
  if (file.private_keys.empty()) {
    throw file_error(path, "expected a private key as inkmesh keygen writes it, found " + file.description());
  }
  KeyPtr key = std::move(file.private_keys.front().key);
  if (!public_text_of(key.get())) {
    throw file_error(path, "expected an Ed25519 key as inkmesh keygen writes it, found " + describe(key.get()));
  }
  return NodeKey(std::move(key));
}

NodeKey NodeKey::load_own(const ClusterConfig& config, const NodeSettings& self) {
  const std::string path = path_of(config.key_file, self.id);
  NodeKey key = load(path);
  if (std::find(self.keys.begin(), self.keys.end(), key.public_text()) != self.keys.end()) return key;
  throw std::runtime_error(path + " has the public key " + key.public_text() +
                           ", which the cluster file does not list for " + self.id);
}

void NodeKey::save(const std::string& path) const {
  const OwnErrors none_left;
  const BioPtr bio(BIO_new(BIO_s_mem()));
  char* text = nullptr;
  const bool written = PEM_write_bio_PrivateKey(bio.get(), key_.get(), nullptr, nullptr, 0, nullptr, nullptr) == 1;
  const long size = BIO_get_mem_data(bio.get(), &text);
  if (!written) throw file_error(path, "cannot be written: " + openssl_error());
  const Descriptor file(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
  // A folder that passes on its group, such as /etc/inkmesh of the Debian package, belongs to the service.
  struct stat folder {};
  const std::string parent = path.substr(0, path.rfind('/') + 1);
  if (file && stat(parent.empty() ? "." : parent.c_str(), &folder) == 0 && (folder.st_mode & S_ISGID) != 0) {
    static_cast<void>(fchmod(file.get(), 0640));
  }
  if (!file && errno == EEXIST) throw file_error(path, "there is a key already. Remove the file to make a new one");
  if (!file || write(file.get(), text, static_cast<std::size_t>(size)) != size || fsync(file.get()) != 0) {
    const std::string cause = std::strerror(errno);
    if (file) unlink(path.c_str());  // the next attempt would take it for a key
    throw file_error(path, "cannot be written: " + cause);
  }
}

std::string NodeKey::public_text() const {
  return *public_text_of(key_.get());
}

std::optional<std::string> public_text_of(const EVP_PKEY* key) {
  std::array<unsigned char, kKeyBytes> raw;
  std::size_t size = raw.size();
  // A certificate with a key of an unknown kind has none.
  if (key == nullptr || EVP_PKEY_get_id(key) != EVP_PKEY_ED25519 ||
      EVP_PKEY_get_raw_public_key(key, raw.data(), &size) != 1) {
    return std::nullopt;
  }
  std::string text(kPrefix);
  append_base64(text, {reinterpret_cast<const char*>(raw.data()), raw.size()});
  return text;
}

}  // namespace inkmesh::access
