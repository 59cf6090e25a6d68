// Passes a node's BackupRecord on to peers that have none. Only a running backup tells nodes of itself, so without this a cluster whose
// backups have stopped would forget that once all its nodes or disks are replaced.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "inkmesh/core_status.h"
#include "inkmesh/event.h"
#include "node/status/backup_record.h"

namespace inkmesh::node {

class BackupReminders {
 public:
  /// The messages for peers that are up, and whose process was not reminded in the last minute. Empty if backups are not watched.
  std::vector<RelayToPeer> due(const BackupRecord& own, const CoreStatus& core, const Now& now);

  /// A reminder has no number, and gets no answer.
  static bool is_reminder(const SurveyQuestion& asked) {
    return asked.request == 0;
  }
  /// The notice with which the node must update `own`. Nothing: the question is no reminder, or the node has a record of its own.
  static std::optional<BackupNotice> notice_in(const Question& question, const BackupRecord& own);

 private:
  struct Reminded {
    Epoch epoch;
    MonotonicMs again_ms = 0;
  };

  std::map<NodeId, Reminded> reminded_;  ///< of the peers that are up
};

}  // namespace inkmesh::node
