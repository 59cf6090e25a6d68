// Addresses that keep the nodes of a cluster from reaching each other.
#include "cli/admin/check_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace inkmesh::cli::check_addresses_test {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

NodeSettings node_at(const std::string& id, const std::string& host) {
  NodeSettings settings;
  settings.id = id;
  settings.client.listen = settings.client.advertise = {"10.0.0.1", 8081};
  settings.gossip.listen = settings.gossip.advertise = {host, 9081};
  settings.mesh.listen = settings.mesh.advertise = {host, 10081};
  return settings;
}

ClusterConfig two_nodes(const std::string& first, const std::string& second) {
  ClusterConfig cluster;
  cluster.nodes = {node_at("ws1", first), node_at("ws2", second)};
  return cluster;
}

const node::HostAddresses kHosts = {{"own", {"127.0.1.1"}},
                                    {"own6", {"::1", "127.0.0.1"}},
                                    {"both", {"127.0.1.1", "10.0.0.7"}},
                                    {"other", {"10.0.0.8"}}};

bool finds_nothing(const ClusterConfig& cluster) {
  const FileFindings found = check_addresses(cluster, "ws1", kHosts);
  return found.mistakes.empty() && found.warnings.empty();
}

TEST(CheckAddresses, AnOwnNameThatResolvesToLoopbackIsAMistake) {
  EXPECT_THAT(check_addresses(two_nodes("own", "other"), "ws1", kHosts).mistakes,
              ElementsAre(AllOf(HasSubstr("mesh address own:10081 resolves to the loopback address 127.0.1.1"),
                                HasSubstr("/etc/hosts"))));
  EXPECT_THAT(check_addresses(two_nodes("own6", "10.0.0.8"), "ws1", kHosts).mistakes, ElementsAre(HasSubstr("::1")));
  ClusterConfig cluster = two_nodes("own", "other");
  cluster.nodes[0].mesh.listen.host = "0.0.0.0";
  EXPECT_THAT(check_addresses(cluster, "ws1", kHosts).mistakes, ElementsAre(HasSubstr("gossip address own:9081")));
  cluster.nodes[0].gossip.listen.host = "0.0.0.0";
  EXPECT_TRUE(finds_nothing(cluster)) << "the advice works";
}

TEST(CheckAddresses, LoopbackThatATunnelCanMakeRightIsAWarning) {
  for (const char* own : {"", "ws1", "ws2"}) {
    for (const char* host : {"127.0.0.1", "localhost"}) {
      const FileFindings found = check_addresses(two_nodes(host, "other"), own, kHosts);
      EXPECT_THAT(found.mistakes, IsEmpty());
      EXPECT_THAT(found.warnings, ElementsAre(AllOf(HasSubstr("ws1"), HasSubstr("is a loopback address"))));
    }
  }
  EXPECT_THAT(check_addresses(two_nodes("own", "other"), "", kHosts).warnings, ElementsAre(HasSubstr("127.0.1.1")));
}

TEST(CheckAddresses, NodesOnOneMachineMayUseLoopback) {
  EXPECT_TRUE(finds_nothing(two_nodes("own", "own")));
  EXPECT_TRUE(finds_nothing(two_nodes("own", "127.0.0.1")));
  EXPECT_TRUE(finds_nothing(two_nodes("both", "other")));
  ClusterConfig cluster = two_nodes("own", "other");
  cluster.nodes[0].machine = cluster.nodes[1].machine = "a";
  EXPECT_TRUE(finds_nothing(cluster));
}

TEST(CheckAddresses, AClientAddressThatResolvesToLoopback) {
  ClusterConfig cluster = two_nodes("10.0.0.7", "other");
  cluster.nodes[0].client.listen = cluster.nodes[0].client.advertise = {"own", 8081};
  EXPECT_THAT(check_addresses(cluster, "ws1", kHosts).warnings, ElementsAre(HasSubstr("Clients on other machines")));
  cluster.nodes[0].client_url = "https://draw.example.org";
  EXPECT_TRUE(finds_nothing(cluster)) << "a proxy is in front";
}

TEST(CheckAddresses, UnknownNamesMatterOnlyOnAServer) {
  const ClusterConfig cluster = two_nodes("10.0.0.7", "typo");
  EXPECT_THAT(check_addresses(cluster, "ws1", {{"typo", {}}}).warnings, ElementsAre(HasSubstr("do not resolve")));
  EXPECT_EQ(resolve_names(cluster, "").count("typo"), 0U);
  EXPECT_TRUE(finds_nothing(cluster)) << "the name server has not answered";
}

TEST(CheckAddresses, OnlyNamesAreLookedUp) {
  // The resolver reads 127.1 as an address, without a name server.
  EXPECT_EQ(node::look_up_names({{"127.1", 1}, {"127.1", 2}, {"localhost", 3}, {"::1", 4}, {"10.0.0.7", 5}}),
            (node::HostAddresses{{"127.1", {"127.0.0.1"}}}));
}

}  // namespace
}  // namespace inkmesh::cli::check_addresses_test
