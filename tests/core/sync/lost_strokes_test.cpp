#include <gtest/gtest.h>

#include <set>

#include "core/three_nodes.h"
#include "inkmesh/core_status.h"

namespace inkmesh::lost_strokes_test {
namespace {

TEST(LostStrokesOfManyDrawings, AllAreReportedAndAskedForAtAPaceThatPeersTake) {
  constexpr std::size_t drawings = 30;
  std::map<std::string, std::string> meta;
  for (std::size_t slot = 0; slot < drawings; ++slot)
    meta["lost " + std::to_string(slot)] = "1000 3 drawing_" + std::to_string(slot) + " ws9~cccccccc 4 5 6";
  ThreeNodes nodes({}, meta);
  std::set<std::pair<Channel, Seq>> asked;
  for (int tick = 0; tick < 200; ++tick) {
    nodes.run(50);
    const std::vector<Fetch> fetches = nodes.take<Fetch>("ws1");
    EXPECT_LE(fetches.size(), 16U) << "a peer drops further ones";
    for (const Fetch& fetch : fetches)
      asked.emplace(fetch.channel, fetch.first);
  }
  EXPECT_EQ(asked.size(), 3 * drawings);
  EXPECT_EQ(nodes.core->status().lost_strokes.size(), drawings);
}

}  // namespace
}  // namespace inkmesh::lost_strokes_test
