// Strokes count as old only when they are, whatever the clocks showed.
#include "core/log/witnessed_time.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <variant>
#include <vector>

#include "support/sanitizers.h"

namespace inkmesh::core::witnessed_time_test {
namespace {

constexpr std::int64_t kHour = 3600;
constexpr std::int64_t kDay = 24 * kHour;
constexpr TimeUs kStartUs = 1'800'000'000'000'000;

/// A node's store over many processes, with a clock that may be wrong. All times are in seconds.
struct Machine {
  /// `s`: for so long.
  void run(std::int64_t s, bool draws = true) {
    for (const std::int64_t end = real_s + s; real_s < end;) {
      pass(std::min(kHour, end - real_s));
      time->tick();
      keep();
      if (draws) draw();
    }
  }
  void start() {
    monotonic_ms = 5'000'000;
    time = std::make_unique<WitnessedTime>(turn, notes);
    pass(0);
    time->begin();
  }
  /// Killed: only what has been stored counts.
  void kill(std::int64_t off_s) {
    time.reset();
    real_s += off_s;
  }
  void restart() {
    kill(1);
    start();
  }
  TimeUs wall_us() const {
    return kStartUs + static_cast<TimeUs>((real_s + clock_error_s) * 1'000'000);
  }
  /// A stroke comes now. Its time is this machine's, or that of another one.
  void draw(std::int64_t error_s = 0) {
    const TimeUs ts = wall_us() + static_cast<TimeUs>(error_s * 1'000'000);
    time->came(ts);
    strokes.push_back({ts, real_s});
    keep();
  }
  void pass(std::int64_t s) {
    real_s += s;
    monotonic_ms += static_cast<MonotonicMs>(s) * 1000;
    turn.begin(Now{monotonic_ms, wall_us()}, effects);
  }
  void keep() {
    for (const Effect& effect : effects) {
      const auto& note = std::get<MetaEntry>(effect);
      EXPECT_LE(note.value.size(), kMetaBytesMax);
      notes[note.name] = note.value;
      ++stored;
    }
    effects.clear();
  }

  struct Drawn {
    TimeUs ts = 0;
    std::int64_t came_s = 0;
  };
  /// The strokes that `keep: days` would remove now.
  std::vector<Drawn> old(std::uint32_t days) const {
    std::vector<Drawn> old;
    const TimeUs before = time->older_than(days);
    std::copy_if(strokes.begin(), strokes.end(), std::back_inserter(old),
                 [before](const Drawn& stroke) { return stroke.ts < before; });
    return old;
  }

