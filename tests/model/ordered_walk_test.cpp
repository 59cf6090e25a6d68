#include "model/ordered_walk.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "model/mix.h"
#include "support/painting.h"

namespace inkmesh::core::ordered_walk_test {
namespace {

using Direction = OrderedWalk::Direction;

constexpr std::size_t kLimitBytes = 100'000;

struct Logs {
  std::map<Origin, Strokes> origins;
  std::size_t reads = 0;
  std::size_t entries_read = 0;

  void add(std::uint64_t origin_number, TimeUs ts, std::size_t bytes) {
    const Origin origin = "ws1~" + epoch_from_bits(mix(origin_number));
    Strokes& log = origins[origin];
    log.push_back(
        std::make_shared<const Stroke>(Stroke{"c", origin, log.size() + 1, ts, "ann", 1, std::string(bytes, '1')}));
  }

  OrderedWalk walk(Direction direction, std::size_t expected = SIZE_MAX) const {
    std::vector<OrderedWalk::Part> parts;
    for (const auto& [origin, log] : origins)
      parts.push_back({origin, 0, log.size(), log.back()->ts});
    return {direction, parts, expected};
  }

  /// Reads as a store does: origin by origin, up to a limit.
  Strokes step(OrderedWalk& walk) {
    const OrderedWalk::Window window = walk.next_window();
    Strokes entries;
    std::size_t bytes = 0;
    bool is_cut = false;
    for (const auto& [origin, last] : window.upto.seqs()) {
      for (Seq seq = window.after.at(origin); seq < last && !is_cut; ++seq) {
        bytes += stroke_bytes(*origins[origin][seq]);
        is_cut = !entries.empty() && bytes > kLimitBytes;
        if (!is_cut) entries.push_back(origins[origin][seq]);
      }
    }
    ++reads;
    entries_read += entries.size();
    const OrderedWalk::Merged merged = walk.merge(window, entries, is_cut, kLimitBytes);
    EXPECT_TRUE(merged.unreadable.empty());
    return merged.entries;
  }

  Strokes in_order(Direction direction) const {
    Strokes all;
    for (const auto& [origin, log] : origins)
      all.insert(all.end(), log.begin(), log.end());
    std::sort(all.begin(), all.end(), painting::is_earlier);
    if (direction == Direction::backward) std::reverse(all.begin(), all.end());
    return all;
  }
};

TEST(OrderedWalk, GivesEachEntryOnceInTheOrderOfPainting) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    Random random(seed);
    const auto below = [&random](std::uint64_t end) { return random.next() % end; };
    Logs logs;
    const std::uint64_t origins = 1 + below(40);
    const std::uint64_t time_steps = 1 + below(3);  // with 1, all times are equal
    TimeUs ts = 1;
    for (std::uint64_t left = below(600), origin = 0; left > 0; --left) {
      if (below(3) == 0) origin = below(origins);
      logs.add(origin, ts += below(time_steps), below(20) == 0 ? below(kDataBytesMax) : 10);
    }
    for (const Direction direction : {Direction::forward, Direction::backward}) {
      OrderedWalk walk = logs.walk(direction, 1 + below(300));
      Strokes passed;
      while (!walk.has_ended()) {
        ASSERT_LT(logs.reads, 100'000U) << "seed " << seed;
        // The caller need not use all that it gets.
        for (const StrokePtr& entry : logs.step(walk)) {
          if (below(50) == 0) break;
          walk.pass(*entry);
          passed.push_back(entry);
        }
      }
      ASSERT_TRUE(passed == logs.in_order(direction)) << "seed " << seed;
    }
  }
}

TEST(OrderedWalk, ReadsLittleMoreThanItGivesHoweverTheOriginsOverlap) {
  constexpr std::uint64_t strokes = 30'000;
  struct Shape {
    std::uint64_t at_once;
    std::uint64_t restart_every;
    std::uint64_t others_one_in = 1;  ///< the first origin has the rest
  };
  for (const auto [at_once, restart_every, others_one_in] :
       {Shape{1, strokes}, {3, strokes}, {50, strokes}, {1, 6}, {3, 90}, {3, 3000}, {20, strokes, 10}, {1, 300}}) {
    for (const Direction direction : {Direction::forward, Direction::backward}) {
      Logs logs;
      for (std::uint64_t stroke = 0; stroke < strokes; ++stroke)
        logs.add(stroke / restart_every * at_once + (stroke % others_one_in == 0 ? mix(stroke) % at_once : 0),
                 1 + stroke, 10);
      for (OrderedWalk walk = logs.walk(direction); !walk.has_ended();) {
        for (const StrokePtr& entry : logs.step(walk))
          walk.pass(*entry);
      }
      EXPECT_LT(logs.entries_read, 3 * strokes) << at_once << " " << restart_every;
      EXPECT_LT(logs.reads, strokes / 50) << at_once << " " << restart_every;
    }
  }
}

TEST(OrderedWalk, NamesAnOriginThatCannotBeReadAndContinuesWithoutItWhenTold) {
  Logs logs;
  logs.add(1, 10, 1);
  logs.add(2, 20, 1);
  OrderedWalk walk = logs.walk(Direction::forward);
  const Strokes all = logs.in_order(Direction::forward);
  const OrderedWalk::Merged merged = walk.merge(walk.next_window(), {all[1]}, false, kLimitBytes);
  EXPECT_TRUE(merged.entries.empty());
  EXPECT_EQ(merged.unreadable, std::vector<Origin>{all[0]->origin});
  walk.skip(all[0]->origin);
  EXPECT_TRUE(logs.step(walk) == Strokes{all[1]});
}

}  // namespace
}  // namespace inkmesh::core::ordered_walk_test
