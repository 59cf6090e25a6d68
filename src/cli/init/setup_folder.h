// The folder that `inkmesh init` writes. Only its owner can read it, and each file appears whole or not at all.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/descriptor.h"
#include "inkmesh/types.h"

namespace inkmesh::cli::setup {

/// In a server's folder: the earlier addresses of its node, whose machines have yet to be retired.
inline constexpr const char* kFormerFile = "former";

/// Names are relative to the folder. All functions throw std::runtime_error if a file cannot be read or written.
class Folder {
 public:
  /// Creates the folder if it is missing, and locks it against other runs of the command.
  explicit Folder(std::filesystem::path root);

  std::string path(const std::string& name) const;
  bool has(const std::string& name) const;
  std::string read(const std::string& name) const;
  void write(const std::string& name, const std::string& text) const;
  /// Also a folder with its contents. It may be missing.
  void remove(const std::string& name) const;

  /// The names of the files in a subfolder.
  std::set<std::string> files_in(const std::string& subfolder) const;

  /// From now on, writes and removals stay in memory, where the functions of this class see them.
  void hold_changes() const;
  /// Makes the held changes on the disk, in their order, and holds no further ones.
  void save_changes() const;

  /// A file with a word on each line, which is missing while it has none.
  std::set<std::string> read_list(const std::string& name) const;
  void write_list(const std::string& name, const std::set<std::string>& words) const;

  /// The address of each server that has a folder, also if the cluster file does not list its node.
  std::map<NodeId, std::string> servers() const;
  /// An earlier address goes into kFormerFile.
  void note_server(const NodeId& node, const std::string& host) const;

  /// The public key of a node that has a folder. Creates the private key only if there is none.
  std::string key_of(const NodeId& node) const;
  bool has_key(const NodeId& node) const;
  /// Replaces the private key, and returns the public one.
  std::string new_key(const NodeId& node) const;

  /// Allows the installers to replace a file with this text. They refuse any other, because it has edits that would be lost.
  void note_version(const std::string& text) const;
  /// Allows them to replace any cluster file that differs only in its machines.
  void note_rebuilt() const;

 private:
  struct Change {
    std::string name;
    std::optional<std::string> text;  ///< nothing: a removal
  };

  void add_version(const std::string& line) const;
  /// The last held change that concerns this file. Null: the disk decides.
  const Change* held(const std::string& name) const;
  /// Of the files and folders that are, or have been, directly in a subfolder. Empty: at the top.
  std::set<std::string> names_in(const std::string& subfolder) const;

  std::filesystem::path root_;
  Descriptor lock_;
  mutable std::optional<std::vector<Change>> held_;
  mutable std::map<NodeId, std::string> new_keys_;  ///< the public keys of new_key(), whose files may be held
};

}  // namespace inkmesh::cli::setup
