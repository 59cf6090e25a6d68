// Gossip on ZeroMQ: a PUB socket, and a SUB socket that is connected to every peer's PUB.
#pragma once

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>
#include <cstddef>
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
  /// The peer's process has this public key. Its host name may have another address by now.
  void look_up_again(const NodeId& peer, const std::string& key);
  /// Reads no more gossip of the peer until look_up_again().
  void forget(const NodeId& peer);
  /// Every kHelloInterval: looks up the names that are due.
  void beat();
  /// Every kHelloInterval while the peer has a link: connects anew if its gossip does not come.
  void expect(const NodeId& peer);
  /// The peer's gossip has come.
  void heard(const NodeId& peer);
  /// False: the peer has a link, and its gossip has not come for kGossipLost.
  bool hears(const NodeId& peer) const;

  /// Messages may be waiting.
  bool waits() const {
    return ready_;
  }
  /// `on_message(parts, last part)` for each message that waits, a bounded number of them.
  template <typename OnMessage>
  void receive(OnMessage&& on_message) {
    if (!ready_) return;
    zmq::message_t last;
    for (std::size_t n = 0; n < kMessagesMax; ++n) {
      const std::size_t parts = next(last);
      if (parts == 0) return watch();
      on_message(parts, std::string_view(static_cast<const char*>(last.data()), last.size()));
    }
  }

 private:
  /// Of one turn: gossip must not keep links waiting.
  static constexpr std::size_t kMessagesMax = 256;

  struct Subscription {
    Address address;
    std::optional<TcpEndpoint> endpoint;  ///< connected; nothing: none yet
    std::string key;                      ///< of the peer's process; empty: not known
    std::string connected_key;
    bool is_due = true;  ///< to be looked up
    bool looking_up = false;
    int silent_intervals = 0;  ///< without gossip, although there is a link
  };

  /// The next message, with its number of parts; 0: none waits.
  std::size_t next(zmq::message_t& last);
  void make_keys();
  void watch();
  /// Without its key a peer's gossip cannot be read.
  bool may_connect(const Subscription& subscription) const {
    return public_key_.empty() || !subscription.key.empty();
  }
  void connect(Subscription& subscription, const std::vector<TcpEndpoint>& found);
  void disconnect(Subscription& subscription);

  Resolver& resolver_;
  zmq::context_t context_;
  std::string public_key_;
  std::string secret_key_;
  zmq::socket_t out_;
  zmq::socket_t in_;
  std::map<NodeId, Subscription, std::less<>> subscriptions_;
  /// ZeroMQ's descriptor becomes readable once for any number of messages: then all are read, and only then it is
  /// watched again.
  bool ready_ = true;
  std::shared_ptr<int> alive_ = std::make_shared<int>();
  asio::posix::stream_descriptor readable_;
};

}  // namespace inkmesh::mesh
