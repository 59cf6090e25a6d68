// Links and gossip between whole meshes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <numeric>
#include <string>

#include "mesh_bench.h"

namespace inkmesh::mesh::mesh_test {
namespace {

using std::chrono::milliseconds;
using ::testing::HasSubstr;

TEST(Mesh, LinksComeUpBetweenAllNodes) {
  Bench bench({"ws1", "ws2", "ws3"});
  EXPECT_TRUE(bench.until([&] {
    return bench.connects("ws1", "ws2") == 1 && bench.connects("ws1", "ws3") == 1 &&
           bench.connects("ws2", "ws1") == 1 && bench.connects("ws3", "ws2") == 1;
  }));
  EXPECT_EQ(bench.disconnects("ws1", "ws2"), 0U);
  const auto answers = bench.all<PeerAnswered>("ws1");
  EXPECT_EQ(answers.front().hello.accepts, kEpoch);
}

TEST(Mesh, GossipReachesEveryPeerAndNotItsSender) {
  Bench bench({"ws1", "ws2", "ws3"});
  ASSERT_TRUE(bench.gossip_arrives("ws1", "ws2"));
  ASSERT_TRUE(bench.gossip_arrives("ws1", "ws3"));
  EXPECT_EQ(bench.heartbeats("ws1", "ws1"), 0U);
  EXPECT_GT(bench.mesh("ws1").stats().gossip_bytes_sent, 0U);
  EXPECT_GT(bench.mesh("ws3").stats().gossip_bytes_received, 0U);
}

TEST(Mesh, FramesArriveWholeAndInOrder) {
  constexpr std::uint64_t kFrames = 2'000;
  Bench bench({"ws1", "ws2"});
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  for (std::uint64_t n = 1; n <= kFrames; ++n)
    bench.mesh("ws1").send(SendFrame{"ws2", frame_of(n, n % 3000)});
  ASSERT_TRUE(bench.until([&] { return bench.numbers("ws2", "ws1").size() == kFrames; }));
  std::vector<std::uint64_t> expected(kFrames);
  std::iota(expected.begin(), expected.end(), 1U);
  EXPECT_EQ(bench.numbers("ws2", "ws1"), expected);
  EXPECT_EQ(bench.mesh("ws1").stats().peers[0].send_failed, 0U);
  EXPECT_EQ(bench.mesh("ws1").stats().peers[0].bytes_sent, bench.mesh("ws2").stats().peers[0].bytes_received);
}

TEST(Mesh, AFrameOfTheLargestSizeArrives) {
  Bench bench({"ws1", "ws2"});
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  Frame frame = frame_of(1);
  frame.messages.resize(63, SignalMessage{"drawing_a", {"ann", {}, '"' + std::string(60'000, 'x') + '"'}});
  bench.mesh("ws1").send(SendFrame{"ws2", frame});
  EXPECT_TRUE(bench.until([&] { return bench.numbers("ws2", "ws1").size() == 1; }));
}

TEST(Mesh, TheEndOfAPeerAndItsReturnAreReported) {
  Bench bench({"ws1", "ws2"});
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  for (std::size_t restarts = 1; restarts <= 3; ++restarts) {
    bench.stop("ws2");
    ASSERT_TRUE(bench.until([&] { return bench.disconnects("ws1", "ws2") == restarts; }));
    bench.start("ws2", "0000000" + std::to_string(restarts));
    ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == restarts + 1; }));
    EXPECT_EQ(bench.all<PeerAnswered>("ws1").back().hello.epoch, "0000000" + std::to_string(restarts));
    // Frames and gossip flow again, both ways.
    bench.mesh("ws1").send(SendFrame{"ws2", frame_of(restarts)});
    ASSERT_TRUE(bench.until([&] { return bench.numbers("ws2", "ws1").size() == 1; }));
    ASSERT_TRUE(bench.gossip_arrives("ws2", "ws1"));
    ASSERT_TRUE(bench.gossip_arrives("ws1", "ws2"));
  }
}

/// ZeroMQ does not connect again after an error in the protocol.
TEST(Mesh, GossipIsHeardAfterAProcessThatEncryptedItByMistake) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2"});
  bench.start("ws1");
  const access::NodeKey key = access::NodeKey::generate();
  ClusterConfig with_keys = bench.config;
  for (NodeSettings& node : with_keys.nodes)
    node.keys = {key.public_text()};
  bench.start_with(with_keys, "ws2", kEpoch, "ws2", &key);
  bench.run_for(milliseconds(1000));
  bench.stop("ws2");
  bench.start("ws2", "00000002");
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  EXPECT_TRUE(bench.gossip_arrives("ws2", "ws1"));
  EXPECT_TRUE(bench.mesh("ws1").stats().peers.front().is_heard);
}

TEST(Mesh, FramesForAPeerThatIsAwayAreNotKept) {
  Bench bench({"ws1", "ws2"});
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  bench.stop("ws2");
  ASSERT_TRUE(bench.until([&] { return bench.disconnects("ws1", "ws2") == 1; }));
  for (std::uint64_t n = 1; n <= 10; ++n)
    bench.mesh("ws1").send(SendFrame{"ws2", frame_of(n)});
  bench.start("ws2");
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 2; }));
  bench.mesh("ws1").send(SendFrame{"ws2", frame_of(11)});
  ASSERT_TRUE(bench.until([&] { return !bench.numbers("ws2", "ws1").empty(); }));
  EXPECT_EQ(bench.numbers("ws2", "ws1"), std::vector<std::uint64_t>{11});
}

