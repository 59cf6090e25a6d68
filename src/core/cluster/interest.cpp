#include "core/cluster/interest.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/sorted.h"
#include "core/cluster/timing.h"
#include "model/mix.h"

namespace inkmesh::core {

Interest::Interest(Turn& turn, const ClusterMap& cluster, std::size_t provisional_max)
    : turn_(turn), cluster_(cluster), provisional_max_(provisional_max), unknown_(cluster.layout().nodes()) {}

bool Interest::open(std::uint64_t channel) {
  const bool first = ++counts_.at(channel) == 1;
  if (first) changed_.try_emplace(channel, false);
  return first;
}

bool Interest::close(std::uint64_t channel) {
  std::uint32_t* const count = counts_.find(channel);
  if (count == nullptr || --*count != 0) return false;
  counts_.erase(channel);
  changed_.try_emplace(channel, true);
  return true;
}

InterestFull Interest::full() const {
  InterestFull full;
  full.version = version_;
  full.channels.reserve(counts_.size());
  // Without the running turn's changes: their delta follows.
  counts_.for_each([&](std::uint64_t channel, std::uint32_t /*count*/) {
    const auto changed = changed_.find(channel);
    if (changed == changed_.end() || changed->second) full.channels.push_back(channel);
  });
  for (const auto& [channel, was_open] : changed_) {
    if (was_open && !ours(channel)) full.channels.push_back(channel);
  }
  std::sort(full.channels.begin(), full.channels.end());
  return full;
}

std::optional<InterestDelta> Interest::flush() {
  InterestDelta delta;
  delta.from = version_;
  for (const auto& [channel, was_open] : changed_) {
    const bool open = ours(channel);
    if (open == was_open) continue;
    (open ? delta.opened : delta.closed).push_back(channel);
    digest_ ^= mix(channel);
  }
  changed_.clear();
  if (delta.opened.empty() && delta.closed.empty()) return std::nullopt;
  ++version_;
  return delta;
}

void Interest::forget(NodeIx node) {
  const Peer former = std::exchange(peers_[node], Peer{});
  for (const std::uint64_t channel : former.channels)
    unlist(node, channel);
  for (const auto& [channel, until_ms] : former.provisional)
    unlist(node, channel);
  erase_sorted(stale_, node);
  insert_sorted(unknown_, node);
}

void Interest::set_current(NodeIx node) {
  const State before = std::exchange(peers_[node].state, State::current);
  if (before != State::current) erase_sorted(before == State::unknown ? unknown_ : stale_, node);
}

/// An unknown set stays so.
void Interest::set_stale(NodeIx node) {
  if (!is_current(node)) return;
  peers_[node].state = State::stale;
  insert_sorted(stale_, node);
}

void Interest::list(NodeIx node, std::uint64_t channel) {
  insert_sorted(by_channel_.at(channel), node);
}

void Interest::unlist(NodeIx node, std::uint64_t channel) {
  const Peer& peer = peers_[node];
  if (peer.channels.count(channel) != 0 || peer.provisional.count(channel) != 0) return;
  std::vector<NodeIx>* const nodes = by_channel_.find(channel);
  if (nodes == nullptr) return;
  erase_sorted(*nodes, node);
  if (nodes->empty()) by_channel_.erase(channel);
}

Interest::Change Interest::want_full(Peer& peer) {
  Change change;
  if (peer.asked_ms != 0 && turn_.ms() < peer.asked_ms + kWantAgainMs) return change;
  peer.asked_ms = turn_.ms();
  change.want_full = true;
  return change;
}

Interest::Change Interest::apply(NodeIx node, const InterestDelta& delta) {
  Peer& peer = peers_[node];
  if (delta.from + 1 <= peer.version && is_current(node)) return {};
  if (!is_current(node) || delta.from != peer.version) {
    // The first change of a process tells its whole set.
    if (delta.from != 0) {
      set_stale(node);
      return want_full(peer);
    }
    set_current(node);
    for (const std::uint64_t channel : std::exchange(peer.channels, {}))
      unlist(node, channel);
    peer.digest = 0;
  }
  peer.version = delta.from + 1;
  Change change;
  for (const std::uint64_t channel : delta.opened) {
    if (!peer.channels.insert(channel).second) continue;
    list(node, channel);
    peer.digest ^= mix(channel);
    change.opened.push_back(channel);
  }
  for (const std::uint64_t channel : delta.closed) {
    const bool was_open = peer.channels.erase(channel) != 0;
    if (peer.provisional.erase(channel) != 0 || was_open) unlist(node, channel);
    if (!was_open) continue;
    peer.digest ^= mix(channel);
    change.closed.push_back(channel);
  }
  return change;
}

Interest::Change Interest::apply(NodeIx node, const InterestFull& full) {
  Peer& peer = peers_[node];
  if (is_current(node) && full.version <= peer.version) return {};
  Change change;
  std::unordered_set<std::uint64_t> now(full.channels.begin(), full.channels.end());
  for (const std::uint64_t channel : full.channels) {
    if (peer.channels.count(channel) == 0) change.opened.push_back(channel);
  }
  for (const std::uint64_t channel : peer.channels) {
    if (now.count(channel) == 0) change.closed.push_back(channel);
  }
  std::sort(change.closed.begin(), change.closed.end());
  peer.channels = std::move(now);
  for (const std::uint64_t channel : change.opened)
    list(node, channel);
  for (const std::uint64_t channel : change.closed)
    unlist(node, channel);
  peer.digest = 0;
  for (const std::uint64_t channel : peer.channels)
    peer.digest ^= mix(channel);
  peer.version = full.version;
  set_current(node);
  peer.asked_ms = 0;
  return change;
}

Interest::Change Interest::check(NodeIx node, std::uint64_t version, std::uint64_t digest) {
  Peer& peer = peers_[node];
  if (version == 0) {
    set_current(node);
    return {};
  }
  if (is_current(node) && version < peer.version) return {};
  if (is_current(node) && version == peer.version && digest == peer.digest) return {};
  if (version == peer.version) peer.version = 0;  // a full set of the same version is taken then
  set_stale(node);
  return want_full(peer);
}

Interest::Change Interest::add_provisional(NodeIx node, std::uint64_t channel) {
  Peer& peer = peers_[node];
  if (peer.channels.count(channel) != 0) return {};
  const auto known = peer.provisional.find(channel);
  if (known != peer.provisional.end()) {
    known->second = turn_.ms() + kProvisionalMs;
    return {};
  }
  if (peer.provisional.size() >= provisional_max_) {
    set_stale(node);
    return want_full(peer);
  }
  peer.provisional.emplace(channel, turn_.ms() + kProvisionalMs);
  peer.provisional_ends.emplace_back(turn_.ms() + kProvisionalMs, channel);
  list(node, channel);
  Change change;
  change.opened.push_back(channel);
  return change;
}

bool Interest::interested(NodeIx node, std::uint64_t channel) const {
  const Peer& peer = peers_[node];
  return peer.state == State::stale || peer.channels.count(channel) != 0 || peer.provisional.count(channel) != 0;
}

const std::vector<NodeIx>& Interest::interested(std::uint64_t channel) const {
  static const std::vector<NodeIx> none;
  const std::vector<NodeIx>* const known = by_channel_.find(channel);
  const std::vector<NodeIx>& open = known == nullptr ? none : *known;
  if (stale_.empty()) return open;
  open_or_stale_.clear();
  std::set_union(open.begin(), open.end(), stale_.begin(), stale_.end(), std::back_inserter(open_or_stale_));
  return open_or_stale_;
}

void Interest::tick() {
  for (const NodeIx node : cluster_.contacts()) {
    Peer& peer = peers_[node];
    while (!peer.provisional_ends.empty() && turn_.ms() >= peer.provisional_ends.front().first) {
      const std::uint64_t channel = peer.provisional_ends.front().second;
      peer.provisional_ends.pop_front();
      const auto provisional = peer.provisional.find(channel);
      if (provisional == peer.provisional.end()) continue;
      if (turn_.ms() < provisional->second) {
        peer.provisional_ends.emplace_back(provisional->second, channel);
        continue;
      }
      peer.provisional.erase(provisional);
      unlist(node, channel);
    }
  }
}

}  // namespace inkmesh::core
