// Homes and quorums of node lists with machines and zones.
#include "model/layout.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "inkmesh/stroke.h"

namespace inkmesh::core::layout_test {
namespace {

/// Node 0 is `ws0`. Each place is two letters: the zone, and the machine in it.
NodeList list_of(const std::vector<std::string>& places, std::uint32_t replicas = 2, std::uint32_t ack_zones = 1) {
  NodeList list{{}, replicas, 2, ack_zones};
  for (const std::string& place : places) {
    list.nodes.push_back("ws" + std::to_string(list.nodes.size()));
    list.places[list.nodes.back()] = {place, place.substr(0, 1)};
  }
  return list;
}

Layout layout_of(const NodeList& list) {
  return {list, [](const NodeId& id) { return static_cast<NodeIx>(id.back() - '0'); }};
}

std::uint64_t drawing(int number) {
  return channel_hash("drawing_" + std::to_string(number));
}

bool is_enough(Quorum quorum, const std::vector<NodeIx>& nodes) {
  for (const NodeIx node : nodes)
    quorum.add(node);
  return quorum.is_reached();
}

TEST(Layout, OneNodeForEachMachineAndOneMachineForAllKeepTheReleasedHomes) {
  for (const NodeList& list : {list_of({"a1", "a2", "a3", "a4"}), list_of({"a1", "a1", "a1", "a1"})}) {
    const Layout with_places = layout_of(list);
    const Layout without = layout_of({list.nodes, list.replicas, list.ack});
    EXPECT_EQ(with_places.hash(), without.hash());
    for (int i = 0; i < 100; ++i)
      EXPECT_EQ(with_places.order(drawing(i)), without.order(drawing(i)));
  }
}

TEST(Layout, HomesAreOnDifferentMachinesAndInDifferentZones) {
  const std::vector<std::string> places = {"a1", "a1", "a1", "a2", "a3", "b1", "b1", "b2"};
  const Layout layout = layout_of(list_of(places, 4));
  for (int i = 0; i < 1'000; ++i) {
    std::set<std::string> machines;
    std::map<char, int> in_zone;
    for (const NodeIx home : layout.homes(drawing(i))) {
      machines.insert(places[home]);
      ++in_zone[places[home].front()];
    }
    EXPECT_EQ(machines.size(), 4U);
    EXPECT_EQ(in_zone['a'], 2);
  }
}

TEST(Layout, NodesOfOneMachineShareItsChannelsEvenly) {
  const Layout layout = layout_of(list_of({"a1", "a1", "a2", "a2", "a3", "a3"}));
  std::map<NodeIx, int> channels;
  for (int i = 0; i < 9'000; ++i) {
    for (const NodeIx home : layout.homes(drawing(i)))
      ++channels[home];
  }
  for (const NodeIx node : layout.nodes())
    EXPECT_NEAR(channels[node], 3'000, 250) << node;
}

TEST(Quorum, CountsMachinesUnlessThereAreTooFew) {
  const Layout two = layout_of(list_of({"a1", "a1", "a2"}));
  EXPECT_FALSE(is_enough(Quorum(two), {0, 1}));
  EXPECT_TRUE(is_enough(Quorum(two), {0, 2}));
  const Layout one = layout_of(list_of({"a1", "a1", "a1"}));
  EXPECT_TRUE(is_enough(Quorum(one), {0, 1}));
  EXPECT_FALSE(is_enough(Quorum(one), {0, 0}));
}

TEST(Quorum, WaitsForASecondZoneOnlyIfAskedTo) {
  const Layout near = layout_of(list_of({"a1", "a2", "b1"}));
  const Layout far = layout_of(list_of({"a1", "a2", "b1"}, 2, 2));
  EXPECT_TRUE(is_enough(Quorum(near), {0, 1}));
  EXPECT_FALSE(is_enough(Quorum(far), {0, 1}));
  EXPECT_TRUE(is_enough(Quorum(far), {0, 2}));
  EXPECT_NE(near.hash(), far.hash());
}

TEST(Quorum, OfTwoListsNeedsEnoughNodesOfEach) {
  const Layout before = layout_of(list_of({"a1", "a2", "a3"}));
  const Layout next = layout_of({{"ws1", "ws2", "ws3"}, 2, 2});
  EXPECT_FALSE(is_enough(Quorum(before, &next), {0, 1}));
  EXPECT_FALSE(is_enough(Quorum(before, &next), {2, 3}));
  EXPECT_TRUE(is_enough(Quorum(before, &next), {1, 2}));
  EXPECT_TRUE(is_enough(Quorum(before, &next), {0, 1, 3}));
}

}  // namespace
}  // namespace inkmesh::core::layout_test
