#include "cli/common/private_file.h"

#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <stdexcept>

#include "access/encoding.h"
#include "base/flush_folder.h"
#include "base/whole_file.h"

namespace inkmesh::cli {
namespace {

[[noreturn]] void refuse_to_write(const std::string& path, int error) {
  throw std::runtime_error(path + " cannot be written: " + std::strerror(error) +
                           ". Correct that, and repeat the command");
}

void flush_name_of(const std::string& path) {
  if (const int error = flush_folder(std::filesystem::absolute(path).parent_path()); error != 0)
    refuse_to_write(path, error);
}

}  // namespace

void write_private_file(const std::string& path, const std::string& text) {
  if (const int error = write_whole_file(path, 0600, [&text](int fd) { return write_all(fd, text, 0); }); error != 0)
    refuse_to_write(path + ".new", error);
  flush_name_of(path);
}

void publish_file(const std::string& draft, const std::string& path) {
  if (::rename(draft.c_str(), path.c_str()) != 0) refuse_to_write(path, errno);
  flush_name_of(path);
}

void make_private_folder(const std::string& path) {
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) refuse_to_write(path, errno);
}

std::string random_secret() {
  std::string bytes(32, '\0');
  if (::getentropy(bytes.data(), bytes.size()) != 0) throw std::runtime_error("the system has no random numbers");
  return access::sha256(bytes) + "\n";
}

TemporaryFolder::TemporaryFolder(const std::string& parent) : path_(parent + "/inkmesh-XXXXXX") {
  if (::mkdtemp(path_.data()) == nullptr) refuse_to_write(parent, errno);
}

TemporaryFolder::~TemporaryFolder() {
  std::error_code left_for_the_system;
  std::filesystem::remove_all(path_, left_for_the_system);
}

}  // namespace inkmesh::cli
