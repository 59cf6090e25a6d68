// Many clients, or a few that ask for much: what one turn does for them is bounded, and others do not wait for them.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh::subscriptions_test {
namespace {

const Channel kCrowd = "crowd";

class OverloadTest : public testing::Test {
 protected:
  OverloadTest() {
    CoreSettings settings = two_nodes();
    settings.nodes = {"me"};
    settings.replicas = settings.ack = 1;
    core_ = std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{});
  }

  Effects turn(std::vector<Event> events = {}) {
    Effects effects;
    for (Event& event : events)
      core_->step(std::move(event), now(), effects);
    core_->end_turn(now(), effects);
    return effects;
  }
  Effects tick() {
    ms_ += 50;
    return turn({Tick{}});
  }
  Now now() const {
    return {ms_, ms_ * 1000};
  }

  /// Connections `first` to `first + count - 1` have the channel open and live.
  void open(ConnId first, std::size_t count, const Channel& channel = kCrowd) {
    StartAt live;
    live.kind = StartAt::Kind::live;
    for (ConnId conn = first; conn < first + count; ++conn)
      turn({ConnOpened{conn, "c" + std::to_string(conn), conn}, Subscribe{conn, 1, channel, live}});
    for (int i = 0; i < 30; ++i)
      tick();
  }
  static SignalSent signal(ConnId from, const std::string& key, const std::string& data) {
    return {from, kCrowd, {"c" + std::to_string(from), key, data}};
  }
  /// Stores and shows a stroke of that size.
  void draw(const Channel& channel, std::size_t bytes) {
    const std::string data = '"' + std::string(bytes, 'x') + '"';
    for (const Append& append : all<Append>(turn({Publish{0, 1, channel, "author", ++op_, data, false, {}}})))
      turn({Committed{append.ticket}});
  }

