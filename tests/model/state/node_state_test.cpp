// The record of a node's state: its text, damage to it, and the entries of earlier releases.
#include "inkmesh/node_state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/cluster_config.h"

namespace inkmesh::node_state_test {
namespace {

using Meta = std::map<std::string, std::string>;

ClusterConfig kept_list() {
  ClusterConfig config;
  config.nodes = {{"ws1", {}, {}, {}}, {"ws2", {}, {}, {{"::1", 1}, {"b.example", 2}}, {}, {}, {"key"}, "rack \"7\\"}};
  config.replicas = config.ack = 2;
  return config;
}

Meta of_release_3() {
  return {{"whole", std::to_string(hash_of(node_list(kept_list())))},
          {"cluster", "ab cd 1 10.0.0.7:10081"},
          {"lives", "aaaaaaaabbbbbbbb"},
          {"moving", "5"},
          {"acknowledged", "6"},
          {"reloaded", "1"},
          {"met ws2", "cccccccc"},
          {"removed by ws2", "1"},
          {"left ws3", "1"},
          {"left ws2", ""},
          {"given up ws4", "99 12 1"},
          {"lost 0", "1 1 drawing"}};
}

Meta after_start(Meta meta) {
  for (const MetaEntry& entry : entries_at_start(load_state(meta, kept_list())))
    meta[entry.name] = entry.value;
  return meta;
}

TEST(NodeState, HasAllThatAnEarlierReleaseKept) {
  const Meta meta = after_start(of_release_3());
  ASSERT_FALSE(predates_state(meta));
  const NodeState state = load_state(meta);
  EXPECT_THAT(state.cluster, testing::FieldsAre(0xabU, 0xcdU, true));
  EXPECT_EQ(state.address, "10.0.0.7:10081");
  EXPECT_EQ(state.complete_for, hash_of(state.list.value()));
  EXPECT_EQ(state.processes.at(1).epoch, "bbbbbbbb");
  EXPECT_EQ(state.agreed_list, 5U);
  EXPECT_EQ(state.acknowledged_under, 6U);
  EXPECT_TRUE(state.is_list_used);
  EXPECT_THAT(state.removed_by(), testing::ElementsAre("ws2"));
  EXPECT_THAT(state.unaccounted({"ws1"}), testing::ElementsAre("ws2"));
  EXPECT_EQ(format_address(state.node("ws2").entry.mesh.advertise), "b.example:2");
  EXPECT_EQ(state.node("ws2").entry.machine, "rack \"7\\");
  EXPECT_TRUE(state.node("ws3").has_left);
  EXPECT_THAT(state.node("ws4").given_up.value(), testing::FieldsAre(99U, 12U, true));
  EXPECT_EQ(state.nodes.size(), 4U);
}

TEST(NodeState, IsUnusedOnlyWhileEachProcessEndsInOrder) {
  Meta meta = after_start({});
  EXPECT_FALSE(load_state(meta).is_unused());
  Meta after_crash = after_start(meta);
  meta[kFirstRunEntry] = after_crash[kFirstRunEntry] = "";
  EXPECT_TRUE(load_state(meta).is_unused());
  EXPECT_FALSE(load_state(after_crash).is_unused());
}

TEST(NodeState, AnOutdatedListOfAnEarlierReleaseIsIgnored) {
  Meta meta = of_release_3();
  meta["whole"] = "123";
  EXPECT_FALSE(load_state(meta, kept_list()).list.has_value());
}

TEST(NodeState, ALossThatTheStoreHasFoundOutlastsRestarts) {
  Meta meta = after_start(of_release_3());
  meta[kCompleteMark] = "copied";
  EXPECT_TRUE(load_state(after_start(after_start(meta))).is_copy());
}

TEST(NodeState, ADamagedOrMissingRecordMeansAResync) {
  Meta meta = after_start(of_release_3());
  const std::string intact = meta[kStateEntry];
  for (std::size_t at = 0; at < intact.size(); ++at) {
    std::string flipped = intact;
    flipped[at] = static_cast<char>(flipped[at] ^ (1 << (at % 8)));
    for (const std::string& damaged : {flipped, intact.substr(0, at)}) {
      meta[kStateEntry] = damaged;
      const NodeState state = load_state(meta);
      ASSERT_EQ(state.complete_for, 0U) << damaged;
      ASSERT_EQ(state.resync_reason, ResyncReason::lost_records) << damaged;
    }
  }
  meta.erase(kStateEntry);
  EXPECT_EQ(load_state(meta).complete_for, 0U);
}

}  // namespace
}  // namespace inkmesh::node_state_test
