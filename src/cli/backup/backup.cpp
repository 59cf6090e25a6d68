// inkmesh backup URL FOLDER: brings a backup up to date.
#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "cli/admin/duration.h"
#include "cli/backup/backup_copier.h"
#include "cli/backup/backup_folder.h"
#include "cli/backup/backup_notices.h"
#include "cli/backup/backup_upkeep.h"
#include "cli/backup/disk_loss.h"
#include "cli/common/commands.h"
#include "cli/common/own_cluster.h"
#include "cli/common/target.h"
#include "cli/common/usage_error.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

/// Nothing if the option is missing; 0 for `never`.
std::optional<std::uint64_t> read_warn_after(const std::string& text) {
  if (text.empty()) return std::nullopt;
  if (text == "never") return 0;
  if (const auto age_s = parse_duration(text)) return age_s;
  throw UsageError("--warn-after: expected never or " + kDurationExpected + ", found " + text);
}

std::string token_for_backup(const BackupArguments& arguments) {
  if (!arguments.folder.empty()) return token_for(arguments.url, arguments.token, arguments.config);
  return arguments.token.empty() ? own_admin_token(config::load_cluster(arguments.config)) : arguments.token;
}

/// The given URL, or the first address of the cluster file at which a backup is possible. A timer may fire while the nodes start.
FirstAnswer reach_cluster(const BackupArguments& arguments, const std::string& token, Console& console) {
  if (!arguments.folder.empty()) return {arguments.url, call_over_http(arguments.url, token, console)};
  const ClusterConfig cluster = config::load_cluster(arguments.config);
  const auto deadline = std::chrono::steady_clock::now() + scaled(std::chrono::seconds(60));
  for (;; std::this_thread::sleep_for(scaled(std::chrono::seconds(2)))) {
    FirstAnswer answer = call_first_of(urls_of(cluster), token, console);
    if (answer.call) return answer;
    if (answer.needs_token || std::chrono::steady_clock::now() >= deadline) {
      throw std::runtime_error("no address in " + arguments.config +
                               " allows a backup. If the cluster has another address, name its URL" + answer.failures);
    }
  }
}

void pause_backup() {
  std::this_thread::sleep_for(scaled(std::chrono::seconds(2)));
}

/// One run of the command.
class BackupCommand {
 public:
  explicit BackupCommand(const BackupArguments& arguments)
      : path_(arguments.folder.empty() ? arguments.url : arguments.folder),
        console_("backup", arguments.quiet),
        warn_after_s_(read_warn_after(arguments.warn_after)),
        counts_(arguments.counts),
        token_(token_for_backup(arguments)),
        address_(reach_cluster(arguments, token_, console_)) {}

  int run() {
    const BackupAnswer cluster = call_({});  // a wrong address or token creates no folder
    try {
      const int code = back_up(cluster);
      report(cluster);
      return code;
    } catch (const std::runtime_error& error) {
      // A new cluster would otherwise never learn that its backups fail. But a refused command must not end that warning.
      if (warn_after_s_ != 0U || dynamic_cast<const UsageError*>(&error) == nullptr) report(cluster);
      throw;
    }
  }

 private:
  void report(const BackupAnswer& cluster) {
    if (!counts_ || (!completed_from_ && !warn_after_s_)) return;
    const auto notice = [this] {
      BackupNotice now{{}, warn_after_s_};
      if (completed_from_) now.age_s = (monotonic_us() - *completed_from_) / 1'000'000;
      return now;
    };
    const std::vector<NodeId> untold = tell_nodes(call_, cluster, notice, console_);
    if (warn_after_s_ == 0U && !untold.empty())
      console_.warn(joined(untold) + " may still expect backups. Repeat the command when all nodes answer");
  }

  int back_up(const BackupAnswer& cluster) {
    BackupFolder folder(path_, BackupFolder::Use::update, console_);
    show_ = [&folder, show = progress_on(console_)](double done, const std::string& text) {
      folder.note_progress();
      show(done, text);
    };
    try {
      manifest_ = folder.manifest();
      require_same_cluster(cluster.cluster);
      return update(*folder.open_store(), cluster);
    } catch (const BackupDiskFull&) {
      throw failure("the disk of " + path_ + " is full. Free space, and run the command again. " + what_it_has());
    } catch (const store::StoreError& error) {
      throw failure(folder.explain(error));
    } catch (const UsageError&) {
      throw;
    } catch (const std::runtime_error& error) {
      throw failure(std::string(error.what()) + ". The next run continues. " + what_it_has());
    }
  }

