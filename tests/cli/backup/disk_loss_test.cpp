#include "cli/backup/disk_loss.h"

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <utility>

namespace inkmesh::cli::disk_loss_test {

/// Three nodes answer the roll call. Those in `losses` also answer the question, with that time. Any two have all strokes.
CallCluster cluster_with(std::map<NodeId, TimeUs> losses) {
  return [losses = std::move(losses)](const BackupRequest& request) {
    BackupAnswer answer;
    answer.complete = request.nodes.size() != 1;
    for (const char* const node : {"ws1", "ws2", "ws3"}) {
      const bool is_asked = !request.nodes.empty() && request.nodes.front() == node;
      const bool answers = request.nodes.empty() || (is_asked && losses.count(node) != 0);
      answer.nodes.push_back({node, answers ? SurveyAnswer::Quality::whole : SurveyAnswer::Quality::none});
      if (is_asked && answers) answer.findings = Receipts{{}, {}, losses.at(node)};
    }
    return answer;
  };
}

TEST(DiskLossQuestion, TheLatestLossOfAnyNodeCounts) {
  EXPECT_EQ(disk_loss_before_backup(cluster_with({{"ws1", 7}, {"ws2", 9}, {"ws3", 0}})), 9U);
  EXPECT_EQ(disk_loss_before_backup(cluster_with({{"ws2", 0}, {"ws3", 0}})), 0U);
}

TEST(DiskLossQuestion, SilenceDoesNotMeanThatNoDiskWasLost) {
  const CallCluster silent = cluster_with({});
  EXPECT_FALSE(unresolved_disk_loss(silent).has_value());
  EXPECT_FALSE(disk_loss_before_backup(silent).has_value());
  EXPECT_THROW(resolve_disk_loss(silent, 7), std::runtime_error);
}

TEST(DiskLossQuestion, ANodeThatHasNotHeardOfALossDoesNotDenyItAlone) {
  EXPECT_FALSE(disk_loss_before_backup(cluster_with({{"ws3", 0}})).has_value());
}

TEST(DiskLossQuestion, NoFailedRequestHidesALossFromABackup) {
  const CallCluster cluster = cluster_with({{"ws1", 7}, {"ws2", 7}, {"ws3", 0}});
  for (unsigned failing = 0; failing < 5; ++failing) {
    unsigned requests = 0;
    const CallCluster flaky = [&](const BackupRequest& request) {
      if (requests++ == failing) throw std::runtime_error("HTTP status 400");
      return cluster(request);
    };
    EXPECT_NE(disk_loss_before_backup(flaky), std::optional<TimeUs>(0)) << failing;
  }
}

}  // namespace inkmesh::cli::disk_loss_test
