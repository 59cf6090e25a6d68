// What the node is told of Yjs clients, and how their connections end.
#include <gmock/gmock.h>

#include "server/deflate.h"
#include "server_fixture.h"
#include "services/rooms/oversize_retries.h"
#include "services/yjs/messages.h"
#include "services/yjs/room_name.h"

namespace inkmesh::server::test::yjs_protocol_test {
namespace {

using ::testing::ElementsAre;

/// The Yjs client 1 writes `a` into the text `t`.
const std::string kUpdate(
    "\x01\x01\x01\x00\x04\x01\x01t\x01"
    "a\x00",
    11);

const std::string kStep1 = yjs::encode(yjs::SyncStep1{yjs::write_state_vector({})});

class YjsProtocol : public ServerTest {
 protected:
  RawClient at(const std::string& address) {
    RawClient one = client();
    EXPECT_NE(one.upgrade(address).find(" 101 "), std::string::npos) << address;
    return one;
  }
  static void send(RawClient& one, const std::string& message) {
    one.send_raw(client_frame(kFin | kBinary, message));
  }
  /// Waits for so many requests, and returns the last one.
  template <typename Request>
  Request request(std::size_t count) {
    EXPECT_TRUE(node.wait([&] { return node.document_requests.size() >= count; }));
    return node.look([&] { return std::get<Request>(node.document_requests.at(count - 1)); });
  }
  void allow(const std::string& pattern, Right right) {
    AuthSettings auth;
    auth.anonymous.add(pattern, right);
    settings.tokens = std::make_shared<const access::TokenChecker>(auth);
  }
};

TEST_F(YjsProtocol, TheAddressNamesTheRoom) {
  start();
  std::vector<RawClient> clients;
  std::vector<Channel> drawings;
  for (const char* const address : {"/yjs/plan", "/yjs/team%207/a?x=1", "/yjs/%D0%BF", "/yjs/\xD0\xBF"}) {
    clients.push_back(at(address));
    drawings.push_back(request<Admit>(clients.size()).channel);
  }
  EXPECT_THAT(drawings, ElementsAre("yjs:plan", yjs::drawing_of_room("team 7/a"), yjs::drawing_of_room("\xD0\xBF"),
                                    yjs::drawing_of_room("\xD0\xBF")));
  EXPECT_EQ(at("/yjs/").read_close(), kCloseBadRequest);
  EXPECT_EQ(at("/yjs/a%2").read_close(), kCloseBadRequest);
  EXPECT_EQ(at("/yjs/" + std::string(1'001, 'a')).read_close(), kCloseBadRequest);
}

TEST_F(YjsProtocol, MessagesBecomeRequests) {
  start();
  RawClient one = at("/yjs/plan");
  const auto opened = request<Admit>(1);
  EXPECT_EQ(opened.client, node.look([&] { return node.opened.at(0).client; }));
  send(one, yjs::encode(yjs::SyncStep1{yjs::write_state_vector({{7, 9}})}));
  EXPECT_EQ(request<SyncRequest>(2).vector, (yjs::StateVector{{7, 9}}));
  send(one, yjs::encode(yjs::Edit{kUpdate}));
  EXPECT_EQ(request<EditRequest>(3).update->bytes, kUpdate);
  send(one, yjs::encode(yjs::AwarenessSent{yjs::write_awareness({{1, 5, R"({"a":1})"}})}));
  EXPECT_EQ(request<AwarenessChange>(4).entries, (yjs::AwarenessEntries{{1, 5, R"({"a":1})"}}));
  send(one, yjs::encode(yjs::AwarenessWanted{}));
  EXPECT_EQ(request<AwarenessRequest>(5).conn, opened.conn);
}

TEST_F(YjsProtocol, OnlyAClientThatClosesIsGoneForGood) {
  start();
  {
    RawClient lost = at("/yjs/plan");
    request<Admit>(1);
  }
  EXPECT_TRUE(node.wait([&] { return node.closed.size() == 1; }));
  RawClient leaving = at("/yjs/plan");
  request<Admit>(2);
  leaving.send_raw(client_frame(kFin | kClose, "\x03\xe9"));
  request<CloseDocument>(3);
}

TEST_F(YjsProtocol, BrokenAndForbiddenMessagesEndTheConnectionForGood) {
  start();
  RawClient broken = at("/yjs/plan");
  send(broken, yjs::encode(yjs::Edit{"\x01\x01\x01"}));
  EXPECT_EQ(std::get<Rejection>(request<DroppedEdit>(2).update).code, kCloseBadRequest);
  RawClient unfinished = at("/yjs/plan");
  send(unfinished, std::string("\x00\x02\x7f", 3));
  EXPECT_EQ(unfinished.read_close(), kCloseBadRequest);
}

TEST_F(YjsProtocol, TheSecondMessageOverTheLimitEndsTheConnectionForGood) {
  use_shards(1);  // each one counts by itself
  settings.limits.document_message_bytes = 10 << 20;
  start();
  // The beginning of a binary frame of 10 MiB and one byte.
  const std::string frame = std::string("\x82\xFF\0\0\0\0\0\xA0\0\x01", 10) + "mask" + std::string(100'000, 'a');
  const auto close_code = [&](const char* room) {
    RawClient one = at(room);
    one.send_raw(frame);
    return one.read_close();
  };
  EXPECT_EQ(close_code("/yjs/plan"), kCloseTryAgainLater);
  EXPECT_EQ(close_code("/yjs/other"), kCloseTryAgainLater);
  EXPECT_EQ(close_code("/yjs/plan"), kCloseTooLarge);
}

TEST_F(YjsProtocol, ANodeThatMayBeBehindDelaysTheCloseAndSaysWhy) {
  use_shards(1);
  settings.limits.document_message_bytes = 64 << 10;
  stop_clock();
  start();
  server->set_may_be_behind(true);
  const std::string start_of_frame = client_frame(kFin | kBinary, std::string(70'000, 'a')).substr(0, 100);
  RawClient first = at("/yjs/plan");
  first.send_raw(start_of_frame);
  EXPECT_EQ(first.read_close(), kCloseTryAgainLater);
  RawClient second = at("/yjs/plan");
  second.send_raw(start_of_frame);
  EXPECT_FALSE(second.read_frame(kGlance));
  std::optional<Frame> close;
  ASSERT_TRUE(eventually([&] {
    advance_clock(Millis(50));
    return (close = second.read_frame(kGlance)).has_value();
  }));
  EXPECT_THAT(close->payload, ::testing::StartsWith("\x03\xF5"));
  EXPECT_THAT(close->payload, ::testing::EndsWith("(64KiB). A node is away: less may be needed when it is back"));
}

TEST_F(YjsProtocol, TheOtherRoomsOfASocketContinueWhileItsCloseIsDelayed) {
  settings.limits.document_message_bytes = 64 << 10;
  stop_clock();
  start();
  server->set_may_be_behind(true);
  RawClient one = at("/yjs");
  for (const char* const room : {"big", "notes"})
    send(one, yjs::with_name(room, yjs::encode(yjs::TokenSent{})));
  send(one, yjs::with_name("big", yjs::encode(yjs::SyncStep2{std::string(70'000, 'a')})));
  send(one, yjs::with_name("notes", yjs::encode(yjs::Edit{kUpdate})));
  EXPECT_EQ(request<EditRequest>(3).name, "notes");
  run_clock_without_stalls();
  EXPECT_EQ(one.read_close(), kCloseTryAgainLater);
}

TEST(OversizeRetries, AreBoundedHoweverLongUploadsAndOutagesTake) {
  constexpr MonotonicMs upload_ms = 3'600'000;
  for (const bool may_be_behind : {false, true}) {
    OversizeRetries retries;
    std::vector<std::uint32_t> delays;
    for (MonotonicMs now_ms = 1; now_ms < 20 * upload_ms; now_ms += upload_ms) {
      if (const auto delay = retries.allow({1, "a"}, {now_ms, false, may_be_behind}, now_ms + upload_ms))
        delays.push_back(*delay);
    }
    const std::vector<std::uint32_t> spaced{0, 250, 500, 1'000, 2'000, 4'000, 8'000, 16'000};
    EXPECT_EQ(delays, may_be_behind ? spaced : std::vector<std::uint32_t>{0});
  }
}

TEST(OversizeRetries, StartAgainAfterASyncOrALongAbsence) {
  OversizeRetries retries;
  EXPECT_TRUE(retries.allow({1, "a"}, {1}, 1));
  retries.forget({1, "a"});
  EXPECT_TRUE(retries.allow({1, "a"}, {2}, 2));
  EXPECT_FALSE(retries.allow({1, "a"}, {3}, 3));
  EXPECT_TRUE(retries.allow({1, "a"}, {1'000'000}, 1'000'000));
}

TEST_F(YjsProtocol, AMessageOverTheLimitIsRefusedOnlyForItsRoom) {
  constexpr std::size_t limit = 64 << 10;
  settings.limits.document_message_bytes = limit;
  start();
  RawClient one = client();
  one.upgrade("/yjs", "Sec-WebSocket-Extensions: permessage-deflate\r\n");
  const std::string name(1'000, 'n');
  for (const std::string& room : {name, std::string("notes")})
    send(one, yjs::with_name(room, yjs::encode(yjs::TokenSent{})));
  const std::string message = yjs::with_name(name, yjs::encode(yjs::SyncStep2{std::string(4 * limit, 'a')}));
  const auto fragments = [&](std::size_t first, std::size_t second) {
    return client_frame(kBinary, message.substr(0, first)) + client_frame(kFin | kPing, "") +
           client_frame(kFin, message.substr(first, second));
  };
  // Deflate blocks that hold their bytes as they are.
  std::string stored;
  for (std::size_t at = 0; at + 0x8000 <= message.size(); at += 0x8000)
    stored += std::string("\x00\x00\x80\xFF\x7F", 5) + message.substr(at, 0x8000);
  const std::string packed = Deflater().deflate(message, Z_FINISH).value();
  std::size_t count = 2;
  for (const std::string& frames :
       {client_frame(kFin | kBinary, message), fragments(limit, 1), fragments(10, limit),
        client_frame(kFin | kRsv1 | kBinary, stored), client_frame(kFin | kRsv1 | kBinary, packed)}) {
    one.send_raw(frames + client_frame(kFin | kBinary, yjs::with_name("notes", yjs::encode(yjs::Edit{kUpdate}))));
    const auto dropped = request<DroppedEdit>(++count);
    EXPECT_EQ(dropped.name, name);
    EXPECT_THAT(std::get<Rejection>(dropped.update).reason, ::testing::HasSubstr("limits.document_message (64KiB)"));
    EXPECT_EQ(request<EditRequest>(++count).update->bytes, kUpdate);
  }
  send(one, yjs::with_name("notes", yjs::encode(yjs::Stateless{message})));
  EXPECT_FALSE(request<StatelessMessage>(++count).text);
  one.send_raw(client_frame(kFin | kBinary, message).substr(0, 10'000));
  EXPECT_TRUE(request<DroppedEdit>(++count).is_step2) << "the refusal does not wait for the end of the upload";
}

TEST_F(YjsProtocol, OnlyAFewRoomsWaitForTheirFirstToken) {
  allow("yjs:other", Right::write);
  start();
  RawClient one = at("/yjs");
  for (int room = 0; room < 32; ++room) {
    send(one, yjs::with_name(std::to_string(room), kStep1));
    send(one, yjs::with_name(std::to_string(room), yjs::encode(yjs::DocumentClosed{})));
  }
  send(one, yjs::with_name("one more", kStep1));
  EXPECT_EQ(request<Deny>(65).name, "one more");
}

TEST_F(YjsProtocol, AReaderGetsTheDocumentAndMakesNoEdits) {
  allow("yjs:plan", Right::read);
  start();
  RawClient reader = at("/yjs/plan");
  EXPECT_FALSE(request<Admit>(1).may_write);
  send(reader, yjs::encode(yjs::Edit{kUpdate}));
  EXPECT_EQ(std::get<yjs::Outline>(request<DroppedEdit>(2).update).structs, 1U);
  EXPECT_EQ(at("/yjs/other").read_close(), kCloseForbidden);
  EXPECT_EQ(at("/yjs/plan?token=wrong").read_close(), kCloseUnauthorized);
}

TEST_F(YjsProtocol, AClientThatLosesItsAccessGetsTheCodeOfItsNextAttempt) {
  allow("yjs:*", Right::write);
  start();
  RawClient forbidden = at("/yjs/plan");
  RawClient staying = at("/yjs/news");
  request<Admit>(2);
  allow("yjs:news", Right::write);
  server->apply(settings);
  EXPECT_EQ(forbidden.read_close(), kCloseForbidden);
  EXPECT_EQ(at("/yjs/plan").read_close(), kCloseForbidden);

  settings.tokens = std::make_shared<const access::TokenChecker>(AuthSettings{});
  server->apply(settings);
  EXPECT_EQ(staying.read_close(), kCloseUnauthorized);
  EXPECT_EQ(at("/yjs/news").read_close(), kCloseUnauthorized);
}

TEST_F(YjsProtocol, AllMessagesOfAFrameAreTaken) {
  start();
  RawClient one = at("/yjs/plan");
  send(one, yjs::encode(yjs::SyncStep1{yjs::write_state_vector({})}) + yjs::encode(yjs::Edit{kUpdate}) + "\x01");
  send(one, yjs::encode(yjs::AwarenessWanted{}));
  request<SyncRequest>(2);
  request<EditRequest>(3);
  request<AwarenessRequest>(4);
  send(one, std::string(65, '\x03'));
  EXPECT_EQ(one.read_close(), kCloseBadRequest);
}

TEST_F(YjsProtocol, AClosedRoomOpensAgainIfItsProviderAnswers) {
  start();
  RawClient one = at("/yjs");
  const std::string close = yjs::encode(yjs::DocumentClosed{});
  const std::string token = yjs::encode(yjs::TokenSent{});
  for (const std::string& message : {token, close, yjs::encode(yjs::SyncStep2{kUpdate}), close, token})
    send(one, yjs::with_name("plan", message));
  EXPECT_EQ(request<Admit>(1).dialect, Dialect::hocuspocus);
  EXPECT_FALSE(request<CloseDocument>(2).is_final);
  request<Admit>(3);
  EXPECT_TRUE(request<EditRequest>(4).is_step2);
  EXPECT_FALSE(request<CloseDocument>(5).is_final);
  request<Admit>(6);
}

TEST_F(YjsProtocol, AProviderThatAnswersInAForgottenRoomMustReconnect) {
  settings.limits.documents_per_connection = 1;
  settings.limits.document_message_bytes = 64 << 10;
  start();
  const std::string token = yjs::encode(yjs::TokenSent{});
  std::size_t requests = 0;
  for (const std::string& answer : {kUpdate, std::string(70'000, 'a')}) {
    RawClient one = at("/yjs");
    send(one, yjs::with_name("queued", yjs::encode(yjs::SyncStep2{answer})));
    send(one, yjs::with_name("first", token));
    send(one, yjs::with_name("first", yjs::encode(yjs::DocumentClosed{})));
    send(one, yjs::with_name("second", token));
    send(one, yjs::with_name("early", yjs::encode(yjs::Edit{kUpdate})));
    send(one, yjs::with_name("second", kStep1));
    EXPECT_EQ(request<SyncRequest>(requests += 5).name, "second") << "messages before a room's token are only dropped";
    send(one, yjs::with_name("first", yjs::encode(yjs::SyncStep2{answer})));
    EXPECT_EQ(one.read_close(), kCloseTryAgainLater);
  }
}

TEST_F(YjsProtocol, ARoomWithoutRightsStillReportsWhatTheClientHas) {
  allow("yjs:other", Right::write);
  start();
  RawClient one = at("/yjs");
  for (const std::string& message : {yjs::encode(yjs::TokenSent{}), kStep1, yjs::encode(yjs::Edit{kUpdate})})
    send(one, yjs::with_name("plan", message));
  EXPECT_EQ(request<Deny>(1).rejection.value().code, kCloseForbidden);
  request<SyncRequest>(2);
  request<DroppedEdit>(3);
}

TEST_F(YjsProtocol, AStep1WithoutATokenIsDeniedOnlyAsTheStartOfASync) {
  allow("yjs:other", Right::write);
  stop_clock();
  start();
  RawClient one = at("/yjs");
  // forceSync(), while the app still fetches its token.
  for (const std::string& message : {kStep1, yjs::encode(yjs::Edit{kUpdate}), kStep1})
    send(one, yjs::with_name("plan", message));
  request<SyncRequest>(1);
  request<DroppedEdit>(2);
  request<SyncRequest>(3);
  // A provider of release 2 that has no token.
  send(one, yjs::with_name("plan", yjs::encode(yjs::AwarenessSent{yjs::write_awareness({{1, 0, "{}"}})})));
  EXPECT_EQ(request<Deny>(4).rejection.value().code, kCloseForbidden);
}

TEST_F(YjsProtocol, ARoomOverTheLimitIsDeniedWithTheLimitsName) {
  settings.limits.documents_per_connection = 1;
  start();
  RawClient one = at("/yjs");
  for (const char* const room : {"first", "second"})
    send(one, yjs::with_name(room, yjs::encode(yjs::TokenSent{})));
  EXPECT_THAT(request<Deny>(2).rejection.value().reason, ::testing::HasSubstr("limits.documents_per_connection is 1"));
  send(one, yjs::with_name("second", yjs::encode(yjs::Edit{kUpdate})));
  request<DroppedEdit>(3);
  send(one, yjs::with_name("first", yjs::encode(yjs::DocumentClosed{})));
  send(one, yjs::with_name("second", yjs::encode(yjs::TokenSent{})));
  EXPECT_EQ(request<Admit>(6).room, "second") << "a closed room makes way";
}

TEST_F(YjsProtocol, Only32RoomsOverTheLimitAreRemembered) {
  settings.limits.documents_per_connection = 1;
  start();
  RawClient one = at("/yjs");
  for (int room = 0; room <= 33; ++room)
    send(one, yjs::with_name(std::to_string(room), yjs::encode(yjs::TokenSent{})));
  EXPECT_EQ(request<CloseDocument>(35).name, "33");
  send(one, yjs::with_name("1", yjs::encode(yjs::DocumentClosed{})));
  send(one, yjs::with_name("2", yjs::encode(yjs::TokenSent{})));
  EXPECT_EQ(request<Deny>(37).name, "2") << "a denied room frees no place";
}

TEST_F(YjsProtocol, ABusyNodeAsksTheClientToComeBack) {
  start();
  RawClient one = at("/yjs/plan");
  request<Admit>(1);
  node.busy = true;
  send(one, yjs::encode(yjs::Edit{kUpdate}));
  EXPECT_EQ(one.read_close(), kCloseTryAgainLater);
}

}  // namespace
}  // namespace inkmesh::server::test::yjs_protocol_test
