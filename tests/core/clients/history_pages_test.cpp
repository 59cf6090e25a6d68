// Pages of a history with removed strokes: what this node's history lacks comes from other nodes.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "model/removal_marks.h"

namespace inkmesh::history_pages_test {
namespace {

const Channel kDrawing = "drawing";
const Origin kA = "ws8~aaaaaaaa";
const Origin kB = "ws9~cccccccc";

StrokePtr stroke(const Channel& channel, const Origin& origin, Seq seq) {
  auto stroke = std::make_shared<Stroke>();
  stroke->channel = channel;
  stroke->origin = origin;
  stroke->seq = seq;
  stroke->ts = seq;
  stroke->client = "ann";
  stroke->op = seq;
  stroke->data = "{}";
  return stroke;
}

StrokePtr gap(const Origin& origin, Seq first, Seq last) {
  auto gap = std::make_shared<Stroke>();
  gap->channel = kDrawing;
  gap->origin = origin;
  gap->seq = last;
  gap->gap = std::make_shared<const Gap>(Gap{first, 7, {}});
  gap->removes = std::make_shared<const RangeSet>(RangeSet({{kB, {{1, 1}}}}));
  return gap;
}

/// The node "me" and its peer "ws1" are the homes of the drawing. Both have ten strokes of each origin.
class HistoryPagesTest : public testing::Test {
 protected:
  HistoryPagesTest() {
    start(core_);
    turn(
        {GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{0, 0, 1'000'000, false, false}}}, answer_of("ws1")});
    tick(5000);
  }

  Effects turn(std::vector<Event> events) {
    Effects effects;
    const Now now{ms_, 1'000'000};
    for (Event& event : events)
      core_.step(std::move(event), now, effects);
    core_.end_turn(now, effects);
    for (const Effect& effect : effects) {
      if (const auto* read = std::get_if<Read>(&effect)) reads_.push_back(*read);
      if (const auto* page = std::get_if<HistoryPage>(&effect)) pages_.push_back(*page);
      const auto* sent = std::get_if<SendFrame>(&effect);
      if (sent == nullptr) continue;
      for (const LinkMessage& message : sent->frame.messages) {
        if (const auto* pull = std::get_if<Pull>(&message)) pulls_.push_back(*pull);
        if (const auto* pull = std::get_if<HistoryPull>(&message)) questions_.push_back(*pull);
      }
    }
    return effects;
  }
  /// The peer is up, and answers pulls of the drawing itself.
  void tick(MonotonicMs duration_ms) {
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end;) {
      ms_ += 50;
      turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{0, 0, 1'000'000, false, false}}},
            answer_of("ws1"), Tick{}});
      for (const Pull& pull : std::exchange(pulls_, {})) {
        PullDone done{pull.request, pull.channel, {}, false, true};
        if (pull.channel == kDrawing) done.heads = Cursor(Cursor::Map{{kA, 10}, {kB, 10}});
        turn({frame_of("ws1", {std::move(done)})});
      }
    }
  }

  /// Asks for the history. The store answers with these strokes. Returns the question to the peer.
  std::optional<HistoryPull> ask(Strokes strokes, bool more = false, RangeSet forgotten = {}) {
    reads_.clear();
    turn({HistoryRequest{conn_as(ConnKind::http, 0), kDrawing, {}, false, true}});
    for (int i = 0; i < 40 && (reads_.empty() || !reads_.front().is_for_client); ++i) {
      // The index is new, so the log is searched first.
      for (const Read& search : std::exchange(reads_, {}))
        turn({ReadDone{search.ticket, {}, false, {}}});
      tick(50);
    }
    if (reads_.size() != 1 || reads_.front().removed != Read::Removed::in_place) return std::nullopt;
    ReadDone done;
    done.ticket = reads_.front().ticket;
    done.strokes = std::move(strokes);
    done.more = more;
    done.forgotten = std::move(forgotten);
    questions_.clear();
    turn({std::move(done)});
    if (pages_.empty()) tick(50);
    return questions_.empty() ? std::nullopt : std::optional(questions_.front());
  }
  void answer(const HistoryPull& question, const std::vector<std::pair<Origin, Seq>>& removed, bool more = false) {
    std::vector<LinkMessage> messages;
    for (const auto& [origin, seq] : removed)
      messages.emplace_back(HistoryRun{question.request, {{stroke(question.channel, origin, seq)}, false}});
    messages.emplace_back(HistoryDone{question.request, question.channel, more});
    turn({frame_of("ws1", std::move(messages))});
  }

  /// As text: `a3` a stroke, `a4-6` a gap.
  static std::string text(const HistoryPage& page) {
    std::string text;
    for (const StrokePtr& stroke : page.strokes) {
      text += text.empty() ? "" : " ";
      text += stroke->origin == kA ? 'a' : 'b';
      if (stroke->gap != nullptr) text += std::to_string(stroke->gap->first) + "-";
      text += std::to_string(stroke->seq);
    }
    return text;
  }

  IndexedCore core_{two_nodes(), {{kDrawing, kA, 10, 1, 1, true}, {kDrawing, kB, 10, 1, 1, true}}};
  MonotonicMs ms_ = 1100;
  std::vector<Read> reads_;
  std::vector<Pull> pulls_;
  std::vector<HistoryPull> questions_;
  std::vector<HistoryPage> pages_;
};

