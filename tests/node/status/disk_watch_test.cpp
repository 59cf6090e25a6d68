// Warnings about a disk outlast restarts, and end with their cause.
#include "node/status/disk_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/status/problems.h"

namespace inkmesh::node::disk_watch_test {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr MonotonicMs kHourMs = 3'600'000;
constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

struct DiskWatchTest : testing::Test {
  DiskWatchTest() {
    now.core.self = "ws1";
    now.time_us = 1'800'000'000'000'000;
    now.store.map_bytes = 1000 * kGiB;
    update();
  }

  /// Does what the loop does, and returns the node's problems.
  std::vector<std::string> update() {
    const DiskWatch::Duties duties = watch.update(now, ms);
    if (duties.entry) meta[duties.entry->name] = duties.entry->value;
    EXPECT_LE(duties.entry.value_or(MetaEntry()).value.size(), kMetaBytesMax);
    now.verify.asked = now.verify.asked || duties.scrubs;
    return texts_of(problems({}, now));
  }
  std::vector<std::string> restart() {
    watch = DiskWatch(meta);
    ms = 7;
    now.core.repairs = now.core.damaged_records = now.core.damage_overflows = 0;
    now.verify.asked = false;
    return update();
  }
  void pass(unsigned hours, std::uint64_t bytes_per_hour = 0) {
    for (unsigned half = 0; half < 2 * hours; ++half) {
      ms += kHourMs / 2;
      now.time_us += kHourMs / 2 * 1000;
      now.store.used_bytes += bytes_per_hour / 2;
      update();
    }
  }
  std::vector<std::string> end_scrub() {
    now.verify.asked = false;
    now.verify.whole_us = now.time_us;
    return update();
  }

  std::map<std::string, std::string> meta;
  DiskWatch watch{meta};
  Snapshot now;
  MonotonicMs ms = 5 * kHourMs;
};

const auto kUnlisted = HasSubstr("may have damaged strokes that are not listed");

TEST_F(DiskWatchTest, DamageIsReportedAfterARestartUntilAScrubHasFoundItAgain) {
  now.core.damaged_records = 1;
  update();
  EXPECT_THAT(restart(), ElementsAre(kUnlisted));
  EXPECT_THAT(restart(), ElementsAre(kUnlisted)) << "the scrub was interrupted";
  EXPECT_TRUE(now.verify.asked);
  EXPECT_THAT(end_scrub(), IsEmpty());
  EXPECT_THAT(restart(), IsEmpty());
  EXPECT_FALSE(now.verify.asked);
}

TEST_F(DiskWatchTest, DamageThatDidNotFitIsScrubbedForUntilAllHasFitted) {
  now.verify.asked = true;
  for (const std::uint64_t overflows : {5U, 9U}) {
    now.core.damage_overflows = overflows;
    now.core.damaged_records = 10'000;
    EXPECT_THAT(end_scrub(), Contains(kUnlisted));
    EXPECT_FALSE(now.verify.asked) << "the list is still full";
    now.core.damaged_records = 0;
    EXPECT_THAT(update(), ElementsAre(kUnlisted));
    EXPECT_TRUE(now.verify.asked);
  }
  EXPECT_THAT(end_scrub(), IsEmpty());
}

TEST_F(DiskWatchTest, RepairsAddUpOverRestartsForAWeek) {
  for (int process = 0; process < 2; ++process) {
    pass(24);
    now.core.repairs = 5;
    update();
    restart();
  }
  EXPECT_THAT(update(), ElementsAre(HasSubstr("10 in the last 7 days")));
  pass(7 * 24 + 1);
  EXPECT_EQ(now.repairs_in_week, 0U);
}

TEST_F(DiskWatchTest, AStoreThatWasCopiedToAnotherDiskHasNoRepairs) {
  now.core.repairs = 10;
  update();
  now.core.needs_resync = true;
  now.core.resync_reason = ResyncReason::copied;
  restart();
  now.core.needs_resync = false;
  EXPECT_THAT(restart(), IsEmpty());
}

TEST_F(DiskWatchTest, AStoreKeepsFillingAcrossARestartUntilItGetsRoom) {
  pass(24, 10 * kGiB);
  EXPECT_THAT(restart(), ElementsAre(HasSubstr("out of space in 2 days")));
  now.store.map_bytes += 400 * kGiB;
  EXPECT_THAT(restart(), ElementsAre(HasSubstr("out of space in 4 days")));
  now.store.map_bytes *= 10;
  EXPECT_THAT(restart(), IsEmpty());
}

TEST_F(DiskWatchTest, AScrubIsOverdueAfterAWeekOfUptimeInSeveralProcesses) {
  end_scrub();
  now.time_us += 1000 * kHourMs * 1000;
  for (int day = 0; day < 7; ++day) {
    EXPECT_THAT(restart(), IsEmpty()) << "downtime does not count";
    pass(24);
  }
  EXPECT_THAT(restart(), ElementsAre(HasSubstr("has not ended for 7 days")));
  EXPECT_THAT(end_scrub(), IsEmpty());
}

TEST_F(DiskWatchTest, AHistoryThatAnEarlierReleaseHasTrimmedIsANoteForAMonth) {
  now.time_us += 1;
  const std::map<std::string, std::string> stored{{"disk watch", "0 0 0 0 0 " + std::to_string(now.time_us)}};
  DiskWatch upgraded(stored);
  upgraded.update(now, 1);
  EXPECT_THAT(texts_of(notes({}, now)), ElementsAre(HasSubstr("dropped erased strokes before history_days")));
  now.time_us += kLostShownUs;
  EXPECT_THAT(texts_of(notes({}, now)), IsEmpty());
}

}  // namespace
}  // namespace inkmesh::node::disk_watch_test
