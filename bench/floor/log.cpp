#include "floor/log.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <system_error>
#include <utility>

namespace inkmesh::bench {
namespace {

constexpr std::size_t kFileBlocks = 4096;        // 16 MiB, like inkmesh's two segments
constexpr std::size_t kLargeGroupRecords = 128;  // committed without a pause, as in src/store/store_threads.cpp

[[noreturn]] void throw_errno(const std::string& what) {
  throw std::system_error(errno, std::generic_category(), what);
}

}  // namespace

FloorLog::FloorLog(const std::string& path) : flush_event_(eventfd(0, EFD_CLOEXEC)) {
  if (!flush_event_) throw_errno("cannot create an eventfd");
  file_ = Descriptor(open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0640));
  if (!file_) throw_errno("cannot create " + path);
  // Like inkmesh, it uses the page cache on file systems without O_DIRECT.
  if (fcntl(file_.get(), F_SETFL, O_DIRECT) != 0 && errno != EINVAL) throw_errno("cannot set O_DIRECT for " + path);
  write_and_flush(std::vector<Block>(kFileBlocks), 0);
  writer_.start([this] {
    try {
      write_groups();
    } catch (const std::exception& error) {
      std::cerr << "bench_floor: " << error.what() << "\n";
      std::_Exit(1);
    }
  });
}

void FloorLog::add(std::string_view record, AwaitedBy awaited_by) {
  added_.records.append(record);
  added_.awaited_by.push_back(awaited_by);
}

void FloorLog::submit() {
  if (added_.records.empty()) return;
  bool wake = false;
  {
    const MutexLock lock(mutex_);
    waiting_.records += added_.records;
    for (const AwaitedBy awaited_by : added_.awaited_by) {
      waiting_.awaited_by.push_back(awaited_by);
      schedule_.add(awaited_by, [] { return Clock::now(); });
    }
    wake = due() < writer_wakes_at_;
    writer_wakes_at_ = std::min(writer_wakes_at_, due());
  }
  if (wake) writer_.wake();
  added_.clear();
}

void FloorLog::take_flushed(std::string& records) {
  records.clear();
  const MutexLock lock(mutex_);
  records.swap(flushed_);
}

FloorLog::Clock::time_point FloorLog::due() const {
  return waiting_.awaited_by.size() >= kLargeGroupRecords ? Clock::time_point() : schedule_.due();
}

/// Waits until the next commit is due. False: the log is being destroyed.
bool FloorLog::next_group(Group& group) {
  group.clear();
  MutexLock lock(mutex_);
  for (auto now = Clock::now(); now < due(); now = Clock::now()) {
    if (writer_.stopping()) return false;
    writer_wakes_at_ = schedule_.wake_at(now);
    writer_.wait(lock, writer_wakes_at_);
    writer_wakes_at_ = Clock::time_point::min();
  }
  std::swap(group, waiting_);
  for (const AwaitedBy awaited_by : group.awaited_by)
    schedule_.take(awaited_by);
  return true;
}

void FloorLog::write_groups() {
  for (Group group; next_group(group);) {
    const auto began = Clock::now();
    write_entry(group.records);
    {
      const MutexLock lock(mutex_);
      schedule_.on_committed(began, Clock::now());
      flushed_ += group.records;
    }
    if (eventfd_write(flush_event_.get(), 1) != 0) throw_errno("cannot signal a flush");
  }
}

/// An entry has a length and a checksum, which any log needs to detect a torn write, and is padded to whole blocks.
void FloorLog::write_entry(std::string_view records) {
  const std::array<std::uint64_t, 2> header = {records.size(), std::hash<std::string_view>()(records)};
  entry_.clear();
  entry_.resize((sizeof header + records.size() + kBlockBytes - 1) / kBlockBytes);
  char* const bytes = reinterpret_cast<char*>(entry_.data());
  std::memcpy(bytes, header.data(), sizeof header);
  records.copy(bytes + sizeof header, records.size());
  if (next_block_ + entry_.size() > kFileBlocks) next_block_ = 0;
  write_and_flush(entry_, next_block_);
  next_block_ += entry_.size();
}

void FloorLog::write_and_flush(const std::vector<Block>& blocks, std::size_t first_block) const {
  const char* const bytes = reinterpret_cast<const char*>(blocks.data());
  const std::size_t size = blocks.size() * kBlockBytes;
  for (std::size_t done = 0; done < size;) {
    const ssize_t count =
        pwrite(file_.get(), bytes + done, size - done, static_cast<off_t>(first_block * kBlockBytes + done));
    if (count < 0) throw_errno("cannot write the log");
    done += static_cast<std::size_t>(count);
  }
  if (fdatasync(file_.get()) != 0) throw_errno("cannot flush the log");
}

}  // namespace inkmesh::bench
