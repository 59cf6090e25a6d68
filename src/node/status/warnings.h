// What will go wrong for users if nobody acts within days, or has gone wrong for good: certificates, clocks, disks. Each text
// says what happened, what it means for users, and what to do.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/problem.h"
#include "node/status/snapshot.h"

namespace inkmesh::node {

/// They are part of problems(), and the node logs each code once a day.
std::vector<Problem> warnings(const ClusterConfig& config, const Snapshot& now);

/// Part of notes(). It is no problem, because `inkmesh status --wait` would then block every upgrade of a cluster without a backup.
std::string disk_loss_note(const DiskLoss& loss);

/// Part of notes(). Empty unless the store has dropped history early in the last 30 days.
std::string trimmed_history_note(const Snapshot& now);
/// The same for readers whose cursors have strokes that the cluster has lost.
std::string cursors_ahead_note(const Snapshot& now);

/// Why browsers refuse the certificate at this time, for Impaired: "certificate: it has expired". Nothing: they do not.
std::optional<Problem> certificate_impairment(const server::ServerStats& server, TimeUs time_us);

/// The node listens for its peers only on a loopback address, and no peer on another machine has got through, as one would by a tunnel.
bool loopback_keeps_peers_out(const ClusterConfig& config, const Snapshot& now);

/// The store will soon have to drop its history or refuse strokes, or does so already.
bool store_fills(const Snapshot& now);
/// The note that names Snapshot::largest. Nothing: it is empty.
std::optional<Problem> largest_drawings(const ClusterConfig& config, const Snapshot& now);

/// What an operator can do for a store without room. Text for a node that may be another one than this.
std::string advice_for_room(const NodeId& node);

/// "limits.document (64MiB)".
std::string document_limit(const ClusterConfig& config);

/// A sentence for a list of documents that may be cut. Empty if it is not.
std::string more_documents(const std::vector<Channel>& named);

/// What an operator can do for documents that are at this limit, or close to it.
constexpr std::string_view kAdviceForDocuments =
    "Raise limits.document and reload all nodes, or delete content. Or copy the content into a new Y.Doc in a new "
    "room, "
    "which drops the history of overwritten values: see 'A full document' in docs/apps/yjs_recipes.md.";

}  // namespace inkmesh::node
