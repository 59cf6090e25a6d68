#include <gtest/gtest.h>

#include <algorithm>

#include "core/three_nodes.h"

namespace inkmesh::former_readers_test {
namespace {

const Origin kOrigin = "ws1~aaaaaaaa";

void commit_removal(ThreeNodes& nodes, const Channel& channel, Seq seq, const Origin& named) {
  Stroke removal{channel, kOrigin, seq, 1000 + seq, "ann", seq, ""};
  removal.removes = std::make_shared<const RangeSet>(RangeSet({{named, {{1, 1}}}}));
  const StrokeRun run{{std::make_shared<const Stroke>(std::move(removal))}, false};
  const auto append = first<Append>(nodes.turn({frame_of("ws1", {run})}));
  ASSERT_TRUE(append);
  nodes.turn({Committed{append->ticket}});
}

std::size_t notes_for(ThreeNodes& nodes, const NodeId& peer) {
  return nodes.take<Expunged>(peer).size();
}

TEST(FormerReaders, AHomeTellsOtherNodesOfARemovalForGoodWhenTheyAreUp) {
  ThreeNodes nodes;
  const Channel channel = nodes.channel_of({"me", "ws1"});
  nodes.run(1500);
  commit_removal(nodes, channel, 1, kOrigin);
  nodes.run(200);
  EXPECT_EQ(notes_for(nodes, "ws2"), 0U) << "the stroke was only erased";
  nodes.up = {"ws1"};
  nodes.run(3000);
  commit_removal(nodes, channel, 2, "aaaaaaaa~expunged");
  nodes.run(200);
  nodes.up = {"ws1", "ws2"};
  nodes.run(1000);
  EXPECT_EQ(notes_for(nodes, "ws2"), 1U);
  EXPECT_EQ(notes_for(nodes, "ws1"), 0U) << "a home has the removal";
}

TEST(FormerReaders, ANoticeIsRepeatedUntilASessionHasOutlivedIt) {
  ThreeNodes nodes;
  nodes.run(1500);
  commit_removal(nodes, nodes.channel_of({"me", "ws1"}), 1, "aaaaaaaa~expunged");
  nodes.run(200);
  EXPECT_EQ(notes_for(nodes, "ws2"), 1U);
  nodes.turn({PeerDisconnected{"ws2"}});
  nodes.run(1000);
  EXPECT_EQ(notes_for(nodes, "ws2"), 1U) << "the frame may be lost";
  nodes.up = {"ws1"};
  nodes.run(90'000);
  nodes.up = {"ws1", "ws2"};
  nodes.run(61'000);
  EXPECT_EQ(notes_for(nodes, "ws2"), 1U) << "the peer may have crashed before it stored the removal";
  nodes.turn({PeerDisconnected{"ws2"}});
  nodes.run(1000);
  EXPECT_EQ(notes_for(nodes, "ws2"), 0U);
}

TEST(FormerReaders, OnlyANodeThatHoldsTheChannelCatchesUp) {
  const Channel held = ThreeNodes().channel_of({"ws1", "ws2"});
  const Channel other = ThreeNodes().channel_of({"ws2", "ws1"});
  ThreeNodes nodes({{held, kOrigin, 1, 7, 1000}});
  nodes.run(1500);
  for (const Channel& channel : {held, other})
    nodes.turn({frame_of("ws1", {Expunged{channel}})});
  std::vector<Channel> pulled;
  for (const char* const peer : {"ws1", "ws2"}) {
    for (const Pull& pull : nodes.take<Pull>(peer))
      if (pull.channel != kDeletionsChannel) pulled.push_back(pull.channel);
  }
  EXPECT_EQ(pulled, std::vector<Channel>{held});
}

}  // namespace
}  // namespace inkmesh::former_readers_test
