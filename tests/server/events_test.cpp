// Event streams and long polls: how they open, end and share a connection with later requests.
#include <gmock/gmock.h>
#include <sys/socket.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <variant>
#include <vector>

#include "server/http.h"
#include "server/long_poll.h"
#include "server_fixture.h"
#include "wire/events.h"

namespace inkmesh::server::test::events_test {
namespace {

using ::testing::ContainsRegex;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::StartsWith;

const std::string kEnd = "\r\n0\r\n\r\n";

std::string request_for(const std::string& query, const char* method = "GET", const char* version = "1.1") {
  return std::string(method) + " /channels/d/events" + query + " HTTP/" + version + "\r\nHost: x\r\n\r\n";
}

/// Reads until `wanted` has arrived, or nothing more comes.
std::string read_until(RawClient& reader, const std::string& wanted) {
  std::string all;
  for (std::string part = "-"; !part.empty() && all.find(wanted) == std::string::npos; all += part)
    part = reader.read_some();
  return all;
}

class EventStreams : public ServerTest {
 protected:
  EventStreams() {
    node.on_http = [this](HttpRequest&& request) {
      FollowEvents follow{request.conn, "d", {}, request.access};
      if (request.target.find("once") != std::string::npos) follow.poll_wait_ms = kPollMs;
      auto allowed = request.allow<FollowEvents>(follow);
      server->follow(std::get<Allowed<FollowEvents>>(std::move(allowed)));
      return true;
    };
  }

  /// Waits for the next subscription, and returns its connection.
  ConnId subscription() {
    if (!node.wait([this] { return node.requests.size() > subscriptions_; })) return 0;
    return node.look([this] { return std::get<Subscribe>(node.requests.at(subscriptions_++)).conn; });
  }

  /// Requests a stream, and opens it with the event "subscribed".
  ConnId open(RawClient& reader, const std::string& request) {
    reader.send_raw(request);
    const ConnId conn = subscription();
    emit(conn, EventKind::other, "subscribed");
    EXPECT_THAT(read_until(reader, "subscribed\n\n"), StartsWith("HTTP/1.1 200 OK\r\n"));
    return conn;
  }

  void emit(const std::shared_ptr<const std::vector<ConnId>>& to, EventKind kind, const std::string& text,
            std::size_t credit_bytes = 0) {
    server->send({Outgoing{to, wire::event_of(text), credit_bytes, 1, 0, ConnKind::stream, kind}});
  }
  void emit(ConnId conn, EventKind kind, const std::string& text, std::size_t credit_bytes = 0) {
    emit(std::make_shared<const std::vector<ConnId>>(1, conn), kind, text, credit_bytes);
  }

  bool is_closed(ConnId conn, Millis timeout = kPatience) {
    return node.wait([&] { return std::count(node.closed.begin(), node.closed.end(), conn) == 1; }, timeout);
  }

