#include "services/yjs/clocks.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "parsed.h"
#include "samples.h"
#include "services/yjs/summary.h"

namespace inkmesh::yjs::clocks_test {
namespace {

using test::from_hex;
using test::summary_of;
using test::typed;

TEST(ClockSet, HasWhatWasAdded) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 200; ++round) {
    ClockSet clocks;
    std::set<std::pair<YjsClient, Clock>> model;
    for (int i = 0; i < 30; ++i) {
      const YjsClient client = random() % 3;
      const Clock begin = random() % 40;
      const Clock end = begin + 1 + random() % 5;
      clocks.add({{client, begin}, end});
      for (Clock clock = begin; clock < end; ++clock)
        model.emplace(client, clock);
    }
    std::size_t size = 0;
    for (const auto& [first, end] : clocks.ranges())
      size += end - first.clock;
    ASSERT_EQ(size, model.size());
    for (YjsClient client = 0; client < 4; ++client) {
      for (Clock clock = 0; clock < 50; ++clock) {
        const bool here = model.count({client, clock}) > 0;
        const bool next = model.count({client, clock + 1}) > 0;
        ASSERT_EQ(clocks.has({{client, clock}, clock + 1}), here);
        ASSERT_EQ(clocks.has({{client, clock}, clock + 2}), here && next);
      }
    }
  }
}

TEST(StateVector, IsReadAndWritten) {
  const std::string bytes = from_hex("02 0503 0107");
  const auto vector = read_state_vector(bytes);
  ASSERT_TRUE(std::holds_alternative<StateVector>(vector));
  EXPECT_EQ(std::get<StateVector>(vector), (StateVector{{5, 3}, {1, 7}}));
  EXPECT_EQ(write_state_vector(std::get<StateVector>(vector)), bytes);
  EXPECT_EQ(std::get<StateVector>(read_state_vector(from_hex("03 0107 0503 0900"))), (StateVector{{5, 3}, {1, 7}}));
  for (const char* refused : {"", "01", "0101", "0205030504", "010101 00"})
    EXPECT_TRUE(std::holds_alternative<Refusal>(read_state_vector(from_hex(refused)))) << refused;
}

TEST(Summary, KnowsWhatIsNew) {
  Summary summary = summary_of(typed(1, 0, "abc"));
  EXPECT_TRUE(summary.has(typed(1, 1, "b")));
  EXPECT_TRUE(summary.has(Update()));
  EXPECT_FALSE(summary.has(typed(1, 2, "cd")));
  EXPECT_FALSE(summary.has(typed(2, 0, "a")));
  const Update deletion{{}, {{{1, 1}, 2}}};
  EXPECT_FALSE(summary.has(deletion));
  summary.add(deletion);
  EXPECT_TRUE(summary.has(deletion));
  EXPECT_GT(summary.memory_bytes(), 0U);
}

TEST(Summary, ClocksBehindAGapAreAskedForAgain) {
  Summary summary = summary_of(typed(1, 0, "abc"));
  summary.add(typed(1, 5, "f"));
  summary.add(typed(2, 1, "b"));
  summary.add(typed(3, 0, "x"));
  EXPECT_EQ(summary.state_vector(), (StateVector{{3, 1}, {1, 3}}));
  summary.add(typed(1, 3, "de"));
  EXPECT_EQ(summary.state_vector(), (StateVector{{3, 1}, {1, 6}}));
}

}  // namespace
}  // namespace inkmesh::yjs::clocks_test