  void require_same_cluster(std::uint64_t cluster) const {
    if (manifest_.cluster == 0 || manifest_.cluster == cluster) return;
    throw UsageError(
        path_ + " is the backup of another cluster, and was left as it is: its cluster id is " +
        cluster_text(manifest_.cluster) + ", and that of the nodes is " + cluster_text(cluster) +
        ". If the nodes have lost their disks, run `inkmesh restore` with this folder. A restored or new cluster "
        "needs a new folder: name another one, or move this one aside after the restore");
  }

  int update(store::TableStore& store, const BackupAnswer& cluster) {
    if (manifest_.cluster == 0) require_written(store.put_meta({BackupUpkeep::planned_for(cluster.keep)}));
    manifest_.cluster = cluster.cluster;
    manifest_.began_us = wall_us();
    const std::uint64_t began_monotonic_us = monotonic_us();
    require_written(store.put_meta({manifest_.entry()}));

    const CopyReport report = BackupCopier(call_, store, manifest_, show_).run(pause_backup);
    const std::uint64_t erased = BackupUpkeep(call_, report.cluster, store, wall_us(), show_).run();
    Manifest finished = manifest_;
    if (report.is_complete) {
      // Not asked earlier, because nodes notice a loss only at the end of their resync.
      if (finished.complete_us == 0 || finished.after_loss_us != 0) finished.after_loss_us = loss_before_backup();
      finished.complete_us = finished.began_us;
    }
    require_written(store.put_meta({finished.entry()}));
    manifest_ = finished;
    const bool is_purged = purge(store);
    if (report.is_complete) completed_from_ = began_monotonic_us;

    console_.clear();
    console_.say("copied " + counted(report.strokes, "stroke") + " (" + size_text(report.bytes) + ")" +
                 (erased == 0 ? "" : " and erased " + counted(erased, "deleted channel")) + ". " + path_ + " holds " +
                 size_text(store.usage().used_bytes));
    if (manifest_.after_loss_us > Manifest::kUnknownLoss) {
      console_.warn(
          "this backup was begun after disks were lost, so it lacks the strokes that only they had. Keep the older "
          "backups, and see `inkmesh status`");
    }
    const bool may_have_lost = warn_of_losses(report);
    if (manifest_.unreported_lost != 0 || !manifest_.reset.empty()) {
      manifest_.unreported_lost = 0;
      if (report.obstacles.empty()) manifest_.reset.clear();
      require_written(store.put_meta({manifest_.entry()}));
    }
    if (!report.is_complete) warn_incomplete(report);
    if (!report.is_complete || may_have_lost) return kCannotTell;
    console_.say(what_it_has());
    return is_purged ? kOk : kHasProblems;
  }

  /// For Manifest::after_loss_us. Without an answer the backup is as good, and the next run asks again.
  TimeUs loss_before_backup() {
    constexpr unsigned tries_max = 3;
    for (unsigned tries = 1;; ++tries, pause_backup()) {
      if (const std::optional<TimeUs> loss_us = disk_loss_before_backup(call_)) return *loss_us;
      if (tries < tries_max) continue;
      console_.say(
          "the nodes have not reported whether they have lost disks. Until they tell a later run, restoring this "
          "backup does not end a warning about lost disks");
      return std::max(manifest_.after_loss_us, Manifest::kUnknownLoss);
    }
  }

  /// Removes the bytes of deleted strokes from the file. False: they stay.
  bool purge(store::TableStore& store) {
    if (store.usage().deleted_since_us == 0) return true;
    // This run reads the whole file anyway, and must not pass on its damage silently.
    store::StoreFile(path_ + "/data.mdb")
        .check([](const StrokePtr&) {}, [this](double done) { show_(done, "checking the file"); });
    const std::string failed = store.rewrite([this](const store::RewriteProgress& progress) {
      show_(static_cast<double>(progress.records) / static_cast<double>(progress.records_total + 1),
            "removing deleted data from the file");
      return true;
    });
    if (!failed.empty()) {
      console_.warn("deleted data can no longer be restored, but its bytes stay in the file until a later run: " +
                    without_remedy(failed, path_) + ". That run needs " + size_text(store.usage().used_bytes / 2 * 3) +
                    " of free space");
    }
    return failed.empty();
  }