 private:
  std::size_t subscriptions_ = 0;
};

TEST_F(EventStreams, TheHeadWaitsForTheFirstEventSoThatARefusalIsAnHttpError) {
  start();
  RawClient reader = client();
  reader.send_raw(request_for(""));
  const ConnId refused = subscription();
  EXPECT_TRUE(is_stream(refused));
  server->answer(refused, http_error(410, "gone"));
  EXPECT_THAT(read_until(reader, "gone"), StartsWith("HTTP/1.1 410 Gone\r\n"));
  EXPECT_TRUE(is_closed(refused));

  reader.send_raw(request_for(""));
  const ConnId conn = subscription();
  emit(refused, EventKind::strokes, "late");
  emit(conn, EventKind::other, "first");
  const std::string start = read_until(reader, "first\n\n");
  EXPECT_THAT(start, HasSubstr("Transfer-Encoding: chunked\r\n"));
  EXPECT_THAT(start, ContainsRegex("\r\n\r\nb\r\nretry: [0-9]{3}\n\r\nd\r\ndata: first\n\n"));
  EXPECT_THAT(start, Not(HasSubstr("late")));
  EXPECT_EQ(server->stats().connections, 1U);
  reader.close_now();
  EXPECT_TRUE(is_closed(conn));
}

TEST_F(EventStreams, ANodeThatIsBusyLateOrTakesNoClientsAnswers503) {
  start();
  const auto answer = [this](const std::function<void()>& meanwhile) {
    RawClient reader = client();
    reader.send_raw(request_for(""));
    meanwhile();
    return read_until(reader, "}");
  };
  ConnId late = 0;
  EXPECT_THAT(answer([&] {
                late = subscription();
                advance_clock(Millis(kHttpAnswerMs));
              }),
              HasSubstr("no result within"));
  EXPECT_TRUE(is_closed(late));
  node.busy = true;
  EXPECT_THAT(answer([] {}), HasSubstr("too busy"));
  server->refuse_clients("the disk is full");
  EXPECT_THAT(answer([] {}), HasSubstr("the disk is full"));
  EXPECT_TRUE(node.wait([this] { return node.opened.size() == 2 && node.closed.size() == 2; }));
}

TEST_F(EventStreams, TheLastEventEndsTheResponseInBothVersionsOfHttp) {
  start();
  for (const auto& [version, rest] :
       {std::pair<const char*, std::string>("1.1", "f\r\ndata: deleted\n\n" + kEnd), {"1.0", "data: deleted\n\n"}}) {
    RawClient reader = client();
    const ConnId conn = open(reader, request_for("", "GET", version));
    emit(conn, EventKind::end, "deleted");
    EXPECT_THAT(reader.read_all(), EndsWith(rest));
    EXPECT_TRUE(is_closed(conn));
  }
}

TEST_F(EventStreams, HeadGetsNoEventsAndKeepsTheConnection) {
  start();
  RawClient reader = client();
  reader.send_raw(request_for("", "HEAD") + "GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n");
  const ConnId conn = subscription();
  emit(conn, EventKind::other, "subscribed");
  const std::string both = read_until(reader, "true}");
  EXPECT_THAT(both, HasSubstr("text/event-stream"));
  EXPECT_EQ(both.find("HTTP/1.1 200", 1), both.find("\r\n\r\n") + 4);
  EXPECT_TRUE(is_closed(conn));
}

TEST_F(EventStreams, AnIdleStreamGetsCommentsAndStays) {
  start();
  RawClient reader = client();
  const ConnId conn = open(reader, request_for(""));
  for (MonotonicMs ms = 0; ms < MonotonicMs{3} * settings.limits.idle_ms; ms += kCommentMs) {
    advance_clock(Millis(kCommentMs));
    ASSERT_THAT(read_until(reader, ":\n"), HasSubstr("2\r\n:\n\r\n"));
  }
  EXPECT_FALSE(is_closed(conn, Millis(0)));
}

TEST_F(EventStreams, CreditIsReturnedForWhatHasLeftAndAReaderThatTakesNothingIsCutOff) {
  start();
  RawClient reader = client("127.0.0.1", 4096);
  const ConnId conn = open(reader, request_for(""));
  emit(conn, EventKind::strokes, "small", 7);
  ASSERT_TRUE(node.wait([&] { return node.written[conn] == 7; }));
  // More than a WebSocket may have unsent.
  emit(conn, EventKind::strokes, std::string(4 * std::size_t{settings.limits.outbox_bytes}, 'x'), 100);
  ASSERT_TRUE(eventually([this] { return server->stats().outbox_bytes > 0; }));
  EXPECT_FALSE(is_closed(conn, kGlance));
  EXPECT_TRUE(eventually([&] {
    advance_clock(Millis(settings.limits.idle_ms));
    return is_closed(conn, kGlance);
  }));
  EXPECT_EQ(node.look([&] { return node.written[conn]; }), 7U);
  EXPECT_TRUE(eventually([this] { return server->stats().outbox_bytes == 0; }));
}

TEST_F(EventStreams, AStoppingNodeSaysGoawayAndEndsTheResponse) {
  start();
  RawClient reader = client();
  open(reader, request_for(""));
  std::thread stopping([this] { server->stop(60'000, 150); });
  EXPECT_THAT(reader.read_all(), EndsWith("data: {\"type\":\"goaway\",\"retry_ms\":150}\n\n" + kEnd));
  reader.close_now();
  stopping.join();
}

TEST_F(EventStreams, PollsShareAConnectionButNotTheirEvents) {
  use_shards(1);
  start();
  // So many that the shard remembers the connections of their list.
  std::vector<RawClient> readers;
  for (int i = 0; i < 20; ++i)
    open(readers.emplace_back(client()), request_for("?once"));
  const auto first_polls = node.everyone();
  emit(first_polls, EventKind::signal, "pointer", 1);
  emit(first_polls, EventKind::live, "live");
  emit(first_polls, EventKind::strokes, "one", 1);
  for (RawClient& reader : readers) {
    const std::string rest = read_until(reader, kEnd);
    EXPECT_THAT(rest, EndsWith("data: one\n\n" + kEnd));
    EXPECT_THAT(rest, Not(HasSubstr("pointer")));
  }

  const ConnId conn = open(readers[0], request_for("?once"));
  readers[0].send_raw("GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n");
  emit(first_polls, EventKind::strokes, "stale", 1);
  emit(conn, EventKind::strokes, "two", 5);
  EXPECT_TRUE(node.wait([&] { return node.written[conn] == 5; }));
  emit(conn, EventKind::live, "live");
  const std::string rest = read_until(readers[0], "true}");
  EXPECT_THAT(rest, Not(HasSubstr("stale")));
  EXPECT_THAT(rest, HasSubstr("data: live\n\n" + kEnd + "HTTP/1.1 200 OK"));
  EXPECT_TRUE(node.wait([this] { return node.closed.size() == node.opened.size(); }));
}

TEST_F(EventStreams, RequestsBehindAPollAreHandledAlsoIfTheirClientSendsNoMore) {
  start();
  for (const auto& [next, answer] : {std::pair<std::string, const char*>(upgrade_request(), "HTTP/1.1 101 "),
                                     {"GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n", "true}"}}) {
    RawClient reader = client();
    const ConnId conn = open(reader, request_for("?once") + next);
    ::shutdown(reader.fd(), SHUT_WR);
    EXPECT_FALSE(is_closed(conn, kGlance));
    emit(conn, EventKind::end, "deleted");
    EXPECT_THAT(read_until(reader, answer), HasSubstr(answer));
  }
}

TEST_F(EventStreams, AStreamStartsWithSubscribedAndEndsIfItsClientSendsBytes) {
  start();
  RawClient reader = client();
  reader.send_raw(request_for(""));
  const ConnId conn = subscription();
  emit(conn, EventKind::signal, "early", 3);
  emit(conn, EventKind::other, "subscribed");
  EXPECT_THAT(read_until(reader, "subscribed"), Not(HasSubstr("early")));
  EXPECT_TRUE(node.wait([&] { return node.written[conn] == 3; }));
  reader.send_raw("x");
  EXPECT_TRUE(is_closed(conn));
}

TEST_F(EventStreams, APollWithoutNewsEndsAfterItsWait) {
  start();
  RawClient reader = client();
  const ConnId conn = open(reader, request_for("?once"));
  emit(conn, EventKind::live, "live");
  read_until(reader, "live\n\n\r\n");
  EXPECT_FALSE(is_closed(conn, kGlance));
  advance_clock(Millis(kPollMs));
  EXPECT_EQ(reader.read_some(), wire::kLastChunk);
}

TEST(LongPolls, EndWithStrokesOnceTheyAreLive) {
  const auto end_after = [](std::initializer_list<EventKind> events, std::size_t bytes = 1) {
    LongPoll poll(1'000, 2'000);
    for (const EventKind event : events)
      poll.note(event, bytes);
    return poll.end_ms() - 1'000;
  };
  using Kind = EventKind;
  EXPECT_EQ(end_after({Kind::other, Kind::strokes}), kPollMs);
  EXPECT_EQ(end_after({Kind::other, Kind::live}), 2'000U);
  EXPECT_EQ(end_after({Kind::other, Kind::strokes, Kind::live}), 0U);
  EXPECT_EQ(end_after({Kind::other, Kind::live, Kind::strokes}), 0U);
  EXPECT_EQ(end_after({Kind::other, Kind::live, Kind::live}), 2'000U);
  EXPECT_EQ(end_after({Kind::other, Kind::strokes}, kPollBytesMax), 0U);
  EXPECT_EQ(end_after({Kind::other}, kPollBytesMax), kPollMs) << "a long cursor must leave room for strokes";
}

}  // namespace
}  // namespace inkmesh::server::test::events_test
