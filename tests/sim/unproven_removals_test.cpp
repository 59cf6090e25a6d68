// Removals that list strokes which their node does not have: a guest guesses numbers, or a client has seen the strokes elsewhere.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "model/removal_marks.h"
#include "model/unproven_removals.h"
#include "scene.h"

namespace inkmesh::sim::unproven_removals_test {
namespace {

const Channel kDrawing = "drawing";
using Ops = std::vector<Op>;

/// The teacher draws at ws1, and stays there.
class Lesson : public Scene {
 public:
  explicit Lesson(const Options& options = calm(3, 2, 2)) : Scene(options) {
    teacher.set_stay(true);
  }

  RangeSet of_teacher(NumberRange range, bool permanently = false) const {
    RangeSet removes({{origin, {range}}});
    if (permanently) core::add_marked(removes, core::kExpunged);
    return removes;
  }
  void draw(int strokes, SimUs then_wait = 100_ms) {
    while (strokes-- > 0)
      teacher.publish(kDrawing);
    world.run_for(then_wait);
  }
  /// Returns how long the acknowledgement took.
  SimUs erase(NodeIndex node, const RangeSet& removes) {
    SimClient& client = world.client("eraser" + std::to_string(world.clients().size()), node);
    world.run_for(10_ms);
    const SimUs began = world.now();
    client.remove(kDrawing, removes);
    EXPECT_TRUE(acknowledged(client, 1_s));
    EXPECT_TRUE(client.errors().empty());
    return world.now() - began;
  }
  void cut_off_teacher() {
    world.network().isolate(0);
    world.run_for(3_s);
  }

  /// The teacher's ops in a complete history. `removed`: with the erased ones.
  Ops history(NodeIndex node, bool removed = false) {
    const auto page = std::make_shared<std::optional<HistoryPage>>();
    world.node(node).server().ask_history(
        kDrawing, {}, [page](const HistoryPage& answer) { *page = answer; }, removed);
    EXPECT_TRUE(world.run_until_true([&] { return page->has_value(); }, 3_s) && (*page)->complete) << node;
    const Strokes strokes = page->value_or(HistoryPage()).strokes;
    RangeSet named;
    for (const StrokePtr& stroke : strokes) {
      if (stroke->removes != nullptr && !removed) named.add(*stroke->removes);
    }
    Ops ops;
    for (const StrokePtr& stroke : strokes) {
      if (!stroke->data.empty() && !named.has(stroke->origin, stroke->seq)) ops.push_back(stroke->op);
    }
    std::sort(ops.begin(), ops.end());
    return ops;
  }
  void expect_everywhere(const Ops& shown, const Ops& with_erased) {
    world.network().heal_all();
    world.run_for(3_s);
    for (NodeIndex node = 0; node < world.size(); ++node) {
      EXPECT_EQ(history(node), shown) << node;
      EXPECT_EQ(history(node, true), with_erased) << node;
    }
    EXPECT_TRUE(holds());
  }
  bool has_unproven() const {
    return core::latest_unproven(world.checker().channels().at(kDrawing).removed) != 0;
  }

