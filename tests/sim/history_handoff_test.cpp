// Erased strokes move with their drawings when the node list changes or a disk is replaced.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/removal_marks.h"
#include "model/witnessed_entry.h"
#include "scene.h"

namespace inkmesh::sim::history_handoff_test {
namespace {

using Stage = ListChangeStatus::Stage;

constexpr SimUs kMinute = 60_s;

/// Nodes wsFIRST to wsLAST.
std::vector<NodeId> nodes(unsigned first, unsigned last) {
  std::vector<NodeId> ids;
  for (unsigned node = first; node <= last; ++node)
    ids.push_back("ws" + std::to_string(node));
  return ids;
}

Options compacting(unsigned size, unsigned replicas, unsigned ack) {
  Options options = calm(size, replicas, ack);
  options.compact_after_ms = 100;
  options.data_bytes_max = 2000;
  return options;
}

/// A cluster of which the first nodes run.
class Erasing : public Scene {
 public:
  /// The first strokes of a drawing.
  struct Erased {
    Channel channel;
    Origin origin;
    Seq last = 0;
  };

  Erasing(const Options& options, unsigned running)
      : Scene(options, [running](World& prepared) {
          for (NodeIndex node = 0; node < prepared.size(); ++node) {
            prepared.node(node).set_list(nodes(1, running));
            prepared.node(node).set_absent(node >= running);
          }
        }) {}

  /// In each of that many new drawings, somebody at the node draws, and erases all strokes but the last. Ends after their compaction.
  void erase(unsigned drawings, NodeIndex node = 0, Seq strokes = 3, unsigned bytes = 8) {
    SimClient& author = world.client("author" + std::to_string(world.clients().size()), node);
    for (unsigned left = drawings; left > 0; --left) {
      const Channel channel = "drawing_" + std::to_string(erased.size());
      for (Seq seq = 0; seq <= strokes; ++seq)
        author.publish(channel, bytes);
      ASSERT_TRUE(acknowledged(author, 30_s));
      erased.push_back({channel, author.acks().back().origin, strokes});
      author.remove(channel, RangeSet({{erased.back().origin, {{1, strokes}}}}));
      ASSERT_TRUE(acknowledged(author, 30_s));
    }
    world.run_for(5_s);
  }

  /// Gives every node the file, and starts the new ones.
  void begin_change(const std::vector<NodeId>& list) {
    for (NodeIndex node = 0; node < world.size(); ++node) {
      SimNode& each = world.node(node);
      const bool is_listed = std::count(list.begin(), list.end(), each.id()) != 0;
      if (is_listed) each.set_list(list);
      each.reload(each.file_with(list));
      if (!is_listed || each.up()) continue;
      each.set_absent(false);
      each.start();
    }
  }
  /// Each removed node loses its disk as soon as it has left.
  testing::AssertionResult finishes() {
    world.run_for(100_ms);
    const auto has_ended = [this] {
      bool is_steady = true;
      for (NodeIndex node = 0; node < world.size(); ++node) {
        if (!world.node(node).up()) continue;
        const Stage stage = world.node(node).core().list_change().stage;
        if (stage == Stage::left) {
          world.agenda().after(0, [this, node] { world.switch_off(node); });
        }
        is_steady = is_steady && stage == Stage::none && !world.node(node).core().may_lack_strokes();
      }
      return is_steady;
    };
    if (world.run_until_true(has_ended, kMinute)) return holds();
    return world.failed() ? holds() : testing::AssertionFailure() << "the change or the resync does not end";
  }
  testing::AssertionResult changes_to(const std::vector<NodeId>& list) {
    begin_change(list);
    return finishes();
  }
  testing::AssertionResult removes_dead(NodeIndex node) {
    std::vector<NodeId> list = world.node(node).in_force().nodes;
    list.erase(std::find(list.begin(), list.end(), world.node(node).id()));
    world.switch_off(node);
    for (const NodeId& id : list) {
      SimNode& each = world.node(world.index_of(id));
      each.set_copies(std::min(world.options().replicas, static_cast<unsigned>(list.size())), world.options().ack);
    }
    return changes_to(list);
  }
  testing::AssertionResult replaces_disk(NodeIndex node) {
    world.node(node).crash(true);
    world.lose_disk(node);
    world.node(node).start();
    return finishes();
  }

