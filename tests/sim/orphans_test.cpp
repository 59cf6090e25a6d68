// A stroke is stored at a cut-off node, retried at another one, and removed there. OrphanWatch checks every answer as well.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/removal_marks.h"
#include "scene.h"

namespace inkmesh::sim::orphans_test {
namespace {

const Channel kDrawing = "drawing";

std::ptrdiff_t with_data(const Strokes& strokes) {
  return std::count_if(strokes.begin(), strokes.end(), [](const StrokePtr& stroke) { return !stroke->data.empty(); });
}

/// The strokes that a reader shows if it knows nothing of duplicates.
std::ptrdiff_t shown(const Strokes& strokes) {
  RangeSet removed;
  for (const StrokePtr& stroke : strokes) {
    if (stroke->removes != nullptr) removed.add(*stroke->removes);
  }
  return std::count_if(strokes.begin(), strokes.end(), [&](const StrokePtr& stroke) {
    return !stroke->data.empty() && !removed.has(stroke->origin, stroke->seq);
  });
}

/// ws1 is cut off and has the first copy. The second one is acknowledged at ws2.
class Retried : public Scene {
 public:
  explicit Retried(MonotonicMs compact_after_ms = 3'600'000) : Scene(options(compact_after_ms)) {
    world.network().isolate(0);
    world.run_for(3_s);
    author.publish(kDrawing);
    world.run_for(500_ms);
    author.reconnect(1);
    EXPECT_TRUE(acknowledged(author, 4_s));
  }

  void remove_second_copy(bool permanently, bool shape_continues = false) {
    RangeSet removes({{author.acks().front().origin, {{1, 1}}}});
    if (permanently) core::add_marked(removes, core::kExpunged);
    if (shape_continues) removes.add(RangeKey::shapes_continue(), {1, 1});
    author.remove(kDrawing, removes);
    EXPECT_TRUE(acknowledged(author, 4_s));
  }
  void heal(SimUs then_wait) {
    world.network().heal_all();
    world.run_for(then_wait);
  }
  /// What a new subscriber receives, now and later.
  const Strokes& reader(NodeIndex node) {
    SimClient& client = world.client("reader" + std::to_string(world.clients().size()), node);
    client.set_stay(true);
    client.subscribe(kDrawing);
    EXPECT_TRUE(live(client, kDrawing));
    return client.subscription(kDrawing).strokes;
  }
  Strokes complete_history(NodeIndex node, bool removed) {
    const auto page = std::make_shared<std::optional<HistoryPage>>();
    world.node(node).server().ask_history(
        kDrawing, {}, [page](const HistoryPage& answer) { *page = answer; }, removed);
    EXPECT_TRUE(world.run_until_true([&] { return page->has_value(); }, 3_s) && (*page)->complete) << node;
    return page->value_or(HistoryPage()).strokes;
  }
  void expect_removed(bool permanently) {
    const auto count = permanently ? with_data : shown;
    for (const NodeIndex node : {1U, 0U, 2U}) {
      EXPECT_EQ(count(complete_history(node, false)), 0) << node;
      EXPECT_EQ(with_data(complete_history(node, true)), permanently ? 0 : 1) << node;
      EXPECT_EQ(count(reader(node)), 0) << node;
    }
    EXPECT_TRUE(holds());
  }

  SimClient& author = world.client("author", 0);

