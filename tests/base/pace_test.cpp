#include "base/pace.h"

#include <sched.h>

#include <atomic>
#include <thread>
#include <vector>

#include <gtest/gtest.h>

#include "base/clock.h"
#include "support/patience.h"

namespace inkmesh::pace_test {
namespace {

constexpr std::uint64_t kShortest = 100;
constexpr std::uint64_t kLongest = 9'000;

/// Works and sleeps in turns, as the node's threads do, until the pause has grown. False if it does not.
bool pause_grows_with_work(Pace& pace) {
  for (const auto end = RealClock::now() + kPatience; RealClock::now() < end;) {
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
    for (const std::uint64_t until = monotonic_us() + 200; monotonic_us() < until;) {
    }
    if (pace.pause_us(monotonic_us(), kShortest, kLongest) > kShortest) return true;
  }
  return false;
}

/// How many of `tries` batches begin without a wait: one every `every_us`, each with a pause of `pause_us`. Those that must wait
/// do so.
int at_once(Pace& pace, int tries, std::uint64_t every_us, std::uint64_t pause_us, std::uint64_t& now_us) {
  int done = 0;
  for (int i = 0; i < tries; ++i) {
    now_us += every_us;
    const std::uint64_t wait_us = pace.wait_us(now_us);
    if (wait_us == 0) ++done;
    now_us += wait_us;
    pace.begin(now_us, pause_us);
  }
  return done;
}

/// Lets the calling thread, and those that it starts, run on one processor alone.
void stay_on_one_processor() {
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(static_cast<std::size_t>(sched_getcpu()), &one);
  ASSERT_EQ(sched_setaffinity(0, sizeof one, &one), 0);
}

TEST(Pace, PausesAreLongWhileOthersUseTheProcessor) {
  std::thread([] {
    stay_on_one_processor();
    Pace pace(0);
    std::atomic<bool> stopping{false};
    std::vector<std::thread> others;
    others.reserve(8);
    for (int i = 0; i < 8; ++i) {
      others.emplace_back([&] {
        while (!stopping) {
        }
      });
    }
    EXPECT_TRUE(pause_grows_with_work(pace));
    EXPECT_GT(pace.processors_busy(), 1);
    stopping = true;
    for (std::thread& other : others)
      other.join();
  }).join();
}

TEST(Pace, WithoutWorkThePauseIsTheShortest) {
  Pace pace(0);
  EXPECT_EQ(pace.pause_us(monotonic_us(), kShortest, kLongest), kShortest);
}

TEST(Pace, RareWorkBeginsAtOnce) {
  Pace pace(10'000);
  std::uint64_t now_us = 1'000'000;
  EXPECT_EQ(at_once(pace, 1'000, 2'000, 1'500, now_us), 1'000);
}

TEST(Pace, FrequentWorkBeginsAtTheGivenInterval) {
  Pace pace(10'000);
  std::uint64_t now_us = 1'000'000;
  const std::uint64_t begin_us = now_us;
  at_once(pace, 1'000, 100, 2'000, now_us);
  EXPECT_NEAR(static_cast<double>(now_us - begin_us), 1'000 * 2'000.0, 15'000.0);
}

TEST(Pace, IdleTimeIsSavedUpToABound) {
  Pace pace(10'000);
  std::uint64_t now_us = 60'000'000;
  // 10 ms pay for five, and the first one waits for nothing.
  EXPECT_EQ(at_once(pace, 100, 0, 2'000, now_us), 6);
  now_us += 4'000;
  EXPECT_EQ(at_once(pace, 100, 0, 2'000, now_us), 2);
}

TEST(Pace, WithADiscountIdleTimePaysForFewerPauses) {
  Pace pace(10'000, 4);
  std::uint64_t now_us = 16'000;
  EXPECT_EQ(at_once(pace, 100, 0, 2'000, now_us), 3) << "16 ms pay for two, and the first one waits for nothing";
}

TEST(Pace, NoWaitIsLongerThanTheLastPause) {
  Pace pace(0);
  std::uint64_t now_us = 5'000;
  at_once(pace, 10, 0, 3'000, now_us);
  EXPECT_LE(pace.wait_us(now_us), 3'000U);
  for (int i = 0; i < 10; ++i)
    pace.begin(now_us, 3'000);
  EXPECT_LE(pace.wait_us(now_us), 3'000U) << "batches that begin without a wait add nothing to the next one";
}

}  // namespace
}  // namespace inkmesh::pace_test
