#include "node/status/warnings.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>

#include "base/certificate_expiry.h"
#include "base/cluster_config.h"
#include "base/size_text.h"
#include "base/text.h"
#include "config/config_values.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh::node {
namespace {

constexpr std::int64_t kDayS = 86'400;
constexpr TimeUs kSecondUs = 1'000'000;
constexpr TimeUs kDayUs = 86'400 * kSecondUs;

/// The store refuses publishes from 90 % on. The warning comes early enough to act.
constexpr std::uint64_t kNearlyFullPercent = 80;
constexpr std::uint64_t kFillingPercent = 70;
/// Publishes are refused from 60 s on.
constexpr std::int64_t kClockWarningMs = 30'000;
constexpr std::uint64_t kFillingWarningS = 604'800;
constexpr std::uint64_t kVerifyMaxS = 7 * kDayS;
/// One failed page of a disk has about ten strokes. A disk that fails has more of them.
constexpr std::uint64_t kRepairsInWeekMany = 10;

using Warnings = std::vector<Problem>;

/// "2026-12-31 at 18:30 UTC".
std::string moment(std::int64_t seconds) {
  const std::string text = config::format_time(seconds);  // 2026-12-31T18:30:00Z
  return text.substr(0, 10) + " at " + text.substr(11, 5) + " UTC";
}

/// "3 days", "47 hours", "119 minutes" or "119 seconds": the largest unit of which there are at least two.
std::string span(std::uint64_t seconds) {
  constexpr std::uint64_t minute = 60;
  constexpr std::uint64_t hour = 60 * minute;
  constexpr std::uint64_t day = 24 * hour;
  if (seconds < 2 * minute) return counted(seconds, "second");
  if (seconds < 2 * hour) return counted(seconds / minute, "minute");
  return seconds < 2 * day ? counted(seconds / hour, "hour") : counted(seconds / day, "day");
}

void add_certificate(const ClusterConfig& config, const Snapshot& now, Warnings& out) {
  const std::int64_t begin_s = now.server.certificate_begin_s;
  const std::int64_t end_s = now.server.certificate_end_s;
  if (end_s == 0) return;
  const std::string& self = now.core.self;
  const auto now_s = static_cast<std::int64_t>(now.time_us / kSecondUs);
  const std::string file = config.tls ? " (" + config.tls->certificate + ")" : "";
  const std::string renew = " Put a renewed certificate and its key in place of the old files: " + self +
                            " loads them within 10 s, without a restart.";
  const std::int64_t left_s = end_s - now_s;
  if (now_s < begin_s) {
    out.push_back({ProblemCode::certificate_not_yet_valid,
                   "The certificate of " + self + file + " is valid only from " + moment(begin_s) +
                       " on: browsers do not connect to " + self + " before. Check the clock of " + self +
                       ". If it is right, use another certificate."});
  } else if (left_s <= 0) {
    out.push_back({ProblemCode::certificate_expired, "The certificate of " + self + file + " expired on " +
                                                         moment(end_s) + ": browsers do not connect to " + self + "." +
                                                         renew});
  } else if (expires_soon(begin_s, end_s, now_s)) {
    out.push_back(
        {ProblemCode::certificate_expiring, "The certificate of " + self + file + " expires on " + moment(end_s) +
                                                ", in " + span(static_cast<std::uint64_t>(left_s)) +
                                                ". From then on browsers do not connect to " + self + "." + renew});
  }
}

void add_clock(const CoreStatus& core, Warnings& out) {
  const std::string meaning =
      " Strokes may be painted in a wrong order, and valid tokens and certificates be refused. At 60 s a node accepts "
      "no "
      "strokes.";
  const std::int64_t lead_ms = core.clock_lead_ms;
  if (std::abs(lead_ms) >= kClockWarningMs) {
    out.push_back({ProblemCode::clock_skew, "The clock of " + core.self + " is " +
                                                std::to_string(std::abs(lead_ms) / 1000) + " s " +
                                                (lead_ms > 0 ? "ahead of" : "behind") + " those of the other nodes." +
                                                meaning + " Repair its time synchronization (NTP)."});
    return;
  }
  // The majority decides which clock is wrong. Of two equal groups, neither is one.
  std::vector<NodeId> alike{core.self};
  std::vector<NodeId> others;
  for (const PeerStatus& peer : core.peers) {
    if (peer.state == "up") (std::abs(peer.clock_offset_ms) < kClockWarningMs ? alike : others).push_back(peer.id);
  }
  if (others.size() != alike.size()) return;
  std::sort(alike.begin(), alike.end());
  std::sort(others.begin(), others.end());
  const auto [first, second] = std::minmax(alike, others);
  out.push_back({ProblemCode::clock_skew, "The clocks of " + some_of(first) +
                                              (first.size() == 1 ? " and " : " and those of ") + some_of(second) +
                                              " differ by more than 30 s." + meaning +
                                              " Repair the time synchronization (NTP) of both."});
}

bool is_full_soon(const Snapshot& now) {
  return now.store_full_in_s && *now.store_full_in_s < kFillingWarningS;
}

void add_room(const Snapshot& now, Warnings& out) {
  const std::uint64_t capacity = capacity_of(now.store);
  if (capacity == 0 || refuses_strokes(now)) return;
  const std::string& self = now.core.self;
  const auto percent =
      static_cast<std::uint64_t>(100 * static_cast<double>(now.store.used_bytes) / static_cast<double>(capacity));
  const bool fills = is_full_soon(now);
  if (percent < kNearlyFullPercent && !fills) return;
  std::string text = "The store of " + self + " is " + std::to_string(percent) + " % full.";
  if (fills) text += " At its recent rate, it will be out of space in " + span(*now.store_full_in_s) + ".";
  text += " From 90 % on it refuses additions to large drawings, and from 93 % on to all. ";
  if (now.store.history_bytes > now.store.used_bytes / 10)
    text += "Erased strokes take " + size_text(now.store.history_bytes) + ", until history_days has passed. ";
  out.push_back({ProblemCode::store_nearly_full, text + advice_for_room(self)});
}

void add_verify(const Snapshot& now, Warnings& out) {
  // A new store has not been checked yet.
  const TimeUs since = now.verify.whole_us != 0 ? now.verify.whole_us : now.verify.began_us;
  if (since == 0 || now.time_us < since) return;
  // The times come from the clock, which may have been corrected since.
  const std::uint64_t passed_s = std::min((now.time_us - since) / kSecondUs, now.unscrubbed_s);
  if (passed_s < kVerifyMaxS) return;
  out.push_back({ProblemCode::scrub_overdue,
                 "The scrub of the disk of " + now.core.self + " has not ended for " + span(passed_s) +
                     ". Damaged strokes are found later, when fewer copies may be left. Run inkmesh verify for " +
                     now.core.self + " at a quiet time: it checks faster."});
}

void add_damage(const CoreStatus& core, Warnings& out) {
  if (core.damaged_channels.empty()) return;
  std::vector<std::string> drawings;
  std::vector<NodeId> waits_for;
  std::uint64_t unnamed = core.damaged_records;
  for (const DamagedChannel& damaged : core.damaged_channels) {
    unnamed -= std::min(unnamed, damaged.strokes);
    drawings.push_back(damaged.name + " (" + counted(damaged.strokes, "stroke") + ")");
    for (const NodeId& node : damaged.waits_for) {
      if (std::find(waits_for.begin(), waits_for.end(), node) == waits_for.end()) waits_for.push_back(node);
    }
  }
  std::sort(drawings.begin(), drawings.end());
  std::sort(waits_for.begin(), waits_for.end());
  std::string text = "The disk of " + core.self + " has damaged strokes of these drawings: " + joined(drawings) +
                     ". They are at risk until another node sends a copy.";
  if (!waits_for.empty()) {
    text += " " + core.self + " waits for " + joined(waits_for) + ", which must be running and reachable.";
  }
  text += " Keep the folders of all nodes, also that of " + core.self + ".";
  if (unnamed != 0) text += " Further drawings have " + counted(unnamed, "damaged stroke") + ".";
  out.push_back({ProblemCode::strokes_damaged, std::move(text)});
}

void add_unlisted_damage(const Snapshot& now, Warnings& out) {
  if (!now.has_unlisted_damage) return;
  out.push_back({ProblemCode::damage_unlisted,
                 "The disk of " + now.core.self +
                     " may have damaged strokes that are not listed, because the node has restarted before their "
                     "repair, or has found more than it repairs at once. It scrubs its store as soon as no listed "
                     "stroke awaits a copy, and this problem ends with that scrub. Keep the folders of all nodes."});
}

void add_forks(const CoreStatus& core, Warnings& out) {
  const std::vector<Channel>& drawings = core.forked_channels;
  if (drawings.empty()) return;
  // The counter begins with the process.
  const std::uint64_t seen = std::max<std::uint64_t>(core.forks, drawings.size());
  out.push_back(
      {ProblemCode::fork,
       core.self + " and another node store different data for the same strokes (seen " + counted(seen, "time") +
           "), so clients see different drawings. The log names them after the word fork; docs/operating/monitoring.md "
           "explains the repair. The drawings are " +
           some_of(drawings, drawings.size() >= kForkedChannelsMax) +
           ". This problem ends when all nodes are up and have the same strokes, or when these drawings are deleted."});
}

void add_unlisted_losses(const CoreStatus& core, Warnings& out) {
  if (core.lost_unlisted == 0) return;
  out.push_back({ProblemCode::losses_unlisted,
                 "Further drawings have lost up to " + counted(core.lost_unlisted, "stroke") + ", but " + core.self +
                     " no longer knows which, because it remembers only 1,000 drawings with losses. inkmesh restore "
                     "brings back those that a backup has: see 'Damaged disks' in docs/operating/monitoring.md. This "
                     "problem ends when all are back, or after 30 days."});
}

void add_lost(const Snapshot& now, Warnings& out) {
  std::vector<std::string> drawings;
  for (const LostStrokes& lost : now.core.lost_strokes) {
    if (!is_shown(lost, now.time_us)) continue;
    drawings.push_back(lost.channel + (lost.strokes == 1 ? " (" : " (up to ") + counted(lost.strokes, "stroke") + ")");
  }
  if (drawings.empty()) return;
  constexpr std::size_t kNamedMax = 24;
  const std::size_t others = drawings.size() - std::min(drawings.size(), kNamedMax);
  drawings.resize(drawings.size() - others);
  std::sort(drawings.begin(), drawings.end());
  if (others != 0) drawings.push_back("and " + std::to_string(others) + " more in lost_strokes of /status");
  const bool is_all =
      now.core.lost_unlisted == 0 && now.core.damaged_records == 0 && !now.has_unlisted_damage && !now.core.disk_loss;
  out.push_back(
      {ProblemCode::strokes_lost,
       "Strokes of these drawings are lost: " + joined(drawings) +
           ". They were damaged on the disk, and no node has a copy. The numbers include strokes that were already "
           "erased, if their record was damaged. " +
           (is_all ? "All other strokes are there. " : "") +
           "A Yjs document "
           "also lacks the text that builds on a lost edit. If you "
           "have an exported copy, inkmesh import puts it into a drawing with another name. Before you restore a "
           "backup, read 'Damaged disks' in docs/operating/monitoring.md. This problem ends when a "
           "backup brings the strokes back, when they are erased, or after 30 days. If an image is missing, add it "
           "again: its loss is reported for the 30 days."});
}

void add_disk(const Snapshot& now, Warnings& out) {
  if (now.repairs_in_week < kRepairsInWeekMany) return;
  const std::string& self = now.core.self;
  const bool is_whole = now.core.damaged_channels.empty() && now.core.damaged_records == 0;
  out.push_back({ProblemCode::disk_failing,
                 "The disk of " + self + " damages strokes: " + std::to_string(now.repairs_in_week) +
                     " in the last 7 days were replaced by copies of other nodes." +
                     (is_whole ? " These are whole again." : "") + " The disk may fail soon. Stop " + self +
                     ", copy its folder to another disk, and start it there. Keep the old disk until inkmesh "
                     "status reports no problem."});
}

void add_index(const Snapshot& now, Warnings& out) {
  if (now.store.has_index) return;
  out.push_back({ProblemCode::index_missing,
                 now.core.self + " had no space for the index of its store when it started. It serves all drawings, "
                                 "but slowly, and needs more memory. Free space on its disk, or raise "
                                 "storage.map_size, and restart it."});
}

void add_deleted_bytes(const ClusterConfig& config, const Snapshot& now, Warnings& out) {
  const TimeUs since = now.store.deleted_since_us;
  if (since == 0) return;
  const std::string& self = now.core.self;
  const std::string meaning = " No client can read them, but a person with the disk can.";
  if (!now.rewrite_failure.empty()) {
    out.push_back(
        {ProblemCode::deleted_bytes_remain, self + " could not remove the bytes of deleted strokes from its disk." +
                                                meaning + " The reason: " + now.rewrite_failure});
    return;
  }
  const std::uint64_t days = now.time_us > since ? (now.time_us - since) / kDayUs : 0;
  if (days < config.storage.rewrite_within_days) return;
  out.push_back({ProblemCode::deleted_bytes_remain,
                 "The disk of " + self + " still has the bytes of strokes that were deleted " + counted(days, "day") +
                     " ago (storage.rewrite_within_days: " + std::to_string(config.storage.rewrite_within_days) + ")." +
                     meaning + " Restart " + self + " if its log does not show that it is removing them."});
}

void add_nearly_full_documents(const ClusterConfig& config, const Snapshot& now, Warnings& out) {
  // Full documents are a problem of their own.
  const std::vector<Channel>& full = now.documents.too_large;
  std::vector<Channel> names;
  std::copy_if(now.documents.nearly_full.begin(), now.documents.nearly_full.end(), std::back_inserter(names),
               [&full](const Channel& name) { return std::find(full.begin(), full.end(), name) == full.end(); });
  if (names.empty()) return;
  std::sort(names.begin(), names.end());
  out.push_back({ProblemCode::documents_nearly_full,
                 "These Yjs documents use over 80 % of " + document_limit(config) + " on " + now.core.self + ": " +
                     joined(names) + ". At the limit, edits are refused. " + std::string(kAdviceForDocuments) +
                     more_documents(now.documents.nearly_full)});
}

}  // namespace

