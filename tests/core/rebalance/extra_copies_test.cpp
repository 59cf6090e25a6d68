// When a node drops its copy of a drawing whose homes are other nodes.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/rebalance/scripted_peers.h"

namespace inkmesh::extra_copies_test {
namespace {

constexpr unsigned kDrawings = 30;
constexpr MonotonicMs kKeptMs = 8000;
const NodeList kList{{"me", "ws1", "ws2", "ws3"}};

struct Holder : ScriptedPeers {
  explicit Holder(const NodeList& list = kList) : ScriptedPeers(list, kDrawings, kKeptMs) {}

  /// The drawings of which the node is no home.
  std::set<Channel> extra() const {
    std::set<Channel> drawings;
    for (unsigned number = 0; number < kDrawings; ++number) {
      const std::vector<NodeId> homes = core->homes(drawing(number));
      if (std::count(homes.begin(), homes.end(), "me") == 0) drawings.insert(drawing(number));
    }
    return drawings;
  }
  std::size_t dropped() const {
    return core->status().copies_given_away;
  }
};

TEST(ExtraCopy, ItIsDroppedOnceItIsOldAndAllPeersKnow) {
  Holder node;
  node.run(kKeptMs / 4);
  EXPECT_EQ(node.dropped(), 0U);
  node.run(2 * kKeptMs);
  ASSERT_FALSE(node.extra().empty());
  EXPECT_EQ(node.dropped(), node.extra().size());
  EXPECT_EQ(node.core->status().channels, kDrawings - node.extra().size());
  for (const auto& [id, peer] : node.peers)
    EXPECT_EQ(peer.dropping, node.extra()) << id;
}

TEST(ExtraCopy, AllStayWhileAnythingIsInDoubt) {
  const std::map<std::string, std::function<void(Holder&)>> doubts = {
      {"a peer is down", [](Holder& node) { node.peers["ws3"].is_up = false; }},
      {"a peer has lost its disk", [](Holder& node) { node.peers["ws3"].profile.may_lack_strokes = true; }},
      {"a peer has another list", [](Holder& node) { node.peers["ws3"].in_force.replicas = 3; }},
      {"a peer does not agree", [](Holder& node) { node.peers["ws3"].lets_copies_go = false; }},
      {"the list changes",
       [](Holder& node) {
         node.feed(ListChanged{{kList.nodes, 3}});
       }},
  };
  for (const auto& [what, cause] : doubts) {
    Holder node;
    cause(node);
    node.run(3 * kKeptMs);
    EXPECT_EQ(node.dropped(), 0U) << what;
    node.peers["ws3"] = {kList};
    node.feed(ListChanged{kList});
    node.run(2 * kKeptMs);
    EXPECT_EQ(node.dropped(), node.extra().size()) << what << ", and then all is well";
  }
}

TEST(ExtraCopy, EachHomeMustConfirmItWithItsPresentProcess) {
  Holder node;
  node.peers["ws1"] = {kList, "dddddddd"};
  node.peers["ws1"].confirms = false;
  node.run(3 * kKeptMs);
  std::set<Channel> elsewhere;
  for (const Channel& drawing : node.extra()) {
    const std::vector<NodeId> homes = node.core->homes(drawing);
    if (std::count(homes.begin(), homes.end(), "ws1") == 0) elsewhere.insert(drawing);
  }
  ASSERT_LT(elsewhere.size(), node.extra().size());
  EXPECT_EQ(node.peers["ws2"].dropping, elsewhere);
  EXPECT_EQ(node.dropped(), elsewhere.size());
}

TEST(ExtraCopy, WithoutHomesNoCopyIsDropped) {
  Holder node({kList.nodes, 0, 1});
  node.run(3 * kKeptMs);
  EXPECT_EQ(node.core->status().channels, kDrawings);
}

}  // namespace
}  // namespace inkmesh::extra_copies_test
