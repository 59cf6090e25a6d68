// How a subscriber notices that gossip has stopped. The test calls beat() itself, and plays the publisher on a plain TCP connection.
#include "mesh/gossip.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <thread>

#include "mesh/limits.h"
#include "mesh_bench.h"
#include "raw_peer.h"

namespace inkmesh::mesh::gossip_test {
namespace {

using namespace std::string_literals;

constexpr int kSilentBeats = kGossipSilence / kHelloInterval;

/// The greeting of ZMTP 3.1 without encryption, and the READY command of a PUB socket.
const std::string kPublisherHandshake =
    "\xFF\0\0\0\0\0\0\0\0\x7F\3\1NULL"s + std::string(48, '\0') + "\4\x19\5READY\x0BSocket-Type\0\0\0\3PUB"s;

class SilentGossip : public ::testing::Test {
 protected:
  /// Takes the subscriber's next connection, and keeps it open as a partition does.
  RawPeer accept() {
    RawPeer publisher = listener.accept();
    EXPECT_TRUE(publisher.say(kPublisherHandshake));
    // A message before the subscriber's own READY would be a protocol error.
    const auto is_ready = [&publisher] { return publisher.heard().find("READY") != std::string::npos; };
    for (const auto end = RealClock::now() + kPatience; !publisher.closed() && !is_ready() && RealClock::now() < end;)
      std::this_thread::sleep_for(milliseconds(1));
    EXPECT_TRUE(is_ready());
    return publisher;
  }
  /// True if a message on that connection reaches the node.
  bool delivers(const RawPeer& publisher) {
    bool has_arrived = false;
    if (!publisher.say("\0\2hi"s)) return false;
    for (const auto end = RealClock::now() + kPatience; !has_arrived && RealClock::now() < end;) {
      gossip.receive([&](const NodeId&, std::size_t, std::string_view message) { has_arrived = message == "hi"; });
      io.restart();
      if (!has_arrived) io.run_one_for(std::chrono::milliseconds(10));
    }
    return has_arrived;
  }
  void beat(int times) {
    for (int beats = 0; beats < times; ++beats)
      gossip.beat();
  }
  void SetUp() override {
    gossip.subscribe("ws2", config.nodes[1].gossip.advertise);
    gossip.beat();
  }

  asio::io_context io;
  Resolver resolver{io};
  const ClusterConfig config = cluster_of({"ws1", "ws2"});
  RawListener listener{config.nodes[1].gossip.listen};
  Gossip gossip{io, resolver, config.nodes[0], false};
};

TEST_F(SilentGossip, IsConnectedAgainAlsoWithoutALink) {
  const RawPeer publisher = accept();
  ASSERT_TRUE(delivers(publisher));
  beat(kSilentBeats);
  // The first connection is still open, so ZeroMQ has no reason of its own to make another one.
  EXPECT_TRUE(delivers(accept()));
}

TEST_F(SilentGossip, KeepsItsConnectionThroughShorterPauses) {
  const RawPeer publisher = accept();
  for (int pauses = 0; pauses < 3; ++pauses) {
    ASSERT_TRUE(delivers(publisher));
    beat(kSilentBeats - 1);
  }
  EXPECT_TRUE(delivers(publisher));
}

TEST_F(SilentGossip, IsNotInterruptedBeforeItsFirstMessage) {
  const RawPeer publisher = accept();
  beat(3 * kSilentBeats);
  EXPECT_TRUE(delivers(publisher));
}

}  // namespace
}  // namespace inkmesh::mesh::gossip_test
