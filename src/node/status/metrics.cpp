#include "node/status/metrics.h"

#include <array>
#include <charconv>
#include <functional>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "node/process/version.h"
#include "wire/mesh_codec.h"

namespace inkmesh::node {
namespace {

double seconds(std::uint64_t us) {
  return static_cast<double>(us) / 1e6;
}

/// "0.00025", without an exponent.
std::string decimal(double number) {
  std::array<char, 32> digits{};
  return {digits.data(),
          std::to_chars(digits.data(), digits.data() + digits.size(), number, std::chars_format::fixed).ptr};
}

/// Writes families of samples. Names get the prefix `inkmesh_`.
class Text {
 public:
  template <typename Number>
  void counter(std::string_view name, std::string_view help, Number value) {
    family(name, "counter", help);
    sample(name, "", value);
  }

  template <typename Number>
  void gauge(std::string_view name, std::string_view help, Number value) {
    family(name, "gauge", help);
    sample(name, "", value);
  }

  /// By Prometheus' convention, the name of a counter ends in `_total`.
  void counter_or_gauge(std::string_view name, std::string_view help, std::uint64_t value) {
    family(name, ends_with(name, "_total") ? "counter" : "gauge", help);
    sample(name, "", value);
  }

  void family(std::string_view name, std::string_view type, std::string_view help) {
    add("# HELP inkmesh_", name, " ", help, "\n# TYPE inkmesh_", name, " ", type, "\n");
  }

  /// `labels`: `peer="ws2"`, or empty. Node ids and epochs have no character that a label would have to escape.
  template <typename Number>
  void sample(std::string_view name, std::string_view labels, Number value) {
    add("inkmesh_", name, labels.empty() ? "" : "{", labels, labels.empty() ? " " : "} ");
    std::array<char, 32> digits{};
    const auto written = std::to_chars(digits.data(), digits.data() + digits.size(), +value);  // a bool as 0 or 1
    add(std::string_view(digits.data(), static_cast<std::size_t>(written.ptr - digits.data())), "\n");
  }

  void histogram(const std::string& name, std::string_view help, const DurationHistogram& durations) {
    family(name, "histogram", help);
    std::uint64_t count = 0;
    for (std::size_t bucket = 0; bucket < durations.counts.size(); ++bucket) {
      count += durations.counts[bucket];
      const bool is_last = bucket == DurationHistogram::kBoundsUs.size();
      const std::string bound = is_last ? "+Inf" : decimal(seconds(DurationHistogram::kBoundsUs[bucket]));
      sample(name + "_bucket", "le=\"" + bound + '"', count);
    }
    sample(name + "_sum", "", seconds(durations.sum_us));
    sample(name + "_count", "", count);
  }

  /// A family with a sample for each peer; nothing where there are none.
  template <typename Peers, typename ValueOf>
  void each_peer(std::string_view name, std::string_view type, std::string_view help, const Peers& peers,
                 ValueOf value_of) {
    if (peers.empty()) return;
    family(name, type, help);
    for (const auto& peer : peers)
      sample(name, "peer=\"" + peer.id + "\"", std::invoke(value_of, peer));
  }

  std::string take() {
    return std::move(text_);
  }

 private:
  template <typename... Pieces>
  void add(const Pieces&... pieces) {
    (text_.append(pieces), ...);
  }

