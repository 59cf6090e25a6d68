#include "core/replication/peer_copies.h"

#include <algorithm>

namespace inkmesh::core {

PeerProgress& PeerCopies::of(NodeIx peer, OriginLog& origin_log) const {
  PeerProgress& progress = origin_log.progress(peer);
  if (!valid(progress)) {
    progress = PeerProgress{};
    progress.peer = peer;
    progress.session = membership_.session(peer);
  }
  return progress;
}

const PeerProgress* PeerCopies::find(NodeIx peer, const OriginLog& origin_log) const {
  const PeerProgress* const progress = origin_log.find_progress(peer);
  return progress == nullptr || !valid(*progress) ? nullptr : progress;
}

bool PeerCopies::has_all(NodeIx peer, const OriginLog& origin_log) const {
  const PeerProgress* const progress = find(peer, origin_log);
  return progress != nullptr && progress->match >= origin_log.committed();
}

bool PeerCopies::has(NodeIx peer, const ChannelLog& log, const Cursor& upto) const {
  const auto& seqs = upto.seqs();
  return membership_.up(peer) && std::all_of(seqs.begin(), seqs.end(), [&](const auto& entry) {
           const OriginLog* const origin_log = log.find(entry.first);
           const PeerProgress* const progress = origin_log == nullptr ? nullptr : find(peer, *origin_log);
           return progress != nullptr && progress->match >= entry.second;
         });
}

std::size_t PeerCopies::disks_with(const OriginLog& origin_log, Seq seq) const {
  std::size_t disks = origin_log.committed() >= seq ? 1 : 0;
  for (const PeerProgress& progress : origin_log.peers)
    disks += progress.match >= seq && valid(progress) ? 1U : 0U;
  return disks;
}

std::uint64_t PeerCopies::missing_at(NodeIx peer, const ChannelLog& log) const {
  std::uint64_t missing = 0;
  for (const auto& [origin, origin_log] : log.origins) {
    const PeerProgress* const progress = find(peer, origin_log);
    missing += origin_log.committed() - std::min(origin_log.committed(), progress == nullptr ? 0 : progress->match);
  }
  return missing;
}

bool PeerCopies::is_spare(NodeIx peer, const ChannelLog& log, const Origin& origin) const {
  if (log.retried_acks != 0 || node_of(origin) != cluster_.id(peer) || log.name == kDeletionsChannel) return false;
  Quorum quorum = cluster_.quorum();
  quorum.add(peer);
  for (const NodeIx home : log.homes) {
    if (home == cluster_.self()) break;
    // A home in another zone may be far away.
    const bool stores = membership_.reachable(home) && !membership_.process(home).full;
    if (stores && cluster_.layout().same_zone(home, peer)) quorum.add(home);
  }
  return quorum.is_reached();
}

void PeerCopies::ask(NodeIx peer, const ChannelLog& log) const {
  links_.send(peer, Heads{{HeadsWanted{log.name}}});
}

}  // namespace inkmesh::core
