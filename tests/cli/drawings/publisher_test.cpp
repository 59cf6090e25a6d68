#include "cli/drawings/publisher.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <numeric>
#include <random>
#include <stdexcept>
#include <string>
#include <vector>

#include "cli/fake_node.h"

namespace inkmesh::cli::publisher_test {
namespace {

using Clock = Publisher::Clock;
using std::chrono::milliseconds;
using Mode = Publisher::Mode;

const Clock::time_point kStart = Clock::time_point{} + std::chrono::hours(1);

std::string ack(Op op, const std::string& more = "") {
  return R"({"type":"ack","id":)" + std::to_string(op) +
         R"(,"channel":"c","origin":"ws1~5k2m9x1q","seq":1,"ts":1,"copies":2)" + more + "}";
}

std::string error(const std::string& id, const std::string& code, unsigned retry_ms) {
  return R"({"type":"error",)" + id + R"("code":")" + code + R"(","message":"why","retry_ms":)" +
         std::to_string(retry_ms) + "}";
}

TEST(Publisher, NumbersStrokesAndCountsAcknowledgements) {
  Publisher publisher("c");
  publisher.set_rate(1000);
  ASSERT_TRUE(publisher.has_room(kStart));
  EXPECT_EQ(publisher.publish({1, "[1.50]"}), R"({"type":"publish","id":1,"channel":"c","op":1,"data":[1.50]})");
  EXPECT_EQ(publisher.outstanding(), 1U);
  publisher.take(ack(1, R"(,"duplicate":true)"), kStart);
  publisher.take(ack(1), kStart);
  publisher.take(ack(77), kStart);
  EXPECT_EQ(publisher.outstanding(), 0U);
  EXPECT_EQ(publisher.counts().acked, 1U);
  EXPECT_EQ(publisher.counts().duplicates, 1U);
  EXPECT_EQ(publisher.counts().copies_min, 2U);
}

TEST(Publisher, TheWindowLimitsOutstandingStrokes) {
  Publisher publisher("c", Mode::fresh, 2);
  publisher.set_rate(1e6);
  auto now = kStart;
  int sent = 0;
  for (int i = 0; i < 10; ++i, now += milliseconds(10)) {
    if (!publisher.has_room(now)) continue;
    publisher.publish({1, "1"});
    ++sent;
  }
  EXPECT_EQ(sent, 2);
  publisher.take(ack(1), now);
  EXPECT_TRUE(publisher.has_room(now));
}

TEST(Publisher, ObservesTheRate) {
  Publisher publisher("c", Mode::fresh, 100'000);
  publisher.set_rate(200);
  int sent = 0;
  for (int ms = 0; ms < 10'000; ++ms) {
    while (publisher.has_room(kStart + milliseconds(ms))) {
      publisher.publish({1, "1"});
      ++sent;
    }
  }
  EXPECT_GE(sent, 1990);
  EXPECT_LE(sent, 2011);
}

TEST(Publisher, RepeatsEachOutstandingStrokeOnceAfterALostConnection) {
  Publisher publisher("c");
  publisher.set_rate(1e6);
  auto now = kStart;
  for (Op op = 1; op <= 3; ++op) {
    now += milliseconds(1);
    ASSERT_TRUE(publisher.has_room(now));
    publisher.publish({op, std::to_string(op - 1)});
  }
  publisher.take(ack(2), now);
  publisher.connection_lost();
  EXPECT_EQ(publisher.due(now += milliseconds(1)),
            R"({"type":"publish","id":1,"channel":"c","op":1,"retry":true,"data":0})");
  EXPECT_EQ(publisher.due(now += milliseconds(1)),
            R"({"type":"publish","id":3,"channel":"c","op":3,"retry":true,"data":2})");
  EXPECT_EQ(publisher.due(now += milliseconds(1)), std::nullopt);
  EXPECT_EQ(publisher.counts().resent, 2U);
}

TEST(Publisher, WaitsForTheTimeThatTheNodeNames) {
  Publisher publisher("c");
  publisher.set_rate(1e6);
  ASSERT_TRUE(publisher.has_room(kStart));
  publisher.publish({1, "0"});
  publisher.take(error(R"("id":1,)", "rate_limited", 500), kStart);
  EXPECT_FALSE(publisher.has_room(kStart + milliseconds(499)));
  EXPECT_EQ(publisher.due(kStart + milliseconds(499)), std::nullopt);
  EXPECT_NE(publisher.due(kStart + milliseconds(500)), std::nullopt);
  EXPECT_EQ(publisher.due(kStart + milliseconds(501)), std::nullopt) << "an answer is expected";
  EXPECT_EQ(publisher.outstanding(), 1U);
}

TEST(Publisher, AFinalRefusalNamesTheStroke) {
  Publisher publisher("c");
  publisher.set_rate(1e6);
  ASSERT_TRUE(publisher.has_room(kStart));
  publisher.publish({1, "0"});
  try {
    publisher.take(error(R"("id":1,)", "op_reused", 0), kStart);
    FAIL() << "accepted";
  } catch (const std::runtime_error& refused) {
    EXPECT_STREQ(refused.what(), "stroke 1: op_reused: why (this --client has drawn here before: choose another name)");
  }
  EXPECT_THROW(publisher.take(error("", "unauthorized", 0), kStart), std::runtime_error);
  EXPECT_THROW(publisher.take(error(R"("id":1,)", "storage_full", 1000), kStart), std::runtime_error);
}

TEST(Publisher, RecognizesWhatAnEarlierRunHasPublished) {
  Publisher publisher("c", Mode::resumable);
  publisher.set_rate(1e6);
  EXPECT_EQ(publisher.publish({70, {}, R"({"a~1":[[1,2]]})"}),
            R"({"type":"publish","id":1,"channel":"c","op":70,"retry":true,"removes":{"a~1":[[1,2]]}})");
  for (const Op op : {60U, 50U, 40U, 30U})
    publisher.publish({op, "1"});
  EXPECT_EQ(publisher.take(ack(2), kStart)->op, 60U);
  EXPECT_TRUE(publisher.take(ack(1, R"(,"duplicate":true)"), kStart)->is_known);
  EXPECT_TRUE(publisher.take(R"({"type":"ack","id":3,"channel":"c","removed":true})", kStart)->is_known);
  EXPECT_TRUE(publisher.take(error(R"("id":4,)", "op_reused", 0), kStart)->is_known);
  publisher.connection_lost();
  EXPECT_FALSE(publisher.take(ack(5, R"(,"duplicate":true)"), kStart)->is_known) << "this run may have stored it";
}

/// Does at random all that a node may do with the requests of a connection.
class MoodyNode {
 public:
  explicit MoodyNode(unsigned seed) : random_(seed) {}

  bool chance(unsigned percent) {
    return random_() % 100 < percent;
  }

  void step() {
    if (!set_aside_.empty() && chance(10)) decide(take_first(set_aside_));
    if (!acks_.empty() && chance(5)) answers.push_back(take_first(acks_));
    if (requests.empty() || chance(30)) return;
    const std::string text = take_first(requests);
    const JsonObject request = slice_object(text).value();
    const RequestId id = request.number("id").value();
    if (request.text("type") == "presence") {
      answers.push_back(chance(5) ? refusal(id) : R"({"type":"presence","id":)" + std::to_string(id) + "}");
    } else if (request.flag("retry") && chance(50)) {
      set_aside_.push_back(id);
    } else {
      decide(id);
    }
  }

  /// The next node lacks some of the strokes that were not acknowledged.
  void fail() {
    while (stored.size() > acknowledged && chance(70))
      stored.pop_back();
    requests = answers = acks_ = {};
    set_aside_ = {};
  }

  template <typename Value>
  static Value take_first(std::deque<Value>& queue) {
    Value first = std::move(queue.front());
    queue.pop_front();
    return first;
  }

  std::deque<std::string> requests;
  std::deque<std::string> answers;
  std::vector<Op> stored;
  Op acknowledged = 0;

 private:
  static std::string refusal(RequestId id) {
    return error(R"("id":)" + std::to_string(id) + ",", "rate_limited", 50);
  }

  void decide(Op op) {
    const bool is_known = std::find(stored.begin(), stored.end(), op) != stored.end();
    if (!is_known && chance(5)) return answers.push_back(refusal(op));
    if (!is_known) stored.push_back(op);
    acks_.push_back(ack(op, is_known ? R"(,"duplicate":true)" : ""));
  }

  std::mt19937 random_;
  std::deque<RequestId> set_aside_;
  std::deque<std::string> acks_;
};

TEST(Publisher, KeepsTheOrderWithoutWaitingForEachAcknowledgement) {
  std::vector<Op> all(60);
  std::iota(all.begin(), all.end(), 1);
  std::size_t outstanding_max = 0;
  for (unsigned seed = 0; seed < 100; ++seed) {
    MoodyNode node(seed);
    node.stored.assign(all.begin(), all.begin() + seed % 10);
    Publisher publisher("c", Mode::in_order);
    publisher.set_rate(1e6);
    Op op = 0;
    for (auto now = kStart; publisher.counts().acked < all.size(); now += milliseconds(20)) {
      ASSERT_LT(now, kStart + std::chrono::hours(1)) << seed;
      if (auto message = publisher.due(now)) node.requests.push_back(*message);
      if (op < all.size() && publisher.has_room(now)) node.requests.push_back(publisher.publish({++op, "1"}));
      outstanding_max = std::max(outstanding_max, publisher.outstanding());
      node.step();
      if (!node.answers.empty() && node.chance(50)) {
        const auto answer = publisher.take(MoodyNode::take_first(node.answers), now);
        if (answer) node.acknowledged = std::max(node.acknowledged, answer->op);
      }
      if (!node.chance(10) || !node.chance(3)) continue;
      node.fail();
      publisher.connection_lost();
    }
    ASSERT_EQ(node.stored, all) << seed;
  }
  EXPECT_GT(outstanding_max, 5U);
}

/// What a node sends for a subscription, and then that message.
std::string after_subscription(const std::string& last) {
  std::string frames;
  for (const char* message : {R"({"type":"subscribed","id":1,"channel":"c","mode":"live","cursor":{}})",
                              R"({"type":"live","channel":"c","cursor":{},"complete":true})", last.c_str()})
    websocket::append_server_frame(websocket::Opcode::text, message, frames);
  return frames;
}

/// Returns the lines for the operator.
std::string publish_one(const Node& node) {
  std::string notes;
  const ChannelSession session{node.settings(), "c", [&](const std::string& note) { notes += note + "\n"; }, nullptr};
  Op op = 0;
  EXPECT_TRUE(Publishing(session, Mode::in_order).run({[&] { return Change{++op, "1"}; }, [&] { return op == 1; }}));
  return notes;
}

TEST(Publishing, ContinuesAtAnotherNodeIfOneIsUnavailable) {
  Node node(after_subscription(error(R"("id":1,)", "unavailable", 50)), after_subscription(ack(1)));
  EXPECT_THAT(publish_one(node), ::testing::HasSubstr("unavailable: why. Trying another node\nconnected to ws1"));
  EXPECT_THAT(node.stop(),
              ::testing::HasSubstr(R"({"type":"subscribe","id":1,"channel":"c","live":true})"
                                   R"({"type":"publish","id":1,"channel":"c","op":1,"retry":true,"data":1})"));
}

TEST(Publishing, AFinalRefusalHasTheReason) {
  const Node node(after_subscription(error(R"("id":1,)", "storage_full", 9)));
  EXPECT_THAT([&] { publish_one(node); }, ::testing::ThrowsMessage<std::runtime_error>("storage_full: why"));
}

}  // namespace
}  // namespace inkmesh::cli::publisher_test
