// inkmesh backup --nightly updates the backup, saves it as a generation, and expires old ones. --check-generation reads the newest one back.
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "cli/backup/backup_folder.h"
#include "cli/backup/backup_notices.h"
#include "cli/backup/generations.h"
#include "cli/backup/nightly_settings.h"
#include "cli/common/cluster_folder.h"
#include "cli/common/commands.h"
#include "cli/common/own_cluster.h"
#include "cli/common/private_file.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

/// One missed night is a problem by the afternoon.
constexpr std::uint64_t kNightlyWarnAfterS = 129'600;

/// The environment has the last word, as under systemd, which has put the file's variables there.
NightlySettings load_nightly_settings(const std::string& file = kBackupSettingsFile) {
  Environment variables = own_environment();
  if (::access(file.c_str(), R_OK) == 0) variables.merge(parse_environment_file(text_of_file(read_bytes(file), file)));
  // For this process too, because of SSL_CERT_FILE and the variables for proxies.
  for (const auto& [name, value] : variables)
    ::setenv(name.c_str(), value.c_str(), 0);
  return NightlySettings(std::move(variables));
}

/// A copy of the cluster's folder is enough to read the generations.
NightlySettings settings_for_reading() {
  const std::optional<OwnCluster> own = find_own_cluster();
  if (!own || !own->is_folder || own->config.backup_node.empty()) return load_nightly_settings();
  NightlySettings settings = load_nightly_settings(own->source + "/" + kBackupSettings);
  if (settings.uses_default_password()) settings.restic["RESTIC_PASSWORD_FILE"] = own->source + "/" + kBackupPassword;
  return settings;
}

class NightlyRun {
 public:
  int run() {
    ::umask(S_IRWXG | S_IRWXO);
    if (attempt([this] { prepare(); }, kUsage) && attempt([this] { inherit(); })) {
      const bool is_updated = attempt([this] { update(); });
      // Generations expire also while backups fail.
      if (attempt([this] { generations_.open(); })) {
        if (is_updated) attempt([this] { save(); });
        attempt([this] { generations_.expire(); });
      }
    }
    report();
    return code_;
  }

 private:
  /// False: the step has failed. The nodes learn of the first failure.
  bool attempt(const std::function<void()>& step, int code = kFailed) {
    NightlyResult result = NightlyResult::not_saved;
    try {
      step();
      return true;
    } catch (const std::runtime_error& error) {
      if (const auto* const known = dynamic_cast<const NightlyFailure*>(&error)) result = known->result;
      console_.warn(error.what());
    }
    failure_ = failure_.value_or(result);
    if (code_ != kUsage) code_ = code;
    return false;
  }

  void prepare() const {
    if (!settings_.mistake.empty()) throw NightlyFailure(NightlyResult::wrong_settings, settings_.mistake);
    await_mount(settings_.folder);
    // A missing parent often means that the backup's disk is not mounted.
    try {
      make_private_folder(settings_.folder);
    } catch (const std::runtime_error& error) {
      throw NightlyFailure(NightlyResult::not_mounted, error.what());
    }
  }

  /// A new machine continues from the newest generation. Otherwise it could replace that with the empty cluster that follows a total loss.
  void inherit() {
    if (std::filesystem::exists(settings_.latest()) || !generations_.are_inherited()) return;
    const TemporaryFolder target(settings_.folder);
    try {
      std::filesystem::rename(generations_.unpack_newest(target.path()), settings_.latest());
    } catch (const NightlyFailure& failure) {
      throw NightlyFailure(failure.result, std::string(failure.what()) +
                                               "\nTo continue without the newest generation, run: mkdir -m 700 " +
                                               settings_.latest());
    }
  }

  /// Returns the exit code. A step that hangs must not keep the later ones from running.
  int limited(const BackupArguments& arguments) {
    const auto work = [&] {
      try {
        return run_backup(arguments);
      } catch (const std::exception& error) {
        console_.warn(error.what());
        const bool is_mistake = dynamic_cast<const UsageError*>(&error) != nullptr ||
                                dynamic_cast<const config::ConfigError*>(&error) != nullptr;
        return is_mistake ? kUsage : kFailed;
      }
    };
    const Outcome outcome = run_forked(work, settings_.time_limit);
    if (outcome.is_late) console_.warn("inkmesh backup has not ended within TIME_LIMIT");
    return outcome.code;
  }

