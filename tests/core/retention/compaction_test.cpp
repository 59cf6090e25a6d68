// When a node lets its store delete removed strokes, and what it accepts as a removal.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "model/removal_marks.h"

namespace inkmesh::compaction_test {
namespace {

const Channel kDrawing = "drawing";
const Origin kOwn = "me~bbbbbbbb";
const Origin kOther = "ws9~cccccccc";

class CompactionTest : public testing::Test {
 protected:
  /// The node "me" alone, or with the home "ws1".
  void start(std::vector<NodeId> nodes, std::vector<StoredHead> heads = {}, MonotonicMs compact_after_ms = 3'600'000) {
    CoreSettings settings = two_nodes();
    settings.replicas = settings.ack = static_cast<std::uint32_t>(nodes.size());
    is_alone_ = nodes.size() == 1;
    settings.nodes = std::move(nodes);
    settings.compact_after_ms = compact_after_ms;
    settings.keep = keep_;
    core_ = std::make_unique<IndexedCore>(settings, heads);
    turn({ConnOpened{1, "ann"}, Tick{}});
  }

  Effects turn(std::vector<Event> events) {
    Effects effects;
    const Now now{ms_, ms_ * 1000};
    for (Event& event : events)
      core_->step(std::move(event), now, effects);
    core_->end_turn(now, effects);
    return effects;
  }

  /// Runs for that long, or until the store is told to compact. The peer is up. Asked for its heads, it answers with `head_of_ws1_`.
  std::optional<Compact> run(MonotonicMs duration_ms) {
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end;) {
      ms_ += 50;
      const Effects effects =
          is_alone_ ? turn({Tick{}})
                    : turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), Tick{}});
      if (asks(effects)) {
        ++asked_;
        if (head_of_ws1_ != 0) turn({frame_of("ws1", {heads_of(kDrawing, kOwn, head_of_ws1_)})});
      }
      for (const Compact& compact : all<Compact>(effects)) {
        if (!compact.forget_before) return compact;
        forgets_.push_back(compact);
      }
    }
    return std::nullopt;
  }

  /// The same, until the store is told to shorten a history.
  std::optional<Compact> run_until_forgetting(MonotonicMs duration_ms) {
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end && forgets_.empty();)
      run(50);
    if (forgets_.empty()) return std::nullopt;
    const Compact compact = forgets_.front();
    forgets_.clear();
    return compact;
  }

  /// True if the node asks ws1 what it has of the drawing.
  static bool asks(const Effects& effects) {
    for (const Effect& effect : effects) {
      const auto* sent = std::get_if<SendFrame>(&effect);
      if (sent == nullptr) continue;
      for (const LinkMessage& message : sent->frame.messages) {
        if (asks_for_heads(message, kDrawing)) return true;
      }
    }
    return false;
  }

  static Publish removal(Op op, RangeSet::Entries removes) {
    Publish publish{1, op, kDrawing, "ann", op, {}, false, std::nullopt};
    publish.removes = std::make_shared<const RangeSet>(std::move(removes));
    return publish;
  }

  /// Publishes and commits. `duplicates`: see Committed.
  void store(Publish publish, std::vector<Channel> duplicates = {}) {
    const auto append = first<Append>(turn({std::move(publish)}));
    ASSERT_TRUE(append);
    turn({Committed{append->ticket, std::move(duplicates)}});
  }
  void draw_and_remove() {
    store({1, 1, kDrawing, "ann", 1, "{}", false, std::nullopt});
    store(removal(2, {{kOwn, {{1, 1}}}}));
  }

  std::unique_ptr<IndexedCore> core_;
  std::vector<KeepRule> keep_;
  MonotonicMs ms_ = 1000;
  bool is_alone_ = false;
  int asked_ = 0;
  Seq head_of_ws1_ = 0;  ///< 0: it does not answer
  std::vector<Compact> forgets_;
};

/// What a node removes by itself goes to no history.
RangeSet outdated(RangeSet strokes) {
  core::add_marked(strokes, core::kOutdated);
  return strokes;
}

