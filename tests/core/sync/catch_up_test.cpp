// From which peers a node pulls a channel that it opens, and from how many at once.
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/cluster/timing.h"
#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::catch_up_test {
namespace {

constexpr std::size_t kPeers = 100;
const Channel kChannel = "drawing_1";
const Origin kOrigin = "ws0~aaaaaaaa";

/// A core without homes among a hundred peers, whose answers the test decides.
struct CatchUpTest : testing::Test {
  struct Asked {
    NodeId peer;
    Pull pull;
  };

  MonotonicMs ms = 1000;
  std::unique_ptr<IndexedCore> core;
  std::vector<Asked> asked;  ///< and not answered
  std::vector<SendLive> lives;
  std::vector<HistoryPage> pages;
  std::vector<Ticket> reads;

  CatchUpTest() {
    CoreSettings settings;
    settings.self = "me";
    settings.epoch = "bbbbbbbb";
    settings.replicas = 0;
    settings.ack = 1;
    settings.nodes.push_back(settings.self);
    for (std::size_t i = 0; i < kPeers; ++i)
      settings.nodes.push_back(peer(i));
    core = std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{});
    start(*core);
    for (std::size_t i = 0; i < kPeers; ++i) {
      step(GossipReceived{GossipMessage{peer(i), "aaaaaaaa", Heartbeat{}}});
      step(answer_of(peer(i)));
    }
    end_turn();
  }

  static NodeId peer(std::size_t i) {
    return "ws" + std::to_string(i);
  }

  void step(Event event) {
    Effects effects;
    core->step(std::move(event), Now{ms, 1'000'000}, effects);
    take(effects);
  }
  void end_turn() {
    Effects effects;
    core->end_turn(Now{ms, 1'000'000}, effects);
    take(effects);
  }
  void take(Effects& effects) {
    for (Effect& effect : effects) {
      if (const auto* live = std::get_if<SendLive>(&effect)) lives.push_back(*live);
      if (const auto* page = std::get_if<HistoryPage>(&effect)) pages.push_back(*page);
      if (const auto* read = std::get_if<Read>(&effect)) reads.push_back(read->ticket);
      const auto* sent = std::get_if<SendFrame>(&effect);
      if (sent == nullptr) continue;
      for (const LinkMessage& message : sent->frame.messages) {
        const auto* const pull = std::get_if<Pull>(&message);
        if (pull != nullptr && pull->channel != kDeletionsChannel) asked.push_back({sent->peer, *pull});
      }
    }
  }

  void open() {
    step(ConnOpened{1, "ann"});
    step(Subscribe{1, 1, kChannel, {}});
    end_turn();
  }

  void say(const NodeId& from, std::vector<LinkMessage> messages) {
    step(frame_of(from, std::move(messages)));
  }
  static StrokeRun run(const Origin& origin, Seq seq) {
    auto stroke = std::make_shared<Stroke>();
    stroke->channel = kChannel;
    stroke->origin = origin;
    stroke->seq = seq;
    stroke->ts = seq;
    stroke->client = "bob";
    stroke->op = seq;
    stroke->data = "1";
    return StrokeRun{{std::move(stroke)}, false};
  }
  void answer(const Asked& to, Seq head, bool more = false) {
    PullDone done{to.pull.request, kChannel, {}, more, true};
    if (head != 0) done.heads.set(kOrigin, head);
    std::vector<LinkMessage> messages;
    const Seq next = to.pull.cursor.at(kOrigin) + 1;
    if (next <= head) messages.emplace_back(run(kOrigin, next));
    messages.emplace_back(std::move(done));
    say(to.peer, std::move(messages));
  }
  /// Who is asked now says that it has nothing. How many they were.
  std::size_t answer_all_with_nothing() {
    const std::vector<Asked> now = std::exchange(asked, {});
    for (const Asked& each : now)
      answer(each, 0);
    end_turn();
    return now.size();
  }
};

TEST_F(CatchUpTest, MorePullsAreInFlightWithEachEmptyAnswer) {
  open();
  std::vector<std::size_t> windows;
  while (!asked.empty())
    windows.push_back(answer_all_with_nothing());
  EXPECT_EQ(windows, (std::vector<std::size_t>{1, 2, 4, 8, 16, 32, 32, 5}));
  ASSERT_EQ(lives.size(), 1U);
  EXPECT_TRUE(lives.front().complete);
}