  /// The store has drawings d0 to d19 with 100 strokes each, of which none is in memory.
  void restart_with_stored_drawings() {
    std::vector<StoredHead> heads;
    for (int i = 0; i < 20; ++i)
      heads.push_back({"d" + std::to_string(i), "ws1~aaaaaaaa", 100, 7, 1});
    CoreSettings settings = two_nodes();
    settings.nodes = {"me"};
    settings.replicas = settings.ack = 1;
    core_ = std::make_unique<IndexedCore>(settings, heads);
  }
  /// The store answers each read with strokes of 40 KB.
  static std::vector<Event> answer_reads(const Effects& effects) {
    std::vector<Event> events;
    for (const Read& read : all<Read>(effects)) {
      ReadDone done{read.ticket, {}, true, {}, read.after};
      const Seq first = read.after.at("ws1~aaaaaaaa") + 1;
      for (Seq seq = first; seq <= std::min<Seq>(100, first + read.limit_bytes / 40'000); ++seq) {
        done.strokes.push_back(std::make_shared<Stroke>(
            Stroke{read.channel, "ws1~aaaaaaaa", seq, seq, "ann", seq, '"' + std::string(40'000, 'x') + '"', false}));
      }
      events.emplace_back(std::move(done));
    }
    return events;
  }

  std::unique_ptr<IndexedCore> core_;
  MonotonicMs ms_ = 1000;
  Op op_ = 0;
};

// ---- signals --------------------------------------------------------------------------------------------------------

TEST_F(OverloadTest, AFewSubscribersGetEachSignalAtOnce) {
  open(1, 3);
  for (int i = 0; i < 60; ++i) {
    ms_ += 16;
    const auto delivered = all<DeliverSignals>(turn({signal(1, "at", std::to_string(i))}));
    ASSERT_EQ(delivered.size(), 1U);
    EXPECT_EQ(*delivered[0].to, (std::vector<ConnId>{2, 3})) << "not to its author";
    ASSERT_EQ(delivered[0].signals.size(), 1U);
    EXPECT_EQ(delivered[0].signals[0].data, std::to_string(i));
  }
}

TEST_F(OverloadTest, ACrowdGetsTheLatestSignalsAtABoundedPace) {
  constexpr std::size_t crowd = 2000;
  open(1, crowd);
  std::size_t writes = 0;
  std::size_t most_at_once = 0;
  std::vector<Signal> seen;  // by connection 2000
  for (int i = 0; i < 1000; ++i) {
    ms_ += 1;
    std::vector<Event> events;
    if (i % 16 == 0) {
      events.emplace_back(signal(1, "at", std::to_string(i)));
      events.emplace_back(signal(2, "", std::to_string(i)));
    }
    std::size_t in_turn = 0;
    for (const DeliverSignals& deliver : all<DeliverSignals>(turn(std::move(events)))) {
      in_turn += deliver.to->size();
      if (deliver.to->back() == crowd) seen.insert(seen.end(), deliver.signals.begin(), deliver.signals.end());
      for (const ConnId conn : *deliver.to)
        turn({SendCredit{conn, deliver.credit_bytes}});
    }
    writes += in_turn;
    most_at_once = std::max(most_at_once, in_turn);
  }
  EXPECT_LE(writes, 45'000U);
  EXPECT_GE(writes, 30'000U);
  EXPECT_LE(most_at_once, 1000U) << "others have their turn in between";
  const auto with_key = static_cast<std::size_t>(
      std::count_if(seen.begin(), seen.end(), [](const Signal& one) { return one.key == "at"; }));
  EXPECT_GE(with_key, 10U);
  EXPECT_LE(with_key, 25U) << "the latest of those that waited";
  EXPECT_GE(seen.size() - with_key, 50U) << "signals without a key replace none";
}

TEST_F(OverloadTest, SignalsOfASmallChannelDoNotWaitForACrowd) {
  open(1, 2000);
  open(5001, 2, "small");
  for (int i = 0; i < 200; ++i) {
    turn({signal(1, "", "1"), signal(2, "", "1")});
    ms_ += 1;
  }
  MonotonicMs waited = 0;
  std::vector<Event> events = {SignalSent{5001, "small", {"ann", "", "1"}}};
  for (;; ++waited, ++ms_) {
    const auto delivered = all<DeliverSignals>(turn(std::move(events)));
    events.clear();
    if (std::any_of(delivered.begin(), delivered.end(), [](const auto& one) { return one.channel == "small"; })) break;
    ASSERT_LT(waited, 100U);
  }
  EXPECT_LE(waited, 30U);
}

// ---- presence -------------------------------------------------------------------------------------------------------

TEST_F(OverloadTest, OfACrowd200ClientsAreNamedAndAllAreCounted) {
  open(1, 300);
  const auto answers = all<SendPresence>(turn({PresenceRequest{7, 2, kCrowd}}));
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].total, 300U);
  std::set<ClientName> named;
  for (const Present& one : *answers[0].clients)
    named.insert(one.client);
  ASSERT_EQ(named.size(), 200U);

  // The list stays right while clients leave, until all that are left fit into it.
  for (ConnId conn = 300; conn > 150; --conn) {
    for (const SendPresenceChange& change : all<SendPresenceChange>(turn({ConnClosed{conn}}))) {
      for (const Present& one : change.left)
        EXPECT_EQ(named.erase(one.client), 1U) << one.client;
      for (const Present& one : change.joined)
        EXPECT_TRUE(named.insert(one.client).second) << one.client;
      EXPECT_EQ(change.total, conn - 1);
    }
  }
  std::set<ClientName> left;
  for (ConnId conn = 1; conn <= 150; ++conn)
    left.insert("c" + std::to_string(conn));
  EXPECT_EQ(named, left);
}

TEST_F(OverloadTest, ArrivalsAreToldToManyWatchersTogether) {
  open(1, 1000);
  for (ConnId conn = 1; conn <= 1000; ++conn)
    turn({PresenceRequest{conn, 2, kCrowd}});
  tick();
  std::size_t notices = 0;
  StartAt live;
  live.kind = StartAt::Kind::live;
  for (ConnId conn = 2001; conn <= 2400; ++conn) {
    ms_ += 2;
    notices += all<SendPresenceChange>(
                   turn({ConnOpened{conn, "n" + std::to_string(conn)}, Subscribe{conn, 1, kCrowd, live}, Tick{}}))
                   .size();
  }
  EXPECT_GE(notices, 4U);
  EXPECT_LE(notices, 10U) << "400 clients have come in 0.8 s";
}

// ---- subscribers ----------------------------------------------------------------------------------------------------

TEST_F(OverloadTest, ATurnServesSomeSubscribersAndNewcomersOfOthersSoon) {
  for (int i = 0; i < 100; ++i)
    draw("large", 60'000);
  draw("small", 10);
  std::vector<Event> events;
  for (ConnId conn = 1; conn <= 500; ++conn) {
    events.emplace_back(ConnOpened{conn, "c" + std::to_string(conn), 7});
    events.emplace_back(Subscribe{conn, 1, "large", {}});
  }
  std::size_t most_bytes = 0;
  const auto bytes_in = [&most_bytes](const Effects& effects) {
    std::size_t bytes = 0;
    for (const DeliverStrokes& deliver : all<DeliverStrokes>(effects))
      bytes += deliver.credit_bytes * deliver.to->size();
    most_bytes = std::max(most_bytes, bytes);
  };
  bytes_in(turn(std::move(events)));
  for (int i = 0; i < 5; ++i)
    bytes_in(turn());
  EXPECT_LE(most_bytes, std::size_t{3} << 19);

  // Another address: it does not wait for the 500.
  const auto sent = all<DeliverStrokes>(turn({ConnOpened{9001, "ann", 8}, Subscribe{9001, 1, "small", {}}}));
  EXPECT_TRUE(std::any_of(sent.begin(), sent.end(), [](const auto& one) { return one.to->front() == 9001; }));
}

TEST_F(OverloadTest, ChannelsOfManyLostConnectionsAreClosedSomeAtATime) {
  for (ConnId conn = 1; conn <= 20; ++conn) {
    std::vector<Event> events = {ConnOpened{conn, "c" + std::to_string(conn)}};
    for (int i = 0; i < 200; ++i)
      events.emplace_back(Subscribe{conn, 1, "d" + std::to_string(conn) + "_" + std::to_string(i), {}});
    turn(std::move(events));
  }
  ASSERT_EQ(core_->status().interest_channels, 4000U);
  std::vector<Event> events;
  for (ConnId conn = 1; conn <= 20; ++conn)
    events.emplace_back(ConnClosed{conn});
  turn(std::move(events));
  EXPECT_GE(core_->status().interest_channels, 3000U);
  EXPECT_LE(core_->next_wakeup(), ms_) << "the rest follows at once";
  for (int i = 0; i < 20; ++i)
    turn();
  EXPECT_EQ(core_->status().interest_channels, 0U);
  EXPECT_EQ(core_->status().connections, 0U);
}

TEST_F(OverloadTest, ClientsThatReadNothingDoNotKeepTheStoreFromOthers) {
  restart_with_stored_drawings();
  std::vector<Event> next;
  for (ConnId conn = 1; conn <= 40; ++conn) {
    next.emplace_back(ConnOpened{conn, "c" + std::to_string(conn)});
    for (int i = 0; i < 8; ++i)
      next.emplace_back(Subscribe{conn, 1, "d" + std::to_string(i), {}});
  }
  for (int turns = 0; turns < 2000; ++turns) {
    ++ms_;
    next = answer_reads(turn(std::move(next)));
  }
  std::set<ConnId> served;
  for (ConnId conn = 101; conn <= 112; ++conn)
    next.insert(next.end(), {ConnOpened{conn, "v" + std::to_string(conn)}, Subscribe{conn, 1, "d9", {}}});
  for (int turns = 0; turns < 200; ++turns) {
    ++ms_;
    const Effects effects = turn(std::move(next));
    for (const DeliverStrokes& deliver : all<DeliverStrokes>(effects))
      served.insert(deliver.to->begin(), deliver.to->end());
    next = answer_reads(effects);
  }
  EXPECT_EQ(std::count_if(served.begin(), served.end(), [](ConnId conn) { return conn > 100; }), 12);
}

TEST_F(OverloadTest, ClientsThatSubscribeAgainAndAgainDoNotKeepTheStoreFromOthers) {
  restart_with_stored_drawings();
  std::vector<Event> next;
  for (ConnId conn = 1; conn <= 20; ++conn)
    next.emplace_back(ConnOpened{conn, "c" + std::to_string(conn), conn});
  for (int turns = 0; turns < 60; ++turns) {
    if (turns == 30) next.insert(next.end(), {ConnOpened{99, "ann", 99}, Subscribe{99, 1, "d9", {}}});
    for (ConnId conn = 1; conn <= 20; ++conn)
      next.emplace_back(Subscribe{conn, 1, "d" + std::to_string(turns % 8), {}});
    ++ms_;
    const Effects effects = turn(std::move(next));
    for (const DeliverStrokes& deliver : all<DeliverStrokes>(effects)) {
      if (deliver.to->front() == 99) return;
    }
    next = answer_reads(effects);
  }
  ADD_FAILURE() << "the newcomer got nothing in 30 turns";
}

// ---- memory ---------------------------------------------------------------------------------------------------------

TEST_F(OverloadTest, CursorsOfUnknownOriginsAreBoundedForEachConnection) {
  StartAt start;
  start.kind = StartAt::Kind::cursor;
  Cursor::Map seqs;
  for (int i = 0; i < 6000; ++i)
    seqs.emplace_back("a~" + std::to_string(10'000'000 + i), 1);
  start.cursor = Cursor(std::move(seqs));
  turn({ConnOpened{1, "ann"}, ConnOpened{2, "bob"}});
  std::size_t refused = 0;
  for (int i = 0; i < 100; ++i) {
    for (const SendError& error : all<SendError>(turn({Subscribe{1, 1, "d" + std::to_string(i), start}}))) {
      EXPECT_EQ(error.code, ErrorCode::rate_limited);
      EXPECT_GT(error.retry_ms, 0U);
      ++refused;
    }
  }
  EXPECT_GE(refused, 80U);
  EXPECT_TRUE(all<SendError>(turn({Subscribe{2, 1, "d1", start}})).empty()) << "others are not refused";
  // What it closes makes room.
  turn({Unsubscribe{1, 2, "d0"}});
  EXPECT_TRUE(all<SendError>(turn({Subscribe{1, 1, "d99", start}})).empty());
}

TEST_F(OverloadTest, SubscriptionsOfOneAddressTakeNotMoreMemoryThanIsFree) {
  turn({FreeMemory{std::uint64_t{1} << 20}});
  std::size_t refused = 0;
  for (ConnId conn = 1; conn <= 10; ++conn) {
    std::vector<Event> events = {ConnOpened{conn, "c" + std::to_string(conn), 7}};
    for (int i = 0; i < 100; ++i)
      events.emplace_back(Subscribe{conn, 1, "d" + std::to_string(conn) + "_" + std::to_string(i), {}});
    refused += all<SendError>(turn(std::move(events))).size();
  }
  EXPECT_GE(refused, 600U);
  EXPECT_LE(refused, 900U);
  EXPECT_TRUE(all<SendError>(turn({ConnOpened{98, "ann", 8}, Subscribe{98, 1, "d", {}}})).empty())
      << "clients of other addresses are not refused";
  for (ConnId conn = 1; conn <= 10; ++conn)
    turn({ConnClosed{conn}});
  for (int i = 0; i < 10; ++i)
    turn();
  EXPECT_TRUE(all<SendError>(turn({ConnOpened{100, "bob", 7}, Subscribe{100, 1, "d", {}}})).empty());
}

TEST_F(OverloadTest, WithLittleFreeMemoryConnectionsMayHaveLessUnsent) {
  open(1, 1);
  const auto sent_without_credit = [this] {
    std::size_t bytes = 0;
    for (int i = 0; i < 400; ++i) {
      const std::string data = '"' + std::string(4000, 'x') + '"';
      for (const Append& append : all<Append>(turn({Publish{0, 1, kCrowd, "author", ++op_, data, false, {}}}))) {
        for (const DeliverStrokes& deliver : all<DeliverStrokes>(turn({Committed{append.ticket}})))
          bytes += deliver.credit_bytes;
      }
    }
    return bytes;
  };
  const std::size_t plenty = sent_without_credit();
  EXPECT_GT(plenty, std::size_t{900} << 10);
  turn({SendCredit{1, plenty}});
  for (int i = 0; i < 20; ++i) {
    for (const DeliverStrokes& deliver : all<DeliverStrokes>(tick()))
      turn({SendCredit{1, deliver.credit_bytes}});
  }
  turn({FreeMemory{std::uint64_t{64} << 20}});
  EXPECT_LT(sent_without_credit(), std::size_t{200} << 10);
}

TEST_F(OverloadTest, WithoutFreeMemoryPublishesAreRefused) {
  turn({FreeMemory{0, false}});
  EXPECT_EQ(all<Append>(turn({Publish{1, 4, "d", "bob", 1, "1", false, {}}})).size(), 1U) << "subscribers took theirs";
  turn({FreeMemory{0, true}});
  const auto errors = all<SendError>(turn({Publish{1, 5, "d", "ann", 1, "1", false, {}}}));
  ASSERT_EQ(errors.size(), 1U);
  EXPECT_EQ(errors[0].code, ErrorCode::unavailable);
  turn({FreeMemory{std::uint64_t{1} << 30}});
  EXPECT_EQ(all<Append>(turn({Publish{1, 6, "d", "ann", 1, "1", false, {}}})).size(), 1U);
}

}  // namespace
}  // namespace inkmesh::subscriptions_test