std::vector<Problem> warnings(const ClusterConfig& config, const Snapshot& now) {
  Warnings out;
  if (loopback_keeps_peers_out(config, now))
    out.push_back({ProblemCode::loopback_for_peers, unreachable_for_peers(now.core.self, now.loopback.for_peers)});
  add_certificate(config, now, out);
  add_clock(now.core, out);
  add_room(now, out);
  add_forks(now.core, out);
  add_lost(now, out);
  add_unlisted_losses(now.core, out);
  add_damage(now.core, out);
  add_unlisted_damage(now, out);
  add_disk(now, out);
  add_verify(now, out);
  add_deleted_bytes(config, now, out);
  add_index(now, out);
  add_nearly_full_documents(config, now, out);
  return out;
}

/// `inkmesh status` fills in the URL.
std::string disk_loss_note(const DiskLoss& loss) {
  return "STROKES MAY BE MISSING, because " + some_of(loss.nodes, loss.nodes.size() == DiskLoss::kNodesMax) +
         (loss.nodes.size() == 1 ? " lost its disk or data on it"
                                 : " lost their disks or data on them at the same time") +
         ", and may have had the only copies. This was noticed on " +
         moment(static_cast<std::int64_t>(loss.since_us / kSecondUs)) +
         ". On the backup's machine, run: inkmesh restore /var/backups/inkmesh/latest URL (or name another backup, or "
         "an old store of one of these nodes). Without a backup, this note ends after 30 days, or with: inkmesh "
         "give-up "
         "URL --disk-loss";
}

