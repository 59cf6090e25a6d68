// Nodes that are listed by host name, and a name server that does not answer.
#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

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

}  // namespace

/// In place of the C library's, for ZeroMQ too: look-ups of one name take 10 s and fail, another one has two addresses.
extern "C" int getaddrinfo(const char* node, const char* service, const addrinfo* hints, addrinfo** found) {
  if (node != nullptr && std::strcmp(node, kSilent) == 0) {
    std::this_thread::sleep_for(std::chrono::seconds(10));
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

using std::chrono::milliseconds;
using std::chrono::steady_clock;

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
  const auto linked = steady_clock::now();
  EXPECT_TRUE(bench.gossip_arrives("ws2", "ws1"));
  EXPECT_LT(steady_clock::now() - linked, milliseconds(4000));
}

/// Trouble from the field: two healthy nodes called each other down while the third one's name was not answered.
TEST(HostNames, ThatAreNotAnsweredDelayNoOtherPeer) {
  Bench bench({});
  bench.config = cluster_of({"ws1", "ws2", "ws3"});
  bench.config.nodes[2].gossip.advertise.host = bench.config.nodes[2].mesh.advertise.host = kSilent;
  bench.start("ws1");
  bench.start("ws2");
  ASSERT_TRUE(bench.until([&] { return bench.connects("ws1", "ws2") == 1; }, milliseconds(2000)));
  ASSERT_TRUE(bench.gossip_arrives("ws1", "ws2"));

  std::size_t heard = bench.heartbeats("ws2", "ws1");
  auto last = steady_clock::now();
  auto next = last;
  milliseconds longest{0};
  const auto end = last + milliseconds(5000);
  bench.until([&] {
    const auto now = steady_clock::now();
    if (now >= next) {
      bench.mesh("ws1").send(SendGossip{heartbeat("ws1", 1)});
      next = now + milliseconds(100);
    }
    if (const std::size_t count = bench.heartbeats("ws2", "ws1"); count != heard) {
      heard = count;
      longest = std::max(longest, std::chrono::duration_cast<milliseconds>(now - last));
      last = now;
    }
    return now > end;
  });
  EXPECT_LT(longest, milliseconds(800)) << "a peer that is silent for so long is no longer relied on";
  EXPECT_EQ(bench.disconnects("ws1", "ws2") + bench.disconnects("ws2", "ws1"), 0U);

  const auto stopping = steady_clock::now();
  bench.stop("ws1");
  EXPECT_LT(steady_clock::now() - stopping, milliseconds(1000)) << "the end does not wait for a name server";
}

}  // namespace
}  // namespace inkmesh::mesh::names_test