  std::string text_;
};

void add_node(Text& text, const CoreStatus& core) {
  text.family("build_info", "gauge", "Release, node id and epoch of this process; always 1.");
  text.sample("build_info",
              std::string("version=\"") + version() + "\",node=\"" + core.self + "\",epoch=\"" + core.epoch + "\"", 1);
  text.gauge("mesh_version", "Version of the mesh protocol that this node uses.", unsigned{wire::kMeshVersion});
  text.gauge("ready", "1 while the node accepts clients.", core.ready);
  text.gauge("superseded", "1 while another process runs under this node's id and the peers use that one.",
             !core.superseded_by.empty());
  text.gauge("refused_processes",
             "Processes of other clusters, at wrong addresses, or of removed nodes, which this node refuses.",
             core.refused.size());
  text.gauge("cluster_files_differ", "1 while a reachable node runs with other nodes, replicas or ack.",
             core.lists_differ);
  text.gauge("list_changes", "1 while the node list changes, and at a node that has left it.",
             core.list_change.stage != ListChangeStatus::Stage::none);
  text.gauge("needs_resync", "1 while the node collects strokes that its store may have lost.", core.needs_resync);
  if (core.needs_resync) {
    text.family("resync_reason", "gauge", "Why the node resyncs its store; always 1, absent if it does not.");
    text.sample("resync_reason", "reason=\"" + std::string(name_of(core.resync_reason)) + "\"", 1);
  }
}

void add_channels(Text& text, const CoreStatus& core) {
#define INKMESH_WRITE_METRIC(field, name, help) text.counter_or_gauge(name, help, core.field);
  INKMESH_CORE_METRICS(INKMESH_WRITE_METRIC)
#undef INKMESH_WRITE_METRIC
  text.histogram("ack_duration_seconds",
                 "Time from taking a publish to acknowledging it, without the way to and from the client.",
                 core.ack_durations);
  if (core.strokes_ahead.empty()) return;
  text.family("strokes_ahead_seconds", "gauge",
              "How far the newest stroke of a node lies in the future. Only for nodes with more than a day.");
  for (const StrokesAhead& ahead : core.strokes_ahead)
    text.sample("strokes_ahead_seconds", "node=\"" + ahead.node + "\"", static_cast<double>(ahead.ahead_ms) / 1e3);
}

void add_peers(Text& text, const std::vector<PeerStatus>& peers) {
  const auto gauge = [&](std::string_view name, std::string_view help, auto value_of) {
    text.each_peer(name, "gauge", help, peers, value_of);
  };
  const auto counter = [&](std::string_view name, std::string_view help, auto value_of) {
    text.each_peer(name, "counter", help, peers, value_of);
  };
  gauge("peer_up", "1 while the peer's heartbeats arrive.", [](const PeerStatus& peer) { return peer.state == "up"; });
  gauge("peer_full", "1 while the peer's store is full.", &PeerStatus::full);
  gauge("peer_needs_resync", "1 while the peer collects strokes that its store may have lost.",
        &PeerStatus::needs_resync);
  gauge("peer_resync_pending", "1 while this node's resync still has to reach the peer.", &PeerStatus::resync_waits);
  gauge("peer_handed_over", "1 once the peer has sent everything that this node has to store.",
        &PeerStatus::handed_over);
  gauge("peer_same_cluster_file", "1 while the peer is known to run with this node's list, replicas and ack.",
        &PeerStatus::same_list);
  gauge("peer_duplicate", "1 while two processes run under the peer's id. The nodes use one of them.",
        [](const PeerStatus& peer) { return peer.duplicate.has_value(); });
  gauge("peer_other_mesh_version", "The peer's mesh protocol, if it differs from this node's; else 0.",
        [](const PeerStatus& peer) { return peer.other_version; });
  gauge("peer_lag_strokes", "Strokes that the peer has to store and has not confirmed.", &PeerStatus::lag_strokes);
  gauge("peer_deletions_missing", "Deletions of channels that the peer has not confirmed.",
        &PeerStatus::deletions_missing);
  gauge("peer_window_bytes", "Strokes sent to the peer and not confirmed.", &PeerStatus::inflight_bytes);
  gauge("peer_clock_offset_seconds", "The peer's clock minus this node's clock.",
        [](const PeerStatus& peer) { return static_cast<double>(peer.clock_offset_ms) / 1e3; });
  gauge("peer_interest_channels", "Channels that the peer's clients have open.", &PeerStatus::interest_channels);
  if (!peers.empty()) {
    constexpr std::string_view kForwarded = "forwarded_strokes_total";
    text.family(
        kForwarded, "counter",
        "Strokes sent to the peer: because its clients have the channel open (interest), or only to store them as "
        "a home of the channel (home) or in place of one (standin).");
    for (const PeerStatus& peer : peers) {
      const std::string label = "peer=\"" + peer.id + "\",reason=";
      text.sample(kForwarded, label + "\"interest\"", peer.forwarded_interest.strokes);
      text.sample(kForwarded, label + "\"home\"", peer.forwarded_home.strokes);
      text.sample(kForwarded, label + "\"standin\"", peer.forwarded_standin.strokes);
    }
  }
  counter("peer_received_strokes_total", "Strokes received from the peer.", &PeerStatus::received_strokes);
  counter("peer_frames_sent_total", "Mesh messages sent to the peer.", &PeerStatus::frames_sent);
  counter("peer_frames_received_total", "Mesh messages received from the peer.", &PeerStatus::frames_received);
  counter("peer_antientropy_bytes_total", "Traffic to compare stores with the peer, estimated.",
          &PeerStatus::antientropy_bytes);
}

void add_mesh(Text& text, const mesh::MeshStats& mesh) {
  using Peer = mesh::MeshStats::Peer;
  text.each_peer("mesh_sent_bytes_total", "counter", "Bytes sent to the peer.", mesh.peers, &Peer::bytes_sent);
  text.each_peer("mesh_received_bytes_total", "counter", "Bytes received from the peer.", mesh.peers,
                 &Peer::bytes_received);
  text.each_peer("mesh_send_failed_total", "counter", "Messages not sent because the peer's queue was full.",
                 mesh.peers, &Peer::send_failed);
  text.each_peer("mesh_round_trip_seconds", "gauge", "Smoothed TCP round trip to the peer; 0 if unknown.", mesh.peers,
                 [](const Peer& peer) { return seconds(peer.rtt_us); });
  text.counter("gossip_sent_bytes_total", "Gossip sent.", mesh.gossip_bytes_sent);
  text.counter("gossip_received_bytes_total", "Gossip received.", mesh.gossip_bytes_received);
  text.counter("mesh_other_version_total", "Messages from nodes with another mesh protocol.", mesh.other_version);
  text.counter("mesh_refused_total", "Connections to the mesh address that did not prove a node's key.",
               mesh.strangers_refused);
  text.counter("mesh_malformed_total",
               "Messages at the gossip and mesh ports that did not come from a node of this cluster.", mesh.malformed);
}

void add_clients(Text& text, const server::ServerStats& server) {
#define INKMESH_WRITE_METRIC(field, name, help) text.counter_or_gauge(name, help, server.field);
  INKMESH_SERVER_METRICS(INKMESH_WRITE_METRIC)
#undef INKMESH_WRITE_METRIC
  text.gauge("outbox_max_bytes", "The most unsent data that one client connection has had.", server.outbox_bytes_max);
}

void add_refusals(Text& text, const server::ServerStats& stats) {
  constexpr std::string_view kRefusals = "refusals_total";
  text.family(
      kRefusals, "counter",
      "HTTP requests (http), WebSocket handshakes (upgrade) and messages (message) that were refused. The "
      "reasons are bad_request, unauthorized, forbidden, not_found, conflict, deleted, too_large, rate_limited, "
      "unavailable and storage_full.");
  for (std::size_t as = 0; as < stats.refusals.size(); ++as) {
    const std::string label = "request=\"" + std::string(server::kRefusedAsNames[as]) + "\",reason=\"";
    for (std::size_t reason = 0; reason < server::kRefusalReasons.size(); ++reason)
      text.sample(kRefusals, label + std::string(server::kRefusalReasons[reason].name) + '"',
                  stats.refusals[as][reason]);
  }
  text.counter("tokens_accepted_total", "Valid tokens that clients have sent.", stats.tokens.accepted);
  constexpr std::string_view kTokens = "tokens_refused_total";
  text.family(kTokens, "counter",
              "Tokens that were refused: missing, malformed, signature (no key fits), removed_key (signed with a key "
              "after its removal), claims (such as aud), expired or revoked. Strangers can cause the first three.");
  for (std::size_t fault = 0; fault < stats.tokens.refused.size(); ++fault)
    text.sample(kTokens, "reason=\"" + std::string(server::kTokenFaultNames[fault]) + '"', stats.tokens.refused[fault]);
}

void add_documents(Text& text, const DocumentStats& documents) {
  text.gauge("documents", "Yjs documents that clients of this node have open.", documents.open);
  text.gauge("document_people", "Clients at these documents, counted for each document.", documents.people);
  text.gauge("document_bytes", "Memory of these documents.", documents.bytes);
  text.counter("document_merges_total", "Times that the node has put one stroke in place of many of a document.",
               documents.merges);
  text.gauge("documents_too_large",
             "Documents that refused an edit or a client in the last 10 minutes because of limits.document.",
             documents.too_large.size());
  text.gauge("documents_nearly_full", "Documents edited in the last 24 hours that use over 80 % of limits.document.",
             documents.nearly_full.size());
  constexpr std::string_view kDropped = "document_messages_dropped_total";
  text.family(kDropped, "counter", "Messages of Yjs clients that were neither stored nor passed on.");
  for (const auto& [reason, count] : by_reason(documents.dropped))
    text.sample(kDropped, std::string("reason=\"") + reason + "\"", count);
}

void add_store(Text& text, const store::StoreThreadStats& threads, const store::StoreUsage& usage) {
  text.counter("commits_total", "Commits to the disk. One commit can hold many strokes.", threads.commits);
  text.counter("committed_strokes_total", "Strokes committed to the disk.", threads.strokes);
  text.counter("commit_seconds_total", "Time spent in commits.", seconds(threads.commit_durations.sum_us));
  text.histogram("commit_duration_seconds", "Time that a commit takes, with its flush.", threads.commit_durations);
  text.gauge("commit_max_seconds", "The longest commit since the start.", seconds(threads.commit_us_max));
  text.counter("store_reads_total", "Reads from the store.", threads.reads);
  text.gauge("store_waiting_requests", "Requests that wait for the store.", threads.queue_now);
  text.gauge("store_strokes", "Strokes in the store.", usage.strokes);
  text.gauge("store_used_bytes", "Space that the store uses.", usage.used_bytes);
  text.gauge("store_history_strokes", "Removed strokes that the history still has.", usage.history_strokes);
  text.gauge("store_history_bytes", "Space that they use.", usage.history_bytes);
  text.gauge("store_capacity_bytes", "Space that the store can use. At 90 % the node stops large drawings.",
             capacity_of(usage));
  text.gauge("store_map_bytes", "storage.map_size of the cluster file.", usage.map_bytes);
  text.gauge("store_file_bytes", "Size of the store's file. Only a rewrite shrinks it.", usage.file_bytes);
}

void add_disk_state(Text& text, const DiskStatus& disk) {
  text.gauge("disk_hangs", "1 while the disk does not finish writes or reads. The node sends its clients away.",
             disk.state == DiskStatus::State::hanging);
  text.gauge("disk_slow", "1 while writes to the disk take 0.3 s or more.", disk.state == DiskStatus::State::slow);
  text.gauge("disk_wait_seconds", "The age of the oldest unfinished write or read, which no histogram has yet.",
             static_cast<double>(disk.waited_ms) / 1e3);
}

/// What fails if nobody acts: a rule for alerts needs no more than these.
void add_warnings(Text& text, const Snapshot& now) {
  if (now.server.certificate_end_s != 0) {
    text.gauge("certificate_begin_time_seconds",
               "When the certificate for clients becomes valid, in seconds since 1970.",
               now.server.certificate_begin_s);
    text.gauge("certificate_end_time_seconds",
               "When the certificate for clients expires, in seconds since 1970. From then on browsers do not connect.",
               now.server.certificate_end_s);
  }
  text.gauge("clock_lead_seconds", "This node's clock minus the median of all nodes. At 60 the node refuses publishes.",
             static_cast<double>(now.core.clock_lead_ms) / 1e3);
  text.gauge("reload_failed", "1 while changed settings or a changed certificate are not in use because of an error.",
             !now.reload.failure.empty() || !now.reload.renewal_failure.empty());
  if (now.store_full_in_s) {
    text.gauge("store_full_in_seconds",
               "Time until the store refuses strokes, at its recent rate. Absent if it does not fill.",
               *now.store_full_in_s);
  }
  text.gauge("verify_running", "1 while the node checks all strokes on its disk.", now.verify.began_us != 0);
  text.gauge("verify_begin_time_seconds",
             "When the current scrub of the disk started, in seconds since 1970; 0: none runs.",
             seconds(now.verify.began_us));
  text.gauge("verify_end_time_seconds",
             "When the last complete scrub of the disk ended, in seconds since 1970; 0: never.",
             seconds(now.verify.whole_us));
  text.gauge("verify_checked_bytes", "What the current scrub has read.", now.verify.checked_bytes);
  text.gauge("verify_all_bytes", "What the current scrub has to read, about.", now.verify.all_bytes);
  text.gauge("verify_damaged_records", "Damaged records that the current scrub, or else the last one, has found.",
             now.verify.damaged);
  text.gauge("forked_channels", "Channels for which this node and another one store different data. See GET /status.",
             now.core.forked_channels.size());
  text.gauge("damaged_channels", "Channels with damaged strokes that no peer has replaced yet; at most 24.",
             now.core.damaged_channels.size());
  text.gauge(
      "lost_strokes",
      "Strokes that were damaged here in the last 30 days, and of which no node has a copy. GET /status names the "
      "channels.",
      lost_strokes(now));
  text.gauge("disk_loss_time_seconds",
             "When so many disks were lost that strokes may be missing, in seconds since 1970; 0: not in the last 30 "
             "days, or a backup was restored since.",
             now.core.disk_loss ? now.core.disk_loss->since_us / 1'000'000 : 0);
}

void add_backup(Text& text, const BackupRecord& backup) {
  text.gauge("backup_time_seconds",
             "When the last complete backup that this node knows of began, in seconds since 1970; 0: it knows of none.",
             backup.time_s);
  text.gauge("backup_warn_after_seconds",
             "The age at which backups count as stopped; 0: no regular backup is expected.", backup.warn_after_s);
  if (backup.nightly_s == 0) return;
  text.gauge("backup_nightly_time_seconds",
             "When the last nightly backup that this node knows of ended, in seconds since 1970.", backup.nightly_s);
  text.gauge("backup_nightly_failed", "1 if that run has failed.", !meaning_of(backup.nightly).failure.empty());
}

void add_public_address(Text& text, const std::optional<PublicAddressStatus>& address) {
  if (!address) return;
  text.gauge("public_address_up",
             "1 if the URL that this node advertises answered its last request, with a certificate for its name.",
             address->failure.empty());
  if (address->certificate_end_s == 0) return;
  text.gauge("public_certificate_begin_time_seconds",
             "When the certificate at that URL becomes valid, in seconds since 1970.", address->certificate_begin_s);
  text.gauge("public_certificate_end_time_seconds", "When the certificate at that URL expires, in seconds since 1970.",
             address->certificate_end_s);
}

void add_webhooks(Text& text, const std::vector<WebhookStatus>& hooks) {
  if (hooks.empty()) return;
  const auto add = [&](const char* name, const char* type, const char* help, std::uint64_t WebhookStatus::*value) {
    text.family(name, type, help);
    for (const WebhookStatus& hook : hooks)
      text.sample(name, "webhook=\"" + hook.id + "\"", hook.*value);
  };
  add("webhook_deliveries_total", "counter", "Calls that the receiver has answered with 2xx.",
      &WebhookStatus::delivered);
  add("webhook_failures_total", "counter", "Attempts that have failed. Each is repeated.", &WebhookStatus::failures);
  add("webhook_failing_seconds", "gauge", "For how long all attempts have failed; 0 after a success.",
      &WebhookStatus::failing_s);
  add("webhook_lag_seconds", "gauge", "For how long the node has had changes to deliver; 0 when it has delivered all.",
      &WebhookStatus::lag_s);
}

void add_process(Text& text, const LoopStats& loop, const ProcessUsage& process) {
  text.counter("loop_turns_total", "Turns of the node's main loop.", loop.turns);
  text.counter("loop_events_total", "Events that the main loop has handled.", loop.events);
  text.counter("loop_busy_seconds_total", "Time in which the main loop worked. A rate near 1 means overload.",
               seconds(loop.turn_durations.sum_us));
  text.histogram("loop_turn_duration_seconds", "Time that a turn of the main loop takes. All clients wait meanwhile.",
                 loop.turn_durations);
  text.gauge(
      "load_ratio",
      "The part of the node's capacity that is in use. At 0.5 it can take about twice the load; from 1 on, latency "
      "grows.",
      loop.load);
  text.gauge("loop_turn_max_seconds", "The longest turn of the main loop since the start.", seconds(loop.turn_us_max));
  text.counter("requests_refused_total", "Requests refused because the node was overloaded.", loop.refused);
  text.gauge("loop_waiting_events", "Events that wait for the main loop.", loop.waiting);
  text.gauge("memory_bytes", "Memory of the process without mapped files, which limits.memory bounds.",
             loop.memory_bytes);
  text.gauge("memory_limit_bytes", "What memory_bytes may be: limits.memory, or the default for this machine.",
             loop.memory_max_bytes);
  text.gauge("process_resident_memory_bytes", "Memory of the process.", process.resident_bytes);
  text.counter("process_cpu_seconds_total", "CPU time of the process.", process.cpu_seconds);
  text.gauge("process_open_fds", "Open file descriptors.", process.descriptors);
  text.gauge("process_max_fds", "File descriptors that the system allows.", process.descriptors_max);
  text.gauge("process_start_time_seconds", "Start of the process, in seconds since 1970.", process.start_time_s);
}

}  // namespace

std::string metrics_text(const Snapshot& now) {
  Text text;
  add_node(text, now.core);
  add_channels(text, now.core);
  add_peers(text, now.core.peers);
  add_mesh(text, now.mesh);
  add_clients(text, now.server);
  add_refusals(text, now.server);
  text.gauge("revocations", "Users and token ids that have a revocation. At 1,000,000 no further ones can be revoked.",
             now.revocations);
  add_documents(text, now.documents);
  add_store(text, now.store_threads, now.store);
  add_disk_state(text, now.core.disk);
  add_warnings(text, now);
  add_backup(text, now.backup);
  add_public_address(text, now.public_address);
  add_webhooks(text, now.webhooks);
  add_process(text, now.loop, now.process);
  return text.take();
}

}  // namespace inkmesh::node
