// The way of a publish: it is new, known, refused, or peers are asked about it.
#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "inkmesh/stroke.h"

namespace inkmesh::publish_test {
namespace {

const Origin kMe = "me~bbbbbbbb";
const Origin kPeer = "ws1~aaaaaaaa";

struct PublishTest : testing::Test {
  PublishTest() {
    turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), ConnOpened{1, "ann"}});
    turn({frame_of("ws1", {InterestFull{}})});
  }
  void turn(std::vector<Event> events) {
    effects.clear();
    for (Event& event : events)
      core.step(std::move(event), Now{ms, ms * 1000}, effects);
    core.end_turn(Now{ms, ms * 1000}, effects);
  }
  static Publish publish(Op op, bool retry) {
    return {1, op, "drawing", "ann", op, "{}", retry};
  }
  static Publish removal(Op op, std::optional<KnownOp> known) {
    Publish removal{1, 9, "drawing", "ann", op, {}, true, std::move(known)};
    removal.removes_op = true;
    return removal;
  }
  /// The peer sends ann's stroke with this op as its number. Returns the store's answer.
  Committed arrives(Op op) {
    const auto stroke = std::make_shared<const Stroke>(Stroke{"drawing", kPeer, op, op, "ann", op, "{}"});
    turn({frame_of("ws1", {StrokeRun{{stroke}, false}})});
    return {all<Append>(effects).at(0).ticket};
  }
  std::vector<OpQuery> questions() const {
    return sent<OpQuery>(effects);
  }
  /// The answer to the turn's first question.
  OpAnswer unknown_to_peer() const {
    OpAnswer answer;
    answer.request = questions().at(0).request;
    return answer;
  }
  ErrorCode error() const {
    const auto error = first<SendError>(effects);
    return error ? error->code : ErrorCode::bad_message;
  }

  IndexedCore core{two_nodes(), {}};
  Effects effects;
  MonotonicMs ms = 1000;
};

TEST_F(PublishTest, ARepeatedPublishOfAStrokeThatAPeerHasIsNotStoredAgain) {
  turn({publish(5, true)});
  EXPECT_FALSE(first<Append>(effects));
  ASSERT_EQ(questions().size(), 1U);
  EXPECT_EQ(questions()[0].op, 5U);
  OpAnswer answer;
  answer.request = questions()[0].request;
  answer.found = true;
  answer.origin = kPeer;
  answer.seq = 7;
  answer.data_hash = data_hash("{}");
  turn({frame_of("ws1", {answer})});
  EXPECT_FALSE(first<Append>(effects));
  EXPECT_EQ(core.status().pending_acks, 1U) << "it waits for a second copy";
  EXPECT_EQ(core.status().duplicates, 1U);
}

TEST_F(PublishTest, RetriesDoNotPileUpRoundsButAKnownStrokeIsStillPulled) {
  constexpr Op kRetries = 2000;
  std::vector<Event> retries;
  for (Op op = 1; op <= kRetries; ++op)
    retries.emplace_back(Publish{1, op, "drawing" + std::to_string(op), "ann", op, "{}", true});
  turn(std::move(retries));
  ASSERT_EQ(questions().size(), kRetries);
  std::vector<LinkMessage> answers = {OpAnswer{questions().back().request, true, kPeer, 7, 1, data_hash("{}")}};
  std::set<Channel> pulled;
  do {
    for (const Pull& pull : sent<Pull>(effects)) {
      pulled.insert(pull.channel);
      answers.emplace_back(PullDone{pull.request, pull.channel, {}});
    }
    turn({frame_of("ws1", std::exchange(answers, {}))});
  } while (!sent<Pull>(effects).empty());
  EXPECT_LT(pulled.size(), 1300U);
  EXPECT_EQ(pulled.count("drawing1"), 1U);
  EXPECT_EQ(pulled.count("drawing2000"), 1U);
}