TEST(Mesh, ANodeDialsItsOwnAddressOnceAndHearsWhichProcessAnswers) {
  Bench bench({"ws1"});
  ASSERT_TRUE(bench.until([&] { return !bench.all<PeerAnswered>("ws1").empty(); }));
  EXPECT_EQ(bench.all<PeerAnswered>("ws1")[0].hello.epoch, kEpoch);

  // On another machine, with the cluster file of the first.
  ClusterConfig config = bench.config;
  config.nodes[0].gossip.listen.port = free_port();
  config.nodes[0].mesh.listen.port = free_port();
  bench.start_with(config, "ws1", "00000002", "second");
  ASSERT_TRUE(bench.until([&] { return !bench.all<PeerAnswered>("second").empty(); }));
  EXPECT_EQ(bench.all<PeerAnswered>("second")[0].hello.epoch, kEpoch);
  const auto dialled = bench.all<PeerDialled>("ws1");
  EXPECT_EQ(dialled.back().hello.epoch, "00000002");
  EXPECT_EQ(dialled.back().address, "127.0.0.1");
  EXPECT_FALSE(dialled.back().first) << "it will carry no frames";
}

TEST(Mesh, AProbeMovesTheLinkOnlyWhenAnotherProcessAnswers) {
  Bench bench({"ws1", "ws2"});
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  bench.mesh("ws1").send(ProbePeer{"ws2"});
  ASSERT_TRUE(bench.until(
      [&] { return bench.hellos("ws2", [](const Hello& hello) { return hello.node == "ws1" && hello.probe; }) == 1; }));
  bench.settle();
  EXPECT_EQ(bench.disconnects("ws1", "ws2"), 0U);
}

TEST(Mesh, AnAddressInUseIsNamed) {
  Bench bench({"ws1"});
  try {
    bench.start_with(bench.config, "ws1", kEpoch, "second");
    FAIL() << "bound twice";
  } catch (const std::runtime_error& error) {
    EXPECT_THAT(error.what(), HasSubstr("tcp://127.0.0.1:" + std::to_string(bench.settings("ws1").gossip.listen.port)));
  }
  ClusterConfig config = bench.config;
  config.nodes[0].gossip = loopback();
  try {
    bench.start_with(config, "ws1", kEpoch, "second");
    FAIL() << "bound twice";
  } catch (const std::runtime_error& error) {
    EXPECT_THAT(error.what(), HasSubstr("tcp://127.0.0.1:" + std::to_string(bench.settings("ws1").mesh.listen.port)));
  }
}

TEST(Mesh, ANodeThatIsNotInTheListIsRefused) {
  Bench bench({"ws1"});
  EXPECT_THROW(bench.start("ws9"), std::runtime_error);
}

TEST(Mesh, LinksRunOverIpv6) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2"});
  for (NodeSettings& node : bench.config.nodes) {
    node.gossip.listen.host = node.gossip.advertise.host = "::1";
    node.mesh.listen.host = node.mesh.advertise.host = "::1";
  }
  try {
    bench.start("ws1");
  } catch (const std::runtime_error& error) {
    GTEST_SKIP() << "no IPv6 here: " << error.what();
  }
  bench.start("ws2");
  EXPECT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  EXPECT_TRUE(bench.gossip_arrives("ws1", "ws2"));
}

TEST(Mesh, AnIpv4AddressIsReportedAsOneByAListenerOfAnyFamily) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2"});
  bench.config.nodes[0].mesh.listen.host = "::";
  try {
    bench.start("ws1");
  } catch (const std::runtime_error& error) {
    GTEST_SKIP() << "no IPv6 here: " << error.what();
  }
  bench.start("ws2");
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws2", "ws1") == 1; }));
  for (const PeerDialled& event : bench.all<PeerDialled>("ws1"))
    EXPECT_EQ(event.address, "127.0.0.1");
}

}  // namespace
}  // namespace inkmesh::mesh::mesh_test
