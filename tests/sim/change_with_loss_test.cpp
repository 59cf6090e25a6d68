// Disks lose strokes just before or during a change of the node list, so a removed node or a former home may hold the last copies.
// Despite crashes and partitions, the change either keeps every acknowledged stroke, or stops and can be undone.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::change_with_loss_test {
namespace {

constexpr unsigned kDrawings = 40;

enum class Loss { empty_disk, backup, rollback };
enum class Outage { crash, isolation };

struct ClusterFile {
  unsigned nodes;
  unsigned copies;     ///< both replicas and ack
  unsigned first = 0;  ///< the listed nodes are consecutive

  unsigned end() const {
    return first + nodes;
  }
  bool lists(NodeIndex node) const {
    return node >= first && node < end();
  }
};

Channel drawing(std::uint64_t number) {
  return "drawing_" + std::to_string(number);
}

Options options_for(const std::vector<ClusterFile>& files, std::uint64_t seed) {
  unsigned nodes = 0;
  unsigned copies = files.front().copies;
  for (const ClusterFile& file : files) {
    nodes = std::max(nodes, file.end());
    copies = std::min(copies, file.copies);
  }
  Options options = calm(nodes, copies, copies);
  options.seed = seed;
  options.has_keys = seed % 4 != 0;
  return options;
}

/// Each drawing has one stroke, which only its homes have and no backup has.
class Change : public Scene {
 public:
  /// The change is between the last two files. The cluster goes through the others first, and each node keeps its oldest backup.
  explicit Change(const std::vector<ClusterFile>& files, std::uint64_t seed = 1)
      : Scene(options_for(files, seed),
              [&files](World& fresh) {
                for (NodeIndex node = 0; node < fresh.size(); ++node) {
                  give_file(fresh, node, files.front());
                  fresh.node(node).set_absent(!files.front().lists(node));
                }
              }),
        before_(files.front()),
        after_(files.front()),
        backups_(world.size()) {
    for (std::size_t next = 1; next < files.size(); ++next) {
      begin();
      world.run_for(2_s);
      EXPECT_TRUE(world.run_until_true([this] { return has_ended(); }, 15_s));
      before_ = std::exchange(after_, files[next]);
      for (NodeIndex node = 0; node < world.size(); ++node) {
        if (!before_.lists(node)) world.switch_off(node);
        if (before_.lists(node) && !backups_[node]) backups_[node] = world.node(node).store().backup();
      }
    }
    for (NodeIndex node = before_.first; node < before_.end(); ++node)
      world.client("author" + std::to_string(node), node);
    for (unsigned number = 0; number < kDrawings; ++number)
      world.clients()[world.homes(drawing(number)).front() - before_.first]->publish(drawing(number));
    world.run_for(2_s);
  }

  /// Leaves the node down. begin() starts it with the new file.
  void lose(NodeIndex node, Loss loss) {
    world.node(node).crash(true);
    if (loss != Loss::rollback) world.lose_disk(node);
    if (loss == Loss::backup) world.restore(node, *backups_[node]);
    if (loss == Loss::rollback) world.set_back(node, *backups_[node]);
  }

  void begin() {
    for (NodeIndex node = 0; node < world.size(); ++node) {
      give_file(world, node, after_);
      if (!before_.lists(node) && after_.lists(node)) world.node(node).set_absent(false);
      world.node(node).start();
    }
  }

  /// A new client draws a stroke and opens `reads` drawings. The checker judges its acknowledgement and its `complete` answers.
  void visit(NodeIndex node, unsigned reads) {
    SimClient& visitor = world.client("visitor" + std::to_string(world.clients().size()), node);
    for (unsigned read = 0; read < reads; ++read)
      visitor.subscribe(drawing(world.random().below(kDrawings)));
    visitor.publish(drawing(world.random().below(kDrawings)));
  }

  /// Does not wait for the outage to end, so outages can overlap.
  void interrupt(NodeIndex node, Outage outage, SimUs length_us) {
    SimNode& each = world.node(node);
    if (!each.up() || has_left(node)) return;  // it would not start again
    outage == Outage::crash ? each.crash(false) : world.network().isolate(node);
    world.agenda().after(
        length_us, [this, &each, outage] { outage == Outage::crash ? each.start() : world.network().heal_all(); });
    healed_at_ = std::max(healed_at_, world.now() + length_us);
  }

