// The warning that so many disks were lost at once that acknowledged strokes may be missing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "places.h"
#include "scene.h"
#include "support/sanitizers.h"

namespace inkmesh::sim::disk_losses_test {
namespace {

using Nodes = std::set<NodeIndex>;

class Disks : public Scene {
 public:
  explicit Disks(const Options& options = calm(3, 2, 2)) : Scene(options) {}

  /// The nodes stay down.
  void lose(const Nodes& nodes) {
    for (const NodeIndex node : nodes) {
      world.node(node).crash(false);
      world.lose_disk(node);
    }
  }
  /// The store is marked as it would be at a real start. The node stays down.
  void mark(NodeIndex node, ResyncReason reason) {
    world.node(node).crash(false);
    world.node(node).store().set_meta({kCompleteMark, std::string(name_of(reason))});
  }
  /// Starts all nodes, and waits for the end of their resyncs.
  void resync() {
    world.start();
    world.run_for(1_s);
    const auto have_resynced = [this] {
      for (NodeIndex node = 0; node < world.size(); ++node) {
        if (world.node(node).up() && world.node(node).state().complete_for == 0) return false;
      }
      return true;
    };
    for (int second = 0; second < 30 && !have_resynced(); ++second)
      world.run_for(1_s);
    EXPECT_TRUE(have_resynced());
    world.run_for(1_s);
    EXPECT_TRUE(holds());
  }
  void restart_all() {
    for (NodeIndex node = 0; node < world.size(); ++node)
      world.node(node).crash(false);
    resync();
  }

