// inkmesh restore FOLDER URL: merges a backup, or a stopped node's store, into a running cluster.
#include <algorithm>
#include <iostream>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/text.h"
#include "cli/backup/disk_loss.h"
#include "cli/backup/loss_verdict.h"
#include "cli/backup/merge_command.h"
#include "cli/backup/stopped_store.h"
#include "cli/common/commands.h"
#include "cli/common/target.h"
#include "model/deleted_channels.h"
#include "model/revocation_stroke.h"

namespace inkmesh::cli {
namespace {

/// What a merge would do to the drawings that the cluster has.
struct Overlap {
  bool is_empty = true;  ///< all nodes have answered, and none has a drawing
  std::set<Channel> deleted;
  std::set<Channel> joined;
  std::size_t revocations = 0;
};

Overlap find_overlap(const CallCluster& call, FolderLogs& folder, const ShowProgress& show) {
  Overlap overlap;
  std::vector<std::uint64_t> deleted_hashes;
  for (const StoredHead& head : folder.heads_of(kDeletionsChannel)) {
    folder.read(head, [&](const StrokePtr& stroke) {
      if (const auto name = core::DeletedChannels::name_in(*stroke)) {
        deleted_hashes.push_back(core::DeletedChannels::hash_in(*name));
      } else if (core::revocation_in(stroke->data)) {
        ++overlap.revocations;
      }
      return true;
    });
  }
  std::sort(deleted_hashes.begin(), deleted_hashes.end());
  const auto compare = [&](const Channel& channel) {
    overlap.is_empty = false;
    if (channel == kDeletionsChannel) return;
    const bool is_deleted = std::binary_search(deleted_hashes.begin(), deleted_hashes.end(), channel_hash(channel));
    std::set<Channel>& names = is_deleted ? overlap.deleted : overlap.joined;
    if (is_deleted || !folder.heads_of(channel).empty()) names.emplace(drawing_of(channel));
  };
  for (const BackupAnswer::Node& node : call({}).nodes) {
    // The scan lacks the newest drawings, which follow in the feed.
    for (CopyPosition at;;) {
      show(-1, "reading the drawings of " + node.id);
      const auto answer = ask_node<CopyPage>(call, node.id, CopiesWanted{at});
      overlap.is_empty = overlap.is_empty && answer;
      if (!answer) break;
      for (const StoredCopy& copy : answer->page.entries)
        compare(copy.channel);
      at = answer->page.reached;
      if (answer->page.more) continue;
      overlap.is_empty = overlap.is_empty && answer->is_whole;
      break;
    }
  }
  return overlap;
}

/// Another cluster's folder is the usual case after all disks were lost. Otherwise it may be a mistake that deletes drawings.
void confirm_foreign(const RestoreArguments& arguments, const StoppedStore& folder, const Overlap& overlap) {
  std::cout << arguments.folder
            << (folder.is_damaged() && folder.cluster() == 0
                    ? " is damaged, and no longer says which cluster it comes from.\n"
                    : " comes from another cluster. That is expected if this cluster has lost all its disks.\n")
            << "Restoring it cannot be undone. It would:\n"
            << "- add its drawings and documents to those of this cluster\n";
  if (!overlap.joined.empty())
    std::cout << "- apply its strokes and removals to these existing ones: " << some_drawings(overlap.joined) << '\n';
  if (!overlap.deleted.empty())
    std::cout << "- DELETE these, because the other cluster has deleted their names: " << some_drawings(overlap.deleted)
              << '\n';
  if (overlap.revocations != 0)
    std::cout << "- apply its " << counted(overlap.revocations, "revocation") << " of tokens\n";
  std::cout << std::flush;
  if (arguments.yes) return;
  require_terminal();
  if (!agreed("Restore it?")) throw std::runtime_error("nothing was restored");
}

/// Returns the exit code.
int report_outcome(const std::string& path, const StoppedStore& folder, const MergeReport& report, Console& console) {
  if (!report.forked.empty()) {
    console.warn(
        "SOME STROKES WERE NOT RESTORED in " + some_drawings(report.forked) +
        ", because the cluster has other strokes under the same numbers, or a running node has yet to use those "
        "numbers. A running machine was cloned or rolled back: see 'A fork' in docs/operating/monitoring.md. Keep " +
        path);
  }
  if (folder.is_damaged() || !report.damaged.empty()) {
    console.warn("STROKES MAY BE MISSING" + (report.damaged.empty() ? "" : " in " + some_drawings(report.damaged)) +
                 ", because " + path +
                 " is damaged. The cluster has all that is intact. Restore another generation too: "
                 "it fills the holes");
    return kCannotTell;
  }
  if (folder.manifest() && folder.manifest()->complete_us == 0) {
    console.warn("STROKES MAY BE MISSING, because no run of this backup was complete. The cluster has all that it has");
    return kCannotTell;
  }
  if (!report.forked.empty()) return kCannotTell;
  if (folder.manifest() && folder.count() == 0) {
    console.warn("NOTHING WAS RESTORED, because " + path +
                 " has no drawings. If it was made after a loss, restore a generation from before the loss");
    return kCannotTell;
  }
  console.say("the cluster has " +
              (folder.manifest() ? folder.manifest()->coverage() : "everything that " + path + " has") +
              ", except what was removed or deleted since. To undo a delete, see 'Restore one drawing or document' in "
              "docs/operating/backups.md");
  return kOk;
}

/// One run of the command.
class RestoreCommand {
 public:
  explicit RestoreCommand(const RestoreArguments& arguments)
      : arguments_(arguments),
        token_(token_for(arguments.url, arguments.token, arguments.config)),
        call_(call_over_http(arguments.url, token_, console_)),
        cluster_(call_({})),  // a wrong address or token fails before the folder is checked
        show_(interruptible_progress(console_)),
        folder_(arguments.folder, console_, show_) {}