std::string trimmed_history_note(const Snapshot& now) {
  if (now.history_trimmed_us == 0 || now.time_us >= now.history_trimmed_us + kLostShownUs) return {};
  return "The store of " + now.core.self + " had no room for its history on " +
         moment(static_cast<std::int64_t>(now.history_trimmed_us / kSecondUs)) +
         ", and dropped erased strokes before history_days had passed. Since the upgrade it keeps them, and refuses "
         "strokes when it is full. Give it more space, or lower history_days. This note ends 30 days after that time.";
}

std::string cursors_ahead_note(const Snapshot& now) {
  const CoreStatus& core = now.core;
  if (core.cursors_ahead == 0 || now.time_us >= core.cursor_ahead_us + kDayUs) return {};
  return core.self + " has told " + counted(core.cursors_ahead, "reader") + " to start over, last on " +
         moment(static_cast<std::int64_t>(core.cursor_ahead_us / kSecondUs)) +
         ", because their cursors had strokes that no node has. That is expected after a restore, or for "
         "unacknowledged strokes of a lost disk, and clients can also forge it. Otherwise a disk was rolled back: "
         "restore a newer backup if you have one. This note ends a day after the last time.";
}

std::string more_documents(const std::vector<Channel>& named) {
  if (named.size() < DocumentStats::kNamedMax) return {};
  return " There may be more: the node names only the latest " + std::to_string(named.size()) + ".";
}