 private:
  static Options options(MonotonicMs compact_after_ms) {
    Options made = calm(3, 3, 2);
    made.compact_after_ms = compact_after_ms;
    return made;
  }
};

TEST(Orphans, ANodeReturnsBeforeOrAfterCompaction) {
  for (const bool permanently : {false, true}) {
    for (const MonotonicMs compact_after_ms : {1000U, 3'600'000U}) {
      Retried scene(compact_after_ms);
      const Strokes& cut_off = scene.reader(0);
      scene.remove_second_copy(permanently);
      scene.world.run_for(3_s);
      const Strokes& following = scene.reader(2);
      const auto before = with_data(following);
      scene.heal(3_s);
      EXPECT_EQ(shown(cut_off), 0);
      EXPECT_EQ(with_data(following), before);
      scene.expect_removed(permanently);
    }
  }
}

TEST(Orphans, BothCopiesAreColdOrTheirNodesHaveRestarted) {
  for (const bool restarts : {false, true}) {
    Retried scene;
    scene.heal(restarts ? 2_s : 120_s);
    for (NodeIndex node = 0; restarts && node < 3; ++node) {
      scene.world.node(node).crash(false);
      scene.world.node(node).start();
    }
    scene.world.run_for(3_s);
    scene.remove_second_copy(false);
    scene.expect_removed(false);
  }
}

TEST(Orphans, ADrawingHasMoreDuplicatesThanANodeWatches) {
  constexpr int authors = 126;
  constexpr int strokes_each = 16;  // that a client sends without an acknowledgement
  Scene scene(calm(3, 3, 2));
  std::vector<SimClient*> clients;
  clients.reserve(authors);
  for (int number = 0; number < authors; ++number)
    clients.push_back(&scene.world.client("author" + std::to_string(100 + number), 0));
  scene.world.network().isolate(0);
  scene.world.run_for(3_s);
  for (SimClient* const author : clients) {
    for (int count = 0; count < strokes_each; ++count)
      author->publish(kDrawing);
  }
  scene.world.run_for(500_ms);
  for (SimClient* const author : clients)
    author->reconnect(1);
  for (SimClient* const author : clients)
    ASSERT_TRUE(scene.acknowledged(*author, 30_s));
  scene.world.network().heal_all();
  scene.world.run_for(4_s);
  // Nodes watch the pairs of the first names.
  SimClient& last = *clients.back();
  const SendAck ack = last.acks().back();
  last.remove(kDrawing, RangeSet({{ack.origin, {{ack.seq, ack.seq}}}}));
  ASSERT_TRUE(scene.acknowledged(last, 4_s));
  SimClient& reader = scene.world.client("reader", 2);
  reader.subscribe(kDrawing);
  ASSERT_TRUE(scene.live(reader, kDrawing));
  EXPECT_EQ(shown(reader.subscription(kDrawing).strokes), 2 * (authors * strokes_each - 1));
  EXPECT_TRUE(scene.holds());
}

TEST(Orphans, OnlyABackupHasTheFirstCopy) {
  Retried scene;
  const auto backup = scene.world.node(0).store().backup();
  scene.world.node(0).crash(false);
  scene.remove_second_copy(true);
  scene.heal(120_s);
  scene.world.restore(0, *backup);
  scene.world.node(0).start();
  scene.world.run_for(5_s);
  scene.expect_removed(true);
}

TEST(Orphans, APermanentRemovalReachesACopyInTheHistory) {
  for (const bool shape_continues : {false, true}) {
    Retried scene(1000);
    scene.author.subscribe(kDrawing);
    scene.heal(3_s);
    scene.author.clear(kDrawing);
    scene.author.unsubscribe(kDrawing);
    scene.world.run_for(120_s);
    ASSERT_EQ(with_data(scene.complete_history(1, true)), 2);
    scene.remove_second_copy(true, shape_continues);
    scene.expect_removed(true);
  }
}

// No history has ws1's copy, which was an orphan. One gap replaces that copy and its neighbour.
TEST(Orphans, APermanentRemovalLeavesTheOtherStrokesOfAGapInTheHistory) {
  enum class Neighbour { erased, shown, continues, is_replaced };
  for (const Neighbour kind : {Neighbour::erased, Neighbour::shown, Neighbour::continues, Neighbour::is_replaced}) {
    for (const SimUs pause : {0_s, 150_s}) {
      SCOPED_TRACE(std::to_string(static_cast<int>(kind)) + " after " + std::to_string(pause));
      Retried scene(1000);
      scene.remove_second_copy(false);
      scene.heal(4_s);
      SimClient& owner = scene.world.client("owner", 0);
      owner.set_stay(true);
      owner.publish(kDrawing);
      ASSERT_TRUE(scene.acknowledged(owner, 4_s));
      const SendAck neighbour = owner.acks().back();
      RangeSet removes({{neighbour.origin, {{neighbour.seq, neighbour.seq}}}});
      if (kind != Neighbour::shown) owner.remove(kDrawing, removes);
      scene.world.run_for(5_s + pause);
      core::add_marked(removes, core::kExpunged);
      if (kind == Neighbour::continues) removes.add(RangeKey::shapes_continue(), {1, 1});
      owner.remove(kDrawing, removes, kind == Neighbour::is_replaced ? std::optional<std::size_t>(8) : std::nullopt);
      ASSERT_TRUE(scene.acknowledged(owner, 4_s));
      scene.world.run_for(40_s);
      for (NodeIndex node = 0; node < 3; ++node)
        EXPECT_EQ(with_data(scene.complete_history(node, true)), kind == Neighbour::is_replaced ? 2 : 1) << node;
      EXPECT_TRUE(scene.holds());
    }
  }
}

TEST(Orphans, NodesThatCannotPublishTheRemovalHideTheCopyAndAreNotComplete) {
  Retried scene;
  scene.remove_second_copy(true);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.world.node(node).feed(StoreFill{true, true, false});
  scene.heal(3_s);
  EXPECT_EQ(with_data(scene.reader(0)), 0);
  const SimClient::Subscription& subscription = scene.world.clients().back()->subscription(kDrawing);
  EXPECT_FALSE(subscription.complete);
  scene.world.node(0).feed(StoreFill{});
  EXPECT_TRUE(scene.world.run_until_true([&] { return subscription.complete; }, 2_s));
  EXPECT_TRUE(scene.holds());
}

TEST(Orphans, ASearchIsRepeatedForDamageThatTheRepairsHadNoRoomFor) {
  Options options = calm(3, 3, 2);
  options.limits.damaged_records = 1;
  Scene scene(options);
  SimNode& node = scene.world.node(0);
  SimClient& author = scene.world.client("author", 0);
  author.set_stay(true);
  author.publish("other");
  author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 4_s));
  const Origin former = node.origin();
  node.crash(false);
  node.start();
  scene.world.run_for(3_s);
  author.publish(kDrawing);
  author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 4_s));

  // The first record waits for a peer, and fills the list. The second is also in memory.
  scene.world.network().isolate(0);
  ASSERT_TRUE(node.store().damage("other", former, 1));
  node.feed(DamageFound{"other", {{former, 1}}});
  ASSERT_TRUE(node.store().damage(kDrawing, node.origin(), 1));
  RangeSet removes({{node.origin(), {{2, 2}}}});
  core::add_marked(removes, core::kExpunged);
  author.remove(kDrawing, removes);
  scene.world.run_for(500_ms);
  author.subscribe(kDrawing);
  ASSERT_TRUE(scene.live(author, kDrawing));
  ASSERT_NE(node.core().status().damage_overflows, 0U);

  scene.world.network().heal_all();
  EXPECT_TRUE(scene.world.run_until_true([&] { return author.subscription(kDrawing).complete; }, 10_s));
  EXPECT_EQ(node.store().damaged(), 0U);
  EXPECT_TRUE(scene.converges(10_s));
}

}  // namespace
}  // namespace inkmesh::sim::orphans_test
