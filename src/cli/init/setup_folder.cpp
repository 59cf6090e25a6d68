#include "cli/init/setup_folder.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <iterator>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "access/encoding.h"
#include "access/node_key.h"
#include "base/text.h"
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
  if (const Change* const change = held(name)) return change->text.has_value();
  return std::filesystem::exists(std::filesystem::symlink_status(root_ / name));
}

std::string Folder::read(const std::string& name) const {
  const Change* const change = held(name);
  if (change != nullptr && !change->text) throw std::runtime_error(path(name) + " is missing");
  return change != nullptr ? *change->text : access::read_file(path(name));
}

void Folder::write(const std::string& name, const std::string& text) const {
  if (held_) return held_->push_back({name, text});
  make_private_folder((root_ / name).parent_path());
  write_private_file(path(name), text);
}

void Folder::remove(const std::string& name) const {
  if (held_) return held_->push_back({name, std::nullopt});
  std::filesystem::remove_all(root_ / name);
}

std::set<std::string> Folder::names_in(const std::string& subfolder) const {
  std::set<std::string> names;
  if (std::filesystem::is_directory(root_ / subfolder)) {
    for (const std::filesystem::directory_entry& entry : std::filesystem::directory_iterator(root_ / subfolder))
      names.insert(entry.path().filename());
  }
  if (!held_) return names;
  const std::string start = subfolder.empty() ? "" : subfolder + "/";
  for (const auto& [name, text] : *held_) {
    if (starts_with(name, start)) names.insert(name.substr(start.size(), name.find('/', start.size()) - start.size()));
  }
  return names;
}

std::set<std::string> Folder::files_in(const std::string& subfolder) const {
  std::set<std::string> files;
  for (const std::string& name : names_in(subfolder)) {
    const std::string file = std::filesystem::path(subfolder) / name;
    if (held(file) != nullptr ? has(file) : std::filesystem::is_regular_file(root_ / file)) files.insert(name);
  }
  return files;
}

void Folder::hold_changes() const {
  held_.emplace();
}

void Folder::save_changes() const {
  for (const auto& [name, text] : std::exchange(held_, std::nullopt).value_or(std::vector<Change>()))
    text ? write(name, *text) : remove(name);
}

const Folder::Change* Folder::held(const std::string& name) const {
  if (!held_) return nullptr;
  const auto last = std::find_if(held_->rbegin(), held_->rend(), [&name](const Change& change) {
    return change.name == name || (!change.text && starts_with(name, change.name + "/"));
  });
  return last == held_->rend() ? nullptr : &*last;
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
  for (const NodeId& node : names_in("")) {
    if (valid_node_id(node) && has(node + "/address")) std::istringstream(read(node + "/address")) >> found[node];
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
  if (const auto made = new_keys_.find(node); made != new_keys_.end()) return made->second;
  return has_key(node) ? access::NodeKey::load(path(node + "/" + node + ".key")).public_text() : new_key(node);
}

bool Folder::has_key(const NodeId& node) const {
  return has(node + "/" + node + ".key");
}

std::string Folder::new_key(const NodeId& node) const {
  const TemporaryFolder draft(root_);
  const access::NodeKey key = access::NodeKey::generate();
  key.save(draft.path() + "/key");
  write(node + "/" + node + ".key", access::read_file(draft.path() + "/key"));
  return new_keys_[node] = key.public_text();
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
