// Accepts the connections of other processes and passes on what they send.
#pragma once

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/effect.h"
#include "inkmesh/mesh_message.h"
#include "mesh/connection.h"
#include "mesh/intake.h"
#include "mesh/node_keys.h"
#include "net/socket.h"

namespace inkmesh::mesh {

class Listener {
 public:
  /// Bytes received from each node that is a peer, or was one.
  using Received = std::map<NodeId, std::uint64_t, std::less<>>;

  /// Throws std::runtime_error with the address and the reason when it cannot listen. Processes that are no node of
  /// `received` may introduce themselves, and nothing else. The references must outlive it.
  Listener(asio::io_context& io, Intake& intake, const Hello& self, const NodeKeys& keys, Received& received,
           const Address& listen);
  ~Listener();
  Listener(const Listener&) = delete;
  Listener& operator=(const Listener&) = delete;

  /// Answers the processes that have introduced themselves as that node.
  void answer(const SendHello& answer);
  /// The node was added to `received`. Its processes have to dial again: they were strangers.
  void end_connections(const NodeId& node);
  /// Every kHelloInterval.
  void beat();

  /// Where the peers are. Handshakes of other addresses are limited.
  void set_known(std::set<asio::ip::address> addresses) {
    known_ = std::move(addresses);
  }

  std::uint64_t malformed() const {
    return malformed_;
  }
  std::uint64_t other_version() const {
    return other_version_;
  }
  /// Connections that did not prove the key of a node.
  std::uint64_t refused() const {
    return refused_;
  }

 private:
  class InboundConnection;
  using Acceptor = asio::ip::tcp::acceptor;

  void accept(Acceptor& acceptor);
  void take(net::TcpSocket&& socket);
  void refuse(const std::string& address, const std::string& why);
  void make_room();
  void remove_ended();
  /// A process says Hello on a new connection: its earlier one is over.
  void replace_earlier(const InboundConnection& by);

  asio::io_context& io_;
  Intake& intake_;
  const Hello& self_;
  const NodeKeys& keys_;
  Received& received_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();
  std::vector<std::unique_ptr<Acceptor>> acceptors_;
  std::vector<Acceptor*> resting_;  ///< no descriptor was left: they accept again with the next beat
  std::vector<std::unique_ptr<InboundConnection>> connections_;  ///< in the order in which they came
  std::set<asio::ip::address> known_;
  std::set<std::string> proved_;  ///< addresses from which a peer has proved its key
  std::uint32_t strangers_ = 0;   ///< whose handshakes have begun since the last beat
  std::uint64_t malformed_ = 0;
  std::uint64_t other_version_ = 0;
  std::uint64_t refused_ = 0;
};

}  // namespace inkmesh::mesh
