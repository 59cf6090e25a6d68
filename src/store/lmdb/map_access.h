// Crashes in LMDB. It reads data.mdb and writes lock.mdb through memory maps, and it trusts the pages of data.mdb. So a damaged
// page, a disk that cannot be read and a full one can end the process. The log then gets the reason. A damaged store is
// marked, and the next start repairs it (file_repair.h).
#pragma once

#include <string>

namespace inkmesh::store {

/// Ends the messages about a damaged data.mdb.
inline constexpr const char* kRemedy =
    "Keep the folder. The next start of the node repairs the store, with what is intact in it and with copies from "
    "other nodes, or says what to do if too little is intact.";

/// Ends the messages about lock.mdb, which each start writes again.
inline constexpr const char* kReaderTableRemedy =
    "The store is intact, and nothing is lost. Make sure that the disk has free space, and start the node again.";

/// While a MapAccess exists, a crash of its thread becomes a call of end_on_damage() or end_on_reader_table().
class MapAccess {
 public:
  /// `folder` must outlive the object.
  explicit MapAccess(const std::string& folder);
  ~MapAccess();
  MapAccess(const MapAccess&) = delete;
  MapAccess& operator=(const MapAccess&) = delete;

 private:
  const char* outer_;
};

/// Logs the problem, marks the store and exits with code 70. Safe in a signal handler.
[[noreturn]] void end_on_damage(const char* problem);
/// Logs a problem of lock.mdb and exits with code 70. Safe in a signal handler.
[[noreturn]] void end_on_reader_table(const char* folder, const char* problem);

// The mark is an empty file in the folder.

/// Marks the store of the present MapAccess, or of a folder. Without a MapAccess the first does nothing.
void mark_damaged();
void mark_damaged(const char* folder);
bool is_marked_damaged(const std::string& folder);
void clear_damaged_mark(const std::string& folder);

}  // namespace inkmesh::store
