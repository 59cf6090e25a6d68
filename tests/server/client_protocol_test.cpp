#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "access/token.h"
#include "base/clock.h"
#include "server/client_protocol.h"

namespace inkmesh::server::client_protocol_test {
namespace {

static_assert(!std::is_constructible_v<Allowed<Event>, Publish>, "only code that checks requests allows them");

class ClientProtocolTest : public ::testing::Test {
 protected:
  ClientProtocolTest() {
    sink_.control = [this](ConnectionEvent&& event) { control.push_back(std::move(event)); };
    sink_.request = [this](Allowed<Event>&& request) {
      if (busy) return false;
      requests.push_back(request.take());
      return true;
    };
    limits.publish_per_s = 5;
    limits.signal_per_s = 3;
    limits.channels_per_connection = 12;
    client.conn = 77;
  }

  std::string say(std::string_view text, MonotonicMs now = 1'000) {
    if (!protocol_) protocol_ = kJsonEndpoint.protocol(kJsonEndpoint, settings(), sink_);
    const Reply reply = protocol_->on_message(client, text, now);
    abuse = reply.abuse;
    mistake = reply.mistake;
    unauthorized = reply.close_code == kCloseUnauthorized ? reply.close_reason : std::string();
    return reply.message;
  }
  ClientProtocol& protocol() {
    say(R"({"type":"ping"})");
    return *protocol_;
  }

  ServerSettings settings() const {
    ServerSettings settings;
    settings.node = "ws1";
    settings.limits = limits;
    settings.tokens = tokens;
    return settings;
  }

  LimitSettings limits;
  std::shared_ptr<const access::TokenChecker> tokens;
  std::string unauthorized;
  ClientState client;
  std::vector<ConnectionEvent> control;
  std::vector<Event> requests;
  bool busy = false;
  const char* abuse = nullptr;
  bool mistake = false;

