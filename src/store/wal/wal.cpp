#include "store/wal/wal.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <iterator>
#include <string_view>
#include <utility>

#include "base/whole_file.h"
#include "store/common/disk_file.h"
#include "store/common/file_lock.h"
#include "store/common/store.h"

namespace inkmesh::store {
namespace {

std::string segment_path(const std::string& folder, int number) {
  return folder + "/journal." + std::to_string(number);
}

/// Blocks that the disk cannot read are zeros in the answer.
std::string read_all(const std::string& path, int fd) {
  struct stat info {};
  if (fstat(fd, &info) != 0) throw_file_error(path, "cannot be read", errno);
  std::string bytes(static_cast<std::size_t>(info.st_size), '\0');
  std::size_t size = 0;
  while (size < bytes.size()) {
    const ssize_t got = pread(fd, bytes.data() + size, bytes.size() - size, static_cast<off_t>(size));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0 && errno != EIO) throw_file_error(path, "cannot be read", errno);
    if (got == 0) break;
    size += got > 0 ? static_cast<std::size_t>(got) : kWalBlockBytes - size % kWalBlockBytes;
  }
  bytes.resize(std::min(size, bytes.size()));
  return bytes;
}

/// Fills the holes of a sparse copy, or a full disk would take no deletion. Returns 0 or an errno. It is no error if the disk
/// is already full or cannot reserve blocks: then each write to a hole asks for its own.
int reserve_blocks(int fd, std::size_t bytes) {
  const int code = allocate(fd, FALLOC_FL_KEEP_SIZE, 0, bytes);
  return means_full(code) || code == EOPNOTSUPP ? 0 : code;
}

/// Otherwise each write past the page cache would have to drop its part.
void drop_cached(int fd) {
  posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}

/// Writes zeros and flushes them. Returns 0 or an errno, like Wal::append().
int write_zeros(int fd, std::size_t from, std::size_t to, bool& flush_failed) {
  if (const int code = write_all(fd, std::string(to - from, '\0'), from); code != 0) return code;
  const int code = flush(fd);
  flush_failed = code != 0;
  if (!flush_failed) drop_cached(fd);
  return code;
}

/// A segment's entries from its begin, up to the first one that does not follow the one before.
struct EntryChain {
  std::uint64_t generation = 0;
  std::uint64_t last = 0;  ///< the last entry's checksum
  std::size_t end = 0;     ///< where the next entry begins
  std::vector<WalEntry> entries;
};

EntryChain entries_in(std::string_view bytes) {
  EntryChain chain;
  while (const auto entry = decode_wal_entry(bytes.substr(std::min(chain.end, bytes.size())))) {
    const bool first = chain.entries.empty();
    if (first) chain.generation = entry->generation;
    if (entry->generation != chain.generation) break;
    if (entry->previous != (first ? entry->generation : chain.last)) break;
    chain.last = entry->checksum;
    chain.end += entry->bytes();
    chain.entries.push_back(*entry);
  }
  return chain;
}

/// Returns false when a payload is invalid. The strokes before it are kept.
bool decode_entries(const std::vector<WalEntry>& entries, std::vector<Append::Item>& items) {
  for (const WalEntry& entry : entries) {
    auto decoded = strokes_of(entry);
    if (!decoded) return false;
    std::move(decoded->begin(), decoded->end(), std::back_inserter(items));
  }
  return true;
}

}  // namespace

Wal::Wal(const std::string& folder, std::size_t segment_bytes, std::uint64_t applied)
    : segment_bytes_(segment_bytes), capacity_(segment_bytes), ends_(folder + "/wal.hint") {
  files_[0].path = segment_path(folder, 0);
  files_[1].path = segment_path(folder, 1);
  for (File& file : files_) {
    const int code = open_file(file);
    if (code != 0 && !means_full(code)) throw_file_error(file.path, "cannot be opened", code);
    // After a kill an entry may be in the kernel's memory and not on the disk; after a failed flush, too.
    if (file.fd) see_disk(file.fd.get(), file.path);
  }
  // If a power cut takes a file's name away, it takes the flushed contents with it. This covers data.mdb too.
  flush_names(folder);
  flush_names(folder + "/..");
  recover(applied);
}

int Wal::open_file(File& file) const {
  if (access(file.path.c_str(), F_OK) != 0 && errno == ENOENT) {
    if (const int error = create_file(file.path); error != 0) return error;
  }
  if (!file.lock) file.lock = lock_file(file.path);
  if (!file.lock) return errno;
  file.fd = Descriptor(open(file.path.c_str(), O_RDWR | O_CLOEXEC));
  if (!file.fd) return errno;
  file.direct = Descriptor(open(file.path.c_str(), O_WRONLY | O_DIRECT | O_CLOEXEC));
  // Earlier releases have shorter segments. On a full disk they stay so, and entries past their end need new blocks.
  bool flush_failed = false;
  int code = lengthen_segment(file.fd.get(), segment_bytes_, flush_failed);
  if (code == 0 || means_full(code)) code = reserve_blocks(file.fd.get(), segment_bytes_);
  file.watched = WatchedFile(file.path);
  return code;
}

