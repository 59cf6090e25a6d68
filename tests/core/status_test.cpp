// What a core says of itself when it is not whole.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "three_nodes.h"
#include "two_nodes.h"

namespace inkmesh::status_test {
namespace {

constexpr TimeUs kDayUs = TimeUs{86'400} * 1'000'000;
const std::vector<NodeId> kNodes{"me", "ws1", "ws2"};

struct StatusTest : testing::Test {
  IndexedCore core;
  Effects effects;
  Now now{1000, 100 * kDayUs};

  explicit StatusTest(const std::vector<StoredHead>& heads = {}) : core(settings(), heads) {
    turn(Tick{});
    for (const char* peer : {"ws1", "ws2"}) {
      turn(answer_of(peer, core.hello().list_hash));
      beat(peer);
    }
  }
  static CoreSettings settings() {
    CoreSettings settings;
    settings.self = "me";
    settings.epoch = "bbbbbbbb";
    settings.nodes = kNodes;
    return settings;
  }
  void turn(Event event) {
    core.step(std::move(event), now, effects);
    core.end_turn(now, effects);
    now.monotonic_ms += 50;
  }
  void beat(const NodeId& peer) {
    Heartbeat beat;
    beat.wall_us = now.wall_us;
    turn(GossipReceived{GossipMessage{peer, "aaaaaaaa", beat}});
  }
  void says(const NodeId& peer, LinkMessage message) {
    turn(frame_of(peer, {std::move(message)}));
  }
  /// The last token with which that peer was asked to say when it has handed over everything.
  std::uint64_t asked(const NodeId& peer) const {
    std::uint64_t token = 0;
    for (const Effect& effect : effects) {
      const auto* sent = std::get_if<SendFrame>(&effect);
      if (sent == nullptr || sent->peer != peer) continue;
      for (const LinkMessage& message : sent->frame.messages) {
        if (const auto* ask = std::get_if<HandoverQuery>(&message)) token = ask->token;
      }
    }
    return token;
  }
  bool logged(const std::string& words) const {
    return std::any_of(effects.begin(), effects.end(), [&words](const Effect& effect) {
      const auto* say = std::get_if<LogLine>(&effect);
      return say != nullptr && say->text.find(words) != std::string::npos;
    });
  }
  bool stores() const {
    return std::any_of(effects.begin(), effects.end(), [](const Effect& effect) {
      return std::holds_alternative<Append>(effect) || std::holds_alternative<Repair>(effect);
    });
  }
  std::vector<NodeId> awaited() const {
    std::vector<NodeId> all;
    for (const PeerStatus& peer : core.status().peers) {
      if (peer.resync_waits) all.push_back(peer.id);
    }
    return all;
  }
  std::string ahead() const {
    std::string text;
    for (const StrokesAhead& each : core.status().strokes_ahead)
      text += each.node + " " + std::to_string(each.ahead_ms / 86'400'000) + " ";
    return text;
  }
};

TEST_F(StatusTest, AResyncNamesThePeersThatItWaitsFor) {
  ASSERT_TRUE(core.status().needs_resync);
  EXPECT_EQ(awaited(), (std::vector<NodeId>{"ws1", "ws2"}));
  says("ws1", HandoverDone{asked("ws1")});
  turn(Tick{});
  EXPECT_EQ(awaited(), (std::vector<NodeId>{"ws2"}));
  says("ws2", HandoverDone{asked("ws2")});
  turn(Tick{});
  EXPECT_FALSE(core.status().needs_resync);
  EXPECT_EQ(awaited(), std::vector<NodeId>{});
}

TEST_F(StatusTest, AfterTheResyncAPeerThatReconnectsIsNotWaitedFor) {
  for (const char* peer : {"ws1", "ws2"})
    says(peer, HandoverDone{asked(peer)});
  turn(Tick{});
  ASSERT_FALSE(core.status().needs_resync);
  turn(PeerDisconnected{"ws1"});
  turn(answer_of("ws1", core.hello().list_hash));
  turn(Tick{});
  EXPECT_EQ(awaited(), std::vector<NodeId>{});
}

struct StatusOfOldStrokesTest : StatusTest {
  StatusOfOldStrokesTest()
      : StatusTest({{"drawing", "ws1~aaaaaaaa", 7, 1, 130 * kDayUs},
                    {"other", "ws1~aaaaaaaa", 2, 1, 110 * kDayUs},
                    {"drawing", "gone~aaaaaaaa", 1, 1, 465 * kDayUs},
                    {"drawing", "ws2~aaaaaaaa", 1, 1, 100 * kDayUs + kDayUs / 2}}) {}
};

TEST_F(StatusOfOldStrokesTest, StoredStrokesWithFutureTimesNameTheirNode) {
  turn(HistoryRequest{1, "drawing", {}});
  EXPECT_EQ(ahead(), "gone 365 ws1 30 ");
  now.wall_us += 30 * kDayUs;
  turn(Tick{});
  EXPECT_EQ(ahead(), "gone 335 ") << "their time has come";
}

StrokeRun run_of(const Origin& origin, TimeUs ts) {
  const Stroke stroke{"drawing", origin, 1, ts, "ann", 1, "{}"};
  return {{std::make_shared<const Stroke>(stroke)}};
}

TEST_F(StatusTest, ReceivedStrokesWithFutureTimesNameTheirNode) {
  EXPECT_EQ(ahead(), "");
  says("ws1", run_of("ws1~aaaaaaaa", now.wall_us + 10 * kDayUs));
  EXPECT_EQ(ahead(), "ws1 10 ");
}

// What docs/operating/monitoring.md tells the operator of forks: each is counted and named, and changes nothing.

TEST_F(StatusTest, StrokesOfThisOriginThatItNeverNumberedAreReportedAndNotStored) {
  says("ws1", run_of("me~bbbbbbbb", now.wall_us));
  EXPECT_EQ(core.status().forks, 1U);
  EXPECT_TRUE(logged("peer ws1 has strokes of me~bbbbbbbb in channel drawing that this node never numbered"));
  EXPECT_FALSE(stores());
}

TEST_F(StatusOfOldStrokesTest, AForkIsCountedEachTimeAndChangesNothing) {
  for (const std::uint64_t running_hash : {1U, 2U, 2U})
    says("ws2", offer_of("drawing", "ws1~aaaaaaaa", 7, running_hash));
  EXPECT_EQ(core.status().forks, 2U);
  EXPECT_TRUE(logged("fork: channel drawing has the same heads but different strokes at peer ws2"));
  EXPECT_FALSE(stores());
}

// The node has restarted at a new address, and its peers still resolve its name to the old one.
TEST(Readiness, ANodeIsNotReadyUntilThePeersThatAnswerItCallBack) {
  ThreeNodes nodes;
  const std::vector<NodeId> peers = std::exchange(nodes.up, {});
  for (int second = 0; second < 60; ++second) {
    for (const NodeId& peer : peers) {
      PeerAnswered answer = answer_of(peer, nodes.core->hello().list_hash);
      answer.hello.accepts = {};
      nodes.turn({answer});
    }
    nodes.run(1000);
    ASSERT_FALSE(nodes.core->status().ready) << "after " << second << " s";
  }
  nodes.up = peers;
  nodes.run(10'000);
  EXPECT_EQ(texts_of(nodes.core->status().not_ready_reasons), std::vector<std::string>{});
}

TEST(Readiness, AnEmptyNodeThatReachesNobodyWaitsForAMember) {
  ThreeNodes nodes;
  nodes.up.clear();
  nodes.run(10'000);
  EXPECT_THAT(texts_of(nodes.core->status().not_ready_reasons),
              testing::ElementsAre(testing::HasSubstr("store is empty")));
  nodes.up = {"ws2"};
  nodes.run(10'000);
  EXPECT_EQ(texts_of(nodes.core->status().not_ready_reasons), std::vector<std::string>{});
}

}  // namespace
}  // namespace inkmesh::status_test
