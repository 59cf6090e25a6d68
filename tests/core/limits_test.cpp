// Bounds of pending acks and of pulls in flight.
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "inkmesh/stroke.h"
#include "two_nodes.h"

namespace inkmesh::limits_test {
namespace {

struct LimitsTest : testing::Test {
  IndexedCore core{settings(), {}};
  Effects effects;
  MonotonicMs ms = 1000;

  static CoreSettings settings() {
    CoreSettings settings = two_nodes();
    settings.limits.pending_acks = 2;
    settings.limits.pulls = 1;
    return settings;
  }
  LimitsTest() {
    turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1", core.hello().list_hash),
          ConnOpened{1, "ann"}});
    turn({hears(InterestFull{})});
  }
  Event hears(LinkMessage message) {
    return frame_of("ws1", {std::move(message)});
  }
  void turn(std::vector<Event> events) {
    effects.clear();
    for (Event& event : events)
      core.step(std::move(event), Now{ms, ms * 1000}, effects);
    core.end_turn(Now{ms, ms * 1000}, effects);
  }
};

TEST_F(LimitsTest, TheOldestPendingAcksGiveWayToNewOnes) {
  // Their strokes were numbered by a node that is lost with its disk: no node will confirm them.
  for (const Op op : {Op{1}, Op{2}}) {
    const KnownOp lost{"ws9~cccccccc", op, 5, data_hash("{}")};
    turn({Publish{1, op, "drawing", "ann", op, "{}", true, lost}});
  }
  ASSERT_EQ(core.status().pending_acks, 2U);
  turn({Publish{1, 3, "drawing", "ann", 3, "{}", false, std::nullopt}});
  EXPECT_EQ(core.status().pending_acks, 2U);
  const std::vector<SendError> errors = all<SendError>(effects);
  ASSERT_EQ(errors.size(), 1U) << "its publisher is told";
  EXPECT_EQ(errors[0].id, RequestId{1});
  EXPECT_EQ(errors[0].code, ErrorCode::unavailable);
  ASSERT_EQ(all<Append>(effects).size(), 1U);
  turn({Committed{all<Append>(effects)[0].ticket}});
  turn({hears(heads_of("drawing", "me~bbbbbbbb", 1))});
  ASSERT_EQ(all<SendAck>(effects).size(), 1U);
  EXPECT_EQ(all<SendAck>(effects)[0].id, 3U);
}

TEST_F(LimitsTest, PullsInFlightAreBounded) {
  Heads heads;
  for (int i = 0; i < 5; ++i) {
    Cursor cursor;
    cursor.set("ws1~aaaaaaaa", 1);
    heads.entries.emplace_back(Confirm{"drawing_" + std::to_string(i), cursor});
  }
  turn({hears(std::move(heads))});
  for (int i = 0; i < 4; ++i) {
    ms += 50;
    turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, Tick{}});
  }
  EXPECT_EQ(core.status().pulls_in_flight, 1U);
}

}  // namespace
}  // namespace inkmesh::limits_test
