#include "mesh/mesh.h"

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>

#include "base/clock.h"
#include "base/cluster_config.h"
#include "mesh/beat_phase.h"
#include "mesh/dialler.h"
#include "mesh/gossip.h"
#include "mesh/intake.h"
#include "mesh/limits.h"
#include "mesh/listener.h"
#include "mesh/resolver.h"
#include "wire/mesh_codec.h"

namespace inkmesh::mesh {
namespace {

constexpr std::size_t kSpareFrameBytesMax = std::size_t{64} << 10;

Listener::Received counters_of(const ClusterConfig& config) {
  Listener::Received counters;
  for (const NodeSettings& node : config.nodes)
    counters[node.id] = 0;
  return counters;
}

bool same_addresses(const NodeSettings& a, const NodeSettings& b) {
  return format_address(a.mesh.advertise) == format_address(b.mesh.advertise) &&
         format_address(a.gossip.advertise) == format_address(b.gossip.advertise);
}

Hello with_key(Hello hello, const std::string& gossip_key) {
  hello.gossip_key = gossip_key;
  return hello;
}

}  // namespace

struct Mesh::Impl {
  Impl(asio::io_context& given, const ClusterConfig& config, const Hello& hello, const access::NodeKey* key);

  void add(const NodeSettings& node);
  void remove(const NodeId& id);
  /// Accepts the keys of the cluster file, and those of peers that are leaving.
  void list_keys();
  void beat();
  void schedule_beat();
  void take_gossip(const NodeId& peer, std::size_t parts, std::string_view bytes, std::vector<Event>& events);

  struct Peer {
    NodeSettings settings;
    std::unique_ptr<Dialler> link;
    std::unique_ptr<Dialler> probe;
  };

