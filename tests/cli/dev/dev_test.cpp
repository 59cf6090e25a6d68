// What `inkmesh dev` plans, checks and reports. tests/e2e/commands/dev.test.mjs runs it.
#include "cli/dev/dev.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "base/cluster_config.h"
#include "cli/dev/dev_plan.h"
#include "config/config_yaml.h"

namespace inkmesh::cli::dev_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

DevArguments arguments_of(unsigned nodes, std::uint16_t port) {
  DevArguments arguments;
  arguments.nodes = nodes;
  arguments.port = port;
  arguments.folder = "/tmp/a folder";
  return arguments;
}

std::string refusal_of(const DevArguments& arguments) {
  try {
    plan_cluster(arguments);
  } catch (const std::exception& error) {
    return error.what();
  }
  return "accepted";
}

TEST(Dev, TheDefaultsMatchTheRepositorysClusterFile) {
  const ClusterConfig cluster = plan_cluster(arguments_of(3, 8081));
  const ClusterConfig file = config::load_cluster(INKMESH_CLUSTER_YAML);
  ASSERT_EQ(cluster.nodes.size(), file.nodes.size());
  for (std::size_t i = 0; i < file.nodes.size(); ++i) {
    EXPECT_EQ(cluster.nodes[i].id, file.nodes[i].id);
    EXPECT_EQ(format_address(cluster.nodes[i].client.advertise), format_address(file.nodes[i].client.advertise));
    EXPECT_EQ(format_address(cluster.nodes[i].gossip.listen), format_address(file.nodes[i].gossip.listen));
    EXPECT_EQ(format_address(cluster.nodes[i].mesh.listen), format_address(file.nodes[i].mesh.listen));
  }
  EXPECT_EQ(cluster.storage.path, "/tmp/a folder/{node}");
}

