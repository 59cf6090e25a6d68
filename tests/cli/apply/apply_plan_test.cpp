// The order in which `inkmesh apply` visits machines, and what it refuses.
#include "cli/apply/apply_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/common/usage_error.h"

namespace inkmesh::cli::setup::apply_plan_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

/// The machine of wsN is 10.0.0.N.
NodeAt ws(int number, int host = 0) {
  return {"ws" + std::to_string(number), "10.0.0." + std::to_string(host == 0 ? number : host)};
}

std::vector<std::string> hosts_of(const std::vector<NodeAt>& places) {
  std::vector<std::string> hosts;
  hosts.reserve(places.size());
  for (const NodeAt& place : places)
    hosts.push_back(place.host);
  return hosts;
}

/// Machines that run these nodes, and empty ones up to 10.0.0.6.
FactsByHost running(const std::vector<NodeAt>& members) {
  FactsByHost facts;
  for (int number = 1; number <= 6; ++number)
    facts[ws(number).host].addresses = {ws(number).host};
  ClusterConfig cluster;
  for (const NodeAt& member : members) {
    cluster.nodes.emplace_back().id = member.node;
    cluster.nodes.back().mesh.advertise.host = member.host;
  }
  for (const NodeAt& member : members) {
    facts[member.host].keys = {member.node};
    facts[member.host].cluster = cluster;
  }
  return facts;
}

WantedState wanting(std::vector<NodeAt> listed, std::vector<NodeAt> removed = {}, std::vector<NodeAt> former = {}) {
  return {std::move(listed), std::move(removed), std::move(former), {}, {"10.0.0.6"}};
}

TEST(ApplyPlan, MembersLearnOfANewNodeBeforeItStarts) {
  const ApplyPlan plan = plan_changes(wanting({ws(1), ws(2), ws(3)}), running({ws(2), ws(3)}));
  EXPECT_THAT(hosts_of(plan.installs), ElementsAre("10.0.0.2", "10.0.0.3", "10.0.0.1"));
  EXPECT_FALSE(plan.is_first_set_up);
  EXPECT_TRUE(plan_changes(wanting({ws(1), ws(2)}), running({})).is_first_set_up);
}

TEST(ApplyPlan, ARemovedServerGetsTheFileAndIsRetiredUnlessItIsDeadOrDone) {
  FactsByHost facts = running({ws(1), ws(2), ws(3), ws(4), ws(5)});
  facts.erase("10.0.0.4");
  facts["10.0.0.5"].keys.clear();
  const ApplyPlan plan = plan_changes(wanting({ws(1), ws(2)}, {ws(3), ws(4), ws(5)}), facts);
  EXPECT_THAT(hosts_of(plan.installs), ElementsAre("10.0.0.1", "10.0.0.2", "10.0.0.3"));
  EXPECT_THAT(hosts_of(plan.retires), ElementsAre("10.0.0.3"));
  EXPECT_THAT(hosts_of(plan.dead), ElementsAre("10.0.0.4"));
}

TEST(ApplyPlan, OneChangeAddsNodesOrRemovesRunningOnes) {
  FactsByHost facts = running({ws(1), ws(2), ws(3)});
  const WantedState wanted = wanting({ws(1), ws(2), ws(4)}, {ws(3)});
  EXPECT_THROW(plan_changes(wanted, facts), UsageError);
  facts["10.0.0.3"].cluster->nodes.pop_back();
  EXPECT_EQ(plan_changes(wanted, facts).retires.size(), 1U) << "an interrupted run has removed it already";
  facts.erase("10.0.0.3");
  EXPECT_EQ(plan_changes(wanted, facts).dead.size(), 1U);
}

TEST(ApplyPlan, OneRunningServerIsReplacedAtATime) {
  FactsByHost facts = running({ws(1), ws(2), ws(3)});
  const WantedState both = wanting({ws(1), ws(2, 4), ws(3, 5)}, {}, {ws(2), ws(3)});
  EXPECT_THROW(plan_changes(both, facts), UsageError);
  facts.erase("10.0.0.3");
  const ApplyPlan plan = plan_changes(both, facts);
  EXPECT_THAT(hosts_of(plan.stops), ElementsAre("10.0.0.2"));
  EXPECT_THAT(hosts_of(plan.retires), ElementsAre("10.0.0.2"));
}

