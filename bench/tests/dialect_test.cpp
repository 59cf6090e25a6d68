// Tests of subscriptions with a cursor, and of the acknowledgements of JetStream.
#include <gtest/gtest.h>

#include "load/dialects.h"

namespace inkmesh::bench::dialect_test {
namespace {

TEST(DialectTest, InkmeshSendsTheCursor) {
  std::string message;
  ASSERT_TRUE(make_dialect("inkmesh")->resume(7, "drawing_1", R"({"ws1~5k2m9x1q":42})", message));
  EXPECT_EQ(message, R"({"type":"subscribe","id":7,"channel":"drawing_1","cursor":{"ws1~5k2m9x1q":42}})");
}

TEST(DialectTest, OtherServersHaveNoCursors) {
  for (const char* name : {"floor", "ws-redis", "socketio", "nats", "jetstream"}) {
    std::string message;
    EXPECT_FALSE(make_dialect(name)->resume(7, "drawing_1", "{}", message)) << name;
    EXPECT_EQ(message, "");
  }
}

using Kind = Dialect::Answer::Kind;

/// A message of NATS without headers.
std::string nats_message(const std::string& subject, const std::string& payload) {
  return "MSG " + subject + " 0 " + std::to_string(payload.size()) + "\r\n" + payload + "\r\n";
}

std::string jetstream_ack() {
  return nats_message("_INBOX.ann.1", R"({"stream":"strokes", "seq":7})");
}

TEST(DialectTest, JetStreamPublishesWithAReplySubjectThatItHasSubscribedTo) {
  const auto dialect = make_dialect("jetstream");
  std::string hello;
  dialect->hello("ann", hello);
  EXPECT_TRUE(hello.ends_with("}\r\nSUB _INBOX.ann.* 0\r\n")) << hello;
  std::string message;
  dialect->subscribe(1, "drawing", message);
  dialect->publish(7, "ann", "drawing", "{}", message);
  EXPECT_EQ(message, "SUB live.drawing 1\r\nPING\r\nPUB store.drawing _INBOX.ann.7 2\r\n{}\r\n");
}

TEST(DialectTest, JetStreamCountsEveryAcknowledgementOfAFrame) {
  const auto dialect = make_dialect("jetstream");
  // The payload of the delivery looks like an error of the protocol.
  const std::string delivery = "HMSG live.drawing 1 12 16\r\nNATS/1.0\r\n\r\n-ERR\r\n";
  EXPECT_EQ(dialect->read(delivery).kind, Kind::other);
  const auto answer = dialect->read(jetstream_ack() + delivery + jetstream_ack() + "PING\r\n");
  EXPECT_EQ(answer.kind, Kind::acked);
  EXPECT_EQ(answer.acks, 2U);
  EXPECT_EQ(answer.reply, "PONG\r\n");
}

TEST(DialectTest, JetStreamFailsIfAPublishIsRefusedOrNoStreamAnswers) {
  const auto dialect = make_dialect("jetstream");
  const std::string refusal = nats_message("_INBOX.ann.2", R"({"error":{"code":503},"stream":"strokes","seq":0})");
  EXPECT_EQ(dialect->read(refusal + jetstream_ack()).kind, Kind::failed);
  EXPECT_EQ(dialect->read("HMSG _INBOX.ann.2 0 16 16\r\nNATS/1.0 503\r\n\r\n\r\n").kind, Kind::failed);
}

}  // namespace
}  // namespace inkmesh::bench::dialect_test
