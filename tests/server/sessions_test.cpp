// What one socket goes through: HTTP requests, then a WebSocket with its control frames, then the end.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <random>
#include <string>
#include <vector>

#include "server_fixture.h"

namespace inkmesh::server::test::sessions_test {
namespace {

using Sessions = ServerTest;

constexpr const char* kJsonPing = R"({"type":"ping"})";
constexpr const char* kJsonPong = R"({"type":"pong"})";
constexpr const char* kProbe = "GET /healthz HTTP/1.1\r\nHost: node\r\n\r\n";

std::string close_frame(unsigned code, const std::string& reason = "") {
  return client_frame(kFin | kClose, std::string{static_cast<char>(code >> 8U), static_cast<char>(code)} + reason);
}

void expect_frame(RawClient& from, std::uint8_t opcode, const std::string& payload) {
  const Frame frame = from.read_frame().value_or(Frame{});
  EXPECT_EQ(frame.opcode(), opcode);
  EXPECT_EQ(frame.payload, payload);
}

TEST_F(Sessions, EveryAnswerComesInOrderHoweverTheBytesAreSplit) {
  start();
  const std::string bytes = std::string(kProbe) + kProbe + upgrade_request() + client_frame(kFin | kText, kJsonPing) +
                            client_frame(kFin | kPing, "p") + client_frame(kFin | kText, kJsonPing) +
                            close_frame(4'321, "bye");
  const std::string pong = "\x81\x0F" + std::string(kJsonPong);
  const std::string frames = pong + "\x8A\x01p" + pong + "\x88\x05\x10\xE1" + "bye";
  for (unsigned seed = 0; seed < 50; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    RawClient one = client();
    for (std::size_t at = 0, size = 0; at < bytes.size(); at += size) {
      size = seed == 0 ? bytes.size() : 1 + random() % (std::size_t{seed} * 4);
      ASSERT_TRUE(one.send_raw(bytes.substr(at, size)));
    }
    const std::string all = one.read_all();
    const std::size_t upgraded = all.find("HTTP/1.1 101 ");
    ASSERT_NE(upgraded, std::string::npos) << all;
    EXPECT_LT(all.find("HTTP/1.1 200 ", 1), upgraded);
    EXPECT_EQ(all.substr(all.find("\r\n\r\n", upgraded) + 4), frames);
  }
  EXPECT_TRUE(eventually([&] { return server->stats().connections == 0 && server->stats().handshakes == 0; }));
}

TEST_F(Sessions, EachPingOfOneReadIsAnswered) {
  start();
  RawClient one = client();
  one.open();
  std::string pings;
  for (int i = 0; i < 10; ++i)
    pings += client_frame(kFin | kPing, std::to_string(i));
  one.send_raw(pings);
  for (int i = 0; i < 10; ++i)
    expect_frame(one, kPong, std::to_string(i));
}

TEST_F(Sessions, ACloseFrameIsAnsweredByItsContent) {
  start();
  const std::vector<std::pair<std::string, unsigned>> cases = {
      {client_frame(kFin | kClose, ""), 1000},  {close_frame(1001), 1001}, {close_frame(4999, "größer"), 4999},
      {client_frame(kFin | kClose, "x"), 1002}, {close_frame(1005), 1002}, {close_frame(2999), 1002},
      {close_frame(1000, "\xC3"), 1002}};
  for (const auto& [frame, code] : cases) {
    RawClient one = client();
    one.open().send_raw(frame + client_frame(kFin | kPing, "too late"));
    EXPECT_EQ(one.read_close(), code);
    EXPECT_EQ(one.read_all(), "");
  }
}

TEST_F(Sessions, ACloseFrameIsAnsweredIfTheEndOfTheStreamFollowsAtOnce) {
  start();
  for (int i = 0; i < 200; ++i) {
    RawClient one = client();
    one.open().send_raw(client_frame(kFin | kText, kJsonPing) + close_frame(1000));
    ASSERT_EQ(shutdown(one.fd(), SHUT_WR), 0);
    expect_frame(one, kText, kJsonPong);
    ASSERT_EQ(one.read_close(), 1000U);
  }
}

TEST_F(Sessions, TheAnswersBeforeABrokenFrameAreSent) {
  start();
  const std::vector<std::pair<std::string, unsigned>> cases = {
      {client_frame(kFin | 3, ""), 1002},
      {std::string("\x81\xFE\x00\x7Dmask", 8), 1002},
      // The first one is a reason to close, too.
      {client_frame(kFin | kBinary, "x") + client_frame(kFin | kText, "x", false), 1003},
      {client_frame(kFin | kText, "\xFF"), 1007},
      // A text that ends within a character, in its last fragment.
      {client_frame(kText, "a") + client_frame(kFin, "\xC3"), 1007},
      {client_frame(kText, "\xE2\x82") + client_frame(kFin, ""), 1007}};
  for (const auto& [frames, code] : cases) {
    RawClient one = client();
    one.open().send_raw(client_frame(kFin | kText, kJsonPing) + frames);
    expect_frame(one, kText, kJsonPong);
    EXPECT_EQ(one.read_close(), code);
  }
}

TEST_F(Sessions, AnIdleWebSocketKeepsNothingOfItsHandshakeOrItsMessages) {
  constexpr std::size_t kClients = 300;
  constexpr std::size_t kLongBytes = 12'000;
  settings.limits.connections_per_address = kClients + 10;
  start();
  const std::string padding(kLongBytes, ' ');
  const std::string cookie = "Cookie: " + std::string(kLongBytes, 'c') + "\r\n";
  const auto use = [&](RawClient& one) {
    one.send_raw(upgrade_request("/ws", cookie) + client_frame(kFin | kText, kJsonPing + padding));
    one.read_head();
    EXPECT_EQ(one.read_text(), kJsonPong);
  };
  std::vector<RawClient> clients;
  use(clients.emplace_back(client()));
  const std::size_t before = resident_bytes();
  while (clients.size() < kClients)
    use(clients.emplace_back(client()));
  // Sanitizers keep freed memory.
  if (!kSanitized) {
    EXPECT_LT(growth_since(before), kClients * kLongBytes / 2);
  }
}

}  // namespace
}  // namespace inkmesh::server::test::sessions_test