 private:
  ServerSink sink_;
  std::unique_ptr<ClientProtocol> protocol_;
};

bool has(const std::string& text, std::string_view part) {
  return text.find(part) != std::string::npos;
}

constexpr const char* kPublish = R"({"type":"publish","id":2,"channel":"d","op":1,"data":1})";
constexpr const char* kSubscribe = R"({"type":"subscribe","id":1,"channel":"d"})";

TEST_F(ClientProtocolTest, HelloGetsAWelcomeWithTheNodeAndItsLimits) {
  const std::string welcome = say(R"({"type":"hello","client":"ann"})");
  for (const char* part : {R"("type":"welcome")", R"("node":"ws1")", R"("client":"ann")", R"("message_bytes":524288)",
                           R"("channels":12)", R"("publish_per_s":5)"}) {
    EXPECT_TRUE(has(welcome, part)) << part << " in " << welcome;
  }
  ASSERT_EQ(control.size(), 1U);
  EXPECT_EQ(std::get<ConnOpened>(control[0]).conn, 77U);
  EXPECT_EQ(std::get<ConnOpened>(control[0]).client, "ann");
}

TEST_F(ClientProtocolTest, AClientWithoutANameGetsOne) {
  say(R"({"type":"hello"})");
  const ClientName name = std::get<ConnOpened>(control.at(0)).client;
  EXPECT_TRUE(valid_client(name)) << name;
  EXPECT_EQ(name.rfind("c-", 0), 0U);
}

TEST_F(ClientProtocolTest, GeneratedNamesDiffer) {
  std::set<ClientName> names;
  for (int i = 0; i < 1'000; ++i) {
    client = ClientState{};
    say(R"({"type":"hello"})");
    names.insert(client.name);
  }
  EXPECT_EQ(names.size(), 1'000U);
}

TEST_F(ClientProtocolTest, TheFirstRequestIsReportedAfterConnOpened) {
  EXPECT_EQ(say(kSubscribe), "");
  ASSERT_EQ(control.size(), 1U);
  ASSERT_EQ(requests.size(), 1U);
  EXPECT_EQ(std::get<Subscribe>(requests[0]).conn, 77U);
  EXPECT_TRUE(valid_client(std::get<ConnOpened>(control[0]).client));
}

TEST_F(ClientProtocolTest, HelloMayFollowPingsAndErrors) {
  EXPECT_EQ(say(R"({"type":"ping"})"), R"({"type":"pong"})");
  EXPECT_TRUE(has(say("{"), R"("code":"bad_message")"));
  EXPECT_TRUE(control.empty());
  EXPECT_TRUE(has(say(R"({"type":"hello","client":"ann"})"), R"("type":"welcome")"));
}

TEST_F(ClientProtocolTest, ASecondHelloIsRefused) {
  say(R"({"type":"hello","client":"ann"})");
  EXPECT_TRUE(has(say(R"({"type":"hello","client":"bob"})"), R"("code":"bad_message")"));
  EXPECT_EQ(client.name, "ann");
  EXPECT_EQ(control.size(), 1U);
}

TEST_F(ClientProtocolTest, AClientWithoutATokenMayNameItsPerson) {
  say(R"({"type":"hello","client":"tab-1","name":"Zoë","color":"#e5383b"})");
  ASSERT_EQ(control.size(), 1U);
  const UserPtr user = std::get<ConnOpened>(control[0]).user;
  ASSERT_NE(user, nullptr);
  EXPECT_EQ(user->id, "");
  EXPECT_EQ(user->name, "Zoë");
  EXPECT_EQ(user->color, "#e5383b");
}

TEST_F(ClientProtocolTest, PublishesAndSignalsHaveTheClientsName) {
  say(R"({"type":"hello","client":"ann"})");
  say(kPublish);
  say(R"({"type":"signal","channel":"d","data":{"x":1}})");
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_EQ(std::get<Publish>(requests[0]).client, "ann");
  EXPECT_EQ(std::get<Publish>(requests[0]).conn, 77U);
  EXPECT_EQ(std::get<SignalSent>(requests[1]).signal.client, "ann");
  EXPECT_EQ(std::get<SignalSent>(requests[1]).signal.data, R"({"x":1})");
}

TEST_F(ClientProtocolTest, PublishesOverTheRateAreRefusedWithRetryMs) {
  for (int i = 0; i < 50; ++i)
    EXPECT_EQ(say(kPublish), "") << "as many as in 10 s may come at once";
  const std::string refusal = say(kPublish);
  EXPECT_TRUE(has(refusal, R"("code":"rate_limited")")) << refusal;
  EXPECT_TRUE(has(refusal, R"("id":2)")) << refusal;
  EXPECT_TRUE(has(refusal, R"("retry_ms":200)")) << refusal;
  EXPECT_EQ(requests.size(), 50U);
  EXPECT_EQ(say(kPublish, 1'200), "");
  EXPECT_EQ(requests.size(), 51U);
}

TEST_F(ClientProtocolTest, ABackEndHasItsOwnRateAndTenTimesAsManyAtOnce) {
  limits.back_end_publish_per_s = 40;
  client.back_ends = 2;
  EXPECT_TRUE(has(say(R"({"type":"hello"})"), R"("publish_per_s":20,"signal_per_s":3)"));
  for (int i = 0; i < 210; ++i)
    say(kPublish);
  EXPECT_EQ(requests.size(), 200U);
  for (int i = 0; i < 20; ++i)
    EXPECT_EQ(say(kPublish, 2'000), "");
  EXPECT_TRUE(has(say(kPublish, 2'000), "more than 20 publishes a second"));
  client.back_ends = 9;
  EXPECT_EQ(protocol().publish_rate(client).per_s, limits.publish_per_s);
}

TEST_F(ClientProtocolTest, SignalsOverTheRateAreDropped) {
  for (int i = 0; i < 10; ++i)
    EXPECT_EQ(say(R"({"type":"signal","channel":"d","data":1})"), "");
  EXPECT_EQ(requests.size(), 3U);
}

TEST_F(ClientProtocolTest, ABusyNodeRefusesRequestsAndDropsSignals) {
  busy = true;
  const std::string refusal = say(kPublish);
  EXPECT_TRUE(has(refusal, R"("code":"unavailable")")) << refusal;
  EXPECT_TRUE(has(refusal, R"("id":2)")) << refusal;
  EXPECT_TRUE(has(refusal, R"("retry_ms":500)")) << refusal;
  EXPECT_EQ(say(R"({"type":"signal","channel":"d","data":1})"), "");
}

TEST_F(ClientProtocolTest, WhatACorrectClientDoesNotSendIsAMistake) {
  for (const char* wrong : {"nonsense", R"({"type":"publish","id":1})"}) {
    say(wrong);
    EXPECT_TRUE(mistake) << wrong;
  }
  say(R"({"type":"hello"})");
  EXPECT_FALSE(mistake);
  say(R"({"type":"hello"})");
  EXPECT_TRUE(mistake);
}

TEST_F(ClientProtocolTest, TooManyPingsAreAbuse) {
  for (int i = 0; i < 100; ++i)
    ASSERT_TRUE(has(say(R"({"type":"ping"})"), "pong")) << i;
  EXPECT_EQ(say(R"({"type":"ping"})"), "");
  EXPECT_STREQ(abuse, "too many pings");
  EXPECT_TRUE(has(say(R"({"type":"ping"})", 2'000), "pong"));
  EXPECT_EQ(abuse, nullptr);
}

TEST_F(ClientProtocolTest, RateLimitedPublishesAreNoMistake) {
  for (int i = 0; i < 1'000; ++i) {
    say(kPublish);
    ASSERT_FALSE(mistake);
  }
}

TEST_F(ClientProtocolTest, ConnClosedFollowsConnOpenedExactlyOnce) {
  ClientProtocol& one = protocol();
  one.on_closed(client);
  EXPECT_TRUE(control.empty());
  say(kSubscribe);
  one.on_closed(client);
  one.on_closed(client);
  ASSERT_EQ(control.size(), 2U);
  EXPECT_EQ(std::get<ConnClosed>(control[1]).conn, 77U);
}

// ---- tokens ---------------------------------------------------------------------------------------------------------

class TokenProtocolTest : public ClientProtocolTest {
 protected:
  TokenProtocolTest() {
    std::string file = std::filesystem::temp_directory_path() / "inkmesh-secret-XXXXXX";
    close(mkstemp(file.data()));
    std::ofstream(file) << kSecret;
    AuthSettings settings;
    settings.keys = {{"k", TokenAlgorithm::hs256, file}};
    settings.anonymous.add("demo_*", Right::read);
    tokens = std::make_shared<const access::TokenChecker>(settings);
    std::filesystem::remove(file);
  }

  static std::string token(const std::string& user, const std::string& channels) {
    return access::sign_token(R"({"aud":"inkmesh","sub":")" + user + R"(","exp":)" + std::to_string(wall_s() + 3'600) +
                                  R"(,"channels":)" + channels + "}",
                              TokenAlgorithm::hs256, kSecret, "");
  }
  std::string hello(const std::string& with) {
    return say(R"({"type":"hello","client":"tab","token":")" + with + "\"}");
  }

  static inline const std::string kSecret = std::string(32, 's');
};

TEST_F(TokenProtocolTest, ATokenGivesRightsOnChannels) {
  EXPECT_TRUE(has(hello(token("ann", R"({"d":"write","e":"read"})")), R"("token_expires_in_s":)"));
  EXPECT_EQ(std::get<ConnOpened>(control.at(0)).user->id, "ann");
  EXPECT_EQ(say(kPublish), "");
  EXPECT_EQ(std::get<Publish>(requests.at(0)).user, "ann");
  EXPECT_TRUE(has(say(R"({"type":"publish","id":3,"channel":"e","op":2,"data":1})"), R"("id":3,"code":"forbidden")"));
  EXPECT_EQ(say(R"({"type":"subscribe","id":4,"channel":"e"})"), "");
  EXPECT_TRUE(has(say(R"({"type":"subscribe","id":5,"channel":"f"})"), R"("id":5,"code":"forbidden")"));
  EXPECT_EQ(say(R"({"type":"signal","channel":"e","data":1})"), "") << "signals have no answers";
  EXPECT_EQ(requests.size(), 2U);
}

TEST_F(TokenProtocolTest, ABadTokenEndsTheConnection) {
  EXPECT_TRUE(has(hello("a.b.c"), R"("code":"unauthorized")"));
  EXPECT_EQ(unauthorized, "this is no JSON Web Token [token_invalid]");
  EXPECT_TRUE(control.empty());
}

TEST_F(TokenProtocolTest, WithoutATokenTheAnonymousRightsCount) {
  EXPECT_EQ(say(R"({"type":"subscribe","id":1,"channel":"demo_1"})"), "");
  EXPECT_TRUE(has(say(kSubscribe), "forbidden"));
}

TEST_F(TokenProtocolTest, ANewTokenChangesTheRights) {
  hello(token("ann", R"({"d":"write"})"));
  const auto renew = [&](const std::string& with) { return say(R"({"type":"token","id":9,"token":")" + with + "\"}"); };
  EXPECT_TRUE(has(renew(token("ann", R"({"d":"read"})")), R"({"type":"token","id":9,"token_expires_in_s":)"));
  EXPECT_EQ(std::get<AccessChanged>(control.at(1)).rights->on("d"), Right::read);
  EXPECT_TRUE(has(say(kPublish), "forbidden"));
  EXPECT_TRUE(has(renew(token("bob", R"({"d":"write"})")), "another user"));
  EXPECT_TRUE(has(renew("x"), R"("id":9,"code":"unauthorized")"));
  EXPECT_EQ(unauthorized, "") << "the old token still counts";
  EXPECT_EQ(protocol().refresh(client, 0), nullptr);
}

TEST_F(TokenProtocolTest, AnExpiredTokenIsRefusedLater) {
  hello(token("ann", R"({"d":"write"})"));
  ASSERT_EQ(protocol().refresh(client, 0), nullptr);
  access::Token aged = *client.access.token;
  aged.expires_s = wall_s() - access::kClockToleranceS - 1;
  client.access.token = std::make_shared<const access::Token>(aged);
  EXPECT_STREQ(protocol().refresh(client, 0), "the token has expired");
}

}  // namespace
}  // namespace inkmesh::server::client_protocol_test
