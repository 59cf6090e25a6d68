#include "node/rewriter.h"

#include <fcntl.h>
#include <sys/file.h>

#include <algorithm>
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
/// Compaction normally takes 30 s, but waits while the channel's other homes are down. So the delay doubles.
constexpr std::chrono::seconds kAwaitCompaction{40};
constexpr unsigned kDoublingsMax = 10;
constexpr std::chrono::seconds kUpgradeAgain{600};
constexpr std::chrono::seconds kLogRewrite{10};
constexpr TimeUs kHalfDayUs = TimeUs{12} * 3600 * 1'000'000;

bool is_unwritten(const store::StoreUsage& usage) {
  return usage.channels == 0 && usage.deleted_since_us == 0;
}

}  // namespace

Rewriter::Rewriter(store::DiskStore& store, std::string folder, std::uint32_t within_days)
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
    Clock::time_point upgrade_at;
    do {
      // Deleted bytes have a deadline, and packing can take hours.
      if (is_due(deleted_at_start_us)) remove_deleted_bytes();
      if (Clock::now() >= upgrade_at) {
        const bool is_measured = measure();
        if (!continue_upgrade() || !is_measured) upgrade_at = Clock::now() + scaled(kUpgradeAgain);
      }
    } while (pause(failure().empty() ? Clock::duration(scaled(kLookAtStore)) : kRewriteAgain));
  } catch (const std::exception& error) {
    end_process(kExitHalted, std::string("the store failed: ") + error.what());
  }
}

bool Rewriter::is_due(TimeUs deleted_at_start_us) const {
  if (Clock::now() < repeat_at_) return false;
  const TimeUs since_us = store_.usage().deleted_since_us;
  const MutexLock lock(mutex_);
  return since_us != 0 && (since_us == deleted_at_start_us || wall_us() >= since_us + within_days_ * kHalfDayUs);
}

store::ContinueRewrite Rewriter::paced(const char* message) {
  return [this, message, resumed = Clock::now(),
          log_at = Clock::time_point()](const store::RewriteProgress& progress) mutable {
    if (resumed >= log_at) {
      log_at = resumed + kLogRewrite;
      log(Severity::info, message, {{"copied_records", progress.records}, {"all_records", progress.records_total}});
    }
    const bool goes_on = pause(Clock::now() - resumed);
    resumed = Clock::now();
    return goes_on;
  };
}

std::optional<std::string> Rewriter::rewrite(const char* running) {
  // A node that may not open that folder does not wait.
  const Descriptor turn(open((folder_ + "/..").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (turn && flock(turn.get(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) return std::nullopt;
  const MonotonicMs began_ms = monotonic_ms();
  const store::StoreUsage before = store_.usage();
  std::string failure = store_.rewrite(paced(running));
  if (!failure.empty()) return failure;
  const auto log_end = [&](const char* message) {
    log(Severity::info, message,
        {{"ms", monotonic_ms() - began_ms},
         {"file_bytes_before", before.file_bytes},
         {"file_bytes", store_.usage().file_bytes}});
  };
  if (before.deleted_since_us != 0 && store_.usage().deleted_since_us == before.deleted_since_us) {
    log_end(
        "some permanently removed strokes stay on the disk until they are compacted, which takes 30 s and needs "
        "another home to be up. The node rewrites its store again later");
    repeat_at_ = Clock::now() + scaled(kAwaitCompaction) * (1U << std::min(repeats_++, kDoublingsMax));
  } else if (before.deleted_since_us != 0) {
    log_end("the bytes of deleted strokes were removed from the disk");
    repeats_ = 0;
  }
  if (before.upgrade == store::Upgrade::shrinking) log_end("the store's upgrade is complete");
  const MutexLock lock(mutex_);
  failure_.clear();
  return failure;
}

void Rewriter::remove_deleted_bytes() {
  const auto failure =
      rewrite("the node removes the bytes of deleted strokes from its disk, and serves clients meanwhile");
  const MutexLock lock(mutex_);
  failure_ = failure.value_or(failure_);
}

bool Rewriter::measure() {
  const store::StoreUsage usage = store_.usage();
  if (usage.is_measured || !usage.has_index) return true;
  const std::string failure =
      store_.measure(paced("the node measures the sizes of its drawings, and serves clients meanwhile"));
  if (failure.empty()) {
    log(Severity::info, "the sizes of all drawings are measured");
  } else if (pause({})) {
    log(Severity::info, "the sizes of drawings cannot be measured yet, and the node tries again later",
        {{"reason", failure}});
  }
  return failure.empty();
}

bool Rewriter::continue_upgrade() {
  std::string failure;
  if (store_.usage().upgrade == store::Upgrade::packing)
    failure = store_.pack_old_records(
        paced("the node compresses the strokes of an earlier release, and serves clients meanwhile"));
  if (store_.usage().upgrade == store::Upgrade::shrinking) {
    failure =
        rewrite("the node shrinks data.mdb after compressing its strokes, and serves clients meanwhile").value_or("");
  }
  if (!failure.empty() && pause({})) {
    log(Severity::info, "the store cannot shrink yet. All drawings are served, and the node tries again later",
        {{"reason", failure}});
  }
  return failure.empty();
}

}  // namespace inkmesh::node
