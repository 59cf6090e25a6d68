#include "cli/backup/generations.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <thread>
#include <utility>

#include "access/encoding.h"
#include "access/openssl.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "cli/common/json_slice.h"
#include "cli/common/mounts.h"
#include "cli/common/private_file.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

constexpr const char* kGenerationTag = "inkmesh";
constexpr std::size_t kRepositoryIdDigits = 64;

/// restic has exit codes for these two from 0.17 on.
bool is_wrong_password(const Outcome& outcome) {
  return outcome.code == 12 || outcome.errors.find("wrong password") != std::string::npos ||
         outcome.errors.find("Resolving password failed") != std::string::npos;
}
bool is_missing_repository(const Outcome& outcome) {
  return outcome.code == 10 || outcome.errors.find("Is there a repository at") != std::string::npos;
}

std::string repository_id_in(const Outcome& config) {
  const auto members = config.code == 0 ? slice_object(config.output) : std::nullopt;
  return members ? members->text("id") : "";
}

std::string variable_in(const Environment& variables, const char* name) {
  const auto found = variables.find(name);
  return found == variables.end() ? "" : found->second;
}

std::string text_or_nothing(const std::string& path) {
  return std::filesystem::exists(path) ? access::read_file(path) : "";
}

}  // namespace

void await_mount(const std::string& path) {
  // The run after a boot may come before a share.
  const auto deadline = std::chrono::steady_clock::now() + scaled(std::chrono::minutes(1));
  for (;; std::this_thread::sleep_for(std::chrono::seconds(1))) {
    const std::string problem = mount_problem(path);
    if (problem.empty()) return;
    if (std::chrono::steady_clock::now() >= deadline) throw NightlyFailure(NightlyResult::not_mounted, problem);
  }
}

// ---- restic ---------------------------------------------------------------------------------------------------------

Outcome Generations::try_restic(std::vector<std::string> words, const Environment& variables) const {
  words.insert(words.begin(), "restic");
  Outcome outcome = run_subprocess({words, {}, variables, false, settings_.time_limit});
  if (outcome.code == Outcome::kMissing)
    throw NightlyFailure(NightlyResult::not_saved,
                         "no generation is kept, because restic is missing: apt install restic");
  if (outcome.is_late) outcome.errors = "it has not ended within TIME_LIMIT";
  return outcome;
}

std::string Generations::restic(NightlyResult result, const std::vector<std::string>& words) const {
  Outcome outcome = try_restic(words, settings_.restic);
  if (outcome.code == 0) return std::move(outcome.output);
  if (is_wrong_password(outcome)) refuse_password();
  throw NightlyFailure(result, "restic " + words.front() + " has failed: " + outcome.errors);
}

/// It may contain a password, so no message has it.
std::string Generations::repository() const {
  std::string named = variable_in(settings_.restic, "RESTIC_REPOSITORY");
  if (!named.empty()) return named;
  std::string text = text_or_nothing(variable_in(settings_.restic, "RESTIC_REPOSITORY_FILE"));
  return std::string(trim(text.erase(text.find_last_not_of("\r\n") + 1)));
}

std::vector<Generations::Generation> Generations::list(NightlyResult result) const {
  const std::string json = restic(result, {"snapshots", "--no-lock", "--no-cache", "--json", "--tag", kGenerationTag});
  std::vector<Generation> all;
  for (const std::string_view element : slice_array(json).value_or(std::vector<std::string_view>{})) {
    const JsonObject snapshot = slice_object(element).value_or(JsonObject({}));
    const auto saved_s = config::parse_time(snapshot.text("time"));
    const std::vector<std::string> paths = snapshot.texts("paths");
    if (!saved_s || paths.empty()) throw NightlyFailure(result, "restic lists a snapshot without a time or a path");
    all.push_back({snapshot.text("id"), *saved_s, paths.front()});
  }
  return all;
}

// ---- the password ---------------------------------------------------------------------------------------------------

bool Generations::lacks_password() const {
  const std::string file = variable_in(settings_.restic, "RESTIC_PASSWORD_FILE");
  return !file.empty() && text_or_nothing(file).empty();
}

void Generations::refuse_password() const {
  const std::string file = variable_in(settings_.restic, "RESTIC_PASSWORD_FILE");
  if (!file.empty()) {
    throw NightlyFailure(NightlyResult::wrong_password,
                         "the repository has another password: copy the password that you kept to " + file);
  }
  throw NightlyFailure(NightlyResult::wrong_password,
                       std::string("the password or its command in ") + kBackupSettingsFile +
                           " does not open the repository. To change the password, run restic key add first");
}

// ---- which repository -----------------------------------------------------------------------------------------------

/// It has a line for each repository that was used: a digest of its address, and its id.
std::string Generations::record_path() const {
  return settings_.folder + "/repositories";
}

std::string Generations::recorded_id() const {
  const std::string record = text_or_nothing(record_path());
  const std::string key = access::sha256(repository()) + ' ';
  const std::size_t at = record.find(key);
  return at == std::string::npos ? "" : record.substr(at + key.size(), kRepositoryIdDigits);
}

void Generations::create() const {
  if (lacks_password()) {
    const std::string file = variable_in(settings_.restic, "RESTIC_PASSWORD_FILE");
    write_private_file(file, random_secret());
    console_.warn("keep a copy of the new password in " + file + " elsewhere: no generation can be read without it");
  }
  restic(NightlyResult::no_repository, {"init"});
}

