// Files with secrets.
#pragma once

#include <string>

namespace inkmesh::cli {

/// Only the owner can read the file, and it appears whole or not at all, also after a power cut. Throws std::runtime_error.
void write_private_file(const std::string& path, const std::string& text);

/// Gives a finished file its name, in the same way.
void publish_file(const std::string& draft, const std::string& path);

/// Creates a folder for its owner alone, if it is missing. Throws std::runtime_error.
void make_private_folder(const std::string& path);

/// A line of 64 random hexadecimal digits.
std::string random_secret();

/// A new private folder, which is deleted with its contents when the object ends.
class TemporaryFolder {
 public:
  /// Throws std::runtime_error.
  explicit TemporaryFolder(const std::string& parent);
  ~TemporaryFolder();
  TemporaryFolder(const TemporaryFolder&) = delete;
  TemporaryFolder& operator=(const TemporaryFolder&) = delete;

  const std::string& path() const {
    return path_;
  }

 private:
  std::string path_;
};

}  // namespace inkmesh::cli