  Turn turn;
  Effects effects;
  std::map<std::string, std::string> notes;
  std::unique_ptr<WitnessedTime> time;
  std::vector<Drawn> strokes;
  MonotonicMs monotonic_ms = 0;
  std::int64_t real_s = 0;
  std::int64_t clock_error_s = 0;
  std::size_t stored = 0;
};

TEST(WitnessedTime, StrokesOfAClockNinetyDaysBehindStayWhenItIsSetRight) {
  for (const bool while_off : {false, true}) {
    Machine machine;
    machine.clock_error_s = -90 * kDay;
    machine.start();
    machine.run(2 * kDay);
    if (while_off) machine.kill(60);
    machine.clock_error_s = 0;
    if (while_off) machine.start();
    machine.run(kHour);
    machine.restart();
    machine.run(kDay);
    EXPECT_TRUE(machine.old(30).empty());
    EXPECT_GE(machine.time->ms_until_older(machine.strokes.front().ts, 30), MonotonicMs{26} * 86'400'000);
    machine.run(26 * kDay);
    EXPECT_TRUE(machine.old(30).empty());
    machine.run(3 * kDay);
    const std::size_t old = machine.old(30).size();
    EXPECT_GT(old, 24U) << "the first day's are over 30 days old";
    EXPECT_LT(old, 50U);
  }
}

TEST(WitnessedTime, StrokesStayWhileTheClockIsNinetyDaysAhead) {
  Machine machine;
  machine.start();
  machine.run(40 * kDay);
  machine.kill(60);
  machine.clock_error_s = 90 * kDay;
  machine.start();
  machine.run(2 * kDay);
  const std::vector<Machine::Drawn> old = machine.old(30);
  ASSERT_FALSE(old.empty());
  EXPECT_GE(machine.real_s - old.back().came_s, 30 * kDay);
}

TEST(WitnessedTime, WithARightClockStrokesAreOldInTime) {
  Machine machine;
  machine.start();
  for (int days = 0; days < 200; ++days) {
    machine.run(kDay);
    if (days % 10 == 9) machine.kill(120);
    if (days % 10 == 9) machine.start();
  }
  ASSERT_FALSE(machine.old(30).empty());
  EXPECT_LT(machine.real_s - machine.old(30).back().came_s, 30 * kDay + 5 * kHour);
  EXPECT_LT(machine.stored, 200U * 26);
}

TEST(WitnessedTime, AStoreOfAnEarlierReleaseKeepsItsStrokesForTheWholeTimeOnceMore) {
  Machine machine;
  machine.start();
  machine.strokes = {{kStartUs - TimeUs{400} * 86'400'000'000, -400 * kDay}};
  machine.run(29 * kDay);
  EXPECT_TRUE(machine.old(30).empty());
  machine.run(2 * kDay);
  EXPECT_FALSE(machine.old(30).empty());
}

TEST(WitnessedTime, ARefilledStoreWritesTheRecordSeldom) {
  Machine machine;
  machine.start();
  machine.run(100 * kDay, false);
  std::mt19937 random(1);
  const std::size_t before = machine.stored;
  for (int i = 0; i < 20'000; ++i)
    machine.draw(-static_cast<std::int64_t>(random() % (2000U * 86'400U)));
  EXPECT_LT(machine.stored - before, 30U);
  EXPECT_TRUE(machine.old(30).empty()) << "another node's clock may have been wrong";
  machine.run(32 * kDay);
  EXPECT_GT(machine.old(30).size(), 19'000U);
}

/// Any clocks, any processes: what counts as old is old.
TEST(WitnessedTime, ErrsOnlyOnTheSideOfKeepingLonger) {
  for (unsigned seed = 1; seed <= random_rounds(40); ++seed) {
    std::mt19937 random(seed);
    const auto below = [&random](std::int64_t most) {
      return static_cast<std::int64_t>(random() % static_cast<std::uint64_t>(most));
    };
    Machine machine;
    machine.start();
    for (int i = 0; i < 120; ++i) {
      switch (below(6)) {
        case 0:
          machine.clock_error_s = below(3) == 0 ? 0 : below(400 * kDay) - 200 * kDay;
          break;
        case 1:
          machine.kill(below(2) == 0 ? below(600) : below(20 * kDay));
          if (below(4) == 0) machine.clock_error_s = below(400 * kDay) - 200 * kDay;
          machine.start();
          break;
        case 2:
          machine.draw(below(300 * kDay) - 200 * kDay);
          break;
        default:
          machine.run(below(10 * kDay), below(2) == 0);
      }
      for (const std::uint32_t days : {1U, 30U}) {
        // Strokes are in the order of their arrival, so the last old one is the youngest.
        const TimeUs before = machine.time->older_than(days);
        const auto youngest = std::find_if(machine.strokes.rbegin(), machine.strokes.rend(),
                                           [before](const Machine::Drawn& stroke) { return stroke.ts < before; });
        if (youngest == machine.strokes.rend()) continue;
        ASSERT_GE(machine.real_s - youngest->came_s, days * kDay - 60) << "seed " << seed << ", step " << i;
      }
    }
  }
}

}  // namespace
}  // namespace inkmesh::core::witnessed_time_test
