// cluster.yaml as a whole: defaults, mistakes and hostile files.
#include "config/config_yaml.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <string>

#include "base/cluster_config.h"
#include "config/config_access.h"
#include "config_test_support.h"

namespace inkmesh::config::config_yaml_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

TEST(ConfigYaml, TheRepositorysFileHasTheDefaults) {
  const ClusterConfig config = load_cluster(INKMESH_CLUSTER_YAML);
  ASSERT_EQ(config.nodes.size(), 3U);
  EXPECT_EQ(config.nodes[2].id, "ws3");
  EXPECT_EQ(format_address(config.nodes[2].client.listen), "127.0.0.1:8083");
  const ClusterConfig defaults;
  EXPECT_EQ(config.replicas, defaults.replicas);
  EXPECT_EQ(config.ack, defaults.ack);
  EXPECT_EQ(config.storage.relative_path, defaults.storage.path);
  EXPECT_EQ(config.storage.durability, defaults.storage.durability);
  EXPECT_EQ(config.limits.back_end_publish_per_s, defaults.limits.back_end_publish_per_s);
}

TEST(ConfigYaml, APublishRateInTheFileAlsoLimitsBackEnds) {
  const auto rate_with = [](const std::string& limits) {
    const ClusterConfig config = parse(kOneNode + limits);
    EXPECT_EQ(parse(to_yaml(config)).limits.back_end_publish_per_s, config.limits.back_end_publish_per_s) << limits;
    return config.limits.back_end_publish_per_s;
  };
  EXPECT_EQ(rate_with(""), 2'000U);
  EXPECT_EQ(rate_with("limits: {signal_per_s: 5}\n"), 2'000U);
  for (const std::uint32_t rate : {5U, 200U, 2'000U, 9'000U})
    EXPECT_EQ(rate_with("limits: {publish_per_s: " + std::to_string(rate) + "}\n"), rate);
}

TEST(ConfigYaml, AckIsTwoByDefaultWherePossible) {
  EXPECT_EQ(parse(kOneNode).ack, 1U);
  EXPECT_EQ(parse(kTwoNodes).ack, 2U);
  EXPECT_EQ(parse(kTwoNodes + "replicas: 1\n").ack, 1U);
  EXPECT_EQ(parse(kTwoNodes + "replicas: 0\n").ack, 1U);
  EXPECT_EQ(parse(kTwoNodes + "replicas: 16\n").ack, 2U);
}

TEST(ConfigYaml, AckIsAtMostReplicasAndTheClustersSize) {
  EXPECT_EQ(parse(kTwoNodes + "replicas: 16\nack: 2\n").ack, 2U);
  EXPECT_EQ(parse(kTwoNodes + "ack: 1\n").ack, 1U);
  EXPECT_EQ(
      mistakes_in(kTwoNodes + "replicas: 16\nack: 3\n"),
      "cluster.yaml:11: ack: expected a whole number from 1 to 2 (at most replicas, and the number of nodes), found "
      "\"3\"");
  EXPECT_EQ(
      mistakes_in(kTwoNodes + "replicas: 0\nack: 2\n"),
      "cluster.yaml:11: ack: expected a whole number from 1 to 1 (at most replicas, and the number of nodes), found "
      "\"2\"");
  EXPECT_EQ(
      mistakes_in(kTwoNodes + "ack: 0\n"),
      "cluster.yaml:10: ack: expected a whole number from 1 to 2 (at most replicas, and the number of nodes), found "
      "\"0\"");
}

TEST(ConfigYaml, AWrongNumberIsReportedWithItsRange) {
  EXPECT_EQ(mistakes_in(kOneNode + "replicas: 17\n"),
            "cluster.yaml:6: replicas: expected a whole number from 0 to 16, found \"17\"");
  EXPECT_EQ(mistakes_in(kOneNode + "replicas: -1\n"),
            "cluster.yaml:6: replicas: expected a whole number from 0 to 16, found \"-1\"");
  EXPECT_EQ(mistakes_in(kOneNode + "limits:\n  publish_per_s: 1e3\n"),
            "cluster.yaml:7: limits.publish_per_s: expected a whole number from 1 to 1000000, found \"1e3\"");
  EXPECT_EQ(mistakes_in(kOneNode + "limits:\n  idle_ms: 99999999999999999999999\n"),
            "cluster.yaml:7: limits.idle_ms: expected a whole number from 1000 to 3600000, found "
            "\"99999999999999999999999\"");
  EXPECT_EQ(mistakes_in(kOneNode + "storage:\n  commit_interval_ms: 100ms\n"),
            "cluster.yaml:7: storage.commit_interval_ms: expected a whole number from 1 to 10000, found \"100ms\"");
}

TEST(ConfigYaml, SizesNeedTheirUnit) {
  EXPECT_EQ(parse(kOneNode + "storage: {map_size: 16MiB}\n").storage.map_size_bytes, std::uint64_t{16} << 20);
  EXPECT_EQ(parse(kOneNode + "limits: {outbox: 512KiB}\n").limits.outbox_bytes, std::uint32_t{512} << 10);
  const std::string expected = "expected a size from 1MiB to 16TiB with its unit, in steps of 4KiB";
  for (const char* size : {"64", "64GB", "0MiB", "17TiB", "1048577B", "64 GiB"}) {
    EXPECT_EQ(mistakes_in(kOneNode + "storage:\n  map_size: " + size + "\n"),
              "cluster.yaml:7: storage.map_size: " + expected + ", found \"" + size + "\"");
  }
}

TEST(ConfigYaml, DurabilityIsSyncOrAsync) {
  EXPECT_EQ(parse(kOneNode + "storage: {durability: async}\n").storage.durability, Durability::async);
  EXPECT_EQ(mistakes_in(kOneNode + "storage:\n  durability: fast\n"),
            "cluster.yaml:7: storage.durability: expected sync or async, found \"fast\"");
}

TEST(ConfigYaml, NodesOnOneHostNeedDifferentFolders) {
  EXPECT_EQ(parse(kOneNode + "storage: {path: /var/lib/inkmesh}\n").storage.path, "/var/lib/inkmesh");
  EXPECT_EQ(
      mistakes_in(kTwoNodes + "storage:\n  path: /var/lib/inkmesh\n"),
      "cluster.yaml:11: storage.path: expected {node} in it, found \"/var/lib/inkmesh\": ws1 and ws2 share the host "
      "127.0.0.1");
  EXPECT_EQ(
      mistakes_in(kOneNode + "storage:\n  path: data/{id}\n"),
      "cluster.yaml:7: storage.path: expected a folder, with {node} where the node's id goes, found \"data/{id}\"");
}

/// A file with a node in each line from 2 on. `more`: further keys of each.
std::string with_hosts(const std::vector<std::pair<std::string, std::string>>& hosts_and_more) {
  std::string text = "nodes:\n";
  int number = 0;
  for (const auto& [host, more] : hosts_and_more) {
    const std::string digit = std::to_string(++number);
    text += "  - {id: ws" + digit + ", client: " + host + ":808" + digit + ", gossip: " + host + ":908" + digit +
            ", mesh: " + host + ":1008" + digit + more + "}\n";
  }
  return text + "auth: none\ninsecure: true\n";
}

TEST(ConfigYaml, TheMachineIsTheHostOfTheMeshAddressUnlessItIsNamed) {
  const std::string text =
      with_hosts({{"10.0.0.7", ""}, {"10.0.0.8", ", machine: big"}, {"127.0.0.1", ""}, {"127.0.0.2", ""}});
  for (const ClusterConfig& config : {parse(text), parse(to_yaml(parse(text)))}) {
    std::vector<std::string> machines;
    for (const NodeSettings& node : config.nodes)
      machines.push_back(machine_of(node));
    EXPECT_THAT(machines, ElementsAre("10.0.0.7", "big", "localhost", "localhost"));
  }
  EXPECT_THAT(mistakes_in(with_hosts({{"10.0.0.7", ", machine: [a]"}})),
              StartsWith("cluster.yaml:2: nodes[0].machine: expected a name of 1 to 64"));
}

TEST(ConfigYaml, EveryNodeHasAZoneOrNoneAndAMachineIsInOne) {
  EXPECT_EQ(mistakes_in(with_hosts({{"10.0.0.7", ", zone: a"}, {"10.0.0.8", ""}})),
            "cluster.yaml:3: nodes[1]: expected a zone for every node, or for none");
  EXPECT_THAT(mistakes_in(with_hosts({{"10.0.0.7", ", zone: a"}, {"10.0.0.7", ", zone: b"}})),
              StartsWith("cluster.yaml:3: nodes[1].zone: expected a as in line 2, found b"));
}

TEST(ConfigYaml, AckZonesIsAtMostAckAndTheNumberOfZones) {
  const std::string two = with_hosts({{"10.0.0.7", ", zone: a"}, {"10.0.0.8", ", zone: b"}});
  EXPECT_EQ(parse(two).ack_zones, 1U);
  EXPECT_EQ(parse(to_yaml(parse(two + "ack_zones: 2\n"))).ack_zones, 2U);
  EXPECT_THAT(mistakes_in(two + "ack: 1\nack_zones: 2\n"), StartsWith("cluster.yaml:7: ack_zones: expected"));
  EXPECT_THAT(
      mistakes_in(kTwoNodes + "ack_zones: 2\n"),
      StartsWith(
          "cluster.yaml:10: ack_zones: expected a whole number from 1 to 1 (at most ack, and the number of zones"));
}

TEST(ConfigYaml, UnknownKeysAreReportedWithTheMostSimilarOne) {
  EXPECT_EQ(mistakes_in(kOneNode + "replica: 2\n"), "cluster.yaml:6: replica: unknown key; did you mean \"replicas\"?");
  EXPECT_EQ(mistakes_in(kOneNode + "colour: red\n"),
            "cluster.yaml:6: colour: unknown key; expected one of nodes, replicas, ack, ack_zones, storage, limits, "
            "key_file, tls, auth, insecure, log_level, log_format, keep, size_limits, documents, origins, "
            "trusted_proxies, webhooks, prometheus, backup_node");
  EXPECT_EQ(mistakes_in(kOneNode + "replicas: 2\nack: 1\nreplicas: 3\n"),
            "cluster.yaml:8: replicas: given twice, first in line 6");
}

TEST(ConfigYaml, TheBackupNeedsAListedNodeAndPrometheusAnAddress) {
  const ClusterConfig config = parse(to_yaml(parse(kOneNode + "backup_node: ws1\nprometheus: [10.0.0.3]\n")));
  EXPECT_EQ(config.backup_node, "ws1");
  EXPECT_THAT(config.prometheus, ElementsAre("10.0.0.3"));
  EXPECT_THAT(mistakes_in(kOneNode + "backup_node: ws2\n"), HasSubstr("backup_node: expected the id of one of"));
  EXPECT_THAT(mistakes_in(kOneNode + "prometheus: [a.example.org]\n"), HasSubstr("prometheus[0]: expected an IPv4"));
}

TEST(ConfigYaml, TrustedProxiesAreAddressesAndNetworks) {
  const ClusterConfig config =
      parse(kOneNode + "trusted_proxies: [127.0.0.1, \"0:0::1\", 172.16.0.0/12, \"fd00::/8\"]\n");
  EXPECT_THAT(config.trusted_proxies, ElementsAre("127.0.0.1", "::1", "172.16.0.0/12", "fd00::/8"));
  EXPECT_EQ(mistakes_in(kOneNode + "trusted_proxies:\n  - 127.0.0.1\n  - 10.0.0.0/33\n"),
            "cluster.yaml:8: trusted_proxies[1]: expected an IPv4 or IPv6 address, or a network such as 172.16.0.0/12, "
            "found \"10.0.0.0/33\"");
  EXPECT_EQ(mistakes_in(kOneNode + "trusted_proxies: 127.0.0.1\n"),
            "cluster.yaml:6: trusted_proxies: expected a list of addresses and networks, found \"127.0.0.1\"");
}

TEST(ConfigYaml, OriginsAreThoseOfBrowsersAndApps) {
  const ClusterConfig config =
      parse(kOneNode + "# é\norigins: [\"https://a.example:8443\", capacitor://localhost, null]\n");
  EXPECT_THAT(config.origins, ElementsAre("https://a.example:8443", "capacitor://localhost", "null"));
  EXPECT_THAT(parse(kOneNode + "origins:\n  - tauri://localhost\n  - \"null\"\n  - null\n").origins,
              ElementsAre("tauri://localhost", "null", "null"));
  // Pages that anybody can make have the origin null: it must be written down.
  for (const char* wrong : {"[a.example]", "[https://a.example/]", "[https://A.example]", "[~]", "[\"\"]", "\n  -"}) {
    EXPECT_THAT(mistakes_in(kOneNode + "origins: " + wrong + "\n"),
                HasSubstr("origins[0]: expected an origin such as https://app.example.org"));
  }
}

TEST(ConfigYaml, RevokedTokensHaveTheTimesOfRfc3339) {
  const auto auth = [](const std::string& revoked) { return kOneNode + "auth:\n  revoked:\n    - " + revoked + "\n"; };
  for (const char* time : {"\"2026-12-22T12:30:00.123Z\"", "2026-12-22T13:30:00.123+01:00", "2026-12-22t12:30:01z"}) {
    const ClusterConfig config = parse(auth(std::string("{sub: u42, before: ") + time + "}"));
    EXPECT_EQ(config.auth->revoked.at(0).before_s, 1'797'942'601) << time;
    EXPECT_THAT(to_yaml(config), HasSubstr("before: \"2026-12-22T12:30:01Z\""));
  }
  EXPECT_EQ(parse(auth("{sub: u42, before: 1970-01-01}")).auth->revoked.at(0).before_s, 1) << "0 means all tokens";
  EXPECT_EQ(mistakes_in(auth("{sub: u42, before: \"2026-12-22T12:30\"}")),
            "cluster.yaml:8: auth.revoked[0].before: expected a time such as 2026-12-31T18:30:00Z or "
            "2026-12-31T19:30:00+01:00, found \"2026-12-22T12:30\"");
  EXPECT_EQ(parse(auth("{jti: a, before: 2026-12-22}")).auth->revoked.at(0).before_s, 1'797'897'600);
}

TEST(ConfigYaml, SignInNeedsASecretAndSettingsThatLetItWork) {
  const auto with = [](const std::string& sign_in) {
    return kOneNode +
           "auth:\n  keys: [{id: s, algorithm: HS256, secret_file: a}, {id: p, algorithm: ES256, public_key_file: a}]\n"
           "  sign_in: " +
           sign_in + "\n";
  };
  EXPECT_EQ(parse(with("{key: s}")).auth->sign_in->days, 365U);
  const SignInSettings again =
      *parse(to_yaml(parse(with("{key: s, days: 30, user_header: Remote-User}")))).auth->sign_in;
  EXPECT_EQ(again.key + ' ' + std::to_string(again.days) + ' ' + again.user_header, "s 30 Remote-User");
  for (const auto& [sign_in, error] : std::vector<std::pair<std::string, std::string>>{
           {"true", "cluster.yaml:8: auth.sign_in: expected a map that names the key"},
           {"{}", "auth.sign_in.key: missing"},
           {"{key: p}", "auth.sign_in.key: expected the id of a key in auth.keys with algorithm: HS256"},
           {"{key: " + std::string(64, 'a') + "}", "found a text that may be a secret"},
           {"{key: s, days: 731}", "auth.sign_in.days: expected a whole number from 1 to 730"},
           {"{key: s, user_header: \"X-User:\"}", "expected the name of a header"},
           {"{key: s}\nkeep: [{channels: \"*\", idle_days: 400}]", "would also delete people's lists"},
           {"{key: s}\nkeep: [{channels: \"boards:a*\", days: 9}]", "boards:a* would also delete people's lists"},
           {"{key: s}\nkeep: [{channels: \"boards:0123456789abcdef\", strokes: 9}]", "would also delete"},
           {"{key: s}\nkeep: [{channels: \"boards:a*\", history_days: 0}, {channels: \"b*\", days: 9}]",
            "b* would also delete"},
       })
    EXPECT_THAT(mistakes_in(with(sign_in)), HasSubstr(error)) << sign_in;
  EXPECT_NO_THROW(
      parse(with("{key: s}\nkeep: [{channels: \"boards:*\", history_days: 0}, {channels: \"*\", days: 9}]")));
  for (const std::string no_list :
       {"boards_*", "boards:team_archive*", "boards:team", "boards:x*", "boards:", "boards:0123456789abcdef0*"})
    EXPECT_NO_THROW(parse(with("{key: s}\nkeep: [{channels: \"" + no_list + "\", days: 9}]"))) << no_list;
  EXPECT_NO_THROW(parse(kOneNode + "keep: [{channels: \"boards:a*\", days: 9}]"));
}

TEST(ConfigYaml, TheNameOrAddressOfABoardStandsForItsChannel) {
  const ClusterConfig config =
      parse(kOneNode +
            "keep: [{channels: class 7b, days: 1}, {channels: \"https://draw.example.org/?board=plan\", days: 2}]\n"
            "auth: {anonymous: {会议: write}}\n");
  EXPECT_EQ(config.keep[0].channels, "drawing_u:Y2xhc3MgN2I");
  EXPECT_EQ(config.keep[1].channels, "drawing_plan");
  EXPECT_EQ(config.auth->anonymous.on("drawing_u:5Lya6K6u"), Right::write);
  EXPECT_EQ(mistakes_in(kOneNode + "auth:\n  anonymous:\n    class 7*: read\n"),
            "cluster.yaml:8: auth.anonymous: expected a channel, or a prefix followed by *, found \"class 7*\"");
}

TEST(ConfigYaml, LogLinesAreTextOrJson) {
  EXPECT_FALSE(parse(kOneNode).log_json);
  EXPECT_FALSE(parse(kOneNode + "log_format: text\n").log_json);
  EXPECT_TRUE(parse(kOneNode + "log_format: json\n").log_json);
  EXPECT_TRUE(parse(to_yaml(parse(kOneNode + "log_format: json\n"))).log_json);
  EXPECT_EQ(mistakes_in(kOneNode + "log_format: xml\n"),
            "cluster.yaml:6: log_format: expected text or json, found \"xml\"");
  EXPECT_EQ(mistakes_in(kOneNode + "log_level: loud\n"),
            "cluster.yaml:6: log_level: expected trace, debug, info, warning, error or off, found \"loud\"");
}

TEST(ConfigYaml, DrawingsAreKeptAsLongAsTheRulesSay) {
  const ClusterConfig config =
      parse(kOneNode + "keep:\n  - {channels: \"chat_*\", days: 30, strokes: 9}\n  - {channels: log, idle_days: 7}\n");
  ASSERT_EQ(config.keep.size(), 2U);
  EXPECT_EQ(config.keep[0].channels, "chat_*");
  EXPECT_EQ(config.keep[0].days, 30U);
  EXPECT_EQ(config.keep[0].strokes, 9U);
  EXPECT_EQ(config.keep[1].idle_days, 7U);
  EXPECT_EQ(mistakes_in(kOneNode + "keep:\n  - {channels: chat}\n"),
            "cluster.yaml:7: keep[0]: expected at least one of days, strokes, idle_days and history_days");
  EXPECT_EQ(parse(kOneNode + "keep: [{channels: chat, history_days: 0}]\n").keep.at(0).history_days, 0U);
  EXPECT_EQ(parse(kOneNode + "keep: [{channels: chat, days: 30}]\n").keep.at(0).history_days, 7U);
  EXPECT_EQ(mistakes_in(kOneNode + "keep:\n  - {channels: \"*chat\", days: 1}\n"),
            "cluster.yaml:7: keep[0].channels: expected a channel, or a prefix followed by *, found \"*chat\"");
  EXPECT_EQ(mistakes_in(kOneNode + "keep:\n  - {channels: chat, days: 0, strokes: 1}\n"),
            "cluster.yaml:7: keep[0].days: expected a whole number from 1 to 36500, found \"0\"");
  EXPECT_THAT(mistakes_in(kOneNode + "keep:\n  - {days: 1}\n"), StartsWith("cluster.yaml:7: keep[0].channels: "));
  EXPECT_THAT(mistakes_in(kOneNode + "keep: 30\n"), StartsWith("cluster.yaml:6: keep: expected a list of rules"));
}

TEST(ConfigYaml, AllMistakesAreListedByLine) {
  try {
    parse("ack: 9\nreplicas: 99\nnodes:\n  - id: ws1\n    client: x\n    gossip: a:2\n    mash: a:3\n");
    FAIL() << "accepted";
  } catch (const ConfigError& error) {
    ASSERT_EQ(error.mistakes().size(), 5U) << error.what();
    EXPECT_EQ(error.mistakes()[0].key, "ack");
    EXPECT_EQ(error.mistakes()[1].key, "replicas");
    EXPECT_EQ(error.mistakes()[2].key, "nodes[0].mesh");
    EXPECT_EQ(error.mistakes()[3].key, "nodes[0].client");
    EXPECT_EQ(error.mistakes()[4].key, "nodes[0].mash");
    EXPECT_EQ(error.mistakes()[4].line, 7U);
  }
}

TEST(ConfigYaml, InvalidYamlIsReportedWithItsLine) {
  EXPECT_EQ(mistakes_in("nodes:\n  - id: ws1\n client: [\n"), "cluster.yaml:3: not YAML: end of map not found");
  EXPECT_EQ(mistakes_in(""), "cluster.yaml:1: empty; expected the key nodes");
  EXPECT_EQ(mistakes_in("# only words\n"), "cluster.yaml:1: empty; expected the key nodes");
  EXPECT_EQ(mistakes_in("ws1"), "cluster.yaml:1: expected a map of keys and values, found \"ws1\"");
  EXPECT_EQ(mistakes_in(kOneNode + "---\n" + kOneNode), "cluster.yaml:6: expected one document, found another");
  EXPECT_EQ(mistakes_in("'','',"), "cluster.yaml:1: expected one document, found another");
  EXPECT_THAT(mistakes_in("? [a]\n: 1\n"), StartsWith("cluster.yaml:1: expected a plain word as a key"));
}

TEST(ConfigYaml, AliasesCannotMakeAFileLarge) {
  std::string bomb = "a: &a [x]\n";
  for (char c = 'b'; c <= 'z'; ++c) {
    const std::string before = std::string("*") + static_cast<char>(c - 1);
    bomb += std::string(1, c) + ": &" + c + " [" + before + "," + before + "]\n";
  }
  EXPECT_THAT(mistakes_in(bomb + "trusted_proxies: *z\n"), HasSubstr("cluster.yaml:1: a: unknown key"));
  EXPECT_THAT(mistakes_in(kOneNode + "limits: &a\n  handshakes: *a\n"), HasSubstr("limits.handshakes"));
}

TEST(ConfigYaml, DeepAndLongFilesAreRefused) {
  std::string dashes;
  for (int i = 0; i < 250'000; ++i)
    dashes += "- ";
  for (const std::string& deep : {std::string(500'000, '[') + std::string(500'000, ']'), std::string(500'000, '['),
                                  std::string(500'000, '{'), dashes}) {
    EXPECT_THAT(mistakes_in(deep), StartsWith("cluster.yaml:1: not YAML: "));
  }
  std::string values = "a: [";
  for (int i = 0; i < 400'000; ++i)
    values += "x,";
  EXPECT_THAT(mistakes_in(values + "]"), HasSubstr("a: unknown key"));
  EXPECT_EQ(mistakes_in(std::string(2'000'000, ' ')), "cluster.yaml:1: longer than 1 MiB: this is no cluster file");
}

TEST(ConfigYaml, ListsAtMostAHundredMistakes) {
  std::string keys = kOneNode;
  for (int i = 0; i < 500; ++i)
    keys += "zzzzzzzzzz" + std::to_string(i) + ": 1\n";
  try {
    parse(keys);
    FAIL() << "accepted";
  } catch (const ConfigError& error) {
    EXPECT_EQ(error.mistakes().size(), 101U);
    EXPECT_THAT(error.what(), HasSubstr("and 400 more errors"));
  }
}

TEST(ConfigYaml, WithoutAuthEveryAddressForCallersIsLoopback) {
  const auto mistakes = [](const std::string& addresses, const std::string& more = {}) {
    const auto found =
        unprotected(parse("nodes: [{id: a, gossip: 127.0.0.1:2, mesh: 127.0.0.1:3, " + addresses + "}]\n" + more));
    return found.empty() ? "" : found.front().key + ": " + found.front().text;
  };
  EXPECT_EQ(mistakes("client: localhost:1, admin: '[::1]:4'"), "");
  EXPECT_EQ(mistakes("client: {listen: 127.0.0.1:1, advertise: 'http://localhost:1'}"), "");
  for (const char* addresses :
       {"client: 10.0.0.7:1", "client: 127.0.0.1:1, admin: 0.0.0.0:4", "client: 127.0.0.1:1, admin: a.example:4",
        "client: {listen: 127.0.0.1:1, advertise: 'https://a.example'}",
        "client: {listen: 127.0.0.1:1, advertise: a.example:1}"}) {
    EXPECT_THAT(mistakes(addresses), StartsWith("auth: missing")) << addresses;
    EXPECT_EQ(mistakes(addresses, "auth: none"), "") << addresses;
  }
}

TEST(ConfigYaml, AnUnreadableFileIsReported) {
  const auto mistakes = [](const std::string& path) -> std::string {
    try {
      load_cluster(path);
    } catch (const ConfigError& error) {
      return error.what();
    }
    return "accepted";
  };
  EXPECT_EQ(mistakes("/nowhere/cluster.yaml"), "/nowhere/cluster.yaml: cannot be opened: No such file or directory");
  EXPECT_EQ(mistakes("/tmp"),
            "/tmp: cannot be read: Is a directory. Name the cluster file in it, such as cluster.yaml");
  EXPECT_EQ(mistakes("/dev/zero"), "/dev/zero:1: longer than 1 MiB: this is no cluster file");
  EXPECT_EQ(mistakes("/dev/null"), "/dev/null:1: empty; expected the key nodes");
}

TEST(ConfigYaml, AWrittenFileHasTheSameSettings) {
  const ClusterConfig config = parse(
      "nodes:\n"
      "  - id: ws1\n"
      "    client: {listen: \"0.0.0.0:8081\", advertise: \"[2001:db8::1]:80\"}\n"
      "    gossip: h:2\n"
      "    mesh: h:3\n"
      "replicas: 3\n"
      "storage: {path: \"/a \\\"b\\\\ \\x01 ü # : {node}\", map_size: 20MiB, durability: async, commit_interval_ms: "
      "7, compact_after_minutes: 9, rewrite_within_days: 8}\n"
      "keep: [{channels: \"a*\", days: 1, strokes: 2, idle_days: 3, history_days: 4}]\n"
      "limits: {connections: 11, connections_per_address: 12, handshakes: 13, channels_per_connection: 14,\n"
      "         publish_per_s: 15, signal_per_s: 16, memory: 3GiB, outbox: 516KiB, idle_ms: 1017}\n"
      "origins: [\"https://a.example\"]\n"
      "trusted_proxies: [\"::1\", 10.0.0.1]\n");
  const std::string written = to_yaml(config);
  const ClusterConfig again = parse(written);
  EXPECT_EQ(to_yaml(again), written);
  EXPECT_EQ(again.storage.path, "/a \"b\\ \x01 ü # : {node}");
  EXPECT_EQ(again.nodes[0].client.advertise.host, "2001:db8::1");
  EXPECT_EQ(again.nodes[0].client.listen.host, "0.0.0.0");
  EXPECT_EQ(again.limits.signal_per_s, 16U);
  EXPECT_EQ(again.limits.outbox_bytes, std::uint32_t{516} << 10);
  EXPECT_EQ(again.limits.memory_bytes, std::uint64_t{3} << 30);
  EXPECT_EQ(again.storage.commit_interval_ms, 7U);
  EXPECT_EQ(again.storage.compact_after_minutes, 9U);
  EXPECT_EQ(again.storage.rewrite_within_days, 8U);
  ASSERT_EQ(again.keep.size(), 1U);
  EXPECT_EQ(again.keep[0].strokes, 2U);
  EXPECT_EQ(again.keep[0].history_days, 4U);
  EXPECT_EQ(again.storage.durability, Durability::async);
  EXPECT_EQ(again.origins, config.origins);
  EXPECT_EQ(again.trusted_proxies, config.trusted_proxies);
}

}  // namespace
}  // namespace inkmesh::config::config_yaml_test
