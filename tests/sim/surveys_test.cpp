// The change feed, lists and connections of a cluster, in the cases that random runs seldom meet.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "scene.h"

namespace inkmesh::sim::surveys_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

surveys::Result ask(Scene& scene, NodeIndex node, const surveys::Request& request) {
  const auto result = std::make_shared<std::optional<surveys::Result>>();
  scene.world.node(node).survey(request, [result](const surveys::Result& answer) { *result = answer; });
  EXPECT_TRUE(scene.world.run_until_true([&] { return result->has_value(); }, 4_s));
  return result->value_or(surveys::Result());
}

/// Reads the feed to its end.
struct Reader {
  std::set<Channel> follow(Scene& scene, NodeIndex node) {
    std::set<Channel> channels;
    for (bool more = true; more;) {
      const surveys::Result result = ask(scene, node, {ChangesWanted{{}, {}, 10}, cursor});
      const auto& page = std::get<surveys::FeedPage>(result.page.value());
      for (const DrawingEntry& entry : page.changes)
        channels.insert(entry.channel);
      cursor = page.cursor;
      more = page.more;
      is_complete = result.complete;
      was_reset = was_reset || page.is_reset;
    }
    return channels;
  }

  Cursor cursor;
  bool is_complete = false;
  bool was_reset = false;
};

std::set<Channel> draw(Scene& scene, NodeIndex node, const std::string& prefix, unsigned count) {
  SimClient& author = scene.world.client("author_" + prefix, node);
  author.set_stay(true);
  std::set<Channel> channels;
  for (unsigned i = 0; i < count; ++i)
    author.publish(*channels.insert(prefix + std::to_string(i)).first);
  EXPECT_TRUE(scene.acknowledged(author, 10_s));
  author.stop();
  return channels;
}

TEST(Feed, StartsAgainForACursorThatHasSkippedChangesOfThePrefix) {
  Scene scene(calm(3, 2, 2));
  draw(scene, 0, "a_", 2);
  draw(scene, 0, "b_", 2);
  scene.world.run_for(2_s);
  const auto read = [&](const std::string& prefix, const Cursor& cursor, bool starts_now = false) {
    return std::get<surveys::FeedPage>(
        ask(scene, 1, {ChangesWanted{{}, prefix, 99}, cursor, {}, starts_now}).page.value());
  };
  Cursor of_a = read("a_", {}).cursor;
  for (const std::string prefix : {"b_", "a", ""}) {
    const surveys::FeedPage page = read(prefix, of_a);
    EXPECT_TRUE(page.is_reset) << prefix;
    EXPECT_EQ(page.changes.size(), prefix.empty() ? 4U : 2U) << prefix;
    EXPECT_FALSE(read(prefix, page.cursor).is_reset) << prefix;
  }
  const auto continues = [](const surveys::FeedPage& page) { return !page.is_reset && page.changes.empty(); };
  EXPECT_TRUE(continues(read("a_1", of_a)));
  EXPECT_TRUE(continues(read("b_", read("a_", {}, true).cursor)));
  of_a.set_label(0);
  EXPECT_TRUE(continues(read("b_", of_a)));
}

TEST(PeerStatus, ComesFromTheAskedNodeOrNotAtAll) {
  Scene scene(calm(3, 2, 2));
  const surveys::Request request{StatusWanted{"drawing"}, {}, {"ws3"}};
  EXPECT_EQ(ask(scene, 0, request).status.value().json, "ws3 drawing");
  scene.world.node(2).crash(false);
  const surveys::Result silent = ask(scene, 0, request);
  EXPECT_EQ(silent.status_of, "ws3");
  EXPECT_FALSE(silent.status);
}

TEST(PeerStatus, AndListsHaveSeparateBounds) {
  Scene scene(calm(3, 2, 2));
  scene.world.run_for(2_s);
  for (const bool lists_first : {true, false}) {
    std::size_t statuses = 0;
    std::size_t lists = 0;
    const auto count = [&](const surveys::Result& result) {
      if (result.status) ++statuses;
      if (result.page && result.complete) ++lists;
    };
    for (const bool is_list : {lists_first, !lists_first}) {
      const surveys::Request request =
          is_list ? surveys::Request{ConnectionsWanted{}} : surveys::Request{StatusWanted{}, {}, {"ws3"}};
      for (std::size_t i = 0; i <= surveys::Surveys::kStatusesMax; ++i)
        scene.world.node(0).survey(request, count);
    }
    scene.world.run_for(4_s);
    EXPECT_EQ(lists, surveys::Surveys::kRunningMax);
    EXPECT_EQ(statuses, surveys::Surveys::kStatusesMax);
  }
}

