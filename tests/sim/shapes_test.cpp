// A replacement is a version of the shape that it replaces, and a permanent removal ends all versions of a shape.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>

#include "model/removal_marks.h"
#include "model/shapes.h"
#include "scene.h"
#include "support/painting.h"

namespace inkmesh::sim::shapes_test {
namespace {

const Channel kDrawing = "drawing";

RangeSet number_of(const SendAck& ack) {
  return RangeSet({{ack.origin, {{ack.seq, ack.seq}}}});
}

/// What happens between two steps of a test.
enum class Pause { none, compaction, eviction, restart };
constexpr Pause kPauses[] = {Pause::none, Pause::compaction, Pause::eviction, Pause::restart};

/// Ann has drawn a card at ws1. Bob is at ws2, and the owner at ws3.
class Card : public Scene {
 public:
  explicit Card(Pause pause = Pause::none, unsigned replicas = 3) : Scene(options(pause, replicas)), pause_(pause) {
    key = core::implicit_shape("ann", ann.publish(kDrawing));
    first = ack_of(ann);
  }

  SendAck ack_of(const SimClient& client) {
    EXPECT_TRUE(acknowledged(client, 10_s));
    world.run_for(200_ms);
    return client.acks().empty() ? SendAck() : client.acks().back();
  }
  /// As an Editor does it. Without `replaced`: the undo of an erasure.
  void send_move(SimClient& client, RangeSet replaced = {}) const {
    replaced.add(key, {1, 1});
    client.remove(kDrawing, std::move(replaced), 8);
  }
  SendAck move(SimClient& client, RangeSet replaced = {}) {
    send_move(client, std::move(replaced));
    return ack_of(client);
  }
  SendAck replace(SimClient& client, RangeSet replaced) {
    client.replace(kDrawing, std::move(replaced));
    return ack_of(client);
  }
  void erase(RangeSet strokes) {
    owner.remove(kDrawing, std::move(strokes));
    ack_of(owner);
  }
  void expunge(RangeSet strokes) {
    core::add_marked(strokes, core::kExpunged);
    erase(std::move(strokes));
  }

  void pause() {
    if (pause_ != Pause::none) world.run_for(pause_ == Pause::eviction ? 150_s : 5_s);
    for (NodeIndex node = 0; pause_ == Pause::restart && node < world.size(); ++node) {
      world.node(node).crash(false);
      world.run_for(500_ms);
      world.node(node).start();
      world.run_for(5_s);
    }
  }

  Strokes history(NodeIndex node, bool removed) {
    const auto page = std::make_shared<std::optional<HistoryPage>>();
    world.node(node).server().ask_history(
        kDrawing, {}, [page](const HistoryPage& answer) { *page = answer; }, removed);
    EXPECT_TRUE(world.run_until_true([&] { return page->has_value(); }, 3_s) && (*page)->complete) << node;
    return page->value_or(HistoryPage()).strokes;
  }
  /// `readable`: the strokes with data, also in the history.
  void expect(std::size_t shown, std::ptrdiff_t readable) {
    const auto has_data = [](const StrokePtr& stroke) { return !stroke->data.empty(); };
    for (NodeIndex node = 0; node < world.size(); ++node) {
      EXPECT_EQ(painting::drawing(history(node, false)).size(), shown) << node;
      const Strokes all = history(node, true);
      EXPECT_EQ(std::count_if(all.begin(), all.end(), has_data), readable) << node;
    }
    EXPECT_TRUE(holds());
  }

  SimClient& ann = world.client("ann", 0);
  SimClient& bob = world.client("bob", 1);
  SimClient& owner = world.client("owner", 2);
  std::string key;
  SendAck first;

 private:
  static Options options(Pause pause, unsigned replicas) {
    Options made = calm(3, replicas, std::min(replicas, 2U));
    made.compact_after_ms = pause == Pause::none ? 3'600'000 : 1000;
    return made;
  }

