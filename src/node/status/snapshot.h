// The state of a node at one moment, from which /metrics and /status are written.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <numeric>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/core_status.h"
#include "mesh/mesh.h"
#include "node/process/host_names.h"
#include "node/process/process.h"
#include "node/status/backup_record.h"
#include "node/status/document_stats.h"
#include "node/status/webhook_status.h"
#include "server/server.h"
#include "store/common/disk_store.h"
#include "store/common/store_fill.h"
#include "store/store_threads.h"

namespace inkmesh::node {

/// Work of the loop's thread.
struct LoopStats {
  std::uint64_t turns = 0;
  std::uint64_t events = 0;
  DurationHistogram turn_durations;  ///< from the end of a wait to the start of the next
  std::uint64_t turn_us_max = 0;
  double load = 0;                     ///< 0: idle; 1: the loop or the processors are always busy
  std::uint64_t refused = 0;           ///< requests while the mailbox was full
  std::uint64_t waiting = 0;           ///< in the mailboxes now
  std::uint64_t memory_bytes = 0;      ///< see anonymous_bytes()
  std::uint64_t memory_max_bytes = 0;  ///< what it may be
};

/// The result of reading changed files again.
struct ReloadState {
  std::string failure;                     ///< of the last reload; empty: it succeeded, or there was none
  std::string renewal_failure;             ///< the same, of a changed certificate
  std::vector<std::string> needs_restart;  ///< changed keys of the cluster file that a reload does not apply
};

/// What the node has found at the URL that it advertises to clients.
struct PublicAddressStatus {
  std::string failure;  ///< empty: a node has answered there
  /// In seconds since 1970. 0: the URL has no TLS, or has not answered yet.
  std::int64_t certificate_begin_s = 0;
  std::int64_t certificate_end_s = 0;
};

struct Snapshot {
  CoreStatus core;
  server::ServerStats server;
  mesh::MeshStats mesh;
  store::StoreThreadStats store_threads;
  store::StoreUsage store;
  store::VerifyProgress verify;
  LoopStats loop;
  DocumentStats documents;
  std::uint64_t revocations = 0;  ///< of POST /revocations, in force
  ProcessUsage process;
  ReloadState reload;
  std::vector<WebhookStatus> webhooks;
  BackupRecord backup;
  std::optional<PublicAddressStatus> public_address;  ///< nothing: the node advertises no URL, or has not asked yet
  LoopbackListening loopback;                         ///< as the names resolved when the node began to listen
  TimeUs time_us = 0;                                 ///< of the snapshot
  std::string rewrite_failure;                        ///< see Rewriter
  std::string dev_controls;                           ///< see RunOptions
  std::vector<DrawingEntry> largest;                  ///< a few drawings, while store_fills()
  std::string refused_tokens;                         ///< see TokenWatch::describe()

  // Set by DiskWatch. They cover earlier processes too.
  std::optional<std::uint64_t> store_full_in_s;  ///< see Trends
  std::uint64_t repairs_in_week = 0;             ///< of damaged strokes
  std::uint64_t unscrubbed_s = 0;                ///< the uptime since the last scrub ended
  /// The store may have damaged strokes that `core` does not list, until a scrub ends.
  bool has_unlisted_damage = false;
  TimeUs history_trimmed_us = 0;  ///< when an earlier release last dropped history for lack of space; 0: never
};

/// The counters with the names that they have in /status and /metrics.
inline auto by_reason(const DroppedMessages& dropped) {
  return std::array{std::pair("read_only", dropped.read_only), std::pair("invalid", dropped.invalid),
                    std::pair("too_large", dropped.too_large), std::pair("not_stored", dropped.not_stored),
                    std::pair("stateless", dropped.stateless), std::pair("awareness", dropped.awareness)};
}

/// Room in the store before it refuses the strokes of large drawings.
inline std::uint64_t room_of(const store::StoreUsage& store) {
  const std::uint64_t usable = capacity_of(store) / 100 * store::kLargeDrawingsPercent;
  return usable - std::min(usable, store.used_bytes);
}

inline bool refuses_strokes(const Snapshot& now) {
  return now.core.full || now.core.is_over_fill;
}

inline bool is_shown(const LostStrokes& lost, TimeUs time_us) {
  return time_us < std::max(lost.since_us, lost.last_us) + kLostShownUs;
}

/// In all channels, as far as they are shown.
inline std::uint64_t lost_strokes(const Snapshot& now) {
  return std::accumulate(now.core.lost_strokes.begin(), now.core.lost_strokes.end(), now.core.lost_unlisted,
                         [&now](std::uint64_t sum, const LostStrokes& lost) {
                           return is_shown(lost, now.time_us) ? sum + lost.strokes : sum;
                         });
}

}  // namespace inkmesh::node