TEST(Feed, HasEachChangeOnceAtAnyNodeAlsoAfterRestarts) {
  Scene scene(calm(5, 2, 2));
  Reader reader;
  const std::set<Channel> drawn = draw(scene, 1, "a", 30);
  scene.world.run_for(1_s);
  EXPECT_EQ(reader.follow(scene, 0), drawn);
  EXPECT_TRUE(reader.is_complete);
  for (NodeIndex node = 0; node < 5; ++node)
    scene.world.node(node).crash(false);
  scene.world.start();
  scene.world.run_for(5_s);
  EXPECT_THAT(reader.follow(scene, 3), IsEmpty());
  const std::set<Channel> later = draw(scene, 2, "b", 30);
  EXPECT_EQ(reader.follow(scene, 4), later);
  EXPECT_EQ(reader.cursor.size(), 5U);
  EXPECT_FALSE(reader.was_reset);
}

TEST(Feed, ASilentNodeKeepsItsPositionAndTooManyMakeAPageIncomplete) {
  Scene scene(calm(3, 2, 2));
  Reader reader;
  draw(scene, 0, "a", 20);
  scene.world.run_for(1_s);
  reader.follow(scene, 0);
  const Cursor before = reader.cursor;
  scene.world.node(1).pause(scene.world.now() + 20_s);
  reader.follow(scene, 0);
  EXPECT_TRUE(reader.is_complete);
  scene.world.node(2).crash(true);
  reader.follow(scene, 0);
  EXPECT_FALSE(reader.is_complete);
  EXPECT_EQ(reader.cursor, before);
}

TEST(Feed, ADiskThatIsSetBackUsesItsNumbersAgain) {
  Scene scene(calm(1, 1, 1));
  SimNode& node = scene.world.node(0);
  Reader reader;
  draw(scene, 0, "kept", 1);
  const auto backup = node.store().backup();
  draw(scene, 0, "lost", 2);
  reader.follow(scene, 0);
  node.crash(false);
  node.store().restore(*backup);
  node.start();
  scene.world.run_for(2_s);
  draw(scene, 0, "new", 3);
  EXPECT_THAT(reader.follow(scene, 0), UnorderedElementsAre("kept0", "new0", "new1", "new2"));
  EXPECT_TRUE(reader.was_reset);
}

TEST(Feed, ANodeWithAnEmptyDiskMakesNoPageComplete) {
  Scene scene(calm(3, 2, 2));
  draw(scene, 1, "a", 20);
  scene.world.node(1).crash(true);
  scene.world.node(2).crash(false);
  scene.world.lose_disk(2);
  scene.world.node(2).start();
  scene.world.run_for(10_s);
  for (const NodeIndex node : {0U, 2U}) {
    EXPECT_FALSE(ask(scene, node, {ChangesWanted{}}).complete) << node;
    EXPECT_FALSE(ask(scene, node, {SizesWanted{}}).complete) << node;
  }
  const BackupAnswer for_backup = ask(scene, 0, {StrokesWanted{}}).backup.value();
  EXPECT_THAT(for_backup.nodes, testing::Contains(testing::FieldsAre("ws3", SurveyAnswer::Quality::partial)));
}

TEST(Feed, HasBothVersionsIfTheCopiesDiffer) {
  const std::map<NodeId, Findings> found = {{"ws1", ChangePage{{{"a", 1}, {"b", 7}}}},
                                            {"ws2", ChangePage{{{"a", 2}, {"b", 7}}}}};
  const auto page = std::get<surveys::FeedPage>(surveys::join({ChangesWanted{}}, {"ws1", "ws2"}, found));
  std::vector<std::uint64_t> versions;
  for (const DrawingEntry& entry : page.changes)
    versions.push_back(entry.version);
  EXPECT_THAT(versions, UnorderedElementsAre(1, 2, 7));
}

TEST(Feed, ForgetsThePositionsOfNodesThatAreNotListed) {
  const Cursor cursor({{"ws1~00000000", 4}, {"ws9~00000000", 7}});
  const auto page = std::get<surveys::FeedPage>(surveys::join({ChangesWanted{}, cursor}, {"ws1"}, {}));
  EXPECT_EQ(page.cursor, Cursor({{"ws1~00000000", 4}}));
}