bool loopback_keeps_peers_out(const ClusterConfig& config, const Snapshot& now) {
  const NodeSettings* const own = find_node(config.nodes, now.core.self);
  if (now.loopback.for_peers.empty() || own == nullptr) return false;
  bool has_remote_peer = false;
  for (const PeerStatus& peer : now.core.peers) {
    const NodeSettings* const other = find_node(config.nodes, peer.id);
    if (other == nullptr || is_loopback(other->mesh.advertise) || machine_of(*other) == machine_of(*own)) continue;
    if (peer.handed_over) return false;
    has_remote_peer = true;
  }
  return has_remote_peer;
}

std::optional<Problem> certificate_impairment(const server::ServerStats& server, TimeUs time_us) {
  const auto now_s = static_cast<std::int64_t>(time_us / kSecondUs);
  if (server.certificate_end_s == 0) return std::nullopt;
  if (now_s >= server.certificate_end_s)
    return Problem{ProblemCode::certificate_expired, "certificate: it has expired"};
  if (now_s < server.certificate_begin_s)
    return Problem{ProblemCode::certificate_not_yet_valid, "certificate: it is not valid yet"};
  return std::nullopt;
}

bool store_fills(const Snapshot& now) {
  const std::uint64_t capacity = capacity_of(now.store);
  return capacity != 0 &&
         (now.store.used_bytes >= capacity / 100 * kFillingPercent || is_full_soon(now) || refuses_strokes(now));
}

