#include "cli/common/own_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>

namespace inkmesh::cli::own_cluster_test {
namespace {

TEST(UnaskedToken, AnUnusableSecretDoesNotEndTheCommand) {
  ClusterConfig cluster;
  cluster.nodes.emplace_back().id = "ws1";
  cluster.nodes[0].client.advertise = {"ws1.example.org", 8081};
  TokenKeySettings& key = cluster.auth.emplace().keys.emplace_back();
  key.algorithm = TokenAlgorithm::hs256;
  key.file = "/dev/null";
  ASSERT_THROW(own_admin_token(cluster), std::runtime_error);
  testing::internal::CaptureStderr();
  EXPECT_EQ(unasked_token(cluster, "http://ws1.example.org:8081"), "");
  EXPECT_THAT(testing::internal::GetCapturedStderr(), testing::HasSubstr("continuing without a token"));
}

TEST(UnaskedToken, GoesOnlyToAnAddressOfTheFile) {
  ClusterConfig cluster;
  cluster.nodes.emplace_back().client_url = "https://example.org/draw";
  cluster.nodes[0].client.listen = {"10.0.0.7", 8081};
  cluster.nodes[0].id = "ws1";
  TokenKeySettings& key = cluster.auth.emplace().keys.emplace_back();
  key.algorithm = TokenAlgorithm::hs256;
  key.file = testing::TempDir() + "own_cluster_test." + std::to_string(getpid());
  std::ofstream(key.file) << std::string(64, 'a');
  for (const char* url : {"https://example.org/draw", "wss://example.org:443/draw/ws", "10.0.0.7:8081"})
    EXPECT_NE(unasked_token(cluster, url), "") << url;
  for (const char* url : {"https://example.org/staging", "https://example.org", "example.org:443/draw",
                          "https://example.com/draw", "https://ann:secret@example.org/draw"})
    EXPECT_EQ(unasked_token(cluster, url), "") << url;
  std::filesystem::remove(key.file);
}

}  // namespace
}  // namespace inkmesh::cli::own_cluster_test
