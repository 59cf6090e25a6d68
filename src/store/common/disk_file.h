// Files as the disk has them, past the kernel's page cache. After a failed flush the kernel takes the cached pages for
// written: readers get bytes that the disk does not have, and the next power cut takes them away.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"
#include "base/whole_file.h"

namespace inkmesh::store {

/// The smallest part of a file that DiskFile reads.
constexpr std::size_t kDiskBlockBytes = 4096;

/// How the kernel tells which parts of a mapped file are in the page cache. Tests replace it.
struct PageCache {
  /// That of this machine.
  static PageCache of_kernel();

  std::size_t page_bytes;  ///< a multiple of kDiskBlockBytes: arm64 also has pages of 16 and 64 KiB
  int (*find)(void* address, std::size_t size, unsigned char* pages);  ///< mincore()
};

/// Memory for reads and writes past the page cache: it starts at a multiple of kDiskBlockBytes.
class BlockBuffer {
 public:
  /// The contents are lost when the buffer grows.
  char* with_room(std::size_t needed);

 private:
  struct Free {
    void operator()(char* memory) const {
      std::free(memory);  // NOLINT: posix_memalign needs it
    }
  };

  std::unique_ptr<char, Free> memory_;
  std::size_t size_ = 0;
};

/// Reads a file past the page cache. On tmpfs memory is the disk. Where a file system has no such reads, the cached pages
/// are dropped before each read. Not thread-safe.
class DiskFile {
 public:
  /// Throws StoreError.
  explicit DiskFile(const std::string& path, PageCache cache = PageCache::of_kernel());
  ~DiskFile();
  DiskFile(const DiskFile&) = delete;
  DiskFile& operator=(const DiskFile&) = delete;

  /// What the disk returns for this part of the file: less at its end. Nothing if the disk cannot read it. Valid until the
  /// next call. `offset`: a multiple of kDiskBlockBytes.
  std::optional<std::string_view> read(std::uint64_t offset, std::size_t size);

  /// What the page cache has of this part; empty if it lacks some of it. Valid until the next call. `offset`: as in read().
  std::string_view read_cached(std::uint64_t offset, std::size_t size);
  /// Sets a byte to 1 for each block from `offset` on that is in the page cache, and the others to 0.
  void find_cached(std::uint64_t offset, std::vector<unsigned char>& blocks);

 private:
  bool map(std::uint64_t begin, std::uint64_t end);

  const PageCache cache_;
  Descriptor direct_;
  Descriptor cached_;
  bool has_direct_ = true;
  BlockBuffer of_disk_;
  BlockBuffer of_cache_;
  // A part of the file in memory, never read: the kernel tells by it which blocks are cached.
  void* map_ = nullptr;
  std::uint64_t map_begin_ = 0;
  std::uint64_t map_bytes_ = 0;
  std::vector<unsigned char> cached_blocks_;
  std::vector<unsigned char> cached_pages_;
};

/// fallocate(), again after a signal. Returns 0 or an errno, which is EOPNOTSUPP if the file system or the kernel cannot reserve blocks.
int allocate(int fd, int mode, std::uint64_t offset, std::uint64_t bytes);

/// Flushes the file and drops its cached pages: later reads of any kind get what the disk has. Throws StoreError if the disk
/// does not take the bytes, or if the kernel keeps pages that differ from it.
void see_disk(int fd, const std::string& path);

/// Flushes the names of the files in a folder. Throws StoreError.
void flush_names(const std::string& folder);

/// Throws a StoreError for an errno, with its advice().
[[noreturn]] void throw_file_error(const std::string& path, const std::string& problem, int error);

/// True for an errno that means: no room on the disk or in a quota.
bool means_full(int error);

/// The user as which this process runs: its name, or its number.
std::string own_user();

/// What an errno of a file in the store's folder means for the node, and the next step: sentences for the end of a message. Empty for those that
/// need none.
std::string advice(int error, const std::string& path);

}  // namespace inkmesh::store
