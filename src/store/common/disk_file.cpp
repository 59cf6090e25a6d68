#include "store/common/disk_file.h"

#include <fcntl.h>
#include <pwd.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <new>
#include <system_error>
#include <vector>

#include "base/flush_folder.h"
#include "store/common/store.h"

namespace inkmesh::store {
namespace {

/// DiskFile maps this much at a time, so that a large file does not take its address space twice.
constexpr std::size_t kWindowBytes = std::size_t{64} << 20;

std::size_t whole_blocks(std::size_t size) {
  return (size + kDiskBlockBytes - 1) / kDiskBlockBytes * kDiskBlockBytes;
}

/// File systems without a disk below the page cache.
bool is_in_memory(int fd) {
  constexpr unsigned long tmpfs = 0x01021994;
  constexpr unsigned long ramfs = 0x858458f6;
  struct statfs info {};
  if (fstatfs(fd, &info) != 0) return false;
  const auto type = static_cast<unsigned long>(info.f_type) & 0xffffffffUL;
  return type == tmpfs || type == ramfs;
}

/// Blocks that another program has mapped stay in the cache. They are harmless if the disk has the same.
void check_cached_blocks(const std::string& path, std::uint64_t size) {
  constexpr std::size_t at_once = kWindowBytes / kDiskBlockBytes;
  DiskFile file(path);
  std::vector<unsigned char> cached(at_once);
  for (std::uint64_t begin = 0; begin < size; begin += at_once * kDiskBlockBytes) {
    file.find_cached(begin, cached);
    for (std::size_t block = 0; block < at_once; ++block) {
      const std::uint64_t at = begin + block * kDiskBlockBytes;
      if (cached[block] == 0 || at >= size) continue;
      const std::size_t block_bytes = std::min<std::uint64_t>(kDiskBlockBytes, size - at);
      const std::string_view in_memory = file.read_cached(at, block_bytes);
      if (in_memory.empty() || file.read(at, block_bytes) == in_memory) continue;
      throw StoreError("store " + path +
                       ": the kernel's copy in memory differs from the disk, as after a failed flush, and another "
                       "program has the file open. Nothing that was acknowledged is lost. End that program (`fuser " +
                       path + "` finds it), and start the node again.");
    }
  }
}

}  // namespace

void flush_names(const std::string& folder) {
  if (const int code = flush_folder(folder)) throw_file_error(folder, "cannot be flushed to disk", code);
}

void throw_file_error(const std::string& path, const std::string& problem, int error) {
  throw StoreError(
      "store " + path + ": " + problem + ": " + std::generic_category().message(error) + advice(error, path), error);
}

bool means_full(int error) {
  return error == ENOSPC || error == EDQUOT || error == EFBIG;
}

std::string own_user() {
  const struct passwd* user = getpwuid(geteuid());
  return user != nullptr ? user->pw_name : std::to_string(geteuid());
}

std::string advice(int error, const std::string& path) {
  if (means_full(error)) return ". Free space on its disk.";
  switch (error) {
    case EACCES:
    case EPERM: {
      const std::string folder = std::filesystem::absolute(path).parent_path().string();
      return ". This node runs as the user " + own_user() + ", who may not write " + path +
             ", as after a restore by root or a copy from read-only media. Run `chown -R " + own_user() + ": " +
             folder + "` and `chmod -R u+rwX " + folder + "`, and start the node again.";
    }
    case EROFS:
      return ". Its file system is read-only, as the kernel makes it after a disk error. Nothing that was "
             "acknowledged " +
             std::string(
                 "is lost. Keep the folder, look for the reason in `dmesg`, and mount the disk for writing again.");
    case EIO:
      return ". The disk fails: look for the reason in `dmesg`. Keep the folder: it may have the only copy of some "
             "strokes.";
    default:
      return {};
  }
}

int allocate(int fd, int mode, std::uint64_t offset, std::uint64_t bytes) {
  int code = 0;
  do {
    code = fallocate(fd, mode, static_cast<off_t>(offset), static_cast<off_t>(bytes)) == 0 ? 0 : errno;
  } while (code == EINTR);
  return code == ENOSYS ? EOPNOTSUPP : code;
}

PageCache PageCache::of_kernel() {
  return {static_cast<std::size_t>(sysconf(_SC_PAGESIZE)), mincore};
}

DiskFile::DiskFile(const std::string& path, PageCache cache)
    : cache_(cache),
      direct_(open(path.c_str(), O_RDONLY | O_DIRECT | O_CLOEXEC)),
      cached_(open(path.c_str(), O_RDONLY | O_CLOEXEC)),
      has_direct_(direct_) {
  if (!cached_) throw_file_error(path, "cannot be opened", errno);
  // On tmpfs such reads are the same as others, or are refused.
  if (is_in_memory(cached_.get())) has_direct_ = false;
}

DiskFile::~DiskFile() {
  if (map_ != nullptr) munmap(map_, map_bytes_);
}

char* BlockBuffer::with_room(std::size_t needed) {
  if (needed <= size_) return memory_.get();
  void* fresh = nullptr;
  if (posix_memalign(&fresh, kDiskBlockBytes, needed) != 0) throw std::bad_alloc();
  memory_.reset(static_cast<char*>(fresh));
  size_ = needed;
  return memory_.get();
}

std::optional<std::string_view> DiskFile::read(std::uint64_t offset, std::size_t size) {
  const std::size_t whole = whole_blocks(size);
  char* const buffer = of_disk_.with_room(whole);
  std::size_t done = 0;
  while (done < whole) {
    const auto at = static_cast<off_t>(offset + done);
    if (!has_direct_) {
      // The kernel drops only the pages that lie completely in the range.
      const auto page = static_cast<off_t>(cache_.page_bytes);
      const off_t begin = at / page * page;
      const off_t end = (static_cast<off_t>(offset + whole) + page - 1) / page * page;
      posix_fadvise(cached_.get(), begin, end - begin, POSIX_FADV_DONTNEED);
    }
    const ssize_t got = pread((has_direct_ ? direct_ : cached_).get(), buffer + done, whole - done, at);
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno == EINVAL && has_direct_) {
      has_direct_ = false;  // the file system wants larger blocks
      continue;
    }
    if (got < 0) return std::nullopt;
    done += static_cast<std::size_t>(got);
    if (got == 0 || done % kDiskBlockBytes != 0) break;  // the end of the file
  }
  return std::string_view(buffer, std::min(done, size));
}

