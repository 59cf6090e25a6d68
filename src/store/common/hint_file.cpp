#include "store/common/hint_file.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "store/common/disk_file.h"
#include "store/common/file_lock.h"
#include "store/common/mapped_copy.h"
#include "store/common/record.h"
#include "store/common/record_bytes.h"

namespace inkmesh::store {
namespace {

constexpr const char* kHintKey = "hint";
constexpr std::size_t kHintBytes = kChecksumBytes + sizeof(HintFile::Numbers);

}  // namespace

HintFile::HintFile(const std::string& path)
    : lock_(lock_file(path)), fd_(lock_ ? open(path.c_str(), O_RDWR | O_CLOEXEC) : -1) {
  if (!fd_ && !means_full(errno)) throw_file_error(path, "cannot be opened", errno);
  if (fd_) watched_ = WatchedFile(path);
}

void HintFile::Unmap::operator()(char* map) const {
  munmap(map, kHintBytes);
}

HintFile::Numbers HintFile::read() const {
  Numbers numbers{};
  std::string value(kHintBytes, '\0');
  const bool is_read = fd_ && pread(fd_.get(), value.data(), value.size(), 0) == static_cast<ssize_t>(value.size());
  if (is_read && is_intact(kHintKey, value)) std::memcpy(numbers.data(), value.data() + kChecksumBytes, sizeof numbers);
  return numbers;
}

void HintFile::write(const Numbers& numbers) {
  std::array<char, kHintBytes> value{};
  std::memcpy(value.data() + kChecksumBytes, numbers.data(), sizeof numbers);
  seal(kHintKey, value.data(), value.size());
  const std::string_view bytes(value.data(), value.size());
  if (map_ != nullptr && copy_to_map(map_.get(), bytes)) return;
  // A failure leaves the file outdated, as a power cut does. It must not fail a write that is durable already.
  if (!fd_ || write_all(fd_.get(), bytes, 0) != 0 || map_ != nullptr) return;
  void* const map = mmap(nullptr, kHintBytes, PROT_READ | PROT_WRITE, MAP_SHARED, fd_.get(), 0);
  if (map != MAP_FAILED) map_.reset(static_cast<char*>(map));
}

}  // namespace inkmesh::store
