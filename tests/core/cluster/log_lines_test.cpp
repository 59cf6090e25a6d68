// Lines that a lasting fault repeats: at most one in ten seconds.
#include <gtest/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "core/cluster/turn.h"
#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::log_lines_test {
namespace {

TEST(LogLines, AFullDiskIsReportedOnceInTenSecondsWithACount) {
  CoreSettings settings = two_nodes();
  settings.nodes = {"me"};
  settings.replicas = settings.ack = 1;
  IndexedCore core(settings, {});
  Now now{1000, 1'000'000'000};
  Effects effects;
  const auto turn = [&](Event event) {
    Effects of_turn;
    core.step(std::move(event), now, of_turn);
    core.end_turn(now, of_turn);
    effects.insert(effects.end(), of_turn.begin(), of_turn.end());
    return of_turn;
  };
  turn(ConnOpened{1, "ann"});
  for (Op op = 1; op <= 1200; ++op) {
    now.monotonic_ms += 50;
    const auto append = first<Append>(turn(Publish{1, op, "drawing", "ann", op, "{}", false, std::nullopt}));
    if (append) turn(AppendFailed{append->ticket, AppendError::full});
    turn(Tick{});
  }
  std::vector<std::string> lines;
  for (const LogLine& line : all<LogLine>(effects)) {
    if (line.text.find("the store refused") != std::string::npos) lines.push_back(line.text);
  }
  ASSERT_GE(lines.size(), 5U) << "a minute";
  EXPECT_LE(lines.size(), 7U);
  EXPECT_NE(lines[1].find("more such lines in 10 s)"), std::string::npos) << lines[1];
}

TEST(LogLines, OnlyAMemberIsAdvisedToCompareAStrangersKey) {
  for (const bool is_removed : {false, true}) {
    CoreSettings settings = two_nodes();
    settings.state.nodes["ws1"].has_removed_us = is_removed;
    IndexedCore core(settings, {});
    start(core);
    Effects effects;
    core.step(StrangerRefused{"192.0.2.7", "its key is not listed"}, Now{2000, 1'000'000}, effects);
    const auto line = first<LogLine>(effects);
    ASSERT_TRUE(line);
    EXPECT_NE(line->text.find("192.0.2.7"), std::string::npos) << line->text;
    EXPECT_EQ(line->text.find("compare its key") == std::string::npos, is_removed) << line->text;
  }
}

TEST(LogLines, CausesAreLimitedOneByOneAndTheLastLineIsNotLost) {
  core::Turn turn;
  Effects effects;
  const auto at = [&](MonotonicMs ms) { turn.begin(Now{ms, ms * 1000}, effects); };
  at(1000);
  turn.log_repeated(Severity::error, "a", "a1");
  turn.log_repeated(Severity::error, "b", "b1");
  turn.log_repeated(Severity::error, "a", "a2");
  turn.log_repeated(Severity::info, "a", "a3");
  EXPECT_EQ(effects.size(), 2U);
  at(10'999);
  turn.log_left_out();
  EXPECT_EQ(effects.size(), 2U);
  at(11'000);
  turn.log_left_out();
  ASSERT_EQ(effects.size(), 3U);
  EXPECT_EQ(std::get<LogLine>(effects[2]).text, "a3 (and 1 more such line in 10 s)");
  EXPECT_EQ(std::get<LogLine>(effects[2]).severity, Severity::info);
  at(21'000);
  turn.log_left_out();
  turn.log_repeated(Severity::error, "a", "a4");
  EXPECT_EQ(effects.size(), 4U) << "the cause has been quiet for ten seconds";
}

}  // namespace
}  // namespace inkmesh::log_lines_test