  const Pause pause_;
};

// ---- replacements ---------------------------------------------------------------------------------------------------

TEST(Replacements, JoinTheShapeWhetherItsStrokeIsPresentRemovedOrInTheHistory) {
  for (const Pause pause : kPauses) {
    SCOPED_TRACE(static_cast<int>(pause));
    Card card(pause);
    card.pause();
    const SendAck second = card.replace(card.bob, number_of(card.first));
    card.move(card.ann, number_of(card.first));
    card.expect(1, 3);
    card.pause();
    card.replace(card.owner, number_of(card.first));
    card.replace(card.owner, number_of(second));
    card.expect(1, 5);
  }
}

TEST(Replacements, TakeTheKeyFromTheNextVersionIfTheirStrokeIsGone) {
  Card card(Pause::compaction);
  card.move(card.ann, number_of(card.first));
  card.expunge(number_of(card.first));
  card.pause();
  EXPECT_FALSE(card.replace(card.bob, number_of(card.first)).removed);
  card.expect(1, 2);
}

TEST(Replacements, WaitForTheirStrokeAtANodeWithoutTheDrawing) {
  Card card(Pause::none, 1);
  const NodeIndex home = card.world.homes(kDrawing).front();
  card.replace(card.world.client("back_end", home == 1 ? 2 : 1), number_of(card.first));
  card.move(card.ann, number_of(card.first));
  card.expect(1, 3);
}

TEST(Replacements, OfSeveralVersionsJoinTheirShapeAndOfSeveralShapesDoNot) {
  Card card;
  RangeSet versions = number_of(card.move(card.ann, number_of(card.first)));
  versions.add(number_of(card.move(card.bob, number_of(card.first))));
  RangeSet shapes = number_of(card.replace(card.owner, versions));
  card.move(card.ann, versions);
  card.expect(1, 5);
  card.ann.publish(kDrawing);
  shapes.add(number_of(card.ack_of(card.ann)));
  card.replace(card.owner, shapes);
  card.expect(2, 7);
}

TEST(Replacements, AreRecognizedWhenTheyAreRepeated) {
  Card card;
  const Op op = card.bob.replace(kDrawing, number_of(card.first));
  const SendAck ack = card.ack_of(card.bob);
  card.bob.publish_again(kDrawing, op);
  card.world.run_for(1_s);
  EXPECT_TRUE(card.bob.errors().empty());
  EXPECT_TRUE(card.bob.acks().back().duplicate);
  EXPECT_EQ(card.bob.acks().back().seq, ack.seq);
}

TEST(Replacements, StayShapesOfTheirOwnUnlessTheyAskForTheKey) {
  Card card;
  for (SimClient* const client : {&card.ann, &card.bob}) {
    client->remove(kDrawing, number_of(card.first), 8);
    card.ack_of(*client);
  }
  card.expect(2, 3);
}

// ---- permanent removals ---------------------------------------------------------------------------------------------

TEST(FinishedShapes, TakeNoLaterVersions) {
  for (const Pause pause : kPauses) {
    for (const bool was_moved : {false, true}) {
      for (const bool was_erased : {false, true}) {
        SCOPED_TRACE(std::to_string(static_cast<int>(pause)) + (was_moved ? " moved" : "") +
                     (was_erased ? " erased" : ""));
        Card card(pause);
        const SendAck last = was_moved ? card.move(card.bob, number_of(card.first)) : card.first;
        if (was_erased) card.erase(number_of(last));
        card.pause();
        card.expunge(number_of(last));
        card.pause();
        EXPECT_TRUE(card.move(card.ann, number_of(card.first)).removed);
        EXPECT_TRUE(card.move(card.bob).removed);
        EXPECT_TRUE(card.replace(card.owner, number_of(card.first)).removed);
        card.expect(0, 0);
      }
    }
  }
}

TEST(FinishedShapes, LoseTheirHiddenVersions) {
  Card card;
  card.move(card.ann, number_of(card.first));
  card.expunge(number_of(card.move(card.bob, number_of(card.first))));
  card.expect(0, 0);
}

TEST(FinishedShapes, LoseAVersionThatACutOffNodeHasAccepted) {
  for (const Pause pause : {Pause::none, Pause::compaction, Pause::eviction}) {
    SCOPED_TRACE(static_cast<int>(pause));
    Card card(pause);
    card.ann.set_stay(true);
    card.world.network().isolate(0);
    card.world.run_for(3_s);
    card.send_move(card.ann, number_of(card.first));
    card.expunge(number_of(card.first));
    card.pause();
    card.bob.subscribe(kDrawing);
    ASSERT_TRUE(card.live(card.bob, kDrawing));
    card.world.network().heal_all();
    card.world.run_for(10_s);
    for (const StrokePtr& stroke : card.bob.subscription(kDrawing).strokes)
      EXPECT_TRUE(stroke->data.empty());
    card.expect(0, 0);
  }
}

TEST(FinishedShapes, MayBeTooManyForOneStroke) {
  Card card;
  RangeSet all = number_of(card.first);
  for (int i = 0; i < 450; ++i)
    card.ann.remove(kDrawing, RangeSet({{"card" + std::to_string(i) + "~replaced", {{1, 1}}}}), 8);
  all.add(card.first.origin, {1, card.ack_of(card.ann).seq});
  card.expunge(all);
  for (const char* const key : {"card0~replaced", "card99~replaced", "card300~replaced"}) {
    card.key = key;
    EXPECT_TRUE(card.move(card.bob).removed) << key;
  }
  card.expect(0, 0);
}

TEST(ContinuingShapes, LoseOnlyTheOldOrHiddenVersionsThatAreListed) {
  for (const Pause pause : kPauses) {
    SCOPED_TRACE(static_cast<int>(pause));
    Card card(pause);
    RangeSet old = number_of(card.first);
    old.add(number_of(card.move(card.ann, number_of(card.first))));
    const SendAck shown = card.move(card.bob, number_of(card.first));
    card.pause();
    card.expunge(old);
    card.expect(1, 1);
    EXPECT_FALSE(card.move(card.ann, number_of(shown)).removed);
    card.expect(1, 2);
  }
}

TEST(ContinuingShapes, CanReturnIfTheirLastVersionIsInTheHistory) {
  Card card;
  card.erase(number_of(card.move(card.bob, number_of(card.first))));
  card.expunge(number_of(card.first));
  EXPECT_FALSE(card.move(card.bob).removed);
  card.expect(1, 2);
}

TEST(ContinuingShapes, MayExpungeTheirPredecessor) {
  Card card;
  RangeSet predecessor = number_of(card.first);
  core::add_marked(predecessor, core::kExpunged);
  const SendAck second = card.move(card.owner, predecessor);
  EXPECT_FALSE(card.move(card.bob, number_of(second)).removed);
  card.expect(1, 2);
}

TEST(ContinuingShapes, OutliveARemovalThatSaysSo) {
  Card card;
  RangeSet junk = number_of(card.move(card.bob));
  core::add_marked(junk, core::kExpunged);
  junk.add(RangeKey::shapes_continue(), {1, 1});
  card.erase(junk);
  card.expect(1, 1);
}

TEST(ContinuingShapes, AreNotJudgedByANodeWithAnOutdatedCopy) {
  Card card(Pause::none, 1);
  const NodeIndex home = card.world.homes(kDrawing).front();
  const NodeIndex other = card.non_home(kDrawing);
  card.history(other, false);
  card.move(card.world.client("mover", home), number_of(card.first));
  RangeSet old = number_of(card.first);
  core::add_marked(old, core::kExpunged);
  SimClient& cleaner = card.world.client("cleaner", other);
  cleaner.remove(kDrawing, old);
  card.ack_of(cleaner);
  card.expect(1, 1);
}

}  // namespace
}  // namespace inkmesh::sim::shapes_test