TEST_F(PublishTest, ARepeatedPublishThatNoNodeKnowsIsStoredOnce) {
  turn({publish(5, true), publish(5, true)});
  ASSERT_EQ(questions().size(), 1U) << "one question for one op";
  turn({frame_of("ws1", {unknown_to_peer()})});
  const auto append = first<Append>(effects);
  ASSERT_TRUE(append);
  EXPECT_EQ(append->items.size(), 1U);
}

TEST_F(PublishTest, ARepeatedPublishFindsAStrokeThatCameWhileThePeersWereAsked) {
  turn({publish(1, true)});
  const OpAnswer unknown = unknown_to_peer();
  turn({arrives(1)});
  turn({frame_of("ws1", {unknown})});
  turn({OpFound{all<FindOp>(effects).at(0).ticket, KnownOp{kPeer, 1, 1, data_hash("{}")}}});
  EXPECT_FALSE(first<Append>(effects));
  EXPECT_EQ(core.status().duplicates, 1U);
}

TEST_F(PublishTest, ARepeatedPublishFindsAStrokeThatIsCommittedWhileTheStoreIsAsked) {
  turn({publish(2, true)});
  const OpAnswer unknown = unknown_to_peer();
  turn({arrives(1)});
  turn({frame_of("ws1", {unknown})});
  const OpFound too_early{all<FindOp>(effects).at(0).ticket, std::nullopt};
  turn({arrives(2)});
  turn({too_early});
  EXPECT_FALSE(first<Append>(effects));
  EXPECT_EQ(core.status().duplicates, 1U);
}

TEST_F(PublishTest, APeerThatDoesNotAnswerDelaysARepeatedPublishOnlyForAWhile) {
  turn({publish(5, true)});
  ASSERT_EQ(questions().size(), 1U);
  ms += 300;
  turn({Tick{}});
  EXPECT_TRUE(first<Append>(effects));
  EXPECT_EQ(core.status().held_publishes, 0U);
}

TEST_F(PublishTest, TheRemovalOfAKnownOpIsAStrokeOfTheNode) {
  turn({removal(5, KnownOp{kPeer, 7, 5, data_hash("{}")})});
  const auto append = first<Append>(effects);
  ASSERT_TRUE(append);
  const Stroke& stroke = *append->items.front().stroke;
  EXPECT_EQ(stroke.client, kMe);
  EXPECT_EQ(stroke.op, stroke.seq);
  EXPECT_TRUE(stroke.removes->has(kPeer, 7));
}

TEST_F(PublishTest, ANodeThatStopsNumbersNoRemoval) {
  turn({Drain{}});
  turn({removal(5, KnownOp{kPeer, 7, 5, data_hash("{}")})});
  EXPECT_FALSE(first<Append>(effects));
  EXPECT_EQ(error(), ErrorCode::unavailable);
}

TEST_F(PublishTest, AnOpOfOtherDataIsRefused) {
  turn({publish(5, false)});
  Publish other = publish(5, false);
  other.data = "1";
  turn({other});
  EXPECT_EQ(error(), ErrorCode::op_reused);
}

TEST_F(PublishTest, AnOpThatAPeerHasCompactedIsAcknowledgedOnlyToARetry) {
  turn({publish(5, true)});
  OpAnswer answer = unknown_to_peer();
  answer.found = answer.removed = true;
  turn({frame_of("ws1", {answer})});
  EXPECT_TRUE(first<SendAck>(effects).value_or(SendAck{}).removed);
  Publish reused = publish(5, false);
  reused.known = KnownOp::of_gap();
  turn({reused});
  EXPECT_EQ(error(), ErrorCode::op_reused);
}

TEST_F(PublishTest, ARetryIsLookedUpUnderBothNamesOfAGuest) {
  Publish retry = publish(5, true);
  retry.next_client = "hash";
  turn({retry});
  for (const char* client : {"ann", "hash"}) {
    EXPECT_EQ(questions().at(0).client, client);
    turn({frame_of("ws1", {unknown_to_peer()})});
  }
  EXPECT_EQ(all<Append>(effects).at(0).items.at(0).stroke->client, "hash");
}

}  // namespace
}  // namespace inkmesh::publish_test