std::optional<Problem> largest_drawings(const ClusterConfig& config, const Snapshot& now) {
  if (now.largest.empty()) return std::nullopt;
  std::string text = "The store of " + now.core.self + " uses " + size_text(now.store.used_bytes) + " of " +
                     size_text(capacity_of(now.store)) + ". ";
  // Without tokens, everybody can read the status, and a name is all that protects a drawing.
  if (config.auth || !now.dev_controls.empty()) {
    std::vector<std::string> names;
    names.reserve(now.largest.size());
    for (const DrawingEntry& entry : now.largest)
      names.push_back(std::string(drawing_of(entry.channel)) + " (" + size_text(entry.bytes.value_or(0)) + ")");
    text += "Its largest drawings are " + joined(names) + ", before compression. ";
  }
  text += "`inkmesh list URL --largest 20` shows the largest drawings of the cluster";
  return Problem{ProblemCode::store_filling,
                 text + (config.size_limits.empty() ? ", and size_limits can limit each one." : ".")};
}

std::string advice_for_room(const NodeId& node) {
  return "If the disk of " + node + " is full, free space on it, but not in the folder of a node: " + node +
         " then continues by itself. If storage.map_size is reached, raise it and restart " + node + ".";
}

std::string document_limit(const ClusterConfig& config) {
  return "limits.document (" + format_size(config.limits.document_bytes) + ")";
}

}  // namespace inkmesh::node
