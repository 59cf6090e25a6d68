// When a node gives up a damaged stroke, and when it does not. tests/sim/repair_test.cpp has the same with whole clusters.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "model/deleted_channels.h"
#include "model/gaps.h"

namespace inkmesh::damaged_records_test {
namespace {

const Channel kDrawing = "drawing";
const Origin kOrigin = "ws9~cccccccc";
constexpr Seq kHead = 20;
constexpr Seq kDamaged = 7;

StrokePtr stroke(Seq seq) {
  return std::make_shared<const Stroke>(Stroke{kDrawing, kOrigin, seq, 1000 + seq, "ann", seq, "{}"});
}

/// The node "me" with the peers ws1 and ws2. A record of its store is damaged.
class DamagedRecords : public testing::Test {
 protected:
  DamagedRecords() {
    start({});
    run(1500);
    turn({DamageFound{kDrawing, {{kOrigin, kDamaged}}}});
  }
  void start(std::map<std::string, std::string> meta) {
    CoreSettings settings = two_nodes();
    settings.nodes = {"me", "ws1", "ws2"};
    settings.meta = std::move(meta);
    core_ =
        std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{{kDrawing, kOrigin, kHead, 7, 1000 + kHead}});
  }

  /// The store finds the same record damaged each time.
  Effects turn(std::vector<Event> events) {
    Effects effects;
    const Now now{ms_, ms_ * 1000};
    for (Event& event : events)
      core_->step(std::move(event), now, effects);
    core_->end_turn(now, effects);
    for (const MetaEntry& note : all<MetaEntry>(effects))
      meta_[note.name] = note.value;
    for (const Read& read : all<Read>(effects)) {
      if (read.channel != kDrawing) continue;
      ++reads_;
      Strokes strokes;
      for (Seq seq = read.after.at(kOrigin) + 1; seq <= kHead && strokes.size() < read.limit_strokes; ++seq) {
        if (seq == kDamaged && damaged_) break;
        strokes.push_back(stroke(seq));
      }
      const bool met = strokes.size() < read.limit_strokes;
      answers_.emplace_back(
          ReadDone{read.ticket, strokes, false,
                   met ? std::vector<ReadDone::Damaged>{{kOrigin, kDamaged}} : std::vector<ReadDone::Damaged>{}});
    }
    for (const Repair& repair : all<Repair>(effects)) {
      repairs_.push_back(repair.strokes.front());
      answers_.emplace_back(Committed{repair.ticket});
      damaged_ = false;
    }
    for (const SendFrame& sent : all<SendFrame>(effects)) {
      for (const LinkMessage& message : sent.frame.messages) {
        if (const auto* fetch = std::get_if<Fetch>(&message)) {
          EXPECT_EQ(fetch->first, kDamaged);
          asked_.push_back(sent.peer);
        }
      }
    }
    return effects;
  }
  /// Peers that are up send heartbeats. `says`: what they send five times a second.
  void run(MonotonicMs duration_ms, const std::map<NodeId, LinkMessage>& says = {}) {
    for (const MonotonicMs end = ms_ + duration_ms; ms_ < end;) {
      ms_ += 50;
      std::vector<Event> events = std::exchange(answers_, {});
      for (const NodeId& peer : up_) {
        Heartbeat beat;
        beat.wall_us = ms_ * 1000;
        events.emplace_back(GossipReceived{GossipMessage{peer, "aaaaaaaa", beat}});
        events.emplace_back(answer_of(peer, core_->hello().list_hash));
        const auto sends = says.find(peer);
        if (sends != says.end() && ms_ % 200 == 0) events.emplace_back(frame_of(peer, {sends->second}));
      }
      events.emplace_back(Tick{});
      turn(std::move(events));
    }
  }

  static LinkMessage heads(Seq seq) {
    PullDone done;
    done.channel = kDrawing;
    done.heads.set(kOrigin, seq);
    return done;
  }
  static LinkMessage wants() {
    return Fetch{kDrawing, kOrigin, kDamaged, kDamaged};
  }

