// The write-ahead log (WAL): two preallocated files beside data.mdb, the segments, written in turns. A group of
// strokes is one entry: one write and one flush of blocks that the file already has. LMDB alone would write about three
// pages for each stroke. docs/internals/storage_format.md says what survives which failure.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/descriptor.h"
#include "inkmesh/effect.h"
#include "store/common/disk_file.h"
#include "store/common/hint_file.h"
#include "store/common/record.h"
#include "store/common/watched_file.h"

namespace inkmesh::store {

/// The contents of the segments when the log was opened.
struct RecoveredWal {
  struct Segment {
    std::uint64_t generation = 0;
    std::vector<Append::Item> items;
    std::uint64_t entries = 0;  ///< that hold the items
  };
  /// Those that LMDB does not have yet, oldest first; at most two.
  std::vector<Segment> segments;
  /// Entries are missing that may have been acknowledged.
  bool damaged = false;
  /// A segment ends before the last entry that was flushed to it.
  bool is_cut = false;
  /// Whole generations are missing: a file was lost, or an older data.mdb was put back.
  bool is_newer = false;
  /// Strokes of intact entries behind a damaged one.
  std::vector<Append::Item> behind_damage;
};

/// Not thread-safe.
class Wal {
 public:
  /// Opens or creates the segments in `folder` and reads from the disk those of a generation past `applied`, the last one
  /// that LMDB has completely. On a full disk the segments are created later. Throws StoreError.
  Wal(const std::string& folder, std::size_t segment_bytes, std::uint64_t applied);

  /// The strokes that were read at the start. Call it once.
  RecoveredWal take_recovered();

  /// The path of the current segment.
  const std::string& path() const {
    return files_[current_].path;
  }
  /// The generation of the current segment. It rises by 1 with each next_segment().
  std::uint64_t generation() const {
    return files_[current_].generation;
  }
  bool has_entries() const {
    return files_[current_].end != 0;
  }
  bool is_half_full() const {
    return files_[current_].end >= capacity_ / 2;
  }
  /// True when the current segment has room for the entry.
  bool fits(const WalEntryWriter& entry) const {
    return files_[current_].end + entry.bytes() <= capacity_;
  }
  /// Writes and flushes an entry. Returns 0, or an errno: then the entry does not count as written. `flush_failed` is
  /// set when the flush failed: nothing may be written after that.
  int append(WalEntryWriter& entry, bool& flush_failed);
  /// Begins the next generation in the other file. LMDB must have all strokes of that file. `grown_bytes`: a size that
  /// lengthen_segment() has given it, or 0.
  void next_segment(std::size_t grown_bytes = 0);
  /// Gives the other file its usual size again, and also the current one if it has no entries. LMDB must have all strokes of the other
  /// file. Returns 0 or an errno.
  int shorten();
  /// Overwrites both segments with zeros. LMDB must have all their strokes, and the current segment no entry. Returns 0 or
  /// an errno, see append(). With copy-on-write, this needs free space.
  int clear(bool& flush_failed);
  std::size_t total_bytes() const {
    return files_.size() * segment_bytes_;
  }
  /// Overwrites the free part of the current segment with zeros, and compares what the disk then returns. Returns 0 or an
  /// errno, see append().
  int test_disk(bool& flush_failed);
  /// Writes zeros to the next free block, and flushes them. Returns as append() does.
  int test_write(bool& flush_failed);

  /// Gives the current segment, which must have no entry, a later generation. The next start no longer finds an earlier `is_cut`.
  void skip_to(std::uint64_t generation);
  /// See WatchedFile.
  void check_files();

  /// The entries that were written to a segment.
  struct Written {
    std::string path;
    std::uint64_t generation = 0;
    std::size_t bytes = 0;
    std::size_t last_at = 0;  ///< where the last entry begins
    int fd = -1;              ///< owned by the Wal. A node that has run out of descriptors could not open the file
  };
  /// Of both segments.
  std::array<Written, 2> written() const;
  /// Of the current one.
  Written last_written() const {
    return written()[current_];
  }

 private:
  struct File {
    std::string path;
    Descriptor lock;
    Descriptor fd;                 ///< none: there was no room for the file
    Descriptor direct;             ///< writes past the page cache; none: the file system cannot
    std::uint64_t generation = 0;  ///< of its entries
    std::size_t end = 0;           ///< of its last entry
    std::size_t last_at = 0;       ///< where that entry begins
    WatchedFile watched;
  };

  /// Returns 0 or an errno.
  int open_file(File& file) const;
  int create_file(const std::string& path) const;
  int write_entry(File& file, std::string_view bytes);
  void record_ends();
  void recover(std::uint64_t applied);
  void recover(File& file, std::uint64_t applied);

  const std::size_t segment_bytes_;  ///< the usual size
  std::size_t capacity_;             ///< of the current segment
  std::array<File, 2> files_;
  /// The generation and the end of each segment. A segment cannot tell by itself that its last entries are gone.
  HintFile ends_;
  std::size_t current_ = 0;
  std::uint64_t previous_ = 0;           ///< the last entry's checksum; the generation before the first entry
  std::set<std::uint64_t> generations_;  ///< those that were found past the last checkpoint
  RecoveredWal recovered_;
  BlockBuffer buffer_;
};

/// True if the disk returns these entries as they were written. Any thread.
bool is_intact(const Wal::Written& written);
/// True if the file has the headers of the first and the last of these entries. Any thread.
bool has_both_ends(const Wal::Written& written);

/// Extends a segment to `bytes` with zeros on the disk, unless it is that long. Nothing else may write to it meanwhile. Returns 0 or an
/// errno, like Wal::append(). Any thread.
int lengthen_segment(int fd, std::size_t bytes, bool& flush_failed);

/// The size of the shorter segment in a store's folder; 0 if a segment is missing.
std::uint64_t shorter_segment_bytes(const std::string& folder);

}  // namespace inkmesh::store
