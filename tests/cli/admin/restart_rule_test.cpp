#include "cli/admin/restart_rule.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "cli/admin/status_output.h"

namespace inkmesh::cli::restart_rule_test {
namespace {

using testing::HasSubstr;
using testing::Not;

/// `more`: members that replace those of a peer that is in step.
std::string peer(const std::string& id, const std::string& more = R"("full":false)") {
  return R"({"id":")" + id + R"(","state":"up","epoch":"e1","handed_over":true,)" + more + "}";
}

std::string peers(const std::string& first, const std::string& second) {
  return R"("peers":[)" + first + "," + second + "]";
}

/// The same for one of three nodes.
NodeView view(const std::string& id, const std::string& more = R"("full":false)") {
  const std::string others = peers(peer(id == "ws1" ? "ws2" : "ws1"), peer(id == "ws3" ? "ws2" : "ws3"));
  return NodeView::of(NodeStatus::parse(R"({"node":")" + id + R"(","epoch":"e1","ready":true,)" +
                                        R"("list_change":{"stage":"none"},)" + others + "," + more + "}")
                          .value());
}

std::string why_not_first(const std::vector<NodeView>& all) {
  return why_no_restart(all.front(), all);
}

const std::string kDown = R"("state":"down")";
const std::string kUnready = R"("ready":false,"reasons":["full"])";

TEST(RestartRule, ANodeWhoseDiskHangsKeepsRunningAndNamesIt) {
  const std::string hangs = R"("problem_codes":["disk_hangs"])";
  EXPECT_THAT(why_not_first({view("ws1", hangs), view("ws2"), view("ws3")}), HasSubstr("the disk of ws1 hangs"));
  EXPECT_THAT(why_not_first({view("ws1", kUnready + "," + hangs), view("ws2"), view("ws3")}), HasSubstr("hangs"));
}

TEST(RestartRule, ANodeWaitsUntilAllOthersAreInStep) {
  EXPECT_EQ(why_not_first({view("ws1"), view("ws2", R"("problems":["85 % full"])"), view("ws3")}), "");
  for (const auto& [more, why] : std::vector<std::pair<std::string, std::string>>{
           {kUnready, "ws2 accepts no clients (full)"},
           {R"("needs_resync":true)", "ws2 is resyncing"},
           {R"("epoch":"e2")", "ws3 does not reach ws2"},
           {peers(peer("ws1"), peer("ws3", kDown)), "ws2 does not reach ws3"},
           {peers(peer("ws1", R"("state":"suspect")"), peer("ws3")), "ws2 does not reach ws1"},
           {peers(peer("ws1", R"("handed_over":false)"), peer("ws3")), "ws2 is still comparing its store with ws1"}})
    EXPECT_EQ(why_not_first({view("ws1"), view("ws2", more), view("ws3")}), why);
}

TEST(RestartRule, TheNodeThatIsAwayIsNamed) {
  EXPECT_EQ(
      why_not_first({view("ws1"), view("ws2", peers(peer("ws1"), peer("ws3", kDown))), {"ws3", false, "refused"}}),
      "ws3 accepts no clients (refused)");
}

TEST(RestartRule, NodesThatNeedTheRestartDoNotWaitForEachOther) {
  EXPECT_EQ(why_not_first({view("ws1", kUnready), view("ws2", kUnready), view("ws3")}), "");
  EXPECT_NE(why_not_first({view("ws1", kUnready), {"ws2", false, "refused"}, view("ws3")}), "");
  const std::string other_list =
      R"("cluster_files_differ":true,)" + peers(peer("ws1", R"("handed_over":false)"), peer("ws3"));
  EXPECT_EQ(why_not_first({view("ws1"), view("ws2", other_list), view("ws3")}), "");
  const std::string alone = peers(peer("ws2", kDown), peer("ws3", kDown));
  const NodeView second = view("ws2", peers(peer("ws1", kDown), peer("ws3", kDown)));
  EXPECT_EQ(why_not_first({view("ws1", R"("needs_restart":["nodes"],)" + alone), second, view("ws3")}), "");
  EXPECT_NE(why_not_first({view("ws1", alone), second, view("ws3")}), "") << "a new program mends no link";
}

ClusterReport report_about(const std::vector<NodeView>& views) {
  ClusterReport report;
  for (const NodeView& node : views)
    report.nodes.push_back({node.id, "a:1", node.status, {}, {}, {}});
  report.verdict = judge(report.nodes);
  return report;
}

TEST(RestartStatus, PendingAndRunningRestartsAreShown) {
  const ClusterReport pending = report_about(
      {view("ws1", R"("program_replaced":true)"), view("ws2", R"("program_replaced":false)"), view("ws3")});
  EXPECT_EQ(pending.verdict.kind(), Verdict::Kind::ok);
  const std::string text = report_text(pending, false);
  EXPECT_THAT(text, HasSubstr("A restart is pending at ws1, because another program"));
  EXPECT_THAT(text, HasSubstr("The upgrade has yet to reach ws3."));
  EXPECT_THAT(text, HasSubstr("ready, restart pending"));
  EXPECT_THAT(report_json(pending), HasSubstr(R"("restart":"pending","restart_reasons":["the program"])"));

  const ClusterReport running = report_about({view("ws1", R"("ready":false,"reason_codes":["starting"])"),
                                              view("ws2", R"("needs_restart":["keep"])"), view("ws3")});
  EXPECT_THAT(report_text(running, false), HasSubstr("A restart is in progress at ws1."));
  EXPECT_THAT(report_text(running, false), Not(HasSubstr("upgrade")));
  EXPECT_THAT(report_json(running), HasSubstr(R"("restart":"in progress")"));
  EXPECT_THAT(report_json(running), HasSubstr(R"("restart":"pending","restart_reasons":["keep"])"));
}

TEST(RestartStatus, TheNodeThatReachesMostMachinesTellsHowManyMayFail) {
  const auto seeing = [](const std::string& id, int down) {
    return view(id, R"("fault_tolerance":{"machines":{"count":3,"may_be_down":1,"may_be_lost":1},"machines_down":)" +
                        std::to_string(down) + "}");
  };
  EXPECT_THAT(report_text(report_about({view("ws1"), seeing("ws2", 0)}), false),
              HasSubstr("\n1 of 3 machines may be down, and 1 may be lost.\n"));
  const ClusterReport report = report_about({seeing("ws1", 2), seeing("ws2", 1)});
  EXPECT_THAT(report_text(report, false), HasSubstr("1 machine has a node that is down. Another reboot or failure"));
  EXPECT_THAT(report_json(report), HasSubstr(R"("machines_down":1},"nodes")"));
  EXPECT_THAT(report_json(report_about({view("ws1")})), HasSubstr(R"("fault_tolerance":null)"));
}

}  // namespace
}  // namespace inkmesh::cli::restart_rule_test
