#include "cli/common/own_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>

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

}  // namespace
}  // namespace inkmesh::cli::own_cluster_test