  /// As the manual says: retires removed nodes if the others are healthy. Otherwise returns to the old file, and restarts the nodes
  /// that have already left.
  void finish() {
    world.run_until(std::max(healed_at_, world.now()) + 1_s);
    const bool is_done = world.run_until_true([this] { return has_ended(); }, 15_s);
    was_cancelled = !is_done;
    ASSERT_TRUE(holds());
    ASSERT_TRUE(is_done || after_.nodes < before_.nodes) << "only a removal may stop";
    EXPECT_TRUE(is_done || names_remedy());
    const ClusterFile file = is_done ? after_ : before_;
    for (NodeIndex node = 0; node < world.size(); ++node) {
      file.lists(node) ? give_file(world, node, file) : world.switch_off(node);
      if (has_left(node)) world.node(node).crash(false);
      world.node(node).start();
    }
    ASSERT_EQ(drawings_at(file.first, file.end()).size(), kDrawings);
    EXPECT_TRUE(converges(30_s));
  }

  /// The drawings in the stores of the nodes from `first` to before `end`.
  std::set<Channel> drawings_at(unsigned first, unsigned end) {
    std::set<Channel> kept;
    for (NodeIndex node = first; node < end; ++node) {
      for (const StoredHead& head : world.node(node).store().heads())
        kept.insert(head.channel);
    }
    return kept;
  }

  bool has_left(NodeIndex node) const {
    return world.node(node).up() && world.node(node).core().list_change().stage == ListChangeStatus::Stage::left;
  }

  bool was_cancelled = false;  ///< by finish()

 private:
  static void give_file(World& cluster, NodeIndex node, ClusterFile file) {
    std::vector<NodeId> list;
    for (NodeIndex listed = file.first; listed < file.end(); ++listed)
      list.push_back(cluster.node(listed).id());
    SimNode& each = cluster.node(node);
    each.set_copies(file.copies, file.copies);
    each.set_list(list);
    each.reload(each.file());
  }

  /// Some node's status shows one of the two cases in which the manual says to return to the old file.
  bool names_remedy() const {
    for (NodeIndex node = 0; node < world.size(); ++node) {
      if (!world.node(node).up()) continue;
      const ListChangeStatus status = world.node(node).core().list_change();
      const auto is_gone = [this](const NodeId& id) { return has_left(world.index_of(id)); };
      if (!status.skipped.empty() || std::any_of(status.missing.begin(), status.missing.end(), is_gone)) return true;
    }
    return false;
  }

  bool has_ended() {
    for (NodeIndex node = after_.first; node < after_.end(); ++node) {
      if (!world.node(node).up()) return false;
      const Core& core = world.node(node).core();
      if (core.list_change().stage != ListChangeStatus::Stage::none || core.may_lack_strokes()) return false;
    }
    return true;
  }

