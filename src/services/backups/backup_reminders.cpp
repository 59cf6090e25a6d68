#include "services/backups/backup_reminders.h"

#include <algorithm>
#include <utility>

namespace inkmesh::node {
namespace {

/// A reminder can be lost, or reach a node that has no cluster id yet.
constexpr MonotonicMs kRemindAgainMs = 60'000;

SurveyQuestion reminder_of(const BackupRecord& record, std::uint64_t now_s) {
  BackupNotice notice{std::nullopt, record.warn_after_s};
  if (record.time_s != 0) notice.age_s = now_s - std::min(now_s, record.time_s);
  return {0, notice};
}

}  // namespace

std::vector<RelayToPeer> BackupReminders::due(const BackupRecord& own, const CoreStatus& core, const Now& now) {
  std::vector<RelayToPeer> messages;
  if (own.warn_after_s == 0) return messages;
  std::map<NodeId, Reminded> before = std::exchange(reminded_, {});
  for (const PeerStatus& peer : core.peers) {
    if (peer.state != "up") continue;
    Reminded& last = reminded_[peer.id] = before[peer.id];
    if (last.epoch == peer.epoch && now.monotonic_ms < last.again_ms) continue;
    last = {peer.epoch, now.monotonic_ms + kRemindAgainMs};
    messages.push_back({peer.id, reminder_of(own, now.wall_us / 1'000'000)});
  }
  return messages;
}

std::optional<BackupNotice> BackupReminders::notice_in(const Question& question, const BackupRecord& own) {
  const auto* const notice = std::get_if<BackupNotice>(&question);
  if (notice == nullptr || own.time_s != 0 || own.warn_after_s != 0) return std::nullopt;
  return *notice;
}

}  // namespace inkmesh::node