  /// True if the cluster may have lost acknowledged strokes before this run could copy them.
  bool warn_of_losses(const CopyReport& report) {
    const std::uint64_t lost = manifest_.unreported_lost;
    if (!manifest_.reset.empty()) {
      console_.warn(
          "the store of " + joined({manifest_.reset.begin(), manifest_.reset.end()}) +
          " was replaced, restored or repaired since the last run, or a node was given up. If the cluster has lost "
          "strokes, the backup still has those that it had");
    }
    if (lost != 0) {
      console_.warn("the cluster has LOST " + counted(lost, "stroke") +
                    " to damaged disks before this backup could copy them. `inkmesh status` names the drawings");
    }
    // A store that was reset cannot vouch for a node that is away: the two may have had the only copies.
    std::set<NodeId> unread = manifest_.reset;
    for (const auto& [node, obstacle] : report.obstacles)
      unread.insert(node);
    const bool is_quorum_reset = !manifest_.reset.empty() && unread.size() >= report.cluster.ack;
    if (is_quorum_reset) {
      console_.warn("STROKES MAY BE MISSING that were drawn since the last run, if only " +
                    joined({unread.begin(), unread.end()}) + " had them. " +
                    (report.obstacles.empty() ? "The next run will not report this again"
                                              : "Run the command again when all nodes answer"));
    }
    return is_quorum_reset || lost != 0;
  }

  void warn_incomplete(const CopyReport& report) {
    std::string text = "STROKES MAY BE MISSING, because too few nodes could be read. " + what_it_has() +
                       ". Run the command again when `inkmesh status` shows no problem";
    for (const auto& [node, obstacle] : report.obstacles)
      text.append("\n  ").append(node).append(" ").append(obstacle);
    console_.warn(text);
  }

  std::string what_it_has() const {
    if (manifest_.complete_us == 0) return "The backup has not been complete yet";
    return "The backup has " + manifest_.coverage();
  }

  std::runtime_error failure(const std::string& text) {
    console_.clear();
    return std::runtime_error(text);
  }

  const std::string path_;
  Console console_;
  const std::optional<std::uint64_t> warn_after_s_;
  const bool counts_;
  const std::string token_;
  const FirstAnswer address_;
  const CallCluster& call_ = address_.call;
  Manifest manifest_;
  ShowProgress show_;                            ///< during back_up()
  std::optional<std::uint64_t> completed_from_;  ///< monotonic_us() at the start of this run, once it is complete
};

}  // namespace

int run_backup(const BackupArguments& arguments) {
  if (!arguments.max_age.empty() && !arguments.check && !arguments.check_generation)
    throw UsageError("--max-age requires --check or --check-generation");
  if (arguments.nightly) return run_nightly_backup();
  if (arguments.check_generation) return run_generation_check(arguments);
  const bool has_only_folder = arguments.folder.empty() && arguments.url.find("://") == std::string::npos &&
                               !config::parse_address(arguments.url);
  const bool is_usable = arguments.check ? arguments.folder.empty() : has_only_folder || !arguments.folder.empty();
  if (arguments.url.empty() || !is_usable) {
    throw UsageError(
        "expected `inkmesh backup [URL] FOLDER`, `inkmesh backup --config FILE FOLDER` or `inkmesh backup --check "
        "FOLDER`");
  }
  if (arguments.check) return run_backup_check(arguments);
  if (is_cluster_folder(has_only_folder ? arguments.url : arguments.folder))
    throw UsageError("FOLDER: expected the folder for the backup, found the folder of inkmesh init");
  if (!arguments.config.empty()) return BackupCommand(arguments).run();
  BackupArguments placed = arguments;
  if (has_only_folder) std::swap(placed.url, placed.folder);
  return BackupCommand(with_target(placed, kListsNames)).run();
}

}  // namespace inkmesh::cli
