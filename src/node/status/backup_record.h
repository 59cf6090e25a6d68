// What a node knows of the cluster's backups. `inkmesh backup` tells it with a BackupNotice.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "inkmesh/backup.h"
#include "inkmesh/effect.h"

namespace inkmesh::node {

struct NightlyMeaning {
  std::string_view name;     ///< as /status has it
  std::string_view failure;  ///< its cause, as a clause; empty: the run has succeeded
};
/// Also for the values of later releases.
const NightlyMeaning& meaning_of(NightlyResult result);
/// NightlyMeaning::failure for this name.
std::string_view nightly_failure(std::string_view name);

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