std::string_view DiskFile::read_cached(std::uint64_t offset, std::size_t size) {
  cached_blocks_.resize(whole_blocks(size) / kDiskBlockBytes);
  find_cached(offset, cached_blocks_);
  if (std::find(cached_blocks_.begin(), cached_blocks_.end(), 0) != cached_blocks_.end()) return {};
  char* const buffer = of_cache_.with_room(size);
  const ssize_t got = pread(cached_.get(), buffer, size, static_cast<off_t>(offset));
  return got == static_cast<ssize_t>(size) ? std::string_view(buffer, size) : std::string_view();
}

void DiskFile::find_cached(std::uint64_t offset, std::vector<unsigned char>& blocks) {
  std::fill(blocks.begin(), blocks.end(), 0);
  const std::uint64_t end = offset + blocks.size() * kDiskBlockBytes;
  // mincore() begins at a page, and answers with one byte for each page.
  const std::uint64_t begin = offset / cache_.page_bytes * cache_.page_bytes;
  if (!map(begin, end)) return;
  const std::uint64_t mapped_end = std::min(end, map_begin_ + map_bytes_);
  cached_pages_.resize((mapped_end - begin + cache_.page_bytes - 1) / cache_.page_bytes);
  char* const address = static_cast<char*>(map_) + (begin - map_begin_);
  if (cache_.find(address, mapped_end - begin, cached_pages_.data()) != 0) return;
  for (std::uint64_t at = offset; at < mapped_end; at += kDiskBlockBytes)
    blocks[(at - offset) / kDiskBlockBytes] = cached_pages_[(at - begin) / cache_.page_bytes] & 1U;
}

/// Returns false when this part cannot be mapped. The map may end before `end`, with the file.
bool DiskFile::map(std::uint64_t begin, std::uint64_t end) {
  if (begin >= map_begin_ && end <= map_begin_ + map_bytes_) return true;
  struct stat file {};
  if (fstat(cached_.get(), &file) != 0) return false;
  const std::uint64_t size = whole_blocks(static_cast<std::uint64_t>(file.st_size));
  if (begin >= size) return false;
  const std::uint64_t first = begin / kWindowBytes * kWindowBytes;
  const std::uint64_t bytes = std::min(size, std::max(end, first + kWindowBytes)) - first;
  if (first == map_begin_ && bytes == map_bytes_) return true;
  if (map_ != nullptr) munmap(map_, map_bytes_);
  void* const fresh = mmap(nullptr, bytes, PROT_READ, MAP_SHARED, cached_.get(), static_cast<off_t>(first));
  map_ = fresh == MAP_FAILED ? nullptr : fresh;
  map_begin_ = first;
  map_bytes_ = fresh == MAP_FAILED ? 0 : bytes;
  return map_ != nullptr;
}

void see_disk(int fd, const std::string& path) {
  if (const int code = flush(fd); code != 0) throw_file_error(path, "cannot be flushed to disk", code);
  if (is_in_memory(fd)) return;
  struct stat file {};
  if (fstat(fd, &file) != 0) throw_file_error(path, "cannot be read", errno);
  if (file.st_size == 0) return;
  if (const int code = posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); code != 0) {
    throw_file_error(path, "its cached pages cannot be dropped", code);
  }
  check_cached_blocks(path, static_cast<std::uint64_t>(file.st_size));
}

}  // namespace inkmesh::store
