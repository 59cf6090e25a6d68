// What a node knows of the cluster's backups, and how `inkmesh backup` tells it.
//
// A notice travels as a request for the strokes of a channel that cannot exist, whose name holds the figures. So it reaches every node
// through any address.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/effect.h"
#include "inkmesh/survey.h"

namespace inkmesh::node {

/// How a run of the nightly backup has ended. Nodes store the numbers, so new values go at the end.
enum class NightlyResult : std::uint8_t {
  none,
  saved,
  saved_locally,
  wrong_settings,
  not_mounted,
  not_copied,
  no_repository,
  other_repository,
  wrong_password,
  not_saved,
  not_expired,
  saved_with_added_password,
};

struct NightlyMeaning {
  std::string_view name;     ///< as /status has it
  std::string_view failure;  ///< its cause, as a clause; empty: the run has succeeded
};
/// Also for the values of later releases.
const NightlyMeaning& meaning_of(NightlyResult result);
/// NightlyMeaning::failure for this name.
std::string_view nightly_failure(std::string_view name);

/// Figures that are missing stay as they are.
struct BackupNotice {
  /// Since the start of a complete run. It is no date, because the backup's machine has another clock.
  std::optional<std::uint64_t> age_s = {};
  std::optional<std::uint64_t> warn_after_s = {};
  /// A notice with a result has no figures. Release 0.5.0 ignores it.
  NightlyResult result = NightlyResult::none;
};

Question question_with(const BackupNotice& notice);
/// Nothing for any other question.
std::optional<BackupNotice> backup_notice_in(const Question& question);

/// One meta entry of the store.
struct BackupRecord {
  static constexpr const char* kEntry = "last backup";

  std::string cluster_id = {};     ///< a copy of the store may join another cluster, for which the record says nothing
  std::uint64_t time_s = 0;        ///< the start of the last complete run; 0: none is known
  std::uint64_t warn_after_s = 0;  ///< the age at which backups count as stopped; 0: never
  std::uint64_t before_loss_s =
      0;  ///< `time_s` as it was when disks were lost, once later runs have replaced it; 0: none is known
  std::uint64_t nightly_s = 0;  ///< when the last nightly run that this node knows of has ended
  NightlyResult nightly = NightlyResult::none;

  /// An empty record if the text is empty or malformed.
  static BackupRecord decode(const std::string& text);
  MetaEntry entry() const;

  /// This record, or an empty one for another cluster.
  BackupRecord of_cluster(const std::string& id) const;
  /// `loss_s`: since when the nodes warn of lost disks; 0: they do not.
  void take(const BackupNotice& notice, std::uint64_t now_s, std::uint64_t loss_s = 0);
};

}  // namespace inkmesh::node
