// What the plan of `inkmesh apply` makes of each edit in setting_edits.json, and of random sets of them, for three running servers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "access/openssl.h"
#include "base/cluster_config.h"
#include "base/text.h"
#include "cli/apply/live_changes.h"
#include "cli/apply/plan_report.h"
#include "cli/apply/setting_risks.h"
#include "cli/common/usage_error.h"
#include "cli/init/text_lines.h"
#include "config/config_yaml.h"
#include "support/source_folder.h"

namespace inkmesh::cli::setup::setting_edits_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string project_file(const std::string& name) {
  return access::read_file(std::string(source_folder()) + "/" + name);
}

const JsonObject& table() {
  static const std::string text = project_file("tests/cli/apply/setting_edits.json");
  static const JsonObject object = slice_object(text).value();
  return object;
}

std::vector<std::string_view> elements(std::string_view array) {
  return slice_array(array).value_or(std::vector<std::string_view>());
}

std::vector<JsonObject> edits() {
  std::vector<JsonObject> all;
  for (const std::string_view edit : elements(table().raw("edits")))
    all.push_back(slice_object(edit).value());
  return all;
}

/// wsN is at 198.51.100.(N + 6).
std::string file_of(const std::vector<int>& nodes = {1, 2, 3}) {
  const std::string entry = R"(  - id: ws@N
    client: {listen: "0.0.0.0:8081", advertise: "https://draw.example.org"}
    gossip: {listen: "0.0.0.0:9081", advertise: "198.51.100.@H:9081"}
    mesh: {listen: "0.0.0.0:10081", advertise: "198.51.100.@H:10081"}
    admin: "0.0.0.0:11081"
    key: "ed25519:@N)" + std::string(43, 'A') +
                            "\"\n";
  std::string text = "nodes:\n";
  for (const int node : nodes)
    text += replace_all(replace_all(entry, "@N", std::to_string(node)), "@H", std::to_string(node + 6));
  return text + join_lines(table().texts("settings"));
}

/// `member`: "given" or "edit". Empty if the file lacks a text that is to be replaced.
std::string edited(std::string file, const JsonObject& edit, const char* member) {
  for (const std::string_view pair : elements(edit.raw(member))) {
    const std::string node = edit.text("node");
    const std::size_t from = node.empty() ? 0 : file.find("id: " + node);
    if (from == std::string::npos) return {};
    const std::string part = file.substr(from, node.empty() ? file.size() : file.find("- id:", from) - from);
    const std::string old = text_of(elements(pair).at(0));
    if (part.find(old) == std::string::npos) return {};
    file.replace(from, part.size(), replace_all(part, old, text_of(elements(pair).at(1))));
  }
  return file;
}

/// Machines that run the nodes of a file, and empty ones up to 198.51.100.12.
FactsByHost running_with(const std::string& file) {
  const ClusterConfig cluster = config::parse_cluster(file, "installed");
  FactsByHost facts;
  for (int host = 2; host <= 12; ++host)
    facts["198.51.100." + std::to_string(host)].id = std::to_string(host);
  for (const NodeSettings& node : cluster.nodes) {
    MachineFacts& machine = facts[node.mesh.advertise.host];
    machine.cluster = cluster;
    machine.keys = machine.running = {node.id};
    machine.stores = {store_path(cluster, node.id)};
    std::vector<std::string> peers;
    for (const NodeSettings& peer : cluster.nodes) {
      if (peer.id != node.id) peers.push_back(R"({"state":"up","epoch":"e","id":")" + peer.id + "\"}");
    }
    machine.statuses.emplace(
        node.id,
        NodeStatus::parse(R"({"connections":3,"node":")" + node.id + R"(","peers":[)" + joined(peers) + "]}").value());
  }
  return facts;
}

struct Planned {
  std::string verdict;
  std::string text;
  ApplyPlan plan = {};
};

