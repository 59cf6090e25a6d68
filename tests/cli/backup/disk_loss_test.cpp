#include "cli/backup/disk_loss.h"

#include <gtest/gtest.h>

#include <map>
#include <stdexcept>
#include <utility>

namespace inkmesh::cli::disk_loss_test {

/// Three nodes answer the roll call. Those in `losses` also answer the question, with that time.
CallCluster cluster_with(std::map<NodeId, TimeUs> losses) {
  return [losses = std::move(losses)](const BackupRequest& request) {
    BackupAnswer answer;
    for (const char* const node : {"ws1", "ws2", "ws3"}) {
      const bool is_asked = !request.nodes.empty() && request.nodes.front() == node;
      const bool answers = request.nodes.empty() || (is_asked && losses.count(node) != 0);
      answer.nodes.push_back({node, answers ? SurveyAnswer::Quality::whole : SurveyAnswer::Quality::none});
      if (is_asked && answers) answer.findings = Receipts{{}, {}, losses.at(node)};
    }
    return answer;
  };
}

template <typename Error>
BackupAnswer fail_with(const BackupRequest& /*request*/) {
  throw Error("refused");
}

TEST(DiskLossQuestion, TheLatestLossOfAnyNodeCounts) {
  EXPECT_EQ(disk_loss_before_backup(cluster_with({{"ws1", 7}, {"ws2", 9}, {"ws3", 0}})), 9U);
  EXPECT_EQ(disk_loss_before_backup(cluster_with({{"ws2", 0}})), 0U);
}

TEST(DiskLossQuestion, SilenceDoesNotMeanThatNoDiskWasLost) {
  const CallCluster silent = cluster_with({});
  EXPECT_FALSE(unresolved_disk_loss(silent).has_value());
  EXPECT_THROW(disk_loss_before_backup(silent), std::runtime_error);
  EXPECT_THROW(resolve_disk_loss(silent, 7), std::runtime_error);
}

TEST(DiskLossQuestion, ABackupIgnoresOnlyTheRefusalOfAnOlderRelease) {
  EXPECT_EQ(disk_loss_before_backup(fail_with<UnknownQuestion>), 0U);
  EXPECT_THROW(disk_loss_before_backup(fail_with<std::runtime_error>), std::runtime_error);
}

TEST(DiskLossQuestion, AnOlderNodeBehindTheBalancerHidesNoLoss) {
  const CallCluster upgraded = cluster_with({{"ws1", 7}, {"ws2", 7}, {"ws3", 7}});
  for (const char* const refused : {"ws1", "ws2", "ws3"}) {
    const CallCluster mixed = [&](const BackupRequest& request) {
      const bool reaches_older_node = !request.nodes.empty() && request.nodes.front() == refused;
      return reaches_older_node ? fail_with<UnknownQuestion>(request) : upgraded(request);
    };
    EXPECT_EQ(disk_loss_before_backup(mixed), 7U) << refused;
  }
}

}  // namespace inkmesh::cli::disk_loss_test