TEST_F(HistoryPagesTest, WithoutGapsNobodyIsAsked) {
  EXPECT_FALSE(ask({stroke(kDrawing, kA, 1), stroke(kDrawing, kA, 2)}));
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_EQ(text(pages_.front()), "a1 a2");
  EXPECT_TRUE(pages_.front().complete);
}

TEST_F(HistoryPagesTest, GapsAreFilledFromOtherNodes) {
  const auto question =
      ask({stroke(kDrawing, kA, 1), gap(kA, 2, 9), stroke(kDrawing, kA, 10), stroke(kDrawing, kB, 1)});
  ASSERT_TRUE(question);
  EXPECT_EQ(question->cursor, Cursor(Cursor::Map{{kA, 1}, {kB, kNumberMax}})) << "only what the page lacks";
  EXPECT_TRUE(pages_.empty());
  answer(*question, {{kA, 3}, {kA, 4}, {kA, 7}});
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_EQ(text(pages_.front()), "a1 a2-2 a3 a4 a5-6 a7 a8-9 a10 b1");
  for (const StrokePtr& stroke : pages_.front().strokes)
    EXPECT_EQ(stroke->channel, kDrawing);
  EXPECT_NE(pages_.front().strokes[1]->removes, nullptr) << "any of the lost ones may be the removal";
  EXPECT_TRUE(pages_.front().complete);
  EXPECT_EQ(pages_.front().cursor, Cursor(Cursor::Map{{kA, 10}, {kB, 1}}));
}

TEST_F(HistoryPagesTest, WhatWasRemovedForGoodIsNotTakenFromALateNode) {
  RangeSet forgotten;
  forgotten.add("aaaaaaaa~expunged", {3, 3});
  const auto question = ask({gap(kA, 1, 10)}, false, forgotten);
  ASSERT_TRUE(question);
  answer(*question, {{kA, 2}, {kA, 3}, {kA, 4}});
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_EQ(text(pages_.front()), "a1-1 a2 a3-3 a4 a5-10");
}

TEST_F(HistoryPagesTest, APageEndsWhereAnAnswerEnds) {
  const auto question = ask({gap(kA, 1, 10), stroke(kDrawing, kB, 1)});
  ASSERT_TRUE(question);
  answer(*question, {{kA, 2}, {kA, 5}}, true);
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_EQ(text(pages_.front()), "a1-1 a2 a3-4 a5");
  EXPECT_TRUE(pages_.front().more);
  EXPECT_EQ(pages_.front().cursor, Cursor(Cursor::Map{{kA, 5}}));
}

TEST_F(HistoryPagesTest, AnAnswerThatEndsBeforeThePageLeavesItIncomplete) {
  const auto question = ask({gap(kB, 1, 10)});
  ASSERT_TRUE(question);
  answer(*question, {{kA, 2}}, true);
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_EQ(text(pages_.front()), "b1-10");
  EXPECT_NE(pages_.front().cursor.at("~lacks"), 0U);
}

TEST_F(HistoryPagesTest, WithoutAnAnswerTheHistoryIsNotComplete) {
  ASSERT_TRUE(ask({gap(kA, 1, 10)}, true));
  tick(900);
  EXPECT_TRUE(pages_.empty());
  tick(200);
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_EQ(text(pages_.front()), "a1-10");
  // The last page has no gaps, and speaks for the ones before. Other readers change nothing in that.
  const Cursor cursor = pages_.front().cursor;
  EXPECT_FALSE(ask({stroke(kDrawing, kA, 1)}));
  ASSERT_EQ(pages_.size(), 2U);
  EXPECT_TRUE(pages_.back().complete);
  pages_.clear();
  reads_.clear();
  turn({HistoryRequest{conn_as(ConnKind::http, 0), kDrawing, {StartAt::Kind::cursor, cursor, 0}, false, true}});
  for (int i = 0; i < 40 && reads_.empty(); ++i)
    tick(50);
  ASSERT_EQ(reads_.size(), 1U);
  ReadDone last;
  last.ticket = reads_.front().ticket;
  last.after = reads_.front().after;
  last.strokes = {stroke(kDrawing, kB, 1)};
  turn({std::move(last)});
  ASSERT_EQ(pages_.size(), 1U);
  EXPECT_FALSE(pages_.front().complete);
}

