// What a caller gets whose key is not listed: Hellos for the key of a removed node, and nothing for any other.
#include <gtest/gtest.h>

#include "mesh_bench.h"

namespace inkmesh::mesh::former_keys_test {
namespace {

/// The file of ws2 has both nodes, and that of ws1 only itself.
class UnlistedKey : public testing::Test {
 protected:
  UnlistedKey() {
    bench.config = cluster_of({"ws1", "ws2"});
    bench.config.nodes[0].keys = {key_of_ws1.public_text()};
    bench.config.nodes[1].keys = {key_of_ws2.public_text()};
    ClusterConfig shorter = bench.config;
    shorter.nodes.pop_back();
    bench.start_with(shorter, "ws1", kEpoch, "ws1", &key_of_ws1);
  }
  void start_caller() {
    bench.start_with(bench.config, "ws2", kEpoch, "ws2", &key_of_ws2);
  }
  void remember_key_as(const NodeId& node) {
    bench.mesh("ws1").send(SetPeers{{}, 1, {}, {{key_of_ws2.public_text(), node}}});
  }
  std::size_t hellos_of_caller() {
    return bench.hellos("ws1", [](const Hello& hello) { return hello.node == "ws2"; });
  }
  void expect_refusal(KeyRefused::By by) {
    start_caller();
    ASSERT_TRUE(bench.until([&] { return !bench.all<KeyRefused>("ws2").empty(); }));
    EXPECT_EQ(bench.all<KeyRefused>("ws2").front().by, by);
    EXPECT_EQ(hellos_of_caller(), 0U);
  }

  const access::NodeKey key_of_ws1 = access::NodeKey::generate();
  const access::NodeKey key_of_ws2 = access::NodeKey::generate();
  Bench bench{std::vector<NodeId>()};
};

TEST_F(UnlistedKey, AnUnknownOneIsRefusedBeforeAnyMessage) {
  expect_refusal(KeyRefused::By::peer);
}

TEST_F(UnlistedKey, ARefusalCountsOnlyFromTheListedKey) {
  bench.config.nodes[0].keys = {access::NodeKey::generate().public_text()};
  expect_refusal(KeyRefused::By::self);
}

TEST_F(UnlistedKey, AFormerOneGetsAnswersButNoGossipKeyAndSendsNoFrame) {
  remember_key_as("ws2");
  start_caller();
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws2", "ws1") > 0; }));
  bench.mesh("ws2").send(SendFrame{"ws1", frame_of(1)});
  const std::size_t before = hellos_of_caller();
  ASSERT_TRUE(bench.until([&] { return hellos_of_caller() > before + 1; }));
  EXPECT_TRUE(bench.numbers("ws1", "ws2").empty());
  for (const PeerDialled& call : bench.all<PeerDialled>("ws1"))
    EXPECT_EQ(call.has_former_key, call.hello.node == "ws2");
  for (const PeerAnswered& answer : bench.all<PeerAnswered>("ws2"))
    EXPECT_EQ(answer.hello.gossip_key.empty(), answer.hello.node == "ws1");
}

TEST_F(UnlistedKey, AFormerOneSpeaksForNoOtherNode) {
  remember_key_as("ws9");
  start_caller();
  ASSERT_TRUE(bench.until([&] { return !bench.all<StrangerRefused>("ws1").empty(); }));
  EXPECT_EQ(hellos_of_caller(), 0U);
}

}  // namespace
}  // namespace inkmesh::mesh::former_keys_test