  /// The check comes first, because a damaged backup must not become the newest generation.
  void update() {
    const std::string latest = settings_.latest();
    std::error_code is_missing;
    if (std::filesystem::file_size(latest + "/data.mdb", is_missing) != 0 && !is_missing) {
      BackupArguments check;
      check.url = latest;
      check.check = check.quiet = true;
      const int code = limited(check);
      if (code == kHasProblems) console_.warn("move " + latest + " aside, and the next run starts a new backup");
      if (code != kOk && code != kCannotTell) refuse_generation();
    }
    BackupArguments copy;
    copy.url = settings_.url.empty() ? latest : settings_.url;
    copy.folder = settings_.url.empty() ? "" : latest;
    copy.config = settings_.config;
    copy.token = settings_.token;
    copy.counts = false;
    began_us_ = monotonic_us();
    code_ = limited(copy);
    if (code_ != kOk && code_ != kHasProblems && code_ != kCannotTell) refuse_generation();
  }

  [[noreturn]] static void refuse_generation() {
    throw NightlyFailure(NightlyResult::not_copied, "the backup has failed, so no generation is saved");
  }

  void save() {
    BackupFolder unchanged(settings_.latest(), BackupFolder::Use::read, console_);
    const Manifest manifest = unchanged.manifest();
    generations_.save();
    is_complete_and_saved_ = manifest.complete_us != 0 && manifest.complete_us == manifest.began_us;
    console_.say("saved a generation");
  }

  void report() {
    try {
      const ClusterConfig config = config::load_cluster(settings_.config);
      const FirstAnswer address =
          call_first_of(settings_.url.empty() ? urls_of(config) : std::vector{settings_.url},
                        settings_.token.empty() ? own_admin_token(config) : settings_.token, console_);
      if (!address.call) throw std::runtime_error("no node answers");
      const BackupAnswer cluster = address.call({});
      const auto notice = [this, result = failure_ ? *failure_ : generations_.success()] {
        BackupNotice now{{}, kNightlyWarnAfterS, result};
        if (is_complete_and_saved_) now.age_s = (monotonic_us() - began_us_) / 1'000'000;
        return now;
      };
      tell_nodes(address.call, cluster, notice, console_);
    } catch (const std::runtime_error& error) {
      console_.warn(std::string("`inkmesh status` will not know of this run: ") + error.what());
    }
  }

  const NightlySettings settings_ = load_nightly_settings();
  Console console_{"backup"};
  Generations generations_{settings_, console_};
  int code_ = kOk;
  std::optional<NightlyResult> failure_;
  std::uint64_t began_us_ = 0;  ///< monotonic_us() when the copying began
  bool is_complete_and_saved_ = false;
};

}  // namespace

int run_nightly_backup() {
  return NightlyRun().run();
}

int run_generation_check(const BackupArguments& arguments) {
  const NightlySettings settings = settings_for_reading();
  const std::filesystem::path kept = arguments.url;
  if (!kept.empty() && std::filesystem::exists(kept))
    throw UsageError(kept.string() + " exists already. Name a new folder for the generation");
  const char* const temporary = std::getenv("TMPDIR");
  const TemporaryFolder target(!kept.empty() ? std::filesystem::absolute(kept / "..").lexically_normal().string()
                               : temporary != nullptr ? temporary
                                                      : "/var/tmp");
  Console console("backup", arguments.quiet);
  BackupArguments check = arguments;
  try {
    check.url = Generations(settings, console).unpack_newest(target.path());
  } catch (const NightlyFailure& failure) {
    console.warn(std::string("THE NEWEST GENERATION CANNOT BE READ: ") + failure.what());
    return kHasProblems;
  }
  if (!kept.empty()) {
    std::filesystem::rename(check.url, kept);
    check.url = kept;
  }
  return run_backup_check(check);
}

}  // namespace inkmesh::cli
