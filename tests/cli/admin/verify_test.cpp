// inkmesh verify, at nodes that give the answers of a test.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <string>
#include <vector>

#include "base/cluster_config.h"
#include "cli/admin/repair_watch.h"
#include "cli/common/commands.h"
#include "cli/fake_node.h"

namespace inkmesh::cli::verify_test {
namespace {

using ::testing::HasSubstr;

std::string state(const std::string& members) {
  return R"({"began":1,"checked_bytes":1024,"all_bytes":4096,)" + members + "}";
}

/// Answers each GET with the next text, and then with the last one.
class CheckedNode {
 public:
  explicit CheckedNode(std::vector<std::string> answers)
      : answers_(std::move(answers)), server_([this](int fd, const std::string& request) {
          const bool posts = request.compare(0, 4, "POST") == 0;
          if (posts) ++posts_;
          const std::string body = posts ? "{}" : answers_[std::min(next_, answers_.size() - 1)];
          if (!posts) ++next_;
          const std::string answer = (posts ? "HTTP/1.1 202 Accepted\r\n\r\n" : "HTTP/1.1 200 OK\r\n\r\n") + body;
          ::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL);
        }) {}

  VerifyArguments arguments() const {
    VerifyArguments arguments;
    arguments.url = format_address(server_.address());
    return arguments;
  }
  int posts() const {
    return posts_;
  }