  SimClient& teacher = world.client("teacher", 0);
  const Origin origin = world.node(0).origin();
};

TEST(UnprovenRemovals, NumbersThatNobodyHasUsedAreLeftOut) {
  for (const Seq last : {Seq{2}, Seq{1001}, kNumberMax}) {
    Lesson lesson(calm(2, 2, 2));
    lesson.draw(1);
    lesson.erase(1, lesson.of_teacher({2, last}, true));
    lesson.draw(3);
    lesson.expect_everywhere({1, 2, 3, 4}, {1, 2, 3, 4});
    EXPECT_FALSE(lesson.has_unproven());
  }
}

TEST(UnprovenRemovals, NeitherAMarkAloneNorAFalseNodeNorAnOwnTimeReachesLaterStrokes) {
  Lesson lesson;
  const Epoch epoch(epoch_of(lesson.origin));
  for (const std::string& name : {epoch + "~expunged", epoch + "~outdated", "ws3~" + epoch, "nobody~" + epoch,
                                  std::string(RangeKey::unproven(epoch, core::Mark::none, kNumberMax))})
    lesson.erase(1, RangeSet({{name, {{1, 1000}}}}));
  lesson.draw(2);
  lesson.expect_everywhere({1, 2}, {1, 2});
}

TEST(UnprovenRemovals, ABurstOfGuessesDoesNotWaitForTheStrokes) {
  Lesson lesson;
  SimClient& guest = lesson.world.client("guest", 1);
  lesson.world.run_for(10_ms);
  for (Seq seq = 1; seq <= 16; ++seq)
    guest.remove(kDrawing, lesson.of_teacher({seq, seq}));
  lesson.world.run_for(10_ms);
  lesson.draw(3);
  lesson.expect_everywhere({1, 2, 3}, {1, 2, 3});
}

/// A client whose errors are no broken promise.
struct Guesser : ServerUser {
  const ClientName& name() const override {
    return kLiar;
  }
  SimUs us_per_kib() const override {
    return 0;
  }
  void receive(std::uint64_t /*session*/, const Effect& effect) override {
    if (const auto* const refused = std::get_if<SendError>(&effect)) error = refused->code;
  }
  void lost(std::uint64_t /*session*/) override {}

  /// Sends a removal to the teacher's node.
  void remove(Lesson& lesson, RangeSet::Entries removes) {
    if (conn == 0) conn = lesson.world.node(0).server().open(*this, 0);
    Publish publish;
    publish.conn = conn;
    publish.id = publish.op = ++op;
    publish.channel = kDrawing;
    publish.client = name();
    publish.removes = std::make_shared<const RangeSet>(std::move(removes));
    lesson.world.checker().published(kDrawing, name(), op, {publish.data, publish.removes});
    lesson.world.node(0).feed(std::move(publish));
  }