  ClusterFile before_;
  ClusterFile after_;
  std::vector<std::shared_ptr<const store::MemoryStore::Backup>> backups_;
  SimUs healed_at_ = 0;
};

TEST(RemovalAfterLoss, AnEmptyDiskStillCountsWhileItsNodeIsAway) {
  for (const Outage outage : {Outage::crash, Outage::isolation}) {
    Change removal({{4, 2}, {3, 2}});
    removal.lose(0, Loss::empty_disk);
    removal.begin();
    removal.world.run_for(3_s);
    removal.interrupt(0, outage, 5_s);
    removal.finish();
  }
}

TEST(RemovalAfterLoss, TheOnlyRemainingNodeCountsItsOwnLoss) {
  Change removal({{2, 2}, {1, 1}});
  removal.lose(0, Loss::backup);
  removal.world.node(0).start();
  removal.begin();
  removal.interrupt(1, Outage::isolation, 8_s);
  removal.finish();
}

TEST(RemovalAfterLoss, ThreeCopiesSurviveASecondLossThatNobodyHasSeen) {
  for (const bool is_leaving_node_away : {false, true}) {
    Change removal({{4, 3}, {3, 3}});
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
    Change removal({{4, 3}, {3, 3}});
    removal.lose(0, Loss::empty_disk);
    if (is_dead) removal.world.switch_off(3);
    removal.begin();
    removal.world.run_for(8_s);
    EXPECT_EQ(removal.world.node(1).in_force().nodes.size(), is_dead ? 3U : 4U);
    removal.finish();
  }
}

/// The nodes that go back know none of the other members, so they take them for new nodes.
void expect_members_to_stay(const std::vector<ClusterFile>& files, const std::vector<NodeIndex>& going_back) {
  for (const Loss loss : {Loss::backup, Loss::rollback}) {
    Change removal(files);
    for (const NodeIndex node : going_back)
      removal.lose(node, loss);
    removal.begin();
    removal.world.run_for(8_s);
    for (NodeIndex member = going_back.back() + 1; member < files.back().end(); ++member) {
      EXPECT_EQ(removal.world.node(member).in_force().nodes.size(), files[files.size() - 2].nodes);
      EXPECT_TRUE(removal.world.node(member).core().status().ready);
    }
    removal.finish();
  }
}

TEST(OutdatedList, ItsOtherNodesAreLongGone) {
  expect_members_to_stay({{2, 2}, {6, 2}, {5, 2, 1}, {3, 2, 1}}, {1});
}

TEST(OutdatedList, ItsOtherNodesAreBeingRemoved) {
  Change removal({{3, 2}, {5, 2}, {3, 2, 2}});
  removal.lose(2, Loss::backup);
  removal.begin();
  removal.finish();
}

TEST(OutdatedList, ItHasNoOtherNodes) {
  expect_members_to_stay({{1, 1}, {5, 2}, {3, 2}}, {0});
}

TEST(OutdatedList, AllItsNodesHaveGoneBack) {
  expect_members_to_stay({{2, 2}, {6, 3}, {3, 3}}, {0, 1});
}

TEST(OutdatedList, AllItsNodesHaveGoneBackAndMeetTheOthersOnlyBriefly) {
  for (SimUs meeting_us = 0; meeting_us < 1500_ms; meeting_us += 100_ms) {
    SCOPED_TRACE(meeting_us);
    Change removal({{2, 2}, {6, 3}, {3, 3}});
    removal.lose(0, Loss::rollback);
    removal.lose(1, Loss::rollback);
    removal.begin();
    removal.world.run_for(meeting_us);
    removal.interrupt(2, Outage::isolation, 6_s);
    removal.interrupt(0, Outage::crash, 1_s);
    removal.interrupt(1, Outage::crash, 1_s);
    removal.finish();
  }
}

TEST(RemovalAfterLoss, RandomOutagesLoseNothing) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Random random(seed);
    const auto copies = static_cast<unsigned>(random.between(2, 3));
    const auto nodes = static_cast<unsigned>(random.between(copies + 1, 5));
    Change removal({{nodes, copies}, {nodes - 1, copies}}, seed);
    for (NodeIndex node = 0; node + 1U < copies; ++node) {
      removal.lose(node, random.chance(500) ? Loss::empty_disk : Loss::backup);
      if (random.chance(400)) removal.world.node(node).start();  // with the old file
    }
    removal.begin();
    for (unsigned outages = 0; outages < 3; ++outages) {
      if (random.chance(700)) removal.world.run_for(random.below(2_s));
      const auto node = static_cast<NodeIndex>(random.below(nodes));
      const Outage outage = random.chance(500) ? Outage::crash : Outage::isolation;
      const SimUs length_us = random.below(6_s);
      removal.interrupt(node, outage, length_us);
      removal.world.run_for(length_us);
    }
    removal.finish();
  }
}

/// Two to four files of at most six nodes. Each either adds or removes nodes, or keeps them.
std::vector<ClusterFile> random_files(Random& random) {
  const auto pick = [&](unsigned least, unsigned most) { return static_cast<unsigned>(random.between(least, most)); };
  std::vector<ClusterFile> files;
  ClusterFile file{pick(2, 4), pick(2, 3), pick(0, 2)};
  for (unsigned left = pick(2, 4); left != 0; --left) {
    file.copies = std::min(random.chance(700) ? file.copies : pick(2, 3), file.nodes);
    files.push_back(file);
    const bool shrinks = file.nodes > 2 && random.chance(left == 2 ? 750 : 400);
    const unsigned first = shrinks ? pick(file.first, file.end() - 2) : pick(0, file.first);
    file.nodes = (shrinks ? pick(first + 2, file.end()) : pick(file.end(), 6)) - first;
    file.first = first;
  }
  return files;
}