TEST(Dev, PortsAreValidAndDistinct) {
  EXPECT_EQ(plan_cluster(arguments_of(3, 40'000)).nodes[2].mesh.listen.port, 42'002);
  EXPECT_EQ(refusal_of(arguments_of(3, 65'000)), "--gossip-port: ports 66000 to 66002 are not all within 1 to 65535");
  EXPECT_EQ(refusal_of(arguments_of(2, 65'535)), "--port: ports 65535 to 65536 are not all within 1 to 65535");
  DevArguments meets = arguments_of(3, 8081);
  meets.gossip_port = 8083;
  EXPECT_THAT(refusal_of(meets),
              testing::StartsWith("--gossip-port: ports 8083 to 8085 would overlap with ports 8081 to 8083 of --port"));
  meets.gossip_port = 10'080;
  EXPECT_THAT(refusal_of(meets), testing::StartsWith("--gossip-port: ports 10080 to 10082 would overlap"));
  meets.mesh_port = 9081;
  EXPECT_EQ(refusal_of(meets), "accepted");
  meets.mesh_port = 8079;
  EXPECT_THAT(refusal_of(meets), testing::StartsWith("--mesh-port: "));
}

TEST(Dev, AnErrorNamesItsOptionAndNoPartOfTheClusterFile) {
  using Mistake = void (*)(DevArguments&);
  const std::pair<const char*, Mistake> mistakes[] = {
      {"--nodes: ", [](DevArguments& given) { given.nodes = 0; }},
      {"--gossip-port: ", [](DevArguments& given) { given.gossip_port = 8081; }},
      {"--mesh-port: ", [](DevArguments& given) { given.mesh_port = 9081; }},
      {"--replicas: ", [](DevArguments& given) { given.replicas = 17; }},
      {"--ack: ", [](DevArguments& given) { given.ack = 4; }},
      {"--data: ", [](DevArguments& given) { given.folder = "/tmp/{host}"; }},
      {"--map-size: ", [](DevArguments& given) { given.map_size = "1KiB"; }},
      {"--advertise: ", [](DevArguments& given) { given.advertise = "a b"; }}};
  for (const unsigned nodes : {1U, 3U, 100U}) {
    for (const auto& [option, make] : mistakes) {
      DevArguments arguments = arguments_of(nodes, 8081);
      arguments.network = true;
      arguments.advertise = "192.0.2.1";
      make(arguments);
      const std::string refusal = refusal_of(arguments);
      EXPECT_THAT(refusal, testing::StartsWith(option));
      EXPECT_THAT(refusal, testing::Not(testing::AnyOf(HasSubstr("yaml"), HasSubstr("nodes["))));
    }
  }
}

TEST(Dev, AckIsTwoWherePossible) {
  DevArguments arguments = arguments_of(3, 8081);
  EXPECT_EQ(plan_cluster(arguments).ack, 2U);
  arguments.replicas = 0;
  EXPECT_EQ(plan_cluster(arguments).ack, 1U);
  arguments.ack = 2;
  EXPECT_THAT(refusal_of(arguments), testing::StartsWith("--ack: expected a whole number from 1 to 1"));
  EXPECT_EQ(plan_cluster(arguments_of(1, 8081)).ack, 1U);
}

TEST(Dev, AMapSizeOutOfRangeIsRefusedAndNotReplacedByTheDefault) {
  DevArguments arguments = arguments_of(3, 8081);
  for (const char* size : {"0", "4KiB", "1023KiB", "32TiB"}) {
    arguments.map_size = size;
    EXPECT_THAT(refusal_of(arguments), testing::StartsWith("--map-size: expected")) << size;
  }
  arguments.map_size = "1MiB";
  EXPECT_EQ(plan_cluster(arguments).storage.map_size_bytes, 1U << 20);
}

TEST(Dev, FindsPortsInUse) {
  const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in place{};
  place.sin_family = AF_INET;
  place.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof place;
  ASSERT_EQ(::bind(fd, reinterpret_cast<sockaddr*>(&place), size), 0);
  ASSERT_EQ(::listen(fd, 1), 0);
  ASSERT_EQ(::getsockname(fd, reinterpret_cast<sockaddr*>(&place), &size), 0);
  const std::uint16_t port = ntohs(place.sin_port);

  ClusterConfig cluster;
  const auto at = [](std::uint16_t number) { return ServiceAddress{{"127.0.0.1", number}, {"127.0.0.1", number}}; };
  cluster.nodes.push_back({"ws1", at(port), at(port), at(port)});
  const std::string address = "127.0.0.1:" + std::to_string(port);
  EXPECT_THAT(ports_in_use(cluster),
              ElementsAre(address + " (ws1 client)", address + " (ws1 gossip)", address + " (ws1 mesh)"));
  ::close(fd);
  EXPECT_THAT(ports_in_use(cluster), ElementsAre());
}

TEST(Dev, TheStartCommandIsQuotedForAShell) {
  const std::string line = shell_command(node_arguments("/tmp/a folder/it's/cluster.yaml", "ws2", "info"));
  EXPECT_THAT(line, HasSubstr(" node --config '/tmp/a folder/it'\\''s/cluster.yaml' --node ws2 --log-level info"));
  EXPECT_EQ(line.front(), '/');
}

TEST(Dev, LastLinesAreTheEndOfALog) {
  char path[] = "/tmp/inkmesh_log_XXXXXX";
  ::close(::mkstemp(path));
  std::ofstream out(path);
  for (int i = 0; i < 5'000; ++i)
    out << "line " << i << "\n";
  out.close();
  EXPECT_EQ(last_lines(path, 2), "    line 4998\n    line 4999\n");
  EXPECT_EQ(last_lines(path, 2, std::filesystem::file_size(path) - 10), "    line 4999\n");
  std::ofstream(path) << "one";
  EXPECT_EQ(last_lines(path, 2), "    one\n");
  ::unlink(path);
  EXPECT_EQ(last_lines(path, 2), "");
}

TEST(Dev, DescribesHowAProcessEnded) {
  EXPECT_EQ(describe_exit(SIGKILL), "was killed by signal 9 (Killed)");
  EXPECT_EQ(describe_exit(3 << 8), "ended with exit code 3");
}

}  // namespace
}  // namespace inkmesh::cli::dev_test
