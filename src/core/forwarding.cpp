#include "core/forwarding.h"

#include <algorithm>
#include <utility>

namespace inkmesh::core {

void Forwarding::forward(ChannelLog& log) {
  if (channels_.empty() || channels_.back() != &log) channels_.emplace_back(&log);
}

void Forwarding::flush() {
  for (const ChannelRef& log : std::exchange(channels_, {}))
    send_new(*log);
}

void Forwarding::tick() {
  sender_.tick([this](NodeIx peer, const ChannelLog& log) { return needs(peer, log); });
}

void Forwarding::send_new(ChannelLog& log) {
  const NewStrokes batch = sender_.take_new(log);
  if (batch.strokes.empty()) return;
  const auto send = [&](NodeIx peer, Forwarded& for_reason) {
    if (!sender_.send(peer, batch)) return;
    for_reason.strokes += batch.strokes.size();
    for_reason.bytes += batch.bytes;
  };
  const std::vector<NodeIx>& interested = interest_.interested(log.hash);
  const auto is_interested = [&](NodeIx peer) {
    return std::binary_search(interested.begin(), interested.end(), peer);
  };
  for (const NodeIx peer : interested)
    send(peer, peers_[peer].for_interest);
  for (const NodeIx home : log.all_homes()) {
    if (!is_interested(home)) send(home, peers_[home].as_home);
  }
  standins_.choose(log);
  for (const NodeIx standin : standins_.of(log)) {
    if (!is_interested(standin)) send(standin, peers_[standin].as_standin);
  }
  // The interest of a peer that has just started is not known yet.
  for (const NodeIx peer : interest_.unknown()) {
    const bool is_sent = is_interested(peer) || standins_.stores(peer, log);
    if (membership_.up(peer) && !is_sent) sender_.send_later(peer, log);
  }
}

void Forwarding::report(NodeIx peer, PeerStatus& status) const {
  status.forwarded_interest = peers_[peer].for_interest;
  status.forwarded_home = peers_[peer].as_home;
  status.forwarded_standin = peers_[peer].as_standin;
}

}  // namespace inkmesh::core