  std::unique_ptr<IndexedCore> core_;
  MonotonicMs ms_ = 1000;
  std::vector<NodeId> up_{"ws1", "ws2"};
  std::vector<Event> answers_;
  std::map<std::string, std::string> meta_;
  std::vector<NodeId> asked_;
  Strokes repairs_;
  int reads_ = 0;
  bool damaged_ = true;
};

TEST_F(DamagedRecords, SilenceDoesNotMeanThatAPeerHasNoCopy) {
  run(20'000);
  EXPECT_TRUE(repairs_.empty());
  EXPECT_GT(std::count(asked_.begin(), asked_.end(), "ws1"), 10) << "a request can be lost";
  EXPECT_GT(std::count(asked_.begin(), asked_.end(), "ws2"), 10);
  run(20'000, {{"ws1", heads(kDamaged - 1)}});
  EXPECT_TRUE(repairs_.empty()) << "ws2 has not answered";
  const std::vector<DamagedChannel> damaged = core_->status().damaged_channels;
  ASSERT_EQ(damaged.size(), 1U);
  EXPECT_EQ(damaged[0].name, kDrawing);
  EXPECT_EQ(damaged[0].strokes, 1U);
  EXPECT_EQ(damaged[0].waits_for, std::vector<NodeId>{"ws2"});
}

TEST_F(DamagedRecords, AStrokeThatNobodyHasBecomesAGapWhichIsRemembered) {
  run(450, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  EXPECT_TRUE(repairs_.empty()) << "a copy may be on its way between nodes";
  run(600, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  ASSERT_EQ(repairs_.size(), 1U);
  EXPECT_TRUE(core::is_lost(*repairs_[0]));
  EXPECT_EQ(repairs_[0]->seq, kDamaged);
  EXPECT_EQ(repairs_[0]->ts, 1000 + kDamaged - 1) << "times rise with numbers";
  for (int processes = 0; processes < 2; ++processes) {
    const CoreStatus status = core_->status();
    EXPECT_TRUE(status.damaged_channels.empty());
    EXPECT_EQ(status.repairs, 0U);
    ASSERT_EQ(status.lost_strokes.size(), 1U);
    EXPECT_EQ(status.lost_strokes[0].channel, kDrawing);
    EXPECT_EQ(status.lost_strokes[0].strokes, 1U);
    EXPECT_GT(status.lost_strokes[0].since_us, 0U);
    start(meta_);
  }
  // A peer that comes back with a backup has it.
  run(5000);
  turn({frame_of("ws2", {StrokeRun{{stroke(kDamaged)}, true}})});
  run(100);
  ASSERT_EQ(repairs_.size(), 2U);
  EXPECT_EQ(repairs_[1]->data, "{}");
  EXPECT_TRUE(core_->status().lost_strokes.empty());
  start(meta_);
  EXPECT_TRUE(core_->status().lost_strokes.empty());
}

TEST_F(DamagedRecords, ALossEndsWhenTheStrokeIsRemoved) {
  run(450, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  run(600, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  ASSERT_EQ(core_->status().lost_strokes.size(), 1U);
  const auto remove = [&](Seq number, NumberRange seqs) {
    Stroke removal{kDrawing, "ws1~aaaaaaaa", number, ms_ * 1000, "bob", number, ""};
    removal.removes = std::make_shared<const RangeSet>(RangeSet({{kOrigin, {seqs}}}));
    const auto append = first<Append>(
        turn({frame_of("ws1", {StrokeRun{{std::make_shared<const Stroke>(std::move(removal))}, false}})}));
    ASSERT_TRUE(append);
    turn({Committed{append->ticket}});
  };
  remove(1, {1, kDamaged - 1});
  EXPECT_EQ(core_->status().lost_strokes.size(), 1U) << "other strokes were removed";
  remove(2, {1, kHead});
  EXPECT_TRUE(core_->status().lost_strokes.empty());
  start(meta_);
  EXPECT_TRUE(core_->status().lost_strokes.empty());
}

TEST_F(DamagedRecords, ALossIsReportedFor30DaysAndPeersAreAskedForLonger) {
  constexpr MonotonicMs day_ms = 86'400'000;
  run(450, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  run(600, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  ms_ += 30 * day_ms - 10'000;
  run(5000);
  EXPECT_EQ(core_->status().lost_strokes.size(), 1U);
  run(10'000);
  EXPECT_TRUE(core_->status().lost_strokes.empty());
  asked_.clear();
  run(700'000);
  EXPECT_FALSE(asked_.empty());
}

TEST_F(DamagedRecords, ACopyIsTakenFromWhoeverHasIt) {
  run(2000, {{"ws1", heads(kDamaged - 1)}});
  turn({frame_of("ws2", {StrokeRun{{stroke(kDamaged)}, true}})});
  run(5000, {{"ws1", heads(kDamaged - 1)}});
  ASSERT_EQ(repairs_.size(), 1U);
  EXPECT_EQ(repairs_[0]->data, "{}");
  EXPECT_EQ(core_->status().repairs, 1U);
  EXPECT_EQ(core_->status().damaged_records, 0U);
}

TEST_F(DamagedRecords, AStrokeThatReachesAPeerMeanwhileIsNotLost) {
  run(450, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  turn({frame_of("ws1", {heads_of(kDrawing, kOrigin, kHead)})});
  run(3000, {{"ws2", wants()}});
  EXPECT_TRUE(repairs_.empty());
}

TEST_F(DamagedRecords, ANodeThatIsDownIsWaitedFor) {
  up_ = {"ws1"};
  run(60'000, {{"ws1", heads(kDamaged - 1)}});
  EXPECT_TRUE(repairs_.empty());
  EXPECT_LT(asked_.size(), 50U) << "ws1 has reported that it has none";
  ASSERT_EQ(core_->status().damaged_channels.size(), 1U);
  EXPECT_EQ(core_->status().damaged_channels[0].waits_for, std::vector<NodeId>{"ws2"});
  asked_.clear();
  up_ = {"ws1", "ws2"};
  run(300);
  EXPECT_NE(std::find(asked_.begin(), asked_.end(), "ws2"), asked_.end());
}

TEST_F(DamagedRecords, ARecordThatIsReadableAgainStays) {
  damaged_ = false;
  run(6000, {{"ws1", heads(kDamaged - 1)}, {"ws2", wants()}});
  EXPECT_GT(reads_, 0);
  EXPECT_TRUE(repairs_.empty());
  EXPECT_EQ(core_->status().damaged_records, 0U);
  EXPECT_TRUE(core_->status().lost_strokes.empty());
}

TEST_F(DamagedRecords, APeerWithTheSameDamageIsToldSo) {
  run(1000);
  asked_.clear();
  const int reads = reads_;
  const Effects effects = turn({frame_of("ws2", {wants()})});
  const auto sent = all<SendFrame>(effects);
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent[0].peer, "ws2");
  const auto& lacks = std::get<LacksStroke>(sent[0].frame.messages.at(0));
  EXPECT_EQ(lacks.channel, "drawing");
  EXPECT_EQ(lacks.origin, "ws9~cccccccc");
  EXPECT_EQ(lacks.seq, 7U);
  EXPECT_TRUE(asked_.empty());
  EXPECT_EQ(reads_, reads);
}

TEST_F(DamagedRecords, PeersThatSayThatTheyHaveNoneAreBelieved) {
  const LinkMessage lacks = LacksStroke{"drawing", "ws9~cccccccc", 7};
  run(6000, {{"ws1", lacks}, {"ws2", lacks}});
  EXPECT_EQ(repairs_.size(), 1U);
}

TEST_F(DamagedRecords, ADeletedDrawingHasNoDamage) {
  StrokeRun run_of;
  run_of.strokes.push_back(std::make_shared<const Stroke>(Stroke{
      kDeletionsChannel, "ws1~aaaaaaaa", 1, 1, "ws1~aaaaaaaa", 1, core::DeletedChannels::deletion_of(kDrawing)}));
  const auto append = first<Append>(turn({frame_of("ws1", {run_of})}));
  ASSERT_TRUE(append);
  turn({Committed{append->ticket}});
  EXPECT_TRUE(core_->status().damaged_channels.empty());
  run(6000, {{"ws1", heads(0)}, {"ws2", heads(0)}});
  EXPECT_TRUE(repairs_.empty());
}

}  // namespace
}  // namespace inkmesh::damaged_records_test