 private:
  std::vector<std::string> answers_;
  std::size_t next_ = 0;
  std::atomic<int> posts_ = 0;
  Server server_;
};

struct Outcome {
  int code = 0;
  std::string text;
};

Outcome run(const VerifyArguments& arguments) {
  ::testing::internal::CaptureStderr();
  const int code = run_verify(arguments);
  return {code, ::testing::internal::GetCapturedStderr()};
}

const std::string kBefore =
    state(R"("running":false,"asked":false,"whole":5,"damaged":0,"repaired":0,"waiting":0,"lost":0)");
const std::string kDuring =
    state(R"("running":true,"asked":true,"whole":5,"damaged":1,"repaired":0,"waiting":1,"lost":0)");

TEST(VerifyCommand, WaitsForTheEndOfThePassAndOfTheRepairs) {
  const CheckedNode node(
      {kBefore, kDuring,
       state(R"("running":false,"asked":false,"whole":9,"damaged":2,"repaired":1,"waiting":1,"lost":0)"),
       state(R"("running":false,"asked":false,"whole":9,"damaged":2,"repaired":2,"waiting":0,"lost":0)")});
  const Outcome outcome = run(node.arguments());
  EXPECT_EQ(outcome.code, kOk);
  EXPECT_EQ(node.posts(), 1);
  EXPECT_THAT(outcome.text, HasSubstr("25 % of 4.0 KiB checked"));
  EXPECT_THAT(outcome.text, HasSubstr("2 damaged records. Everything is repaired, and nothing is lost"));
}

TEST(VerifyCommand, LostStrokesAreAFailure) {
  const CheckedNode node(
      {kBefore, state(R"("running":false,"asked":false,"whole":9,"damaged":3,"repaired":2,"waiting":0,"lost":1)")});
  VerifyArguments arguments = node.arguments();
  arguments.quiet = true;
  const Outcome outcome = run(arguments);
  EXPECT_EQ(outcome.code, kFailed);
  EXPECT_THAT(outcome.text, HasSubstr("1 stroke is LOST: no node has a copy. `inkmesh status` names the drawings"));
}

TEST(VerifyCommand, StrokesThatWereLostBeforeAreAFailure) {
  const std::string lost =
      R"("damaged":0,"repaired":0,"waiting":0,"lost":2,"lost_strokes":[{"channel":"drawing_a"},{"channel":"drawing_b"}])";
  const CheckedNode node({state(R"("running":false,"asked":false,"whole":5,)" + lost),
                          state(R"("running":false,"asked":false,"whole":9,)" + lost)});
  const Outcome outcome = run(node.arguments());
  EXPECT_EQ(outcome.code, kFailed);
  EXPECT_THAT(outcome.text,
              HasSubstr("this check has found no new damage. Up to 2 strokes are LOST in drawing_a, drawing_b: no node "
                        "has a copy. This loss was known before this check"));
}

TEST(VerifyCommand, OneDamagedRecordMayStandForManyErasedStrokes) {
  const CheckedNode node(
      {kBefore, state(R"("running":false,"asked":false,"whole":9,"damaged":1,"repaired":0,"waiting":0,"lost":3000)")});
  EXPECT_THAT(
      run(node.arguments()).text,
      HasSubstr("1 damaged record. Up to 3000 strokes are LOST: no node has a copy. The number includes strokes "
                "that were already erased"));
}

TEST(VerifyCommand, TheEarlierCheckOfAnotherNodeIsNoResult) {
  const CheckedNode balancer(
      {state(R"("node":"ws1","running":false,"whole":5)"), state(R"("node":"ws2","running":false,"whole":3)")});
  EXPECT_THAT([&balancer] { run_verify(balancer.arguments()); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr("ws1 and ws2 both answer at")));
}

TEST(VerifyCommand, TheErrorAboutALoadBalancerShowsNoSecretsOfItsAddress) {
  const CheckedNode balancer(
      {state(R"("node":"ws1","running":false,"whole":5)"), state(R"("node":"ws2","running":false,"whole":3)")});
  VerifyArguments arguments = balancer.arguments();
  const std::string expected = "both answer at http://" + arguments.url + "/, so";
  arguments.url = "http://ops:secret@" + arguments.url + "/?token=secret";
  EXPECT_THAT([&arguments] { run_verify(arguments); },
              ::testing::ThrowsMessage<std::runtime_error>(HasSubstr(expected)));
}

TEST(RepairWatch, WaitsAsLongAsRepairsAreUnderWay) {
  using std::chrono::minutes;
  using std::chrono::seconds;
  const RepairWatch::Clock::time_point ended{};
  RepairWatch watch(ended);
  EXPECT_TRUE(watch.goes_on(100, 0, 90, ended));
  EXPECT_TRUE(watch.goes_on(100, 50, 40, ended + seconds(59)));
  EXPECT_TRUE(watch.goes_on(100, 57, 33, ended + seconds(110)));
  EXPECT_TRUE(watch.goes_on(100, 57, 33, ended + seconds(169)));
  EXPECT_FALSE(watch.goes_on(100, 57, 33, ended + seconds(170))) << "nobody sends the others";
  EXPECT_TRUE(watch.goes_on(100, 90, 0, ended + seconds(180))) << "more may be counted in a moment";
  EXPECT_FALSE(watch.goes_on(100, 90, 0, ended + seconds(182)));
  EXPECT_FALSE(watch.goes_on(100, 91, 5, ended + minutes(30)));
  EXPECT_FALSE(RepairWatch(ended).goes_on(0, 0, 0, ended)) << "nothing is damaged";
}

TEST(VerifyCommand, CanLeaveTheNodeAlone) {
  const CheckedNode node({kBefore});
  VerifyArguments arguments = node.arguments();
  arguments.no_wait = true;
  EXPECT_EQ(run(arguments).code, kOk);
  EXPECT_EQ(node.posts(), 1);
}

TEST(VerifyCommand, ExplainsRefusals) {
  const auto refusal = [](const std::string& status) {
    const Server server("HTTP/1.1 " + status + "\r\n\r\n{\"message\":\"why\"}");
    VerifyArguments arguments;
    arguments.url = format_address(server.address());
    try {
      run_verify(arguments);
    } catch (const std::runtime_error& error) {
      return std::string(error.what());
    }
    return std::string("accepted");
  };
  EXPECT_THAT(refusal("404 Not Found"), HasSubstr("it is not the client address of a node"));
  EXPECT_THAT(refusal("401 Unauthorized"), HasSubstr("--token names it (why)"));
  EXPECT_THAT(refusal("403 Forbidden"), HasSubstr("the right admin"));
}

}  // namespace
}  // namespace inkmesh::cli::verify_test
