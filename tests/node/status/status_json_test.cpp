#include <gtest/gtest.h>
#include <rapidjson/document.h>
#include <unistd.h>

#include <string>

#include "inkmesh/problem_codes.h"
#include "node/process/version.h"
#include "node/status/status_json.h"
#include "snapshot_sample.h"
#include "wire/mesh_codec.h"

namespace inkmesh::node::status_json_test {
namespace {

rapidjson::Document status(ClusterConfig config = {}, const Snapshot& now = sample_snapshot(),
                           std::string_view channel = {}) {
  for (const char* id : {"ws1", "ws2"}) {
    NodeSettings node;
    node.id = id;
    node.client = {{"0.0.0.0", 8081}, {node.id + ".example.org", 443}};
    config.nodes.push_back(node);
  }
  config.replicas = 5;
  config.ack = 4;
  config.nodes[1].client.advertise.host = "fe80::2";
  const std::string text = status_json(config, now, channel);
  rapidjson::Document json;
  json.Parse(text.data(), text.size());
  EXPECT_FALSE(json.HasParseError()) << text;
  return json;
}

TEST(StatusJson, IdentifiesTheProcess) {
  const auto json = status();
  EXPECT_STREQ(json["node"].GetString(), "ws1");
  EXPECT_STREQ(json["epoch"].GetString(), "5k2m9x1q");
  EXPECT_STREQ(json["version"].GetString(), version());
  EXPECT_EQ(json["pid"].GetInt(), getpid());
  EXPECT_TRUE(json["ready"].GetBool());
  EXPECT_EQ(json["reasons"].Size(), 0U);
}

TEST(StatusJson, HasACodeBesideEachText) {
  Snapshot now;
  now.core.self = "ws1";
  now.core.not_ready_reasons = {{ProblemCode::superseded, "twice"}};
  PeerStatus& peer = now.core.peers.emplace_back();
  peer.id = "ws2";
  peer.state = "up";
  peer.full = true;
  ClusterConfig config;
  config.open_to_all = true;
  const std::string json = status_json(config, now);
  for (const char* part :
       {R"("reasons":["twice"],"reason_codes":["superseded"],"problems":["ws1 accepts no clients: twice","The store)",
        R"("],"problem_codes":["superseded","store_full"],"problem_peers":["","ws2"],"notes":["Everybody)",
        R"("],"note_codes":["open_to_all"],)"})
    EXPECT_NE(json.find(part), std::string::npos) << part << " is not in " << json;
}

TEST(StatusJson, HasTheClientAddressesOfAllNodes) {
  const auto json = status();
  ASSERT_EQ(json["nodes"].Size(), 2U);
  EXPECT_STREQ(json["nodes"][0]["id"].GetString(), "ws1");
  EXPECT_STREQ(json["nodes"][0]["client"].GetString(), "ws1.example.org:443");
  EXPECT_STREQ(json["nodes"][1]["client"].GetString(), "[fe80::2]:443");
}

TEST(StatusJson, HasWhatAnOperatorWatches) {
  const auto json = status();
  EXPECT_EQ(json["documents"]["open"].GetUint64(), 711U);
  EXPECT_EQ(json["documents"]["people"].GetUint64(), 712U);
  EXPECT_EQ(json["documents"]["bytes"].GetUint64(), 713U);
  EXPECT_EQ(json["documents"]["merges"].GetUint64(), 714U);
  EXPECT_STREQ(json["documents"]["too_large"][0].GetString(), "yjs:large");
  EXPECT_STREQ(json["documents"]["nearly_full"][1].GetString(), "yjs:b");
  EXPECT_EQ(json["documents"]["dropped"]["read_only"].GetUint64(), 721U);
  EXPECT_EQ(json["documents"]["dropped"]["awareness"].GetUint64(), 726U);
  EXPECT_EQ(json["clock_lead_ms"].GetInt64(), -1'500);
  EXPECT_STREQ(json["damaged_channels"][0]["channel"].GetString(), "drawing_a");
  EXPECT_EQ(json["damaged_channels"][0]["strokes"].GetUint64(), 901U);
  EXPECT_STREQ(json["damaged_channels"][0]["waits_for"][0].GetString(), "ws3");
  EXPECT_STREQ(json["lost_strokes"][0]["channel"].GetString(), "drawing_b");
  EXPECT_EQ(json["lost_strokes"][0]["strokes"].GetUint64(), 902U);
  EXPECT_EQ(json["lost_strokes"][0]["since"].GetUint64(), 1'700'000'000'000'000U);
  EXPECT_EQ(json["certificate"]["begin"].GetUint64(), 1'000'000'903'000'000U);
  EXPECT_EQ(json["certificate"]["end"].GetUint64(), 1'000'000'904'000'000U);
  EXPECT_STREQ(json["reload_failure"].GetString(), "a mistake");
  EXPECT_STREQ(json["needs_restart"][0].GetString(), "storage.map_size");
  EXPECT_EQ(json["store"]["full_in_s"].GetUint64(), 910U);
  EXPECT_EQ(json["repairs_in_week"].GetUint64(), 911U);
}

TEST(StatusJson, TheCheckOfTheStoreHasItsProgressAndResults) {
  const std::string expected =
      R"({"running":true,"asked":true,"began":1000000905000000,"checked_bytes":906,"all_bytes":907,)"
      R"("whole":1000000908000000,"damaged":909,"repaired":111,"waiting":110,"lost":905,"node":"ws1"})";
  EXPECT_EQ(verify_json(sample_snapshot()), expected);
  EXPECT_NE(status_json({}, sample_snapshot()).find("\"verify\":" + expected), std::string::npos);
}

TEST(StatusJson, HasReplicasAndAck) {
  const auto json = status();
  EXPECT_EQ(json["replicas"].GetUint(), 5U);
  EXPECT_EQ(json["ack"].GetUint(), 4U);
}

TEST(StatusJson, DescribesEachPeer) {
  const auto json = status();
  ASSERT_EQ(json["peers"].Size(), 2U);
  const auto& peer = json["peers"][0];
  EXPECT_STREQ(peer["id"].GetString(), "ws2");
  EXPECT_STREQ(peer["state"].GetString(), "up");
  EXPECT_STREQ(peer["epoch"].GetString(), "h80c3jzt");
  EXPECT_EQ(peer["lag_strokes"].GetUint64(), 201U);
  EXPECT_EQ(peer["clock_offset_ms"].GetInt64(), -250);
  const auto& forwarded = peer["forwarded"];
  EXPECT_EQ(forwarded["interest"]["strokes"].GetUint64(), 202U);
  EXPECT_EQ(forwarded["interest"]["bytes"].GetUint64(), 212U);
  EXPECT_EQ(forwarded["home"]["strokes"].GetUint64(), 203U);
  EXPECT_EQ(forwarded["standin"]["bytes"].GetUint64(), 215U);
  EXPECT_EQ(forwarded["signals"].GetUint64(), 206U);
  EXPECT_EQ(peer["received_strokes"].GetUint64(), 204U);
  EXPECT_EQ(peer["rtt_us"].GetUint64(), 304U);
  EXPECT_FALSE(json["peers"][1].HasMember("rtt_us")) << "unknown is not 0";
}

TEST(StatusJson, ListsBusyChannelsForAdministratorsAndInkmeshDevAlone) {
  EXPECT_FALSE(status().HasMember("busy_channels")) << "without tokens, a name is enough to open a channel";
  ClusterConfig with_tokens;
  with_tokens.auth.emplace();
  Snapshot of_dev = sample_snapshot();
  of_dev.dev_controls = "http://127.0.0.1:40123";
  for (const auto& json : {status(with_tokens), status({}, of_dev)}) {
    ASSERT_EQ(json["busy_channels"].Size(), 1U);
    const auto& channel = json["busy_channels"][0];
    EXPECT_STREQ(channel["channel"].GetString(), "drawing_demo");
    EXPECT_EQ(channel["subscribers"].GetUint64(), 207U);
    EXPECT_EQ(channel["strokes"].GetUint64(), 208U);
    EXPECT_EQ(channel["signals"].GetUint64(), 209U);
    EXPECT_STREQ(channel["homes"][1].GetString(), "ws2");
    EXPECT_STREQ(channel["standins"][0].GetString(), "ws4");
    EXPECT_STREQ(channel["interested"][1].GetString(), "ws3");
  }
}

TEST(StatusJson, TellsEverybodyOfAChannelThatTheyName) {
  const auto json = status({}, sample_snapshot(), "drawing_demo");
  EXPECT_EQ(json["channel"]["strokes"].GetUint64(), 208U);
  EXPECT_FALSE(json.HasMember("busy_channels"));
  EXPECT_FALSE(status({}, sample_snapshot(), "drawing_other").HasMember("channel"));
  EXPECT_FALSE(status({}, sample_snapshot(), "").HasMember("channel"));
}

TEST(StatusJson, HasTheAddressOfControlsOnlyBelowInkmeshDev) {
  EXPECT_FALSE(status().HasMember("dev_controls"));
}

TEST(StatusJson, NamesProcessesThatShareANodeId) {
  const auto json = status();
  EXPECT_STREQ(json["superseded_by"].GetString(), "bbbbbbbb");
  EXPECT_STREQ(json["cluster_id"].GetString(), "00000000000000ab");
  EXPECT_STREQ(json["refused"][0]["reason"].GetString(), "removed");
  EXPECT_EQ(json["given_up"][0]["since"].GetUint(), 5U);
  EXPECT_FALSE(json["peers"][0].HasMember("duplicate_epoch"));
  EXPECT_STREQ(json["peers"][1]["duplicate_epoch"].GetString(), "aaaaaaaa");
  EXPECT_STREQ(json["peers"][1]["duplicate_address"].GetString(), "10.0.0.9");
}

TEST(StatusJson, HasTheMeshProtocolsOfAllNodes) {
  const auto json = status();
  EXPECT_EQ(json["mesh_version"].GetUint64(), wire::kMeshVersion);
  EXPECT_EQ(json["peers"][0]["other_mesh_version"].GetUint64(), 7U);
  EXPECT_EQ(json["peers"][1]["other_mesh_version"].GetUint64(), 0U);
}

TEST(StatusJson, ListsProblemsAsText) {
  const auto json = status();
  ASSERT_GT(json["problems"].Size(), 2U);
  EXPECT_NE(std::string(json["problems"][2].GetString()).find("ws1 is resyncing"), std::string::npos);
  EXPECT_EQ(json["notes"].Size(), 2U) << "the removed node, and the one that was given up";
}

TEST(StatusJson, DescribesTheResyncAndDamage) {
  const auto json = status();
  EXPECT_TRUE(json["needs_resync"].GetBool());
  EXPECT_STREQ(json["resync_reason"].GetString(), "lost_records");
  ASSERT_EQ(json["resync_waits_for"].Size(), 1U);
  EXPECT_STREQ(json["resync_waits_for"][0].GetString(), "ws3");
  EXPECT_EQ(json["forks"].GetUint64(), 108U);
  EXPECT_EQ(json["damaged_records"].GetUint64(), 110U);
  EXPECT_EQ(json["repairs"].GetUint64(), 111U);
  EXPECT_EQ(json["revocations"].GetUint64(), 731U);
  ASSERT_EQ(json["strokes_ahead"].Size(), 2U);
  EXPECT_STREQ(json["strokes_ahead"][0]["node"].GetString(), "ws2");
  EXPECT_EQ(json["strokes_ahead"][0]["ahead_ms"].GetUint64(), 112U);
  EXPECT_STREQ(json["strokes_ahead"][1]["node"].GetString(), "ws7");
  EXPECT_EQ(json["strokes_ahead"][1]["ahead_ms"].GetUint64(), 113U);
}

TEST(StatusJson, HasTheNodesCounters) {
  const auto json = status();
  EXPECT_EQ(json["channel_origins_max"].GetUint64(), 109U);
  EXPECT_EQ(json["channels"].GetUint64(), 101U);
  EXPECT_EQ(json["interest_channels"].GetUint64(), 102U);
  EXPECT_EQ(json["subscriptions"].GetUint64(), 103U);
  EXPECT_EQ(json["paused_subscriptions"].GetUint64(), 104U);
  EXPECT_EQ(json["connections"].GetUint64(), 401U);
  EXPECT_EQ(json["strokes"]["accepted"].GetUint64(), 105U);
  EXPECT_EQ(json["strokes"]["delivered"].GetUint64(), 106U);
  EXPECT_EQ(json["store"]["used_bytes"].GetUint64(), 601U);
  EXPECT_EQ(json["store"]["capacity_bytes"].GetUint64(), 602U);
  EXPECT_EQ(json["store"]["strokes"].GetUint64(), 603U);
}

}  // namespace
}  // namespace inkmesh::node::status_json_test
