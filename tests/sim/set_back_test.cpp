// Disks that go back without anybody saying so, and what their nodes may do until they have resynced.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::set_back_test {
namespace {

const Channel kDrawing = "drawing_1";

/// `author` draws at one home. The disk of the other home goes back, and the third node has none of the strokes.
class SetBack : public Scene, public testing::Test {
 protected:
  SetBack() : Scene(calm(3, 2, 2)) {
    author.set_stay(true);
    draw(3);
    world.run_for(1_s);
    snapshot = victim.store().backup();
  }

  void draw(unsigned strokes) {
    for (unsigned stroke = 0; stroke < strokes; ++stroke) {
      author.publish(kDrawing);
      ASSERT_TRUE(acknowledged(author, 2_s));
    }
  }
  /// The other home stays down.
  void lose_strokes() {
    draw(5);
    world.run_for(200_ms);
    other_home.crash(false);
    set_back();
  }
  void set_back() {
    victim.crash(false);
    world.set_back(victim_index, *snapshot);
  }
  /// The checker also sees every answer.
  void expect_noticed() {
    SimClient& reader = world.client("reader", victim_index);
    reader.set_stay(true);
    reader.subscribe(kDrawing);
    world.client("other reader", witness_index).subscribe(kDrawing);
    world.run_for(6_s);
    ASSERT_TRUE(holds());
    const CoreStatus status = victim.core().status();
    EXPECT_TRUE(status.needs_resync);
    EXPECT_EQ(status.resync_reason, ResyncReason::set_back);
    EXPECT_FALSE(reader.subscription(kDrawing).complete);
    world.start();
    EXPECT_TRUE(converges(10_s));
  }
  bool has_reset_feed() {
    return victim.store().meta().count(std::string(kSetBackEntry)) != 0;
  }