Planned planned(const std::string& before, const std::string& after, const FactsByHost& facts,
                const std::set<NodeId>& joining = {}) {
  const ClusterConfig cluster = config::parse_cluster(after, "folder");
  WantedState wanted{{}, {}, {}, joining, {"198.51.100.2"}};
  for (const NodeSettings& node : cluster.nodes)
    wanted.listed.push_back({node.id, node.mesh.advertise.host});
  for (const NodeSettings& old : config::parse_cluster(before, "installed").nodes) {
    const NodeSettings* const now = find_node(cluster.nodes, old.id);
    if (now == nullptr || now->mesh.advertise.host != old.mesh.advertise.host)
      (now == nullptr ? wanted.removed : wanted.former).push_back({old.id, old.mesh.advertise.host});
  }
  try {
    ApplyPlan plan = plan_changes(wanted, facts);
    plan_live_change(plan, wanted, facts, cluster, "bind :443 ssl crt /etc/haproxy/draw.example.org.pem");
    const PlanReport report(facts, cluster);
    return {report.risks().empty() ? "works" : "asks", report.text(), plan};
  } catch (const UsageError& error) {
    return {"refused", error.what()};
  }
}

Planned planned(const std::string& before, const std::string& after) {
  return planned(before, after, running_with(before));
}

void expect_listed(const Planned& result, const JsonObject& edit) {
  EXPECT_THAT(result.text, Not(HasSubstr("s3cr3t")));
  EXPECT_THAT(result.text, Not(HasSubstr("cannot tell")));
  if (result.verdict == "refused") return;
  for (const std::string& key : edit.texts("keys")) {
    const std::string name = key.substr(key.rfind('.') + 1);
    EXPECT_THAT(result.text, ::testing::AnyOf(HasSubstr(name + ": "), HasSubstr("." + name + ".")));
  }
}

TEST(SettingEdits, CoverEveryKeyOfTheReference) {
  std::set<std::string> covered;
  for (const JsonObject& edit : edits()) {
    for (const std::string& key : edit.texts("keys"))
      covered.insert(key);
  }
  std::size_t keys = 0;
  for (const std::string& line : split_lines(project_file("docs/reference/settings.md"))) {
    if (!starts_with(line, "- `") && !starts_with(line, "| `")) continue;
    const std::string key = line.substr(3, line.find('`', 3) - 3);
    EXPECT_EQ(covered.count(key), 1U) << key << " needs an edit in setting_edits.json, and a row in setting_risks.cpp";
    ++keys;
  }
  EXPECT_GT(keys, 60U);
}

TEST(SettingEdits, EachIsListedAndJudgedInBothDirections) {
  for (const JsonObject& edit : edits()) {
    SCOPED_TRACE(edit.raw("edit"));
    const std::string before = edited(file_of(), edit, "given");
    const std::string after = edited(before, edit, "edit");
    const Planned result = planned(before, after);
    EXPECT_EQ(result.verdict, edit.text("plan")) << result.text;
    EXPECT_THAT(result.text, HasSubstr(edit.text("says")));
    expect_listed(result, edit);
    if (edit.text("undo").empty()) continue;
    const Planned undone = planned(after, before);
    EXPECT_EQ(undone.verdict, edit.text("undo")) << undone.text;
    expect_listed(undone, edit);
  }
}

TEST(SettingEdits, NoneHidesAnother) {
  const std::vector<JsonObject> all = edits();
  const std::vector<std::string> verdicts{"works", "asks", "refused"};
  const auto rank = [&](const std::string& verdict) { return std::find(verdicts.begin(), verdicts.end(), verdict); };
  unsigned valid = 0;
  for (unsigned seed = 0; seed < 150; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    std::vector<JsonObject> chosen;
    std::sample(all.begin(), all.end(), std::back_inserter(chosen), 2 + seed % 3, random);
    std::string before = file_of();
    for (const JsonObject& edit : chosen)
      before = edited(before, edit, "given");
    std::string after = before;
    for (const JsonObject& edit : chosen)
      after = edited(after, edit, "edit");
    try {
      const Planned result = planned(before, after);
      for (const JsonObject& edit : chosen) {
        // These replace what other edits change.
        if (result.text.find("auth: {") != std::string::npos || result.text.find("webhooks[h1]: ") != std::string::npos)
          break;
        EXPECT_GE(rank(result.verdict), rank(edit.text("plan"))) << edit.raw("edit") << result.text;
        expect_listed(result, edit);
      }
      ++valid;
    } catch (const config::ConfigError&) {
      continue;  // two edits of one key
    }
  }
  EXPECT_GT(valid, 75U);
}

TEST(SettingEdits, AKeyThatNobodyHasJudgedNeedsConsent) {
  const ClusterConfig cluster = config::parse_cluster(file_of(), "folder");
  for (const char* const key : {"future", "limits.future", "nodes[ws1].future", "auth.sign_in.future"})
    EXPECT_THAT(risks_of({key, "1", "2"}, cluster, cluster), ::testing::ElementsAre(HasSubstr("cannot tell")));
}

