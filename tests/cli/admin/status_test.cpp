// inkmesh status, at servers that stand for nodes and load balancers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <string>
#include <utility>

#include "base/cluster_config.h"
#include "cli/common/commands.h"
#include "cli/common/json_slice.h"
#include "cli/fake_node.h"
#include "support/test_clock.h"

namespace inkmesh::cli::status_test {
namespace {

using ::testing::AllOf;
using ::testing::ContainsRegex;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

const std::string kOkHead = "HTTP/1.1 200 OK\r\n\r\n";
const std::string kNotPassedOn = "HTTP/1.1 504 Gateway Timeout\r\n\r\n{\"message\":\"it does not answer\"}";

/// One address for the nodes ws1, ws2 …, which all advertise it.
class Balancer {
 public:
  /// The whole HTTP answer. `wanted`: the number in `?node=ws3`; 0: there is no query. `count`: of earlier requests.
  using Answer = std::function<std::string(const Balancer& self, int wanted, int count)>;

  Balancer(int nodes, Answer answer)
      : nodes_(nodes), answer_(std::move(answer)), server_([this](int fd, const std::string& request) {
          const std::string query = "?node=ws";
          const std::size_t at = request.find(query);
          const int wanted = at == std::string::npos ? 0 : std::stoi(request.substr(at + query.size()));
          const std::string bytes = answer_(*this, wanted, count_++);
          ::send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        }) {
    port_ = server_.address().port;
  }

  std::string address() const {
    return format_address({"127.0.0.1", port_});
  }

  /// `members` replace those of a healthy node. `advertised`: by default this address.
  std::string status(int number, const std::string& members = {}, const std::string& advertised = {}) const {
    std::string list;
    for (int i = 1; i <= nodes_; ++i) {
      list += std::string(i == 1 ? "" : ",") + R"({"id":"ws)" + std::to_string(i) + R"(","client":")" +
              (advertised.empty() ? address() : advertised) + "\"}";
    }
    return kOkHead + R"({"node":"ws)" + std::to_string(number) + R"(","ready":true,"problems":[],"nodes":[)" + list +
           "]" + (members.empty() ? "" : "," + members) + "}";
  }

 private:
  const int nodes_;
  const Answer answer_;
  int count_ = 0;
  std::atomic<std::uint16_t> port_ = 0;
  Server server_;
};

struct Outcome {
  int code = 0;
  std::string out;
  std::string err;
};

class StatusCommand : public ::testing::Test {
 protected:
  void SetUp() override {
    stop_clock();  // no timeout ends, however slow the machine is
    arguments.check = true;
  }
  void TearDown() override {
    run_clock_without_stalls();
  }

  Outcome run(const std::string& url) {
    arguments.url = url;
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const int code = run_status(arguments);
    return {code, ::testing::internal::GetCapturedStdout(), ::testing::internal::GetCapturedStderr()};
  }

