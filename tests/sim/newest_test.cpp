// Readers of the newest strokes at nodes that lack some. `inkmesh_sim --readers` has them among random faults.
#include <gtest/gtest.h>

#include <list>
#include <optional>
#include <vector>

#include "newest_readers.h"
#include "scene.h"
#include "support/painting.h"

namespace inkmesh::sim::newest_test {
namespace {

const Channel kChat = "chat";

std::vector<Op> painted_ops(const Strokes& entries) {
  std::vector<Op> ops;
  for (const StrokePtr& stroke : painting::drawing(entries))
    ops.push_back(stroke->op);
  return ops;
}

TEST(Newest, ANodeThatIsNoHomeWaitsForALongHistory) {
  Options options = calm(3, 2, 2);
  options.link_us_min = options.link_us_max = 60_ms;
  options.data_bytes_max = 60'000;
  Scene scene(options);
  SimClient& author = scene.world.client("ann", scene.world.homes(kChat).front());
  for (int stroke = 0; stroke < 300; ++stroke)
    author.publish(kChat, options.data_bytes_max);
  ASSERT_TRUE(scene.acknowledged(author, 30_s));

  const SimUs asked = scene.world.now();
  const NodeIndex node = scene.non_home(kChat);
  SimClient& reader = scene.world.client("bob", node);
  reader.subscribe(kChat, newest(2));
  std::optional<HistoryPage> page;
  scene.world.node(node).server().ask_history(kChat, newest(2), [&page](const HistoryPage& got) { page = got; });
  ASSERT_TRUE(scene.live(reader, kChat, 30_s));
  EXPECT_GT(scene.world.now(), asked + 1500_ms) << "other readers are answered within a second";
  EXPECT_TRUE(reader.subscription(kChat).complete);
  EXPECT_EQ(painted_ops(reader.subscription(kChat).strokes), (std::vector<Op>{299, 300}));
  ASSERT_TRUE(scene.world.run_until_true([&page] { return page.has_value(); }, 1_s));
  EXPECT_TRUE(page->complete);
  EXPECT_EQ(painted_ops(page->strokes), (std::vector<Op>{299, 300}));
}

TEST(Newest, ANodeThatIsCutOffStartsAmongItsStrokesAndSendsTheMissingOnesLater) {
  Scene scene(calm(3, 3, 2));
  SimClient& author = scene.world.client("ann", 1);
  for (int stroke = 0; stroke < 5; ++stroke)
    author.publish(kChat);
  ASSERT_TRUE(scene.converges(3_s));
  scene.world.network().isolate(0);
  scene.world.run_for(3_s);
  author.publish(kChat);
  author.remove(kChat, RangeSet({{author.acks().front().origin, {{5, 5}}}}));
  ASSERT_TRUE(scene.acknowledged(author, 3_s));

  SimClient& reader = scene.world.client("bob", 0);
  reader.subscribe(kChat, newest(2));
  ASSERT_TRUE(scene.live(reader, kChat, 1200_ms));
  EXPECT_FALSE(reader.subscription(kChat).complete);
  EXPECT_EQ(painted_ops(reader.subscription(kChat).strokes), (std::vector<Op>{4, 5}));
  scene.world.network().heal_all();
  ASSERT_TRUE(scene.converges(10_s));
  EXPECT_EQ(painted_ops(reader.subscription(kChat).strokes), (std::vector<Op>{4, 6}));
}

/// Every few milliseconds, each kind of reader asks the first node. NewestRead checks the answers.
void read_often(Scene& scene, std::list<NewestRead>& reads) {
  for (int round = 0; round < 40; ++round) {
    for (const ConnKind kind : {ConnKind::text, ConnKind::stream, ConnKind::http})
      reads.emplace_back(scene.world, 0, kChat, 10, kind);
    scene.world.run_for(5_ms);
  }
}

// In a drawing with removals, strokes that arrive late are not visible before their commit.
TEST(Newest, StrokesThatWaitForTheirCommitDoNotCount) {
  for (const Durability durability : {Durability::sync, Durability::async}) {
    Options options = calm(3, 3, 2);
    options.durability = durability;
    options.clock_skew_ms_max = 2'000;
    options.commit_us_min = options.commit_us_max = 4_ms;
    Scene scene(options);
    SimClient& author = scene.world.client("ann", 1);
    for (int stroke = 0; stroke < 20; ++stroke)
      author.publish(kChat);
    ASSERT_TRUE(scene.acknowledged(author, 3_s));
    author.remove(kChat, RangeSet({{author.acks().front().origin, {{1, 1}}}}));
    ASSERT_TRUE(scene.converges(3_s));

    // As after a pause, the strokes are over a second old for the first node.
    scene.world.node(0).set_clock_offset(2'000);
    for (SimUs delay = 0; delay < 200_ms; delay += 1_ms)
      scene.world.agenda().after(delay, [&author] { author.publish(kChat); });
    std::list<NewestRead> reads;
    read_often(scene, reads);
    ASSERT_TRUE(scene.converges(5_s));
    scene.world.run_for(1_s);
    ASSERT_TRUE(scene.holds());
    for (const NewestRead& read : reads) {
      ASSERT_EQ(read.complete(), true);
      ASSERT_GE(painted_ops(read.entries()).size(), 10U);
    }
  }
}

}  // namespace
}  // namespace inkmesh::sim::newest_test
