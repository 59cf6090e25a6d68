#include "services/backups/backup_service.h"

#include <utility>
#include <variant>

#include "base/timer_scale.h"

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kCheckRemindersMs = 1'000;

}  // namespace

BackupService::BackupService(Host& host)
    : host_(host), record_(BackupRecord::decode(host.parts().store.meta()[BackupRecord::kEntry])) {}

void BackupService::note(const BackupNotice& notice) {
  const CoreStatus core = host_.parts().core.status();
  record_ = record_.of_cluster(core.cluster_id);
  record_.take(notice, host_.now().wall_us / 1'000'000, core.disk_loss ? core.disk_loss->since_us / 1'000'000 : 0);
  host_.parts().store_threads.submit(record_.entry());
}

bool BackupService::take_effect(Effect& effect) {
  const auto* const relayed = std::get_if<RelayFromPeer>(&effect);
  const auto* const asked = relayed == nullptr ? nullptr : std::get_if<SurveyQuestion>(&relayed->message);
  if (asked == nullptr || !BackupReminders::is_reminder(*asked)) return false;
  const BackupRecord own = record_.of_cluster(host_.parts().core.status().cluster_id);
  if (const auto notice = BackupReminders::notice_in(asked->question, own)) note(*notice);
  return true;
}

void BackupService::run() {
  if (record_.warn_after_s == 0 || host_.now_ms() < next_reminders_ms_) return;
  next_reminders_ms_ = host_.now_ms() + kCheckRemindersMs / timer_scale();
  const CoreStatus core = host_.parts().core.status();
  for (RelayToPeer& reminder : reminders_.due(record_.of_cluster(core.cluster_id), core, host_.now()))
    host_.step(std::move(reminder));
}

}  // namespace inkmesh::node
