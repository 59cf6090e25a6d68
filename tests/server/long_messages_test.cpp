// Messages and bodies as long as limits.document_message, the refusal of longer ones, and what else binary endpoints need of
// a connection.
#include <gmock/gmock.h>

#include <algorithm>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "server/client_protocol.h"
#include "server/deflate.h"
#include "server/refusal_texts.h"
#include "server_fixture.h"
#include "wire/frames.h"

namespace inkmesh::server::test::long_messages_test {
namespace {

using ::testing::HasSubstr;

constexpr std::size_t kMebibyte = std::size_t{1} << 20;
constexpr const char* kOffer = "Sec-WebSocket-Extensions: permessage-deflate\r\n";
constexpr MonotonicMs kTokenDeadlineMs = 12'000;

/// Answers `conn` and `bearer` with these values, and other messages with their size. Its clients never send a token.
class SizeProtocol : public ClientProtocol {
 public:
  using ClientProtocol::ClientProtocol;

  Reply on_message(ClientState& client, std::string_view message, MonotonicMs /*now_ms*/) override {
    if (message == "bearer") return Reply{"[" + client.bearer + "]"};
    return Reply{std::to_string(message == "conn" ? client.conn : message.size())};
  }
  const char* refresh(ClientState& client, MonotonicMs since_ms) override {
    return client.bearer == "late" && since_ms >= kTokenDeadlineMs ? "no token" : nullptr;
  }
  std::string goaway(std::uint32_t /*retry_ms*/) const override {
    return {};
  }
};

const Endpoint kSizeEndpoint = {"size", true, "binary frames", 0, make_protocol<SizeProtocol>, kCloseTooLarge};

class LongMessages : public ServerTest {
 protected:
  LongMessages() {
    stop_clock();
    add_endpoint("/size", kSizeEndpoint);
    settings.limits.document_message_bytes = kMebibyte;
  }

