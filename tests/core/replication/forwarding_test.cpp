// A peer that has a channel open learns of each stroke, in whichever order its gossip and its frames arrive.
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::forwarding_test {
namespace {

const Channel kDrawing = "drawing";

/// Without homes, only interest brings a stroke to the peer.
CoreSettings without_homes() {
  CoreSettings settings = two_nodes();
  settings.replicas = 0;
  settings.ack = 1;
  return settings;
}

struct ForwardingTest : testing::Test {
  ForwardingTest() {
    gossip(Heartbeat{});
    turn(answer_of("ws1"));
    turn(ConnOpened{1, "ann"});
    gossip(InterestDelta{0, {hash}, {}});
  }
  Effects turn(Event event) {
    Effects effects;
    core.step(std::move(event), Now{ms, ms * 1000}, effects);
    core.end_turn(Now{ms, ms * 1000}, effects);
    for (const SendFrame& sent : all<SendFrame>(effects))
      messages.insert(messages.end(), sent.frame.messages.begin(), sent.frame.messages.end());
    return effects;
  }
  void gossip(GossipBody body) {
    turn(GossipReceived{GossipMessage{"ws1", "aaaaaaaa", std::move(body)}});
  }
  void frame(LinkMessage message) {
    turn(frame_of("ws1", {std::move(message)}));
  }
  void pull() {
    frame(Pull{1, kDrawing, {}, true});
  }
  /// The peer stays up, and tells nothing of its interest.
  void pass(MonotonicMs duration_ms) {
    for (const MonotonicMs end_ms = ms + duration_ms; ms < end_ms; ms += 100) {
      gossip(Heartbeat{});
      turn(answer_of("ws1"));
      turn(Tick{});
    }
  }
  /// Also waits until the node has told its new head to the peers that it takes for interested.
  void publish_unnoticed() {
    turn(Committed{all<Append>(turn(Publish{1, 1, kDrawing, "ann", 1, "{}"})).at(0).ticket});
    pass(1000);
    EXPECT_FALSE(peer_knows_of_stroke());
  }
  bool peer_knows_of_stroke() const {
    const auto has_head = [](const Heads::Entry& entry) {
      const auto* const confirm = std::get_if<Confirm>(&entry);
      return confirm != nullptr && confirm->heads.at("me~bbbbbbbb") == 1;
    };
    return std::any_of(messages.begin(), messages.end(), [&](const LinkMessage& message) {
      const auto* const heads = std::get_if<Heads>(&message);
      if (heads == nullptr) return std::holds_alternative<StrokeRun>(message);
      return std::any_of(heads->entries.begin(), heads->entries.end(), has_head);
    });
  }

  const std::uint64_t hash = channel_hash(kDrawing);
  IndexedCore core{without_homes(), {}};
  MonotonicMs ms = 1000;
  std::vector<LinkMessage> messages;  ///< all that the peer was sent
};

TEST_F(ForwardingTest, AReopeningOvertakesAFullSetThatLacksTheChannel) {
  gossip(InterestDelta{2, {hash}, {}});
  pull();
  frame(InterestFull{2, {}});
  publish_unnoticed();
  frame(InterestFull{3, {hash}});
  EXPECT_TRUE(peer_knows_of_stroke());
}

TEST_F(ForwardingTest, APullOvertakesTheGossipOfAnEarlierClose) {
  pull();
  gossip(InterestDelta{1, {}, {hash}});
  publish_unnoticed();
  gossip(InterestDelta{2, {hash}, {}});
  EXPECT_TRUE(peer_knows_of_stroke());
}

TEST_F(ForwardingTest, TheGossipComesAfterAPullHasCeasedToCount) {
  gossip(InterestDelta{1, {}, {hash}});
  pull();
  pass(3000);
  publish_unnoticed();
  gossip(InterestDelta{2, {hash}, {}});
  EXPECT_TRUE(peer_knows_of_stroke());
}

}  // namespace
}  // namespace inkmesh::forwarding_test
