#include "cli/init/setup_folder.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "access/encoding.h"
#include "access/node_key.h"
#include "base/flush_folder.h"

namespace inkmesh::cli::setup {
namespace {

[[noreturn]] void refuse_to_write(const std::string& path, int error) {
  throw std::runtime_error(path + " cannot be written: " + std::strerror(error) +
                           ". Correct that, and repeat the command");
}

void make_private_folder(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) refuse_to_write(path, errno);
}

}  // namespace

Folder::Folder(std::filesystem::path root) : root_(std::move(root)) {
  make_private_folder(root_);
  lock_ = Descriptor(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock_ || ::flock(lock_.get(), LOCK_EX) != 0) refuse_to_write(root_, errno);
}

std::string Folder::path(const std::string& name) const {
  return root_ / name;
}

bool Folder::has(const std::string& name) const {
  return std::filesystem::exists(std::filesystem::symlink_status(root_ / name));
}

std::string Folder::read(const std::string& name) const {
  return access::read_file(path(name));
}

void Folder::write(const std::string& name, const std::string& text) const {
  make_private_folder((root_ / name).parent_path());
  const std::string draft = path(name + ".new");
  const Descriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) refuse_to_write(draft, errno);
  for (std::size_t done = 0; done < text.size();) {
    const ssize_t written = ::write(file.get(), text.data() + done, text.size() - done);
    if (written < 0) refuse_to_write(draft, errno);
    done += static_cast<std::size_t>(written);
  }
  if (::fsync(file.get()) != 0) refuse_to_write(draft, errno);
  publish(draft, name);
}

void Folder::publish(const std::string& draft, const std::string& name) const {
  if (::rename(draft.c_str(), path(name).c_str()) != 0) refuse_to_write(path(name), errno);
  if (const int error = flush_folder((root_ / name).parent_path()); error != 0) refuse_to_write(path(name), error);
}

std::map<NodeId, std::string> Folder::servers() const {
  std::map<NodeId, std::string> found;
  for (const std::filesystem::directory_entry& entry : std::filesystem::directory_iterator(root_)) {
    const NodeId node = entry.path().filename();
    if (valid_node_id(node) && entry.is_directory() && has(node + "/address"))
      std::istringstream(read(node + "/address")) >> found[node];
  }
  return found;
}

void Folder::note_server(const NodeId& node, const std::string& host) const {
  write(node + "/address", host + "\n");
}

std::string Folder::key_of(const NodeId& node) const {
  const std::string name = node + "/" + node + ".key";
  if (!has(name)) {
    const std::string draft = path(name + ".new");
    std::filesystem::remove(draft);
    access::NodeKey::generate().save(draft);
    publish(draft, name);
  }
  return access::NodeKey::load(path(name)).public_text();
}

void Folder::note_version(const std::string& text) const {
  const std::string known = has("versions") ? read("versions") : "";
  const std::string line = access::sha256(text) + "\n";
  if (known.find(line) == std::string::npos) write("versions", known + line);
}

}  // namespace inkmesh::cli::setup
