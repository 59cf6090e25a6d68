// Nodes that are listed by host name, and a name server that does not answer.
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <string_view>
#include <thread>

#include "mesh/addresses.h"
#include "mesh/limits.h"
#include "mesh_bench.h"

namespace {

constexpr const char* kSilent = "unanswered.test";
constexpr const char* kTwoAddresses = "two-addresses.test";

// Look-ups of kSilent.
std::atomic<int> silent_begun{0};
std::atomic<int> silent_ended{0};

}  // namespace

/// In place of the C library's, for ZeroMQ too: look-ups of one name outlast the test, another one has two addresses.
extern "C" int getaddrinfo(const char* node, const char* service, const addrinfo* hints, addrinfo** found) {
  if (node != nullptr && std::strcmp(node, kSilent) == 0) {
    ++silent_begun;
    std::this_thread::sleep_for(2 * inkmesh::kPatience);
    ++silent_ended;
    return EAI_AGAIN;
  }
  using Original = int (*)(const char*, const char*, const addrinfo*, addrinfo**);
  static const auto original = reinterpret_cast<Original>(dlsym(RTLD_NEXT, "getaddrinfo"));
  if (node != nullptr && std::strcmp(node, kTwoAddresses) == 0) {
    const int error = original("127.0.0.2", service, hints, found);
    return error != 0 ? error : original("127.0.0.1", service, hints, &(*found)->ai_next);
  }
  return original(node, service, hints, found);
}

namespace inkmesh::mesh::names_test {
namespace {

TEST(HostNames, CarryLinksAndGossip) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2"});
  for (NodeSettings& node : bench.config.nodes) {
    node.gossip.listen.host = node.gossip.advertise.host = "localhost";
    node.mesh.listen.host = node.mesh.advertise.host = "localhost";
  }
  bench.start("ws1");
  bench.start("ws2");
  EXPECT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  EXPECT_TRUE(bench.gossip_arrives("ws1", "ws2"));
}

TEST(HostNames, WithAnAddressAtWhichNobodyListensCarryGossip) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2"});
  bench.config.nodes[1].gossip.advertise.host = bench.config.nodes[1].mesh.advertise.host = kTwoAddresses;
  bench.start("ws1");
  bench.start("ws2");
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }));
  EXPECT_TRUE(bench.gossip_arrives("ws2", "ws1"));
}

/// Trouble from the field: two healthy nodes called each other down while the third one's name was not answered.
TEST(HostNames, ThatAreNotAnsweredDelayNoOtherPeer) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2", "ws3"});
  bench.config.nodes[2].gossip.advertise.host = bench.config.nodes[2].mesh.advertise.host = kSilent;
  bench.start("ws1");
  bench.start("ws2");
  ASSERT_TRUE(bench.until([&] { return silent_begun >= 2 && bench.connects("ws1", "ws2") == 1; }));
  for (int beats = 0; beats < 5; ++beats) {
    bench.run_for(kHelloInterval);
    ASSERT_TRUE(bench.gossip_arrives("ws1", "ws2"));
  }
  EXPECT_EQ(bench.disconnects("ws1", "ws2") + bench.disconnects("ws2", "ws1"), 0U);
  bench.stop("ws1");
  EXPECT_EQ(silent_ended, 0) << "neither the gossip nor the end has waited for the name server";
}

}  // namespace
}  // namespace inkmesh::mesh::names_test
