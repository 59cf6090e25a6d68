#include "base/worker.h"

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <future>
#include <string>

namespace inkmesh::worker_test {
namespace {

TEST(Worker, TheThreadHasItsNameAndSeesEachWake) {
  Mutex mutex;
  int sent = 0;
  int seen = 0;
  std::array<char, 16> name{};
  {
    Worker worker("test-worker", mutex);
    worker.start([&] {
      pthread_getname_np(pthread_self(), name.data(), name.size());
      MutexLock lock(mutex);
      while (seen < sent || !worker.stopping()) {
        if (seen == sent) worker.wait(lock);
        seen = sent;
      }
    });
    for (int i = 0; i < 1000; ++i) {
      const MutexLock lock(mutex);
      ++sent;
      worker.wake();
    }
  }
  EXPECT_EQ(seen, 1000);
  EXPECT_EQ(std::string(name.data()), "test-worker");
}

TEST(Worker, OnlyStopEndsASleep) {
  Mutex mutex;
  Worker worker("test-worker", mutex);
  std::promise<bool> has_slept;
  bool has_slept_long = true;
  worker.start([&] {
    MutexLock lock(mutex);
    has_slept.set_value(worker.sleep(lock, std::chrono::milliseconds(1)));
    has_slept_long = worker.sleep(lock, std::chrono::hours(1));
  });
  EXPECT_TRUE(has_slept.get_future().get());
  {
    const MutexLock lock(mutex);  // free only while the thread sleeps
    worker.wake();
  }
  worker.join();
  EXPECT_FALSE(has_slept_long);
}

TEST(Worker, AStopBeforeAWaitIsNotMissed) {
  Mutex mutex;
  Worker worker("test-worker", mutex);
  EXPECT_FALSE(worker.is_started());
  worker.stop();
  bool has_ended = false;
  worker.start([&] {
    MutexLock lock(mutex);
    worker.wait(lock);
    has_ended = true;
  });
  worker.join();
  EXPECT_TRUE(has_ended);
}

}  // namespace
}  // namespace inkmesh::worker_test
