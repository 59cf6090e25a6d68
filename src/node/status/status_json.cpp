#include "node/status/status_json.h"

#include <unistd.h>
#include <array>

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "base/cluster_config.h"
#include "base/json_writer.h"
#include "config/config_values.h"
#include "inkmesh/problem_codes.h"
#include "model/fault_tolerance.h"
#include "node/process/version.h"
#include "node/status/problems.h"
#include "node/status/readiness.h"
#include "node/status/request_settings.h"
#include "wire/mesh_codec.h"

namespace inkmesh::node {
namespace {

/// Two arrays with one entry for each problem: `problems` has the texts and `problem_codes` the codes, if `kind` is "problem".
void add_coded(JsonWriter& json, const std::string& kind, const std::vector<Problem>& all) {
  json.member(kind + "s", texts_of(all));
  json.key(kind + "_codes").begin_array();
  for (const Problem& one : all)
    json.value(name_of(one.code));
  json.end_array();
}

void add_problems(JsonWriter& json, const std::vector<Problem>& all) {
  add_coded(json, "problem", all);
  json.key("problem_peers").begin_array();
  for (const Problem& one : all)
    json.value(one.peer);
  json.end_array();
}

void add_nodes(JsonWriter& json, const ClusterConfig& config) {
  json.key("nodes").begin_array();
  for (const NodeSettings& node : config.nodes) {
    json.begin_object();
    json.member("id", node.id);
    json.member("client", client_address(node));
    json.end_object();
  }
  json.end_array();
}

/// Apart from `nodes`, which everybody may read.
void add_node_addresses(JsonWriter& json, const ClusterConfig& config) {
  json.key("node_addresses").begin_object();
  for (const NodeSettings& node : config.nodes)
    json.member(node.id, format_address(config::direct_client_address(node)));
  json.end_object();
}

void add_fault_tolerance(JsonWriter& json, const ClusterConfig& config, const CoreStatus& status) {
  const NodeList list = node_list(config);
  if (list.nodes.size() < list.ack) return;
  const auto [machines, zones] = core::fault_tolerance(list);
  json.key("fault_tolerance").begin_object();
  for (const auto& [name, one] : {std::pair("machines", machines), std::pair("zones", zones)}) {
    json.key(name).begin_object().member("count", one.count).member("may_be_down", one.may_stop);
    json.member("may_be_lost", one.may_be_lost).end_object();
  }
  std::set<std::string> down;
  for (const PeerStatus& peer : status.peers) {
    const auto place = list.places.find(peer.id);
    if (place != list.places.end() && peer.state != "up" && peer.state != "suspect") down.insert(place->second.machine);
  }
  json.member("machines_down", down.size()).end_object();
}

void add_resync(JsonWriter& json, const CoreStatus& core) {
  json.member("needs_resync", core.needs_resync);
  if (core.needs_resync) json.member("resync_reason", name_of(core.resync_reason));
  std::vector<std::string> missing;
  for (const PeerStatus& peer : core.peers) {
    if (peer.resync_waits) missing.push_back(peer.id);
  }
  json.member("resync_waits_for", missing);
}

void add_list_change(JsonWriter& json, const ListChangeStatus& change) {
  constexpr std::array<const char*, 7> stages = {"none", "waiting", "moving", "moved", "joining", "left", "dropped"};
  json.key("list_change").begin_object();
  json.member("stage", stages.at(static_cast<std::size_t>(change.stage)));
  json.member("leaves", change.leaves);
  json.member("percent", change.percent);
  json.member("waits_for", change.waits_for);
  json.member("missing", change.missing);
  json.member("at_risk_percent", change.at_risk_percent);
  json.end_object();
}

void add_members(JsonWriter& json, const CoreStatus& core) {
  constexpr std::array<const char*, 5> reasons = {"other_cluster", "wrong_address", "does_not_call", "other_addresses",
                                                  "removed"};
  json.member("cluster_id", core.cluster_id);
  json.member("removed_by", core.removed_by);
  json.key("refused").begin_array();
  for (const RefusedProcess& process : core.refused) {
    json.begin_object().member("node", process.node).member("address", process.address);
    json.member("reason", reasons.at(static_cast<std::size_t>(process.reason))).end_object();
  }
  json.end_array();
  json.key("given_up").begin_array();
  for (const GivenUpNode& lost : core.given_up) {
    json.begin_object().member("node", lost.node).member("since", lost.since_us / 1'000'000);
    json.member("drawings_percent", lost.drawings_percent).end_object();
  }
  json.end_array();
  if (const auto& loss = core.disk_loss)
    json.key("disk_loss").begin_object().member("since", loss->since_us).member("nodes", loss->nodes).end_object();
}

void add_forwarded(JsonWriter& json, const PeerStatus& peer) {
  json.key("forwarded").begin_object();
  for (const auto& [reason, forwarded] :
       {std::pair("interest", &peer.forwarded_interest), std::pair("home", &peer.forwarded_home),
        std::pair("standin", &peer.forwarded_standin)}) {
    json.key(reason).begin_object();
    json.member("strokes", forwarded->strokes).member("bytes", forwarded->bytes).end_object();
  }
  json.member("signals", peer.forwarded_signals).end_object();
}

void add_channel(JsonWriter& json, const ChannelStatus& channel) {
  json.begin_object();
  json.member("channel", channel.name);
  json.member("subscribers", channel.subscribers);
  json.member("strokes", channel.strokes);
  json.member("signals", channel.signals);
  json.member("homes", channel.homes);
  json.member("standins", channel.standins);
  json.member("interested", channel.interested);
  json.end_object();
}

/// Where there are no tokens, a person who knows a channel's name can open it. So the names are only for administrators, and
/// for the one person at `inkmesh dev`. Others learn of a channel that they name.
void add_busy_channels(JsonWriter& json, const ClusterConfig& config, const Snapshot& now, std::string_view named) {
  for (const ChannelStatus& channel : now.core.busy_channels) {
    if (channel.name == named) add_channel(json.key("channel"), channel);
  }
  if (!config.auth && now.dev_controls.empty()) return;
  json.key("busy_channels").begin_array();
  for (const ChannelStatus& channel : now.core.busy_channels)
    add_channel(json, channel);
  json.end_array();
}

void add_peer(JsonWriter& json, const PeerStatus& peer, const mesh::MeshStats& mesh) {
  json.begin_object();
  json.member("id", peer.id);
  json.member("state", peer.state);
  json.member("epoch", peer.epoch);
  json.member("lag_strokes", peer.lag_strokes);
  json.member("window_bytes", peer.inflight_bytes);
  json.member("zone_round_trip_ms", peer.round_trip_ms);
  json.member("clock_offset_ms", peer.clock_offset_ms);
  json.member("full", peer.full);
  json.member("needs_resync", peer.needs_resync);
  json.member("handed_over", peer.handed_over);
  json.member("same_cluster_file", peer.same_list);
  json.member("other_mesh_version", peer.other_version);
  if (const auto& duplicate = peer.duplicate) {
    json.member("duplicate_epoch", duplicate->epoch);
    json.member("duplicate_address", duplicate->address);
  }
  json.member("deletions_missing", peer.deletions_missing);
  json.member("interest_channels", peer.interest_channels);
  add_forwarded(json, peer);
  json.member("received_strokes", peer.received_strokes);
  json.member("frames_sent", peer.frames_sent);
  json.member("frames_received", peer.frames_received);
  json.member("antientropy_bytes", peer.antientropy_bytes);
  const auto link = std::find_if(mesh.peers.begin(), mesh.peers.end(),
                                 [&](const mesh::MeshStats::Peer& each) { return each.id == peer.id; });
  if (link != mesh.peers.end()) {
    if (link->failure != LinkFailure::none) json.member("link_failure", name_of(link->failure));
    if (link->rtt_us > 0) json.member("rtt_us", link->rtt_us);
    json.member("bytes_sent", link->bytes_sent);
    json.member("bytes_received", link->bytes_received);
    json.member("send_failed", link->send_failed);
  }
  json.end_object();
}

void add_store(JsonWriter& json, const Snapshot& now) {
  const store::StoreUsage& usage = now.store;
  const store::StoreThreadStats& threads = now.store_threads;
  json.key("store").begin_object();
  json.member("strokes", usage.strokes);
  json.member("used_bytes", usage.used_bytes);
  json.member("history_strokes", usage.history_strokes);
  json.member("history_bytes", usage.history_bytes);
  json.member("capacity_bytes", capacity_of(usage));
  json.member("map_bytes", usage.map_bytes);
  json.member("file_bytes", usage.file_bytes);
  json.member("deleted_since", usage.deleted_since_us);
  json.member("commits", threads.commits);
  json.member("commit_us_max", threads.commit_us_max);
  json.member("queue", threads.queue_now);
  if (now.store_full_in_s) json.member("full_in_s", *now.store_full_in_s);
  json.end_object();
}

void add_verify(JsonWriter& json, const Snapshot& now) {
  const store::VerifyProgress& verify = now.verify;
  json.begin_object();
  json.member("running", verify.began_us != 0);
  json.member("asked", verify.asked);
  json.member("began", verify.began_us);
  json.member("checked_bytes", verify.checked_bytes);
  json.member("all_bytes", verify.all_bytes);
  json.member("whole", verify.whole_us);
  json.member("damaged", verify.damaged);
  json.member("repaired", now.core.repairs);
  json.member("waiting", now.core.damaged_records);
  if (now.has_unlisted_damage) json.member("partial", true);
  json.member("lost", lost_strokes(now));
  json.member("node", now.core.self);
  json.end_object();
}

/// Drawings with strokes that the disk returned wrongly.
void add_damage(JsonWriter& json, const Snapshot& now) {
  json.key("damaged_channels").begin_array();
  for (const DamagedChannel& damaged : now.core.damaged_channels) {
    json.begin_object().member("channel", damaged.name).member("strokes", damaged.strokes);
    json.member("waits_for", damaged.waits_for);
    json.end_object();
  }
  json.end_array();
  json.key("lost_strokes").begin_array();
  for (const LostStrokes& lost : now.core.lost_strokes) {
    if (!is_shown(lost, now.time_us)) continue;
    json.begin_object().member("channel", lost.channel).member("strokes", lost.strokes);
    json.member("since", lost.since_us).end_object();
  }
  json.end_array();
}

void add_files(JsonWriter& json, const Snapshot& now) {
  if (now.server.certificate_end_s != 0) {
    constexpr std::int64_t second_us = 1'000'000;
    json.key("certificate").begin_object();
    json.member("begin", now.server.certificate_begin_s * second_us);
    json.member("end", now.server.certificate_end_s * second_us).end_object();
  }
  json.member("reload_failure", now.reload.failure.empty() ? now.reload.renewal_failure : now.reload.failure);
  json.member("needs_restart", now.reload.needs_restart);
}

void add_strokes(JsonWriter& json, const CoreStatus& core) {
  json.key("strokes").begin_object();
  json.member("accepted", core.strokes_accepted);
  json.member("delivered", core.strokes_delivered);
  json.member("duplicates", core.duplicates);
  json.member("acks_waiting", core.pending_acks);
  json.end_object();
  json.key("strokes_ahead").begin_array();
  for (const StrokesAhead& ahead : core.strokes_ahead) {
    json.begin_object().member("node", ahead.node).member("ahead_ms", ahead.ahead_ms).end_object();
  }
  json.end_array();
}

void add_documents(JsonWriter& json, const DocumentStats& documents) {
  json.key("documents").begin_object();
  json.member("open", documents.open);
  json.member("people", documents.people);
  json.member("bytes", documents.bytes);
  json.member("merges", documents.merges);
  json.member("too_large", documents.too_large);
  json.member("nearly_full", documents.nearly_full);
  json.key("dropped").begin_object();
  for (const auto& [reason, count] : by_reason(documents.dropped))
    json.member(reason, count);
  json.end_object();
  json.end_object();
}

void add_backup(JsonWriter& json, const Snapshot& now) {
  json.key("backup").begin_object();
  if (const std::uint64_t time_s = now.backup.time_s; time_s != 0) {
    // A date in the future would hide that backups have stopped.
    const std::uint64_t now_s = now.time_us / 1'000'000;
    json.member("age_s", std::max(now_s, time_s) - std::min(now_s, time_s));
    if (const std::uint64_t before_s = now.backup.before_loss_s; before_s != 0 && now.core.disk_loss)
      json.member("before_loss_age_s", now_s - std::min(now_s, before_s));
  }
  if (const std::uint64_t time_s = now.backup.nightly_s; time_s != 0) {
    const std::uint64_t now_s = now.time_us / 1'000'000;
    json.member("nightly", meaning_of(now.backup.nightly).name);
    json.member("nightly_age_s", std::max(now_s, time_s) - std::min(now_s, time_s));
  }
  json.member("warn_after_s", now.backup.warn_after_s).end_object();
}

void add_webhooks(JsonWriter& json, const std::vector<WebhookStatus>& hooks) {
  json.key("webhooks").begin_array();
  for (const WebhookStatus& hook : hooks) {
    json.begin_object().member("id", hook.id).member("address", hook.address);
    json.member("paused", hook.paused).member("error", hook.error);
    json.member("failing_s", hook.failing_s).member("lag_s", hook.lag_s);
    json.member("delivered", hook.delivered).member("failures", hook.failures).end_object();
  }
  json.end_array().key("webhook_secrets").begin_object();
  for (const WebhookStatus& hook : hooks)
    json.member(hook.id, hook.fingerprint);
  json.end_object();
}

void add_request_settings(JsonWriter& json, const ClusterConfig& config) {
  json.key("request_settings").begin_object();
  for (const auto& [name, text] : request_settings(config))
    json.member(name, text);
  json.end_object().key("node_keys").begin_object();
  for (const auto& [id, fingerprint] : node_key_fingerprints(config))
    json.member(id, fingerprint);
  json.end_object();
}

void add_token_keys(JsonWriter& json, const server::ServerStats& server) {
  json.key("token_keys").begin_object();
  for (const auto& [id, fingerprints] : server.token_keys)
    json.member(id, fingerprints.whole);
  json.end_object().key("token_key_sets").begin_object();
  for (const auto& [id, fingerprints] : server.token_keys)
    json.key(id).value(fingerprints.keys);
  json.end_object();
}

void add_deletions(JsonWriter& json, const CoreStatus& core) {
  json.key("deletions").begin_object();
  json.member("channels", core.deleted_channels);
  json.member("channels_unfinished", core.erasing_channels);
  json.member("strokes", core.strokes_compacted);
  json.member("compactions_due", core.compactions_due);
  json.end_object();
}

}  // namespace

std::string status_json(const ClusterConfig& config, const Snapshot& now, std::string_view channel) {
  const CoreStatus& core = now.core;
  JsonWriter json;
  json.begin_object();
  json.member("node", core.self);
  json.member("pid", getpid());
  json.member("epoch", core.epoch);
  json.member("version", version());
  json.member("program_replaced", is_program_replaced());
  json.member("mesh_version", wire::kMeshVersion);
  json.member("ready", core.ready);
  add_coded(json, "reason", explained_reasons(core));
  add_problems(json, problems(config, now));
  add_coded(json, "note", notes(config, now));
  add_nodes(json, config);
  add_node_addresses(json, config);
  json.member("replicas", config.replicas);
  json.member("ack", config.ack);
  json.member("ack_zones", config.ack_zones);
  add_fault_tolerance(json, config, core);
  json.member("cluster_files_differ", core.lists_differ);
  add_list_change(json, core.list_change);
  add_members(json, core);
  json.member("superseded_by", core.superseded_by);
  json.member("full", core.full);
  add_resync(json, core);
  json.key("peers").begin_array();
  for (const PeerStatus& peer : core.peers)
    add_peer(json, peer, now.mesh);
  json.end_array();
  add_busy_channels(json, config, now, channel);
  if (!now.dev_controls.empty()) json.member("dev_controls", now.dev_controls);
  json.member("connections", now.server.connections);
  json.member("reads_throttled", now.server.throttled);
  json.member("subscriptions", core.subscriptions);
  json.member("paused_subscriptions", core.paused_subscriptions);
  json.member("interest_channels", core.interest_channels);
  json.member("channels", core.channels);
  json.member("channels_in_memory", core.channels_in_memory);
  json.member("copies_given_away", core.copies_given_away);
  json.member("channel_origins_max", core.channel_origins_max);
  add_strokes(json, core);
  add_documents(json, now.documents);
  add_store(json, now);
  add_deletions(json, core);
  json.member("revocations", now.revocations);
  json.member("standins", core.standins);
  json.member("forks", core.forks);
  json.member("forked_channels", core.forked_channels);
  json.member("damaged_records", core.damaged_records);
  json.member("repairs", core.repairs);
  json.member("repairs_in_week", now.repairs_in_week);
  add_damage(json, now);
  add_verify(json.key("verify"), now);
  add_files(json, now);
  add_request_settings(json, config);
  if (config.auth) add_token_keys(json, now.server);
  add_webhooks(json, now.webhooks);
  add_backup(json, now);
  json.member("clock_lead_ms", core.clock_lead_ms);
  json.member("resident_bytes", now.process.resident_bytes);
  json.member("memory_bytes", now.loop.memory_bytes);
  json.member("memory_limit_bytes", now.loop.memory_max_bytes);
  json.end_object();
  return json.take();
}

std::string verify_json(const Snapshot& now) {
  JsonWriter json;
  add_verify(json, now);
  return json.take();
}

std::string nodes_json(const ClusterConfig& config, const CoreStatus& core) {
  JsonWriter json;
  json.begin_object().member("node", core.self).member("epoch", core.epoch).member("cluster_id", core.cluster_id);
  add_nodes(json, config);
  return json.end_object().take();
}

std::string ready_json(const CoreStatus& core) {
  JsonWriter json;
  json.begin_object().member("ready", core.ready);
  // Health checks may compare the whole answer of a ready node, so it gets no further field.
  const std::vector<Problem> reasons = explained_reasons(core);
  if (reasons.empty()) {
    json.key("reasons").raw("[]");
  } else {
    add_coded(json, "reason", reasons);
  }
  return json.end_object().take();
}

}  // namespace inkmesh::node
