#include "cli/common/spool.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <queue>
#include <stdexcept>

#include "base/whole_file.h"

namespace inkmesh::cli {
namespace {

/// Each record begins with its size.
using RecordSize = std::size_t;

constexpr std::size_t kUnwrittenBytesMax = std::size_t{1} << 20;
/// A merge has one such buffer for each run.
constexpr std::size_t kReadAheadBytes = std::size_t{16} << 10;

/// Empty if the folder does not allow it.
Descriptor nameless_file() {
  std::string name = temporary_folder() + "/inkmesh-spool-XXXXXX";
  Descriptor file(::mkostemp(name.data(), O_CLOEXEC));
  if (file) ::unlink(name.c_str());
  return file;
}

}  // namespace

std::string temporary_folder() {
  const char* const chosen = std::getenv("TMPDIR");
  return chosen != nullptr && *chosen != 0 ? chosen : "/var/tmp";
}

void Spool::add(std::string_view record) {
  const RecordSize size = record.size();
  unwritten_.append(reinterpret_cast<const char*>(&size), sizeof size).append(record);
  if (has_room_ && unwritten_.size() >= kUnwrittenBytesMax) has_room_ = write_out();
}

bool Spool::write_out() {
  if (!file_) file_ = nameless_file();
  if (!file_ || write_all(file_.get(), unwritten_, written_) != 0) return false;
  written_ += unwritten_.size();
  std::string().swap(unwritten_);
  return true;
}

std::string Spool::at(std::uint64_t position, std::size_t bytes) const {
  std::string record;
  read(position + sizeof(RecordSize), bytes, record);
  return record;
}

/// Appends to `out`.
void Spool::read(std::uint64_t position, std::size_t bytes, std::string& out) const {
  const std::uint64_t end = position + bytes;
  out.resize(out.size() + bytes);
  const auto target = [&] { return out.data() + out.size() - (end - position); };
  while (position < std::min(end, written_)) {
    const ssize_t count =
        ::pread(file_.get(), target(), std::min(end, written_) - position, static_cast<off_t>(position));
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) {
      throw std::runtime_error("a temporary file in " + temporary_folder() +
                               " cannot be read: " + (count < 0 ? std::strerror(errno) : "its end is missing"));
    }
    position += static_cast<std::uint64_t>(count);
  }
  if (position < end) unwritten_.copy(target(), end - position, position - written_);
}

std::optional<std::string_view> Spool::Reader::next() {
  if (next_ == end_ && taken_ == buffer_.size()) return std::nullopt;
  RecordSize size = 0;
  std::memcpy(&size, take(sizeof size).data(), sizeof size);
  return take(size);
}

std::string_view Spool::Reader::take(std::size_t bytes) {
  if (buffer_.size() - taken_ < bytes) {
    buffer_.erase(0, std::exchange(taken_, 0));
    const std::size_t more = std::min<std::uint64_t>(std::max(bytes - buffer_.size(), kReadAheadBytes), end_ - next_);
    spool_->read(next_, more, buffer_);
    next_ += more;
  }
  return std::string_view(buffer_).substr(std::exchange(taken_, taken_ + bytes), bytes);
}

void Sorter::add(std::string key, std::string value) {
  unsorted_bytes_ += sizeof unsorted_.front() + key.capacity() + value.capacity();
  unsorted_.emplace_back(std::move(key), std::move(value));
  if (unsorted_bytes_ >= run_bytes_) write_run();
}

void Sorter::write_run() {
  std::sort(unsorted_.begin(), unsorted_.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  for (const auto& [key, value] : std::exchange(unsorted_, {})) {
    runs_.add(key);
    runs_.add(value);
  }
  unsorted_bytes_ = 0;
  run_ends_.push_back(runs_.end());
}

void Sorter::drain(const std::function<void(std::string_view)>& visit) {
  write_run();
  const Spool runs = std::exchange(runs_, {});
  std::vector<Spool::Reader> readers;
  std::uint64_t begin = 0;
  for (const std::uint64_t end : std::exchange(run_ends_, {}))
    readers.emplace_back(runs, std::exchange(begin, end), end);
  // The next key of each run. It stays valid, because its reader rests until the key is the lowest.
  using Head = std::pair<std::string_view, std::size_t>;
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  const auto advance = [&](std::size_t run) {
    if (const auto key = readers[run].next()) heads.emplace(*key, run);
  };
  for (std::size_t run = 0; run < readers.size(); ++run)
    advance(run);
  while (!heads.empty()) {
    const std::size_t run = heads.top().second;
    heads.pop();
    visit(readers[run].next().value());
    advance(run);
  }
}

}  // namespace inkmesh::cli
