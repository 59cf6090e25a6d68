// The catalogue of problems: everything that a node reports under a stable code.
#pragma once

#include <cstddef>
#include <iterator>
#include <optional>
#include <string_view>

#include "inkmesh/problem.h"

// X(code, kind, meaning, remedy). Scripts depend on the codes. Only their names leave the process, so the order is free. The kinds:
//   reason   why a node accepts no clients. It is in `reasons` of /readyz and /status, and also in `problems`
//   problem  needs action, and fails `inkmesh status --check`
//   note     needs no action
//   refusal  the field `problem` of an error, or the end of a reason (model/coded_reason.h)
// `python3 tests/house/problems_test.py --write` writes docs/reference/problems.md from these rows.
// clang-format off
#define INKMESH_PROBLEMS(X) \
  X(starting, reason, "The node waits for its peers or its store after a start, or to learn which tokens were revoked.", "Wait. If it lasts, check the peers that the text names.") \
  X(draining, reason, "The node is about to stop.", "None. It stops once its last strokes are stored.") \
  X(store_full, reason, "The store of this node or of a peer refuses new strokes.", "Free space on its disk, or raise `storage.map_size` and restart it.") \
  X(disk_hangs, reason, "The node's disk does not finish a write or a read, so the node stores no strokes.", "Check the disk that the text names. The node continues by itself when the disk does.") \
  X(clock_wrong, reason, "The node's clock is over 60 s off the cluster's median.", "Repair its time synchronization.") \
  X(certificate_expired, reason, "The node's certificate has expired.", "Replace the certificate and its key. The node loads them by itself.") \
  X(certificate_not_yet_valid, reason, "The node's certificate is not valid yet.", "Check the node's clock. If it is right, use another certificate.") \
  X(joining, reason, "The node is new, and waits for its drawings.", "Wait until the other nodes have handed them off.") \
  X(leaving, reason, "The node is no longer in the cluster file.", "Keep it running until it has handed off its drawings.") \
  X(removed, reason, "The other nodes have removed this node.", "Run `inkmesh retire` on its server, or add it to the cluster file again.") \
  X(other_cluster, reason, "The node's store belongs to another cluster than those of its peers.", "Start the node on the right store, and keep the other store.") \
  X(keys_refused, reason, "The node and its peers do not accept each other's keys.", "Put the same cluster file on all servers and reload. If the node was removed, stop it.") \
  X(superseded, reason, "The peers use another process with this node's id.", "Stop the process that should not run.") \
  X(unreachable, reason, "The peers do not find this process at the node's mesh address.", "Correct the address in the cluster file, or the network.") \
  X(first_start, problem, "Nodes with an empty store wait for each other.", "Start every listed node.") \
  X(resyncing, problem, "The node's store is new, restored or damaged, and is being refilled.", "Keep all nodes running until the resync ends.") \
  X(restart_unconfirmed, problem, "A node has restarted while another is away, so histories are not `complete`. People can still work.", "Start the missing node. If it is permanently lost, remove it from the cluster file.") \
  X(no_quorum, problem, "The node reaches too few nodes to acknowledge strokes.", "Start the missing nodes, or repair the network.") \
  X(standins_in_use, problem, "Other nodes store strokes in place of a home that is down or slow.", "Start that home, or check its disk and network.") \
  X(peer_down, problem, "A peer has stopped answering.", "Start it again, or repair the network.") \
  X(peer_not_reached, problem, "A peer has not answered since this node started.", "Start it. If it runs, run `inkmesh check` on its server.") \
  X(peer_no_heartbeats, problem, "A peer's mesh address answers, but its heartbeats do not arrive.", "Open its gossip address to all nodes.") \
  X(peer_no_link, problem, "A peer's heartbeats arrive, but its mesh address does not answer.", "Open its mesh address to all nodes, and compare its key.") \
  X(peer_deletions_missing, problem, "A peer that is away may still have the strokes of deleted channels.", "Start it. If it is permanently broken, keep its disk from others.") \
  X(peer_outdated, problem, "A peer runs a release that is too old for this cluster.", "Upgrade that peer.") \
  X(peer_duplicate, problem, "Two processes run with a peer's id.", "Stop the process that should not run.") \
  X(mesh_versions_differ, problem, "Two groups of nodes use different mesh protocols, and exchange no strokes.", "Finish the upgrade.") \
  X(cluster_files_differ, problem, "Two nodes run with different `nodes`, `replicas` or `ack`.", "Put the same file on every server, and reload each node.") \
  X(unlisted_node, problem, "A node that is not in the cluster file connects to this node.", "Ask it with `inkmesh status` before you stop it.") \
  X(process_refused, problem, "The node refuses a process of another cluster, or one with wrong addresses.", "Correct the store or the cluster file that the text names.") \
  X(given_up_node_running, problem, "A node that was given up is running again.", "Run `inkmesh retire` on its server.") \
  X(list_change_waiting, problem, "A change of the node list waits until all nodes have the new file.", "Put the file on each server, and reload its node.") \
  X(list_change_moving, problem, "Nodes are handing off drawings to their new homes.", "Keep all nodes running.") \
  X(list_change_skipped, problem, "Nodes have started without the old list, so the change cannot continue.", "Go back to the old cluster file, and then repeat the change.") \
  X(list_change_stalled, problem, "A change of the node list waits for removed nodes that are down.", "Start them. If their disks are lost, run `inkmesh give-up`.") \
  X(left, problem, "The node has handed off its drawings and left the cluster.", "Run `inkmesh retire` on its server. If it is listed again, restart it.") \
  X(dropped, problem, "The cluster continues without this node, which has not handed off its drawings.", "Run `inkmesh retire` on its server.") \
  X(needs_restart, problem, "The cluster file has changes that a reload cannot apply.", "Restart the node with the command that the text names.") \
  X(reload_failed, problem, "The node could not apply the changed cluster file.", "Correct the file, and reload again.") \
  X(certificate_renewal_failed, problem, "The node could not load the changed certificate.", "Correct the files. The node tries again by itself.") \
  X(certificate_expiring, problem, "The node's certificate expires soon.", "Replace the certificate and its key. The node loads them by itself.") \
  X(loopback_for_peers, problem, "The node listens for its peers only on a loopback address.", "Use an address that other machines can reach.") \
  X(clock_skew, problem, "Clocks differ by 30 s or more.", "Repair the time synchronization.") \
  X(strokes_ahead, problem, "Strokes of a node have times more than a day in the future.", "Repair that node's clock.") \
  X(memory_nearly_full, problem, "The node uses 90 % of `limits.memory` or more.", "Raise the limit, or add a node.") \
  X(store_nearly_full, problem, "The store is 80 % full, or will be full within a week.", "Free space on the disk, or raise `storage.map_size` and restart the node.") \
  X(disk_slow, problem, "Writes to the node's disk take 0.3 s or more, and its clients wait for each.", "Stop other programs that load the disk, or move the store to a faster one.") \
  X(index_missing, problem, "The node had no space for its store's index, so it is slow.", "Free space or raise `storage.map_size`, and restart the node.") \
  X(deleted_bytes_remain, problem, "The disk still has the bytes of deleted strokes, and their removal has failed or is overdue.", "Remove the cause that the text names, or restart the node.") \
  X(scrub_overdue, problem, "No scrub has finished in 7 days of uptime.", "Run `inkmesh verify` at a quiet time.") \
  X(strokes_damaged, problem, "Damaged strokes await a copy from another node.", "Keep all nodes running, and keep their folders.") \
  X(damage_unlisted, problem, "The disk may have more damaged strokes than the node lists.", "Keep the folders of all nodes until the next scrub has ended.") \
  X(disk_failing, problem, "The disk needed 10 repairs or more in 7 days.", "Move the store to another disk.") \
  X(strokes_lost, problem, "Strokes were damaged, and no node has a copy.", "Restore a backup that has them.") \
  X(losses_unlisted, problem, "More drawings have lost strokes than the node can name.", "`inkmesh restore` brings back those that a backup has.") \
  X(fork, problem, "Two nodes store different data for the same strokes.", "Find the node that is wrong, and refill its store.") \
  X(documents_nearly_full, problem, "Yjs documents use over 80 % of `limits.document`.", "Raise the limit, or delete content.") \
  X(documents_full, problem, "Yjs documents have reached `limits.document`, and refuse edits.", "Raise the limit, or delete content.") \
  X(webhook_failing, problem, "A webhook has failed for more than 5 minutes.", "Repair the receiver, or correct the webhook and reload.") \
  X(disk_loss, note, "So many disks were lost at once that strokes may be missing.", "Restore a backup. Without one, run `inkmesh give-up URL --disk-loss`.") \
  X(nodes_given_up, note, "Strokes may be missing, because nodes were given up in the last 30 days.", "If a disk turns up, run `inkmesh retire` on its server.") \
  X(removed_node_running, note, "A node that was removed is still running.", "Run `inkmesh retire` on its server.") \
  X(store_filling, note, "The store is 70 % full, or will be full within a week. The text names its largest drawings.", "Delete those that are not needed, set `size_limits`, or give the store more space.") \
  X(history_trimmed, note, "Before the upgrade, the store dropped erased strokes early. Now it would refuse strokes instead.", "Give the store more space, or lower `history_days`.") \
  X(cursors_ahead, note, "Readers had strokes that no node has, and were told to start over.", "None after a restore. Otherwise check whether a disk was rolled back, and restore a newer backup.") \
  X(tokens_refused, note, "The node has refused many tokens in the last 5 minutes. Anybody can cause that, so it is no problem by itself.", "If people cannot connect, correct what the text names.") \
  X(loopback_for_clients, note, "The node listens for clients only on a loopback address.", "None if a proxy runs on the same machine. Otherwise use another address.") \
  X(open_to_all, note, "Everybody who reaches a client port can read and write all drawings.", "Set up `auth`, unless you want this.") \
  X(links_unencrypted, note, "Links between nodes are not encrypted.", "Give the nodes keys, unless their network is private.") \
  X(admin_address, refusal, "The admin address does not serve this path.", "Use the node's client address.") \
  X(local_only, refusal, "The cluster file has no `auth` key, so nodes serve only direct requests from their own machine.", "Set up `auth`, or write `auth: none`. For `inkmesh dev`, add `--tokens` or `--network`.") \
  X(listing_restricted, refusal, "The cluster has no `auth`, so only local callers get the names of drawings.", "Ask at the admin address, or on the node's machine without a proxy.") \
  X(body_too_large, refusal, "The request's body is over the limit of its route.", "Send smaller parts. For a Yjs document, you can also raise `limits.document_message`.") \
  X(cursor_mismatch, refusal, "The cursor or event id belongs to another channel, or has strokes that the cluster has lost.", "Discard what you have read, and start again without it.") \
  X(key_reused, refusal, "The `Idempotency-Key` was used in this channel for other data.", "Send the data with a new key.") \
  X(origin_refused, refusal, "`origins` does not list the page's origin. Without an `auth` key, that list defaults to localhost.", "Add the origin to the cluster file, and reload.") \
  X(token_required, refusal, "The client has sent no token, and `auth.anonymous` allows nothing.", "Send a token. If you did, check that no proxy removes it.") \
  X(token_expired, refusal, "The token has expired.", "Get a new token.") \
  X(token_revoked, refusal, "The token was revoked.", "Get a new token.") \
  X(token_key_removed, refusal, "The key that signed the token was removed while the client was connected.", "Get a token that a current key has signed.") \
  X(token_invalid, refusal, "The token is refused for another reason, which the text names.", "Correct the token.") \
  X(right_missing, refusal, "The token lacks a right that the request needs.", "Use a token with that right.") \
  X(right_needs_token, refusal, "The client has sent no token, and `auth.anonymous` lacks a right that the request needs.", "Send a token with that right.") \
  X(document_deleted, refusal, "The Yjs document was deleted.", "Discard local copies, and use another room.") \
  X(update_contradicts, refusal, "A Yjs update has other content than the document under the same `clientID` and clocks.", "Give a changed template a new `clientID`.") \
  X(version_expired, refusal, "The history of a Yjs document does not reach back to that time, because it has expired or was erased.", "List the versions again.") \
  X(drawing_frozen, refusal, "The drawing is frozen, and the caller lacks `admin` on it.", "Keep the change, and send it again after the drawing is unfrozen.") \
  X(drawing_full, refusal, "A Yjs edit would exceed the drawing's `size_limits`. The limit in bytes follows the code.", "Erase the document's history, or raise the limit.") \
  X(node_full, refusal, "The node's store has no space for a Yjs edit.", "Free space on its disk, or raise `storage.map_size`. The client sends the edit again.")
// clang-format on

namespace inkmesh {

#define INKMESH_PROBLEM_CODE(code, kind, meaning, remedy) code,
enum class ProblemCode : std::uint8_t { INKMESH_PROBLEMS(INKMESH_PROBLEM_CODE) };
#undef INKMESH_PROBLEM_CODE

#define INKMESH_PROBLEM_NAME(code, kind, meaning, remedy) #code,
inline constexpr std::string_view kProblemNames[] = {INKMESH_PROBLEMS(INKMESH_PROBLEM_NAME)};
#undef INKMESH_PROBLEM_NAME

constexpr std::string_view name_of(ProblemCode code) {
  return kProblemNames[static_cast<std::size_t>(code)];
}

/// Nothing for a name that the catalogue lacks, such as a code of a later release.
constexpr std::optional<ProblemCode> problem_named(std::string_view name) {
  for (std::size_t i = 0; i < std::size(kProblemNames); ++i) {
    if (kProblemNames[i] == name) return static_cast<ProblemCode>(i);
  }
  return std::nullopt;
}

}  // namespace inkmesh
