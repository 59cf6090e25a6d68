// Records that may not fit into memory, such as the strokes of a whole drawing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/descriptor.h"

namespace inkmesh::cli {

/// $TMPDIR, or /var/tmp, because /tmp may be in memory.
std::string temporary_folder();

/// Records in the order of their arrival. From 1 MiB on they go to a file in temporary_folder() that has no name, and that only this
/// user can read. What that file does not take stays in memory, because the commands that make room must work with a full disk.
class Spool {
 public:
  /// Reads the records between two results of end(). The spool must stay in its place meanwhile.
  class Reader {
   public:
    Reader(const Spool& spool, std::uint64_t begin, std::uint64_t end) : spool_(&spool), next_(begin), end_(end) {}
    explicit Reader(const Spool& spool) : Reader(spool, 0, spool.end()) {}

    /// The result is valid until the next call. Throws std::runtime_error if the file cannot be read.
    std::optional<std::string_view> next();

   private:
    std::string_view take(std::size_t bytes);

    const Spool* spool_;
    std::uint64_t next_;  ///< the position behind `buffer_`
    std::uint64_t end_;
    std::string buffer_;
    std::size_t taken_ = 0;  ///< of `buffer_`
  };

  void add(std::string_view record);

  /// The position of the next record.
  std::uint64_t end() const {
    return written_ + unwritten_.size();
  }

  /// The record of that size at a position. Throws as Reader does.
  std::string at(std::uint64_t position, std::size_t bytes) const;

 private:
  bool write_out();
  void read(std::uint64_t position, std::size_t bytes, std::string& out) const;

  Descriptor file_;
  bool has_room_ = true;
  std::uint64_t written_ = 0;
  std::string unwritten_;
};

/// An external merge sort of values by the bytes of their keys.
class Sorter {
 public:
  /// `run_bytes`: the memory in which it sorts at a time.
  explicit Sorter(std::size_t run_bytes = std::size_t{4} << 20) : run_bytes_(run_bytes) {}

  void add(std::string key, std::string value);

  /// Visits the values in order. The sorter is empty after this.
  void drain(const std::function<void(std::string_view value)>& visit);

 private:
  void write_run();

  std::size_t run_bytes_;
  std::vector<std::pair<std::string, std::string>> unsorted_;
  std::size_t unsorted_bytes_ = 0;
  Spool runs_;  ///< keys and values in turn
  std::vector<std::uint64_t> run_ends_;
};

}  // namespace inkmesh::cli
