#include "node/http/status_relay.h"

#include <gtest/gtest.h>

#include <map>

namespace inkmesh::node::status_relay_test {
namespace {

struct StatusRelayTest : testing::Test {
  std::uint64_t ask(ConnId conn, const NodeId& peer, MonotonicMs now_ms = 0) {
    return relay.begin(conn, peer, true, {}, now_ms).value_or(StatusWanted{}).request;
  }

  std::map<ConnId, server::HttpResponse> answers;
  StatusRelay relay{[this](ConnId conn, server::HttpResponse&& response) {
    EXPECT_TRUE(answers.emplace(conn, std::move(response)).second) << "answered twice";
  }};
};

TEST_F(StatusRelayTest, OnlyTheAskedPeerAnswersAndOnlyOnce) {
  const std::uint64_t request = ask(1, "ws2");
  relay.take("ws3", {request, "[3]"});
  relay.take("ws2", {request, "[2]"});
  relay.take("ws2", {request, "[2]"});
  relay.expire(StatusRelay::kTimeoutMs);
  EXPECT_EQ(answers.at(1).status, 200);
  EXPECT_EQ(answers.at(1).body, "[2]");
}

TEST_F(StatusRelayTest, APeerThatIsSilentOrCannotBeAskedIs504) {
  const std::uint64_t late = ask(1, "ws2");
  ask(2, "ws2", 1);
  relay.expire(StatusRelay::kTimeoutMs);
  relay.take("ws2", {late, "{}"});
  EXPECT_EQ(answers.at(1).status, 504);
  EXPECT_EQ(answers.count(2), 0U);
  EXPECT_FALSE(relay.begin(3, "ws2", false, {}, 0));
  EXPECT_EQ(answers.at(3).status, 504);
  relay.take("ws2", {ask(4, "ws2"), ""});
  EXPECT_EQ(answers.at(4).status, 504) << "too large";
}

TEST_F(StatusRelayTest, TheRequestsThatWaitAreBounded) {
  for (ConnId conn = 0; conn <= StatusRelay::kWaitingMax; ++conn)
    ask(conn, "ws2");
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers.at(StatusRelay::kWaitingMax).status, 503);
}

TEST_F(StatusRelayTest, AnInvalidChannelDoesNotReachTheMesh) {
  EXPECT_EQ(relay.begin(1, "ws2", true, "no channel", 0).value_or(StatusWanted{0, "x"}).channel, "");
}

}  // namespace
}  // namespace inkmesh::node::status_relay_test
