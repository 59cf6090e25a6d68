#include "cli/backup/merge_command.h"

#include <chrono>
#include <stdexcept>
#include <thread>

#include "base/clock.h"
#include "base/text.h"
#include "base/timer_scale.h"
#include "cli/backup/history_merger.h"

namespace inkmesh::cli {
namespace {

FolderMerger::Clock real_clock() {
  return {[] { return monotonic_ms() * timer_scale(); },
          [](MonotonicMs ms) { std::this_thread::sleep_for(scaled(std::chrono::milliseconds(ms))); }};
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

MergeReport merge_folder(const CallCluster& call, FolderLogs& folder, Console& console, const ShowProgress& show) {
  const FolderMerger::Clock clock = real_clock();
  try {
    MergeReport report = FolderMerger(call, folder, show, clock).run();
    console.clear();
    console.say(report.strokes == 0
                    ? "the cluster needed no stroke from the folder"
                    : "gave the cluster " + counted(report.strokes, "stroke") + " (" + size_text(report.bytes) + ")");
    return report;
  } catch (const std::runtime_error& error) {
    console.clear();
    throw std::runtime_error("not finished: " + std::string(error.what()) +
                             ". Nothing is lost. Run the command again when `inkmesh status` shows no problem");
  }
}

std::string merge_history(const CallCluster& call, FolderHistory& folder, const MergeReport& logs, Console& console,
                          const ShowProgress& show) {
  std::set<Channel> skipped = logs.forked;
  skipped.insert(logs.damaged.begin(), logs.damaged.end());
  const FolderMerger::Clock clock = real_clock();
  HistoryMerger merger(call, folder, show, clock, wall_us());
  std::string obstacle = merger.run(skipped);
  console.clear();
  if (obstacle.empty() && merger.strokes() != 0)
    console.say("the cluster has the folder's history of " + counted(merger.strokes(), "stroke"));
  return obstacle;
}

std::string some_drawings(const std::set<Channel>& drawings) {
  return some_of({drawings.begin(), drawings.end()});
}

}  // namespace inkmesh::cli
