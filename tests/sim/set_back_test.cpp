// Disks that go back without anybody saying so, and what their nodes may do until they have resynced.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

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

TEST(LostRevocations, ANewClusterAcceptsTokensOnceItCanAcknowledge) {
  World world(calm(3, 2, 2));
  const auto accepts = [&] { return world.node(0).core().knows_revocations(); };
  world.node(0).start();
  EXPECT_FALSE(world.run_until_true(accepts, 6_s));
  world.node(1).start();
  EXPECT_TRUE(world.run_until_true(accepts, 3_s));
}

}  // namespace
}  // namespace inkmesh::sim::set_back_test
