// The folder of a backup: whether it is one, who may use it now, and what to say when it fails.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>

#include "base/descriptor.h"
#include "cli/backup/manifest.h"
#include "cli/common/terminal.h"
#include "store/lmdb/lmdb_store.h"
#include "store/lmdb/store_file.h"

namespace inkmesh::cli {

/// The backup's disk has no room for a write.
struct BackupDiskFull : std::exception {};

/// The command that uses the folder does not end.
struct BackupHangs : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Throws BackupDiskFull or store::StoreError unless the write has succeeded.
void require_written(const store::WriteOutcome& outcome);

/// The first sentence of a message about the store in `folder`. The rest advises the operator of a node.
std::string without_remedy(const std::string& message, const std::string& folder);

class BackupFolder {
 public:
  enum class Use {
    read,    ///< changes nothing, and may share the folder with other readers
    update,  ///< creates the folder if it is missing
  };

  /// Waits while another command uses the folder. Throws UsageError if it cannot be a backup. With `wait_max_s`, it throws BackupHangs
  /// after that time, or once the other command has made no progress for a minute.
  BackupFolder(std::string path, Use use, Console& console, std::optional<std::uint64_t> wait_max_s = {});

  /// For Use::update: shows those who wait that this command works. Call it often.
  void note_progress();

  std::string data_path() const {
    return path_ + "/data.mdb";
  }

  // These throw store::FileDamaged, or UsageError if the file is another store or in a newer format.
  store::StoreFile& file();
  Manifest manifest();
  /// For Use::update, in place of file(). May also throw BackupDiskFull or another store::StoreError.
  std::unique_ptr<store::TableStore> open_store();

  /// The store's messages advise the operator of a node. This is the message for a backup.
  std::string explain(const store::StoreError& error) const;

 private:
  bool has_file() const;
  bool has_header() const;
  void prepare_update() const;
  void wait_for_writer(Console& console);
  void wait_for_lock(const Descriptor& file, int mode) const;

  const std::string path_;
  const std::optional<std::uint64_t> wait_max_s_;
  std::int64_t noted_progress_s_ = 0;
  Descriptor lock_;
  Descriptor data_lock_;  ///< for Use::read
  std::optional<store::StoreFile> file_;
};

}  // namespace inkmesh::cli