TEST(Lists, HaveEachDrawingOnceAndInOrder) {
  Scene scene(calm(6, 2, 2));
  const std::set<Channel> drawn = draw(scene, 1, "a", 40);
  draw(scene, 1, "b", 3);
  std::vector<Channel> listed;
  NamesWanted wanted{false, "a", {}, 3};
  do {
    const surveys::Result result =
        ask(scene, static_cast<NodeIndex>(listed.size() % 6), {SizesWanted{SizesWanted::Kind::names, wanted}});
    EXPECT_TRUE(result.complete);
    const auto& page = std::get<surveys::ListPage>(result.page.value());
    EXPECT_LE(page.entries.size(), 3U);
    for (const DrawingEntry& entry : page.entries)
      listed.push_back(entry.channel);
    wanted.after = page.after;
  } while (!wanted.after.empty());
  EXPECT_EQ(listed, std::vector(drawn.begin(), drawn.end()));
}

TEST(Lists, APageEndsWhereTheSlowestNodeHasStopped) {
  const std::map<NodeId, Findings> found = {{"ws1", SizePage{NamePage{{{"a"}}, "b"}}},
                                            {"ws2", SizePage{NamePage{{{"d"}}, {}}}}};
  const auto page = std::get<surveys::ListPage>(surveys::join({SizesWanted{}}, {"ws1", "ws2"}, found));
  ASSERT_EQ(page.entries.size(), 1U) << "ws1 may have c";
  EXPECT_EQ(page.after, "b");
}

TEST(Lists, ANodeThatReturnsNamesNoDrawingThatWasDeletedMeanwhile) {
  Scene scene(calm(3, 3, 2));
  draw(scene, 0, "a", 1);
  scene.world.run_for(1_s);
  scene.world.node(2).crash(false);
  scene.world.client("janitor", 0).delete_channel("a0");
  scene.world.run_for(2_s);
  scene.world.node(2).start();
  EXPECT_FALSE(ask(scene, 2, {SizesWanted{}}).page);
  scene.world.run_for(5_s);
  EXPECT_THAT(std::get<surveys::ListPage>(ask(scene, 2, {SizesWanted{}}).page.value()).entries, IsEmpty());
}

TEST(Connections, AreCompleteOnlyIfAllNodesAnswer) {
  Scene scene(calm(3, 2, 2));
  scene.world.client("ann", 1).subscribe("a");
  scene.world.client("bob", 2).subscribe("b");
  scene.world.run_for(1_s);
  const surveys::Result all = ask(scene, 0, {ConnectionsWanted{}});
  EXPECT_TRUE(all.complete);
  EXPECT_EQ(std::get<surveys::ConnectionList>(all.page.value()).total, 2U);
  scene.world.node(2).pause(scene.world.now() + 20_s);
  const surveys::Result some = ask(scene, 0, {ConnectionsWanted{"a"}});
  EXPECT_FALSE(some.complete);
  const auto& [node, connection] = std::get<surveys::ConnectionList>(some.page.value()).connections.at(0);
  EXPECT_EQ(node, "ws2");
  EXPECT_EQ(connection.client, "ann");
  EXPECT_THAT(connection.open, ElementsAre("a"));
}

TEST(Surveys, RefuseRequestsAndQuestionsOverTheirLimits) {
  Scene scene(calm(1, 1, 1));
  surveys::Surveys surveys(scene.world.node(0).core(), 0);
  for (ConnId conn = 0; conn < surveys::Surveys::kRunningMax; ++conn)
    EXPECT_TRUE(surveys.begin(conn, {}, 0));
  EXPECT_FALSE(surveys.begin(99, {}, 0));
  for (std::uint64_t request = 0; request < surveys::Surveys::kLookupsMax; ++request)
    surveys.take("ws2", SurveyQuestion{request, {}});
  surveys.advance(surveys::Surveys::kWaitMs);
  const surveys::Output output = surveys.take_output();
  EXPECT_EQ(output.lookups.size(), surveys::Surveys::kLookupsMax);
  EXPECT_EQ(output.messages.size(), surveys::Surveys::kRunningMax) << "the refusals";
  EXPECT_EQ(output.results.size(), surveys::Surveys::kRunningMax);
  EXPECT_TRUE(surveys.begin(99, {}, 0));
}

}  // namespace
}  // namespace inkmesh::sim::surveys_test