Outcome Generations::read_config() const {
  if (const std::string folder = folder_of_repository(repository()); !folder.empty()) await_mount(folder);
  Environment variables = settings_.restic;
  // Without any password, restic would not even look for the repository.
  if (lacks_password()) {
    variables.erase("RESTIC_PASSWORD_FILE");
    variables["RESTIC_PASSWORD"] = random_secret();
  }
  Outcome config = try_restic({"cat", "config", "--no-lock"}, variables);
  if (is_wrong_password(config)) refuse_password();
  return config;
}

bool Generations::are_inherited() const {
  const bool is_absent = repository() == settings_.default_repository() && !std::filesystem::exists(repository());
  if (is_absent || std::filesystem::exists(record_path())) return false;
  return !is_missing_repository(read_config()) && !list(NightlyResult::no_repository).empty();
}

void Generations::open() {
  const std::string folder = folder_of_repository(repository());
  Outcome config = read_config();
  // No share can hide the default repository without leaving its mount point.
  const bool is_deleted = folder == settings_.default_repository() && !std::filesystem::exists(folder);
  const std::string known = is_deleted ? "" : recorded_id();
  if (is_missing_repository(config)) {
    if (!known.empty()) {
      throw NightlyFailure(
          NightlyResult::no_repository,
          config.errors + "\nThe repository with the earlier generations " +
              "is missing. Mount or repair its disk. If you want a new repository there, run restic init, and delete " +
              record_path());
    }
    create();
    config = read_config();
  }
  const std::string id = repository_id_in(config);
  if (id.empty())
    throw NightlyFailure(NightlyResult::no_repository, "restic cannot open the repository: " + config.errors);
  if (!known.empty() && id != known) {
    throw NightlyFailure(NightlyResult::other_repository,
                         "this is not the repository that has the earlier generations. Mount the right disk. If you "
                         "have replaced the repository on purpose, delete " +
                             record_path());
  }
  if (known.empty())
    write_private_file(record_path(), access::sha256(repository()) + ' ' + id + '\n' + text_or_nothing(record_path()));
  // This removes only the locks of processes that have died.
  restic(NightlyResult::not_saved, {"unlock", "--quiet"});
}

NightlyResult Generations::success() const {
  return are_local() ? NightlyResult::saved_locally : NightlyResult::saved;
}

bool Generations::are_local() const {
  struct stat of_repository {};
  const auto is_on_disk_of = [&of_repository](const std::string& path) {
    struct stat other {};
    return ::stat(path.c_str(), &other) == 0 && other.st_dev == of_repository.st_dev;
  };
  return ::stat(folder_of_repository(repository()).c_str(), &of_repository) == 0 &&
         (is_on_disk_of(settings_.folder) || is_on_disk_of("/"));
}

// ---- generations ----------------------------------------------------------------------------------------------------

void Generations::save() const {
  // restic would save a link, and not what it leads to.
  const std::filesystem::path latest = settings_.latest();
  if (is_symlink(latest / "data.mdb"))
    throw NightlyFailure(NightlyResult::not_saved,
                         (latest / "data.mdb").string() + " is a link. Put the file itself there");
  restic(NightlyResult::not_saved,
         {"backup", "--quiet", "--tag", kGenerationTag, is_symlink(latest) ? canonical(latest) : latest});
}

void Generations::expire() const {
  std::vector<std::int64_t> saved_s;
  for (const Generation& generation : list(NightlyResult::not_expired))
    saved_s.push_back(generation.saved_s);
  if (const std::size_t kept = generations_to_keep(saved_s, wall_s(), settings_.keep_days); kept < saved_s.size()) {
    restic(NightlyResult::not_expired,
           {"forget", "--quiet", "--tag", kGenerationTag, "--group-by", "", "--keep-last", std::to_string(kept)});
  }
  // By default, restic leaves up to 5 % of unused data. An interrupted run may have left some, even if nothing expires today.
  restic(NightlyResult::not_expired, {"prune", "--quiet", "--max-unused", "0"});
}

std::string Generations::unpack_newest(const std::string& target) const {
  if (const std::string folder = folder_of_repository(repository()); !folder.empty()) await_mount(folder);
  if (lacks_password()) refuse_password();
  const std::vector<Generation> all = list(NightlyResult::no_repository);
  if (all.empty()) throw NightlyFailure(NightlyResult::not_saved, "the repository has no generation");
  const auto is_older = [](const Generation& a, const Generation& b) { return a.saved_s < b.saved_s; };
  const Generation& newest = *std::max_element(all.rbegin(), all.rend(), is_older);
  console_.say("unpacking the generation of " + config::format_time(newest.saved_s));
  // The cache could hide that the repository is damaged.
  restic(NightlyResult::no_repository,
         {"restore", "--no-lock", "--no-cache", "--quiet", newest.id, "--target", target});
  const std::filesystem::path unpacked = target + newest.path;
  if (is_symlink(unpacked) || is_symlink(unpacked / "data.mdb"))
    throw NightlyFailure(NightlyResult::not_saved,
                         "it has only a link to the backup. Run systemctl start inkmesh-backup");
  return unpacked;
}

}  // namespace inkmesh::cli
