// Checkpoints yield to other threads, and do not starve.
#include "store/wal/background_thread.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/resource.h>

#include <atomic>
#include <chrono>
#include <thread>
#include <vector>

#include "store/disk.h"
#include "store/wal/wal_store.h"

namespace inkmesh::store::background_thread_test {
namespace {

/// Confines the calling thread, and all threads that it starts, to one core, and keeps that core busy.
class BusyCore {
 public:
  BusyCore() {
    EXPECT_EQ(sched_getaffinity(0, sizeof all_, &all_), 0);
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET(sched_getcpu(), &one);
    EXPECT_EQ(sched_setaffinity(0, sizeof one, &one), 0);
    for (int count = 0; count < 2; ++count) {
      threads_.emplace_back([this] {
        while (!has_ended_) {
        }
      });
    }
  }
  ~BusyCore() {
    has_ended_ = true;
    for (std::thread& thread : threads_)
      thread.join();
    EXPECT_EQ(sched_setaffinity(0, sizeof all_, &all_), 0);
  }
  BusyCore(const BusyCore&) = delete;
  BusyCore& operator=(const BusyCore&) = delete;

 private:
  cpu_set_t all_{};
  std::atomic<bool> has_ended_{false};
  std::vector<std::thread> threads_;
};

TEST(BackgroundThread, KeepsItsNiceValueAndChangesNoOtherThread) {
  if (sched_getscheduler(0) != SCHED_OTHER) GTEST_SKIP() << "the tests run with another scheduling policy";
  std::thread([] {
    ASSERT_EQ(setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + 1), 0);
    const int nice = getpriority(PRIO_PROCESS, 0);
    const int error = become_background_thread();
    EXPECT_EQ(sched_getscheduler(0), error == 0 ? SCHED_BATCH : SCHED_OTHER);
    EXPECT_EQ(getpriority(PRIO_PROCESS, 0), nice);
  }).join();
  EXPECT_EQ(sched_getscheduler(0), SCHED_OTHER);
}

TEST(BackgroundThread, CheckpointsFinishWhileOtherThreadsKeepAllCoresBusy) {
  constexpr Seq strokes = 3'000;
  constexpr Seq at_once = 100;
  const Origin origin = "ws1~00000000";
  const TemporaryFolder folder;
  const BusyCore busy;
  {
    // The strokes fill the segments several times, and a segment is free only after its checkpoint.
    const auto store = open_wal_store(folder, std::chrono::milliseconds(0), 8 * kWalBlockBytes);
    for (Seq first = 1; first <= strokes; first += at_once)
      ASSERT_EQ(write(*store, make_append("drawing", origin, first, first + at_once - 1)).result, WriteResult::ok);
  }
  EXPECT_EQ(open_lmdb(folder)->head("drawing", origin), strokes);
}

}  // namespace
}  // namespace inkmesh::store::background_thread_test