/// Fewer disks than `ack` lose their strokes, at any moment of a change that removes nodes, adds nodes or sets the copies.
void run_random_change(std::uint64_t seed) {
  Random random(seed);
  const std::vector<ClusterFile> files = random_files(random);
  const ClusterFile before = files[files.size() - 2];
  const ClusterFile after = files.back();
  Change change(files, seed);
  World& world = change.world;
  unsigned losses_left = std::min(before.copies, after.copies) - 1;
  // With new nodes or a rollback, `complete` can be wrong for a while: see "What is not covered" in docs/reference/reliability.md.
  const bool has_readers = after.nodes <= before.nodes && random.chance(500);
  const unsigned begins_at = static_cast<unsigned>(random.below(3));
  for (unsigned step = 0; step < 7; ++step) {
    if (step == begins_at) change.begin();
    if (random.chance(700)) world.run_for(random.below(random.chance(700) ? 400_ms : 4_s));
    change.visit(static_cast<NodeIndex>(random.below(world.size())), has_readers ? 2 : 0);
    const auto node = static_cast<NodeIndex>(random.below(world.size()));
    const SimUs length_us = random.below(6_s);
    if (losses_left != 0 && after.lists(node) && world.node(node).up() && random.chance(500)) {
      --losses_left;
      change.interrupt(node, Outage::crash, random.chance(500) ? 1_ms : length_us);
      const auto loss = before.lists(node) ? static_cast<Loss>(random.below(has_readers ? 2 : 3)) : Loss::empty_disk;
      change.lose(node, loss);
    } else if (step >= begins_at && random.chance(600)) {
      change.interrupt(node, random.chance(500) ? Outage::crash : Outage::isolation, length_us);
    }
  }
  change.finish();
}

TEST(ChangeWithLoss, RandomOutagesLoseNothing) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    run_random_change(seed);
  }
}

TEST(ChangeWithLoss, TheOldFileHelpsWhenNobodyRemembersThatANodeHasLeft) {
  Change removal({{3, 2}, {2, 2}});
  World& world = removal.world;
  removal.begin();
  const auto has_finished = [&world](NodeIndex node) { return world.node(node).in_force().nodes.size() == 2; };
  ASSERT_TRUE(world.run_until_true([&] { return has_finished(0) || has_finished(1); }, 15_s));
  const NodeIndex first = has_finished(0) ? 0 : 1;
  world.node(1 - first).crash(true);
  ASSERT_TRUE(world.run_until_true([&] { return removal.has_left(2); }, 5_s));
  removal.lose(first, Loss::empty_disk);
  removal.begin();
  removal.finish();
  EXPECT_TRUE(removal.was_cancelled);
}

// The manual takes `left` as proof of a handoff. That must hold whatever the other disks had forgotten before.
TEST(ChangeWithLoss, ANodeHasLeftOnlyIfTheOthersHaveItsDrawings) {
  unsigned handoffs = 0;
  unsigned premature_notices = 0;
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Random random(seed);
    const auto staying = static_cast<unsigned>(random.between(1, 3));
    const ClusterFile small{staying, std::min(staying, 2U)};
    const ClusterFile large{staying + static_cast<unsigned>(random.between(1, 2)), 2};
    Change removal(random.chance(500) ? std::vector{large, small} : std::vector{small, large, small}, seed);
    const NodeIndex leaving = small.end();
    const std::set<Channel> held = removal.drawings_at(leaving, leaving + 1);
    for (NodeIndex node = 0; node < small.end(); ++node) {
      if (random.chance(750)) removal.lose(node, static_cast<Loss>(random.below(3)));
    }
    removal.begin();
    if (random.chance(500)) removal.interrupt(leaving, random.chance(500) ? Outage::crash : Outage::isolation, 8_s);
    const SimUs end_us = removal.world.now() + 15_s;
    const bool has_left = removal.world.run_until_true([&] { return removal.has_left(leaving); }, 15_s);
    ASSERT_TRUE(has_left || removal.world.now() >= end_us) << removal.holds().message();
    const std::set<Channel> kept = removal.drawings_at(0, small.end());
    const bool is_expendable = std::includes(kept.begin(), kept.end(), held.begin(), held.end());
    EXPECT_TRUE(is_expendable || !has_left);
    if (has_left) ++handoffs;
    if (!is_expendable && !removal.world.node(leaving).core().status().removed_by.empty()) ++premature_notices;
  }
  EXPECT_GT(handoffs, 0U);
  EXPECT_GT(premature_notices, 0U) << "the seeds must include cases in which `removed_by` proves nothing";
}

