#include "store/common/hint_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "store/common/disk_file.h"
#include "store/common/file_lock.h"
#include "store/common/record.h"

namespace inkmesh::store {
namespace {

constexpr const char* kHintKey = "hint";

}  // namespace

HintFile::HintFile(const std::string& path)
    : lock_(lock_file(path)), fd_(lock_ ? open(path.c_str(), O_RDWR | O_CLOEXEC) : -1) {
  if (!fd_ && !means_full(errno)) throw_file_error(path, "cannot be opened", errno);
  if (fd_) watched_ = WatchedFile(path);
}

HintFile::Numbers HintFile::read() const {
  Numbers numbers{};
  std::string value(sizeof(std::uint64_t) + sizeof numbers, '\0');
  const bool is_read = fd_ && pread(fd_.get(), value.data(), value.size(), 0) == static_cast<ssize_t>(value.size());
  if (is_read && is_intact(kHintKey, value))
    std::memcpy(numbers.data(), value.data() + sizeof(std::uint64_t), sizeof numbers);
  return numbers;
}

void HintFile::write(const Numbers& numbers) {
  // A failure leaves the file outdated, as a power cut does. It must not fail a write that is durable already.
  if (fd_)
    write_all(fd_.get(), with_checksum(kHintKey, {reinterpret_cast<const char*>(numbers.data()), sizeof numbers}), 0);
}

}  // namespace inkmesh::store
