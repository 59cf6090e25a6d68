// A channel that nobody uses takes no memory, and is the same as before when somebody names it.
#include <gtest/gtest.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

namespace inkmesh::channel_log_test {
namespace {

const Channel kDrawing = "drawing";
const Origin kOwn = "me~bbbbbbbb";
const Origin kOther = "ws9~cccccccc";

class ChannelsAtRest : public testing::Test {
 protected:
  void start(std::vector<NodeId> nodes, const std::vector<StoredHead>& heads = {}, std::uint32_t replicas = 2) {
    CoreSettings settings = two_nodes();
    settings.replicas = replicas;
    settings.ack = 1;
    settings.nodes = std::move(nodes);
    core_ = std::make_unique<IndexedCore>(settings, heads);
    turn({ConnOpened{1, "ann"}, Tick{}});
    run(2000);
  }

  Effects turn(std::vector<Event> events) {
    Effects effects;
    const Now now{ms_, ms_ * 1000};
    for (Event& event : events)
      core_->step(std::move(event), now, effects);
    core_->end_turn(now, effects);
    return effects;
  }

  /// ws1 is up and says nothing. Returns all effects.
  Effects run(MonotonicMs duration_ms) {
    Effects all_effects;
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end;) {
      ms_ += 50;
      Effects effects = turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), Tick{}});
      std::move(effects.begin(), effects.end(), std::back_inserter(all_effects));
    }
    return all_effects;
  }

  /// The heads of the drawing that the node confirms or offers.
  template <typename Entry>
  static std::optional<Entry> told(const Effects& effects) {
    for (const Heads& heads : sent<Heads>(effects)) {
      for (const Heads::Entry& entry : heads.entries) {
        const auto* const one = std::get_if<Entry>(&entry);
        if (one != nullptr && one->channel == kDrawing) return *one;
      }
    }
    return std::nullopt;
  }

  /// Publishes, and stores the stroke.
  StrokePtr draw(Op op) {
    const auto append = first<Append>(turn({Publish{1, op, kDrawing, "ann", op, "{}", false, std::nullopt}}));
    if (!append) return nullptr;
    turn({Committed{append->ticket}});
    hash_ = append->items.front().running_hash;
    return append->items.front().stroke;
  }

  static AskIndex write_in(const Effects& effects) {
    std::vector<AskIndex> writes = all<AskIndex>(effects);
    const auto reads = [](const AskIndex& ask) { return !std::holds_alternative<PutToRest>(ask.query); };
    writes.erase(std::remove_if(writes.begin(), writes.end(), reads), writes.end());
    return writes.at(0);
  }

  /// Stores a stroke in each of so many new drawings, and waits until all could be evicted. Returns the unanswered write for the first ones.
  AskIndex flood_slow_store(Op drawings) {
    std::vector<Event> publishes;
    for (Op op = 1; op <= drawings; ++op)
      publishes.emplace_back(Publish{1, op, "drawing" + std::to_string(op), "ann", op, "{}", false, std::nullopt});
    for (const Append& append : all<Append>(turn(std::move(publishes))))
      turn({Committed{append.ticket}});
    core_->is_slow = true;
    return write_in(run(17'000));
  }

  std::unique_ptr<IndexedCore> core_;
  MonotonicMs ms_ = 1000;
  std::uint64_t hash_ = 0;
};

TEST_F(ChannelsAtRest, TheNextStrokeGetsTheNextNumber) {
  start({"me"});
  ASSERT_TRUE(draw(1));
  const std::uint64_t hash = hash_;
  EXPECT_EQ(core_->status().channels_in_memory, 2U) << "with the deletions";
  run(20'000);
  EXPECT_EQ(core_->status().channels_in_memory, 1U);
  const StrokePtr next = draw(2);
  ASSERT_TRUE(next);
  EXPECT_EQ(next->seq, 2U);
  EXPECT_EQ(hash_, next_running_hash(hash, *next));
  EXPECT_EQ(core_->status().channels, 1U);
}

/// A client has drawn, and has then read the history, left the drawing again, or done nothing more.
TEST_F(ChannelsAtRest, UnusedDrawingsAreEvictedEarlyOnlyIfTheyTakeTooMuchMemory) {
  const std::vector<std::vector<Event>> uses = {
      {},
      {HistoryRequest{1, kDrawing, {}}},
      {Subscribe{1, 2, kDrawing, {}}, Unsubscribe{1, 3, kDrawing}},
  };
  for (std::size_t use = 0; use < uses.size(); ++use) {
    for (const bool is_short : {false, true}) {
      SCOPED_TRACE("use " + std::to_string(use) + (is_short ? ", short of memory" : ""));
      start({"me"});
      const StrokePtr stroke = draw(1);
      ASSERT_TRUE(stroke);
      turn({FreeMemory{is_short ? std::uint64_t{16} << 10 : std::uint64_t{16} << 20}});
      for (const Read& read : all<Read>(turn(uses[use]))) {
        ReadDone done;
        done.ticket = read.ticket;
        done.strokes = {stroke};
        turn({done});
      }
      run(3000);
      EXPECT_EQ(core_->status().channels_in_memory, is_short ? 1U : 2U) << "with the deletions";
      const StrokePtr next = draw(2);
      ASSERT_TRUE(next);
      EXPECT_EQ(next->seq, 2U);
    }
  }
}

TEST_F(ChannelsAtRest, AllDrawingsThatBecameReadyDuringASlowWriteAreInTheNextOne) {
  constexpr Op kDrawings = 7000;
  start({"me"});
  const AskIndex slow = flood_slow_store(kDrawings);
  turn({IndexAnswered{slow.ticket, PutToRestDone{true}}});
  const AskIndex next = write_in(run(50));
  EXPECT_EQ(std::get<PutToRest>(slow.query).items.size() + std::get<PutToRest>(next.query).items.size(), kDrawings);
}

TEST_F(ChannelsAtRest, WithoutMemoryAFloodOfNewDrawingsIsRefusedBeforePeopleWhoDraw) {
  start({"me"});
  auto is_taken = [this, op = Op{100'000}](const Channel& channel) mutable {
    ++op;
    const Effects effects = turn({Publish{1, op, channel, "ann", op, "{}", false, std::nullopt}});
    if (const auto error = first<SendError>(effects)) {
      EXPECT_EQ(error->code, ErrorCode::unavailable);
    }
    const auto append = first<Append>(effects);
    if (append) turn({Committed{append->ticket}});
    return append.has_value();
  };
  turn({Subscribe{1, 1, "open", {}}, FreeMemory{0}});
  EXPECT_TRUE(is_taken("new1")) << "eviction keeps up";
  turn({FreeMemory{std::uint64_t{1} << 30}});
  const AskIndex slow = flood_slow_store(33'000);
  EXPECT_TRUE(is_taken("new2")) << "there is memory";
  turn({FreeMemory{0}});
  EXPECT_FALSE(is_taken("new3"));
  EXPECT_TRUE(is_taken("new2")) << "it is loaded anyway";
  EXPECT_TRUE(is_taken("open"));
  core_->is_slow = false;
  turn({IndexAnswered{slow.ticket, PutToRestDone{true}}});
  run(3000);
  EXPECT_TRUE(is_taken("new3"));
}

TEST_F(ChannelsAtRest, LongBeforeThatItsSenderIsSlowed) {
  start({"me"});
  const AskIndex slow = flood_slow_store(3000);
  EXPECT_FALSE(core_->has_backlog()) << "there is memory";
  turn({FreeMemory{0}});
  EXPECT_TRUE(core_->has_backlog());
  EXPECT_TRUE(draw(1));
  core_->is_slow = false;
  turn({IndexAnswered{slow.ticket, PutToRestDone{true}}});
  run(3000);
  EXPECT_FALSE(core_->has_backlog());
}

TEST_F(ChannelsAtRest, OpenDrawingsDoNotCrowdOutOthers) {
  start({"me"});
  for (RequestId id = 1; id <= 100; ++id)
    turn({Subscribe{1, id, "open" + std::to_string(id), {}}});
  ASSERT_TRUE(draw(1));
  turn({FreeMemory{std::uint64_t{64} << 10}});
  run(3000);
  EXPECT_EQ(core_->status().channels_in_memory, 102U);
}

TEST_F(ChannelsAtRest, ANewDrawingNeedsNoAnswerOfTheStore) {
  start({"me", "ws1"}, {{"old", kOther, 5, 7, 1}});
  core_->is_slow = true;
  EXPECT_EQ(sent<PullDone>(turn({frame_of("ws1", {Pull{1, "new", {}, true}})})).size(), 1U);
  EXPECT_EQ(core_->status().channels_in_memory, 1U) << "the deletions";
  Publish publish{1, 1, kDrawing, "ann", 1, "{}", false, std::nullopt};
  publish.is_op_unread = true;
  const Effects effects = turn({publish});
  EXPECT_TRUE(first<Append>(effects));
  EXPECT_FALSE(first<AskIndex>(effects));
  EXPECT_TRUE(first<AskIndex>(turn({frame_of("ws1", {Pull{2, "old", {}, true}})})));
}

TEST_F(ChannelsAtRest, ADeletedDrawingIsNoNewOne) {
  start({"me"});
  const auto append = first<Append>(turn({DeleteChannel{1, 1, kDrawing}}));
  ASSERT_TRUE(append);
  turn({Committed{append->ticket}});
  run(20'000);
  ASSERT_EQ(core_->status().channels_in_memory, 1U);
  EXPECT_FALSE(draw(2));
}

TEST_F(ChannelsAtRest, ANumberThatWasShownIsNotUsedAgainWhenTheStoreRefusesStrokesThatReturn) {
  store::MemoryIndex index;
  index.set_head({kDrawing, kOwn, 1, 7, 1});
  index.answer(GiveAway{{{kDrawing, Cursor(Cursor::Map{{kOwn, 1}})}}});
  CoreSettings settings = two_nodes();
  settings.durability = Durability::async;
  core_ = std::make_unique<IndexedCore>(index, settings);
  turn({ConnOpened{1, "ann"}});
  run(2000);
  const auto returning = std::make_shared<const Stroke>(Stroke{kDrawing, kOwn, 1, 1, "ann", 1, "{}"});
  const auto append =
      first<Append>(turn({Publish{1, 2, kDrawing, "ann", 2, "{}"}, frame_of("ws1", {StrokeRun{{returning}}})}));
  ASSERT_TRUE(append);
  ASSERT_EQ(append->items.size(), 2U);
  EXPECT_TRUE(first<Halt>(turn({AppendFailed{append->ticket, AppendError::full}})));
}

TEST_F(ChannelsAtRest, ThePeerIsToldTheHeads) {
  start({"me", "ws1"}, {{kDrawing, kOther, 5, 7, 1}});
  const auto confirm = told<Confirm>(turn({frame_of("ws1", {Heads{{HeadsWanted{kDrawing}}}})}));
  ASSERT_TRUE(confirm);
  EXPECT_EQ(confirm->heads, Cursor(Cursor::Map{{kOther, 5}}));
}

TEST_F(ChannelsAtRest, ThePeerGetsTheStrokes) {
  start({"me", "ws1"}, {{kDrawing, kOther, 5, 7, 1}});
  EXPECT_TRUE(first<Read>(turn({frame_of("ws1", {Pull{1, kDrawing, {}, false}})})));
}

TEST_F(ChannelsAtRest, AForkIsNoticed) {
  start({"me", "ws1"}, {{kDrawing, kOther, 5, 7, 1}});
  turn({frame_of("ws1", {offer_of(kDrawing, kOther, 5, 7)})});
  EXPECT_EQ(core_->status().forks, 0U);
  run(20'000);
  turn({frame_of("ws1", {offer_of(kDrawing, kOther, 5, 8)})});
  EXPECT_EQ(core_->status().forks, 1U);
}

TEST_F(ChannelsAtRest, TheyAreComparedLikeThoseInUse) {
  std::vector<StoredHead> heads;
  for (int i = 100; i < 200; ++i)
    heads.push_back({"drawing" + std::to_string(i), kOther, 5, static_cast<std::uint64_t>(i), 1});
  start({"me", "ws1"}, heads);
  const std::uint64_t hash = channel_hash("drawing150");
  const auto hashes = [&] {
    std::vector<std::uint64_t> found;
    for (std::uint8_t depth = 0; depth < 6; ++depth) {
      const std::uint64_t prefix = depth == 0 ? 0 : hash & ~(UINT64_MAX >> (4U * depth));
      const auto replies = sent<DigestReply>(turn({frame_of("ws1", {Digest{depth, {{depth, prefix, 1}}}})}));
      for (const DigestReply& reply : replies) {
        for (const DigestNode& child : reply.children)
          found.push_back(child.hash);
      }
    }
    return found;
  };
  const std::vector<std::uint64_t> at_rest = hashes();
  EXPECT_EQ(at_rest.size(), 6U * 16U);
  EXPECT_NE(at_rest[at_rest.size() - 16 + ((hash >> 40U) & 15U)], 0U) << "the part that has drawing150";
  std::vector<Event> opened;
  opened.reserve(heads.size());
  for (const StoredHead& head : heads)
    opened.emplace_back(frame_of("ws1", {Heads{{HeadsWanted{head.channel}}}}));
  turn(std::move(opened));
  EXPECT_EQ(hashes(), at_rest);
}

TEST_F(ChannelsAtRest, AHomeThatReturnsIsOfferedTheirStrokes) {
  // The only home of the drawing is ws1, as this node knows from a core that has the same list.
  start({"me", "ws1"}, {}, 1);
  int number = 0;
  while (core_->homes(kDrawing + std::to_string(number)).front() != "ws1")
    ++number;
  const Channel channel = kDrawing + std::to_string(number);
  start({"me", "ws1"}, {{channel, kOther, 5, 7, 1}}, 1);
  turn({GossipReceived{GossipMessage{"ws1", "dddddddd", Heartbeat{}}},
        PeerAnswered{{"ws1", "dddddddd", 0, "bbbbbbbb"}}});
  bool offered = false;
  for (int i = 0; i < 100 && !offered; ++i) {
    ms_ += 50;
    const Effects effects = turn({GossipReceived{GossipMessage{"ws1", "dddddddd", Heartbeat{}}}, Tick{}});
    for (const Heads& heads : sent<Heads>(effects)) {
      for (const Heads::Entry& entry : heads.entries) {
        const auto* const offer = std::get_if<Offer>(&entry);
        offered = offered || (offer != nullptr && offer->channel == channel);
      }
    }
  }
  EXPECT_TRUE(offered);
}

TEST_F(ChannelsAtRest, TheyCanBeDeleted) {
  start({"me"},
        {{kDrawing, kOther, 5, 7, 1}, {file_channel(kDrawing, "f"), kOther, 5, 7, 1}, {"other", kOther, 5, 7, 1}});
  const auto append = first<Append>(turn({DeleteChannel{1, 1, kDrawing}}));
  ASSERT_TRUE(append);
  turn({Committed{append->ticket}});
  EXPECT_EQ(all<Erase>(run(100)).size(), 2U) << "the drawing and its file";
  run(20'000);
  const auto refused = first<SendError>(turn({Publish{1, 2, kDrawing, "ann", 2, "{}", false, std::nullopt}}));
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->code, ErrorCode::deleted);
  EXPECT_EQ(core_->status().channels, 2U) << "the other one, and the deletions";
}

}  // namespace
}  // namespace inkmesh::channel_log_test