  /// How many of the erased strokes the node has in its history.
  Seq kept(NodeIndex node, const Erased& drawing) const {
    Seq count = 0;
    for (Seq seq = 1; seq <= drawing.last; ++seq)
      count += world.node(node).store().has_in_history(drawing.channel, drawing.origin, seq) ? 1U : 0U;
    return count;
  }
  testing::AssertionResult is_at_all_homes() const {
    for (const Erased& drawing : erased) {
      for (const NodeIndex home : world.homes(drawing.channel)) {
        if (kept(home, drawing) != drawing.last)
          return testing::AssertionFailure() << world.node(home).id() << " lacks the history of " << drawing.channel;
      }
    }
    return holds();
  }
  /// The node's first page with removed strokes, which must be complete: how many of the erased strokes it has.
  Seq told(NodeIndex node, const Erased& drawing) {
    const auto page = std::make_shared<std::optional<HistoryPage>>();
    world.node(node).server().ask_history(
        drawing.channel, StartAt{}, [page](const HistoryPage& answer) { *page = answer; }, true);
    EXPECT_TRUE(world.run_until_true([&] { return page->has_value(); }, 5_s));
    const HistoryPage answer = page->value_or(HistoryPage());
    EXPECT_TRUE(answer.complete);
    return static_cast<Seq>(std::count_if(answer.strokes.begin(), answer.strokes.end(), [&](const StrokePtr& stroke) {
      return stroke->gap == nullptr && stroke->origin == drawing.origin && stroke->seq <= drawing.last;
    }));
  }

  /// A drawing is erased while its last home is down, which then gets only the gap. Returns that home.
  NodeIndex leave_a_hole() {
    const std::vector<NodeIndex> homes = world.homes("drawing_0");
    world.node(homes.back()).crash(false);
    erase(1, homes.front());
    world.start();
    world.run_for(5_s);
    EXPECT_EQ(world.node(homes.back()).store().head("drawing_0", erased[0].origin), erased[0].last + 2);
    EXPECT_EQ(kept(homes.back(), erased[0]), 0U);
    return homes.back();
  }

