// inkmesh restore FOLDER URL: merges a backup, or a stopped node's store, into a running cluster.
#include <algorithm>
#include <functional>
#include <iostream>
#include <set>
#include <stdexcept>
#include <string>
#include <vector>

#include "base/text.h"
#include "cli/backup/disk_loss.h"
#include "cli/backup/merge_command.h"
#include "cli/backup/stopped_store.h"
#include "cli/common/commands.h"
#include "cli/common/own_cluster.h"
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
    if (names.size() < MergeReport::kNamesMax && (is_deleted || !folder.heads_of(channel).empty()))
      names.emplace(drawing_of(channel));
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
void confirm_foreign(const RestoreArguments& arguments, const Overlap& overlap) {
  std::cout << arguments.folder
            << " comes from another cluster. That is expected if this cluster has lost all its disks.\n"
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
    console.warn("SOME STROKES WERE NOT RESTORED in " + some_drawings(report.forked) +
                 ", because the cluster has other strokes under the same numbers. A running machine was cloned or "
                 "rolled back: see 'A fork' in docs/operating/monitoring.md. Keep " +
                 path);
  }
  if (!report.unfilled.empty()) {
    console.warn("STROKES MAY BE MISSING in " + some_drawings(report.unfilled) +
                 ", where the cluster has lost more strokes to damage than it can take back. Copy each from this "
                 "folder: see 'Restore one drawing or document' in docs/operating/backups.md");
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
  if (!report.forked.empty() || !report.unfilled.empty()) return kCannotTell;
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

/// A successful `restore` ends the warning about lost disks, but only about a loss that the nodes had noticed before it began.
int restore_and_resolve(const CallCluster& call, const StoppedStore& folder, const std::function<int()>& restore,
                        Console& console) {
  // Nodes that are still starting do not answer. Their loss then counts as one that they notice during the restore.
  for (TimeUs loss_us = unresolved_disk_loss(call).value_or(0);;) {
    if (const int code = restore(); code != kOk) return code;
    if (loss_us != 0 && folder.manifest() && folder.manifest()->after_loss_us == loss_us) {
      console.warn(
          "STROKES MAY STILL BE MISSING, because no run of this backup was complete before the disks were lost. "
          "Restore a generation from before the loss");
      return kCannotTell;
    }
    const TimeUs left_us = resolve_disk_loss(call, loss_us);
    if (left_us == 0) {
      if (loss_us != 0)
        console.say(
            "the warning about lost disks has ended. Strokes drawn between the last backup before the loss and the "
            "loss may stay missing");
      return kOk;
    }
    console.say("the nodes have noticed lost disks meanwhile, so the folder is compared again");
    loss_us = left_us;
  }
}

}  // namespace

int run_restore_into_cluster(const RestoreArguments& arguments) {
  Console console("restore");
  const CallCluster call =
      call_over_http(arguments.url, token_for(arguments.url, arguments.token, arguments.config), console);
  const std::uint64_t cluster = call({}).cluster;  // a wrong address or token fails before the folder is checked
  const ShowProgress show = interruptible_progress(console);
  StoppedStore folder(arguments.folder, console, show);
  const bool is_foreign = folder.cluster() != cluster;
  if (is_foreign) {
    const Overlap overlap = find_overlap(call, folder, show);
    console.clear();
    if (!overlap.is_empty) confirm_foreign(arguments, overlap);
  }
  const auto restore = [&] {
    return report_outcome(arguments.folder, folder, merge_folder(call, folder, console, show), console);
  };
  // Another cluster's folder cannot have what this cluster has lost.
  const int code = is_foreign ? restore() : restore_and_resolve(call, folder, restore, console);
  if (is_foreign && folder.manifest())
    console.say("this cluster has another id than the backup, so its next backup needs a new folder");
  return code;
}

}  // namespace inkmesh::cli
