#include "node/status/problems.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>

#include "base/cluster_config.h"
#include "base/text.h"
#include "config/reload.h"
#include "inkmesh/cursor.h"
#include "inkmesh/problem_codes.h"
#include "node/status/member_problems.h"
#include "node/status/readiness.h"
#include "node/status/warnings.h"
#include "wire/mesh_codec.h"

namespace inkmesh::node {
namespace {

using Problems = std::vector<Problem>;

bool is_reachable(const PeerStatus& peer) {
  return peer.state == "up" || peer.state == "suspect";
}

/// "ws2, ws3".
template <typename Condition>
std::string peers_that(const CoreStatus& core, Condition holds) {
  std::vector<std::string> ids;
  for (const PeerStatus& peer : core.peers) {
    if (holds(peer)) ids.push_back(peer.id);
  }
  return joined(ids);
}

/// A node may have the only copy of some strokes.
constexpr std::string_view kRemoveLostNodes =
    " Remove a node from the cluster file only if it never had strokes, or if its disk is permanently lost.";

std::string full_store(const NodeId& node) {
  return "The store of " + node + " is full: " + node +
         " refuses new strokes, reading still works. No stroke that was acknowledged is lost. " + advice_for_room(node);
}

/// The peers run and refuse this process, so it does not help to start them or to repair the network.
bool is_refused_by_peers(const CoreStatus& core) {
  return std::any_of(core.not_ready_reasons.begin(), core.not_ready_reasons.end(), [](const Problem& reason) {
    return reason.code == ProblemCode::keys_refused || reason.code == ProblemCode::other_cluster ||
           reason.code == ProblemCode::superseded;
  });
}

void add_resync(const CoreStatus& core, Problems& out) {
  if (!core.needs_resync || core.list_change.joins()) return;
  std::vector<std::string> missing;
  for (const PeerStatus& peer : core.peers) {
    if (!peer.resync_waits) continue;
    missing.push_back(is_reachable(peer) ? peer.id : peer.id + " (" + peer.state + ")");
  }
  std::string reason(name_of(core.resync_reason));
  std::replace(reason.begin(), reason.end(), '_', ' ');
  std::string text = core.self + " is resyncing its store (" + reason +
                     "). Until this ends, it reports a history as complete only if another home confirms it.";
  if (!missing.empty()) text += " It still has to compare its store with " + joined(missing) + ".";
  out.push_back({ProblemCode::resyncing, std::move(text)});
}

/// All nodes have the same text, so that `inkmesh status` shows it once.
void add_missing_witnesses(const CoreStatus& core, Problems& out) {
  std::vector<NodeId> down;
  for (const PeerStatus& peer : core.peers) {
    const auto& missing = core.missing_witnesses;
    if (!is_reachable(peer) && std::find(missing.begin(), missing.end(), peer.id) != missing.end())
      down.push_back(peer.id);
  }
  if (down.empty()) return;
  const std::string away = joined(down);
  out.push_back({ProblemCode::restart_unconfirmed,
                 "Histories are reported as incomplete, because a node has restarted while " + away +
                     " was away, and no other node can confirm that its disk was not rolled back. People can still "
                     "open, edit and save everything. Start " +
                     away + ", or remove it from the cluster file if it is permanently lost."});
}

void add_acknowledgements(const ClusterConfig& config, const CoreStatus& core, Problems& out) {
  if (core.lacks_quorum.empty()) return;
  const auto reachable = 1 + std::count_if(core.peers.begin(), core.peers.end(), is_reachable);
  const std::string missing = peers_that(core, [](const PeerStatus& peer) { return !is_reachable(peer); });
  out.push_back({ProblemCode::no_quorum,
                 core.self + " acknowledges no strokes: each must be on the disks of " + core.lacks_quorum +
                     " (ack), but " + core.self + " reaches " + counted(static_cast<std::uint64_t>(reachable), "node") +
                     ", itself included" + (reachable < config.ack ? "" : ", and these are too few machines or zones") +
                     (core.ready ? ". People can draw, and their strokes" : ". Strokes") + " are acknowledged later (" +
                     std::to_string(core.pending_acks) + " waiting)." +
                     (missing.empty() ? "" : " It does not reach " + missing + ".") +
                     (config.ack_zones > 1 ? " If a zone is lost, remove its nodes from the cluster file, and lower "
                                             "ack_zones if too few zones remain."
                                           : "")});
}

void add_disk_health(const CoreStatus& core, Problems& out) {
  const DiskStatus& disk = core.disk;
  const std::string subject = "The disk of " + core.self + " (" + disk.path + ")";
  if (disk.state == DiskStatus::State::slow) {
    out.push_back({ProblemCode::disk_slow,
                   subject + " is slow: a write takes about " + tenths_of_seconds(disk.slow_write_ms) +
                       ". The clients of " + core.self +
                       " wait at least that long for each acknowledgement. No stroke is lost. Check the disk's load "
                       "with iostat -x on its server, and stop other programs that use it, or move the store to a "
                       "faster disk."});
  } else if (disk.state == DiskStatus::State::hanging) {
    const std::string seen = disk.waited_ms < 1000
                                 ? " has hung, and is not yet reliable again"
                                 : " hangs: an operation has waited for " + counted(disk.waited_ms / 1000, "second");
    out.push_back(
        {ProblemCode::disk_hangs,
         subject + seen + ". " + core.self +
             (core.ready ? " keeps its clients for some seconds, or for as long as no other node is well. They "
                           "wait for their acknowledgements."
                         : " sends its clients to other nodes.") +
             " No acknowledged stroke is lost. On its server, check the disk and the kernel's log (dmesg). " +
             core.self + " continues by itself when the disk does, and a restart does not help."});
  }
}

void add_store(const Snapshot& now, Problems& out) {
  const CoreStatus& core = now.core;
  if (refuses_strokes(now)) out.push_back({ProblemCode::store_full, full_store(core.self)});
  if (core.standins != 0) {
    // While people draw, healthy peers lag too.
    const auto is_late = [](const PeerStatus& peer) { return !is_reachable(peer) || peer.has_standin; };
    const std::string behind = peers_that(core, is_late);
    const bool is_one = std::count_if(core.peers.begin(), core.peers.end(), is_late) == 1;
    out.push_back({ProblemCode::standins_in_use,
                   "For " + counted(core.standins, "channel") + ", " + core.self +
                       " uses another node in place of a home that is down or slow. No stroke is lost." +
                       (behind.empty() ? "" : " It waits for " + behind + " to confirm strokes."),
                   is_one ? behind : NodeId()});
  }
}

void add_memory(const Snapshot& now, Problems& out) {
  const LoopStats& loop = now.loop;
  constexpr std::uint64_t nearly = 90;
  if (loop.memory_max_bytes == 0 || loop.memory_bytes < loop.memory_max_bytes / 100 * nearly) return;
  out.push_back(
      {ProblemCode::memory_nearly_full,
       now.core.self + " uses " + std::to_string(loop.memory_bytes >> 20U) + " MiB of " +
           std::to_string(loop.memory_max_bytes >> 20U) +
           " MiB (limits.memory). From 90 % on it refuses new clients of addresses that have many, at 100 % also "
           "strokes. Raise limits.memory, or "
           "add a node."});
}

void add_documents(const ClusterConfig& config, const Snapshot& now, Problems& out) {
  if (now.documents.too_large.empty()) return;
  std::vector<Channel> full = now.documents.too_large;
  std::sort(full.begin(), full.end());
  out.push_back({ProblemCode::documents_full, "These Yjs documents have reached " + document_limit(config) + " on " +
                                                  now.core.self + ": " + joined(full) +
                                                  ". Edits that do not fit are refused. " +
                                                  std::string(kAdviceForDocuments) + more_documents(full)});
}

void add_failing_webhooks(const Snapshot& now, Problems& out) {
  for (const WebhookStatus& hook : now.webhooks) {
    if (hook.failing_s < kWebhookProblemS || !hook.paused.empty()) continue;
    out.push_back({ProblemCode::webhook_failing,
                   "The webhook " + hook.id + " has failed for more than " + counted(kWebhookProblemS / 60, "minute") +
                       " (" + hook.error +
                       "). Its receiver gets the changes when it answers again: none is lost. Repair the receiver, or "
                       "correct the webhook in the cluster file and reload."});
  }
}

void add_future_strokes(const CoreStatus& core, Problems& out) {
  for (const StrokesAhead& ahead : core.strokes_ahead) {
    const std::uint64_t days = ahead.ahead_ms / 86'400'000;
    out.push_back(
        {ProblemCode::strokes_ahead,
         "Strokes of " + ahead.node + " have times more than " + counted(days, "day") +
             " in the future, because its clock was or is wrong. They are painted over newer ones. Repair the "
             "clock of " +
             ahead.node + " (NTP)."});
  }
}

/// The mistakes in a file have a line each.
std::string first_line(const std::string& reason) {
  const std::size_t end = reason.find('\n');
  if (end == std::string::npos) return reason;
  const auto more = static_cast<std::uint64_t>(std::count(reason.begin(), reason.end(), '\n'));
  return reason.substr(0, end) + " (and " + counted(more, "more error") + ")";
}

bool awaits_other_encryption(const Snapshot& now) {
  const std::vector<std::string>& keys = now.reload.needs_restart;
  return std::find(keys.begin(), keys.end(), kEncryptionOfLinks) != keys.end();
}

void add_restart(const Snapshot& now, Problems& out) {
  std::vector<std::string> keys = now.reload.needs_restart;
  if (keys.empty()) return;
  const std::string& self = now.core.self;
  const std::string begin = self + " needs a restart to apply these changes of its cluster file: ";
  if (awaits_other_encryption(now)) {
    // `inkmesh restart` would wait for nodes that cannot become ready without this one.
    out.push_back({ProblemCode::needs_restart,
                   begin + joined(keys) + ". Nodes with keys and nodes without keys do not talk to each other. Run " +
                       "systemctl restart inkmesh@" + self + " on its server."});
    return;
  }
  std::replace(keys.begin(), keys.end(), std::string("nodes"), std::string("the addresses at which it listens"));
  out.push_back({ProblemCode::needs_restart,
                 begin + joined(keys) +
                     ". Until then it uses the old values. Run inkmesh apply, or without a folder inkmesh restart " +
                     self + " on its server."});
}

void add_reload(const Snapshot& now, Problems& out) {
  const std::string& self = now.core.self;
  if (!now.reload.failure.empty()) {
    out.push_back({ProblemCode::reload_failed,
                   self +
                       " could not apply the changed settings when it was reloaded, and continues with the old ones: " +
                       first_line(now.reload.failure) + ". Correct this and reload " + self +
                       " again. Until then it may not start again after a stop."});
  }
  if (!now.reload.renewal_failure.empty() && now.reload.renewal_failure != now.reload.failure) {
    out.push_back({ProblemCode::certificate_renewal_failed,
                   self + " could not apply the changed certificate, and continues with the old one: " +
                       first_line(now.reload.renewal_failure) + ". Correct the files: " + self +
                       " tries again by itself."});
  }
}

/// Null: unknown.
const mesh::MeshStats::Peer* link_to(const Snapshot& now, const PeerStatus& peer) {
  const auto link = std::find_if(now.mesh.peers.begin(), now.mesh.peers.end(),
                                 [&](const mesh::MeshStats::Peer& each) { return each.id == peer.id; });
  return link == now.mesh.peers.end() ? nullptr : &*link;
}

/// Why the peer's mesh address does not answer, with a space in front. Empty if that is unknown.
std::string cause_of_silence(const Snapshot& now, const PeerStatus& peer) {
  const mesh::MeshStats::Peer* const link = link_to(now, peer);
  return link == nullptr || peer.other_version != 0 ? "" : explain_link_failure(name_of(link->failure), peer.id);
}

/// What to check if a peer runs and is not reached. Empty if another problem of this node names the cause.
std::string advice_for_running_peer(const ClusterConfig& config, const Snapshot& now, const NodeId& peer) {
  if (awaits_other_encryption(now) || loopback_keeps_peers_out(config, now)) return {};
  return "run inkmesh check FILE --node " + peer + " on its server, and compare " +
         (is_encrypted(config) ? "its key with the other nodes' cluster files" : "its cluster file with this node's") +
         ": all nodes have keys, or none.";
}

/// The store is empty and nothing has gone wrong so far: the node only waits for its peers, as at the first start of a cluster.
/// It may have a cluster id already: the first node hands that out before the others have met each other.
bool is_first_start(const CoreStatus& core) {
  const auto is_expected = [](const PeerStatus& peer) {
    return peer.other_version == 0 && (is_reachable(peer) || peer.state == "unknown");
  };
  return core.needs_resync && core.resync_reason == ResyncReason::new_or_lost && core.channels == 0 &&
         core.pending_acks == 0 && core.list_change.stage == ListChangeStatus::Stage::none && core.refused.empty() &&
         std::all_of(core.peers.begin(), core.peers.end(), is_expected);
}

/// Stands for the resync, the missing quorum and the peers that were not reached. Nodes that wait for the same peers have the same text.
std::string first_start_text(const ClusterConfig& config, const Snapshot& now) {
  const std::string missing = peers_that(now.core, [](const PeerStatus& peer) { return !is_reachable(peer); });
  if (missing.empty())
    return now.core.self + " has started with an empty store, and is still comparing it with its peers.";
  const std::string advice = advice_for_running_peer(config, now, "ID");
  const auto first = std::find_if_not(now.core.peers.begin(), now.core.peers.end(), is_reachable);
  return "Nodes with an empty store are waiting for " + missing +
         ", which is normal at the first start of a cluster. Every listed node must run before they acknowledge "
         "strokes." +
         cause_of_silence(now, *first) + (advice.empty() ? "" : " If one runs and stays missing, " + advice);
}

/// Only the problems of a down or unknown peer advise starting it. `inkmesh status` replaces them if that peer has answered it.
void add_peer(const ClusterConfig& config, const Snapshot& now, const PeerStatus& peer, Problems& out) {
  const CoreStatus& core = now.core;
  const std::string keys =
      is_encrypted(config) ? " If it runs, compare its key with the other nodes' cluster files." : "";
  // Another problem says why it is no peer.
  if (!is_reachable(peer) && (is_refused(core, peer.id) || is_refused_by_peers(core))) return;
  const std::string advice = is_reachable(peer) ? "" : advice_for_running_peer(config, now, peer.id);
  const std::string cause = cause_of_silence(now, peer);
  const std::string files = cause + (advice.empty() ? "" : " If it runs, " + advice);
  const mesh::MeshStats::Peer* const link = link_to(now, peer);
  const bool is_linked = link != nullptr && link->is_linked;
  if (is_linked && !link->is_heard) {
    out.push_back({ProblemCode::peer_no_heartbeats,
                   core.self + " gets no heartbeats from " + peer.id +
                       ", whose mesh address answers: other nodes store its "
                       "channels meanwhile. Open the gossip address of " +
                       peer.id + " to all nodes." + keys,
                   peer.id});
  } else if (peer.state == "down") {
    out.push_back({ProblemCode::peer_down,
                   peer.id + " does not answer other nodes. They store its channels meanwhile. Start " + peer.id +
                       " again if it has stopped, or repair the network." + files +
                       std::string(peer.resync_waits ? kRemoveLostNodes : ""),
                   peer.id});
  }
  if (peer.state == "unknown" && !is_first_start(core)) {
    out.push_back({ProblemCode::peer_not_reached,
                   peer.id + " has not been reached by other nodes since they started. Start " + peer.id +
                       " if it does not run." + files +
                       std::string(find_node(config.nodes, peer.id) == nullptr ? "" : kRemoveLostNodes),
                   peer.id});
  }
  if (!is_reachable(peer) && peer.deletions_missing != 0) {
    out.push_back({ProblemCode::peer_deletions_missing,
                   peer.id + " has not confirmed the deletion of " + counted(peer.deletions_missing, "channel") +
                       ". Its disk may still have their strokes. It deletes them once it reaches the other nodes. "
                       "If its machine is permanently broken, nobody else may get its disk.",
                   peer.id});
  }
  if (is_reachable(peer) && link != nullptr && !is_linked && peer.other_version == 0) {
    out.push_back(
        {ProblemCode::peer_no_link,
         core.self + " cannot send strokes to " + peer.id + ", whose mesh address does not answer." + cause + keys,
         peer.id});
  }
  if (peer.full) out.push_back({ProblemCode::store_full, full_store(peer.id), peer.id});
  // Nothing is known about the file of a peer that is not reachable or has only just started.
  if (core.lists_differ && is_reachable(peer) && !peer.same_list && !core.list_change.joins()) {
    const auto [first, second] = std::minmax({core.self, peer.id});
    out.push_back({ProblemCode::cluster_files_differ,
                   first + " and " + second +
                       " run with different cluster files (nodes, replicas or ack), or one has an old node list from a "
                       "restored disk. Until this ends, no history is reported as complete. Put the same file on every "
                       "server, and reload each node. If that does not help, go back to the previous file.",
                   peer.id});
  }
  if (peer.other_version == wire::kMeshVersion) {
    out.push_back({ProblemCode::peer_outdated,
                   peer.id + " runs a release that is too old to share a cluster with " + core.self +
                       ". They exchange no strokes until you upgrade " + peer.id + ".",
                   peer.id});
  } else if (peer.other_version != 0) {
    const auto [older, newer] = std::minmax({unsigned{wire::kMeshVersion}, unsigned{peer.other_version}});
    out.push_back(
        {ProblemCode::mesh_versions_differ,
         "Some nodes use mesh protocol " + std::to_string(older) + ", others " + std::to_string(newer) +
             ". The two groups exchange no strokes until all nodes run the same release. Finish the upgrade."});
  }
  if (const auto& duplicate = peer.duplicate) {
    out.push_back(
        {ProblemCode::peer_duplicate,
         "Two processes run as " + peer.id + ". The other nodes ignore the one with epoch " + duplicate->epoch +
             (duplicate->address.empty() ? "" : " at " + duplicate->address) +
             ", which accepts no clients. Stop the process that should not run. If it belongs to another cluster, "
             "correct the addresses in its cluster file.",
         peer.id});
  }
}

}  // namespace

std::vector<Problem> access_notes(const ClusterConfig& config) {
  Problems out;
  if (config.open_to_all) {
    out.push_back({ProblemCode::open_to_all,
                   "Everybody who reaches a client port can read and write all drawings (auth: none). See "
                   "docs/operating/access.md."});
  }
  if (config.insecure && !is_encrypted(config)) {
    out.push_back(
        {ProblemCode::links_unencrypted,
         "Links between nodes are not encrypted (insecure: true): everybody who reaches the gossip and mesh ports can "
         "read and write all drawings. See docs/operating/access.md."});
  }
  return out;
}

std::vector<Problem> notes(const ClusterConfig& config, const Snapshot& now) {
  Problems out = access_notes(config);
  if (now.core.disk_loss) out.insert(out.begin(), {ProblemCode::disk_loss, disk_loss_note(*now.core.disk_loss)});
  if (std::string text = trimmed_history_note(now); !text.empty())
    out.push_back({ProblemCode::history_trimmed, std::move(text)});
  if (std::string text = cursors_ahead_note(now); !text.empty())
    out.push_back({ProblemCode::cursors_ahead, std::move(text)});
  if (!now.refused_tokens.empty())
    out.push_back({ProblemCode::tokens_refused, now.core.self + ' ' + now.refused_tokens});
  if (auto note = largest_drawings(config, now)) out.push_back(std::move(*note));
  if (!now.loopback.for_clients.empty())
    out.push_back(
        {ProblemCode::loopback_for_clients, unreachable_for_clients(now.core.self, now.loopback.for_clients)});
  for (Problem& note : member_notes(now))
    out.push_back(std::move(note));
  return out;
}

std::vector<Problem> problems(const ClusterConfig& config, const Snapshot& now) {
  const CoreStatus& core = now.core;
  Problems out = member_problems(config, core);
  // It knows nothing of the cluster any more.
  if (core.list_change.has_left() || !core.removed_by.empty()) return out;
  const std::optional<Problem> impairment = certificate_impairment(now.server, now.time_us);
  const bool is_shut_out = is_refused_by_peers(core);
  const bool is_first = !is_shut_out && is_first_start(core);
  for (const Problem& reason : core.not_ready_reasons) {
    if ((is_first || is_shut_out || core.list_change.joins()) && reason.code == ProblemCode::starting) continue;
    // The warning about the certificate says more.
    if (impairment && reason.code == impairment->code) continue;
    // So does the problem about the disk.
    if (reason.code == ProblemCode::disk_hangs && core.disk.state == DiskStatus::State::hanging) continue;
    out.push_back({reason.code, core.self + " accepts no clients: " + explained_reason(core, reason)});
  }
  add_disk_health(core, out);
  add_restart(now, out);
  add_reload(now, out);
  if (is_first) {
    out.push_back({ProblemCode::first_start, first_start_text(config, now)});
  } else if (!is_shut_out) {
    add_resync(core, out);
    add_missing_witnesses(core, out);
    add_acknowledgements(config, core, out);
  }
  add_store(now, out);
  for (Problem& warning : warnings(config, now))
    out.push_back(std::move(warning));
  add_memory(now, out);
  add_documents(config, now, out);
  add_failing_webhooks(now, out);
  for (const PeerStatus& peer : core.peers)
    add_peer(config, now, peer, out);
  add_future_strokes(core, out);
  // Several peers can show one and the same problem.
  Problems distinct;
  for (Problem& problem : out) {
    const auto is_same = [&problem](const Problem& other) { return other.text == problem.text; };
    if (std::none_of(distinct.begin(), distinct.end(), is_same)) distinct.push_back(std::move(problem));
  }
  return distinct;
}

}  // namespace inkmesh::node