TEST_F(CompactionTest, ANodeAloneCompactsAnHourAfterTheRemoval) {
  start({"me"});
  draw_and_remove();
  EXPECT_FALSE(run(3'599'000));
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  EXPECT_EQ(compact->channel, kDrawing);
  EXPECT_EQ(compact->upto, Cursor(Cursor::Map{{kOwn, 2}}));
  turn({Compacted{compact->ticket, kDrawing, true, 1}});
  EXPECT_FALSE(run(7'200'000)) << "nothing was removed since";
}

TEST_F(CompactionTest, AnotherHomeMustHaveTheRemovalFirst) {
  start({"me", "ws1"}, {}, 10'000);
  draw_and_remove();
  EXPECT_FALSE(run(30'000)) << "ws1 has not confirmed anything";
  EXPECT_GT(asked_, 0);
  head_of_ws1_ = 1;
  EXPECT_FALSE(run(130'000)) << "ws1 has the stroke but not the removal";
  head_of_ws1_ = 2;
  const auto compact = run(70'000);
  ASSERT_TRUE(compact);
  EXPECT_EQ(compact->upto, Cursor(Cursor::Map{{kOwn, 2}}));
}

TEST_F(CompactionTest, StrokesThatCameSinceTheQuestionWaitForTheNextTime) {
  start({"me", "ws1"}, {}, 1000);
  draw_and_remove();
  while (asked_ == 0)
    ASSERT_FALSE(run(50));
  store({1, 3, kDrawing, "ann", 3, "{}", false, std::nullopt});
  turn({frame_of("ws1", {heads_of(kDrawing, kOwn, 3)})});
  const auto compact = run(100);
  ASSERT_TRUE(compact);
  EXPECT_EQ(compact->upto, Cursor(Cursor::Map{{kOwn, 2}}));
}

TEST_F(CompactionTest, WithoutARemovalNothingIsCompacted) {
  start({"me"}, {{kDrawing, kOther, 5000, 7, 1}}, 1000);
  store({1, 1, kDrawing, "ann", 1, "{}", false, std::nullopt});
  EXPECT_FALSE(run(200'000));
}

TEST_F(CompactionTest, AFailedCompactionIsTriedAgain) {
  start({"me"}, {}, 1000);
  draw_and_remove();
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  turn({Compacted{compact->ticket, kDrawing}});
  EXPECT_TRUE(run(61'000));
}

TEST_F(CompactionTest, ALargePartIsCompactedWithinAMinute) {
  start({"me"}, {{kDrawing, kOther, 5000, 7, 1}});
  store(removal(1, {{kOther, {{1, 900}}}}));
  EXPECT_FALSE(run(60'000));
  store(removal(2, {{kOther, {{1000, 1400}}}}));
  EXPECT_TRUE(run(60'000)) << "1301 of 5002 strokes";
}

TEST_F(CompactionTest, AStartedNodeCompactsWhatHasRemovals) {
  start({"me"}, {{"old", kOther, 5, 7, 1, true}, {"other", kOther, 5, 7, 1, false}}, 10'000);
  const auto compact = run(11'000);
  ASSERT_TRUE(compact);
  EXPECT_EQ(compact->channel, "old");
  turn({Compacted{compact->ticket, "old", true}});
  EXPECT_FALSE(run(30'000));
}

TEST_F(CompactionTest, TheFirstHomeRemovesTheOtherCopyOfARemovedStroke) {
  start({"me"}, {}, 1000);
  draw_and_remove();
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  Compacted answer{compact->ticket, kDrawing, true};
  answer.duplicates.add(kOther, {7, 7});
  const auto append = first<Append>(turn({answer}));
  ASSERT_TRUE(append);
  const Stroke& stroke = *append->items.front().stroke;
  ASSERT_NE(stroke.removes, nullptr);
  EXPECT_EQ(*stroke.removes, outdated(answer.duplicates));
  EXPECT_EQ(stroke.client, kOwn) << "no client can have published it";
  EXPECT_FALSE(has_op(stroke));
}

TEST_F(CompactionTest, ACopyOfARemovedStrokeIsLookedForSoon) {
  start({"me"});
  draw_and_remove();
  store({1, 3, kDrawing, "ann", 3, "{}", false, std::nullopt}, {kDrawing});
  EXPECT_TRUE(run(31'000));
}

// ---- strokes that are kept for a time -------------------------------------------------------------------------------

constexpr MonotonicMs kDayMs = 86'400'000;
/// Strokes count as an hour younger: they may have come late.
constexpr MonotonicMs kHourMs = 3'600'000;

TEST_F(CompactionTest, StrokesThatAreTooOldAreRemovedForAllNodes) {
  keep_ = {{"other*", 1, 0, 0}, {"draw*", 30, 0, 0}, {"*", 1, 0, 0}};
  start({"me"}, {}, 1000);
  store({1, 1, kDrawing, "ann", 1, "{}", false, std::nullopt});
  const TimeUs drawn_us = ms_ * 1000;
  ms_ += 30 * kDayMs;
  EXPECT_FALSE(run(30'000));
  ms_ += kHourMs;
  const auto compact = run(180'000);
  ASSERT_TRUE(compact);
  EXPECT_GT(compact->keep_since, drawn_us);
  EXPECT_LE(compact->keep_since, (ms_ - 30 * kDayMs) * 1000);
  Compacted answer{compact->ticket, kDrawing, true};
  answer.expired.add(kOwn, {1, 1});
  const auto append = first<Append>(turn({answer}));
  ASSERT_TRUE(append);
  ASSERT_NE(append->items.front().stroke->removes, nullptr);
  EXPECT_EQ(*append->items.front().stroke->removes, outdated(answer.expired));
}

TEST_F(CompactionTest, WhileHalfOfTheNodesAreAwayNothingIsTooOld) {
  keep_ = {{"*", 1, 0, 0}};
  start({"me", "ws1"}, {}, 1000);
  store({1, 1, kDrawing, "ann", 1, "{}", false, std::nullopt});
  ms_ += kDayMs + kHourMs;
  head_of_ws1_ = 1;
  const auto compact = run(300'000);
  ASSERT_TRUE(compact);
  ms_ += 60'000;
  turn({Tick{}});
  Compacted answer{compact->ticket, kDrawing, true};
  answer.expired.add(kOwn, {1, 1});
  EXPECT_FALSE(first<Append>(turn({answer}))) << "ws1 has been silent for a minute";
  EXPECT_TRUE(run(70'000)) << "it is back";
}

/// Time passes in which nobody does anything.
class IdleChannelTest : public CompactionTest {
 protected:
  IdleChannelTest() {
    keep_ = {{"*", 0, 0, 10}};
  }
  /// The channels that the node deletes within that time.
  std::size_t deletions(MonotonicMs duration_ms) {
    std::size_t deleted = 0;
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end;) {
      ms_ += 50;
      const Effects effects = turn({Tick{}});
      for (const Compact& compact : all<Compact>(effects))
        turn({Compacted{compact.ticket, compact.channel, true}});
      const auto append = first<Append>(effects);
      if (!append || append->items.front().stroke->channel != kDeletionsChannel) continue;
      ++deleted;
      turn({Committed{append->ticket}});
    }
    return deleted;
  }
  void write(const Channel& channel, Op op) {
    store({1, op, channel, "ann", op, "{}", false, std::nullopt});
  }
};

TEST_F(IdleChannelTest, AnIdleChannelIsDeleted) {
  start({"me"}, {}, 1000);
  write(kDrawing, 1);
  ms_ += 10 * kDayMs;
  EXPECT_EQ(deletions(30'000), 0U);
  ms_ += kHourMs;
  EXPECT_EQ(deletions(180'000), 1U);
}

TEST_F(IdleChannelTest, AnIdleDocumentIsDeletedWithItsDrawing) {
  start({"me"}, {}, 1000);
  write(document_channel(kDrawing), 1);
  ms_ += 10 * kDayMs + kHourMs;
  EXPECT_EQ(deletions(180'000), 1U);
  const auto refused = first<SendError>(turn({Publish{1, 2, kDrawing, "ann", 2, "{}", false, std::nullopt}}));
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->code, ErrorCode::deleted);
}

TEST_F(IdleChannelTest, ADocumentInUseKeepsItsDrawing) {
  start({"me"}, {}, 1000);
  write(kDrawing, 1);
  write(document_channel(kDrawing), 1);
  ms_ += 9 * kDayMs;
  write(document_channel(kDrawing), 2);
  ms_ += 2 * kDayMs;
  EXPECT_EQ(deletions(180'000), 0U);
  ms_ += 9 * kDayMs;
  EXPECT_EQ(deletions(180'000), 1U);
}

TEST_F(CompactionTest, OtherRulesDoNotRemoveStrokesOfADocument) {
  keep_ = {{"*", 1, 1, 0}};
  start({"me"}, {}, 1000);
  for (Op op = 1; op <= 20; ++op)
    store({1, op, document_channel(kDrawing), "ann", op, "{}", false, std::nullopt});
  ms_ += 3 * kDayMs;
  EXPECT_FALSE(run(180'000));
}

TEST_F(CompactionTest, MergedStrokesOfADocumentMoveToTheHistorySoon) {
  start({"me"});
  Publish merge = removal(2, {{kOwn, {{1, 1}}}});
  merge.channel = document_channel(kDrawing);
  store({1, 1, merge.channel, "ann", 1, "{}", false, std::nullopt});
  store(merge);
  const auto compact = run(31'000);
  ASSERT_TRUE(compact);
  EXPECT_EQ(compact->channel, merge.channel);
  EXPECT_NE(compact->removed_at, 0U);
}

TEST_F(CompactionTest, TheNextProcessKeepsThePlansAndCompactsNothingAgain) {
  start({"me"}, {}, 1000);
  draw_and_remove();
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  turn({Compacted{compact->ticket, kDrawing, true, 2}});
  run(30'000);
  ASSERT_EQ(core_->status().channels_in_memory, 1U);
  CoreSettings settings = two_nodes();
  settings.nodes = {"me"};
  settings.replicas = settings.ack = 1;
  settings.compact_after_ms = 1000;
  settings.meta[kPlannedMark] = "0 " + std::to_string(UINT64_MAX);
  core_ = std::make_unique<IndexedCore>(core_->index, settings);
  EXPECT_FALSE(run(10'000));
  EXPECT_TRUE(forgets_.empty());
  ms_ += 7 * kDayMs;
  EXPECT_TRUE(run_until_forgetting(180'000));
}

// ---- the history ----------------------------------------------------------------------------------------------------

TEST_F(CompactionTest, DeletedStrokesStayInTheHistoryForAWeek) {
  start({"me"}, {}, 1000);
  draw_and_remove();
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  EXPECT_NE(compact->removed_at, 0U);
  turn({Compacted{compact->ticket, kDrawing, true, 2}});
  ms_ += 7 * kDayMs - 120'000;
  EXPECT_FALSE(run_until_forgetting(60'000));
  const auto forget = run_until_forgetting(180'000);
  ASSERT_TRUE(forget);
  EXPECT_EQ(forget->channel, kDrawing);
  EXPECT_TRUE(forget->upto.empty()) << "it needs no other home";
  // A minute later something else is due. The store looks for it with what is due in the next hours.
  Compacted answer{forget->ticket, kDrawing, true};
  answer.oldest_removed = *forget->forget_before + 1;
  turn({answer});
  EXPECT_FALSE(run_until_forgetting(240'000));
  ms_ += 7 * kDayMs / 8;
  const auto next = run_until_forgetting(60'000);
  ASSERT_TRUE(next);
  EXPECT_GT(*next->forget_before, answer.oldest_removed);
  turn({Compacted{next->ticket, kDrawing, true}});
  ms_ += 30 * kDayMs;
  EXPECT_FALSE(run_until_forgetting(60'000)) << "the history is empty";
}

TEST_F(CompactionTest, AClockThatIsSetDoesNotShortenTheHistory) {
  start({"me"}, {}, 1000);
  draw_and_remove();
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  turn({Compacted{compact->ticket, kDrawing, true, 2}});
  Effects effects;
  const Now in_a_year{ms_ + 50, (ms_ + 365 * kDayMs) * 1000};
  core_->step(Tick{}, in_a_year, effects);
  core_->end_turn(in_a_year, effects);
  EXPECT_FALSE(first<Compact>(effects));
}

TEST_F(CompactionTest, ARuleSaysHowLongTheHistoryIs) {
  keep_ = {{"none*", 0, 0, 0, 0}, {"*", 0, 0, 0, 2}};
  start({"me"}, {{"none", kOther, 5, 7, 1, true}}, 1000);
  const auto without = run(2000);
  ASSERT_TRUE(without);
  EXPECT_EQ(without->channel, "none");
  EXPECT_EQ(without->removed_at, 0U);
  const auto all = run_until_forgetting(3'600'000);
  ASSERT_TRUE(all);
  EXPECT_EQ(*all->forget_before, UINT64_MAX) << "from the time of another rule";
  turn({Compacted{without->ticket, "none", true}, Compacted{all->ticket, "none", true}});
  draw_and_remove();
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  turn({Compacted{compact->ticket, kDrawing, true, 2}});
  ms_ += 2 * kDayMs;
  EXPECT_TRUE(run_until_forgetting(120'000));
}

TEST_F(CompactionTest, WhatIsRemovedForGoodLeavesTheHistorySoon) {
  start({"me", "ws1"});
  RangeSet named({{kOwn, {{1, 1}}}});
  core::add_marked(named, core::kExpunged);
  store({1, 1, kDrawing, "ann", 1, "{}", false, std::nullopt});
  store(removal(2, named.entries()));
  const auto forget = run_until_forgetting(31'000);
  ASSERT_TRUE(forget) << "ws1 has not confirmed anything";
  EXPECT_EQ(forget->channel, kDrawing);
}

TEST_F(CompactionTest, AFullStoreKeepsItsHistoryAndAddsToIt) {
  start({"me"}, {}, 1000);
  draw_and_remove();
  turn({StoreFill{true, true, 1}});
  const auto compact = run(2000);
  ASSERT_TRUE(compact);
  EXPECT_NE(compact->removed_at, 0U);
  turn({Compacted{compact->ticket, kDrawing, true, 2}});
  EXPECT_FALSE(run_until_forgetting(200));
}

// ---- strokes that readers must not get ------------------------------------------------------------------------------

const RangeSet kFirstOfOtherForGood({{"cccccccc~expunged", {{1, 1}}}});

class WithheldStrokesTest : public CompactionTest {
 protected:
  static StrokePtr of_other(Seq seq, RangeSet removes = {}) {
    auto stroke = std::make_shared<Stroke>(Stroke{kDrawing, kOther, seq, seq, "bob", seq, "{}"});
    if (!removes.empty()) stroke->removes = std::make_shared<const RangeSet>(std::move(removes));
    return stroke;
  }
  /// It is visible before its commit.
  StrokePtr recent(Seq seq) const {
    return std::make_shared<Stroke>(Stroke{kDrawing, kOther, seq, ms_ * 1000, "bob", seq, "{}"});
  }
  /// Runs for 3 s. The store has these strokes, and answers with one at a time. Returns the numbers whose data clients get.
  std::vector<Seq> served(std::vector<Event> events, const Strokes& stored = {}, const RangeSet& forgotten = {}) {
    std::vector<Seq> seqs;
    const auto note = [&seqs](const Strokes& strokes) {
      for (const StrokePtr& stroke : strokes) {
        if (!stroke->data.empty()) seqs.push_back(stroke->seq);
      }
    };
    for (const MonotonicMs end = ms_ + 3000; ms_ < end; ms_ += 50) {
      events.emplace_back(Tick{});
      const Effects effects = turn(std::exchange(events, {}));
      for (const Read& read : all<Read>(effects)) {
        ReadDone done{read.ticket, {}, false, {}, read.after, forgotten};
        const Seq after = read.after.at(kOther);
        if (after < stored.size()) done.strokes = {stored[after]};
        done.more = after + 1 < stored.size();
        events.emplace_back(std::move(done));
      }
      for (const Append& append : all<Append>(effects))
        events.emplace_back(Committed{append.ticket});
      for (const DeliverStrokes& delivered : all<DeliverStrokes>(effects))
        note(delivered.strokes);
      for (const HistoryPage& page : all<HistoryPage>(effects))
        note(page.strokes);
    }
    return seqs;
  }
  /// The node starts with strokes of kOther up to `head`, among them a removal.
  void restart(Seq head, const Origin& origin = kOther, bool is_changed = true, RangeSet forgotten = {}) {
    store::MemoryIndex index;
    index.set_head({kDrawing, origin, head, 7, 1, true}, is_changed);
    index.set_forgotten(kDrawing, std::move(forgotten));
    CoreSettings settings = two_nodes();
    settings.keep = keep_;
    is_alone_ = false;
    core_ = std::make_unique<IndexedCore>(std::move(index), settings);
  }
  static Subscribe subscribe(StartAt start = {}) {
    return {1, 9, kDrawing, std::move(start)};
  }
};

TEST_F(WithheldStrokesTest, ASubscriberDoesNotGetThemFromMemory) {
  start({"me"});
  served({});
  RangeSet named({{kOwn, {{1, 1}}}});
  core::add_marked(named, core::kExpunged);
  for (Op op = 1; op <= 2; ++op)
    store({1, op, kDrawing, "ann", op, "{}", false, std::nullopt});
  store(removal(3, named.entries()));
  EXPECT_EQ(served({subscribe()}), std::vector<Seq>{2});
}

TEST_F(WithheldStrokesTest, ASubscriberDoesNotGetOneThatArrivesAfterItsRemovalAndARestart) {
  restart(1, "ws8~dddddddd", false, kFirstOfOtherForGood);
  turn({ConnOpened{1, "ann"}, Tick{}});
  run(6000);
  served({subscribe({StartAt::Kind::live, {}, 0})}, {}, kFirstOfOtherForGood);
  EXPECT_EQ(served({frame_of("ws1", {StrokeRun{{of_other(1), of_other(2)}}})}), std::vector<Seq>{2});
}

TEST_F(WithheldStrokesTest, WithoutAHistoryANewProcessFindsTheRemovalsBeforeItServesReaders) {
  keep_ = {{"*", 0, 0, 0, 0}};
  const Strokes stored = {of_other(1), of_other(2), of_other(3, RangeSet({{kOther, {{1, 1}}}}))};
  // An index that was made again has no changed channels.
  for (const bool is_changed : {true, false}) {
    restart(3, kOther, is_changed);
    served({ConnOpened{1, "ann"}}, stored);
    served({}, stored);
    EXPECT_EQ(served({subscribe()}, stored), (std::vector<Seq>{2, 3}));
    EXPECT_EQ(served({HistoryRequest{conn_as(ConnKind::http, 0), kDrawing, {}, true, true}}, stored),
              std::vector<Seq>{});
  }
}

TEST_F(WithheldStrokesTest, ASubscriberDoesNotGetOneThatArrivesTogetherWithItsRemoval) {
  keep_ = {{"*", 0, 0, 0, 0}};
  start({"me", "ws1"});
  run(6000);
  served({subscribe()});
  const StrokeRun pulled{{of_other(1), of_other(2, RangeSet({{kOther, {{1, 1}}}}))}};
  EXPECT_EQ(served({frame_of("ws1", {pulled})}), std::vector<Seq>{2});
}

TEST_F(WithheldStrokesTest, OnlyAWriterGetsOneThatArrivesAfterItsRemoval) {
  start({"me", "ws1"});
  run(6000);
  served({subscribe()});
  core_->readers_may_write = false;
  served({ConnOpened{2, "viewer"}, Subscribe{2, 9, kDrawing, {}}});
  served({frame_of("ws1", {StrokeRun{{of_other(1, RangeSet({{kOther, {{2, 3}}}}))}}})});
  const auto recipients_of_data = [this](Seq seq) {
    std::vector<ConnId> conns;
    for (const DeliverStrokes& delivered : all<DeliverStrokes>(turn({frame_of("ws1", {StrokeRun{{recent(seq)}}})}))) {
      if (!delivered.strokes.at(0)->data.empty()) conns = *delivered.to;
    }
    return conns;
  };
  EXPECT_EQ(recipients_of_data(2), std::vector<ConnId>{1});
  auto rights = std::make_shared<Rights>();
  rights->add("*", Right::read);
  turn({AccessChanged{1, nullptr, rights}});
  EXPECT_EQ(recipients_of_data(3), std::vector<ConnId>{});
  EXPECT_EQ(recipients_of_data(4), (std::vector<ConnId>{1, 2}));
}

/// The odd numbers, in more ranges than make the set large.
RangeSet::Ranges odd_up_to(Seq last) {
  RangeSet::Ranges odd;
  for (Seq seq = 1; seq <= last; seq += 2)
    odd.push_back({seq, seq});
  return odd;
}
constexpr Seq kLastOfMany = 8401;

TEST_F(WithheldStrokesTest, ASubscriberGetsNoneOfManyThatArriveAfterTheirRemoval) {
  start({"me", "ws1"});
  run(6000);
  served({subscribe()});
  auto remover = std::make_shared<Stroke>(*of_other(1, RangeSet({{"cccccccc~expunged", odd_up_to(kLastOfMany)}})));
  remover->origin = "ws8~dddddddd";
  remover->op = 99;
  remover->data.clear();
  served({frame_of("ws1", {StrokeRun{{remover}}})});
  EXPECT_EQ(served({frame_of("ws1", {StrokeRun{{of_other(1), of_other(2), of_other(3)}}})}), std::vector<Seq>{2});
}

TEST_F(WithheldStrokesTest, WithoutAHistoryASubscriberGetsNoneOfManyErasedOnes) {
  keep_ = {{"*", 0, 0, 0, 0}};
  restart(kLastOfMany);
  const Strokes stored = {of_other(1), of_other(2), of_other(3)};
  served({ConnOpened{1, "ann"}}, stored);
  served({removal(1, {{kOther, odd_up_to(kLastOfMany)}})}, stored);
  const auto served_to = [&](ConnId conn) {
    const std::vector<Seq> seqs = served({ConnOpened{conn, "bob"}, Subscribe{conn, 9, kDrawing, {}}}, stored);
    return std::set<Seq>(seqs.begin(), seqs.end());
  };
  EXPECT_EQ(served_to(2), std::set<Seq>{2});
}

TEST_F(WithheldStrokesTest, ANewProcessCompactsThemSoon) {
  restart(2, kOther, true, kFirstOfOtherForGood);
  served({}, {}, kFirstOfOtherForGood);
  run(31'000);
  EXPECT_GT(asked_, 0);
}

TEST_F(CompactionTest, WithoutAHistoryRemovedStrokesAreDeletedSoon) {
  keep_ = {{"*", 0, 0, 0, 0}};
  start({"me"});
  draw_and_remove();
  EXPECT_TRUE(run(31'000));
}

TEST_F(CompactionTest, EveryNodeRemovesWhatHasAMarkAndNoRemoval) {
  int not_leading = 0;
  for (const Channel& channel : {kDrawing, Channel("plan"), Channel("board"), Channel("sketch")}) {
    start({"me", "ws1"}, {{channel, kOther, 5, 7, 1, true}}, 1000);
    if (core_->homes(channel).front() == "me") continue;
    ++not_leading;
    std::optional<Compact> compact;
    for (int i = 0; i < 2000 && !compact; ++i) {
      compact = run(50);
      turn({frame_of("ws1", {heads_of(channel, kOther, 5)})});
    }
    ASSERT_TRUE(compact);
    Compacted answer{compact->ticket, channel, true};
    answer.duplicates = kFirstOfOtherForGood;
    answer.duplicates.add(kOther, {1, 1});
    const auto append = first<Append>(turn({answer}));
    ASSERT_TRUE(append);
    EXPECT_EQ(*append->items.front().stroke->removes, outdated(answer.duplicates));
  }
  EXPECT_GT(not_leading, 0);
}

TEST_F(CompactionTest, ASmallLimitOfStrokesIsKeptToo) {
  keep_ = {{"*", 0, 3, 0}};
  start({"me"});
  for (Op op = 1; op <= 4; ++op)
    store({1, op, kDrawing, "ann", op, "{}", false, std::nullopt});
  const auto compact = run(31'000);
  ASSERT_TRUE(compact);
  EXPECT_EQ(compact->keep_strokes, 3U);
}

// ---- removals that a node accepts -----------------------------------------------------------------------------------

// tests/sim/unproven_removals_test.cpp has the removals of strokes that a node lacks.

TEST_F(CompactionTest, ARemovalOfStrokesThatNobodyHasDrawnIsRefused) {
  start({"me"});
  store({1, 1, kDrawing, "ann", 1, "{}", false, std::nullopt});
  const auto error = first<SendError>(turn({removal(2, {{kOwn, {{1, 2}}}})}));
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, ErrorCode::bad_message);
  EXPECT_TRUE(first<Append>(turn({removal(3, {{kOwn, {{1, 1}}}})})));
}

TEST_F(CompactionTest, StrokesThatAreRemovedForGoodAreNamedByTheirEpoch) {
  start({"me", "ws1"}, {{kDrawing, kOther, 5000, 7, 1}});
  Op op = 0;
  // A permanent removal waits for a round of catch-up, and for a read of its strokes.
  const auto send = [&](RangeSet::Entries removes) {
    Effects effects = turn({removal(++op, std::move(removes))});
    for (const MonotonicMs end = ms_ + 5'000; ms_ < end && !first<SendError>(effects) && !first<Append>(effects);) {
      ms_ += 50;
      std::vector<Event> events{GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"),
                                Tick{}};
      for (const Read& read : all<Read>(effects)) {
        ReadDone nothing;
        nothing.ticket = read.ticket;
        events.emplace_back(std::move(nothing));
      }
      effects = turn(std::move(events));
    }
    return effects;
  };
  const auto first_error = [&](RangeSet::Entries removes) {
    const auto error = first<SendError>(send(std::move(removes)));
    return error ? std::optional(error->code) : std::nullopt;
  };
  const auto is_stored = [&](RangeSet::Entries removes) { return first<Append>(send(std::move(removes))).has_value(); };
  EXPECT_EQ(first_error({{"bbbbbbbb~expunged", {{1, 1}}}}), ErrorCode::bad_message) << "nobody has drawn it yet";
  EXPECT_EQ(first_error({{"ws1~bbbbbbbb", {{1, 1}}}}), ErrorCode::bad_message) << "the node id does not matter";
  EXPECT_TRUE(is_stored({{kOther, {{1, 5000}}}, {"cccccccc~expunged", {{1, 5000}}}}));
  EXPECT_TRUE(is_stored({{kOther, {{4000, 4000}}}, {"cccccccc-4000~replaced", {{1, 1}}}}));
}

TEST_F(CompactionTest, ARepeatedPublishOfARemovedStrokeIsAnsweredWithRemoved) {
  start({"me"});
  Publish again{1, 5, kDrawing, "ann", 1, "{}", true, std::nullopt};
  again.known = KnownOp::of_gap();
  const Effects effects = turn({again});
  EXPECT_FALSE(first<Append>(effects));
  const auto ack = first<SendAck>(effects);
  ASSERT_TRUE(ack);
  EXPECT_TRUE(ack->removed);
  EXPECT_EQ(ack->id, 5U);
  EXPECT_EQ(ack->channel, kDrawing);
}

TEST_F(CompactionTest, AnOpIsReusedIfItRemovesOtherStrokes) {
  start({"me"}, {{kDrawing, kOther, 50, 7, 1}});
  store(removal(1, {{kOther, {{1, 1}}}}));
  const auto known = [](RangeSet::Entries removes) {
    Publish again = removal(1, std::move(removes));
    again.known = KnownOp{kOwn, 1, 1, data_hash("", again.removes.get())};
    return again;
  };
  Publish other = removal(1, {{kOther, {{2, 2}}}});
  other.known = known({{kOther, {{1, 1}}}}).known;
  const auto error = first<SendError>(turn({other}));
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, ErrorCode::op_reused);
  const auto ack = first<SendAck>(turn({known({{kOther, {{1, 1}}}})}));
  ASSERT_TRUE(ack);
  EXPECT_TRUE(ack->duplicate);
}

TEST_F(CompactionTest, AFullStoreStillAcceptsWhatOnlyRemoves) {
  start({"me"}, {{kDrawing, kOther, 50, 7, 1}});
  turn({StoreFill{true}});
  EXPECT_TRUE(first<Append>(turn({removal(1, {{kOther, {{1, 1}}}})})));
  Publish moved = removal(2, {{kOther, {{2, 2}}}});
  moved.data = "{}";
  const auto error = first<SendError>(turn({moved}));
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, ErrorCode::storage_full);
}

TEST_F(CompactionTest, ANearlyFullStoreAcceptsOnlyDeletions) {
  start({"me"}, {{kDrawing, kOther, 50, 7, 1}});
  turn({StoreFill{true, true}});
  const auto error = first<SendError>(turn({removal(1, {{kOther, {{1, 1}}}})}));
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, ErrorCode::storage_full);
  EXPECT_EQ(error->message, "the node's store is full. Delete drawings, or check storage.map_size and the disk");
  EXPECT_TRUE(first<Append>(turn({DeleteChannel{1, 2, kDrawing}})));
}

}  // namespace
}  // namespace inkmesh::compaction_test
