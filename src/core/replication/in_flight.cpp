#include "core/replication/in_flight.h"

#include <algorithm>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// A peer that has confirmed nothing for this long does not keep clients waiting.
constexpr MonotonicMs kConfirmingMs = 100;

}  // namespace

bool InFlight::has_room(const PeerProgress& to, std::uint64_t bytes) const {
  const std::uint64_t sent = peers_[to.peer].bytes;
  // Channels with little in flight may take twice as much: they do not wait for those with much.
  const bool is_little = bytes_of(to) + bytes <= bytes_max_ / 128;
  return sent == 0 || sent + bytes <= (is_little ? 2 : 1) * bytes_max_;
}

void InFlight::on_sent(PeerProgress& to, Seq seq, std::uint64_t bytes) {
  Peer& peer = peers_[to.peer];
  to.sent = seq;
  to.inflight_bytes = bytes_of(to) + static_cast<std::uint32_t>(bytes);
  to.inflight_count = peer.count;
  peer.bytes += bytes;
  peer.changed_ms = turn_.ms();
}

void InFlight::on_confirmed(PeerProgress& by, Seq seq) {
  const std::uint64_t bytes = bytes_of(by);
  if (bytes == 0) return;
  const std::uint64_t freed = seq >= by.sent ? bytes : bytes * (seq - by.match) / (by.sent - by.match);
  by.inflight_bytes -= static_cast<std::uint32_t>(freed);
  Peer& peer = peers_[by.peer];
  peer.bytes -= freed;
  peer.changed_ms = peer.confirmed_ms = turn_.ms();
}

void InFlight::forget(const PeerProgress& of) {
  peers_[of.peer].bytes -= bytes_of(of);
}

void InFlight::count_again(NodeIx peer) {
  ++peers_[peer].count;
  peers_[peer].bytes = 0;
}

void InFlight::tick() {
  for (const NodeIx peer : cluster_.contacts()) {
    if (peers_[peer].bytes != 0 && turn_.ms() >= peers_[peer].changed_ms + kInflightMs) count_again(peer);
  }
}

void InFlight::end_turn() {
  moving_bytes_ = 0;
  for (const NodeIx node : cluster_.contacts()) {
    const Peer& peer = peers_[node];
    if (turn_.ms() < peer.confirmed_ms + kConfirmingMs) moving_bytes_ = std::max(moving_bytes_, peer.bytes);
  }
}

}  // namespace inkmesh::core