TEST_F(CatchUpTest, AHistoryPageOfAnEmptyChannelIsComplete) {
  step(HistoryRequest{conn_as(ConnKind::http, 0), kChannel, {}});
  end_turn();
  ms += 200;
  while (!asked.empty())
    answer_all_with_nothing();
  ms += 50;
  step(Tick{});
  end_turn();
  ASSERT_EQ(reads.size(), 1U);
  step(ReadDone{reads.front(), {}, false, {}, {}});
  ASSERT_EQ(pages.size(), 1U);
  EXPECT_TRUE(pages.front().complete);
}

TEST_F(CatchUpTest, APeerWithMoreThanOneAnswerCarriesIsPulledFromAlone) {
  open();
  answer_all_with_nothing();
  answer_all_with_nothing();
  ASSERT_EQ(asked.size(), 4U);
  const std::vector<Asked> four = std::exchange(asked, {});
  // Two who hold the same three strokes, a stroke to an answer.
  answer(four[0], 3, true);
  answer(four[1], 3, true);
  answer(four[2], 0);
  answer(four[3], 0);
  end_turn();
  for (Seq have = 1; have < 3; ++have) {
    ASSERT_EQ(asked.size(), 1U) << have;
    EXPECT_EQ(asked[0].peer, four[0].peer);
    EXPECT_EQ(asked[0].pull.cursor.at(kOrigin), have);
    const Asked one = std::exchange(asked, {}).front();
    answer(one, 3, have == 1);
    end_turn();
  }
  // The other is asked for what it has past that.
  bool again = false;
  std::size_t others = 0;
  while (!asked.empty()) {
    const std::vector<Asked> now = std::exchange(asked, {});
    for (const Asked& each : now) {
      EXPECT_EQ(each.pull.cursor.at(kOrigin), 3U);
      again = again || each.peer == four[1].peer;
      answer(each, each.peer == four[1].peer ? 3 : 0);
    }
    others += now.size();
    end_turn();
  }
  EXPECT_TRUE(again);
  EXPECT_EQ(others, kPeers - 6);
  ASSERT_EQ(lives.size(), 1U);
  EXPECT_TRUE(lives.front().complete);
}

TEST_F(CatchUpTest, SilentPeersDelayNoOtherAndLeaveTheHistoryIncomplete) {
  open();
  for (int i = 0; i < 3; ++i)
    answer_all_with_nothing();
  ASSERT_EQ(asked.size(), 8U);
  asked.erase(asked.begin(), asked.begin() + 3);
  std::size_t answered = 7;
  while (!asked.empty())
    answered += answer_all_with_nothing();
  EXPECT_EQ(answered, kPeers - 3);
  for (int i = 0; i < 24; ++i) {
    ms += 50;
    for (std::size_t peers = 0; peers < kPeers; ++peers)
      step(GossipReceived{GossipMessage{peer(peers), "aaaaaaaa", Heartbeat{}}});
    step(Tick{});
    end_turn();
  }
  ASSERT_EQ(lives.size(), 1U);
  EXPECT_FALSE(lives.front().complete);
}

TEST_F(CatchUpTest, APeerThatMayHaveLostStrokesDoesNotCountAsAnswered) {
  open();
  ASSERT_EQ(asked.size(), 1U);
  const Asked first = std::exchange(asked, {}).front();
  say(first.peer, {PullDone{first.pull.request, kChannel, {}, false, false, true}});
  end_turn();
  while (!asked.empty())
    answer_all_with_nothing();
  ms += 1000;
  step(Tick{});
  end_turn();
  ASSERT_EQ(lives.size(), 1U);
  EXPECT_FALSE(lives.front().complete);
}

TEST_F(CatchUpTest, AConnectionThatBreaksDuringARoundLeadsToAnotherRound) {
  open();
  ASSERT_EQ(asked.size(), 1U);
  const NodeId first = asked.front().peer;
  answer_all_with_nothing();
  // What it has pushed since its answer may be lost.
  step(PeerDialled{{first, "aaaaaaaa", 0, {}}, {}, true});
  while (!asked.empty())
    answer_all_with_nothing();
  ASSERT_EQ(lives.size(), 1U);
  ms += 300;
  step(Tick{});
  end_turn();
  EXPECT_FALSE(asked.empty());
}

