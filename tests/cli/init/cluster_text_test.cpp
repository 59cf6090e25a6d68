// The edits that `inkmesh init` and `inkmesh apply` make in a cluster file.
#include "cli/init/cluster_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "access/node_key.h"
#include "cli/common/own_cluster.h"
#include "config/config_yaml.h"

namespace inkmesh::cli::setup::cluster_text_test {
namespace {

std::string file_with(const std::vector<std::string>& hosts) {
  std::string text = empty_cluster_file({"10.0.0.2"});
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    const std::string key = access::NodeKey::generate().public_text();
    text =
        with_entry(text, node_entry("ws" + std::to_string(i + 1), hosts[i], "https://a.example.org", key, {})).value();
  }
  return text;
}

void expect_listening(const NodeSettings& node, const std::string& listen, const std::string& advertise) {
  for (const Address& address : {node.client.listen, node.gossip.listen, node.mesh.listen, node.admin.value()})
    EXPECT_EQ(address.host, listen) << node.id;
  EXPECT_EQ(node.gossip.advertise.host, advertise);
  EXPECT_EQ(node.mesh.advertise.host, advertise);
}

TEST(ClusterText, ANodeWithAPublicAddressMayBeBehindNat) {
  const ClusterConfig cluster = config::parse_cluster(file_with({"203.0.113.7", "203.0.113.8", "10.0.0.9"}), "");
  expect_listening(cluster.nodes[0], "0.0.0.0", "203.0.113.7");
  expect_listening(cluster.nodes[2], "10.0.0.9", "10.0.0.9");
}

TEST(ClusterText, TheNodesOfAServerShareNoPort) {
  // An admin port of 9090, as in older folders, lies in the way of the tenth gossip port.
  std::set<std::uint16_t> taken;
  for (std::size_t nodes = 1; nodes <= 16; ++nodes) {
    const NodePorts ports = free_ports(taken, 9090);
    EXPECT_EQ(ports.client, 8080 + nodes);
    taken.insert({ports.client, ports.gossip, ports.mesh, ports.admin});
    EXPECT_EQ(taken.size(), 4 * nodes);
  }
}

TEST(ClusterText, OnlyTheNamedServerMovesBehindNat) {
  const std::string text = behind_nat(file_with({"10.0.0.7", "10.0.0.70"}), "10.0.0.7");
  EXPECT_EQ(behind_nat(text, "10.0.0.7"), text);
  expect_listening(config::parse_cluster(text, "").nodes[0], "0.0.0.0", "10.0.0.7");
  expect_listening(config::parse_cluster(text, "").nodes[1], "10.0.0.70", "10.0.0.70");
  expect_listening(config::parse_cluster(behind_nat(file_with({"fd00::7"}), "fd00::7"), "").nodes[0], "::", "fd00::7");
}

TEST(ClusterText, AProxyThatIsWrittenAsANetworkGetsNoFolder) {
  std::string text = file_with({"10.0.0.7"});
  for (const char* const proxy : {"10.0.0.3/32", "10.1.0.0/16", "127.0.0.1", "10.0.0.4"})
    text = with_proxy(text, proxy).value();
  EXPECT_THAT(installed_balancers(config::parse_cluster(text, ""), text),
              testing::UnorderedElementsAre("10.0.0.2", "10.0.0.4"));
}

}  // namespace
}  // namespace inkmesh::cli::setup::cluster_text_test
