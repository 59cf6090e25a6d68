#include "node/status/backup_record.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>

namespace inkmesh::node {
namespace {

/// In the order of NightlyResult.
constexpr std::array<NightlyMeaning, 13> kNightlyMeanings{{
    {"none", ""},
    {"saved", ""},
    {"saved_locally", ""},
    {"wrong_settings", "/etc/inkmesh/backup.env has an error"},
    {"not_mounted", "its disk or share is not mounted"},
    {"not_copied", "it could not copy the cluster into its folder, or that folder is damaged"},
    {"no_repository", "restic's repository is missing or does not answer"},
    {"other_repository", "earlier generations are in another repository than today's"},
    {"wrong_password", "its password does not open restic's repository"},
    {"not_saved", "restic could not save the generation"},
    {"not_expired", "restic could not delete expired generations"},
    {"saved_with_added_password", ""},
    {"other", "of a cause that this release does not know"},
}};

}  // namespace

const NightlyMeaning& meaning_of(NightlyResult result) {
  return kNightlyMeanings.at(std::min<std::size_t>(static_cast<std::size_t>(result), kNightlyMeanings.size() - 1));
}

std::string_view nightly_failure(std::string_view name) {
  const auto has_name = [name](const NightlyMeaning& meaning) { return meaning.name == name; };
  return std::find_if(kNightlyMeanings.begin(), kNightlyMeanings.end() - 1, has_name)->failure;
}

BackupRecord BackupRecord::decode(const std::string& text) {
  BackupRecord record;
  std::istringstream fields(text);
  if (!(fields >> record.time_s >> record.warn_after_s >> record.cluster_id)) return {};
  unsigned nightly = 0;
  fields >> record.before_loss_s >> record.nightly_s >> nightly;  // optional
  record.nightly = static_cast<NightlyResult>(nightly);
  return record;
}

MetaEntry BackupRecord::entry() const {
  std::string text = std::to_string(time_s) + ' ' + std::to_string(warn_after_s) + ' ' + cluster_id;
  if (before_loss_s != 0 || nightly_s != 0) text += ' ' + std::to_string(before_loss_s);
  if (nightly_s != 0) text += ' ' + std::to_string(nightly_s) + ' ' + std::to_string(static_cast<unsigned>(nightly));
  return {kEntry, std::move(text)};
}

BackupRecord BackupRecord::of_cluster(const std::string& id) const {
  return id == cluster_id ? *this : BackupRecord{id};
}

void BackupRecord::take(const BackupNotice& notice, std::uint64_t now_s, std::uint64_t loss_s) {
  if (time_s < loss_s) before_loss_s = time_s;
  // A date in the future comes from a clock that was wrong.
  if (notice.age_s) time_s = std::max(time_s > now_s ? 0 : time_s, now_s - std::min(now_s, *notice.age_s));
  warn_after_s = notice.warn_after_s.value_or(warn_after_s);
  if (notice.result != NightlyResult::none || warn_after_s == 0) {
    nightly = notice.result;
    nightly_s = nightly == NightlyResult::none ? 0 : now_s;
  }
}

}  // namespace inkmesh::node
