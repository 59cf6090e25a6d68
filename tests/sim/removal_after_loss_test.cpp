// A node is removed just after others have lost strokes, so it may hold the last copies. Despite crashes and partitions, the
// removal either keeps every acknowledged stroke, or stops and can be undone.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::removal_after_loss_test {
namespace {

constexpr unsigned kDrawings = 40;

enum class Loss { empty_disk, backup };
enum class Outage { crash, isolation };

Options options_with(unsigned nodes, unsigned copies, std::uint64_t seed) {
  Options options = calm(nodes, copies, copies);
  options.seed = seed;
  options.has_keys = seed % 4 != 0;
  return options;
}

/// Removes the last node. Each drawing has one stroke, which only its homes have and no backup has.
class Removal : public Scene {
 public:
  Removal(unsigned nodes, unsigned copies, std::uint64_t seed = 1) : Scene(options_with(nodes, copies, seed)) {
    for (NodeIndex node = 0; node < nodes; ++node) {
      all_.push_back(world.node(node).id());
      backups_.push_back(world.node(node).store().backup());
      world.client("author" + std::to_string(node), node);
    }
    staying_.assign(all_.begin(), all_.end() - 1);
    for (unsigned number = 0; number < kDrawings; ++number) {
      const Channel drawing = "drawing_" + std::to_string(number);
      world.clients()[world.homes(drawing).front()]->publish(drawing);
    }
    world.run_for(2_s);
  }

  /// Leaves the node down. begin() starts it with the new file.
  void lose(NodeIndex node, Loss loss) {
    world.node(node).crash(true);
    loss == Loss::empty_disk ? world.lose_disk(node) : world.restore(node, *backups_[node]);
  }

  void begin() {
    for (NodeIndex node = 0; node < world.size(); ++node) {
      give_file(node, staying_);
      world.node(node).start();
    }
  }

  void interrupt(NodeIndex node, Outage outage, SimUs length_us) {
    if (world.node(node).core().list_change().stage == ListChangeStatus::Stage::left)
      return;  // it would not start again
    outage == Outage::crash ? world.node(node).crash(false) : world.network().isolate(node);
    world.run_for(length_us);
    outage == Outage::crash ? world.node(node).start() : world.network().heal_all();
  }

  /// As the manual says: retires the node if the others are healthy, and returns to the old file otherwise.
  void finish() {
    const bool is_removed = world.run_until_true([this] { return has_ended(); }, 10_s);
    const std::vector<NodeId>& list = is_removed ? staying_ : all_;
    if (is_removed) world.switch_off(static_cast<NodeIndex>(staying_.size()));
    std::set<Channel> kept;
    for (NodeIndex node = 0; node < list.size(); ++node) {
      give_file(node, list);
      for (const StoredHead& head : world.node(node).store().heads())
        kept.insert(head.channel);
    }
    ASSERT_EQ(kept.size(), kDrawings);
    EXPECT_TRUE(converges(30_s));
  }

 private:
  void give_file(NodeIndex node, const std::vector<NodeId>& list) {
    SimNode& each = world.node(node);
    const unsigned copies = std::min(world.options().ack, static_cast<unsigned>(list.size()));
    each.set_copies(copies, copies);
    each.set_list(list);
    each.reload(each.file());
  }

  bool has_ended() {
    for (NodeIndex node = 0; node < staying_.size(); ++node) {
      const CoreStatus status = world.node(node).core().status();
      if (status.needs_resync || status.list_change.stage != ListChangeStatus::Stage::none) return false;
    }
    return true;
  }

  std::vector<NodeId> all_;
  std::vector<NodeId> staying_;
  std::vector<std::shared_ptr<const store::MemoryStore::Backup>> backups_;
};

TEST(RemovalAfterLoss, AnEmptyDiskStillCountsWhileItsNodeIsAway) {
  for (const Outage outage : {Outage::crash, Outage::isolation}) {
    Removal removal(4, 2);
    removal.lose(0, Loss::empty_disk);
    removal.begin();
    removal.world.run_for(3_s);
    removal.interrupt(0, outage, 5_s);
    removal.finish();
  }
}

TEST(RemovalAfterLoss, TheOnlyRemainingNodeCountsItsOwnLoss) {
  Removal removal(2, 2);
  removal.lose(0, Loss::backup);
  removal.world.node(0).start();
  removal.begin();
  removal.interrupt(1, Outage::isolation, 8_s);
  removal.finish();
}

TEST(RemovalAfterLoss, ThreeCopiesSurviveASecondLossThatNobodyHasSeen) {
  for (const bool is_leaving_node_away : {false, true}) {
    Removal removal(4, 3);
    removal.lose(0, Loss::empty_disk);
    removal.lose(1, Loss::empty_disk);
    removal.world.network().isolate(1);
    if (is_leaving_node_away) removal.world.network().isolate(3);
    removal.begin();
    removal.interrupt(1, Outage::isolation, 8_s);
    removal.finish();
  }
}

TEST(RemovalAfterLoss, ThreeCopiesLetTheClusterDropADeadNodeButNoRunningOne) {
  for (const bool is_dead : {false, true}) {
    Removal removal(4, 3);
    removal.lose(0, Loss::empty_disk);
    if (is_dead) removal.world.switch_off(3);
    removal.begin();
    removal.world.run_for(8_s);
    EXPECT_EQ(removal.world.node(1).in_force().nodes.size(), is_dead ? 3U : 4U);
    removal.finish();
  }
}

TEST(RemovalAfterLoss, RandomOutagesLoseNothing) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Random random(seed);
    const auto copies = static_cast<unsigned>(random.between(2, 3));
    const auto nodes = static_cast<unsigned>(random.between(copies + 1, 5));
    Removal removal(nodes, copies, seed);
    for (NodeIndex node = 0; node + 1U < copies; ++node) {
      removal.lose(node, random.chance(500) ? Loss::empty_disk : Loss::backup);
      if (random.chance(400)) removal.world.node(node).start();  // with the old file
    }
    removal.begin();
    for (unsigned outages = 0; outages < 3; ++outages) {
      if (random.chance(700)) removal.world.run_for(random.below(2_s));
      const auto node = static_cast<NodeIndex>(random.below(nodes));
      const Outage outage = random.chance(500) ? Outage::crash : Outage::isolation;
      removal.interrupt(node, outage, random.below(6_s));
    }
    removal.finish();
  }
}

}  // namespace
}  // namespace inkmesh::sim::removal_after_loss_test
