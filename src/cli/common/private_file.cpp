#include "cli/common/private_file.h"

#include <fcntl.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <stdexcept>

#include "access/encoding.h"
#include "base/descriptor.h"
#include "base/flush_folder.h"

namespace inkmesh::cli {
namespace {

[[noreturn]] void refuse_to_write(const std::string& path, int error) {
  throw std::runtime_error(path + " cannot be written: " + std::strerror(error) +
                           ". Correct that, and repeat the command");
}

}  // namespace

void write_private_file(const std::string& path, const std::string& text) {
  const std::string draft = path + ".new";
  const Descriptor file(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file) refuse_to_write(draft, errno);
  for (std::size_t done = 0; done < text.size();) {
    const ssize_t written = ::write(file.get(), text.data() + done, text.size() - done);
    if (written < 0) refuse_to_write(draft, errno);
    done += static_cast<std::size_t>(written);
  }
  if (::fsync(file.get()) != 0) refuse_to_write(draft, errno);
  publish_file(draft, path);
}

void publish_file(const std::string& draft, const std::string& path) {
  if (::rename(draft.c_str(), path.c_str()) != 0) refuse_to_write(path, errno);
  if (const int error = flush_folder(std::filesystem::absolute(path).parent_path()); error != 0)
    refuse_to_write(path, error);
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
