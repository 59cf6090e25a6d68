// The mesh between simulated nodes: gossip that may be lost, and links whose frames arrive in order or are lost with
// their connection; then the sender hears PeerDisconnected.
//
// A link is the connection that one node dials to another and sends its frames on:
//
//   down --dialled--> connected --answered--> up --reset, silence, cut noticed, peer gone, queue full--> down
//
// Both ends introduce themselves every 500 ms. A cut in either direction breaks a connection once it is noticed. When
// the cut heals before that, TCP sends again what it held back.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "agenda.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/mesh_message.h"
#include "options.h"
#include "random.h"

namespace inkmesh::sim {

using NodeIndex = unsigned;

/// What a node makes of another one's key. In a cluster without keys, all are `listed`.
enum class KeyView {
  listed,
  former,  ///< see SetPeers::former_keys
  other,   ///< the node is listed with another key
  unknown,
};

class Network {
 public:
  struct Ports {
    std::function<void(NodeIndex, Event&&)> feed;  ///< never called for a node that is not up
    std::function<NodeId(NodeIndex)> id;
    std::function<std::optional<Hello>(NodeIndex)> hello;  ///< nothing while the node's process is down or paused
    std::function<KeyView(NodeIndex node, NodeIndex of)> key;
  };
  Network(Agenda& agenda, Random random, const Options& options, Ports ports);

  void send(NodeIndex from, NodeIndex to, Frame&& frame);
  /// `from` answers the process that has dialled it as `to`.
  void answer(NodeIndex from, NodeIndex to, const SendHello& content);
  /// The node's Hello has changed: see SetPeers.
  void announce(NodeIndex from);
  /// `from` ends its connection to `to` and dials anew.
  void redial(NodeIndex from, NodeIndex to) {
    disconnect(from, to);
  }
  /// `from` asks which process is at the address of `to`.
  void probe(NodeIndex from, NodeIndex to);
  void gossip(NodeIndex from, const GossipMessage& message);

  void node_started(NodeIndex node);
  /// `noticed_at_once`: a process that ends closes its connections; a machine that vanishes does not.
  void node_stopped(NodeIndex node, bool noticed_at_once);

  // ---- faults -----------------------------------------------------------------------------------------------------

  void cut(NodeIndex from, NodeIndex to);
  /// Cuts both directions between the node and every other node.
  void isolate(NodeIndex node);
  void heal(NodeIndex from, NodeIndex to);
  void heal_all();
  /// What is under way is lost, the connection comes back by itself.
  void reset(NodeIndex from, NodeIndex to);
  /// The queue is full: frames are refused from now on, those that are queued arrive.
  void choke(NodeIndex from, NodeIndex to);
  /// The address that `from` has for `to` leads somewhere else: it has no link to `to`, and does not get its gossip.
  void set_astray(NodeIndex from, NodeIndex to, bool is_astray);
  void set_gossip_loss(unsigned per_mille) {
    gossip_loss_per_mille_ = per_mille;
  }

  bool is_cut(NodeIndex from, NodeIndex to) const {
    return link(from, to).is_cut;
  }

  // ---- observation --------------------------------------------------------------------------------------------------

  /// From then until now it was connected and not cut, and nothing was lost on it.
  bool whole_since(NodeIndex from, NodeIndex to, SimUs since) const {
    const Link& way = link(from, to);
    return way.up && !way.is_cut && !way.losing && way.hurt_at <= since && way.gossip_from <= since;
  }

  /// Strokes that travelled on a link, lost or not, repairs included.
  std::uint64_t strokes_sent(NodeIndex from, NodeIndex to) const {
    return link(from, to).strokes;
  }
  /// Called for each frame that is sent, before it is.
  std::function<void(NodeIndex from, NodeIndex to, const Frame&)> on_frame;

 private:
  using FramePtr = std::shared_ptr<Frame>;
  static constexpr std::size_t kHeldMax = 5000;

  struct Link {
    bool dialling = false;
    bool connected = false;
    bool up = false;      ///< and answered: frames can be sent
    bool is_cut = false;  ///< nothing arrives in this direction
    bool is_astray = false;
    KeyView key = KeyView::listed;  ///< of the caller, when the connection began
    bool losing = false;            ///< broken and not noticed yet: what is sent is lost
    Epoch epoch;                    ///< of the process that dialled
    unsigned process = 0;           ///< the one that was dialled, by its number in `starts_`
    std::uint64_t connection = 0;   ///< counts them
    SimUs answered_at = 0;
    std::uint64_t breaks = 0;     ///< counts what ends a pending notice
    std::uint64_t in_flight = 0;  ///< another value: what was under way is lost
    SimUs last_arrival = 0;
    SimUs last_answer = 0;
    SimUs last_gossip = 0;
    SimUs gossip_from = 0;  ///< a late joiner misses what was sent before
    SimUs hurt_at = 0;      ///< the last moment at which it was not whole, once it is again
    std::deque<FramePtr> held;
    std::uint64_t strokes = 0;
  };

  Link& link(NodeIndex from, NodeIndex to) {
    return links_[from * nodes_ + to];
  }
  const Link& link(NodeIndex from, NodeIndex to) const {
    return links_[from * nodes_ + to];
  }
  /// Of a message between these two, in either direction.
  SimUs delay(NodeIndex a, NodeIndex b);
  void travel(NodeIndex from, NodeIndex to, FramePtr frame);
  void flush_held(NodeIndex from, NodeIndex to);
  bool passes(NodeIndex from, NodeIndex to) const {
    return !link(from, to).is_cut && !link(to, from).is_cut;
  }
  /// False if the handshake fails, of which the caller is told.
  bool shake_hands(NodeIndex from, NodeIndex to);
  void send_hello(NodeIndex from, NodeIndex to, const Hello& hello, bool first);
  void say_hello(NodeIndex from, NodeIndex to, bool first);
  void notice_later(NodeIndex from, NodeIndex to, SimUs delay_us);
  void disconnect(NodeIndex from, NodeIndex to);
  void try_connect(NodeIndex from, NodeIndex to);

  Agenda& agenda_;
  Random random_;
  const Options& options_;
  const Ports ports_;
  const NodeIndex nodes_;
  std::vector<Link> links_;
  std::vector<bool> node_up_;
  std::vector<unsigned> starts_;  ///< of each node
  unsigned gossip_loss_per_mille_ = 0;
};

}  // namespace inkmesh::sim
