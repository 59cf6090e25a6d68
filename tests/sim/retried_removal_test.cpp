// A gap acknowledges the retries of its strokes. So a removal must not become one before it has the copies that `ack` asks for.
#include <gtest/gtest.h>

#include <vector>

#include "model/removal_marks.h"
#include "scene.h"

namespace inkmesh::sim::retried_removal_test {
namespace {

/// In each of them, ws1 and ws3 are too few without ws2.
std::vector<Options> clusters() {
  Options in_zones = calm(3, 3, 2);
  in_zones.machines = 3;
  in_zones.zones = in_zones.ack_zones = 2;
  return {calm(3, 3, 3), in_zones};
}

void expect_no_early_ack(bool permanently) {
  for (Options options : clusters()) {
    SCOPED_TRACE(describe(options));
    options.compact_after_ms = 1000;
    Scene scene(options);
    SimClient& author = scene.world.client("author", 0);
    author.publish("drawing");
    ASSERT_TRUE(scene.acknowledged(author, 4_s));
    for (const NodeIndex other : {0U, 2U}) {
      scene.world.network().cut(1, other);
      scene.world.network().cut(other, 1);
    }
    RangeSet removes({{author.acks().front().origin, {{1, 1}}}});
    if (permanently) core::add_marked(removes, core::kExpunged);
    author.remove("drawing", removes);
    scene.world.run_for(5_s);
    for (const NodeIndex node : {0U, 2U}) {
      author.reconnect(node);
      EXPECT_FALSE(scene.acknowledged(author, 2_s)) << node;
    }
    scene.world.network().heal_all();
    EXPECT_TRUE(scene.acknowledged(author, 10_s));
    EXPECT_TRUE(scene.holds());
  }
}

TEST(RetriedRemoval, IsNotAcknowledgedWithTooFewCopies) {
  expect_no_early_ack(false);
}

// Readers and peers get gaps for its strokes even before compaction.
TEST(RetriedRemoval, NorIsAPermanentOne) {
  expect_no_early_ack(true);
}

}  // namespace
}  // namespace inkmesh::sim::retried_removal_test
