// When nodes throttle their busiest clients.
#include <gtest/gtest.h>

#include <algorithm>

#include "core/clients/linked_cores.h"

namespace inkmesh::backlogs_test {
namespace {

class Backlogs : public linked_cores::LinkedCores {
 protected:
  /// After the news has spread.
  auto nodes_that_throttle() {
    run(2 * linked_cores::kStepMs);
    return std::count_if(nodes_.begin(), nodes_.end(),
                         [](const auto& node) { return node.second.core->has_backlog(); });
  }
};

TEST_F(Backlogs, AllNodesThrottleUntilTheLastStoreHasCaughtUp) {
  EXPECT_EQ(nodes_that_throttle(), 0);
  feed("ws1", StoreBacklog{true});
  EXPECT_EQ(nodes_that_throttle(), 3);
  feed("ws2", StoreBacklog{true});
  feed("ws1", StoreBacklog{false});
  EXPECT_EQ(nodes_that_throttle(), 3);
  feed("ws2", StoreBacklog{false});
  EXPECT_EQ(nodes_that_throttle(), 0);
}

TEST_F(Backlogs, ALongQueueCountsOnlyWhileSeveralAddressesPublish) {
  Op op = 0;
  const auto publish = [&](std::uint64_t share, unsigned strokes) {
    for (; strokes > 0; --strokes) {
      Publish one{1, ++op, "drawing", "ann", op, "{}"};
      one.share = share;
      feed("ws1", std::move(one));
    }
    turn("ws1");
    return nodes_["ws1"].core->has_backlog();
  };
  EXPECT_FALSE(publish(7, 1000)) << "an import on an idle cluster";
  EXPECT_FALSE(publish(0, 1)) << "the node's own strokes come from no address";
  EXPECT_TRUE(publish(8, 1));
  EXPECT_FALSE(nodes_["ws2"].core->has_backlog());
  run(500);
  EXPECT_FALSE(publish(7, 10));
  run(31'000);
  EXPECT_FALSE(publish(7, 1000));
}

TEST_F(Backlogs, AStoreThatHangsSlowsOtherNodesOnlyForSomeSeconds) {
  feed("ws1", StoreBacklog{true});
  run(3000);
  EXPECT_EQ(nodes_that_throttle(), 1);
  EXPECT_TRUE(nodes_["ws1"].core->has_backlog());
}

}  // namespace
}  // namespace inkmesh::backlogs_test
