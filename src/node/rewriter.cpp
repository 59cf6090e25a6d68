#include "node/rewriter.h"

#include <fcntl.h>
#include <sys/file.h>

#include <cerrno>
#include <exception>
#include <utility>

#include "base/clock.h"
#include "base/descriptor.h"
#include "base/timer_scale.h"
#include "node/node.h"
#include "node/process/logging.h"
#include "node/process/process.h"

namespace inkmesh::node {
namespace {

/// A node that has started catches up with its peers first.
constexpr std::chrono::seconds kLookAtStore{5};
constexpr std::chrono::hours kRewriteAgain{1};
constexpr std::chrono::seconds kLogRewrite{10};
constexpr TimeUs kHalfDayUs = TimeUs{12} * 3600 * 1'000'000;

bool is_unwritten(const store::StoreUsage& usage) {
  return usage.channels == 0 && usage.deleted_since_us == 0;
}

}  // namespace

Rewriter::Rewriter(store::Store& store, std::string folder, std::uint32_t within_days)
    : store_(store), folder_(std::move(folder)), is_store_new_(is_unwritten(store.usage())), within_days_(within_days) {
  worker_.start([this] { run(); });
}

void Rewriter::set_within_days(std::uint32_t days) {
  const MutexLock lock(mutex_);
  within_days_ = days;
}

std::string Rewriter::failure() const {
  const MutexLock lock(mutex_);
  return failure_;
}

bool Rewriter::pause(Clock::duration time) {
  MutexLock lock(mutex_);
  return worker_.sleep(lock, time);
}

void Rewriter::run() {
  try {
    if (!pause(scaled(kLookAtStore))) return;
    // By now the node has finished deletions that its stop has interrupted, and has learned of those that it has missed.
    const TimeUs deleted_at_start_us = is_store_new_ ? 0 : store_.usage().deleted_since_us;
    do {
      if (is_due(deleted_at_start_us)) rewrite();
    } while (pause(failure().empty() ? Clock::duration(scaled(kLookAtStore)) : kRewriteAgain));
  } catch (const std::exception& error) {
    end_process(kExitHalted, std::string("the store failed: ") + error.what());
  }
}

bool Rewriter::is_due(TimeUs deleted_at_start_us) const {
  const TimeUs since_us = store_.usage().deleted_since_us;
  const MutexLock lock(mutex_);
  return since_us != 0 && (since_us == deleted_at_start_us || wall_us() >= since_us + within_days_ * kHalfDayUs);
}

void Rewriter::rewrite() {
  // A node that may not open that folder does not wait.
  const Descriptor turn(open((folder_ + "/..").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (turn && flock(turn.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return;
  const MonotonicMs began_ms = monotonic_ms();
  const std::uint64_t file_bytes_before = store_.usage().file_bytes;
  Clock::time_point resumed = Clock::now();
  Clock::time_point log_at = resumed;
  std::string failure = store_.rewrite([&](const store::RewriteProgress& progress) {
    if (resumed >= log_at) {
      log_at = resumed + kLogRewrite;
      log(Severity::info, "the node removes the bytes of deleted strokes from its disk, and serves clients meanwhile",
          {{"copied_records", progress.records}, {"all_records", progress.records_total}});
    }
    // Clients have half of the disk's time.
    const bool goes_on = pause(Clock::now() - resumed);
    resumed = Clock::now();
    return goes_on;
  });
  if (failure.empty()) {
    log(Severity::info, "the bytes of deleted strokes were removed from the disk",
        {{"ms", monotonic_ms() - began_ms},
         {"file_bytes_before", file_bytes_before},
         {"file_bytes", store_.usage().file_bytes}});
  }
  const MutexLock lock(mutex_);
  failure_ = std::move(failure);
}

}  // namespace inkmesh::node
