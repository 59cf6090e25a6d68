#include "store/lmdb/store_identity.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdint>
#include <cstring>

#include "inkmesh/effect.h"
#include "inkmesh/resync_reason.h"
#include "store/lmdb/store_upgrade.h"

namespace inkmesh::store {
namespace {

/// Version 2 added the write-ahead log. An older inkmesh would miss its strokes. Version 4 added removals and gaps, and 5 runs.
constexpr std::uint32_t kFormat = 5;
constexpr std::string_view kFormatKey = "format";

/// Identifies a file and tells it from its copies. The inode alone is not enough: a new file often gets the inode of
/// one that was just removed.
struct FileId {
  std::uint64_t inode = 0;
  std::uint64_t born_ns = 0;  ///< 0 where the file system does not record it
};

FileId file_id(int fd) {
  struct statx file {};
  if (statx(fd, "", AT_EMPTY_PATH, STATX_INO | STATX_BTIME, &file) != 0) {
    throw LmdbError(errno, "cannot read data.mdb");
  }
  FileId id{file.stx_ino, 0};
  if ((file.stx_mask & STATX_BTIME) == 0) return id;
  constexpr std::uint64_t second_ns = 1'000'000'000;
  id.born_ns = static_cast<std::uint64_t>(file.stx_btime.tv_sec) * second_ns + file.stx_btime.tv_nsec;
  return id;
}

std::string_view bytes_of_format() {
  return {reinterpret_cast<const char*>(&kFormat), sizeof kFormat};
}

/// 0 if the value is no format.
std::uint32_t format_in(std::string_view value) {
  std::uint32_t format = 0;
  if (value.size() == sizeof format) std::memcpy(&format, value.data(), sizeof format);
  return format;
}

}  // namespace

bool is_newer_format(const MetaRecords& meta) {
  const auto format = meta.find(kFormatKey);
  return format != meta.end() && format_in(format->second) > kFormat;
}

void note_format(MDB_txn* txn, MDB_dbi meta) {
  std::string_view value;
  if (!get(txn, meta, kFormatKey, value)) put(txn, meta, kFormatKey, bytes_of_format());
}

void StoreIdentity::check(MDB_txn* txn, MDB_dbi meta, int fd, bool is_new, bool has_room) {
  waiting_.clear();
  check_format(txn, meta, is_new);
  if (!node_.empty()) check_node(txn, meta);
  check_copy(txn, meta, fd);
  if (!has_room) return;
  for (const auto& [key, value] : waiting_)
    put(txn, meta, key, value);
  waiting_.clear();
}

void StoreIdentity::check_format(MDB_txn* txn, MDB_dbi meta, bool is_new) {
  std::string_view value;
  get(txn, meta, kFormatKey, value);
  const std::uint32_t found = format_in(value);
  if (found == 0 && !is_new) {
    throw StoreError("store folder " + folder_ + ": data.mdb has no format version: it is not an inkmesh store, " +
                     "or damaged. Keep the folder, and give this node a storage.path of its own.");
  }
  if (found > kFormat) {
    throw StoreError("store folder " + folder_ + " was written in format " + std::to_string(found) +
                     " by a newer inkmesh; this one knows formats up to " + std::to_string(kFormat) +
                     ". Start the newer inkmesh. Keep the folder: it may have the only copy of some strokes.");
  }
  if (found < kFormat) note(kFormatKey, bytes_of_format());
  if (found < kFormat && !is_new) note(kUpgradeKey, kUpgradeStart);
}

/// With another node's store this node would report histories as complete that it has never compared with its peers.
void StoreIdentity::check_node(MDB_txn* txn, MDB_dbi meta) {
  std::string_view value;
  if (!get(txn, meta, kNodeKey, value)) return note(kNodeKey, node_);
  const std::string owner(value.substr(0, kNodeIdBytesMax));
  if (owner == node_) return;
  if (owner == kBackupOwner && adopts_backup_) return note(kNodeKey, node_);
  if (owner == kBackupOwner) {
    throw StoreError("store folder " + folder_ +
                     " is a backup, which a node must not change. Move it away from storage.path, and run `inkmesh "
                     "restore` with it.");
  }
  throw StoreError(
      "store folder " + folder_ + " is the store of node " + owner + ", and this is node " + node_ +
      ". Give this node a storage.path of its own, or an empty folder: its peers refill it. Keep this folder for " +
      owner + ". If folders or disks were swapped, put them back instead.");
}

/// A copy (a backup that was put back) lacks the strokes that came later, acknowledged ones too. So the node must
/// resync.
void StoreIdentity::check_copy(MDB_txn* txn, MDB_dbi meta, int fd) {
  const FileId file = file_id(fd);
  FileId known = file;
  std::string_view value;
  const bool is_known = get(txn, meta, kFileKey, value);
  // Earlier releases stored the inode alone.
  const bool is_whole = is_known && value.size() == sizeof known;
  if (is_whole || (is_known && value.size() == sizeof known.inode)) std::memcpy(&known, value.data(), value.size());
  const bool is_copy = known.inode != file.inode || known.born_ns != file.born_ns;
  if (is_whole && !is_copy) return;
  note(kFileKey, {reinterpret_cast<const char*>(&file), sizeof file});
  if (!is_copy) return;
  note(std::string(kEntryPrefix) + kCompleteMark, name_of(ResyncReason::copied));
}

}  // namespace inkmesh::store
