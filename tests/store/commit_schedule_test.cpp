#include "store/commit_schedule.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <initializer_list>

namespace inkmesh::store::commit_schedule_test {
namespace {

using std::chrono::microseconds;
using std::chrono::milliseconds;
using Time = CommitSchedule::Time;

constexpr microseconds kCommit{300};

/// A schedule whose clock starts at 0, so it has saved no idle time.
class CommitScheduleTest : public testing::Test {
 protected:
  explicit CommitScheduleTest(milliseconds interval = {}) : schedule_(interval) {}

  void add(AwaitedBy write, Time at) {
    schedule_.add(write, [at] { return at; });
  }
  /// The writes arrive now, and are committed when they are due.
  void commit(std::initializer_list<AwaitedBy> writes) {
    for (const AwaitedBy write : writes)
      add(write, now_);
    const Time began = std::max(now_, schedule_.due());
    for (const AwaitedBy write : writes)
      schedule_.take(write);
    now_ = began + kCommit;
    schedule_.on_committed(began, now_);
  }
  /// How long a write would wait if it arrived now.
  Time::duration wait_of(AwaitedBy write) {
    add(write, now_);
    const Time due = std::max(now_, schedule_.due());
    schedule_.take(write);
    return due - now_;
  }

  CommitSchedule schedule_;
  Time now_;
};

TEST_F(CommitScheduleTest, ACopyWaitsForTheNextOwnStrokeOnlyWhereOwnStrokesAreCommitted) {
  commit({AwaitedBy::subscribers, AwaitedBy::author});
  const auto for_copy = wait_of(AwaitedBy::author);
  const auto for_own = wait_of(AwaitedBy::subscribers);
  EXPECT_GT(for_own, microseconds(0));
  EXPECT_EQ(for_copy, 3 * for_own);

  commit({AwaitedBy::author});
  commit({AwaitedBy::author});
  const auto at_a_home = wait_of(AwaitedBy::author);
  EXPECT_EQ(at_a_home, wait_of(AwaitedBy::subscribers));
}

TEST_F(CommitScheduleTest, TheMostUrgentWriteDecides) {
  commit({AwaitedBy::subscribers});
  EXPECT_EQ(schedule_.due(), Time::max());
  add(AwaitedBy::nobody, now_);
  EXPECT_EQ(schedule_.due(), now_ + milliseconds(20));
  add(AwaitedBy::nobody, now_ + milliseconds(1));
  EXPECT_EQ(schedule_.due(), now_ + milliseconds(20)) << "the oldest one counts";
  for (const AwaitedBy write : {AwaitedBy::author, AwaitedBy::subscribers}) {
    const Time before = schedule_.due();
    add(write, now_);
    EXPECT_LT(schedule_.due(), before);
  }
}

TEST_F(CommitScheduleTest, OnlyTheFirstSpareCopyReadsTheClock) {
  int reads = 0;
  for (const AwaitedBy write : {AwaitedBy::subscribers, AwaitedBy::author, AwaitedBy::nobody, AwaitedBy::nobody}) {
    schedule_.add(write, [&] {
      ++reads;
      return now_;
    });
  }
  EXPECT_EQ(reads, 1);
}

TEST_F(CommitScheduleTest, RareWritesDoNotWait) {
  for (int i = 0; i < 5; ++i) {
    now_ += milliseconds(15);
    commit({AwaitedBy::subscribers});
  }
  EXPECT_EQ(wait_of(AwaitedBy::author), microseconds(0));
  EXPECT_EQ(wait_of(AwaitedBy::subscribers), microseconds(0));
}

TEST_F(CommitScheduleTest, NoWriteIsDueBeforeTheThreadWakesUnlessItIsDueAtOnce) {
  commit({AwaitedBy::subscribers});
  for (const Time end = now_ + milliseconds(5); now_ < end; now_ += microseconds(100)) {
    const Time wake_at = schedule_.wake_at(now_);
    for (const AwaitedBy write : {AwaitedBy::author, AwaitedBy::subscribers}) {
      const auto wait = wait_of(write);
      EXPECT_TRUE(wait == microseconds(0) || now_ + wait >= wake_at);
    }
  }
  EXPECT_EQ(schedule_.wake_at(now_ + milliseconds(20)), Time::max()) << "an idle store has no timer";
}

class AsyncCommitScheduleTest : public CommitScheduleTest {
 protected:
  AsyncCommitScheduleTest() : CommitScheduleTest(milliseconds(100)) {}
};

TEST_F(AsyncCommitScheduleTest, EveryWriteWaitsForTheEndOfTheInterval) {
  commit({AwaitedBy::subscribers});
  for (const AwaitedBy write : {AwaitedBy::nobody, AwaitedBy::author, AwaitedBy::subscribers})
    EXPECT_EQ(wait_of(write), milliseconds(100) - kCommit);
}

}  // namespace
}  // namespace inkmesh::store::commit_schedule_test