TEST_F(HistoryPagesTest, AHomeAnswersAPeerFromItsHistoryAndItsLog) {
  reads_.clear();
  turn({frame_of("ws1", {HistoryPull{77, kDrawing, Cursor(Cursor::Map{{kA, 1}, {kB, kNumberMax}})}})});
  ASSERT_EQ(reads_.size(), 1U);
  EXPECT_EQ(reads_.front().channel, kDrawing);
  EXPECT_EQ(reads_.front().removed, Read::Removed::in_place);
  ReadDone done;
  done.ticket = reads_.front().ticket;
  done.strokes = {stroke(kDrawing, kA, 2), stroke(kDrawing, kA, 3), stroke(kDrawing, kA, 7)};
  const Effects effects = turn({std::move(done)});
  std::vector<std::size_t> runs;
  for (const SendFrame& sent : all<SendFrame>(effects)) {
    for (const LinkMessage& message : sent.frame.messages) {
      const auto* run = std::get_if<HistoryRun>(&message);
      if (run == nullptr) continue;
      EXPECT_EQ(run->request, 77U);
      runs.push_back(run->run.strokes.size());
    }
  }
  EXPECT_EQ(runs, (std::vector<std::size_t>{2, 1})) << "a run has no holes";
}

TEST(HistoryOfNodesThatAreLeft, HasWhatTheyKnow) {
  CoreSettings settings = two_nodes();
  settings.nodes = {"me", "ws1", "ws2"};  // ws2 was lost for good
  settings.replicas = 0;
  IndexedCore core(settings, {{kDrawing, kA, 1, 1, 1, false}});
  start(core);
  MonotonicMs ms = 1100;
  const auto turn = [&](std::vector<Event> events) {
    Effects effects;
    const Now now{ms += 10, 1'000'000};
    for (Event& event : events)
      core.step(std::move(event), now, effects);
    core.end_turn(now, effects);
    return effects;
  };
  turn({answer_of("ws1")});
  const Effects asked = turn({HistoryRequest{conn_as(ConnKind::http, 0), kDrawing, {}, false, true}});
  EXPECT_FALSE(first<Read>(asked)) << "ws1 may know of removals";
  const auto frame = first<SendFrame>(asked);
  ASSERT_TRUE(frame);
  const auto* const pull = std::get_if<Pull>(&frame->frame.messages.back());
  ASSERT_NE(pull, nullptr);
  const Effects answered = turn({frame_of("ws1", {StrokeRun{{stroke(kDrawing, kA, 2)}, false},
                                                  PullDone{pull->request, kDrawing, Cursor(Cursor::Map{{kA, 2}})}})});
  EXPECT_FALSE(first<Read>(answered)) << "the stroke is not on the disk yet";
  const auto append = first<Append>(answered);
  ASSERT_TRUE(append);
  EXPECT_TRUE(first<Read>(turn({Committed{append->ticket}})));
}

TEST(RemovalMarks, HaveTheFormOfOriginsAndAreNone) {
  RangeSet removes({{kA, {{1, 4}}}});
  core::add_marked(removes, core::kExpunged);
  EXPECT_EQ(removes, RangeSet({{kA, {{1, 4}}}, {"aaaaaaaa~expunged", {{1, 4}}}}));
  for (const char* mark : {"aaaaaaaa~expunged", "aaaaaaaa~outdated", "aaaaaaaa-9007199254740991~replaced"})
    EXPECT_TRUE(valid_origin(mark)) << mark;
  // The epochs of nodes never have these letters.
  for (std::uint64_t bits = 0; bits < 32; ++bits)
    EXPECT_EQ(epoch_from_bits(bits).find_first_of("ilou"), std::string::npos);
  RangeSet forgotten;
  EXPECT_TRUE(core::add_forgotten(removes, forgotten));
  EXPECT_TRUE(core::is_forgotten(forgotten, kA, 4));
  EXPECT_FALSE(core::is_forgotten(forgotten, kA, 5));
  EXPECT_FALSE(core::is_forgotten(forgotten, kB, 4));
  EXPECT_FALSE(core::add_forgotten(RangeSet({{kA, {{1, 1}}}, {"aaaaaaaa-1~replaced", {{1, 1}}}}), forgotten));
}

}  // namespace
}  // namespace inkmesh::history_pages_test
