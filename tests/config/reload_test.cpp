#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/reload.h"

namespace inkmesh::node::reload_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

ClusterConfig one_node() {
  ClusterConfig config;
  NodeSettings node;
  node.id = "ws1";
  node.keys = {"old"};
  config.nodes = {node};
  return config;
}

TEST(Reload, NamesTheKeysThatAreAppliedAndThoseThatNeedARestart) {
  ClusterConfig next = one_node();
  EXPECT_THAT(compare(one_node(), next, "ws1").applied, IsEmpty());
  next.log_json = true;
  next.origins = {"null"};
  next.storage.rewrite_within_days = 9;
  next.storage.map_size_bytes *= 2;
  next.keep = {{"chat_*", 30, 0, 0}};
  next.nodes[0].keys = {"new"};
  const ConfigChanges changes = compare(one_node(), next, "ws1");
  EXPECT_THAT(changes.applied, ElementsAre("keys of nodes", "log_format", "origins", "storage.rewrite_within_days"));
  EXPECT_THAT(changes.needs_restart, ElementsAre("keep", "storage.map_size"));
}

TEST(Reload, AppliesTheSettingsOfDocuments) {
  ClusterConfig next = one_node();
  next.documents = {{"notes/*", true, false, false}};
  next.limits.document_bytes *= 2;
  next.limits.document_message_bytes /= 2;
  next.limits.documents_per_connection = next.limits.channels_per_connection;
  for (const ConfigChanges& changes : {compare(one_node(), next, "ws1"), compare(next, one_node(), "ws1")}) {
    EXPECT_THAT(changes.applied, ElementsAre("documents", "limits.document", "limits.document_message",
                                             "limits.documents_per_connection"));
    EXPECT_THAT(changes.needs_restart, IsEmpty());
  }
  ClusterConfig stateless = next;
  stateless.documents[0].stateless = true;
  EXPECT_THAT(compare(next, stateless, "ws1").applied, ElementsAre("documents"));
}

/// What is reported as applied is in use, and nothing else.
TEST(Reload, TheSettingsInUseAreThoseThatWereApplied) {
  const ClusterConfig started = one_node();
  ClusterConfig next = started;
  next.nodes[0].keys = {"new"};
  next.nodes[0].client.listen.port = 1;
  next.nodes.push_back({"ws2", {}, {}, {}});
  next.replicas = 3;
  next.keep = {{"chat_*", 30, 0, 0}};
  next.storage.map_size_bytes *= 2;
  next.storage.rewrite_within_days = 9;
  next.limits.connections = 7;
  next.open_to_all = next.insecure = next.log_json = true;
  next.log_level = "error";
  next.tls = TlsSettings{"a", "b"};
  next.auth.emplace();
  next.key_file = "k";
  next.origins = next.trusted_proxies = {"x"};
  const ConfigChanges all = compare(started, next, "ws1");
  const ConfigChanges taken = compare(started, in_use(started, next, "ws1"), "ws1");
  EXPECT_EQ(taken.applied, all.applied);
  EXPECT_THAT(taken.needs_restart, IsEmpty());
}

TEST(Reload, LinksWithoutKeysStaySo) {
  ClusterConfig started = one_node();
  started.nodes[0].keys.clear();
  EXPECT_THAT(in_use(started, one_node(), "ws1").nodes[0].keys, IsEmpty());
  EXPECT_THAT(compare(started, one_node(), "ws1").needs_restart, ElementsAre("encryption of links"));
}

TEST(Reload, TheNodeListIsAppliedButNotWhereTheNodeListens) {
  ClusterConfig next = one_node();
  next.nodes.push_back(next.nodes[0]);
  next.nodes[1].id = "ws2";
  next.nodes[1].keys = {"second"};
  next.replicas = 3;
  EXPECT_THAT(compare(one_node(), next, "ws1").applied, ElementsAre("keys of nodes", "nodes", "replicas"));
  EXPECT_THAT(compare(one_node(), next, "ws1").needs_restart, IsEmpty());
  next.nodes[0].mesh.listen.port = 1;
  EXPECT_THAT(compare(one_node(), next, "ws1").needs_restart, ElementsAre("nodes"));
  EXPECT_EQ(in_use(one_node(), next, "ws1").nodes[0].mesh.listen.port, one_node().nodes[0].mesh.listen.port);
}

}  // namespace
}  // namespace inkmesh::node::reload_test
