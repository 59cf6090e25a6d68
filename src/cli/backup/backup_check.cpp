// inkmesh backup --check FOLDER: verifies a backup without a cluster.
#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string>

#include "base/clock.h"
#include "base/text.h"
#include "cli/admin/duration.h"
#include "cli/admin/listing.h"
#include "cli/backup/backup_folder.h"
#include "cli/common/commands.h"
#include "cli/common/usage_error.h"
#include "model/deleted_channels.h"
#include "model/gaps.h"
#include "model/revocation_stroke.h"

namespace inkmesh::cli {
namespace {

struct BackupCounts {
  std::uint64_t drawings = 0;
  std::uint64_t documents = 0;
  std::uint64_t files = 0;
  std::uint64_t strokes = 0;  ///< of drawings
  std::uint64_t in_history = 0;
  std::uint64_t lost = 0;
  std::uint64_t deletions = 0;
  std::uint64_t revocations = 0;
  Channel last;

  /// The strokes of a channel come together.
  void add(const Stroke& stroke) {
    if (core::is_lost(stroke)) ++lost;
    if (stroke.channel == kDeletionsChannel) {
      if (core::DeletedChannels::name_in(stroke)) ++deletions;
      if (core::revocation_in(stroke.data)) ++revocations;
      return;
    }
    const bool is_drawing = drawing_of(stroke.channel) == stroke.channel;
    if (is_drawing && !stroke.data.empty()) ++strokes;
    if (stroke.channel == last) return;
    last = stroke.channel;
    ++(is_drawing ? drawings : is_document(last) ? documents : files);
  }
};

std::string age_text(std::int64_t age_s) {
  return rough_duration(static_cast<std::uint64_t>(std::max<std::int64_t>(age_s, 0)));
}

std::int64_t age_of(const Manifest& manifest) {
  return wall_s() - static_cast<std::int64_t>(manifest.complete_us / 1'000'000);
}

std::string summary_of(const Manifest& manifest, const BackupCounts& counts, std::uint64_t bytes) {
  std::string text;
  const auto line = [&text](std::string name, const std::string& value) {
    name.resize(13, ' ');
    text += name + value + '\n';
  };
  line("cluster", cluster_text(manifest.cluster));
  line("complete", manifest.complete_us == 0
                       ? "never"
                       : backup_time_text(manifest.complete_us) + ", " + age_text(age_of(manifest)) + " ago");
  if (manifest.began_us != manifest.complete_us) line("last run", backup_time_text(manifest.began_us) + ", incomplete");
  line("drawings", std::to_string(counts.drawings));
  line("strokes", std::to_string(counts.strokes));
  line("in history", std::to_string(counts.in_history));
  if (counts.lost != 0) line("lost", counted(counts.lost, "stroke") + " that the cluster had lost");
  line("documents", std::to_string(counts.documents));
  line("files", std::to_string(counts.files));
  line("deletions", std::to_string(counts.deletions));
  line("revocations", std::to_string(counts.revocations));
  line("checksums", "all correct, " + size_text(bytes));
  return text;
}

}  // namespace

int run_backup_check(const BackupArguments& arguments) {
  const std::optional<std::uint64_t> max_age_s = parse_duration(arguments.max_age);
  if (!max_age_s && !arguments.max_age.empty())
    throw UsageError("--max-age: expected " + kDurationExpected + ", found " + arguments.max_age);
  Console console("backup", arguments.quiet);
  std::optional<BackupFolder> opened;
  try {
    opened.emplace(arguments.url, BackupFolder::Use::read, console, max_age_s);
  } catch (const BackupHangs& error) {
    console.warn(error.what());
    return kHasProblems;
  }
  BackupFolder& folder = *opened;
  BackupCounts counts;
  try {
    counts.in_history = folder.file().check([&counts](const StrokePtr& stroke) { counts.add(*stroke); },
                                            [&console](double done) { console.show(done, "checking"); });
  } catch (const store::StoreError& error) {
    console.warn(folder.explain(error));
    return kHasProblems;
  }
  console.clear();
  const Manifest manifest = folder.manifest();
  if (!arguments.quiet) print_flushed(summary_of(manifest, counts, folder.file().used_bytes()));
  if (manifest.complete_us == 0) {
    console.warn("STROKES MAY BE MISSING, because no run has been complete yet. Run `inkmesh backup` again");
    return kCannotTell;
  }
  // A date in the future would hide a timer that has stopped.
  const std::int64_t age_s = age_of(manifest);
  if (!max_age_s || static_cast<std::uint64_t>(std::abs(age_s)) <= *max_age_s) return kOk;
  console.warn(age_s < 0 ? "the last complete run is dated in the future. Check the clocks"
                         : "the backup is too old: its last complete run began " + age_text(age_s) +
                               " ago. Check the timer and its log");
  return kHasProblems;
}

}  // namespace inkmesh::cli
