// Runs with random faults: they repeat exactly, and the checker finds violations. CMakeLists.txt has the runs of many seeds.
#include <gtest/gtest.h>

#include <set>

#include "options.h"
#include "run.h"
#include "support/sanitizers.h"

namespace inkmesh::sim::runs_test {
namespace {

TEST(Runs, TheSameSeedGivesTheSameTraceAndOtherSeedsGiveOthers) {
  std::set<std::uint64_t> traces;
  for (std::uint64_t seed = 1; seed <= random_rounds(12); ++seed) {
    const Options options = draw_options(seed);
    const Result first = run(options);
    const Result second = run(options);
    EXPECT_EQ(first.trace_hash, second.trace_hash) << describe(options);
    EXPECT_EQ(first.steps, second.steps) << describe(options);
    EXPECT_TRUE(traces.insert(first.trace_hash).second) << describe(options);
  }
}

TEST(Runs, RecordingDoesNotChangeARun) {
  const Options options = draw_options(3);
  const Result recorded = run(options, true);
  EXPECT_EQ(recorded.trace_hash, run(options).trace_hash);
  EXPECT_FALSE(recorded.history.empty());
}

TEST(Checker, FindsViolations) {
  Agenda agenda;
  Options options;
  options.ack = 2;
  store::MemoryStore one;
  store::MemoryStore two;
  const auto stroke = std::make_shared<Stroke>();
  *stroke = Stroke{"drawing", "ws1~00000000", 1, 5, "ann", 1, "{}", false};

  Checker unpublished(agenda, options);
  unpublished.observed(stroke);
  EXPECT_TRUE(unpublished.first_violation());

  Checker short_of_copies(agenda, options);
  short_of_copies.add_disk("ws1", one);
  short_of_copies.add_disk("ws2", two);
  short_of_copies.published("drawing", "ann", 1, {"{}", nullptr});
  short_of_copies.observed(stroke);
  Append append{1, 1, {Append::Item{stroke, 1}}};
  ASSERT_EQ(one.append({&append}).result, store::WriteResult::ok);
  EXPECT_FALSE(short_of_copies.first_violation());
  short_of_copies.acked(SendAck{1, 1, "drawing", "ws1~00000000", 1, 5, 2, false}, "ann", 1, {{"ws1", "ws2"}});
  ASSERT_TRUE(short_of_copies.first_violation());
  EXPECT_NE(short_of_copies.first_violation()->text.find("there are 1"), std::string::npos);

  Checker two_contents(agenda, options);
  two_contents.published("drawing", "ann", 1, {"{}", nullptr});
  two_contents.observed(stroke);
  const auto other = std::make_shared<Stroke>(*stroke);
  other->ts = 6;
  two_contents.observed(other);
  EXPECT_TRUE(two_contents.first_violation());
}

}  // namespace
}  // namespace inkmesh::sim::runs_test