  const NodeIndex victim_index = world.homes(kDrawing).at(1);
  const NodeIndex witness_index = non_home(kDrawing);
  SimNode& victim = world.node(victim_index);
  SimNode& other_home = world.node(world.homes(kDrawing).at(0));
  SimClient& author = world.client("author", world.homes(kDrawing).at(0));
  std::shared_ptr<const store::MemoryStore::Backup> snapshot;
};

TEST_F(SetBack, APeerWithoutTheStrokesIsAWitness) {
  lose_strokes();
  victim.start();
  expect_noticed();
  EXPECT_TRUE(has_reset_feed());
}

TEST_F(SetBack, ThePeerThatCountedACopyKnowsOfItsCommit) {
  draw(5);
  snapshot = victim.store().backup();
  draw(1);
  set_back();
  world.node(witness_index).crash(false);
  victim.start();
  world.run_for(3_s);
  EXPECT_TRUE(victim.core().status().needs_resync);
}

TEST_F(SetBack, NewCommitsAndRestartsDoNotHideIt) {
  lose_strokes();
  world.network().cut(victim_index, witness_index);
  SimClient& lonely = world.client("lonely", victim_index);
  lonely.set_stay(true);
  for (unsigned process = 0; process < 3; ++process) {
    victim.crash(false);
    victim.start();
    for (unsigned stroke = 0; stroke < 20; ++stroke) {
      lonely.publish("drawing_2");
      world.run_for(200_ms);
    }
  }
  ASSERT_GT(victim.store().position(), world.node(witness_index).state().node(victim.id()).witnessed.commits);
  world.network().heal_all();
  expect_noticed();
}

TEST_F(SetBack, WitnessesRememberThroughAPowerCut) {
  draw(5);
  world.run_for(6_s);
  for (NodeIndex node = 0; node < world.size(); ++node)
    world.node(node).crash(true);
  set_back();
  victim.start();
  world.node(witness_index).start();
  expect_noticed();
}

TEST_F(SetBack, ACrashBeforeTheVerdictIsStoredDoesNotHideIt) {
  lose_strokes();
  world.network().cut(victim_index, witness_index);
  victim.start();
  world.run_for(1_s);
  victim.store().refuse_next(store::WriteResult::full, 1000);
  world.network().heal_all();
  world.run_for(3_s);
  victim.crash(false);
  ASSERT_NE(victim.state().complete_for, 0U);
  victim.store().refuse_next(store::WriteResult::full, 0);
  victim.start();
  expect_noticed();
}

TEST_F(SetBack, TheSameSnapshotIsNoticedAgainAfterTheResync) {
  for (unsigned round = 0; round < 2; ++round) {
    lose_strokes();
    victim.start();
    world.run_for(3_s);
    EXPECT_TRUE(victim.core().status().needs_resync) << round;
    world.start();
    world.run_for(10_s);
    EXPECT_FALSE(victim.core().status().needs_resync) << round;
  }
}

TEST_F(SetBack, CrashesAloneRaiseNoAlarm) {
  for (unsigned effects = 0; effects < 12; ++effects) {
    effects == 0 ? victim.crash_at_commit() : victim.crash_after_effects(effects);
    draw(12);
    ASSERT_FALSE(victim.up());
    victim.start();
    EXPECT_FALSE(world.run_until_true([&] { return victim.core().status().needs_resync; }, 3_s)) << effects;
  }
  EXPECT_FALSE(has_reset_feed());
}

/// The simulator cannot copy a process, so the witness's answer is made up.
TEST_F(SetBack, AProcessThatWasRolledBackStops) {
  Hello answer = other_home.hello().value();
  answer.accepts = victim.hello().value().epoch;
  answer.profile.witnessed = {answer.accepts, victim.store().position() + 1};
  victim.feed(PeerAnswered{answer});
  world.run_for(100_ms);
  ASSERT_FALSE(victim.up());
  EXPECT_THAT(world.checker().first_violation().value().text, testing::HasSubstr("rolled back"));
}

enum class Bystander { none, down, cut_off, paused };

/// ws1 acknowledges strokes together with ws2, and no other node learns of them. Then ws2 fails, and the disk of ws1 goes back.
class WithoutWitness : public testing::TestWithParam<std::tuple<unsigned, Bystander>> {};

TEST_P(WithoutWitness, NoHistoryIsCompleteUntilItReturns) {
  const auto [nodes, bystander] = GetParam();
  Scene scene(calm(nodes, 2, 2));
  World& world = scene.world;
  const auto snapshot = world.node(0).store().backup();
  for (NodeIndex other = 2; other < nodes; ++other) {
    if (bystander == Bystander::down) world.node(other).crash(true);
    if (bystander == Bystander::paused) world.node(other).pause(world.now() + 8_s);
    for (const NodeIndex writer : {0U, 1U}) {
      world.network().cut(writer, other);
      world.network().cut(other, writer);
    }
  }
  world.run_for(3_s);
  SimClient& author = world.client("author", 0);
  author.set_stay(true);
  for (unsigned stroke = 0; stroke < 20; ++stroke)
    author.publish(kDrawing);
  ASSERT_TRUE(scene.acknowledged(author, 3_s));
  world.node(1).crash(true);
  world.node(0).crash(true);
  world.set_back(0, *snapshot);
  world.run_for(6_s);
  world.network().heal_all();
  std::vector<SimClient*> readers;
  for (NodeIndex node = 0; node < nodes; ++node) {
    if (node == 1) continue;
    world.node(node).start();
    readers.push_back(&world.client("reader" + std::to_string(node), node));
    readers.back()->set_stay(true);
    readers.back()->subscribe(kDrawing);
  }
  world.run_for(10_s);
  ASSERT_TRUE(scene.holds());
  for (const SimClient* const reader : readers) {
    EXPECT_TRUE(reader->subscription(kDrawing).live);
    EXPECT_FALSE(reader->subscription(kDrawing).complete);
    EXPECT_THAT(world.node(reader->node()).core().status().missing_witnesses, testing::ElementsAre("ws2"));
  }
  world.start();
  EXPECT_TRUE(scene.converges(10_s));
}

INSTANTIATE_TEST_SUITE_P(Clusters, WithoutWitness,
                         testing::Values(std::tuple(2U, Bystander::none), std::tuple(3U, Bystander::down),
                                         std::tuple(3U, Bystander::cut_off), std::tuple(3U, Bystander::paused),
                                         std::tuple(5U, Bystander::cut_off), std::tuple(10U, Bystander::cut_off)));

bool is_complete_at(Scene& scene, NodeIndex node) {
  SimClient& reader = scene.world.client("reader" + std::to_string(scene.world.clients().size()), node);
  reader.set_stay(true);
  reader.subscribe(kDrawing);
  return scene.world.run_until_true([&] { return reader.subscription(kDrawing).complete; }, 3_s);
}

TEST(Restarts, OneAfterTheOtherLeaveHistoriesComplete) {
  Scene scene(calm(3, 2, 2));
  for (NodeIndex node = 0; node < 3; ++node) {
    scene.world.node(node).crash(false);
    EXPECT_TRUE(is_complete_at(scene, (node + 1) % 3)) << node;
    EXPECT_TRUE(is_complete_at(scene, (node + 2) % 3)) << node;
    scene.world.node(node).start();
    ASSERT_TRUE(scene.world.run_until_true([&] { return scene.world.node(node).core().status().ready; }, 3_s));
  }
}

/// ws2 has run throughout, but cannot tell this from a partition behind which the others have acknowledged strokes.
TEST(Restarts, BesideAFailureLeaveHistoriesIncompleteAtAllNodes) {
  Options options = calm(3, 3, 2);
  options.people = 1;
  Scene scene(options);
  scene.world.node(2).crash(true);
  scene.world.node(0).crash(false);
  scene.world.run_for(3_s);
  scene.world.node(0).start();
  EXPECT_FALSE(is_complete_at(scene, 0));
  EXPECT_FALSE(is_complete_at(scene, 1));
  EXPECT_THAT(scene.world.node(1).core().status().missing_witnesses, testing::ElementsAre("ws3"));
  // Nobody waits for the missing node, not even for an empty document.
  const Person& person = scene.world.person("yjs:new", 0);
  EXPECT_TRUE(scene.world.run_until_true([&] { return person.is_done(); }, 500_ms));
  scene.world.start();
  EXPECT_TRUE(scene.converges(5_s));
}

TEST(Restarts, BesideAFailureLeaveHistoriesCompleteIfThereIsAThirdCopy) {
  Scene scene(calm(5, 3, 3));
  scene.world.node(0).crash(true);
  scene.world.node(1).crash(true);
  scene.world.run_for(3_s);
  scene.world.node(1).start();
  for (NodeIndex node = 1; node < 5; ++node)
    EXPECT_TRUE(is_complete_at(scene, node)) << node;
}

/// ws2 is restored from a backup while ws1 is down.
bool accepts_tokens_after_restore(Scene& scene) {
  World& world = scene.world;
  world.node(0).crash(true);
  world.node(1).crash(true);
  world.restore(1, *world.node(1).store().backup());
  world.node(1).start();
  return world.run_until_true([&] { return world.node(1).core().knows_revocations(); }, 10_s);
}

TEST(LostRevocations, ARestoredNodeAcceptsNoTokenWhileTheOtherCopyMayBeAway) {
  Scene scene(calm(3, 2, 2));
  EXPECT_FALSE(accepts_tokens_after_restore(scene));
  EXPECT_TRUE(scene.world.node(2).core().knows_revocations());
  scene.world.start();
  EXPECT_TRUE(scene.world.run_until_true([&] { return scene.world.node(1).core().knows_revocations(); }, 2_s));
}

TEST(LostRevocations, AThirdCopyIsEnough) {
  Scene scene(calm(4, 3, 3));
  EXPECT_TRUE(accepts_tokens_after_restore(scene));
  EXPECT_TRUE(scene.world.node(1).core().status().needs_resync);
}

}  // namespace
}  // namespace inkmesh::sim::set_back_test
