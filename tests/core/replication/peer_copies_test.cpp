#include <gtest/gtest.h>

#include "core/three_nodes.h"

namespace inkmesh::peer_copies_test {
namespace {

FrameReceived stroke_from_ws1(const Channel& channel, const Origin& origin = "ws1~aaaaaaaa") {
  return frame_of(
      "ws1", {StrokeRun{{std::make_shared<const Stroke>(Stroke{channel, origin, 1, 1000, "ann", 1, "{}"})}, false}});
}

TEST(PeerCopies, ACopyIsSpareIfTheOriginGetsEnoughFromEarlierHomes) {
  ThreeNodes nodes;
  nodes.run(1500);
  const auto is_spare = [&nodes](const std::vector<NodeId>& homes) {
    return all<Append>(nodes.turn({stroke_from_ws1(nodes.channel_of(homes))})).at(0).awaited_by == AwaitedBy::nobody;
  };
  EXPECT_TRUE(is_spare({"ws1", "ws2"}));
  EXPECT_TRUE(is_spare({"ws2", "me"}));
  EXPECT_FALSE(is_spare({"me", "ws2"}));
  EXPECT_FALSE(is_spare({"ws1", "me"}));
  nodes.up = {"ws1"};
  nodes.run(3000);
  EXPECT_FALSE(is_spare({"ws2", "ws1"})) << "this node stands in for ws2";
}

TEST(PeerCopies, AnAppendIsSpareOnlyIfAllOfItsStrokesAre) {
  ThreeNodes nodes;
  nodes.run(1500);
  const Effects effects = nodes.turn({stroke_from_ws1(nodes.channel_of({"ws2", "ws1"}), "ws9~cccccccc"),
                                      stroke_from_ws1(nodes.channel_of({"ws1", "ws2"}))});
  EXPECT_NE(all<Append>(effects).at(0).awaited_by, AwaitedBy::nobody);
}

}  // namespace
}  // namespace inkmesh::peer_copies_test