/// The file appears under its name with all its blocks on the disk, or not at all. So a later flush allocates nothing.
int Wal::create_file(const std::string& path) const {
  return write_whole_file(path, 0640, [this](int fd) { return write_all(fd, std::string(segment_bytes_, '\0'), 0); });
}

void Wal::recover(std::uint64_t applied) {
  for (File& file : files_) {
    if (file.fd) recover(file, applied);
  }
  const auto lacks = [&](std::uint64_t generation, std::uint64_t end) {
    const auto has_it = [&](const File& file) { return file.generation == generation && file.end >= end; };
    return generation > applied && end != 0 && std::none_of(files_.begin(), files_.end(), has_it);
  };
  const HintFile::Numbers flushed = ends_.read();
  recovered_.is_cut = lacks(flushed[0], flushed[1]) || lacks(flushed[2], flushed[3]);
  auto& segments = recovered_.segments;
  std::sort(segments.begin(), segments.end(), [](const auto& a, const auto& b) { return a.generation < b.generation; });
  // Generations follow each other without a gap, and none is empty.
  std::uint64_t expected = applied;
  for (const std::uint64_t generation : generations_) {
    if (generation != ++expected) recovered_.is_newer = recovered_.damaged = true;
  }
  if (!segments.empty()) {
    current_ = files_[0].generation > files_[1].generation ? 0 : 1;
    return;
  }
  // The older segment is overwritten first: the other one still shows when an older data.mdb is put back.
  current_ = files_[0].generation > files_[1].generation ? 1 : 0;
  files_[current_].generation = previous_ = std::max(applied, generations_.empty() ? 0 : *generations_.rbegin()) + 1;
  files_[current_].end = 0;
}

void Wal::recover(File& file, std::uint64_t applied) {
  const std::string all = read_all(file.path, file.fd.get());
  drop_cached(file.fd.get());
  posix_fadvise(file.fd.get(), 0, 0, POSIX_FADV_RANDOM);  // has_both_ends() must not read ahead
  const std::string_view bytes = all;
  const EntryChain chain = entries_in(bytes);
  file.generation = chain.generation;
  const bool is_applied = chain.generation <= applied;
  if (!is_applied) {
    generations_.insert(chain.generation);
    RecoveredWal::Segment segment{chain.generation, {}, chain.entries.size()};
    if (!decode_entries(chain.entries, segment.items)) recovered_.damaged = true;
    recovered_.segments.push_back(std::move(segment));
    file.end = chain.end;
    file.last_at = chain.end - chain.entries.back().bytes();
    if (chain.generation >= std::max(files_[0].generation, files_[1].generation)) previous_ = chain.last;
  }
  // Behind a damaged entry there can be others. Entries up to `applied` are old.
  for (std::size_t at = is_applied ? 0 : chain.end; at < bytes.size();) {
    if (const auto entry = decode_wal_entry(bytes.substr(at))) {
      at += entry->bytes();
      if (entry->generation <= applied) continue;
      generations_.insert(entry->generation);
      recovered_.damaged = true;
      decode_entries({*entry}, recovered_.behind_damage);
      continue;
    }
    // A segment whose only entry is damaged is not a missing generation.
    const std::uint64_t generation = peek_wal_generation(bytes.substr(at)).value_or(0);
    if (generation > applied && generation <= applied + files_.size()) generations_.insert(generation);
    at += kWalBlockBytes;
  }
}

RecoveredWal Wal::take_recovered() {
  return std::exchange(recovered_, {});
}

int Wal::append(WalEntryWriter& entry, bool& flush_failed) {
  File& file = files_[current_];
  if (!file.fd) {
    if (const int code = open_file(file); code != 0) return code;
    flush_names(std::filesystem::path(file.path).parent_path());
  }
  std::uint64_t checksum = 0;
  const std::string_view bytes = entry.finish(file.generation, previous_, checksum);
  if (const int code = write_entry(file, bytes); code != 0) return code;
  if (const int code = flush(file.fd.get()); code != 0) {
    flush_failed = true;
    return code;
  }
  file.last_at = file.end;
  file.end += bytes.size();
  previous_ = checksum;
  record_ends();
  return 0;
}

void Wal::skip_to(std::uint64_t generation) {
  files_[current_].generation = previous_ = generation;
  record_ends();
}

void Wal::record_ends() {
  ends_.write({files_[0].generation, files_[0].end, files_[1].generation, files_[1].end});
}

void Wal::check_files() {
  for (File& file : files_)
    file.watched.check();
  ends_.check_file();
}