  StatusArguments arguments;
};

const std::string kDiskProblem = R"("problems":["The disk fails."])";

TEST_F(StatusCommand, AsksAllNodesThroughAStickyBalancer) {
  const Balancer balancer(60, [](const Balancer& self, int wanted, int /*count*/) {
    return self.status(std::max(wanted, 1), wanted >= 59 ? kDiskProblem : "");
  });
  const Outcome checked = run(balancer.address());
  EXPECT_EQ(checked.code, kHasProblems);
  EXPECT_THAT(checked.out, StartsWith("1 problem. 60 of 60 nodes answered.\n\nProblems:\n- The disk fails.\n\nNODE "));
  EXPECT_THAT(checked.out, Not(HasSubstr("EPOCH")));
  arguments.check = false;
  arguments.details = true;
  const Outcome plain = run(balancer.address());
  EXPECT_EQ(plain.code, kOk);
  EXPECT_THAT(plain.out, AllOf(StartsWith("1 problem."), HasSubstr("EPOCH")));
}

TEST_F(StatusCommand, FindsNodesThatIgnoreTheQueryBehindABalancer) {
  const Balancer balancer(3, [](const Balancer& self, int /*wanted*/, int count) {
    return self.status(count == 9 ? 3 : 1 + count % 2, count == 9 ? kDiskProblem : "");
  });
  EXPECT_THAT(run(balancer.address()).out, StartsWith("1 problem. 3 of 3 nodes answered."));
}

TEST_F(StatusCommand, AsksANodeAtItsOwnAddressIfTheQuestionIsNotPassedOn) {
  const Balancer second(2, [](const Balancer& self, int /*wanted*/, int /*count*/) { return self.status(2); });
  const Balancer first(2, [&second](const Balancer& self, int wanted, int /*count*/) {
    return wanted == 0 ? self.status(1, {}, second.address()) : kNotPassedOn;
  });
  const Outcome outcome = run(first.address());
  EXPECT_EQ(outcome.code, kOk);
  EXPECT_THAT(outcome.out, StartsWith("No problems. 2 of 2 nodes answered.\n"));
}

TEST_F(StatusCommand, CannotTellIfANodeGivesNoStatus) {
  const std::pair<std::string, std::string> cases[] = {
      {"SSH-2.0-OpenSSH\r\n\r\n", "127.0.0.1:[0-9]+: "},
      {kOkHead + R"({"node":"ws1","ready":true})", "only other nodes answer at 127.0.0.1:"},
      {kOkHead + R"({"node":"ws9","ready":true})", "only other nodes answer at 127.0.0.1:"},
      {kOkHead + R"({"node":"ws1"})", "only other nodes answer at 127.0.0.1:"},
      {kOkHead + "{}", ".* answers with HTTP status 200"},
      {"HTTP/1.1 503 Unavailable\r\n\r\n", ".* answers with HTTP status 503"}};
  for (const auto& [answer, reason] : cases) {
    const Server others(answer);
    const Balancer first(3, [&others](const Balancer& self, int wanted, int /*count*/) {
      return wanted == 0 ? self.status(1, {}, format_address(others.address())) : kNotPassedOn;
    });
    const Outcome outcome = run(first.address());
    EXPECT_EQ(outcome.code, kCannotTell);
    EXPECT_THAT(outcome.out,
                AllOf(StartsWith("Cannot tell. 1 of 3 nodes answered."), ContainsRegex("\n- ws2, ws3: " + reason)));
  }
}

TEST_F(StatusCommand, BlamesTheTokenOnlyForANodeThatHasAnswered) {
  const Server only_second(kOkHead + R"({"node":"ws2"})");
  const Balancer first(3, [&only_second](const Balancer& self, int wanted, int /*count*/) {
    return wanted == 0 ? self.status(1, {}, format_address(only_second.address())) : kNotPassedOn;
  });
  EXPECT_THAT(run(first.address()).out,
              AllOf(HasSubstr("\n- ws2: the status needs a token"), HasSubstr("\n- ws3: only other nodes answer")));
}

TEST_F(StatusCommand, AsksNodesThatOnlyAnotherNodeLists) {
  const Balancer longer(3, [](const Balancer& /*self*/, int /*wanted*/, int /*count*/) { return kNotPassedOn; });
  const Balancer first(2, [&longer](const Balancer& self, int wanted, int /*count*/) {
    return wanted == 0 ? self.status(1) : longer.status(wanted);
  });
  EXPECT_THAT(run(first.address()).out,
              AllOf(StartsWith("1 problem. 3 of 3 nodes answered."), HasSubstr("different node lists")));
}

TEST_F(StatusCommand, GivesScriptsTheVerdictAsJson) {
  const Balancer balancer(2, [](const Balancer& self, int wanted, int /*count*/) {
    return wanted == 0 ? self.status(1, kDiskProblem) : kNotPassedOn;
  });
  arguments.json = true;
  const Outcome outcome = run(balancer.address());
  EXPECT_EQ(outcome.code, kHasProblems) << "a known problem outweighs a missing status";
  ASSERT_EQ(json_mistake(outcome.out), "");
  EXPECT_THAT(
      outcome.out,
      AllOf(StartsWith(R"({"verdict":"problems","problems":["The disk fails."],"unknown":["ws2: )"),
            HasSubstr(R"("state":"ready","status":{"node":"ws1")"), HasSubstr(R"("state":"no answer","status":null)")));
  arguments.check = false;
  EXPECT_EQ(kOkHead + run(balancer.address()).out, balancer.status(1, kDiskProblem) + "\n");
}

TEST_F(StatusCommand, WaitsThroughARestartAndSaysForWhat) {
  const Balancer node(1, [](const Balancer& self, int /*wanted*/, int count) {
    if (count == 1) return std::string();
    const std::string progress = R"("problems":["ws1 has moved )" + std::to_string(count) + R"( %."])";
    return self.status(1, count == 2 || count == 3 ? progress : "");
  });
  arguments.check = false;
  arguments.wait_s = 60;
  const Outcome outcome = run(node.address());
  EXPECT_EQ(outcome.code, kOk);
  EXPECT_THAT(outcome.err, ContainsRegex("ended:\n- .*127.0.0.1.*ended:\n- ws1 has moved 2 %.\n$"));
  EXPECT_THAT(outcome.out, StartsWith("No problems."));
}

TEST_F(StatusCommand, StopsWaitingWhenTheTimeIsOverOrTheTokenIsMissing) {
  const Balancer node(1, [](const Balancer& self, int /*wanted*/, int /*count*/) {
    advance_clock(std::chrono::seconds(1));
    return self.status(1, kDiskProblem);
  });
  arguments.wait_s = 1;
  EXPECT_EQ(run(node.address()).code, kHasProblems);
  const Server closed(kOkHead + R"({"node":"ws1","nodes":[]})");
  const Outcome outcome = run(format_address(closed.address()));
  EXPECT_EQ(outcome.code, kCannotTell);
  EXPECT_THAT(outcome.out, AllOf(StartsWith("Cannot tell. No node gave its status."), HasSubstr("the right admin")));
}

TEST_F(StatusCommand, SaysHowToCheckATokenThatWasNotEnough) {
  const Server closed(kOkHead + R"({"node":"ws1","nodes":[]})");
  EXPECT_THAT(run(format_address(closed.address())).out, Not(HasSubstr("inkmesh token --check")));
  arguments.token = "expired";
  EXPECT_THAT(run(format_address(closed.address())).out, HasSubstr("inkmesh token --check"));
}

}  // namespace
}  // namespace inkmesh::cli::status_test
