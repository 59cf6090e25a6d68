#include "cli/backup/loss_verdict.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace inkmesh::cli::loss_verdict_test {

using testing::HasSubstr;

constexpr TimeUs kHourUs = 3'600'000'000;

NodeStatuses statuses_of(const std::vector<std::string>& texts) {
  NodeStatuses statuses;
  for (const std::string& text : texts)
    statuses.push_back(NodeStatus::parse(text).value());
  return statuses;
}

/// At hour 100, ws1 and ws2 lost their disks. It is hour 102.
LossFacts loss_with_backup_at(std::uint64_t hour) {
  const std::string age_s = std::to_string((102 - hour) * 3600);
  const NodeStatuses statuses =
      statuses_of({R"({"backup":{}})", R"({"disk_loss":{"nodes":["ws1","ws2"]},"backup":{"age_s":)" + age_s + "}}"});
  return loss_facts(100 * kHourUs, 2, statuses, 102 * kHourUs, 102 * kHourUs);
}

Manifest backup_at(std::uint64_t hour, TimeUs after_loss_us = 0) {
  Manifest backup{1, hour * kHourUs, hour * kHourUs};
  backup.after_loss_us = after_loss_us;
  return backup;
}

TEST(LossVerdict, TheLastBackupBeforeTheLossEndsTheWarning) {
  EXPECT_EQ(why_loss_remains(backup_at(90), loss_with_backup_at(90)), "");
  EXPECT_EQ(why_loss_remains(backup_at(101), loss_with_backup_at(101)), "") << "it was continued after the loss";
  EXPECT_EQ(why_loss_remains(backup_at(90), loss_with_backup_at(101)), "") << "the later one may be a new folder";
  EXPECT_EQ(why_loss_remains(backup_at(90), loss_facts(100 * kHourUs, 2, {}, 102 * kHourUs, 102 * kHourUs)), "");
}

TEST(LossVerdict, ABackupAfterTheLossDoesNotHideTheLastOneBeforeIt) {
  const NodeStatuses statuses = statuses_of({R"({"backup":{"age_s":3600,"before_loss_age_s":43200}})"});
  const LossFacts loss = loss_facts(100 * kHourUs, 2, statuses, 102 * kHourUs, 102 * kHourUs);
  EXPECT_THAT(why_loss_remains(backup_at(66), loss), HasSubstr("this folder is older"));
  EXPECT_EQ(why_loss_remains(backup_at(90), loss), "");
}

TEST(LossVerdict, ALateNoticeIsNoLaterBackup) {
  LossFacts loss = loss_with_backup_at(90);
  loss.last_backup_us += kHourUs / 60;
  EXPECT_EQ(why_loss_remains(backup_at(90), loss), "");
}

TEST(LossVerdict, AnOlderGenerationDoesNot) {
  EXPECT_THAT(why_loss_remains(backup_at(66), loss_with_backup_at(90)), HasSubstr("began at 1970-01-04T18:00:00Z"));
}

TEST(LossVerdict, NorDoesABackupThatMayHaveBegunAfterAnyUnresolvedLoss) {
  for (const TimeUs loss_us : {100 * kHourUs, 80 * kHourUs, Manifest::kUnknownLoss})
    EXPECT_NE(why_loss_remains(backup_at(101, loss_us), loss_with_backup_at(101)), "") << loss_us;
}

TEST(LossVerdict, AStoreEndsItOnlyIfEveryLostStrokeWasOnItsNode) {
  const LossFacts loss = loss_with_backup_at(90);
  const TimeUs backup_us = 90 * kHourUs;
  EXPECT_EQ(why_loss_remains({"ws1", true, backup_us}, 14, loss), "");
  EXPECT_THAT(why_loss_remains({"ws3", true, backup_us}, 14, loss), HasSubstr("a store of ws3"));
  EXPECT_THAT(why_loss_remains({"ws1", false, backup_us}, 14, loss), HasSubstr("from after a loss"));
  EXPECT_THAT(why_loss_remains({"ws1", true, backup_us}, 0, loss), HasSubstr("early copy"));
  EXPECT_THAT(why_loss_remains({"ws1", true, 66 * kHourUs}, 14, loss), HasSubstr("this folder is older"));
  EXPECT_THAT(why_loss_remains({"ws1", true}, 14, {{"ws1", "ws2", "ws4"}, 2}), HasSubstr("only on ws2, ws4"));
  EXPECT_EQ(why_loss_remains({"ws1", true}, 14, {{"ws1", "ws2", "ws4"}, 3}), "");
  EXPECT_NE(why_loss_remains({"ws1", true}, 14, {{"ws1", "ws2"}, 1}), "");
  EXPECT_NE(why_loss_remains({"ws1", true}, 14, {{}, 2}), "");
}

}  // namespace inkmesh::cli::loss_verdict_test
