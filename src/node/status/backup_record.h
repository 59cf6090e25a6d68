// What a node knows of the cluster's backups, and how `inkmesh backup` tells it.
//
// A notice travels as a request for the strokes of a channel that cannot exist, whose name holds the figures. So it reaches every node
// through any address, and nodes of 0.4.0 relay it and answer that they have no such strokes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "inkmesh/effect.h"
#include "inkmesh/survey.h"

namespace inkmesh::node {

/// Figures that are missing stay as they are.
struct BackupNotice {
  /// Since the start of a complete run. It is no date, because the backup's machine has another clock.
  std::optional<std::uint64_t> age_s = {};
  std::optional<std::uint64_t> warn_after_s = {};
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

  /// An empty record if the text is empty or malformed.
  static BackupRecord decode(const std::string& text);
  MetaEntry entry() const;

  /// This record, or an empty one for another cluster.
  BackupRecord of_cluster(const std::string& id) const;
  void take(const BackupNotice& notice, std::uint64_t now_s);
};

}  // namespace inkmesh::node