  std::vector<Erased> erased;
};

TEST(HistoryHandoff, SurvivesTheReplacementOfAllNodesOneAfterAnother) {
  for (const unsigned replicas : {0U, 1U, 2U}) {
    SCOPED_TRACE("replicas " + std::to_string(replicas));
    Erasing scene(compacting(4, replicas, std::max(replicas, 1U)), 2);
    scene.erase(8);
    for (unsigned last = 3; last <= 4; ++last) {
      ASSERT_TRUE(scene.changes_to(nodes(last - 2, last)));
      ASSERT_TRUE(scene.changes_to(nodes(last - 1, last)));
    }
    EXPECT_TRUE(scene.is_at_all_homes());
    scene.world.run_for(2_s);
    for (const Erasing::Erased& drawing : scene.erased)
      EXPECT_EQ(scene.told(3, drawing), drawing.last);
  }
}

TEST(HistoryHandoff, ReachesTwoNewHomesInAClusterThatAsksOnlyHomes) {
  Erasing scene(compacting(11, 2, 2), 2);
  scene.erase(6);
  ASSERT_TRUE(scene.changes_to(nodes(1, 11)));
  EXPECT_TRUE(scene.is_at_all_homes());
  scene.world.run_for(2_s);
  for (const Erasing::Erased& drawing : scene.erased)
    EXPECT_EQ(scene.told(10, drawing), drawing.last);
}

TEST(HistoryHandoff, FollowsAChangeOfReplicasAndOfZones) {
  Options options = compacting(6, 1, 1);
  options.zones = 2;
  Erasing scene(options, 6);
  scene.erase(12);
  for (const bool has_places : {false, true}) {
    for (NodeIndex node = 0; node < 6; ++node) {
      scene.world.node(node).set_copies(2, 1);
      scene.world.node(node).set_has_places(has_places);
    }
    ASSERT_TRUE(scene.changes_to(nodes(1, 6)));
    EXPECT_TRUE(scene.is_at_all_homes());
  }
}

TEST(HistoryHandoff, AHomeThatStepsDownFillsTheHolesOfOneThatStays) {
  // With `ack: 1`, a home compacts once a second one has the strokes.
  Erasing scene(compacting(3, 3, 1), 3);
  const NodeIndex late = scene.leave_a_hole();
  EXPECT_EQ(scene.told(late, scene.erased[0]), 3U) << "the other homes fill its pages";
  for (NodeIndex node = 0; node < 3; ++node)
    scene.world.node(node).set_copies(1, 1);
  ASSERT_TRUE(scene.changes_to({scene.world.node(late).id()}));
  EXPECT_TRUE(scene.is_at_all_homes());
}

TEST(HistoryHandoff, TheRemovalOfADeadHomeFillsTheHolesOfTheOthers) {
  Erasing scene(compacting(3, 3, 2), 3);
  const std::vector<NodeIndex> homes = scene.world.homes("drawing_0");
  scene.leave_a_hole();
  ASSERT_TRUE(scene.removes_dead(homes.front()));
  EXPECT_TRUE(scene.is_at_all_homes());
}

TEST(HistoryHandoff, ARemovalStopsIfOnlyDeadHomesMayHaveAHistory) {
  // The second home dies before the change, during the first one's removal, or just as that ends.
  for (const SimUs later : {0_s, 1_s, 2500_ms, 3_s, 4_s}) {
    SCOPED_TRACE(later);
    Erasing scene(compacting(4, 3, 2), 4);
    const std::vector<NodeIndex> homes = scene.world.homes("drawing_0");
    const NodeIndex late = scene.leave_a_hole();
    std::vector<NodeId> list = nodes(1, 4);
    for (const NodeIndex dead : {homes[0], homes[1]}) {
      scene.world.switch_off(dead);
      list.erase(std::find(list.begin(), list.end(), scene.world.node(dead).id()));
      for (const NodeId& id : list)
        scene.world.node(scene.world.index_of(id)).set_copies(static_cast<unsigned>(list.size()), 2);
      scene.begin_change(list);
      scene.world.run_for(dead == homes[0] ? later : 10_s);
    }
    const bool awaits_operator = !scene.world.node(late).core().list_change().missing.empty();
    if (!awaits_operator) {
      EXPECT_EQ(scene.told(late, scene.erased[0]), 3U);
    }
    EXPECT_TRUE(awaits_operator || later > 0);
  }
}

/// Each server in turn is down while people erase. Then one server after the other dies, or loses its disk.
TEST(HistoryHandoff, SurvivesAnySeriesOfSingleLosses) {
  for (std::uint64_t seed = 1; seed <= 2; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Random random(seed);
    Options options = compacting(4, 2 + seed % 2, 2);
    options.seed = seed;
    Erasing scene(options, 4);
    World& world = scene.world;
    for (NodeIndex away = 0; away < 4; ++away) {
      world.node(away).crash(false);
      scene.erase(3, static_cast<NodeIndex>((away + random.between(1, 3)) % 4));
      world.start();
      world.run_for(5_s);
    }
    std::vector<NodeIndex> alive{0, 1, 2, 3};
    while (alive.size() > 2) {
      const auto victim = alive.begin() + static_cast<std::ptrdiff_t>(random.below(alive.size()));
      const bool dies = random.chance(500);
      ASSERT_TRUE(dies ? scene.removes_dead(*victim) : scene.replaces_disk(*victim));
      if (dies) alive.erase(victim);
      world.run_for(3_s);
    }
    for (const Erasing::Erased& drawing : scene.erased)
      EXPECT_EQ(scene.told(alive.front(), drawing), drawing.last) << drawing.channel;
  }
}

TEST(HistoryHandoff, SurvivesTheReplacementOfAllDisksOneAfterAnother) {
  for (const unsigned size : {2U, 4U}) {
    Erasing scene(compacting(size, 2, 2), size);
    scene.erase(8);
    for (NodeIndex node = 0; node < size; ++node)
      ASSERT_TRUE(scene.replaces_disk(node));
    EXPECT_TRUE(scene.is_at_all_homes());
  }
}

TEST(HistoryHandoff, ALongHistoryArrivesDespiteResetsAndACrashOfItsReceiver) {
  Erasing scene(compacting(2, 1, 1), 1);
  scene.erase(4, 0, 600, 2000);
  ASSERT_TRUE(scene.changes_to(nodes(1, 2)));
  const auto moved = std::find_if(scene.erased.begin(), scene.erased.end(),
                                  [&](const Erasing::Erased& drawing) { return scene.kept(1, drawing) == 0; });
  ASSERT_NE(moved, scene.erased.end());
  scene.begin_change(nodes(2, 2));
  ASSERT_TRUE(scene.world.run_until_true([&] { return scene.kept(1, *moved) > 0; }, 10_s));
  scene.world.network().isolate(1);
  scene.world.run_for(3_s);
  scene.world.network().heal_all();
  ASSERT_TRUE(scene.world.run_until_true([&] { return scene.kept(1, *moved) > 300; }, 10_s));
  ASSERT_LT(scene.kept(1, *moved), 600U);
  scene.world.node(1).crash(true);
  scene.world.node(1).start();
  ASSERT_TRUE(scene.finishes());
  EXPECT_TRUE(scene.is_at_all_homes());
}

TEST(HistoryHandoff, StrokesExpireWhenTheyWouldHaveAtTheirFirstNode) {
  constexpr std::uint64_t week_minutes = std::uint64_t{7} * 1440;
  Erasing scene(compacting(2, 1, 1), 1);
  scene.erase(3);
  SimNode& old = scene.world.node(0);
  old.crash(false);
  const std::uint64_t erased_at = core::witnessed_minutes_in(old.store().meta()[core::kWitnessedEntry]).value();
  old.store().set_meta({core::kWitnessedEntry, std::to_string(erased_at + week_minutes - 4)});
  old.start();
  ASSERT_TRUE(scene.changes_to(nodes(1, 2)));
  ASSERT_TRUE(scene.changes_to(nodes(2, 2)));
  scene.world.run_for(2 * kMinute);
  EXPECT_TRUE(scene.is_at_all_homes());
  scene.world.run_for(3 * kMinute);
  for (const Erasing::Erased& drawing : scene.erased)
    EXPECT_EQ(scene.kept(1, drawing), 0U) << "the new store has run for five minutes, not for a week";
}

TEST(HistoryHandoff, BringsBackNothingThatWasRemovedPermanentlyOrDeleted) {
  Erasing scene(compacting(3, 2, 1), 2);
  scene.erase(2);
  // ws1 misses both. Its history still has the strokes when it returns, while the node list is changing.
  scene.world.node(0).crash(false);
  SimClient& owner = scene.world.client("owner", 1);
  RangeSet removed({{scene.erased[0].origin, {{2, 2}}}});
  core::add_marked(removed, core::kExpunged);
  owner.remove("drawing_0", std::move(removed));
  ASSERT_TRUE(scene.acknowledged(owner, 10_s));
  owner.delete_channel("drawing_1");
  scene.world.run_for(5_s);
  for (NodeIndex node = 0; node < 3; ++node)
    scene.world.node(node).set_copies(3, 1);
  ASSERT_TRUE(scene.changes_to(nodes(1, 3)));
  EXPECT_EQ(scene.kept(2, scene.erased[0]), 2U);
  EXPECT_FALSE(scene.world.node(2).store().has_in_history("drawing_0", scene.erased[0].origin, 2));
  EXPECT_FALSE(scene.world.node(2).store().has_channel("drawing_1"));
}

TEST(HistoryHandoff, AChangeDoesNotWaitForANodeThatHasNoRoom) {
  Erasing scene(compacting(2, 2, 1), 1);
  scene.erase(3);
  scene.begin_change(nodes(1, 2));
  scene.world.node(1).feed(StoreFill{true});
  ASSERT_TRUE(scene.finishes());
  scene.world.run_for(2_s);
  for (const Erasing::Erased& drawing : scene.erased) {
    EXPECT_EQ(scene.kept(1, drawing), 0U);
    EXPECT_EQ(scene.told(1, drawing), drawing.last) << "ws1 still has it";
  }
}

TEST(HistoryHandoff, AChangeWaitsForANodeThatHasNoRoomForAMoment) {
  Erasing scene(compacting(2, 2, 1), 1);
  scene.erase(3);
  scene.begin_change(nodes(1, 2));
  scene.world.node(1).feed(StoreFill{true});
  scene.world.run_for(6_s);
  scene.world.node(1).feed(StoreFill{false});
  ASSERT_TRUE(scene.finishes());
  EXPECT_TRUE(scene.is_at_all_homes());
}

TEST(HistoryHandoff, AStandInCompactsOnlyWhatAQuorumOfHomesHas) {
  Erasing scene(compacting(3, 2, 2), 3);
  const NodeIndex stand_in = scene.non_home("drawing_0");
  const NodeIndex first = scene.world.homes("drawing_0").front();
  const NodeIndex second = scene.world.homes("drawing_0").back();
  scene.world.node(second).crash(false);
  scene.erase(1, stand_in);
  // The second home gets its strokes from the stand-in, which nobody would refill after the loss of its disk.
  scene.world.node(first).crash(false);
  scene.world.node(second).start();
  scene.world.run_for(5_s);
  scene.world.start();
  ASSERT_TRUE(scene.replaces_disk(stand_in));
  ASSERT_TRUE(scene.removes_dead(first));
  scene.world.run_for(3_s);
  EXPECT_EQ(scene.told(second, scene.erased[0]), 3U);
}

TEST(HistoryHandoff, AStandInKeepsItsCopyAndGivesItsHistoryToAHomeWithANewDisk) {
  Options options = compacting(3, 2, 1);
  options.extra_copies_ms = 2000;
  Erasing scene(options, 3);
  const NodeIndex stand_in = scene.non_home("drawing_0");
  const NodeIndex first = scene.world.homes("drawing_0").front();
  const NodeIndex second = scene.world.homes("drawing_0").back();
  scene.world.node(second).crash(false);
  scene.erase(1, stand_in);
  ASSERT_EQ(scene.kept(stand_in, scene.erased[0]), 3U);
  // The first home cannot compact without the second, which gets the gap from the stand-in.
  scene.world.node(first).crash(false);
  scene.world.node(second).start();
  scene.world.run_for(5_s);
  ASSERT_EQ(scene.kept(second, scene.erased[0]), 0U);
  ASSERT_TRUE(scene.replaces_disk(first));
  EXPECT_EQ(scene.kept(first, scene.erased[0]), 3U);
  scene.world.run_for(20_s);
  EXPECT_EQ(scene.kept(stand_in, scene.erased[0]), 3U);
}

TEST(HistoryHandoff, APageHasTheStrokesThatAnotherHomeHasYetToCompact) {
  Options options = compacting(3, 2, 1);
  options.compact_after_ms = 20'000;
  Erasing scene(options, 3);
  const NodeIndex stand_in = scene.non_home("drawing_0");
  const NodeIndex first = scene.world.homes("drawing_0").front();
  const NodeIndex second = scene.world.homes("drawing_0").back();
  scene.world.node(second).crash(false);
  scene.erase(1, stand_in);
  // The stand-in compacts. The first home has to try again later, because the second is down.
  scene.world.run_for(18_s);
  scene.world.network().isolate(first);
  scene.world.node(second).start();
  scene.world.run_for(5_s);
  scene.world.node(stand_in).crash(false);
  scene.world.network().heal_all();
  ASSERT_TRUE(scene.replaces_disk(stand_in));
  scene.world.run_for(2_s);
  ASSERT_EQ(scene.kept(first, scene.erased[0]) + scene.kept(second, scene.erased[0]), 0U);
  EXPECT_EQ(scene.told(second, scene.erased[0]), 3U);
}

}  // namespace
}  // namespace inkmesh::sim::history_handoff_test
