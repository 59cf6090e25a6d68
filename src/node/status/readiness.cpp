#include "node/status/readiness.h"

#include <algorithm>
#include <string_view>

#include "base/text.h"

namespace inkmesh::node {
namespace {

/// The peers that are not up, run with another node list, or have not sent what they hold for this node. Load balancers ask every
/// few seconds, so the answer stays short in a large cluster.
std::string awaited_peers(const CoreStatus& core) {
  // No peer can finish a resync while another one is away, so the running peers need no attention.
  const auto is_away = [](const PeerStatus& peer) { return peer.resync_waits && peer.state != "up"; };
  const bool is_blocked = core.needs_resync && std::any_of(core.peers.begin(), core.peers.end(), is_away);
  std::vector<std::string> peers;
  for (const PeerStatus& peer : core.peers) {
    if (peer.state != "up") {
      peers.push_back(peer.id + (peer.state == "unknown" ? " (not reached yet)" : " (" + peer.state + ")"));
    } else if (!peer.same_list) {
      peers.push_back(peer.id + " (another node list is in force there)");
    } else if (!peer.handed_over && !is_blocked) {
      peers.push_back(peer.id + " (comparing stores)");
    }
  }
  return peers.empty() ? "the last answers of its peers and its store" : some_of(std::move(peers));
}

std::string awaited_by_leaving_node(const ListChangeStatus& change) {
  if (change.has_left()) return "its operator: inkmesh status says what to do";
  return change.waits_for.empty() ? "the end of its handoff" : some_of(change.waits_for);
}

/// Empty: the reason says it, as `superseded` does.
std::string awaited(const CoreStatus& core, std::string_view kind) {
  if (kind == "starting" || kind == "joining") return awaited_peers(core);
  if (kind == "leaving") return awaited_by_leaving_node(core.list_change);
  if (kind == "removed" || kind == "other cluster" || kind == "unreachable")
    return "its operator: inkmesh status says what to do";
  if (kind == "keys")
    return "its operator. If the node was removed, stop it. Otherwise put the same cluster file on all servers, and "
           "reload";
  if (kind == "draining") return "its last strokes to be stored";
  if (kind == "full") return "free space on its disk, or a restart with a larger storage.map_size";
  if (kind == "clock") return "the correction of its clock (NTP)";
  if (kind == "certificate") return "a valid certificate in the files that tls names";
  return {};
}

}  // namespace

std::string explained_reason(const CoreStatus& core, const std::string& reason) {
  const std::string what = awaited(core, std::string_view(reason).substr(0, reason.find(':')));
  return what.empty() ? reason : reason + ". It waits for " + what;
}

std::vector<std::string> explained_reasons(const CoreStatus& core) {
  std::vector<std::string> reasons;
  reasons.reserve(core.not_ready_reasons.size());
  for (const std::string& reason : core.not_ready_reasons)
    reasons.push_back(explained_reason(core, reason));
  return reasons;
}

}  // namespace inkmesh::node
