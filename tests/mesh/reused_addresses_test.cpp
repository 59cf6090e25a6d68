// Changes of the node list in which an address passes from one node to another. Each runs with keys and without.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "mesh/gossip.h"
#include "mesh/limits.h"
#include "mesh_bench.h"

namespace inkmesh::mesh::reused_addresses_test {
namespace {

/// ws1 observes the others. The parameter is true if the nodes have keys.
class ReusedAddresses : public ::testing::TestWithParam<bool> {
 protected:
  ReusedAddresses() {
    bench.config = cluster_of({"ws1", "ws2", "ws3"});
    for (NodeSettings& node : bench.config.nodes)
      give_key(node);
    for (const NodeSettings& node : bench.config.nodes)
      start(node.id);
  }
  void SetUp() override {
    ASSERT_TRUE(gossip_arrives("ws2") && gossip_arrives("ws3"));
  }

  void give_key(NodeSettings& node) {
    if (GetParam()) node.keys = {keys_.try_emplace(node.id, access::NodeKey::generate()).first->second.public_text()};
  }
  void start(const NodeId& id) {
    bench.start_with(bench.config, id, "0000000" + std::to_string(++starts_), id, GetParam() ? &keys_.at(id) : nullptr);
  }
  /// The third node of the list stops, and a node with another id starts at its addresses.
  void replace_third(const NodeId& id) {
    NodeSettings& third = bench.config.nodes[2];
    bench.stop(third.id);
    third.id = id;
    give_key(third);
    start(id);
    bench.mesh("ws1").apply(bench.config.nodes, nullptr);
  }
  void set_peers(std::vector<NodeId> peers) {
    bench.mesh("ws1").send(SetPeers{std::move(peers), 1});
  }
  /// All nodes gossip meanwhile, as real ones do. Otherwise ws1 would connect to the silent ones again, and could miss a heartbeat.
  bool until(const std::function<bool()>& done) {
    return bench.until([&] {
      for (const auto& [id, process] : bench.processes)
        process->mesh->send(SendGossip{heartbeat(id, 1)});
      return done();
    });
  }
  bool gossip_arrives(const NodeId& from) {
    const std::size_t before = bench.heartbeats("ws1", from);
    return until([&] { return bench.heartbeats("ws1", from) > before; });
  }
  /// Sends one heartbeat and another one behind it, and returns how often ws1 got the first.
  std::size_t copies_of_a_heartbeat(const NodeId& from) {
    const auto copies = [&](std::uint64_t version) {
      const auto received = bench.all<GossipReceived>("ws1");
      return static_cast<std::size_t>(std::count_if(received.begin(), received.end(), [&](const GossipReceived& each) {
        return each.message.node == from && std::get<Heartbeat>(each.message.body).interest_version == version;
      }));
    };
    version_ += 2;
    bench.mesh(from).send(SendGossip{heartbeat(from, version_)});
    bench.mesh(from).send(SendGossip{heartbeat(from, version_ + 1)});
    EXPECT_TRUE(until([&] { return copies(version_ + 1) > 0; })) << "gossip of " << from << " was lost";
    return copies(version_);
  }

  Bench bench{{}};

 private:
  std::map<NodeId, access::NodeKey> keys_;
  int starts_ = 0;
  std::uint64_t version_ = 1'000'000'000;  ///< above that of until()
};

TEST_P(ReusedAddresses, ANewNodeStaysHeardWhenTheOldOneAtItsAddressLeavesAndReturns) {
  replace_third("ws4");
  set_peers({"ws2", "ws3", "ws4"});
  ASSERT_TRUE(gossip_arrives("ws4"));
  EXPECT_EQ(copies_of_a_heartbeat("ws4"), 1U);
  set_peers({"ws2", "ws4"});
  EXPECT_EQ(copies_of_a_heartbeat("ws4"), 1U);

  replace_third("ws3");
  set_peers({"ws2", "ws3", "ws4"});
  ASSERT_TRUE(gossip_arrives("ws3"));
  set_peers({"ws2", "ws3"});
  EXPECT_EQ(copies_of_a_heartbeat("ws3"), 1U);
  EXPECT_EQ(copies_of_a_heartbeat("ws2"), 1U);
}

TEST_P(ReusedAddresses, ANameMayStandForTheAddressOfANodeThatLeaves) {
  bench.config.nodes[2].gossip.advertise.host = "localhost";
  replace_third("ws4");
  set_peers({"ws2", "ws3", "ws4"});
  ASSERT_TRUE(gossip_arrives("ws4"));
  set_peers({"ws2", "ws4"});
  EXPECT_EQ(copies_of_a_heartbeat("ws4"), 1U);
}

TEST_P(ReusedAddresses, TwoNodesMaySwapTheirAddresses) {
  bench.stop("ws2");
  bench.stop("ws3");
  std::swap(bench.config.nodes[1].gossip, bench.config.nodes[2].gossip);
  std::swap(bench.config.nodes[1].mesh, bench.config.nodes[2].mesh);
  start("ws2");
  start("ws3");
  bench.mesh("ws1").apply(bench.config.nodes, nullptr);
  bench.seen.erase("ws1");
  ASSERT_TRUE(gossip_arrives("ws2") && gossip_arrives("ws3"));
  EXPECT_EQ(copies_of_a_heartbeat("ws2"), 1U);
  EXPECT_EQ(copies_of_a_heartbeat("ws3"), 1U);
}

INSTANTIATE_TEST_SUITE_P(Gossip, ReusedAddresses, ::testing::Bool(),
                         [](const auto& with) { return with.param ? "WithKeys" : "WithoutKeys"; });

TEST(MissingGossip, IsReportedAlsoIfTheLinkComesUpAgainAndAgain) {
  asio::io_context io;
  Resolver resolver(io);
  const ClusterConfig config = cluster_of({"ws1", "ws2"});
  Gossip gossip(io, resolver, config.nodes[0], false);
  gossip.subscribe("ws2", config.nodes[1].gossip.advertise);
  for (int beats = 0; beats < kGossipLost / kHelloInterval; ++beats) {
    EXPECT_TRUE(gossip.hears("ws2"));
    gossip.look_up_again("ws2", "");
    gossip.expect("ws2");
    gossip.beat();
  }
  EXPECT_FALSE(gossip.hears("ws2"));
  gossip.heard("ws2");
  EXPECT_TRUE(gossip.hears("ws2"));
}

}  // namespace
}  // namespace inkmesh::mesh::reused_addresses_test
