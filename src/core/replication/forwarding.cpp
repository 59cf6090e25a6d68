#include "core/replication/forwarding.h"

#include <algorithm>
#include <utility>

#include "inkmesh/core_status.h"

namespace inkmesh::core {

void Forwarding::forward(ChannelLog& log) {
  if (channels_.empty() || channels_.back() != &log) channels_.emplace_back(&log);
}

void Forwarding::flush() {
  for (const ChannelRef& log : channels_)
    send_new(*log);
  channels_.clear();
}

void Forwarding::tick() {
  sender_.tick([this](NodeIx peer, const ChannelLog& log) { return is_chosen(peer, log); });
}

void Forwarding::on_peer_opened(NodeIx peer, std::uint64_t channel_hash) {
  logs_.for_each({channel_hash, channel_hash}, [&](ChannelLog& log) { sender_.tell_head(peer, log); });
}

/// The rule: calls `visit(peer, reason)` once for each node that gets the channel's strokes. This node may be one of them: PeerSender
/// leaves it out.
template <typename Visit>
void Forwarding::for_each_chosen(const ChannelLog& log, const Visit& visit) const {
  const std::vector<NodeIx>& interested = interest_.interested(log.hash);
  const auto is_interested = [&](NodeIx peer) {
    return std::binary_search(interested.begin(), interested.end(), peer);
  };
  for (const NodeIx peer : interested)
    visit(peer, &Peer::for_interest);
  for (const NodeIx home : log.all_homes()) {
    if (!is_interested(home)) visit(home, &Peer::as_home);
  }
  for (const NodeIx standin : standins_.of(log)) {
    if (!is_interested(standin)) visit(standin, &Peer::as_standin);
  }
}

bool Forwarding::is_chosen(NodeIx peer, const ChannelLog& log) const {
  bool found = false;
  for_each_chosen(log, [&](NodeIx chosen, Forwarded Peer::* /*reason*/) { found = found || chosen == peer; });
  return found;
}

void Forwarding::send_new(ChannelLog& log) {
  const NewStrokes batch = sender_.take_new(log);
  if (batch.strokes.empty()) return;
  standins_.choose(log);
  for_each_chosen(log, [&](NodeIx peer, Forwarded Peer::*reason) {
    if (!sender_.send(peer, batch)) return;
    Forwarded& sent = peers_[peer].*reason;
    sent.strokes += batch.strokes.size();
    sent.bytes += batch.bytes;
  });
  // A peer that has just started may turn out to be interested.
  for (const NodeIx peer : interest_.unknown()) {
    if (membership_.up(peer) && !is_chosen(peer, log)) sender_.send_later(peer, log);
  }
}

void Forwarding::report(NodeIx peer, PeerStatus& status) const {
  status.forwarded_interest = peers_[peer].for_interest;
  status.forwarded_home = peers_[peer].as_home;
  status.forwarded_standin = peers_[peer].as_standin;
}

}  // namespace inkmesh::core