TEST(ChangeWithLoss, EmptyStoresAcknowledgeNothingUntilTheyReachAMember) {
  struct Addition {
    unsigned before;
    unsigned after;
    bool loses_disk;
  };
  for (const Addition addition : {Addition{1, 3, false}, {3, 5, false}, {2, 3, true}, {3, 4, true}}) {
    SCOPED_TRACE(std::to_string(addition.before) + " to " + std::to_string(addition.after));
    Change change({{addition.before, std::min(addition.before, 2U)}, {addition.after, 2}});
    World& world = change.world;
    const unsigned intact = addition.before - (addition.loses_disk ? 1 : 0);
    if (addition.loses_disk) change.lose(intact, Loss::empty_disk);
    for (NodeIndex member = 0; member < intact; ++member) {
      for (NodeIndex empty = intact; empty < addition.after; ++empty) {
        world.network().cut(member, empty);
        world.network().cut(empty, member);
      }
    }
    change.begin();
    SimClient& early = world.client("early", addition.after - 1);
    early.set_stay(true);
    for (unsigned number = 0; number < kDrawings; ++number)
      early.publish(drawing(number));
    world.run_for(15_s);
    EXPECT_EQ(early.outbox(), kDrawings);
    world.network().heal_all();
    ASSERT_TRUE(change.acknowledged(early, 15_s));
    change.finish();
  }
}

/// The last node may have acknowledged a revocation together with the lost disk, although the new file needs no answer from it.
TEST(ChangeWithLoss, AnEmptyStoreAcceptsNoTokenUntilItHasHeardEnoughOfTheOldList) {
  for (const ClusterFile after : {ClusterFile{3, 2}, ClusterFile{4, 3}}) {
    SCOPED_TRACE(std::to_string(after.nodes) + " nodes");
    Change change({{4, 2}, after});
    World& world = change.world;
    const auto accepts_tokens = [&world] { return world.node(0).core().knows_revocations(); };
    change.lose(0, Loss::empty_disk);
    change.interrupt(3, Outage::isolation, 10_s);
    change.begin();
    EXPECT_FALSE(world.run_until_true(accepts_tokens, 9_s));
    change.finish();
    EXPECT_TRUE(world.run_until_true(accepts_tokens, 2_s));
  }
}

TEST(ChangeWithLoss, ANewNodeAcceptsTokensWhileItJoins) {
  Change addition({{3, 3}, {5, 3}});
  addition.begin();
  addition.interrupt(4, Outage::crash, 8_s);
  addition.world.run_for(6_s);
  const Core& core = addition.world.node(3).core();
  EXPECT_EQ(core.list_change().stage, ListChangeStatus::Stage::joining);
  EXPECT_TRUE(core.knows_revocations());
  addition.finish();
}

TEST(ChangeWithLoss, AResyncNamesTheJoiningNodeThatItWaitsFor) {
  Change addition({{2, 2}, {4, 2}});
  addition.lose(0, Loss::rollback);
  addition.begin();
  addition.interrupt(3, Outage::crash, 8_s);
  addition.world.run_for(6_s);
  std::vector<NodeId> awaited;
  for (const PeerStatus& peer : addition.world.node(0).core().status().peers) {
    if (peer.resync_waits) awaited.push_back(peer.id);
  }
  EXPECT_EQ(awaited, std::vector<NodeId>{"ws3"});
  addition.finish();
}

}  // namespace
}  // namespace inkmesh::sim::change_with_loss_test
