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

TEST(LostStrokesOfOneDrawing, RangesAreAskedForStrokeByStroke) {
  ThreeNodes nodes({}, {{"lost 0", "1000 22 drawing ws8~cccccccc 4 7-25 9-3 ws9~cccccccc 1-2"}});
  nodes.run(5000);
  std::set<std::pair<Origin, Seq>> asked;
  for (const Fetch& fetch : nodes.take<Fetch>("ws1"))
    asked.emplace(fetch.origin, fetch.first);
  EXPECT_EQ(asked.size(), 22U);
}

TEST(DiskLossReport, EndsAfter30Days) {
  constexpr TimeUs day_us = TimeUs{86'400} * 1'000'000;
  ThreeNodes nodes({}, {{"disk loss", "1000 0 ws1 ws2"}});
  for (const TimeUs days : {29U, 31U}) {
    Effects effects;
    nodes.core->step(Tick{}, Now{1000, days * day_us}, effects);
    EXPECT_EQ(nodes.core->status().disk_loss.has_value(), days == 29);
  }
}

}  // namespace
}  // namespace inkmesh::lost_strokes_test
