// Presence, told by peers at the wrong moment. tests/sim has it among all else.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::presence_test {
namespace {

TEST(Presence, SetsOfChannelsThatAreNotOpenHereAreIgnored) {
  IndexedCore core(two_nodes(), {});
  start(core);
  Effects effects;
  const Now now{1000, 1'000'000};
  const auto step = [&](Event event) { core.step(std::move(event), now, effects); };
  step(ConnOpened{1, "ann"});
  step(Subscribe{1, 1, "open_here", {}});
  step(GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}});
  step(answer_of("ws1"));
  const auto told = [](const Channel& channel) {
    return std::vector<LinkMessage>{PresenceFull{channel, 1, {{7, "bob"}}}, PresenceDelta{channel, 1, {{8, "eve"}}, {}},
                                    PresenceWant{channel}};
  };
  step(frame_of("ws1", told("closed_here")));
  step(frame_of("ws1", told("open_here")));
  core.end_turn(now, effects);
  effects.clear();
  step(PresenceRequest{1, 2, "open_here"});
  core.end_turn(now, effects);
  std::vector<ClientName> present;
  for (const Effect& effect : effects) {
    if (const auto* answer = std::get_if<SendPresence>(&effect)) {
      for (const auto& one : *answer->clients)
        present.push_back(one.client);
    }
  }
  EXPECT_EQ(present, (std::vector<ClientName>{"ann", "bob", "eve"}));
}

using List = std::shared_ptr<const std::vector<Present>>;

/// The effects of one turn with these events.
Effects turn_of(IndexedCore& core, const Now& now, std::vector<Event> events) {
  Effects effects;
  for (Event& event : events)
    core.step(std::move(event), now, effects);
  core.end_turn(now, effects);
  return effects;
}

TEST(Presence, AnswersShareOneListUntilSomethingChanges) {
  IndexedCore core(two_nodes(), {});
  start(core);
  const Now now{1000, 1'000'000};
  const auto turn = [&](std::vector<Event> events) {
    std::vector<List> lists;
    for (const Effect& effect : turn_of(core, now, std::move(events))) {
      if (const auto* answer = std::get_if<SendPresence>(&effect)) lists.push_back(answer->clients);
    }
    return lists;
  };
  const auto ask = [](ConnId conn) { return PresenceRequest{conn, 9, "drawing"}; };
  turn({ConnOpened{1, "ann"}, ConnOpened{2, "bob"}, Subscribe{1, 1, "drawing", {}}, Subscribe{2, 1, "drawing", {}}});
  std::vector<List> lists = turn({ask(1), ask(2)});
  ASSERT_EQ(lists.size(), 2U);
  EXPECT_EQ(lists[0]->size(), 2U);
  EXPECT_EQ(lists[0], lists[1]);
  EXPECT_EQ(turn({ask(1)}), (std::vector<List>{lists[0]})) << "nobody has come or gone";

  lists = turn({Unsubscribe{2, 2, "drawing"}, ask(1)});
  ASSERT_EQ(lists.size(), 1U);
  ASSERT_EQ(lists[0]->size(), 1U);
  EXPECT_EQ(lists[0]->front().client, "ann");
}

TEST(Presence, ANewNameIsToldAlthoughTheClientNeverLeft) {
  IndexedCore core(two_nodes(), {});
  start(core);
  const Now now{1000, 1'000'000};
  const auto bob = [&](ConnId conn, const std::string& name) {
    ConnOpened opened{conn, "bob"};
    opened.user = std::make_shared<const User>(User{"", name, ""});
    return all<SendPresenceChange>(turn_of(core, now, {opened, Subscribe{conn, 1, "drawing", {}}}));
  };
  bob(2, "Bob");
  turn_of(core, now, {ConnOpened{1, "ann"}, Subscribe{1, 1, "drawing", {}}, PresenceRequest{1, 2, "drawing"}});
  EXPECT_TRUE(bob(3, "Bob").empty());
  const auto changes = bob(4, "Robert");
  ASSERT_EQ(changes.size(), 1U);
  ASSERT_EQ(changes[0].joined.size(), 1U);
  EXPECT_EQ(changes[0].joined[0].user->name, "Robert");
  EXPECT_EQ(changes[0].left.size(), 1U);
}

