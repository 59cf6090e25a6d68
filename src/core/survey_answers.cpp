// What the core knows for surveys (inkmesh/survey.h).
#include <algorithm>

#include "core/parts.h"
#include "model/feed.h"

namespace inkmesh {

std::vector<NodeId> Core::contacts() const {
  std::vector<NodeId> ids;
  for (const core::NodeIx contact : parts_->cluster.contacts())
    ids.push_back(parts_->cluster.id(contact));
  return ids;
}

bool Core::may_lack_strokes() const {
  const Parts& parts = *parts_;
  return parts.anti_entropy.needs_resync() || parts.membership.rivals().superseded() || parts.cluster.has_left() ||
         parts.hellos.role().is_shut_out;
}

/// The rule of a catch-up round: a stroke is acknowledged by a quorum, so the other nodes must not be one.
bool Core::is_covered_by(const std::vector<NodeId>& peers) const {
  const core::ClusterMap& cluster = parts_->cluster;
  const auto is_silent = [&](core::NodeIx peer) {
    return std::find(peers.begin(), peers.end(), cluster.id(peer)) == peers.end();
  };
  if (parts_->membership.lists_differ()) return false;
  if (cluster.replicas() == 0) return std::none_of(cluster.peers().begin(), cluster.peers().end(), is_silent);
  return !parts_->anti_entropy.may_be_only_at(is_silent);
}

void Core::list_connections(const ConnectionsWanted& wanted, bool (*is_wanted)(ConnId), ConnectionPage& page) const {
  Parts& parts = *parts_;
  const core::ChannelLog* const log = wanted.channel.empty() ? nullptr : parts.logs.find(wanted.channel);
  if (log == nullptr && !wanted.channel.empty()) return;
  for (const ConnId conn : parts.connections.all()) {
    const core::Connection& connection = *parts.connections.find(conn);
    const std::string_view user = connection.user == nullptr ? std::string_view() : connection.user->id;
    if (!is_wanted(conn) || (!wanted.user.empty() && user != wanted.user)) continue;
    if (log != nullptr && !parts.subscriptions.subscribed(conn, *log)) continue;
    if (core::count_connection(page))
      page.entries.push_back(core::connection_entry(connection.client, user, parts.subscriptions.channels_of(conn)));
  }
}

}  // namespace inkmesh