  asio::io_context& io;
  std::vector<NodeSettings> listed;  ///< in the cluster file
  NodeKeys keys;
  Resolver resolver;
  Intake intake;
  Gossip gossip;
  Hello self;
  Listener::Received received;
  Listener listener;
  const Dialler::Parts parts;
  std::map<NodeId, Peer, std::less<>> peers;
  std::unique_ptr<Dialler> own_address;
  asio::steady_timer beat_timer;
  std::shared_ptr<int> alive = std::make_shared<int>();
  bool finished = false;
  std::string spare_frame;  ///< the last frame that was sent, for its memory
  MeshStats stats;
};

Mesh::Impl::Impl(asio::io_context& given, const ClusterConfig& config, const Hello& hello, const access::NodeKey* key)
    : io(given),
      listed(config.nodes),
      keys(key, config.nodes),
      resolver(io),
      gossip(io, resolver, node_settings(config, hello.node), key != nullptr),
      self(with_key(hello, gossip.public_key())),
      received(counters_of(config)),
      listener(io, intake, self, keys, received, node_settings(config, self.node).mesh.listen),
      parts{io, resolver, intake, self, keys},
      beat_timer(io) {
  own_address =
      std::make_unique<Dialler>(parts, self.node, node_settings(config, self.node).mesh.advertise, Dialler::Kind::probe,
                                [this](const Hello& answer) { intake.add(PeerAnswered{answer}); });
  for (const NodeSettings& node : listed) {
    if (node.id != self.node) add(node);
  }
  gossip.beat();
  schedule_beat();
}

void Mesh::Impl::add(const NodeSettings& node) {
  if (received.try_emplace(node.id).second) listener.end_connections(node.id);
  gossip.subscribe(node.id, node.gossip.advertise);
  Peer& peer = peers[node.id];
  peer.settings = node;
  peer.link =
      std::make_unique<Dialler>(parts, node.id, node.mesh.advertise, Dialler::Kind::link,
                                [this](const Hello& answer) { gossip.look_up_again(answer.node, answer.gossip_key); });
}

void Mesh::Impl::remove(const NodeId& id) {
  peers.at(id).link->redial();  // for PeerDisconnected
  gossip.unsubscribe(id);
  peers.erase(id);
}

void Mesh::Impl::list_keys() {
  std::vector<NodeSettings> nodes = listed;
  for (const auto& [id, peer] : peers)
    nodes.push_back(peer.settings);
  keys.set_nodes(nodes);
}

void Mesh::Impl::schedule_beat() {
  // From now on, not from the last one: a loop that was late does not take others for silent.
  beat_timer.expires_after(until_next_beat(wall_us()));
  beat_timer.async_wait([this, running = std::weak_ptr<int>(alive)](const asio::error_code& cancelled) {
    if (cancelled || running.expired()) return;
    // First, so that an exception in one beat does not end all later ones.
    schedule_beat();
    beat();
  });
}

void Mesh::Impl::beat() {
  std::set<asio::ip::address> known;
  for (auto& [id, peer] : peers) {
    peer.link->beat();
    if (!peer.link->epoch().empty()) gossip.expect(id);
    for (const TcpEndpoint& endpoint : peer.link->endpoints())
      known.insert(endpoint.address());
  }
  listener.set_known(std::move(known));
  listener.beat();
  gossip.beat();
}

/// Gossip counts only from the peer at whose address it was read. If two peers have one address, each message comes twice.
void Mesh::Impl::take_gossip(const NodeId& peer, std::size_t parts_of_message, std::string_view bytes,
                             std::vector<Event>& events) {
  stats.gossip_bytes_received += bytes.size();
  // Links tell which peers use another version.
  if (wire::version_of(bytes) != wire::kMeshVersion && parts_of_message == 1) {
    if (const auto sender = wire::sender_of(bytes)) {
      if (*sender == peer) gossip.heard(peer);
      return;
    }
  }
  auto message = parts_of_message == 1 ? wire::decode_gossip(bytes) : std::nullopt;
  if (message && message->node == peer) {
    gossip.heard(peer);
    events.emplace_back(GossipReceived{std::move(*message)});
  } else if (!message || (peers.count(message->node) == 0 && message->node != self.node)) {
    ++stats.malformed;
  }
}

Mesh::Mesh(asio::io_context& io, const ClusterConfig& config, const Hello& self, const access::NodeKey* key) try
    : impl_(std::make_unique<Impl>(io, config, self, key)) {
} catch (const zmq::error_t& error) {
  throw std::runtime_error(std::string("cannot start the mesh: ") + error.what());
}

Mesh::~Mesh() {
  finish();
}

bool Mesh::waits() const {
  return !impl_->intake.empty() || impl_->gossip.waits();
}

void Mesh::take(std::vector<Event>& events) {
  // Links first: gossip of a peer that has just come back then finds it linked.
  const auto paused = impl_->intake.take(events);
  for (const auto& connection : paused)
    connection->resume();
  if (!impl_->gossip.waits()) return;
  impl_->gossip.receive([&](const NodeId& peer, std::size_t parts, std::string_view bytes) {
    impl_->take_gossip(peer, parts, bytes, events);
  });
}

void Mesh::send(const SendFrame& effect) {
  const auto peer = impl_->peers.find(effect.peer);
  if (peer == impl_->peers.end()) throw std::logic_error("frame for '" + effect.peer + "', which is no peer");
  Dialler& link = *peer->second.link;
  // If the link leads to another process by now, the core is about to get PeerDisconnected.
  if (!effect.epoch.empty() && effect.epoch != link.epoch()) return;
  std::string frame = wire::encode(effect.frame, std::move(impl_->spare_frame));
  link.send(frame);
  if (frame.capacity() <= kSpareFrameBytesMax) impl_->spare_frame = std::move(frame);
}

void Mesh::send(const SendGossip& effect) {
  const std::string bytes = wire::encode(effect.message);
  if (impl_->gossip.send(bytes)) impl_->stats.gossip_bytes_sent += bytes.size();
}

void Mesh::send(const SendHello& effect) {
  impl_->listener.answer(effect);
}

void Mesh::send(const Redial& effect) {
  impl_->peers.at(effect.peer).link->redial();
}

void Mesh::send(const ProbePeer& effect) {
  Impl::Peer& peer = impl_->peers.at(effect.peer);
  if (peer.link->epoch().empty()) return peer.link->hurry();
  peer.probe = std::make_unique<Dialler>(impl_->parts, effect.peer, peer.settings.mesh.advertise, Dialler::Kind::probe,
                                         [&link = *peer.link](const Hello& answer) {
                                           if (answer.epoch != link.epoch()) link.redial();
                                         });
}

void Mesh::send(const SetPeers& effect) {
  impl_->self.list_hash = effect.list_hash;
  impl_->self.profile = effect.profile;
  impl_->keys.set_former(effect.former_keys);
  const std::set<NodeId> wanted(effect.nodes.begin(), effect.nodes.end());
  for (auto next = impl_->peers.begin(); next != impl_->peers.end();) {
    const NodeId id = (next++)->first;
    if (wanted.count(id) == 0) impl_->remove(id);
  }
  for (const NodeSettings& node : impl_->listed) {
    if (wanted.count(node.id) != 0 && impl_->peers.count(node.id) == 0) impl_->add(node);
  }
  impl_->list_keys();
  for (auto& [id, peer] : impl_->peers)
    peer.link->say_hello();
}

void Mesh::apply(const std::vector<NodeSettings>& nodes, const access::NodeKey* key) {
  impl_->listed = nodes;
  for (const NodeSettings& node : nodes) {
    const auto peer = impl_->peers.find(node.id);
    if (peer == impl_->peers.end()) continue;
    if (!same_addresses(std::exchange(peer->second.settings, node), node)) {
      impl_->remove(node.id);
      impl_->add(node);
    } else if (!impl_->keys.lists_all_of(node)) {
      // A key was taken off the list: the process at the other end may have it. It has to prove another one.
      impl_->gossip.forget(node.id);
      peer->second.link->redial();
    }
  }
  if (key != nullptr) impl_->keys.set_own(*key);
  impl_->list_keys();
}

void Mesh::finish() {
  using std::chrono::steady_clock;
  if (std::exchange(impl_->finished, true)) return;
  const auto until = steady_clock::now() + kLinger;
  const auto queued = [this] {
    return std::any_of(impl_->peers.begin(), impl_->peers.end(),
                       [](const auto& peer) { return peer.second.link->has_queued(); });
  };
  while (queued() && steady_clock::now() < until)
    impl_->io.run_one_until(until);
}

MeshStats Mesh::stats() const {
  MeshStats stats = impl_->stats;
  stats.strangers_refused = impl_->listener.refused();
  stats.other_version = impl_->listener.other_version();
  stats.malformed += impl_->listener.malformed();
  for (const auto& [id, peer] : impl_->peers) {
    stats.malformed += peer.link->malformed();
    stats.peers.push_back({id, peer.link->bytes_sent(), impl_->received.at(id), peer.link->send_failed(),
                           !peer.link->epoch().empty(), peer.link->rtt_us(), impl_->gossip.hears(id),
                           peer.link->failure()});
  }
  return stats;
}

}  // namespace inkmesh::mesh
