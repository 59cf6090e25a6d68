#include "cli/backup/merge_command.h"

#include <chrono>
#include <stdexcept>
#include <thread>

#include "base/clock.h"
#include "base/text.h"
#include "base/timer_scale.h"

namespace inkmesh::cli {

ShowProgress interruptible_progress(Console& console) {
  watch_stop_signals();
  return [&console, show = progress_on(console)](double done, const std::string& text) {
    if (!stop_asked()) return show(done, text);
    console.clear();
    throw std::runtime_error("interrupted");
  };
}

MergeReport merge_folder(const CallCluster& call, FolderLogs& folder, Console& console, const ShowProgress& show) {
  const FolderMerger::Clock clock{
      [] { return monotonic_ms() * timer_scale(); },
      [](MonotonicMs ms) { std::this_thread::sleep_for(scaled(std::chrono::milliseconds(ms))); }};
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

std::string some_drawings(const std::set<Channel>& drawings) {
  return some_of({drawings.begin(), drawings.end()}, drawings.size() >= MergeReport::kNamesMax);
}

}  // namespace inkmesh::cli
