#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rapidjson/document.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <string>

#include "node/node.h"
#include "node/process/logging.h"
#include "support/test_clock.h"

namespace inkmesh::node::logging_test {
namespace {

TEST(Logging, TextHasKeysAndValues) {
  EXPECT_EQ(text_line("node started", {{"epoch", "5k2m9x1q"}, {"nodes", 3}}), "node started epoch=5k2m9x1q nodes=3");
  EXPECT_EQ(text_line("x", {{"path", "a b"}, {"empty", ""}, {"quote", "a\"b"}}),
            R"(x path="a b" empty="" quote="a\"b")");
}

TEST(Logging, ControlCharactersAreEscaped) {
  EXPECT_EQ(text_line("a\nb\x1b[31m", {{"k", "v\r\n2026 error forged"}}),
            R"(a\x0ab\x1b[31m k="v\x0d\x0a2026 error forged")");
  const std::string csi_and_override = "\xc2\x9b\xe2\x80\xaeü";  // NOLINT(misc-misleading-bidirectional)
  EXPECT_EQ(text_line("x", {{"sub", csi_and_override}}), "x sub=\\u009b\\u202eü");
  EXPECT_EQ(json_members(csi_and_override, {}), "\"msg\":\"\\u009b\\u202eü\"");
}

TEST(Logging, JsonLinesAreValidForAnyBytes) {
  for (const std::string& text : {std::string("plain"), std::string("quote\" back\\ new\n"),
                                  std::string("\xff\xfe bad"), std::string("\0nul", 4), std::string("ünï")}) {
    const std::string line = "{" + json_members(text, {{"k", text}, {"n", -5}, {"d", 1.5}}) + "}";
    rapidjson::Document json;
    json.Parse(line.data(), line.size());
    ASSERT_FALSE(json.HasParseError()) << line;
    EXPECT_EQ(line.find('\n'), std::string::npos);
    EXPECT_TRUE(json["msg"].IsString());
    EXPECT_TRUE(json["k"].IsString());
    EXPECT_EQ(json["n"].GetInt(), -5);
  }
}

TEST(LoggingDeathTest, EndProcessLogsTheReason) {
  EXPECT_EXIT(
      {
        stop_clock();  // the end waits for the lines, however long they take
        start_logging("info", false, "ws1");
        log(Severity::info, "before");
        end_process(kExitHalted, "the store failed");
      },
      ::testing::ExitedWithCode(kExitHalted), "before[^$]*ws1 the store failed exit_code=70");
}

/// What a process writes to standard error. `journal`: as a service of systemd, which names the stream of its journal.
std::string logged(bool journal, void (*work)()) {
  int ends[2];
  if (pipe(ends) != 0) return {};
  const pid_t child = fork();
  if (child == 0) {
    dup2(ends[1], STDERR_FILENO);
    struct stat file {};
    fstat(STDERR_FILENO, &file);
    const std::string stream = std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino + (journal ? 0 : 1));
    setenv("JOURNAL_STREAM", stream.c_str(), 1);
    stop_clock();  // finish_logging() waits for the lines, however long they take
    work();
    finish_logging();
    _exit(0);
  }
  close(ends[1]);
  std::string text;
  char buffer[4096];
  for (ssize_t got = 0; (got = read(ends[0], buffer, sizeof buffer)) > 0;)
    text.append(buffer, static_cast<std::size_t>(got));
  close(ends[0]);
  waitpid(child, nullptr, 0);
  return text;
}

TEST(Logging, ALineInTheJournalHasItsPriority) {
  const auto work = [] {
    start_logging("debug", false, "ws1");
    for (const Severity severity : {Severity::debug, Severity::info, Severity::warning, Severity::error})
      log(severity, "a line");
    set_log_format(true);
    log(Severity::warning, "json");
  };
  EXPECT_THAT(logged(true, work),
              ::testing::MatchesRegex("<7>2[^\n]* debug   ws1 a line\n<6>2[^\n]* info    ws1 a line\n"
                                      "<4>2[^\n]* warning ws1 a line\n<3>2[^\n]* error   ws1 a line\n"
                                      "<4>\\{\"ts\":\"[^\n]*\"msg\":\"json\"\\}\n"));
  const std::string elsewhere = logged(false, work);
  EXPECT_EQ(elsewhere.find('<'), std::string::npos) << elsewhere;
}

TEST(Logging, ALineThatComesAgainAndAgainIsCounted) {
  const std::string text = logged(false, [] {
    start_logging("info", false, "ws1");
    for (int i = 0; i < 69; ++i)
      log(Severity::error, "the store refused " + std::to_string(i) + " strokes: it is full");
    log(Severity::error, "another one");
  });
  EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 7) << text;
  EXPECT_NE(text.find("refused 0 strokes"), std::string::npos) << "the first one is there at once";
  EXPECT_NE(text.find("refused 68 strokes: it is full repeated=64\n"), std::string::npos);
  EXPECT_NE(text.find("another one"), std::string::npos);
}

/// Standard error is a pipe that nobody reads: it holds 64 KiB.
TEST(LoggingDeathTest, ABlockedReaderDoesNotBlockTheNode) {
  const auto log_into_a_full_pipe = [] {
    int ends[2];
    if (pipe(ends) != 0) _exit(1);
    const int real_stderr = dup(STDERR_FILENO);
    dup2(ends[1], STDERR_FILENO);
    start_logging("debug", false, "ws1");
    for (int i = 0; i < 20'000; ++i)
      log(Severity::debug, "a line");
    finish_logging();
    dup2(real_stderr, STDERR_FILENO);
    _exit(0);
  };
  EXPECT_EXIT(log_into_a_full_pipe(), ::testing::ExitedWithCode(0), "");
}

TEST(LoggingDeathTest, LinesThatWereDroppedAreCounted) {
  const auto read_late = [] {
    int ends[2];
    if (pipe(ends) != 0) _exit(1);
    dup2(ends[1], STDERR_FILENO);
    start_logging("debug", false, "ws1");
    for (int i = 0; i < 20'000; ++i)
      log(Severity::debug, "a line");
    log(Severity::debug, "the end");
    std::string text;
    for (char block[4096]; text.find("the end") == std::string::npos;)
      text.append(block, static_cast<std::size_t>(read(ends[0], block, sizeof block)));
    _exit(text.find("was dropped, because its reader was too slow") == std::string::npos ? 1 : 0);
  };
  EXPECT_EXIT(read_late(), ::testing::ExitedWithCode(0), "");
}

}  // namespace
}  // namespace inkmesh::node::logging_test
