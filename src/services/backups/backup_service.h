// Keeps the node's record of the cluster's last backup, and passes it on to peers that have none.
#pragma once

#include "node/service.h"
#include "node/status/backup_record.h"
#include "services/backups/backup_reminders.h"

namespace inkmesh::node {

class BackupService : public Service {
 public:
  explicit BackupService(Host& host);

  /// Updates the record, and stores it.
  void note(const BackupNotice& notice);

  bool take_effect(Effect& effect) override;
  void run() override;
  void report(Snapshot& now) const override {
    now.backup = record_.of_cluster(now.core.cluster_id);
  }

 private:
  Host& host_;
  BackupRecord record_;
  BackupReminders reminders_;
  MonotonicMs next_reminders_ms_ = 0;
};

}  // namespace inkmesh::node