  RawClient connect(std::string_view more = "") {
    RawClient one = client();
    EXPECT_THAT(one.upgrade("/size", more), HasSubstr(" 101 "));
    return one;
  }
  static std::string message(std::size_t bytes) {
    return client_frame(kFin | kBinary, std::string(bytes, 'x'));
  }
  /// The payload of the next frame that is no ping. For a close frame its code and reason.
  static std::string next(RawClient& one) {
    auto frame = one.read_frame();
    while (frame && frame->opcode() == kPing)
      frame = one.read_frame();
    if (!frame) return "nothing";
    if (frame->opcode() != kClose) return frame->payload;
    const auto byte = [&](std::size_t at) { return static_cast<unsigned char>(frame->payload.at(at)); };
    return std::to_string(byte(0) * 256 + byte(1)) + " " + frame->payload.substr(2);
  }
  static std::string ask(RawClient& one, std::string_view what) {
    one.send_raw(client_frame(kFin | kBinary, what));
    return next(one);
  }
  /// A compressed message as a client sends it. `deflater`: null for stored blocks.
  static std::string compressed(std::size_t bytes, Deflater* deflater) {
    std::string fragment = *wire::frame_of(std::string(bytes, 'x'), websocket::Opcode::continuation);
    fragment = (deflater != nullptr ? deflater->frames(fragment) : stored_frames(fragment)).value();
    return client_frame(kFin | kRsv1 | kBinary,
                        fragment.substr(websocket::header_bytes(static_cast<std::uint8_t>(fragment[1]))));
  }
};

TEST_F(LongMessages, TheRefusalNamesTheLimitAndFollowsEarlierMessages) {
  start();
  const std::string refusal = "4413 the message is over limits.document_message (1MiB)";
  RawClient one = connect();
  one.send_raw(message(kMebibyte) + message(3) + message(kMebibyte + 1).substr(0, 20));
  EXPECT_EQ(next(one), "1048576");
  EXPECT_EQ(next(one), "3");
  EXPECT_EQ(next(one), refusal);
  EXPECT_TRUE(one.closed_within()) << "no timeout is needed: the clock stands still";

  Deflater deflater;
  RawClient packing = connect(kOffer);
  packing.send_raw(compressed(kMebibyte, nullptr) + compressed(kMebibyte + 1, &deflater));
  EXPECT_EQ(next(packing), "1048576") << "it is longer than the limit on the wire";
  EXPECT_EQ(next(packing), refusal);

  RawClient json = client();
  json.open().send_text(std::string(kCursorRequestBytesMax + 1, ' '));
  EXPECT_EQ(next(json), "1009 the message is over the limit for a message (512KiB)");
}

TEST_F(LongMessages, AClientThatReadsOnlyAfterItsUploadGetsTheRefusal) {
  start();
  const std::string upload(20 * kMebibyte, 'x');
  RawClient one = connect();
  // The header of a message of 4 GiB.
  ASSERT_TRUE(one.send_raw(std::string("\x82\xFF\0\0\0\1\0\0\0\0mask", 14) + upload));
  EXPECT_THAT(next(one), HasSubstr("4413 "));
  RawClient poster = client();
  ASSERT_TRUE(poster.send_raw("POST /documents/a HTTP/1.1\r\nHost: x\r\nContent-Length: 20971520\r\n\r\n" + upload));
  EXPECT_THAT(poster.read_all(), HasSubstr("the body is over limits.document_message (1MiB)"));
}

TEST_F(LongMessages, AnotherLimitCountsForOpenConnections) {
  start();
  RawClient one = connect();
  const ConnId conn = std::stoull(ask(one, "conn"));
  const auto set_limit = [&](std::uint32_t bytes) {
    settings.limits.document_message_bytes = bytes;
    server->apply(settings);
    const auto to = std::make_shared<const std::vector<ConnId>>(1, conn);
    server->send({Outgoing{to, wire::frame_of("applied", websocket::Opcode::binary), 0, 1, 0, ConnKind::binary}});
    EXPECT_EQ(next(one), "applied");
  };
  set_limit(2 * kMebibyte);
  one.send_raw(message(2 * kMebibyte));
  EXPECT_EQ(next(one), "2097152");
  set_limit(64 << 10);
  one.send_raw(message(70'000));
  EXPECT_EQ(next(one), "4413 the message is over limits.document_message (64KiB)");
}

TEST_F(LongMessages, ASlowUploadInFragmentsIsTakenWithLittleFreeMemory) {
  settings.limits.document_message_bytes = 4 * kMebibyte;
  start();
  RawClient one = connect();
  const std::string part(4'096, 'x');
  constexpr std::size_t parts = 1'024;
  for (std::size_t i = 0; i < parts; ++i) {
    one.send_raw(client_frame(i == 0 ? kBinary : 0, part));
    if (i % 200 != 199) continue;
    // 80 kB/s. The pong shows that the server has read the parts, which now take its memory.
    one.send_raw(client_frame(kFin | kPing, "read"));
    ASSERT_EQ(next(one), "read");
    server->set_free_memory(8 * kMebibyte - i * part.size(), false);
    advance_clock(Millis(10'000));
    std::this_thread::sleep_for(kGlance / 2);
  }
  one.send_raw(client_frame(kFin, ""));
  EXPECT_EQ(next(one), "4194304");
}

TEST_F(LongMessages, OneLongDocumentCanAlwaysBeSentAndLeavesRoomForOtherAnswers) {
  node.on_http = [&](HttpRequest&& request) {
    HttpResponse response;
    response.body.assign(request.target == "/documents/long" ? 12 * kMebibyte : 50'000, 'x');
    response.body.back() = '!';
    std::thread([&] { server->answer(request.conn, std::move(response)); }).join();
    return true;
  };
  start();
  server->set_free_memory(4 * kMebibyte, false);
  const auto get = [&](const std::string& room, const char* status) {
    RawClient one = client();
    one.send_raw("GET /documents/" + room + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
    EXPECT_THAT(one.read_head(), HasSubstr(status));
    return one;
  };
  RawClient first = get("long", " 200 ");
  get("short", " 200 ");
  RawClient second = get("long", " 200 ");
  EXPECT_EQ(second.read_all().find('!'), 12 * kMebibyte - 1);
  EXPECT_EQ(first.read_all().find('!'), 12 * kMebibyte - 1);
}

TEST_F(LongMessages, FragmentsInSeveralBuffersAreOneCompressedMessage) {
  start();
  RawClient packing = connect(kOffer);
  RawClient plain = connect();
  std::vector<ConnId> both = {std::stoull(ask(packing, "conn")), std::stoull(ask(plain, "conn"))};
  std::sort(both.begin(), both.end());
  const auto to = std::make_shared<const std::vector<ConnId>>(both);
  const std::vector<std::pair<unsigned, std::string>> parts = {
      {kBinary, std::string(32'768, 'a')}, {0, std::string(32'768, 'b')}, {kFin, "c"}};
  for (const auto& [first, text] : parts) {
    std::string fragment = *wire::frame_of(text);
    fragment[0] = static_cast<char>(first);
    server->send({Outgoing{to, std::make_shared<const std::string>(fragment), 1, 1, 0, ConnKind::binary}});
  }
  std::string payload;
  std::string whole;
  for (const auto& [first, text] : parts) {
    const Frame frame = packing.read_frame().value();
    EXPECT_EQ(frame.first, first == kBinary ? kBinary | kRsv1 : first);
    payload += frame.payload;
    whole += text;
    EXPECT_TRUE(next(plain) == text);
  }
  Inflater inflater;
  ASSERT_EQ(inflater.inflate(payload, kMebibyte), Inflater::Result::message);
  EXPECT_TRUE(inflater.message() == whole);
  EXPECT_LT(payload.size(), 1'000U);
  EXPECT_TRUE(eventually([&] { return server->stats().outbox_bytes == 0; }));
  EXPECT_LT(server->stats().bytes_saved, whole.size());
}

TEST_F(LongMessages, TheProtocolGetsTheTokenOfTheHandshake) {
  start();
  RawClient with = connect("Authorization: bearer a.b.c\r\n");
  EXPECT_EQ(ask(with, "bearer"), "[a.b.c]");
  RawClient without = connect("Authorization: Basic YTpi\r\n");
  EXPECT_EQ(ask(without, "bearer"), "[]");
}

TEST_F(LongMessages, AConnectionWithoutATokenIsCheckedEveryFewSeconds) {
  start();
  RawClient one = connect("Authorization: Bearer late\r\n");
  ASSERT_EQ(ask(one, "x"), "1") << "the server has started to count";
  advance_clock(Millis(kTokenDeadlineMs - 1'000));
  std::this_thread::sleep_for(kGlance);
  EXPECT_EQ(ask(one, "x"), "1");
  advance_clock(Millis(5'000));
  EXPECT_EQ(next(one), "4401 no token [token_invalid]");
}

TEST_F(LongMessages, CloseReasonsAreCutBetweenCharacters) {
  const std::string character = "\xE7\x94\xBB";
  std::string name;
  for (int i = 0; i < 50; ++i)
    name += character;
  EXPECT_EQ(close_reason_of(name), name.substr(0, 123));
  EXPECT_EQ(close_reason_of("ab" + name), "ab" + name.substr(0, 120));
  EXPECT_EQ(close_reason_of("a\xFF" + character.substr(0, 2)), "a???");
  EXPECT_EQ(close_reason_of(name + " [drawing_full 1024]"), name.substr(0, 102) + " [drawing_full 1024]");
  for (const std::string& other : {" [" + name + "]", " [drawing_full " + name + "]", std::string(" []")})
    EXPECT_EQ(close_reason_of(name + other), name.substr(0, 123)) << "no code";
  start();
  RawClient one = connect();
  server->close(std::stoull(ask(one, "conn")), kCloseForbidden, "a" + name);
  EXPECT_EQ(next(one), "4403 a" + name.substr(0, 120));
}

}  // namespace
}  // namespace inkmesh::server::test::long_messages_test
