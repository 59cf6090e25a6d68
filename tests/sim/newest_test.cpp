// Readers of the newest strokes at nodes that lack some. `inkmesh_sim --readers` has them among random faults.
#include <gtest/gtest.h>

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

}  // namespace
}  // namespace inkmesh::sim::newest_test
