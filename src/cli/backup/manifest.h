// What a backup knows about itself. It is one meta entry of the backup's store, so it is never ahead of the strokes.
// docs/internals/storage_format.md describes the text.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "inkmesh/backup.h"
#include "inkmesh/effect.h"

namespace inkmesh::cli {

inline constexpr const char* kManifestEntry = "backup";

struct Manifest {
  /// For `after_loss_us`: the nodes have not reported whether there was a loss.
  static constexpr TimeUs kUnknownLoss = 1;

  std::uint64_t cluster = 0;  ///< ClusterId::value; 0: nothing was copied yet
  TimeUs began_us = 0;        ///< the start of the last run
  TimeUs complete_us = 0;     ///< the start of the last run that has copied everything; 0: there was none
  std::uint64_t lost = 0;     ///< strokes that came as gaps, because no node had an intact copy
  std::map<NodeId, CopyPosition> positions = {};
  // Losses stay here until a run has reported them at its end, so a run that is interrupted does not hide them.
  std::uint64_t unreported_lost = 0;  ///< a part of `lost`
  std::set<NodeId> reset = {};        ///< nodes whose stores are not those that earlier runs have read
  /// DiskLoss::since_us of a loss that came before the first complete run, so that this backup may lack the same strokes. 0: a
  /// complete run has found the cluster without such a warning.
  TimeUs after_loss_us = 0;

  MetaEntry entry() const;
  /// After a complete run: "every acknowledged stroke that was on the nodes at ...". Lost disks may have taken others before.
  std::string coverage() const;
};

/// An empty text is that of a new backup. Nothing: a later release has written the text, or it is malformed.
std::optional<Manifest> decode_manifest(std::string_view text);

/// 16 hexadecimal digits, as in /status.
std::string cluster_text(std::uint64_t cluster);
/// In UTC: `2026-12-31T18:30:00Z`.
std::string backup_time_text(TimeUs time_us);

}  // namespace inkmesh::cli