  int run() {
    return folder_.cluster() == cluster_.cluster ? restore_and_resolve() : restore_foreign();
  }

 private:
  /// Returns the exit code.
  int restore() {
    const MergeReport report = merge_folder(call_, folder_, console_, show_);
    strokes_ += report.strokes;
    // The drawings are whole without their history, so the exit code does not depend on it.
    if (const std::string obstacle = merge_history(call_, folder_, report, console_, show_); !obstacle.empty()) {
      console_.warn("THE HISTORY OF ERASED STROKES WAS NOT RESTORED COMPLETELY, because " + obstacle +
                    ". Keep the folder, and run the command again when that has changed");
    }
    return report_outcome(arguments_.folder, folder_, report, console_);
  }

  int restore_foreign() {
    const Overlap overlap = find_overlap(call_, folder_, show_);
    console_.clear();
    if (!overlap.is_empty) confirm_foreign(arguments_, folder_, overlap);
    const int code = restore();
    if (!ask_loss(0).nodes.empty())
      console_.warn("the warning about lost disks stays, because another cluster's folder cannot have those strokes");
    if (folder_.manifest() && folder_.manifest()->complete_us != 0) {
      console_.say("what was drawn in the old cluster after " + backup_time_text(folder_.manifest()->complete_us) +
                   " may be missing");
    }
    if (folder_.manifest())
      console_.say("this cluster has another id than the backup, so its next backup needs a new folder");
    return code;
  }

  /// A restore can end the warning about lost disks only for a loss that the nodes had noticed before it began.
  int restore_and_resolve() {
    // Nodes that are still starting do not answer. Their loss then counts as one that they notice during the restore.
    for (TimeUs loss_us = unresolved_disk_loss(call_).value_or(0);;) {
      if (const int code = restore(); code != kOk) return code;
      if (const std::string why = loss_us == 0 ? "" : why_warning_stays(loss_us); !why.empty()) {
        console_.warn("STROKES MAY STILL BE MISSING, because " + why +
                      ". If nothing is left to restore, end the warning about lost disks with: inkmesh give-up " +
                      without_secrets(arguments_.url) + " --disk-loss");
        return kCannotTell;
      }
      const TimeUs left_us = resolve_disk_loss(call_, loss_us);
      if (left_us == 0) {
        if (loss_us != 0) say_what_may_stay_missing(loss_us);
        return kOk;
      }
      console_.say("the nodes have noticed lost disks meanwhile, so the folder is compared again");
      loss_us = left_us;
    }
  }

  LossFacts ask_loss(TimeUs loss_us) const {
    const TimeUs asked_us = wall_us();
    const NodeStatuses statuses = ask_statuses(arguments_.url, token_);
    return loss_facts(loss_us, cluster_.ack, statuses, asked_us, wall_us());
  }

  std::string why_warning_stays(TimeUs loss_us) const {
    const LossFacts loss = ask_loss(loss_us);
    return folder_.manifest() ? why_loss_remains(*folder_.manifest(), loss)
                              : why_loss_remains(folder_.facts(), strokes_, loss);
  }

  void say_what_may_stay_missing(TimeUs loss_us) {
    console_.say("the warning about lost disks has ended. Strokes drawn between " +
                 (folder_.manifest()
                      ? "the last backup before the loss, at " + backup_time_text(folder_.manifest()->complete_us) + ","
                      : "this store's last write") +
                 " and the loss may stay missing. The nodes noticed the loss at " + backup_time_text(loss_us));
  }

  const RestoreArguments& arguments_;
  Console console_{"restore"};
  const std::string token_;
  const CallCluster call_;
  const BackupAnswer cluster_;
  const ShowProgress show_;
  StoppedStore folder_;
  std::uint64_t strokes_ = 0;  ///< that the cluster has taken
};

}  // namespace

int run_restore_into_cluster(const RestoreArguments& arguments) {
  return RestoreCommand(arguments).run();
}

}  // namespace inkmesh::cli
