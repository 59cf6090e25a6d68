// Events wait while the store looks for their channel or their op.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core_status.h"

namespace inkmesh::delayed_events_test {
namespace {

class DelayedEventsTest : public testing::Test {
 protected:
  DelayedEventsTest() {
    for (now_.monotonic_ms = 1000; now_.monotonic_ms < 7000; now_.monotonic_ms += 50)
      turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), Tick{}});
    turn({ConnOpened{1, "ann"}, ConnOpened{2, "bob"}, Subscribe{2, 1, "open", {}}});
    core_.is_slow = true;
  }

  Effects turn(std::vector<Event> events) {
    Effects effects;
    for (Event& event : events)
      core_.step(std::move(event), now_, effects);
    core_.end_turn(now_, effects);
    return effects;
  }
  /// The store answers the look-ups among these effects.
  Effects answer(const Effects& effects) {
    std::vector<Event> answers;
    for (const AskIndex& ask : all<AskIndex>(effects)) {
      if (const auto* const look_up = std::get_if<LookUp>(&ask.query))
        answers.emplace_back(IndexAnswered{ask.ticket, core_.index.answer(*look_up)});
    }
    return turn(std::move(answers));
  }
  static Publish publish(ConnId conn, const Channel& channel, Op op) {
    return {conn, op, channel, "ann", op, "{}"};
  }

  IndexedCore core_{two_nodes(), {{"resting", "ws1~cccccccc", 5, 7, 1}}};
  Now now_{0, 1'000'000};
};

TEST_F(DelayedEventsTest, AClientsRequestsKeepTheirOrderAndOthersDoNotWait) {
  const Effects asked = turn({publish(1, "resting", 1), publish(1, "open", 2), publish(2, "open", 3)});
  const std::vector<Append> early = all<Append>(asked);
  ASSERT_EQ(early.size(), 1U);
  ASSERT_EQ(early[0].items.size(), 1U);
  EXPECT_EQ(early[0].items[0].stroke->op, 3U);
  const std::vector<Append> late = all<Append>(answer(asked));
  ASSERT_EQ(late.size(), 1U);
  ASSERT_EQ(late[0].items.size(), 2U);
  EXPECT_EQ(late[0].items[0].stroke->op, 1U);
  EXPECT_EQ(late[0].items[1].stroke->op, 2U);
}

TEST_F(DelayedEventsTest, AClientThatHasLeftMeanwhileLeavesNoSubscription) {
  answer(turn({Subscribe{1, 1, "resting", {}}, ConnClosed{1}}));
  EXPECT_EQ(core_.status().subscriptions, 1U) << "that of the other client";
}

// The stroke was removed and compacted at ws1. A second copy would show it again.
TEST_F(DelayedEventsTest, AnOpIsKnownAtEachStepOfItsGapsWayToTheStore) {
  answer(turn({Subscribe{2, 2, "resting", {}}}));
  Stroke gap{"resting", "ws1~cccccccc", 8, 8, {}, 0, {}};
  gap.gap = std::make_shared<const Gap>(Gap{6, 99, RangeSet({{"ann", {{1, 3}}}})});
  const auto append = first<Append>(turn({frame_of("ws1", {StrokeRun{{std::make_shared<const Stroke>(gap)}, false}})}));
  ASSERT_TRUE(append);
  const auto expect_removed = [](const Effects& effects) {
    EXPECT_FALSE(first<Append>(effects));
    EXPECT_EQ(first<SendError>(effects).value_or(SendError{}).code, ErrorCode::op_reused);
  };
  expect_removed(turn({publish(1, "resting", 1)}));
  const auto told = first<SendFrame>(turn({frame_of("ws1", {OpQuery{7, "resting", "ann", 2}})}));
  ASSERT_TRUE(told);
  EXPECT_TRUE(std::get<OpAnswer>(told->frame.messages.front()).removed);

  Publish unread = publish(1, "resting", 3);
  unread.is_op_unread = true;
  const auto find = first<FindOp>(turn({unread}));
  ASSERT_TRUE(find);
  turn({Committed{append->ticket}});
  expect_removed(turn({OpFound{find->ticket, std::nullopt}}));
  EXPECT_TRUE(first<Append>(turn({publish(1, "resting", 4)}))) << "the gap has no such op";
}

TEST_F(DelayedEventsTest, AnOpThatIsCommittedMeanwhileIsKnown) {
  answer(turn({Subscribe{2, 2, "resting", {}}}));
  Publish again = publish(1, "resting", 1);
  again.is_op_unread = true;
  const Effects asked = turn({again, publish(2, "resting", 1)});
  turn({Committed{all<Append>(asked).at(0).ticket}});
  EXPECT_TRUE(all<Append>(turn({OpFound{all<FindOp>(asked).at(0).ticket, std::nullopt}})).empty());
  EXPECT_EQ(core_.status().duplicates, 1U);
}

TEST_F(DelayedEventsTest, ADeletionThatOvertakesTheAnswerHolds) {
  const Effects asked = turn({publish(1, "resting", 1)});
  const AskIndex ask = all<AskIndex>(asked).at(0);
  const LookedUp before = core_.index.answer(std::get<LookUp>(ask.query));
  const auto deletion = std::make_shared<Stroke>(Stroke{kDeletionsChannel, "ws1~aaaaaaaa", 1, 1, "ws1~aaaaaaaa", 1,
                                                        core::DeletedChannels::deletion_of("resting")});
  turn({Committed{all<Append>(turn({frame_of("ws1", {StrokeRun{{deletion}}})})).at(0).ticket}});
  EXPECT_EQ(all<SendError>(turn({IndexAnswered{ask.ticket, before}})).at(0).code, ErrorCode::deleted);
  EXPECT_EQ(core_.status().erasing_channels, 1U);
}

TEST_F(DelayedEventsTest, AMessageOfAProcessThatHasEndedIsDropped) {
  const Effects asked = turn({frame_of("ws1", {Pull{1, "resting", {}, false}})});
  turn({PeerAnswered{{"ws1", "dddddddd", 0, "bbbbbbbb", false, {}, Profile{}}}});
  EXPECT_TRUE(all<Read>(answer(asked)).empty());
}

TEST_F(DelayedEventsTest, TheCoreIsBehindWhileManyWait) {
  Effects asked = turn({publish(1, "resting", 1)});
  Op op = 2;
  for (; !core_.behind() && op < 10'000; ++op)
    turn({Unsubscribe{1, op, "open"}});
  EXPECT_LT(op, 3000U);
  answer(asked);
  EXPECT_FALSE(core_.behind());
}

}  // namespace
}  // namespace inkmesh::delayed_events_test
