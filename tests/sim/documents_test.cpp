// People who edit a document of Yjs together, each at another node.
#include <gtest/gtest.h>

#include <vector>

#include "scene.h"

namespace inkmesh::sim::documents_test {
namespace {

const Channel kDrawing = "yjs:plan";

Options with_people(unsigned nodes, unsigned replicas, unsigned ack) {
  Options options = calm(nodes, replicas, ack);
  options.people = nodes;
  return options;
}

std::uint64_t merges(World& world) {
  std::uint64_t merges = 0;
  for (NodeIndex node = 0; node < world.size(); ++node)
    merges += world.node(node).documents().stats().merges;
  return merges;
}

TEST(Documents, NodesMergeWhilePeopleEditAndNoLetterIsLost) {
  Scene scene(with_people(3, 2, 2));
  std::vector<Person*> people;
  for (NodeIndex node = 0; node < 3; ++node)
    people.push_back(&scene.world.person(kDrawing, node));
  for (int round = 0; round < 100; ++round) {
    for (Person* person : people)
      round % 5 == 4 ? person->erase() : person->write(1);
    scene.world.run_for(20_ms);
  }
  ASSERT_TRUE(scene.converges(3_s));
  EXPECT_GT(merges(scene.world), 3U);
  scene.world.add_newcomers();
  ASSERT_TRUE(scene.converges(3_s));
  EXPECT_EQ(scene.world.people().size(), 6U);
  EXPECT_EQ(scene.world.people().back()->summary().inserted().ranges().size(), 3U);
}

TEST(Documents, SavedEditsSurviveTheLossOfAnyOneMachine) {
  for (NodeIndex lost = 0; lost < 3; ++lost) {
    SCOPED_TRACE(lost);
    Options options = with_people(3, 2, 2);
    options.lose_one_for_good = true;
    Scene scene(options);
    Person& author = scene.world.person(kDrawing, 0);
    for (int i = 0; i < 30; ++i) {
      author.write(2);
      scene.world.run_for(5_ms);
    }
    ASSERT_TRUE(scene.world.run_until_true([&] { return author.is_done(); }, 3_s)) << author.describe();
    author.leave();
    scene.world.node(lost).crash(true);
    scene.world.lose_disk(lost);
    const Person& newcomer = scene.world.person(kDrawing, (lost + 1) % 3);
    ASSERT_TRUE(scene.converges(10_s));
    EXPECT_EQ(newcomer.summary(), author.summary());
  }
}

TEST(Documents, EditsThatWereShownButNotStoredComeBackFromTheirReaders) {
  Scene scene(with_people(3, 2, 2));
  World& world = scene.world;
  Person& author = world.person(kDrawing, 0);
  Person& reader = world.person(kDrawing, 1);
  author.write(1);
  ASSERT_TRUE(scene.converges(3_s));
  const auto refuse_writes = [&world](unsigned times) {
    for (const NodeIndex node : {1U, 2U})
      world.node(node).store().refuse_next(store::WriteResult::full, times);
  };
  refuse_writes(1000);
  author.write(1);
  ASSERT_TRUE(world.run_until_true([&] { return reader.summary() == author.summary(); }, 1_s));
  author.leave();
  world.node(0).crash(true);
  world.lose_disk(0);
  world.run_for(100_ms);
  refuse_writes(0);
  world.node(0).start();
  world.run_for(15_s);
  const Person& newcomer = world.person(kDrawing, 0);
  ASSERT_TRUE(scene.converges(10_s));
  EXPECT_EQ(newcomer.summary(), author.summary());
}

}  // namespace
}  // namespace inkmesh::sim::documents_test
