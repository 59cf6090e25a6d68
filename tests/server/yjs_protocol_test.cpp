// What the node is told of clients of y-websocket, and how their connections end.
#include <gmock/gmock.h>

#include "server_fixture.h"
#include "yjs/messages.h"
#include "yjs/room_name.h"

namespace inkmesh::server::test::yjs_protocol_test {
namespace {

using ::testing::ElementsAre;

/// The Yjs client 1 writes `a` into the text `t`.
const std::string kUpdate(
    "\x01\x01\x01\x00\x04\x01\x01t\x01"
    "a\x00",
    11);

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
    drawings.push_back(request<OpenDocument>(clients.size()).channel);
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
  const auto opened = request<OpenDocument>(1);
  EXPECT_EQ(opened.client, node.look([&] { return node.opened.at(0).client; }));
  send(one, yjs::encode(yjs::SyncStep1{yjs::write_state_vector({{7, 9}})}));
  EXPECT_EQ(request<SyncRequest>(2).vector, (yjs::StateVector{{7, 9}}));
  send(one, yjs::encode(yjs::Edit{kUpdate}));
  EXPECT_EQ(request<EditRequest>(3).update->bytes(), kUpdate);
  send(one, yjs::encode(yjs::AwarenessSent{yjs::write_awareness({{1, 5, R"({"a":1})"}})}));
  EXPECT_EQ(request<AwarenessChange>(4).entries, (yjs::AwarenessEntries{{1, 5, R"({"a":1})"}}));
  send(one, yjs::encode(yjs::AwarenessWanted{}));
  EXPECT_EQ(request<AwarenessRequest>(5).conn, opened.conn);
}

TEST_F(YjsProtocol, OnlyAClientThatClosesIsGoneForGood) {
  start();
  {
    RawClient lost = at("/yjs/plan");
    request<OpenDocument>(1);
  }
  EXPECT_TRUE(node.wait([&] { return node.closed.size() == 1; }));
  RawClient leaving = at("/yjs/plan");
  request<OpenDocument>(2);
  leaving.send_raw(client_frame(kFin | kClose, "\x03\xe9"));
  request<CloseDocument>(3);
}

TEST_F(YjsProtocol, BrokenAndForbiddenMessagesEndTheConnectionForGood) {
  start();
  RawClient broken = at("/yjs/plan");
  send(broken, yjs::encode(yjs::Edit{"\x01\x01\x01"}));
  EXPECT_EQ(broken.read_close(), kCloseBadRequest);
  RawClient unfinished = at("/yjs/plan");
  send(unfinished, std::string("\x00\x02\x7f", 3));
  EXPECT_EQ(unfinished.read_close(), kCloseBadRequest);
}

TEST_F(YjsProtocol, TheSecondMessageOverTheLimitEndsTheConnectionForGood) {
  use_shards(1);  // each one counts by itself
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

TEST_F(YjsProtocol, AReaderGetsTheDocumentAndMakesNoEdits) {
  allow("yjs:plan", Right::read);
  start();
  RawClient reader = at("/yjs/plan");
  request<OpenDocument>(1);
  send(reader, yjs::encode(yjs::Edit{kUpdate}));
  send(reader, yjs::encode(yjs::AwarenessSent{yjs::write_awareness({{1, 5, "{}"}})}));
  send(reader, yjs::encode(yjs::AwarenessWanted{}));
  request<EditOfReader>(2);
  request<AwarenessRequest>(3);
  EXPECT_EQ(at("/yjs/other").read_close(), kCloseForbidden);
  EXPECT_EQ(at("/yjs/plan?token=wrong").read_close(), kCloseUnauthorized);
}

TEST_F(YjsProtocol, AClientWithTooManyEditsIsReadLater) {
  stop_clock();
  settings.limits.publish_per_s = 10;
  start();
  RawClient one = at("/yjs/plan");
  const std::string edit = client_frame(kFin | kBinary, yjs::encode(yjs::Edit{kUpdate}));
  std::string edits;
  for (int i = 0; i < 1'000; ++i)
    edits += edit;
  one.send_raw(edits);
  request<EditRequest>(101);
  std::this_thread::sleep_for(kGlance);
  EXPECT_LT(node.look([&] { return node.document_requests.size(); }), 300U) << "10 a second, and 100 at once";
}

TEST_F(YjsProtocol, ABusyNodeAsksTheClientToComeBack) {
  start();
  RawClient one = at("/yjs/plan");
  request<OpenDocument>(1);
  node.busy = true;
  send(one, yjs::encode(yjs::Edit{kUpdate}));
  EXPECT_EQ(one.read_close(), kCloseTryAgainLater);
}

}  // namespace
}  // namespace inkmesh::server::test::yjs_protocol_test
