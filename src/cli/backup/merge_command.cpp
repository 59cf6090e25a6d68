#include "cli/backup/merge_command.h"

#include <chrono>
#include <stdexcept>
#include <thread>

#include "base/clock.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "cli/backup/history_merger.h"
#include "cli/backup/node_statuses.h"

namespace inkmesh::cli {
namespace {

/// Waiting does not help with nodes of an older release.
FolderMerger::Clock real_clock(bool has_older_nodes) {
  constexpr MonotonicMs patience_with_older_ms = 2000;
  FolderMerger::Clock clock{[] { return monotonic_ms() * timer_scale(); },
                            [](MonotonicMs ms) { std::this_thread::sleep_for(scaled(std::chrono::milliseconds(ms))); }};
  if (has_older_nodes) clock.patience_ms = patience_with_older_ms;
  return clock;
}

}  // namespace

ShowProgress interruptible_progress(Console& console) {
  watch_stop_signals();
  return [&console, show = progress_on(console)](double done, const std::string& text) {
    if (!stop_asked()) return show(done, text);
    console.clear();
    throw std::runtime_error("interrupted");
  };
}

std::string name_older_nodes(const std::string& url, const std::string& token, Console& console) {
  std::string older = older_nodes(ask_statuses(url, token));
  if (!older.empty()) console.warn(older + ", which takes no strokes from a folder. If this fails, finish the upgrade");
  return older;
}

MergeReport merge_folder(const CallCluster& call, FolderLogs& folder, Console& console, const ShowProgress& show,
                         const std::string& older) {
  const FolderMerger::Clock clock = real_clock(!older.empty());
  try {
    MergeReport report = FolderMerger(call, folder, show, clock).run();
    console.clear();
    console.say(report.strokes == 0
                    ? "the cluster needed no stroke from the folder"
                    : "gave the cluster " + counted(report.strokes, "stroke") + " (" + size_text(report.bytes) + ")");
    return report;
  } catch (const std::runtime_error& error) {
    console.clear();
    throw std::runtime_error(
        "not finished: " + std::string(error.what()) + ". Nothing is lost. Run the command again " +
        (older.empty() ? "when `inkmesh status` shows no problem" : "after the upgrade: " + older));
  }
}

std::string merge_history(const CallCluster& call, FolderHistory& folder, const MergeReport& logs, Console& console,
                          const ShowProgress& show, const std::string& older) {
  std::set<Channel> skipped = logs.forked;
  skipped.insert(logs.damaged.begin(), logs.damaged.end());
  const FolderMerger::Clock clock = real_clock(!older.empty());
  HistoryMerger merger(call, folder, show, clock, wall_us());
  std::string obstacle = merger.run(skipped);
  console.clear();
  if (obstacle.empty() && merger.strokes() != 0)
    console.say("the cluster has the folder's history of " + counted(merger.strokes(), "stroke"));
  return obstacle.empty() || older.empty() ? obstacle : older;
}

std::string some_drawings(const std::set<Channel>& drawings) {
  return some_of({drawings.begin(), drawings.end()}, drawings.size() >= MergeReport::kNamesMax);
}

}  // namespace inkmesh::cli