TEST(ApplyPlan, TheNodesOfOneServerMoveTogether) {
  FactsByHost facts = running({ws(1), ws(2), ws(3, 2)});
  facts["10.0.0.2"].keys = {"ws2", "ws3"};
  const ApplyPlan plan = plan_changes(wanting({ws(1), ws(2, 4), ws(3, 4)}, {}, {ws(2), ws(3, 2)}), facts);
  EXPECT_THAT(hosts_of(plan.retires), ElementsAre("10.0.0.2", "10.0.0.2"));
}

TEST(ApplyPlan, AMachineThatOnlyChangesItsAddressIsNotRetired) {
  FactsByHost facts = running({ws(1), ws(2)});
  facts["10.0.0.4"] = facts["10.0.0.2"];
  const WantedState wanted = wanting({ws(1), ws(2, 4)}, {}, {ws(2)});
  EXPECT_THAT(plan_changes(wanted, facts).retires, IsEmpty());
  facts.erase("10.0.0.2");
  EXPECT_THAT(plan_changes(wanted, facts).dead, IsEmpty());
}

TEST(ApplyPlan, ASilentMemberIsLeftOutButASilentNewMachineStopsEverything) {
  FactsByHost facts = running({ws(1), ws(2), ws(3)});
  facts.erase("10.0.0.3");
  const ApplyPlan plan = plan_changes(wanting({ws(1), ws(2), ws(3)}), facts);
  EXPECT_THAT(plan.left_out, ElementsAre("10.0.0.3"));
  EXPECT_FALSE(plan.awaits_nodes);
  EXPECT_THROW(plan_changes(wanting({ws(1), ws(2), ws(3), ws(9)}), facts), std::runtime_error);
  EXPECT_THROW(plan_changes(wanting({ws(1), ws(2, 9), ws(3)}, {}, {ws(2)}), facts), std::runtime_error)
      << "a mistyped address";
}

TEST(MachineFacts, TellNatFromASecondAddress) {
  const MachineFacts facts = MachineFacts::parse(
      "Welcome!\naddress 127.0.0.1\naddress 10.0.0.7\naddress 10.0.0.107\nsource 10.0.0.8 10.0.0.107\n"
      "source 10.0.0.9 10.0.0.7\nsource 10.0.0.7 127.0.0.1\nsource 10.9.9.9 10.9.9.1\nkey ws1\ncluster !\n");
  const std::set<std::string> servers{"10.0.0.7", "10.0.0.8", "10.0.0.9"};
  EXPECT_FALSE(facts.is_behind_nat("10.0.0.7"));
  EXPECT_THAT(facts.other_sources("10.0.0.7", servers), ElementsAre("10.0.0.107"));
  EXPECT_TRUE(facts.is_behind_nat("203.0.113.7"));
  EXPECT_THAT(facts.other_sources("203.0.113.7", servers), IsEmpty());
  EXPECT_FALSE(facts.cluster);
  EXPECT_FALSE(MachineFacts::parse("").is_behind_nat("10.0.0.7")) << "without iproute2";
}

TEST(ApplyWait, OnlyWhatAChangeCausesCounts) {
  const auto holds = [](const std::string& more) {
    return uses_folder(
        NodeStatus::parse(R"({"ready":true,"nodes":[{"id":"ws1"},{"id":"ws2"}],"list_change":{"stage":"none"},)"
                          R"("peers":[{"id":"ws2","state":"up","handed_over":true}],)" +
                          more + "}")
            .value(),
        {"ws1", "ws2"});
  };
  EXPECT_TRUE(holds(R"("problems":["The store of ws1 is 85 % full."])"));
  for (const char* const more : {R"("nodes":[{"id":"ws1"}])", R"("list_change":{"stage":"moved"})",
                                 R"("reload_failure":"line 3")", R"("cluster_files_differ":true)"})
    EXPECT_FALSE(holds(more)) << more;
}

}  // namespace
}  // namespace inkmesh::cli::setup::apply_plan_test
