// Gossip on ZeroMQ: a PUB socket, and one SUB socket for each peer. ZeroMQ identifies the connections of a socket by their
// address, so two peers at one address could not share a socket: while the node list changes, a new node may have the address of
// one that leaves.
#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>
#include <zmq.hpp>

#include "inkmesh/config.h"
#include "mesh/addresses.h"
#include "mesh/resolver.h"

namespace inkmesh::mesh {

class Gossip {
 public:
  /// Binds `self`'s gossip address. Throws std::runtime_error with
  /// the address and the reason when it cannot bind, zmq::error_t when ZeroMQ has no sockets left. `io` and `resolver`
  /// must outlive it. `encrypted`: with CURVE. Then only processes that know public_key() can subscribe, and they learn
  /// it on links.
  Gossip(asio::io_context& io, Resolver& resolver, const NodeSettings& self, bool encrypted);
  ~Gossip();
  Gossip(const Gossip&) = delete;
  Gossip& operator=(const Gossip&) = delete;

  /// False when ZeroMQ did not take it. A PUB socket never blocks: it drops messages for slow subscribers, and later
  /// gossip repairs that.
  bool send(std::string_view message);

  /// For subscribers: kGossipKeyBytes; empty: gossip is not encrypted.
  const std::string& public_key() const {
    return public_key_;
  }

  /// Reads the gossip of that peer from the next beat() on, at its advertised address.
  void subscribe(const NodeId& peer, const Address& address);
  void unsubscribe(const NodeId& peer);
  /// The peer's process has this public key. Its host name may have another address by now, so it is looked up at once.
  void look_up_again(const NodeId& peer, const std::string& key);
  /// Reads no more gossip of the peer until look_up_again().
  void forget(const NodeId& peer);
  /// Every kHelloInterval: looks up the names that are due, and replaces connections on which gossip has stopped.
  void beat();
  /// Every kHelloInterval while the peer has a link: connects anew if its gossip does not come.
  void expect(const NodeId& peer);
  /// The peer's gossip has come.
  void heard(const NodeId& peer);
  /// False: the peer has a link, and its gossip has not come for kGossipLost.
  bool hears(const NodeId& peer) const;

  /// Messages may be waiting.
  bool waits() const {
    return !ready_.empty();
  }
  /// `on_message(peer, parts, last part)` for each message that waits, a bounded number of them. `peer`: the node at whose
  /// address the message was read. Another node may have sent it.
  template <typename OnMessage>
  void receive(OnMessage&& on_message) {
    zmq::message_t last;
    NodeId peer;
    for (std::size_t n = 0; n < kMessagesMax; ++n) {
      const std::size_t parts = next(peer, last);
      if (parts == 0) return;
      on_message(peer, parts, std::string_view(static_cast<const char*>(last.data()), last.size()));
    }
  }

 private:
  /// Of one turn: gossip must not keep links waiting.
  static constexpr std::size_t kMessagesMax = 256;

  /// A SUB socket that is connected to one endpoint with one key. It is replaced when either changes, or when it falls silent.
  struct Reader;

  struct Subscription {
    Address address;
    std::string key;                 ///< of the peer's process; empty: not known
    std::shared_ptr<Reader> reader;  ///< the only owner; null: not connected
    bool is_due = true;              ///< to be looked up
    bool looking_up = false;
    int silent_intervals = 0;   ///< without gossip, since the current link came up
    int unheard_intervals = 0;  ///< without gossip although there was a link, over all links
  };

  /// The next message, with its number of parts; 0: none waits. Peers take turns.
  std::size_t next(NodeId& peer, zmq::message_t& last);
  void make_keys();
  void watch(const std::shared_ptr<Reader>& reader);
  /// Without its key a peer's gossip cannot be read.
  bool may_connect(const Subscription& subscription) const {
    return public_key_.empty() || !subscription.key.empty();
  }
  void look_up_if_due(const NodeId& peer, Subscription& subscription);
  void connect(const NodeId& peer, Subscription& subscription, const std::vector<TcpEndpoint>& found);
  void replace_reader(const NodeId& peer, Subscription& subscription, const TcpEndpoint& endpoint);
  /// Throws zmq::error_t when the process has no file descriptors left.
  zmq::socket_t socket_to(const TcpEndpoint& endpoint, const std::string& key);

  asio::io_context& io_;
  Resolver& resolver_;
  zmq::context_t context_;
  std::string public_key_;
  std::string secret_key_;
  zmq::socket_t out_;
  std::map<NodeId, Subscription, std::less<>> subscriptions_;
  /// Readers that may have messages, each at most once. ZeroMQ's descriptor becomes readable once for any number of messages,
  /// so a reader is watched again only after all of them are read.
  std::deque<std::weak_ptr<Reader>> ready_;
};

}  // namespace inkmesh::mesh