TEST(PlanReport, ComparesEachMachinesOwnFile) {
  FactsByHost facts = running_with(file_of());
  EXPECT_THAT(planned(file_of(), "# a comment\n" + file_of() + "ack: 2\n", facts).text,
              ::testing::AllOf(HasSubstr("Nothing to do"), Not(HasSubstr("Settings"))));
  facts["198.51.100.8"].cluster->log_level = "debug";
  EXPECT_THAT(planned(file_of(), file_of(), facts).text, HasSubstr("at 198.51.100.8:\n  log_level: debug -> info\n"));
  facts["198.51.100.8"].cluster.reset();
  EXPECT_EQ(planned(file_of(), file_of(), facts).verdict, "asks");
}

TEST(PlanReport, SaysHowManyMachinesMayFail) {
  const Planned fewer = planned(file_of(), file_of({1, 2}));
  EXPECT_THAT(fewer.text, HasSubstr("now:        1 of 3 machines may be down"));
  EXPECT_THAT(fewer.text, HasSubstr("afterwards: 0 of 2 machines may be down"));
  EXPECT_THAT(fewer.text, HasSubstr("as during each reboot"));
  EXPECT_EQ(planned(file_of(), file_of({1, 2, 3, 4})).verdict, "works");
}

TEST(PlanReport, ANewClusterAsksOnlyIfItIsOpen) {
  const auto risks = [](const std::string& file) {
    return PlanReport({}, config::parse_cluster(file, "folder")).risks();
  };
  EXPECT_EQ(risks(file_of()).size(), 1U) << "auth.anonymous";
  EXPECT_EQ(risks(replace_all(file_of(), "  anonymous", "#")).size(), 0U);
}

TEST(LiveChange, ANodeWithANewPortStopsFirstAndStartsLast) {
  const std::string after = replace_all(file_of(), "7:10081", "7:10581");
  FactsByHost facts = running_with(file_of());
  const ApplyPlan plan = planned(file_of(), after, facts).plan;
  ASSERT_EQ(plan.pauses.size(), 1U);
  EXPECT_EQ(plan.pauses.front().node, "ws1");
  EXPECT_EQ(plan.installs.back().node, "ws1");

  facts["198.51.100.9"].running.clear();
  EXPECT_THAT(planned(file_of(), after, facts).text, HasSubstr("while ws3 does not run"));
  for (auto& [host, machine] : facts) {
    machine.running.clear();
    machine.statuses.clear();
  }
  EXPECT_EQ(planned(file_of(), replace_all(file_of(), ":10081", ":10581"), facts).verdict, "works");
  EXPECT_EQ(planned(file_of(), replace_all(file_of(), "  key: \"", "  #"), facts).verdict, "asks");
}

TEST(LiveChange, NoMemberStartsEmptyWithAFileThatRemovesAnother) {
  const std::string before = file_of({1, 2, 3, 4});
  const std::string removal = file_of({1, 2, 3});
  const auto is_refused = [&](const std::string& after, const FactsByHost& facts) {
    return planned(before, after, facts).text.find("ws2 would start with an empty disk") != std::string::npos;
  };
  FactsByHost facts = running_with(before);
  EXPECT_FALSE(is_refused(removal, facts));
  const std::string with_replacement = replace_all(removal, "100.8:", "100.12:");
  EXPECT_TRUE(is_refused(with_replacement, facts));
  facts.erase("198.51.100.10");
  EXPECT_TRUE(is_refused(with_replacement, facts)) << "the removed node is dead";
  EXPECT_NE(planned(before, file_of({1, 2, 3, 5}), facts, {"ws5"}).verdict, "refused") << "a new node is no member";
  facts["198.51.100.8"].stores.clear();
  EXPECT_TRUE(is_refused(removal, facts)) << "a new disk in the same machine";
  for (auto& [host, machine] : facts) {
    if (machine.cluster) machine.cluster = config::parse_cluster(removal, "installed");
  }
  EXPECT_TRUE(is_refused(removal, facts)) << "an earlier run has begun the removal";
  EXPECT_EQ(planned(before, before, facts).plan.left_out.size(), 1U) << "the way out that the refusal names";
}

}  // namespace
}  // namespace inkmesh::cli::setup::setting_edits_test