/// A write past the page cache takes less CPU. It needs its flush all the same.
int Wal::write_entry(File& file, std::string_view bytes) {
  if (file.direct) {
    char* const aligned = buffer_.with_room(bytes.size());
    bytes.copy(aligned, bytes.size());
    const int code = write_all(file.direct.get(), {aligned, bytes.size()}, file.end);
    // EINVAL: the file system wants larger blocks. Without room, only a write to the page cache tells a full file system from a
    // full device below it.
    if (code != EINVAL && !means_full(code)) return code;
    if (code == EINVAL) file.direct = Descriptor();
  }
  return write_all(file.fd.get(), bytes, file.end);
}

void Wal::next_segment(std::size_t grown_bytes) {
  capacity_ = std::max(segment_bytes_, grown_bytes);
  const std::uint64_t next = generation() + 1;
  current_ = 1 - current_;
  files_[current_].generation = previous_ = next;
  files_[current_].end = 0;
}

/// No flush is needed: recovery takes either size.
int Wal::shorten() {
  if (!has_entries()) capacity_ = segment_bytes_;
  for (File& file : files_) {
    if (!file.fd || (&file == &files_[current_] && has_entries())) continue;
    struct stat info {};
    if (fstat(file.fd.get(), &info) != 0) return errno;
    if (static_cast<std::size_t>(info.st_size) <= segment_bytes_) continue;
    if (ftruncate(file.fd.get(), static_cast<off_t>(segment_bytes_)) != 0) return errno;
    file.watched.note_cut(segment_bytes_);
  }
  return 0;
}

/// Recovery ignores the entries of these generations, so it does not matter how many of them a crash leaves.
int Wal::clear(bool& flush_failed) {
  for (const File& file : files_) {
    if (!file.fd) continue;
    struct stat info {};
    if (fstat(file.fd.get(), &info) != 0) return errno;
    const auto bytes = static_cast<std::size_t>(info.st_size);
    if (const int code = write_zeros(file.fd.get(), 0, bytes, flush_failed); code != 0) return code;
  }
  return 0;
}

int Wal::test_disk(bool& flush_failed) {
  const File& file = files_[current_];
  if (!file.fd) return ENOSPC;
  if (file.end >= segment_bytes_) return 0;
  if (const int code = write_zeros(file.fd.get(), file.end, segment_bytes_, flush_failed); code != 0) return code;
  const std::string zeros(segment_bytes_ - file.end, '\0');
  return DiskFile(file.path).read(file.end, zeros.size()) == zeros ? 0 : EIO;
}

int Wal::test_write(bool& flush_failed) {
  File& file = files_[current_];
  if (!file.fd) return ENOSPC;
  // A segment without a free block is only flushed.
  const bool has_room = file.end + kWalBlockBytes <= segment_bytes_;
  if (const int code = has_room ? write_entry(file, std::string(kWalBlockBytes, '\0')) : 0; code != 0) return code;
  const int code = flush(file.fd.get());
  flush_failed = code != 0;
  return code;
}

std::array<Wal::Written, 2> Wal::written() const {
  const auto of = [](const File& file) {
    return Written{file.path, file.generation, file.end, file.last_at, file.fd.get()};
  };
  return {of(files_[0]), of(files_[1])};
}

int lengthen_segment(int fd, std::size_t bytes, bool& flush_failed) {
  // In parts, because the flushes of the other segment queue behind each.
  constexpr std::size_t part_bytes = std::size_t{1} << 20;
  struct stat info {};
  if (fstat(fd, &info) != 0) return errno;
  for (auto at = static_cast<std::size_t>(info.st_size); at < bytes; at += part_bytes) {
    if (const int code = write_zeros(fd, at, std::min(at + part_bytes, bytes), flush_failed); code != 0) return code;
  }
  return 0;
}

std::uint64_t shorter_segment_bytes(const std::string& folder) {
  const auto bytes_of = [&](int number) {
    struct stat file {};
    return stat(segment_path(folder, number).c_str(), &file) == 0 ? static_cast<std::uint64_t>(file.st_size) : 0;
  };
  return std::min(bytes_of(0), bytes_of(1));
}

bool has_both_ends(const Wal::Written& written) {
  const auto has_entry_at = [&](std::size_t at) {
    constexpr std::size_t header_bytes = 32;
    std::array<char, header_bytes> header{};
    const ssize_t got = pread(written.fd, header.data(), header.size(), static_cast<off_t>(at));
    if (got < 0) throw_file_error(written.path, "cannot be read", errno);
    return peek_wal_generation({header.data(), static_cast<std::size_t>(got)}) == written.generation;
  };
  return written.bytes == 0 || (has_entry_at(0) && has_entry_at(written.last_at));
}

bool is_intact(const Wal::Written& written) {
  if (written.bytes == 0) return true;
  DiskFile file(written.path);  // owns the bytes that it reads
  const auto bytes = file.read(0, written.bytes);
  if (!bytes) return false;
  const EntryChain chain = entries_in(*bytes);
  return chain.generation == written.generation && chain.end == written.bytes;
}

}  // namespace inkmesh::store
