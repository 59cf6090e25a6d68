// Dials a node's address and introduces this process there, again and again until it is answered.
//
//   waiting --> looking up --> connecting --> TLS handshake --> greeting --Hello answered--> up
//      ^------------------- failed, lost, silent, queue full ---------------'
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/link_failure.h"
#include "inkmesh/config.h"
#include "mesh/addresses.h"
#include "mesh/connection.h"
#include "mesh/intake.h"
#include "mesh/node_keys.h"
#include "mesh/resolver.h"

namespace inkmesh::mesh {

class Dialler final : private Connection::Owner {
 public:
  struct Parts {
    asio::io_context& io;
    Resolver& resolver;
    Intake& intake;
    const Hello& self;
    const NodeKeys& keys;
  };
  /// Gets the first Hello of the process that answers.
  using OnAnswer = std::function<void(const Hello& hello)>;

  enum class Kind {
    link,  ///< each answer and each loss goes into the intake, and `on_answer` is called once for each connection
    probe  ///< asks once which process is at the address
  };

  /// The members of `parts` must outlive it.
  Dialler(const Parts& parts, const NodeId& node, const Address& address, Kind kind, OnAnswer on_answer);
  ~Dialler();
  Dialler(const Dialler&) = delete;
  Dialler& operator=(const Dialler&) = delete;

  /// Never blocks. A frame is dropped while the other end does not accept this process's frames: the core knows. A
  /// frame that finds the queue full ends the connection.
  void send(std::string_view frame);
  /// Every kHelloInterval.
  void beat();
  /// Introduces this process again, if the other end has answered.
  void say_hello();
  /// Ends the pause before the next attempt.
  void hurry();
  /// Ends the connection. A link is then dialled anew.
  void redial();

  /// Addresses at which the node was found.
  const std::vector<TcpEndpoint>& endpoints() const {
    return endpoints_;
  }
  const NodeId& node() const {
    return node_;
  }
  /// Of the process that has answered; empty: none.
  const Epoch& epoch() const {
    return epoch_;
  }
  LinkFailure failure() const {
    return failure_;
  }
  bool has_queued() const {
    return connection_ && connection_->queued_messages() > 0;
  }
  std::uint64_t rtt_us() const {
    return connection_ ? connection_->rtt_us() : 0;
  }
  std::uint64_t bytes_sent() const {
    return bytes_sent_;
  }
  std::uint64_t send_failed() const {
    return send_failed_;
  }
  /// Messages that made no sense.
  std::uint64_t malformed() const {
    return malformed_;
  }

 private:
  void dial();
  void connect();
  /// Tries the next address.
  void fail(LinkFailure failure);
  void secure();
  void greet();
  void retry();
  void end_connection();
  void report(KeyRefused::By by);

  void received(Connection::Kind kind, std::string_view body) override;
  void lost() override;

  /// A handler that does nothing once the dialler is gone.
  template <typename Handler>
  auto guarded(Handler handler) {
    return [alive = std::weak_ptr<int>(alive_), handler = std::move(handler)](auto&&... arguments) mutable {
      if (!alive.expired()) handler(std::forward<decltype(arguments)>(arguments)...);
    };
  }
  template <typename Handler>
  void after(std::chrono::milliseconds time, Handler handler);

  const Parts parts_;
  const NodeId node_;
  const Address address_;
  const OnAnswer on_answer_;
  const bool is_probe_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();

  std::vector<TcpEndpoint> endpoints_;  ///< as found last
  std::size_t next_endpoint_ = 0;
  std::uint64_t step_ = 0;  ///< counts the state's changes: what a former state has begun comes to nothing
  std::shared_ptr<LinkStream> connecting_;
  std::shared_ptr<Connection> connection_;
  Epoch epoch_;
  bool is_accepted_ = false;
  LinkFailure failure_ = LinkFailure::none;
  asio::steady_timer timer_;  ///< of the present state
  std::chrono::milliseconds pause_;
  std::minstd_rand random_{std::random_device{}()};
  std::uint64_t bytes_sent_ = 0;
  std::uint64_t send_failed_ = 0;
  std::uint64_t malformed_ = 0;
};

}  // namespace inkmesh::mesh
