#include "cli/backup/loss_verdict.h"

#include <algorithm>
#include <optional>
#include <set>

#include "base/printable.h"
#include "base/text.h"

namespace inkmesh::cli {
namespace {

constexpr TimeUs kOneSecondUs = 1'000'000;
/// A node dates a backup by the arrival of its notice, which the command may have repeated for a minute. Clocks differ, too.
constexpr TimeUs kSameBackupUs = 120 * kOneSecondUs;
constexpr const char* kRestoreBackup = "Restore a backup from before the loss";

std::string why_outdated(TimeUs folder_us, const LossFacts& loss) {
  if (loss.last_backup_us <= folder_us + kSameBackupUs) return {};
  return "the last backup before the loss began at " + backup_time_text(loss.last_backup_us) +
         ", and this folder is older. Restore that backup too";
}

}  // namespace

LossFacts loss_facts(TimeUs since_us, std::uint64_t ack, const NodeStatuses& statuses, TimeUs asked_us,
                     TimeUs answered_us) {
  std::set<NodeId> lost;
  TimeUs last_backup_us = 0;
  for (const NodeStatus& status : statuses) {
    for (const std::string& node : status.object("disk_loss").texts("nodes"))
      lost.insert(printable(node));
    for (const char* const name : {"age_s", "before_loss_age_s"}) {
      const std::optional<std::uint64_t> age_s = status.object("backup").number(name);
      const TimeUs age_us = std::min(age_s.value_or(0), asked_us / kOneSecondUs) * kOneSecondUs;
      // A backup from after the loss says nothing, because it may have gone into a new folder.
      if (age_s && answered_us + kOneSecondUs < since_us + age_us)
        last_backup_us = std::max(last_backup_us, asked_us - age_us);
    }
  }
  return {{lost.begin(), lost.end()}, ack, last_backup_us};
}

std::string why_loss_remains(const Manifest& backup, const LossFacts& loss) {
  if (backup.after_loss_us == 0) return why_outdated(backup.complete_us, loss);
  if (backup.after_loss_us == Manifest::kUnknownLoss)
    return std::string("the nodes never told this backup whether their disks were lost before it. ") + kRestoreBackup;
  return "no run of this backup was complete before the disks were lost. Restore a generation from before the loss";
}

std::string why_loss_remains(const StoreFacts& store, std::uint64_t strokes, const LossFacts& loss) {
  if (loss.nodes.empty()) return std::string("no node's status says whose disks were lost. ") + kRestoreBackup;
  std::vector<NodeId> others = loss.nodes;
  others.erase(std::remove(others.begin(), others.end(), store.node), others.end());
  if (others.size() == loss.nodes.size()) {
    return "this is a store of " + printable(store.node) + ", and the lost strokes were on " + some_of(loss.nodes) +
           ". " + kRestoreBackup + ", or their old stores";
  }
  if (!store.was_whole)
    return std::string("this store is from after a loss, or had not finished its resync. ") + kRestoreBackup;
  if (others.size() >= loss.ack) {
    return "other strokes may have been only on " + some_of(others) + ". " + kRestoreBackup + ", or their old stores";
  }
  // Nothing else tells the lost disk from an early copy, such as the snapshot to which it was rolled back.
  if (strokes == 0)
    return std::string("this store has no stroke that the cluster lacks, and may be an early copy. ") + kRestoreBackup;
  return why_outdated(store.last_backup_us, loss);
}

}  // namespace inkmesh::cli