  std::optional<ErrorCode> error;
  ConnId conn = 0;
  Op op = 0;
};

TEST(UnprovenRemovals, AGuessThatWaitsAtTheTeachersNodeMissesWhatIsDrawnMeanwhile) {
  Guesser guest;
  Lesson lesson;
  lesson.draw(1);
  lesson.world.network().isolate(1);
  guest.remove(lesson, {{lesson.origin, {{2, 2}}}, {lesson.world.node(1).origin(), {{1, 1}}}});
  lesson.world.run_for(10_ms);
  lesson.draw(1, 1_s);
  EXPECT_EQ(guest.error, ErrorCode::bad_message);
  lesson.expect_everywhere({1, 2}, {1, 2});
}

TEST(UnprovenRemovals, OneThatWaitsBehindItsClientsStrokesTakesThem) {
  for (const SimUs hang : {SimUs{0}, 1500_ms}) {
    Options options = calm(3, 3, 2);
    options.limits.rest_ms = 1000;
    Lesson lesson(options);
    lesson.draw(1, 60_s);
    lesson.world.node(0).disk().hang(true);
    lesson.draw(3, 0);
    lesson.teacher.remove(kDrawing, lesson.of_teacher({3, 4}));
    lesson.world.run_for(10_ms + hang);
    lesson.world.node(0).disk().resume();
    lesson.expect_everywhere({1, 2}, {1, 2, 3, 4});
    EXPECT_TRUE(lesson.teacher.errors().empty());
  }
}

TEST(UnprovenRemovals, AGuessBehindItsClientsPublishMissesAStrokeThatTookThatNumber) {
  Guesser guest;
  Lesson lesson;
  lesson.draw(1);
  lesson.world.network().isolate(1);
  guest.remove(lesson, {{lesson.world.node(1).origin(), {{1, 1}}}});
  guest.remove(lesson, {{lesson.origin, {{2, 2}}}});
  lesson.world.run_for(10_ms);
  lesson.draw(1, 1_s);
  EXPECT_EQ(guest.error, ErrorCode::bad_message);
  lesson.expect_everywhere({1, 2}, {1, 2});
}

TEST(UnprovenRemovals, OneThatWaitsForAHangingDiskTakesOnlyTheEarlierStrokes) {
  for (const bool permanently : {false, true}) {
    Options options = calm(3, 3, 2);
    options.limits.rest_ms = 1000;
    Lesson lesson(options);
    lesson.draw(1, 60_s);
    SimClient& guest = lesson.world.client("guest", 1);
    guest.set_stay(true);
    lesson.world.run_for(10_ms);
    lesson.world.node(1).disk().hang(true);
    lesson.draw(1, 10_ms);
    guest.remove(kDrawing, lesson.of_teacher({2, 4}, permanently));
    lesson.world.run_for(1500_ms);
    lesson.draw(2);
    lesson.world.node(1).disk().resume();
    lesson.expect_everywhere({1, 3, 4}, permanently ? Ops{1, 3, 4} : Ops{1, 2, 3, 4});
    EXPECT_TRUE(lesson.has_unproven());
  }
}

TEST(UnprovenRemovals, ANodeWithoutTheDrawingAsksAndStoresTheRemovalAsItIs) {
  Lesson lesson(calm(5, 2, 2));
  lesson.draw(3);
  const std::vector<NodeIndex> homes = lesson.world.homes(kDrawing);
  NodeIndex stranger = 1;
  while (std::count(homes.begin(), homes.end(), stranger) != 0)
    ++stranger;
  EXPECT_LT(lesson.erase(stranger, lesson.of_teacher({2, 2})), 10_ms) << "no timer";
  EXPECT_EQ(lesson.world.checker().channels().at(kDrawing).removed, lesson.of_teacher({2, 2}));
  lesson.expect_everywhere({1, 3}, {1, 2, 3});
}

TEST(UnprovenRemovals, LaterStrokesOfTheClientWaitBehindItsRemoval) {
  Lesson lesson;
  lesson.draw(1);
  lesson.world.network().isolate(0);
  SimClient& pupil = lesson.world.client("pupil", 1);
  lesson.world.run_for(10_ms);
  pupil.remove(kDrawing, lesson.of_teacher({1, 2}), 8);
  pupil.publish(kDrawing);
  ASSERT_TRUE(lesson.acknowledged(pupil, 1_s));
  const Strokes& strokes = lesson.world.checker().channels().at(kDrawing).removals;
  ASSERT_EQ(strokes.size(), 1U);
  EXPECT_EQ(strokes.front()->seq, 1U);
}

TEST(UnprovenRemovals, InAPartitionTheyReachEarlierStrokesButNoLaterOnes) {
  for (const bool permanently : {false, true}) {
    for (const MonotonicMs compact_after_ms : {100, 3'600'000}) {
      Options options = calm(3, 3, 2);
      options.compact_after_ms = compact_after_ms;
      Lesson lesson(options);
      lesson.draw(1);
      lesson.cut_off_teacher();
      lesson.draw(2);
      lesson.erase(1, lesson.of_teacher({2, 1000}, permanently));
      lesson.draw(2, 1_s);
      EXPECT_TRUE(lesson.has_unproven());
      lesson.expect_everywhere({1, 4, 5}, permanently ? Ops{1, 4, 5} : Ops{1, 2, 3, 4, 5});
    }
  }
}

TEST(UnprovenRemovals, AReaderWhoseNodeHasTheRemovalNeverGetsTheStroke) {
  Lesson lesson(calm(3, 3, 2));
  lesson.cut_off_teacher();
  SimClient& reader = lesson.world.client("reader", 2);
  reader.subscribe(kDrawing);
  lesson.draw(1);
  lesson.erase(1, lesson.of_teacher({1, 1}, true));
  lesson.expect_everywhere({}, {});
  const Strokes& received = reader.subscription(kDrawing).strokes;
  EXPECT_GE(reader.subscription(kDrawing).seen.at(lesson.origin), 1U);
  EXPECT_TRUE(std::all_of(received.begin(), received.end(), [](const StrokePtr& one) { return one->data.empty(); }));
}

TEST(UnprovenRemovals, TheOriginsClockDecides) {
  for (const std::int64_t offset_ms : {-30'000, 30'000}) {
    Lesson lesson;
    lesson.world.node(0).set_clock_offset(offset_ms);
    lesson.world.run_for(1_s);
    lesson.cut_off_teacher();
    lesson.draw(1);
    lesson.erase(1, lesson.of_teacher({1, 1000}));
    lesson.draw(1);
    lesson.expect_everywhere({2}, {1, 2});
  }
}

/// The two limits in docs/guarantees/erasing.md that outlast a wrong clock, and their remedy.
TEST(UnprovenRemovals, AfterAWrongClockTheStrokeCanReappearAndIsErasedAgain) {
  for (const bool was_ahead : {false, true}) {
    Lesson lesson;
    lesson.world.node(0).set_clock_offset(was_ahead ? 30'000 : -30'000);
    lesson.draw(1, 2_s);
    if (!was_ahead) lesson.cut_off_teacher();
    lesson.world.node(0).set_clock_offset(0);
    lesson.world.run_for(2_s);
    lesson.cut_off_teacher();
    lesson.draw(1, 1_s);
    lesson.erase(1, lesson.of_teacher({2, 2}));
    lesson.expect_everywhere({1, 2}, {1, 2});
    lesson.erase(1, lesson.of_teacher({2, 2}));
    lesson.expect_everywhere({1}, {1, 2});
  }
}

TEST(UnprovenRemovals, TheyWaitThroughEvictionAndRestarts) {
  for (const bool restarts : {false, true}) {
    Options options = calm(3, 3, 2);
    options.limits.rest_ms = 0;
    Lesson lesson(options);
    lesson.cut_off_teacher();
    lesson.draw(2);
    lesson.erase(1, lesson.of_teacher({1, 1}));
    lesson.teacher.stop();
    lesson.world.node(0).crash(false);
    lesson.world.run_for(restarts ? 0 : 30_s);
    for (const NodeIndex node : {1U, 2U}) {
      if (restarts) lesson.world.node(node).crash(false);
    }
    lesson.world.start();
    lesson.world.run_for(3_s);
    lesson.expect_everywhere({2}, {1, 2});
  }
}

TEST(UnprovenRemovals, ARetryIsRecognizedAtAnyNode) {
  Lesson lesson(calm(3, 3, 2));
  lesson.cut_off_teacher();
  lesson.draw(1);
  SimClient& pupil = lesson.world.client("pupil", 1);
  const Op op = pupil.remove(kDrawing, lesson.of_teacher({1, 1}), 8);
  ASSERT_TRUE(lesson.acknowledged(pupil, 1_s));
  pupil.reconnect(2);
  lesson.world.run_for(100_ms);
  pupil.publish_again(kDrawing, op);
  lesson.world.run_for(1_s);
  ASSERT_EQ(pupil.acks().size(), 2U);
  EXPECT_TRUE(pupil.acks().back().duplicate);
  EXPECT_TRUE(pupil.errors().empty());
}

TEST(UnprovenRemovals, StrokesOfAProcessThatHasEndedNeedNoProof) {
  Lesson lesson;
  lesson.draw(1);
  lesson.world.node(0).crash(false);
  lesson.world.start();
  lesson.world.run_for(3_s);
  for (const RangeSet& removes : {lesson.of_teacher({1, 5000}), RangeSet({{"ws3~aaaaaaaa", {{1, 5000}}}})}) {
    EXPECT_LT(lesson.erase(1, removes), 10_ms) << "no timer";
    EXPECT_EQ(*lesson.world.checker().channels().at(kDrawing).removals.back()->removes, removes);
  }
}

// The store keeps all marks, so only the drawing's size bounds them.
TEST(UnprovenRemovals, OnlyRealStrokesAreMarkedAsPermanentlyRemoved) {
  Lesson lesson;
  lesson.draw(1);
  lesson.world.node(0).crash(false);
  lesson.world.start();
  lesson.world.run_for(3_s);
  RangeSet removes = lesson.of_teacher({1, 5000}, true);
  for (const char* name : {"aaaaaaaa~expunged", "no-epoch~expunged", "a~outdated"})
    removes.add(name, {1, 1});
  lesson.erase(1, removes);
  RangeSet forgotten;
  core::add_forgotten(lesson.world.checker().channels().at(kDrawing).removed, forgotten);
  EXPECT_EQ(forgotten, RangeSet({{RangeKey::permanent(lesson.origin, core::kExpunged), {{1, 1}}}}));
}

}  // namespace
}  // namespace inkmesh::sim::unproven_removals_test
