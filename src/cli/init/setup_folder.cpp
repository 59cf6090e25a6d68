#include "cli/init/setup_folder.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <cstring>
#include <iterator>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "access/encoding.h"
#include "access/node_key.h"
#include "cli/common/private_file.h"
#include "cli/init/text_lines.h"

namespace inkmesh::cli::setup {

Folder::Folder(std::filesystem::path root) : root_(std::move(root)) {
  make_private_folder(root_);
  lock_ = Descriptor(::open(root_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock_ || ::flock(lock_.get(), LOCK_EX) != 0)
    throw std::runtime_error(root_.string() + " cannot be locked: " + std::strerror(errno));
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
  write_private_file(path(name), text);
}

void Folder::remove(const std::string& name) const {
  std::filesystem::remove_all(root_ / name);
}

std::set<std::string> Folder::read_list(const std::string& name) const {
  std::istringstream text(has(name) ? read(name) : "");
  return {std::istream_iterator<std::string>(text), {}};
}

void Folder::write_list(const std::string& name, const std::set<std::string>& words) const {
  words.empty() ? remove(name) : write(name, join_lines({words.begin(), words.end()}));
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
  const std::string former_file = node + "/" + kFormerFile;
  std::set<std::string> former = read_list(former_file);
  former.merge(read_list(node + "/address"));
  former.erase(host);
  write_list(former_file, former);
  write(node + "/address", host + "\n");
}

std::string Folder::key_of(const NodeId& node) const {
  return has_key(node) ? access::NodeKey::load(path(node + "/" + node + ".key")).public_text() : new_key(node);
}

bool Folder::has_key(const NodeId& node) const {
  return has(node + "/" + node + ".key");
}

std::string Folder::new_key(const NodeId& node) const {
  make_private_folder(path(node));
  const std::string file = path(node + "/" + node + ".key");
  std::filesystem::remove(file + ".new");
  const access::NodeKey key = access::NodeKey::generate();
  key.save(file + ".new");
  publish_file(file + ".new", file);
  return key.public_text();
}

void Folder::note_version(const std::string& text) const {
  add_version(access::sha256(text) + "\n");
}

void Folder::note_rebuilt() const {
  add_version("rebuilt\n");
}

void Folder::add_version(const std::string& line) const {
  const std::string known = has("versions") ? read("versions") : "";
  if (known.find(line) == std::string::npos) write("versions", known + line);
}

}  // namespace inkmesh::cli::setup
