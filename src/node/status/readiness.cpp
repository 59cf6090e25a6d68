#include "node/status/readiness.h"

#include <algorithm>

#include "base/text.h"
#include "inkmesh/problem_codes.h"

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
std::string awaited(const CoreStatus& core, ProblemCode reason) {
  switch (reason) {
    case ProblemCode::starting:
    case ProblemCode::joining:
      return awaited_peers(core);
    case ProblemCode::leaving:
      return awaited_by_leaving_node(core.list_change);
    case ProblemCode::removed:
    case ProblemCode::other_cluster:
    case ProblemCode::unreachable:
      return "its operator: inkmesh status says what to do";
    case ProblemCode::keys_refused:
      return "its operator. If the node was removed, stop it. Otherwise put the same cluster file on all servers, and "
             "reload";
    case ProblemCode::draining:
      return "its last strokes to be stored";
    case ProblemCode::store_full:
      return "free space on its disk, or a restart with a larger storage.map_size";
    case ProblemCode::disk_hangs:
      return "its disk to work for some seconds";
    case ProblemCode::clock_wrong:
      return "the correction of its clock (NTP)";
    case ProblemCode::certificate_expired:
    case ProblemCode::certificate_not_yet_valid:
      return "a valid certificate in the files that tls names";
    default:
      return {};
  }
}

}  // namespace

std::string explained_reason(const CoreStatus& core, const Problem& reason) {
  const std::string what = awaited(core, reason.code);
  return what.empty() ? reason.text : reason.text + ". It waits for " + what;
}

std::vector<Problem> explained_reasons(const CoreStatus& core) {
  std::vector<Problem> reasons = core.not_ready_reasons;
  for (Problem& reason : reasons)
    reason.text = explained_reason(core, reason);
  return reasons;
}

}  // namespace inkmesh::node
