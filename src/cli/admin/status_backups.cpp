#include "cli/admin/status_backups.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "cli/admin/duration.h"
#include "node/status/backup_record.h"

namespace inkmesh::cli {
namespace {

/// A node that was down has missed a run, so the newest result counts.
void judge_nightly_run(const std::vector<const NodeStatus*>& members, Verdict& verdict) {
  std::optional<std::uint64_t> age_s;
  std::string result;
  for (const NodeStatus* const status : members) {
    const JsonObject backup = status->object("backup");
    const auto own = backup.number("nightly_age_s");
    if (!own || (age_s && *age_s <= *own)) continue;
    age_s = own;
    result = backup.text("nightly");
  }
  if (result == node::meaning_of(NightlyResult::saved_locally).name) {
    verdict.notes.emplace_back(
        "The nightly backup stays on the disk of its own machine. To survive the loss of that machine, set "
        "RESTIC_REPOSITORY in backup.env to another site, or to a share that is mounted.");
  }
  const std::string_view failure = age_s ? node::nightly_failure(result) : "";
  if (failure.empty()) return;
  verdict.problems.push_back("The last nightly backup has failed, because " + std::string(failure) +
                             ". On the backup's machine, journalctl -u inkmesh-backup says what to do, and systemctl "
                             "start inkmesh-backup tries again.");
}

}  // namespace

void judge_backups(const std::vector<const NodeStatus*>& members, Verdict& verdict) {
  std::optional<std::uint64_t> age_s;
  std::uint64_t warn_after_s = 0;
  // A node that was down has missed a run, so only all nodes together know that there was none.
  bool have_all_answered = true;
  for (const NodeStatus* const status : members) {
    const JsonObject backup = status->object("backup");
    if (const auto own = backup.number("age_s")) age_s = std::min(*own, age_s.value_or(*own));
    warn_after_s = std::max(warn_after_s, backup.number("warn_after_s").value_or(0));
    have_all_answered = have_all_answered && status->objects("nodes").size() <= members.size();
  }
  if (warn_after_s != 0) judge_nightly_run(members, verdict);
  const std::string last = age_s ? "The last complete backup began " + rough_duration(*age_s) + " ago."
                                 : "No backup of this cluster has been complete.";
  if (have_all_answered && warn_after_s != 0 && (!age_s || *age_s > warn_after_s)) {
    verdict.problems.push_back(
        "Backups have stopped. " + last +
        " On the backup's machine, journalctl -u inkmesh-backup says why, and systemctl start inkmesh-backup tries "
        "again. If you no longer want regular backups, run inkmesh backup once with --warn-after never.");
  } else if (age_s) {
    verdict.notes.push_back(last);
  }
}

}  // namespace inkmesh::cli
