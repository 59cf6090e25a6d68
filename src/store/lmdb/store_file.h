// Reads a data.mdb that no process is writing, page by page and without LMDB. It changes nothing, needs no other file, and trusts no byte.
// So it works for a backup on a read-only snapshot or a network file system, and for a damaged one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "store/common/store.h"

namespace inkmesh::store {

/// what() follows "data.mdb is", as in "damaged in its header".
struct FileDamaged : StoreError {
  using StoreError::StoreError;
};

/// All functions throw FileDamaged. Not thread-safe.
class StoreFile {
 public:
  using VisitStroke = std::function<void(const StrokePtr&)>;

  /// Checks the parts that lead to the records. Throws another StoreError if the file cannot be opened.
  explicit StoreFile(const std::string& path);
  ~StoreFile();

  /// LmdbSettings::node of the store; empty: it has none.
  std::string owner() const;
  /// True if nothing was ever committed.
  bool is_new() const;
  bool has_newer_format() const;
  /// The value of a MetaEntry; empty: there is none.
  std::string meta(const std::string& name) const;
  std::uint64_t used_bytes() const;

  /// Visits the strokes and gaps of a channel, by origin and number.
  void read(const Channel& channel, const VisitStroke& visit);
  /// Reads all deletions.
  bool is_deleted(const Channel& channel);

  /// The number of heads.
  std::uint64_t logs() const;
  /// Up to `max` heads, by channel and origin, that sort after these two. Either may be empty.
  std::vector<StoredHead> heads_after(const Channel& channel, const Origin& origin, std::size_t max);
  /// Visits the strokes and gaps of one log in order, while `visit` returns true. Unlike read(), it allows numbers to be missing.
  void read_records(const Channel& channel, const Origin& origin, const std::function<bool(const StrokePtr&)>& visit);
  /// Visits the removed strokes of one log in order, each with its Compact::removed_at.
  void read_history(const Channel& channel, const Origin& origin,
                    const std::function<void(const StrokePtr&, std::uint64_t)>& visit);

  /// Verifies the checksum, order and number of all records, and that each log is whole up to its head. Visits the strokes and gaps of
  /// all channels in turn, and returns the number of strokes in the history. `progress` gets 0 to 1.
  std::uint64_t check(const VisitStroke& visit, const std::function<void(double)>& progress);

 private:
  struct Parts;
  using VisitRecord = std::function<void(std::string_view key, std::string_view value)>;

  void walk(const std::string& table, std::string_view prefix, const VisitRecord& visit);
  /// Begins at the key `from`, and ends once `visit` has set `is_done`.
  void walk(const std::string& table, std::string_view prefix, std::string_view from, const bool& is_done,
            const VisitRecord& visit);
  bool read_log(std::string_view head_key, std::string_view head_value, const VisitStroke& visit);

  const std::unique_ptr<Parts> parts_;
};

}  // namespace inkmesh::store
