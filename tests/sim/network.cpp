#include "network.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "places.h"

namespace inkmesh::sim {
namespace {

constexpr SimUs kHelloUs = 500_ms;
constexpr SimUs kRedialUs = 200_ms;
constexpr SimUs kSilenceUs = 2_s;
/// Linux sends a lost packet again so long after its acknowledgement was due.
constexpr SimUs kRetransmitUs = 200_ms;

std::uint64_t strokes_in(const Frame& frame) {
  std::uint64_t strokes = 0;
  for (const LinkMessage& message : frame.messages) {
    if (const auto* run = std::get_if<StrokeRun>(&message)) strokes += run->strokes.size();
  }
  return strokes;
}

}  // namespace

Network::Network(Agenda& agenda, Random random, const Options& options, Ports ports)
    : agenda_(agenda),
      random_(random),
      options_(options),
      ports_(std::move(ports)),
      nodes_(options.nodes),
      links_(static_cast<std::size_t>(options.nodes) * options.nodes),
      node_up_(options.nodes, false),
      starts_(options.nodes, 0),
      gossip_loss_per_mille_(options.gossip_loss_per_mille) {}

SimUs Network::delay(NodeIndex a, NodeIndex b) {
  // Most messages take about the least; some take long.
  const SimUs spread = options_.link_us_max - options_.link_us_min;
  const SimUs near_us = options_.link_us_min + random_.below(1 + (random_.chance(900) ? spread / 8 : spread));
  if (options_.zone_us == 0 || zone_of(options_, a) == zone_of(options_, b)) return near_us;
  const bool is_lost = random_.chance(options_.zone_loss_per_mille);
  return near_us + options_.zone_us + (is_lost ? 2 * options_.zone_us + kRetransmitUs : 0);
}

// ---- sending --------------------------------------------------------------------------------------------------------

void Network::send(NodeIndex from, NodeIndex to, Frame&& frame) {
  if (on_frame) on_frame(from, to, frame);
  Link& way = link(from, to);
  way.strokes += strokes_in(frame);
  if (!way.up || way.losing || way.key != KeyView::listed) return;
  auto shared = std::make_shared<Frame>(std::move(frame));
  if (!way.is_cut) {
    travel(from, to, std::move(shared));
  } else if (way.held.size() < kHeldMax) {
    way.held.push_back(std::move(shared));
  } else {
    choke(from, to);
  }
}

void Network::travel(NodeIndex from, NodeIndex to, FramePtr frame) {
  Link& way = link(from, to);
  way.last_arrival = std::max(way.last_arrival, agenda_.now() + delay(from, to));
  agenda_.at(way.last_arrival, [this, from, to, flight = way.in_flight, epoch = way.epoch, frame = std::move(frame)] {
    if (link(from, to).in_flight != flight || !node_up_[to]) return;
    ports_.feed(to, FrameReceived{ports_.id(from), epoch, std::move(*frame)});
  });
}

void Network::answer(NodeIndex from, NodeIndex to, const SendHello& content) {
  Link& way = link(to, from);
  std::optional<Hello> hello = ports_.hello(from);
  if (!way.connected || way.losing || !hello || link(from, to).is_cut) return;
  hello->accepts = content.accepts;
  hello->profile.witnessed = content.witnessed;
  way.last_answer = std::max(way.last_answer, agenda_.now() + delay(from, to));
  agenda_.at(way.last_answer, [this, from, to, connection = way.connection, hello = std::move(*hello)] {
    Link& then = link(to, from);
    if (then.connection != connection || !then.connected || then.losing || link(from, to).is_cut) return;
    then.answered_at = agenda_.now();
    if (!std::exchange(then.up, true)) then.hurt_at = agenda_.now();
    ports_.feed(to, PeerAnswered{hello});
  });
}

void Network::probe(NodeIndex from, NodeIndex to) {
  agenda_.after(delay(from, to) + delay(from, to), [this, from, to] {
    const bool answered = node_up_[from] && ports_.hello(to) && passes(from, to);
    if (answered && starts_[to] != link(from, to).process) disconnect(from, to);
  });
}

void Network::gossip(NodeIndex from, const GossipMessage& message) {
  const auto shared = std::make_shared<const GossipMessage>(message);
  for (NodeIndex to = 0; to < nodes_; ++to) {
    Link& way = link(from, to);
    if (to == from || way.is_cut || link(to, from).is_astray || agenda_.now() < way.gossip_from) continue;
    if (random_.chance(gossip_loss_per_mille_)) {
      way.hurt_at = agenda_.now();
      continue;
    }
    way.last_gossip = std::max(way.last_gossip, agenda_.now() + delay(from, to));
    agenda_.at(way.last_gossip, [this, from, to, shared] {
      if (node_up_[to] && !link(from, to).is_cut) ports_.feed(to, GossipReceived{*shared});
    });
  }
}

void Network::flush_held(NodeIndex from, NodeIndex to) {
  std::deque<FramePtr> held = std::exchange(link(from, to).held, {});
  for (FramePtr& frame : held)
    travel(from, to, std::move(frame));
}

// ---- connections ----------------------------------------------------------------------------------------------------

void Network::notice_later(NodeIndex from, NodeIndex to, SimUs delay_us) {
  Link& way = link(from, to);
  agenda_.after(delay_us, [this, from, to, breaks = ++way.breaks] {
    if (link(from, to).breaks == breaks) disconnect(from, to);
  });
}

void Network::disconnect(NodeIndex from, NodeIndex to) {
  Link& way = link(from, to);
  ++way.breaks;
  way.losing = false;
  if (!std::exchange(way.connected, false)) return;
  way.held.clear();
  if (std::exchange(way.up, false) && node_up_[from]) ports_.feed(from, PeerDisconnected{ports_.id(to)});
  try_connect(from, to);
}

void Network::try_connect(NodeIndex from, NodeIndex to) {
  Link& way = link(from, to);
  if (way.dialling || way.connected || !passes(from, to) || !node_up_[from] || !node_up_[to]) return;
  way.dialling = true;
  agenda_.after(random_.between(500, options_.reconnect_us_max), [this, from, to] {
    Link& then = link(from, to);
    then.dialling = false;
    if (then.connected || then.is_astray || !passes(from, to) || !node_up_[from] || !node_up_[to]) return;
    if (!shake_hands(from, to)) return agenda_.after(kRedialUs, [this, from, to] { try_connect(from, to); });
    then.connected = true;
    then.process = starts_[to];
    then.answered_at = agenda_.now();
    ++then.connection;
    say_hello(from, to, true);
  });
}

bool Network::shake_hands(NodeIndex from, NodeIndex to) {
  const KeyView of_callee = ports_.key(from, to);
  if (of_callee == KeyView::other) ports_.feed(from, KeyRefused{ports_.id(to), KeyRefused::By::self});
  if (of_callee != KeyView::listed) return false;
  const KeyView of_caller = link(from, to).key = ports_.key(to, from);
  if (of_caller == KeyView::listed || of_caller == KeyView::former) return true;
  ports_.feed(from, KeyRefused{ports_.id(to), KeyRefused::By::peer});
  return false;
}

void Network::send_hello(NodeIndex from, NodeIndex to, const Hello& hello, bool first) {
  Link& way = link(from, to);
  way.epoch = hello.epoch;
  way.last_arrival = std::max(way.last_arrival, agenda_.now() + delay(from, to));
  const PeerDialled call{hello, {}, first, way.key == KeyView::former};
  agenda_.at(way.last_arrival, [this, from, to, flight = way.in_flight, call] {
    if (link(from, to).in_flight == flight && node_up_[to]) ports_.feed(to, call);
  });
}

void Network::announce(NodeIndex from) {
  const std::optional<Hello> hello = ports_.hello(from);
  for (NodeIndex to = 0; hello && to < nodes_; ++to) {
    const Link& way = link(from, to);
    if (way.up && !way.losing && !way.is_cut) send_hello(from, to, *hello, false);
  }
}

void Network::say_hello(NodeIndex from, NodeIndex to, bool first) {
  Link& way = link(from, to);
  const std::optional<Hello> hello = ports_.hello(from);
  if (hello && agenda_.now() >= way.answered_at + kSilenceUs) return disconnect(from, to);
  if (ports_.key(from, to) != KeyView::listed || ports_.key(to, from) != way.key) return disconnect(from, to);
  // A process that was paused does not take others for silent.
  if (!hello) way.answered_at = agenda_.now();
  if (hello && !way.losing && !way.is_cut) {
    send_hello(from, to, *hello, std::exchange(first, false));
  }
  agenda_.after(kHelloUs, [this, from, to, first, connection = way.connection] {
    const Link& then = link(from, to);
    if (then.connected && then.connection == connection) say_hello(from, to, first);
  });
}

void Network::node_started(NodeIndex node) {
  node_up_[node] = true;
  ++starts_[node];
  for (NodeIndex peer = 0; peer < nodes_; ++peer) {
    if (peer == node) continue;
    for (const auto& [from, to] : {std::pair(node, peer), std::pair(peer, node)}) {
      link(from, to).gossip_from = agenda_.now() + random_.below(500'000);
      // A connection to the former process is refused by the new one.
      if (link(from, to).losing) notice_later(from, to, random_.below(200'000));
      try_connect(from, to);
    }
  }
}

void Network::node_stopped(NodeIndex node, bool noticed_at_once) {
  node_up_[node] = false;
  for (NodeIndex peer = 0; peer < nodes_; ++peer) {
    if (peer == node) continue;
    Link& in = link(peer, node);
    ++in.in_flight;
    in.held.clear();
    if (in.connected) {
      in.losing = true;
      notice_later(peer, node, random_.below(noticed_at_once ? 20'000 : options_.detect_us_max));
    }
    Link& out = link(node, peer);
    ++out.breaks;
    out.connected = out.up = out.losing = false;
    out.held.clear();
    if (random_.chance(500)) ++out.in_flight;
  }
}

// ---- faults ---------------------------------------------------------------------------------------------------------

void Network::cut(NodeIndex from, NodeIndex to) {
  if (std::exchange(link(from, to).is_cut, true)) return;
  for (const auto& [dialler, dialled] : {std::pair(from, to), std::pair(to, from)}) {
    const Link& way = link(dialler, dialled);
    if (way.connected && !way.losing) {
      notice_later(dialler, dialled, random_.between(10'000, options_.detect_us_max));
    }
  }
}

void Network::isolate(NodeIndex node) {
  for (NodeIndex other = 0; other < nodes_; ++other) {
    if (other == node) continue;
    cut(node, other);
    cut(other, node);
  }
}

void Network::heal(NodeIndex from, NodeIndex to) {
  if (!std::exchange(link(from, to).is_cut, false)) return;
  link(from, to).gossip_from = std::max(link(from, to).gossip_from, agenda_.now() + random_.below(500'000));
  for (const auto& [dialler, dialled] : {std::pair(from, to), std::pair(to, from)}) {
    Link& way = link(dialler, dialled);
    way.hurt_at = agenda_.now();
    if (!passes(from, to)) continue;
    if (way.connected && !way.losing) {
      ++way.breaks;
      flush_held(dialler, dialled);
    }
    try_connect(dialler, dialled);
  }
}

void Network::heal_all() {
  for (NodeIndex from = 0; from < nodes_; ++from) {
    for (NodeIndex to = 0; to < nodes_; ++to)
      heal(from, to);
  }
}

void Network::set_astray(NodeIndex from, NodeIndex to, bool is_astray) {
  link(from, to).is_astray = is_astray;
  link(to, from).gossip_from = is_astray ? UINT64_MAX : agenda_.now();
  is_astray ? disconnect(from, to) : try_connect(from, to);
}

void Network::reset(NodeIndex from, NodeIndex to) {
  Link& way = link(from, to);
  if (!way.connected || way.losing) return;
  ++way.in_flight;
  way.held.clear();
  way.losing = true;
  notice_later(from, to, random_.below(50'000));
}

void Network::choke(NodeIndex from, NodeIndex to) {
  Link& way = link(from, to);
  if (way.up && !way.losing) disconnect(from, to);
}

}  // namespace inkmesh::sim
