// From a TCP connection to an open WebSocket: handshakes, refusals, limits and timeouts.
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>

#include "server_fixture.h"

namespace inkmesh::server::test::handshake_test {
namespace {

std::string status_line(const std::string& head) {
  return head.substr(0, head.find("\r\n"));
}

class Handshake : public ServerTest {
 protected:
  Handshake() {
    stop_clock();
  }

  std::string answer_to(const std::string& request) {
    RawClient one = client();
    one.send_raw(request);
    return status_line(one.read_all());
  }
};

TEST_F(Handshake, AnswersTheExampleOfTheRfc) {
  start();
  RawClient one = client();
  const std::string head = one.upgrade();
  EXPECT_EQ(status_line(head), "HTTP/1.1 101 Switching Protocols");
  EXPECT_NE(head.find("Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"), std::string::npos) << head;
  EXPECT_EQ(head.find("Sec-WebSocket-Protocol"), std::string::npos);
}

TEST_F(Handshake, OnlyInkmeshV1IsAcceptedAsSubprotocol) {
  start();
  EXPECT_NE(client()
                .upgrade("/ws", "Sec-WebSocket-Protocol: mqtt, inkmesh.v1\r\n")
                .find("Sec-WebSocket-Protocol: inkmesh.v1\r\n"),
            std::string::npos);
  EXPECT_EQ(status_line(client().upgrade("/ws", "Sec-WebSocket-Protocol: inkmesh.v2, mqtt\r\n")),
            "HTTP/1.1 400 Bad Request");
}

TEST_F(Handshake, UnknownExtensionsAreNotAccepted) {
  start();
  const std::string head = client().upgrade("/ws", "Sec-WebSocket-Extensions: x-webkit-deflate-frame\r\n");
  EXPECT_EQ(status_line(head), "HTTP/1.1 101 Switching Protocols");
  EXPECT_EQ(head.find("Sec-WebSocket-Extensions"), std::string::npos) << head;
}

TEST_F(Handshake, InvalidRequestsAreRefused) {
  start();
  EXPECT_EQ(answer_to(upgrade_request("/other")), "HTTP/1.1 404 Not Found");
  const std::string good = upgrade_request();
  const auto with = [&](const std::string& from, const std::string& to) {
    std::string changed = good;
    changed.replace(changed.find(from), from.size(), to);
    return answer_to(changed);
  };
  EXPECT_EQ(with("Sec-WebSocket-Version: 13", "Sec-WebSocket-Version: 8"), "HTTP/1.1 400 Bad Request");
  EXPECT_EQ(with("Sec-WebSocket-Version: 13\r\n", ""), "HTTP/1.1 400 Bad Request") << "hixie-76";
  EXPECT_EQ(with("dGhlIHNhbXBsZSBub25jZQ==", "short"), "HTTP/1.1 400 Bad Request");
  EXPECT_EQ(with("Host: localhost\r\n", ""), "HTTP/1.1 400 Bad Request");
  EXPECT_EQ(with("GET ", "POST "), "HTTP/1.1 400 Bad Request");
  EXPECT_EQ(with("\r\n\r\n", "\r\nContent-Length: 4\r\n\r\nabcd"), "HTTP/1.1 400 Bad Request");
  EXPECT_EQ(answer_to("nonsense\r\n\r\n"), "HTTP/1.1 400 Bad Request");
  EXPECT_EQ(answer_to("GET / HTTP/1.1\r\nHost: x\r\nX: " + std::string(20'000, 'x')),
            "HTTP/1.1 431 Request Header Fields Too Large");
}

TEST_F(Handshake, TheHeadMayHave16000BytesInAnyNumberOfLines) {
  start();
  for (const int lines : {0, 30, 2'000}) {
    std::string headers;
    for (int i = 0; i < lines; ++i)
      headers += "X: y\r\n";
    const std::string target = "/ws?_=" + std::string(16'000 - upgrade_request("/ws?_=", headers).size(), 'x');
    RawClient one = client();
    one.send_raw(upgrade_request(target, headers) + client_frame(kFin | kText, R"({"type":"ping"})"));
    ASSERT_EQ(status_line(one.read_head()), "HTTP/1.1 101 Switching Protocols") << lines;
    EXPECT_EQ(one.read_text(), R"({"type":"pong"})");
    RawClient beyond = client();
    beyond.send_raw(upgrade_request(target + "x", headers));
    EXPECT_NE(beyond.read_all().find("more than 16000 bytes"), std::string::npos) << lines;
  }
}

TEST_F(Handshake, FramesSentWithTheRequestAreRead) {
  start();
  RawClient one = client();
  one.send_raw(upgrade_request() + client_frame(kFin | kText, R"({"type":"ping"})") + client_frame(kFin | kPing, "x"));
  one.read_head();
  EXPECT_EQ(one.read_text(), R"({"type":"pong"})");
}

TEST_F(Handshake, SlowHandshakesAreCutOffAfterThreeSeconds) {
  start();
  RawClient silent = client();
  RawClient half = client();
  RawClient dripping = client();
  ASSERT_TRUE(eventually([&] { return server->stats().handshakes == 3; }));
  half.send_raw(upgrade_request().substr(0, 60));
  for (const char c : upgrade_request().substr(0, 4)) {
    dripping.send_raw(std::string(1, c));
    advance_clock(Millis(700));
    EXPECT_FALSE(dripping.closed_within(kGlance));
  }
  EXPECT_EQ(server->stats().handshakes, 3U);
  advance_clock(Millis(400));
  for (RawClient* one : {&silent, &half, &dripping})
    EXPECT_TRUE(one->closed_within());
  EXPECT_TRUE(eventually([&] { return server->stats().handshakes == 0; }));
  EXPECT_TRUE(node.look([&] { return node.closed.empty(); }));
}

TEST_F(Handshake, NewConnectionsReplaceTheOldestHandshakes) {
  settings.limits.handshakes = 40;
  start();
  std::vector<RawClient> half;
  for (int i = 0; i < 200; ++i)
    half.push_back(client());
  ASSERT_TRUE(eventually([&] { return server->stats().accepted == 200; }));
  EXPECT_LE(server->stats().handshakes, 40U);
  EXPECT_GE(server->stats().refused, 160U);
  for (int i = 0; i < 20; ++i)
    EXPECT_TRUE(client().open().round_trip());
}

TEST_F(Handshake, ConnectionsAreLimitedInTotal) {
  settings.limits.connections = 3;
  start();
  std::vector<RawClient> open;
  for (int i = 0; i < 3; ++i)
    open.push_back(std::move(client().open()));
  EXPECT_EQ(status_line(client().upgrade()), "HTTP/1.1 503 Service Unavailable");
  open.pop_back();
  EXPECT_TRUE(eventually([&] { return client().upgrade().find(" 101 ") != std::string::npos; }));
}

TEST_F(Handshake, ConnectionsAreLimitedForEachAddress) {
  settings.limits.connections_per_address = 2;
  start();
  std::vector<RawClient> open;
  for (int i = 0; i < 2; ++i)
    open.push_back(std::move(client("127.0.0.5").open()));
  EXPECT_TRUE(client("127.0.0.5").closed_within());
  EXPECT_TRUE(client("127.0.0.6").open().round_trip());
  open.pop_back();
  EXPECT_TRUE(eventually([&] { return client("127.0.0.5").upgrade().find(" 101 ") != std::string::npos; }));
}

TEST_F(Handshake, ConnectionsOfATrustedProxyCountForTheForwardedAddress) {
  settings.limits.connections_per_address = 2;
  settings.trusted_proxies = {"127.0.0.9"};
  start();
  std::vector<RawClient> open;
  const auto through = [&](const char* from, const std::string& forwarded) {
    open.push_back(client(from));
    return status_line(open.back().upgrade("/ws", "X-Forwarded-For: " + forwarded + "\r\n"));
  };
  const std::string good = "HTTP/1.1 101 Switching Protocols";
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(through("127.0.0.9", "203.0.113.1"), good);
  EXPECT_EQ(through("127.0.0.9", "203.0.113.1"), "HTTP/1.1 429 Too Many Requests");
  EXPECT_EQ(through("127.0.0.9", "203.0.113.1, 203.0.113.2"), good) << "the rightmost counts";
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(through("127.0.0.8", "203.0.113." + std::to_string(50 + i)), good);
  EXPECT_TRUE(client("127.0.0.8").closed_within()) << "the header of an untrusted client is ignored";
}

TEST_F(Handshake, AcceptingResumesAfterFileDescriptorsRanOut) {
  if (kSanitized) GTEST_SKIP() << "UBSan looks at objects through pipes of its own, and reports those it cannot open";
  use_shards(1);
  start();
  RawClient before = named("before");
  RawClient waiting = RawClient::unconnected();
  rlimit old{};
  getrlimit(RLIMIT_NOFILE, &old);
  std::vector<int> hoard;
  rlimit tight = old;
  tight.rlim_cur = static_cast<rlim_t>(waiting.fd()) + 20;
  setrlimit(RLIMIT_NOFILE, &tight);
  for (int fd = dup(0); fd >= 0; fd = dup(0))
    hoard.push_back(fd);
  waiting.connect_to(server->port());
  // The second answer comes from a later turn of the loop than the attempt to accept.
  EXPECT_TRUE(before.round_trip() && before.round_trip());
  for (const int fd : hoard)
    close(fd);
  setrlimit(RLIMIT_NOFILE, &old);
  EXPECT_TRUE(before.round_trip() && before.round_trip());
  EXPECT_EQ(server->stats().accepted, 1U) << "it pauses before it tries again";
  run_clock_without_stalls();
  EXPECT_TRUE(waiting.open().round_trip());
}

TEST_F(Handshake, OthersAreServedDuringThousandsOfHandshakes) {
  rlimit files_limit{};
  getrlimit(RLIMIT_NOFILE, &files_limit);
  rlimit raised = files_limit;
  raised.rlim_cur = raised.rlim_max;
  setrlimit(RLIMIT_NOFILE, &raised);
  // This process has both ends of each connection.
  const std::size_t count = std::min<std::size_t>(2'000, (raised.rlim_max - 200) / 2);

  settings.limits.handshakes = 20'000;
  settings.limits.connections_per_address = 20'000;
  start();
  RawClient other = named("other");
  std::vector<RawClient> half;
  half.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    half.push_back(client());
    half.back().send_raw("GET /ws HTTP/1.1\r\nHost: ");
    if (i % 100 == 0) {
      ASSERT_TRUE(other.round_trip()) << i;
    }
  }
  ASSERT_TRUE(eventually([&] { return server->stats().handshakes == count; }));
  EXPECT_TRUE(other.round_trip());
  EXPECT_TRUE(client().open().round_trip()) << "a new connection meanwhile";
  advance_clock(Millis(3'200));
  EXPECT_TRUE(eventually([&] { return server->stats().handshakes == 0; })) << "all cut off in the end";
  setrlimit(RLIMIT_NOFILE, &files_limit);
}

}  // namespace
}  // namespace inkmesh::server::test::handshake_test
