// A second kind of client beside that of docs/reference/protocol.md. It gets no messages of the core: so this class is enough, with a
// route.
#include <gmock/gmock.h>

#include "access/revocations.h"
#include "base/websocket_frame.h"
#include "server/client_protocol.h"
#include "server_fixture.h"
#include "wire/frames.h"

namespace inkmesh::server::test::endpoints_test {
namespace {

/// Each message begins with the name of a channel. A stroke is published there, and the message comes back.
class EchoProtocol : public ClientProtocol {
 public:
  using ClientProtocol::ClientProtocol;

  Reply on_message(ClientState& client, std::string_view message, MonotonicMs now_ms) override {
    Publish publish;
    publish.channel = message.substr(0, message.find(' '));
    publish.op = message == "no_op" ? 0 : 1;
    if (message != "no_data") publish.data = "1";
    const auto refused = pass_on(client, std::move(publish), now_ms);
    return refused ? Reply{refused->message, is_clients_mistake(refused->code)} : Reply{std::string(message)};
  }
  std::string goaway(std::uint32_t retry_ms) const override {
    return "again in " + std::to_string(retry_ms);
  }
};

constexpr std::size_t kEchoBytesMax = 1'000;
const Endpoint kEchoEndpoint = {"echo.v1", true, "binary frames with a name", kEchoBytesMax,
                                make_protocol<EchoProtocol>};

class Endpoints : public ServerTest {
 protected:
  Endpoints() {
    add_endpoint("/echo/*", kEchoEndpoint);
  }
  RawClient echo_client() {
    RawClient one = client();
    EXPECT_NE(one.upgrade("/echo/plan").find(" 101 "), std::string::npos);
    return one;
  }
  static std::string answer_to(RawClient& one, std::string_view message) {
    one.send_raw(client_frame(kFin | kBinary, message));
    const auto frame = one.read_frame();
    EXPECT_TRUE(frame && frame->first == (kFin | kBinary));
    return frame ? frame->payload : std::string();
  }
};

TEST_F(Endpoints, EachHasItsPathAndSubprotocol) {
  start();
  EXPECT_NE(client().upgrade("/echo/", "Sec-WebSocket-Protocol: echo.v1\r\n").find("Protocol: echo.v1"),
            std::string::npos);
  EXPECT_NE(client().upgrade("/ws", "Sec-WebSocket-Protocol: echo.v1\r\n").find(" 400 "), std::string::npos);
  EXPECT_NE(client().upgrade("/other").find(" 404 "), std::string::npos);
  RawClient plain = client();
  plain.send_raw("GET /echo/plan HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_NE(plain.read_head().find(" 426 "), std::string::npos);
}

TEST_F(Endpoints, EachTakesItsOwnKindOfFramesUpToItsLimit) {
  start();
  RawClient echo = echo_client();
  const std::string longest = "plan" + std::string(kEchoBytesMax - 4, ' ');
  EXPECT_EQ(answer_to(echo, longest), longest);
  echo.send_raw(client_frame(kFin | kBinary, std::string(kEchoBytesMax + 1, 'a')));
  EXPECT_EQ(echo.read_close(), 1009U);
  RawClient talking = echo_client();
  talking.send_text("plan");
  EXPECT_EQ(talking.read_close(), 1003U);
  RawClient json = named("ann");
  json.send_text(R"({"type":"ping")" + std::string(kEchoBytesMax, ' ') + "}");
  EXPECT_EQ(json.read_text(), R"({"type":"pong"})");
  json.send_raw(client_frame(kFin | kBinary, "plan"));
  EXPECT_EQ(json.read_close(), 1003U);
}

TEST_F(Endpoints, NoneTakesATokenBeforeTheRevocationsAreKnown) {
  const auto revocations = std::make_shared<access::Revocations>();
  settings.tokens = std::make_shared<const access::TokenChecker>(AuthSettings(), revocations);
  start();
  const auto answer_to_token = [this] {
    RawClient http = client();
    http.send_raw("GET /documents/plan HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer wrong\r\n\r\n");
    return http.read_head();
  };
  for (const char* path : {"/ws", "/yjs/plan", "/yjs"})
    EXPECT_THAT(client().upgrade(path), testing::StartsWith("HTTP/1.1 503")) << path;
  EXPECT_THAT(answer_to_token(), testing::StartsWith("HTTP/1.1 503"));
  revocations->mark_complete();
  EXPECT_THAT(client().upgrade(), testing::StartsWith("HTTP/1.1 101"));
  EXPECT_THAT(answer_to_token(), testing::StartsWith("HTTP/1.1 401"));
}

TEST_F(Endpoints, RightsAndRatesCountForAll) {
  stop_clock();
  AuthSettings auth;
  auth.anonymous.add("plan", Right::write);
  auth.anonymous.add("old", Right::read);
  settings.tokens = std::make_shared<const access::TokenChecker>(auth);
  settings.limits.publish_per_s = settings.limits.back_end_publish_per_s = 1;
  start();
  RawClient echo = echo_client();
  EXPECT_EQ(answer_to(echo, "plan"), "plan");
  EXPECT_EQ(answer_to(echo, "old"), "the client may not write old without a token");
  std::string last;
  for (int i = 0; i < 12; ++i)
    last = answer_to(echo, "plan");
  EXPECT_EQ(last, "more than 1 publishes a second");
  EXPECT_LE(node.look([&] { return node.requests.size(); }), 11U);
  EXPECT_EQ(node.look([&] { return std::get<Publish>(node.requests.at(0)).client; }),
            node.look([&] { return node.opened.at(0).client; }));
}

TEST_F(Endpoints, WhatTheCoreCannotTakeIsRefused) {
  start();
  RawClient echo = echo_client();
  for (const char* channel : {"", "a/b", "inkmesh:deletions"})
    EXPECT_THAT(answer_to(echo, channel), ::testing::StartsWith("channel must be ")) << channel;
  EXPECT_EQ(answer_to(echo, "no_op"), "op must be a whole number from 1 on");
  EXPECT_EQ(answer_to(echo, "no_data"), "a stroke needs data, or strokes that it removes");
  EXPECT_EQ(answer_to(echo, "plan"), "plan");
  EXPECT_EQ(node.look([&] { return node.requests.size(); }), 1U);
}

TEST_F(Endpoints, FramesForAMixedAudienceReachThoseThatReadThem) {
  start();
  RawClient json = named("ann");
  RawClient echo = echo_client();
  answer_to(echo, "plan");
  const auto everyone = node.everyone();
  ASSERT_EQ(everyone->size(), 2U);
  std::vector<Outgoing> both;
  both.push_back(Outgoing{everyone, wire::frame_of("text"), 5});
  both.push_back(Outgoing{everyone, wire::frame_of("bytes", websocket::Opcode::binary), 7, 1, 0, ConnKind::binary});
  server->send(std::move(both));
  EXPECT_EQ(json.read_text(), "text");
  const auto frame = echo.read_frame();
  ASSERT_TRUE(frame);
  EXPECT_EQ(frame->payload, "bytes");
  std::map<ConnId, std::size_t> credit;
  for (const ConnId conn : *everyone)
    credit[conn] = kind_of(conn) == ConnKind::binary ? 7 : 5;
  EXPECT_TRUE(node.wait([&] { return node.written == credit; }));
}

TEST_F(Endpoints, AStoppingNodeTellsEachClientInItsOwnForm) {
  stop_clock();
  start();
  RawClient echo = echo_client();
  std::thread stopping([&] { server->stop(1'000, 300); });
  const auto frame = echo.read_frame();
  EXPECT_EQ(echo.read_close(), 1012U);
  echo.close_now();
  stopping.join();
  ASSERT_TRUE(frame);
  EXPECT_EQ(frame->first, kFin | kBinary);
  EXPECT_EQ(frame->payload, "again in 300");
}

}  // namespace
}  // namespace inkmesh::server::test::endpoints_test
