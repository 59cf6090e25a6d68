// inkmesh status, where other nodes give no status.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/cluster_config.h"
#include "cli/common/commands.h"
#include "cli/fake_node.h"
#include "support/test_clock.h"

namespace inkmesh::cli::status_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

const std::string kHead = "HTTP/1.1 200 OK\r\n\r\n";

/// The output of the command if ws1 has no problems, and `answer` comes from the address of ws2 and ws3.
std::string printed(const std::string& answer) {
  const Server others(answer);
  const std::string client = R"(","client":")" + format_address(others.address()) + "\"}";
  const Server ws1(kHead + R"({"node":"ws1","ready":true,"problems":[],"nodes":[{"id":"ws1"},{"id":"ws2)" + client +
                   R"(,{"id":"ws3)" + client + "]}");
  StatusArguments arguments;
  arguments.url = format_address(ws1.address());
  ::testing::internal::CaptureStdout();
  EXPECT_EQ(run_status(arguments), kOk);
  return ::testing::internal::GetCapturedStdout();
}

TEST(StatusCommand, SaysWhyTheProblemsOfANodeAreUnknown) {
  stop_clock();  // the command gives other nodes only a second
  const std::string failed = printed("SSH-2.0-OpenSSH\r\n\r\n");
  EXPECT_THAT(failed, Not(HasSubstr("No problems")));
  EXPECT_THAT(failed, ::testing::ContainsRegex("\n- ws2, ws3: 127.0.0.1:[0-9]+: this is not an HTTP server\n"));

  const std::string balanced = printed(kHead + R"({"node":"ws1","ready":true})");
  EXPECT_THAT(balanced, Not(HasSubstr("No problems")));
  EXPECT_THAT(balanced, HasSubstr("\n- ws2, ws3: another node answers at http://127.0.0.1:"));
  run_clock_without_stalls();
}

}  // namespace
}  // namespace inkmesh::cli::status_test
