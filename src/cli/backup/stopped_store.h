// Opens a backup, or the store of a node that does not run, so that its logs can be merged into a cluster.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/descriptor.h"
#include "cli/backup/backup_folder.h"
#include "cli/backup/folder_logs.h"
#include "cli/backup/loss_verdict.h"

namespace inkmesh::cli {

class StoppedStore final : public FolderHistory {
 public:
  /// Leaves the folder as it is. An intact backup is read where it is. A node's store needs its write-ahead log replayed, and a damaged
  /// file a repair, so these are first copied to $TMPDIR or /var/tmp. Throws UsageError or std::runtime_error with the remedy.
  StoppedStore(const std::string& folder, Console& console, const ShowProgress& show);
  /// Opens the store as its node would, and keeps that node from starting while the object exists. Throws as above.
  StoppedStore(const std::string& folder, const NodeId& node, const ShowProgress& show);

  std::uint64_t count() const override;
  std::vector<StoredHead> heads_after(const Channel& channel, const Origin& origin, std::size_t max) override;
  void read(const StoredHead& log, const std::function<bool(const StrokePtr&)>& visit) override;
  void read_history(const StoredHead& log, const std::function<void(const AgedStroke&)>& visit) override;

  /// ClusterId::value; 0: the folder does not say.
  std::uint64_t cluster() const {
    return cluster_;
  }
  /// Nothing unless the folder is a backup.
  const std::optional<Manifest>& manifest() const {
    return manifest_;
  }
  /// Only for a node's store.
  const StoreFacts& facts() const {
    return facts_;
  }
  /// Records could not be read, so even whole logs may be missing.
  bool is_damaged() const {
    return is_damaged_;
  }

 private:
  bool open_intact_backup(const ShowProgress& show);
  void prepare(const std::string& folder, const NodeId& node, const ShowProgress& show);

  Descriptor lock_;
  std::optional<BackupFolder> backup_;
  std::optional<store::StoreFile> file_;
  std::uint64_t cluster_ = 0;
  std::optional<Manifest> manifest_;
  StoreFacts facts_;
  bool is_damaged_ = false;
};

/// Throws std::runtime_error that names the file. `to` is created or replaced.
void copy_with_progress(const std::string& from, const std::string& to, const ShowProgress& show);

}  // namespace inkmesh::cli
