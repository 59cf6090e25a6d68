// Strokes that were sent to a peer and are not confirmed.
#include <gtest/gtest.h>

#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh::in_flight_test {
namespace {

struct InFlightTest : testing::Test {
  IndexedCore core{two_nodes(), {}};
  Effects effects;
  MonotonicMs ms = 1000;

  InFlightTest() {
    turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), ConnOpened{1, "ann"}});
    turn({hears(InterestFull{})});
  }
  static Event hears(LinkMessage message) {
    return frame_of("ws1", {std::move(message)});
  }
  void turn(std::vector<Event> events) {
    effects.clear();
    for (Event& event : events)
      core.step(std::move(event), Now{ms, ms * 1000}, effects);
    core.end_turn(Now{ms, ms * 1000}, effects);
  }
  Ticket publish(Op op, const Channel& channel = "drawing") {
    turn({Publish{1, op, channel, "ann", op, "{}", false, std::nullopt}});
    for (const Effect& effect : effects) {
      if (const auto* append = std::get_if<Append>(&effect)) return append->ticket;
    }
    return 0;
  }
  std::uint64_t in_flight() const {
    return core.status().peers.at(0).inflight_bytes;
  }
  /// The bytes of publish(1) were forgotten. Those of another stroke are on their way when the first is confirmed.
  void expect_late_confirmation_frees_nothing() {
    turn({Committed{publish(2, "other")}});
    const std::uint64_t sent = in_flight();
    ASSERT_GT(sent, 0U);
    turn({hears(heads_of("drawing", "me~bbbbbbbb", 1))});
    EXPECT_EQ(in_flight(), sent);
  }
};

TEST_F(InFlightTest, CountsSentBytesUntilTheyAreConfirmed) {
  turn({Committed{publish(1)}});
  EXPECT_GT(in_flight(), 0U);
  turn({hears(heads_of("drawing", "me~bbbbbbbb", 1))});
  EXPECT_EQ(in_flight(), 0U);
}

TEST_F(InFlightTest, StrokesThatAreConfirmedBeforeTheirTurnAreNotSent) {
  const Ticket ticket = publish(1);
  turn({hears(heads_of("drawing", "me~bbbbbbbb", 1))});
  turn({Committed{ticket}});
  EXPECT_EQ(in_flight(), 0U);
}

TEST_F(InFlightTest, BytesThatAreNeverConfirmedAreForgottenAfterAWhile) {
  turn({Committed{publish(1)}});
  ASSERT_GT(in_flight(), 0U);
  for (int i = 0; i < 120; ++i) {
    ms += 50;
    turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, Tick{}});
  }
  EXPECT_EQ(core.status().peers.at(0).state, "up");
  EXPECT_EQ(in_flight(), 0U);
  expect_late_confirmation_frees_nothing();
}

TEST_F(InFlightTest, BytesThatWereSentBeforeTheLinkBrokeAreForgotten) {
  turn({Committed{publish(1)}});
  ASSERT_GT(in_flight(), 0U);
  turn({PeerDisconnected{"ws1"}, answer_of("ws1")});
  EXPECT_EQ(in_flight(), 0U);
  expect_late_confirmation_frees_nothing();
}

}  // namespace
}  // namespace inkmesh::in_flight_test