TEST(Presence, AnswersThatDoNotFitIntoATurnFollowAtOnce) {
  IndexedCore core(two_nodes(), {});
  start(core);
  const Now now{1001, 1'000'000};
  const auto answers_in_turn = [&](std::vector<Event> events) {
    return all<SendPresence>(turn_of(core, now, std::move(events))).size();
  };
  // A list of them takes about 7 KB, and a turn sends 256 KiB.
  constexpr std::size_t clients = 150;
  std::vector<Event> requests;
  for (ConnId conn = 1; conn <= clients; ++conn) {
    answers_in_turn({ConnOpened{conn, "c" + std::to_string(conn)}, Subscribe{conn, 1, "drawing", {}}});
    requests.emplace_back(PresenceRequest{conn, 2, "drawing"});
  }
  ASSERT_GT(core.next_wakeup(), now.monotonic_ms) << "nothing else waits";

  std::size_t answers = answers_in_turn(std::move(requests));
  ASSERT_LT(answers, clients);
  for (std::size_t turns = 0; answers < clients && turns < clients; ++turns) {
    ASSERT_LE(core.next_wakeup(), now.monotonic_ms) << "after " << answers << " answers";
    answers += answers_in_turn({});
  }
  EXPECT_EQ(answers, clients);
  EXPECT_GT(core.next_wakeup(), now.monotonic_ms);
}

TEST(Presence, ARepeatedSetOfAPeerChangesNothing) {
  IndexedCore core(two_nodes(), {});
  start(core);
  const Now now{1000, 1'000'000};
  const auto clients = [&](const LinkMessage& message) {
    Effects effects;
    core.step(frame_of("ws1", {message}), now, effects);
    core.step(PresenceRequest{1, 9, "drawing"}, now, effects);
    core.end_turn(now, effects);
    std::vector<ClientName> present;
    for (const Effect& effect : effects) {
      const auto* answer = std::get_if<SendPresence>(&effect);
      if (answer == nullptr) continue;
      for (const Present& one : *answer->clients)
        present.push_back(one.client);
    }
    return present;
  };
  Effects ignored;
  for (Event event : std::vector<Event>{ConnOpened{1, "ann"}, Subscribe{1, 1, "drawing", {}}, answer_of("ws1")}) {
    core.step(std::move(event), now, ignored);
  }
  using Names = std::vector<ClientName>;
  EXPECT_EQ(clients(PresenceFull{"drawing", 1, {{7, "bob"}}}), (Names{"ann", "bob"}));
  EXPECT_EQ(clients(PresenceFull{"drawing", 5, {{7, "bob"}}}), (Names{"ann", "bob"}));
  EXPECT_EQ(clients(PresenceDelta{"drawing", 5, {{8, "eve"}}, {}}), (Names{"ann", "bob", "eve"})) << "version 5 counts";
  EXPECT_EQ(clients(PresenceFull{"drawing", 9, {{7, "cid"}}}), (Names{"ann", "cid"}));
}

TEST(Presence, AfterEachNewConnectionOfAPeerItsSetsAreAskedForAgain) {
  IndexedCore core(two_nodes(), {});
  start(core);
  MonotonicMs ms = 1000;
  Effects effects;
  const auto turn = [&](Event event) {
    effects.clear();
    core.step(std::move(event), Now{ms, ms * 1000}, effects);
    core.end_turn(Now{ms, ms * 1000}, effects);
  };
  const Epoch next = "cccccccc";
  const PeerDialled dials{{"ws1", next, 0, {}}, {}, true};
  turn(ConnOpened{1, "ann"});
  turn(Subscribe{1, 1, "drawing", {}});
  turn(answer_of("ws1"));
  // The peer has restarted. Its new process dials before the connection to the former one is seen to be lost.
  turn(dials);
  turn(PeerDisconnected{"ws1"});
  turn(PeerAnswered{{"ws1", next, 0, "bbbbbbbb"}});
  turn(FrameReceived{"ws1", next, {{InterestFull{1, {channel_hash("drawing")}}, PresenceFull{"drawing", 1, {}}}}});
  ms += 1000;
  turn(Tick{});
  turn(dials);
  ms += 1000;
  turn(Tick{});
  std::size_t wants = 0;
  for (const Effect& effect : effects) {
    const auto* sent = std::get_if<SendFrame>(&effect);
    if (sent == nullptr) continue;
    for (const LinkMessage& message : sent->frame.messages)
      wants += std::holds_alternative<PresenceWant>(message) ? 1 : 0;
  }
  EXPECT_EQ(wants, 1U);
}

}  // namespace
}  // namespace inkmesh::presence_test
