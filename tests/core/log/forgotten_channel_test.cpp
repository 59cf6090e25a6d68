// A channel without strokes is forgotten once nothing uses it. References to it that are left must not be lost or read:
// these tests find such a reader under AddressSanitizer.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::forgotten_channel_test {
namespace {

class ForgottenChannel : public testing::Test {
 protected:
  ForgottenChannel() {
    start(core_);
  }

  Effects turn(MonotonicMs ms, std::vector<Event> events) {
    const Now now{ms, ms * 1000};
    Effects effects;
    for (Event& event : events)
      core_.step(std::move(event), now, effects);
    core_.end_turn(now, effects);
    return effects;
  }

  /// Long enough for catch-up to forget a channel that nobody has open.
  void wait_from(MonotonicMs ms) {
    for (MonotonicMs at = ms; at <= ms + 15'000; at += 50)
      turn(at, {Tick{}});
  }

  IndexedCore core_{two_nodes(), {}};
};

TEST_F(ForgottenChannel, TheLastSubscriberLeavesInTheTurnOfTheTick) {
  turn(1'000, {ConnOpened{1, "ann"}, Subscribe{1, 1, "empty", {}}});
  wait_from(1'050);
  turn(17'000, {ConnClosed{1}, Tick{}});
  wait_from(17'050);
  const Effects effects =
      turn(33'000, {ConnOpened{2, "bob"}, Subscribe{2, 1, "empty", {}}, PresenceRequest{2, 2, "empty"}});
  const SendPresence* answer = nullptr;
  for (const Effect& effect : effects) {
    if (const auto* found = std::get_if<SendPresence>(&effect)) answer = found;
  }
  ASSERT_NE(answer, nullptr);
  ASSERT_EQ(answer->clients->size(), 1U);
  EXPECT_EQ(answer->clients->front().client, "bob");
}

TEST_F(ForgottenChannel, TheStoreAnswersASinceQueryAfterItsSubscriberHasLeft) {
  StartAt since;
  since.kind = StartAt::Kind::since;
  since.since = 5;
  std::optional<Ticket> ticket;
  for (const Effect& effect : turn(1'000, {ConnOpened{1, "ann"}, Subscribe{1, 1, "empty", since}})) {
    if (const auto* find = std::get_if<Read>(&effect)) ticket = find->ticket;
  }
  ASSERT_TRUE(ticket);
  turn(1'050, {Unsubscribe{1, 2, "empty"}});
  wait_from(1'100);
  for (const Effect& effect : turn(17'000, {ReadDone{*ticket, {}, false, {}, {}}}))
    EXPECT_FALSE(std::holds_alternative<SendSubscribed>(effect));
}

TEST_F(ForgottenChannel, ASubscriberLeavesWhileItsReadWaitsForOthers) {
  StartAt since;
  since.kind = StartAt::Kind::since;
  since.since = 5;
  turn(1'000, {ConnOpened{1, "ann"}});
  std::vector<Ticket> reads;
  // The store answers none of these. After some it is asked nothing more.
  Channel waiting;
  while (waiting.empty()) {
    ASSERT_LT(reads.size(), 1000U);
    const Channel channel = "empty" + std::to_string(reads.size());
    const std::size_t before = reads.size();
    for (const Effect& effect :
         turn(1'001, {ConnOpened{2 + before, "bob"}, Subscribe{2 + before, 1, channel, since}})) {
      if (const auto* read = std::get_if<Read>(&effect)) reads.push_back(read->ticket);
    }
    if (reads.size() == before) waiting = channel;
  }
  turn(1'050, {Unsubscribe{2 + reads.size(), 2, waiting}});
  wait_from(1'100);
  for (const Effect& effect : turn(17'000, {ReadDone{reads.front(), {}, false, {}, {}}})) {
    const auto* read = std::get_if<Read>(&effect);
    EXPECT_TRUE(read == nullptr || read->channel != waiting);
  }
}

}  // namespace
}  // namespace inkmesh::forgotten_channel_test
