#include "services/backups/backup_reminders.h"

#include <gtest/gtest.h>

namespace inkmesh::node::backup_reminders_test {
namespace {

const BackupRecord kStopped{"cluster", 1000, 3600};
constexpr TimeUs kWallUs = TimeUs{9000} * 1'000'000;

CoreStatus with_peer(const char* state, const char* epoch) {
  CoreStatus core;
  PeerStatus& peer = core.peers.emplace_back();
  peer.id = "ws2";
  peer.state = state;
  peer.epoch = epoch;
  return core;
}

TEST(BackupReminders, OnlyANodeWithoutARecordTakesOne) {
  const std::vector<RelayToPeer> sent = BackupReminders().due(kStopped, with_peer("up", "aaaaaaaa"), {1, kWallUs});
  const Question& reminder = std::get<SurveyQuestion>(sent.at(0).message).question;
  BackupRecord fresh{"cluster"};
  fresh.take(BackupReminders::notice_in(reminder, fresh).value(), 9000);
  EXPECT_EQ(fresh.entry().value, kStopped.entry().value);
  EXPECT_FALSE(BackupReminders::notice_in(reminder, {"cluster", 8000, 0})) << "it has heard --warn-after never";
}

TEST(BackupRecord, KeepsTheLastRunBeforeALoss) {
  BackupRecord record{"cluster", 1000, 0};
  for (const std::uint64_t now_s : {3000U, 4000U})
    record.take({0, {}}, now_s, 2000);
  const BackupRecord stored = BackupRecord::decode(record.entry().value);
  EXPECT_EQ(stored.time_s, 4000U);
  EXPECT_EQ(stored.before_loss_s, 1000U);
  EXPECT_EQ(BackupRecord::decode("1000 0 cluster").time_s, 1000U) << "without the optional fields";
}

TEST(BackupReminders, GoToEachNewProcessAndAgainAfterAMinute) {
  BackupReminders reminders;
  const auto sent = [&reminders](const char* state, const char* epoch, MonotonicMs ms) {
    return reminders.due(kStopped, with_peer(state, epoch), {ms, kWallUs}).size();
  };
  EXPECT_EQ(sent("down", "aaaaaaaa", 1000), 0U);
  EXPECT_EQ(sent("up", "aaaaaaaa", 2000), 1U);
  EXPECT_EQ(sent("up", "aaaaaaaa", 3000), 0U);
  EXPECT_EQ(sent("up", "bbbbbbbb", 4000), 1U);
  EXPECT_EQ(sent("up", "bbbbbbbb", 64'000), 1U);
  EXPECT_TRUE(reminders.due({"cluster", 1000, 0}, with_peer("up", "cccccccc"), {65'000, kWallUs}).empty());
}

}  // namespace
}  // namespace inkmesh::node::backup_reminders_test