  std::optional<DiskLoss> loss_at(NodeIndex node) const {
    return world.node(node).core().status().disk_loss;
  }
  /// The nodes that the warning names. All nodes must agree on them.
  Nodes warned_of() const {
    std::set<Nodes> all;
    for (NodeIndex node = 0; node < world.size(); ++node) {
      Nodes named;
      for (const NodeId& id : loss_at(node).value_or(DiskLoss()).nodes)
        named.insert(world.index_of(id));
      all.insert(named);
    }
    EXPECT_EQ(all.size(), 1U);
    return *all.rbegin();
  }
  bool are_quorum(const Nodes& nodes) const {
    std::vector<NodeId> ids;
    for (const NodeIndex node : nodes)
      ids.push_back(world.node(node).id());
    return is_quorum(world.node(0).file(), ids);
  }
  void resolve(NodeIndex node, TimeUs since_us) {
    world.node(node).survey({LogsGiven{{}, since_us}, {}, {world.node(node).id()}}, [](const surveys::Result&) {});
    world.run_for(1_s);
  }
};

Options placed(unsigned nodes, unsigned machines, unsigned zones, unsigned ack_zones) {
  Options options = calm(nodes, 2, 2);
  options.machines = machines;
  options.zones = zones;
  options.ack_zones = ack_zones;
  return options;
}

TEST(DiskLosses, AreReportedIfTheNodesAreAQuorum) {
  for (const Options& options : {calm(2, 2, 1), calm(3, 2, 2), calm(4, 3, 3), placed(4, 2, 1, 1), placed(4, 4, 2, 2)}) {
    for (const Nodes& lost : {Nodes{0}, Nodes{0, 1}, Nodes{0, 2}, Nodes{0, 1, 2}}) {
      if (*lost.rbegin() >= options.nodes || lost.size() == options.nodes) continue;
      Disks scene(options);
      EXPECT_EQ(scene.warned_of(), Nodes());
      scene.lose(lost);
      scene.resync();
      EXPECT_EQ(scene.warned_of(), scene.are_quorum(lost) ? lost : Nodes()) << describe(options);
    }
  }
}

TEST(DiskLosses, AreNotReportedWithAResyncInBetween) {
  Disks scene;
  for (const NodeIndex node : Nodes{0, 1, 2}) {
    scene.lose({node});
    scene.resync();
  }
  EXPECT_EQ(scene.warned_of(), Nodes());
}

TEST(DiskLosses, OverlapWhileAResyncWaitsForTheOnlySurvivor) {
  Disks scene;
  scene.world.node(2).crash(false);
  scene.lose({0});
  scene.world.node(0).start();
  scene.world.run_for(5_s);
  scene.lose({1});
  scene.world.node(1).start();
  scene.world.node(0).crash(false);
  scene.world.run_for(5_s);
  scene.resync();
  EXPECT_EQ(scene.warned_of(), (Nodes{0, 1}));
  scene.restart_all();
  EXPECT_EQ(scene.warned_of(), (Nodes{0, 1}));
  scene.lose({2});
  scene.resync();
  EXPECT_EQ(scene.warned_of(), (Nodes{0, 1})) << "a new disk learns of it";
}

TEST(DiskLosses, IncludeRestoredAndDamagedStoresButNoMovedOnes) {
  for (const ResyncReason reason : {ResyncReason::copied, ResyncReason::restored, ResyncReason::lost_records}) {
    Disks scene;
    scene.mark(0, reason);
    scene.mark(1, reason);
    scene.resync();
    EXPECT_EQ(scene.warned_of().empty(), reason == ResyncReason::copied) << name_of(reason);
  }
}

TEST(DiskLosses, IncludeAnOutdatedCopyEvenIfItRestartsAfterThePeersProof) {
  Disks scene(calm(4, 2, 2));
  const auto outdated = scene.world.node(0).store().backup();
  scene.restart_all();
  scene.lose({1});
  scene.world.node(0).crash(false);
  scene.world.set_back(0, *outdated);
  scene.mark(0, ResyncReason::copied);
  scene.world.node(0).start();
  scene.world.run_for(3_s);
  ASSERT_EQ(scene.world.node(0).core().status().resync_reason, ResyncReason::copied);
  scene.restart_all();
  EXPECT_EQ(scene.warned_of(), (Nodes{0, 1}));
}

TEST(DiskLosses, ExcludeANewNodeWithTheIdOfARetiredOne) {
  Disks scene(calm(3, 2, 1));
  World& world = scene.world;
  const NodeList all = world.node(0).file();
  for (NodeIndex node = 0; node < 3; ++node)
    world.node(node).reload(world.node(0).file_with({all.nodes[0], all.nodes[1]}));
  world.run_for(10_s);
  ASSERT_TRUE(world.node(2).core().list_change().has_left());
  scene.lose({2});
  world.node(0).reload(all);
  world.node(1).reload(all);
  scene.resync();
  EXPECT_EQ(scene.warned_of(), Nodes());
}

TEST(DiskLosses, AreResolvedEverywhereUntilTheNextLoss) {
  Disks scene;
  scene.lose({0, 1});
  scene.resync();
  const TimeUs first_us = scene.loss_at(0).value().since_us;
  scene.world.node(2).crash(false);
  scene.resolve(0, first_us);
  EXPECT_FALSE(scene.loss_at(1));
  scene.restart_all();
  EXPECT_EQ(scene.warned_of(), Nodes());
  scene.lose({1, 2});
  scene.resync();
  scene.resolve(0, first_us);
  EXPECT_EQ(scene.warned_of(), (Nodes{1, 2}));
}

TEST(DiskLosses, NameTheNodesOfAnEarlierLossUntilItIsResolved) {
  Disks scene;
  scene.lose({0, 1});
  scene.resync();
  scene.lose({1, 2});
  scene.resync();
  EXPECT_EQ(scene.warned_of(), (Nodes{0, 1, 2}));
  scene.resolve(0, scene.loss_at(0).value().since_us);
  scene.restart_all();
  EXPECT_EQ(scene.warned_of(), Nodes());
}

TEST(DiskLosses, AreNotHiddenByAResolvedOneFromTheFuture) {
  Disks scene;
  scene.world.node(2).crash(false);
  scene.world.node(2).store().set_meta({"disk loss", std::to_string(kNumberMax / 2) + " 1 ws1"});
  scene.mark(0, ResyncReason::lost_records);
  scene.mark(1, ResyncReason::lost_records);
  scene.world.node(0).start();
  scene.world.node(1).start();
  scene.world.run_for(3_s);
  scene.resync();
  EXPECT_EQ(scene.warned_of(), (Nodes{0, 1}));
}

/// Loses any disks but the last node's, among crashes and partitions. Returns whether a quorum was ever lost at once.
bool lose_at_random(Disks& scene) {
  World& world = scene.world;
  Random& random = world.random();
  const auto any_of = [&random](std::size_t nodes) { return static_cast<NodeIndex>(random.below(nodes)); };
  Nodes lost;
  bool was_quorum = false;
  for (int step = 0; step < 12; ++step) {
    const std::uint64_t kind = random.below(8);
    if (kind < 2) {
      for (const NodeIndex node : Nodes(lost)) {
        if (world.node(node).state().complete_for != 0) lost.erase(node);
      }
      const NodeIndex node = any_of(world.size() - 1);
      scene.lose({node});
      lost.insert(node);
      was_quorum = was_quorum || scene.are_quorum(lost);
    } else if (kind == 2) {
      world.node(any_of(world.size())).crash(random.chance(2));
    } else if (kind == 3) {
      world.network().isolate(any_of(world.size()));
    } else {
      if (kind != 4) world.network().heal_all();
      kind == 5 ? world.node(any_of(world.size())).start() : world.start();
    }
    world.run_for(random.below(random.chance(2) ? 300_ms : 4_s));
  }
  world.network().heal_all();
  return was_quorum;
}

TEST(DiskLosses, AreReportedWheneverStrokesAreMissingAndOnlyIfAQuorumWasLostAtOnce) {
  const std::vector<Options> clusters{calm(3, 2, 2), calm(4, 2, 2), calm(5, 3, 3), placed(4, 2, 1, 1),
                                      placed(4, 4, 2, 2)};
  std::map<std::string, unsigned> outcomes;
  for (std::uint64_t seed = 1; seed <= random_rounds(100); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Options options = clusters[seed % clusters.size()];
    options.seed = seed;
    Disks scene(options);
    World& world = scene.world;
    std::vector<Channel> drawings;
    SimClient& author = world.client("author", 0);
    for (int number = 0; number < 12; ++number)
      author.publish(drawings.emplace_back("drawing_" + std::to_string(number)));
    ASSERT_TRUE(scene.acknowledged(author, 10_s));
    author.stop();

    const bool was_quorum = lose_at_random(scene);
    scene.resync();
    const bool is_missing = std::any_of(drawings.begin(), drawings.end(), [&world](const Channel& drawing) {
      return !world.node(world.homes(drawing).front()).store().has_channel(drawing);
    });
    const bool warns = !scene.warned_of().empty();
    ASSERT_TRUE(warns || !is_missing);
    ASSERT_TRUE(was_quorum || !warns);
    ++outcomes[is_missing ? "missing" : warns ? "warned" : "silent"];
  }
  EXPECT_GT(outcomes["missing"], 0U);
  EXPECT_GT(outcomes["silent"], 0U);
}

}  // namespace
}  // namespace inkmesh::sim::disk_losses_test