TEST_F(CatchUpTest, ASilentPullGivesWayToAPeerThatOffersStrokes) {
  open();
  ASSERT_EQ(asked.size(), 1U);
  const Asked deaf = std::exchange(asked, {}).front();
  const NodeId other = peer(deaf.peer == peer(50) ? 51 : 50);
  for (Seq seq = 1; seq <= 5; ++seq) {
    ms += 50;
    say(deaf.peer, {run(make_origin(deaf.peer, "aaaaaaaa"), seq)});
    end_turn();
  }
  say(other, {offer_of(kChannel, make_origin(other, "aaaaaaaa"), 1, 1)});
  end_turn();
  ASSERT_EQ(asked.size(), 1U);
  EXPECT_EQ(asked.front().peer, other);
}

// The first peer may have died after its offer. That is noticed only after the second in which the publish must be acknowledged.
TEST_F(CatchUpTest, StrokesThatTwoPeersOfferComeFromTheSecondIfTheFirstIsSilent) {
  open();
  while (!asked.empty())
    answer_all_with_nothing();
  const auto wait = [this](MonotonicMs duration_ms) {
    ms += duration_ms;
    step(Tick{});
    end_turn();
  };
  say(peer(1), {run(kOrigin, 2)});
  end_turn();
  ASSERT_EQ(std::exchange(asked, {}).size(), 1U);
  wait(50);
  say(peer(2), {run(kOrigin, 2)});
  wait(50);
  EXPECT_TRUE(asked.empty()) << "the first peer may still answer";
  wait(core::kRoundAgainMs);
  ASSERT_EQ(asked.size(), 1U);
  EXPECT_EQ(asked.front().peer, peer(2));
}

/// Two peers that offer strokes, and answer each pull after it has begun to count as silent.
struct SlowPeers : CatchUpTest {
  static constexpr MonotonicMs kLateMs = core::kPullMuteMs + 2 * core::kTickMs;
  const std::vector<NodeId> slow{peer(1), peer(2)};
  std::multimap<MonotonicMs, Asked> late;

  void offer(const std::string& epoch, Seq seq, bool does_arrive) {
    for (const NodeId& from : slow) {
      const Origin origin = make_origin(from, epoch);
      Confirm confirm;
      confirm.channel = kChannel;
      confirm.heads.set(origin, seq);
      say(from, {Heads{{confirm}}});
      if (does_arrive) say(from, {run(origin, seq)});
    }
  }
  void tick() {
    ms += core::kTickMs;
    for (std::size_t i = 0; i < kPeers; ++i)
      step(GossipReceived{GossipMessage{peer(i), "aaaaaaaa", Heartbeat{}}});
    step(Tick{});
    end_turn();
    for (const Asked& each : std::exchange(asked, {}))
      late.emplace(each.peer == slow[0] || each.peer == slow[1] ? ms + kLateMs : ms, each);
    while (!late.empty() && late.begin()->first <= ms)
      answer(late.extract(late.begin()).mapped(), 0);
  }
  /// The first pull of the round is late too, so the offers find it silent.
  void SetUp() override {
    open();
    late.emplace(ms + kLateMs, std::exchange(asked, {}).at(0));
  }
  template <typename EachTick>
  bool completes(const EachTick& each_tick) {
    for (Seq count = 1; count <= 60; ++count) {
      each_tick(count);
      tick();
    }
    return !lives.empty() && lives.back().complete;
  }
};

TEST_F(SlowPeers, OffersOfStrokesThatHaveArrivedLetTheRoundEnd) {
  offer("aaaaaaaa", 1, true);
  EXPECT_TRUE(completes([](Seq) {}));
}

TEST_F(SlowPeers, TheRoundEndsWhilePeopleKeepDrawing) {
  EXPECT_TRUE(completes([this](Seq seq) { offer("aaaaaaaa", seq, true); }));
}

TEST_F(SlowPeers, OffersOfStrokesThatThePeersHaveLostLetTheRoundEnd) {
  offer("aaaaaaaa", 1, false);
  EXPECT_TRUE(completes([](Seq) {}));
}

TEST_F(SlowPeers, OffersOfManyOriginsDelayTheRoundOnlyOnce) {
  for (int epoch = 10; epoch < 60; ++epoch)
    offer("aaaaaa" + std::to_string(epoch), 1, false);
  EXPECT_TRUE(completes([](Seq) {}));
}

}  // namespace
}  // namespace inkmesh::catch_up_test
