// The mesh: gossip on ZeroMQ's PUB and SUB sockets, and links, which are TCP connections. Everything happens on the
// thread that runs the io_context.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "access/node_key.h"
#include "base/link_failure.h"
#include "inkmesh/config.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"

namespace asio {
class io_context;
}

namespace inkmesh::mesh {

struct MeshStats {
  struct Peer {
    NodeId id;
    std::uint64_t bytes_sent = 0;
    std::uint64_t bytes_received = 0;
    std::uint64_t send_failed = 0;  ///< frames that found the queue full
    bool is_linked = false;         ///< the process at its mesh address has answered
    std::uint64_t rtt_us = 0;       ///< smoothed round trip of our link to it, as TCP measures it; 0: unknown
    bool is_heard = true;           ///< false: the peer has a link, and none of its gossip has come for 10 s
    LinkFailure failure = LinkFailure::none;
  };
  std::vector<Peer> peers;
  std::uint64_t gossip_bytes_sent = 0;
  std::uint64_t gossip_bytes_received = 0;
  std::uint64_t other_version = 0;      ///< Hellos of peers that use another version of the mesh protocol
  std::uint64_t strangers_refused = 0;  ///< connections that did not prove the key of a node
  std::uint64_t malformed = 0;          ///< messages that did not decode, or came from a node that is not in the list
};

class Mesh {
 public:
  /// Listens on the gossip and mesh addresses of the node `self.node`, dials every other node's advertised ones, and
  /// asks once at its own advertised mesh address whether another process runs there. `self`: see Core::hello(). `io`
  /// must outlive the mesh. `key`: null if links are not encrypted. Throws std::runtime_error with the address and the
  /// reason when it cannot listen.
  Mesh(asio::io_context& io, const ClusterConfig& config, const Hello& self, const access::NodeKey* key);
  /// finish(), unless it was called.
  ~Mesh();
  Mesh(const Mesh&) = delete;
  Mesh& operator=(const Mesh&) = delete;

  /// Events wait for take().
  bool waits() const;
  /// Appends what has come since: GossipReceived, FrameReceived, PeerAnswered, PeerDisconnected, PeerDialled,
  /// OtherVersion, StrangerRefused, KeyRefused. Their number is bounded: links are not read from while too many events wait.
  void take(std::vector<Event>& events);

  /// None of these blocks. A frame that finds the peer's queue full (in messages or bytes) ends the link, and
  /// PeerDisconnected comes with the next take().
  void send(const SendFrame& effect);
  void send(const SendGossip& effect);
  void send(const SendHello& effect);
  void send(const Redial& effect);
  void send(const ProbePeer& effect);
  /// New peers must be among the nodes of the last apply().
  void send(const SetPeers& effect);

  /// Takes other keys, and other addresses of peers. Connections that have proved a key which is not listed any more end within 1 s. Whether
  /// links are encrypted does not change. A peer that is not among `nodes` keeps its settings until SetPeers ends its link. `key`: null if it
  /// stays.
  void apply(const std::vector<NodeSettings>& nodes, const access::NodeKey* key);

  /// Runs the io_context until all queued frames are written, for at most 250 ms. Sends nothing afterwards.
  void finish();

  MeshStats stats() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace inkmesh::mesh
