#include "mesh/listener.h"

#include <algorithm>
#include <asio/ip/v6_only.hpp>
#include <cerrno>
#include <stdexcept>
#include <utility>

#include "mesh/addresses.h"
#include "mesh/limits.h"
#include "wire/mesh_codec.h"

namespace inkmesh::mesh {
namespace {

constexpr int kBacklog = 128;
/// The connections of a peer: one, those that are ending while it makes the next, and probes.
constexpr std::size_t kConnectionsOfPeer = 4;
constexpr std::size_t kStrangersMax = 32;
/// A handshake takes some tenths of a millisecond of the loop. So many begin in each kHelloInterval for addresses at which
/// no peer is known: strangers cannot delay the node.
constexpr std::uint32_t kStrangersPerBeat = 25;
constexpr std::size_t kProvedMax = 1'000;
constexpr int kHandshakeIntervals = kHandshakeTimeout / kHelloInterval;

/// Null, and the reason in `error`, when it cannot listen there.
std::unique_ptr<asio::ip::tcp::acceptor> listen_on(asio::io_context& io, const TcpEndpoint& endpoint, bool any_family,
                                                   asio::error_code& error) {
  auto acceptor = std::make_unique<asio::ip::tcp::acceptor>(io);
  acceptor->open(endpoint.protocol(), error);
  if (!error) acceptor->set_option(asio::socket_base::reuse_address(true), error);
  // Where a name has addresses of both families each is bound for itself; "::" alone takes both.
  if (!error && endpoint.address().is_v6()) acceptor->set_option(asio::ip::v6_only(!any_family), error);
  if (!error) acceptor->bind(endpoint, error);
  if (!error) acceptor->listen(kBacklog, error);
  return error ? nullptr : std::move(acceptor);
}

}  // namespace

// ---- one connection -------------------------------------------------------------------------------------------------

class Listener::InboundConnection final : public Connection::Owner {
 public:
  InboundConnection(Listener& listener, net::TcpSocket&& socket, std::string address)
      : listener_(listener),
        address_(std::move(address)),
        securing_(std::make_shared<LinkStream>(std::move(socket), listener.keys_.context())) {
    if (!securing_->is_encrypted()) {
      begin();
      return;
    }
    securing_->start_handshake(LinkStream::Side::server,
                               [this, alive = std::weak_ptr<int>(alive_)](const LinkStream::Handshake& handshake) {
                                 if (alive.expired() || securing_ == nullptr) return;
                                 if (handshake.succeeded) return begin();
                                 // A node that stops in the middle of a handshake is no stranger.
                                 if (!handshake.refusal.empty()) listener_.refuse(address_, handshake.refusal);
                                 end();
                               });
  }
  ~InboundConnection() {
    end();
  }
  InboundConnection(const InboundConnection&) = delete;
  InboundConnection& operator=(const InboundConnection&) = delete;

  void received(Connection::Kind kind, std::string_view body) override {
    const bool good = kind == Connection::Kind::hello ? take_hello(body) : take_frame(body);
    if (good) return;
    ++listener_.malformed_;
    end();
  }
  void lost() override {
    connection_.reset();
  }

  void answer(const SendHello& content) {
    if (!connection_) return;
    // A process that does not read gets no more answers.
    if (connection_->queued_messages() > kAnswersMax) return;
    Hello hello = listener_.self_;
    hello.accepts = content.accepts;
    hello.profile.witnessed = content.witnessed;
    if (has_former_key_) hello.gossip_key.clear();
    connection_->send(Connection::Kind::hello, wire::encode(hello));
  }
  void beat() {
    if (!is_introduced() && ++intervals_ > kHandshakeIntervals) return end();
    // The operator has taken the key off the list.
    if (connection_ && is_peer() && !listener_.keys_.speaks_for(connection_->stream(), hello_.node)) return end();
    // The node is listed again, and gets its rights with its next call.
    if (connection_ && has_former_key_ && is_introduced() &&
        !listener_.keys_.has_former_key(connection_->stream(), hello_.node))
      return end();
    if (connection_) connection_->check_silence();
  }
  void end() {
    if (const auto connection = std::exchange(connection_, nullptr)) connection->close();
    if (const auto stream = std::exchange(securing_, nullptr)) {
      asio::error_code ignored;
      stream->socket().close(ignored);
    }
  }

  bool ended() const {
    return !connection_ && !securing_;
  }
  bool is_introduced() const {
    return !hello_.node.empty();
  }
  /// Of a node of the list.
  bool is_peer() const {
    return received_bytes_ != nullptr;
  }
  const Hello& hello() const {
    return hello_;
  }

 private:
  static constexpr std::size_t kAnswersMax = 16;

  /// The handshake is over, or there is none.
  void begin() {
    connection_ = std::make_shared<Connection>(std::exchange(securing_, nullptr), listener_.intake_, *this);
    connection_->start();
  }

  bool take_hello(std::string_view body) {
    const std::uint8_t version = wire::version_of(body);
    const auto sender = wire::sender_of(body);
    if (sender && connection_->stream().is_encrypted() && !listener_.keys_.speaks_for(connection_->stream(), *sender)) {
      if (!listener_.keys_.has_former_key(connection_->stream(), *sender)) {
        listener_.refuse(address_, "it calls itself " + *sender + " and has another node's key");
        return false;
      }
      has_former_key_ = true;
      received_bytes_ = nullptr;
    }
    const bool is_outdated = wire::is_outdated(body);
    if ((version != wire::kMeshVersion || is_outdated) && sender && listener_.received_.count(*sender) != 0) {
      ++listener_.other_version_;
      hello_.node = *sender;
      // An outdated process could read the answer, and would then count on this node.
      if (!is_outdated) answer({});
      listener_.intake_.add(OtherVersion{*sender, version});
      return true;
    }
    auto hello = wire::decode_hello(body);
    if (hello && !has_former_key_ && listener_.proved_.size() < kProvedMax) listener_.proved_.insert(address_);
    if (!hello || (is_introduced() && (hello->node != hello_.node || hello->epoch != hello_.epoch))) return false;
    const bool first = !is_introduced() && !hello->probe;
    if (!is_introduced()) {
      hello_ = *hello;
      const auto listed = listener_.received_.find(hello_.node);
      if (listed != listener_.received_.end() && !has_former_key_) received_bytes_ = &listed->second;
      if (first && is_peer()) {
        listener_.replace_earlier(*this);
        connection_->accept_frames();
      }
    }
    listener_.intake_.add(PeerDialled{std::move(*hello), address_, first, has_former_key_});
    return true;
  }

  bool take_frame(std::string_view body) {
    // A node that is not on the list is told so by the answers to its Hellos.
    if (is_introduced() && !is_peer()) return true;
    auto frame = is_peer() ? wire::decode_frame(body) : std::nullopt;
    if (!frame) return false;
    *received_bytes_ += body.size();
    listener_.intake_.add(FrameReceived{hello_.node, hello_.epoch, std::move(*frame)}, body.size());
    return true;
  }

  Listener& listener_;
  const std::string address_;
  std::shared_ptr<int> alive_ = std::make_shared<int>();
  std::shared_ptr<LinkStream> securing_;    ///< during the handshake
  std::shared_ptr<Connection> connection_;  ///< after it; both null: it has ended
  Hello hello_;                             ///< the first one; no node: none yet
  std::uint64_t* received_bytes_ = nullptr;
  int intervals_ = 0;
  bool has_former_key_ = false;  ///< see SetPeers::former_keys
};

// ---- all connections ------------------------------------------------------------------------------------------------

Listener::Listener(asio::io_context& io, Intake& intake, const Hello& self, const NodeKeys& keys, Received& received,
                   const Address& listen)
    : io_(io), intake_(intake), self_(self), keys_(keys), received_(received) {
  std::string why;
  for (const TcpEndpoint& endpoint : look_up(listen)) {
    asio::error_code error;
    if (auto acceptor = listen_on(io_, endpoint, listen.host == "::", error)) {
      acceptors_.push_back(std::move(acceptor));
      continue;
    }
    why = "cannot listen on " + text_of(endpoint) + ": " + error.message();
    // A name may have addresses that this machine cannot listen on (`localhost` without IPv6): one is enough.
    const bool not_here = error.value() == EADDRNOTAVAIL || error.value() == EAFNOSUPPORT;
    if (!not_here) throw std::runtime_error(why);
  }
  if (acceptors_.empty()) throw std::runtime_error(why);
  for (const auto& acceptor : acceptors_)
    accept(*acceptor);
}

Listener::~Listener() = default;

void Listener::accept(Acceptor& acceptor) {
  acceptor.async_accept(
      io_, [this, alive = std::weak_ptr<int>(alive_), &acceptor](const asio::error_code& error, net::TcpSocket socket) {
        if (alive.expired()) return;
        if (error == asio::error::no_descriptors || error == asio::error::no_memory ||
            error == asio::error::no_buffer_space || error.value() == ENFILE) {
          resting_.push_back(&acceptor);
          return;
        }
        if (!error) take(std::move(socket));
        accept(acceptor);
      });
}

void Listener::take(net::TcpSocket&& socket) {
  asio::error_code gone;
  const TcpEndpoint from = socket.remote_endpoint(gone);
  if (gone) return;
  const bool is_stranger =
      keys_.context() != nullptr && known_.count(from.address()) == 0 && proved_.count(host_of(from)) == 0;
  if (is_stranger && ++strangers_ > kStrangersPerBeat) return;
  make_room();
  connections_.push_back(std::make_unique<InboundConnection>(*this, std::move(socket), host_of(from)));
}

/// The operator is told once in a while: a stranger may try again and again.
void Listener::refuse(const std::string& address, const std::string& why) {
  ++refused_;
  intake_.add(StrangerRefused{address, why});
}

void Listener::make_room() {
  const std::size_t connections_max = kStrangersMax + kConnectionsOfPeer * received_.size();
  if (connections_.size() < connections_max) return;
  remove_ended();
  if (connections_.size() < connections_max) return;
  auto oldest =
      std::find_if(connections_.begin(), connections_.end(), [](const auto& each) { return !each->is_peer(); });
  if (oldest == connections_.end()) oldest = connections_.begin();
  connections_.erase(oldest);
}

void Listener::remove_ended() {
  const auto ended = [](const auto& connection) { return connection->ended(); };
  connections_.erase(std::remove_if(connections_.begin(), connections_.end(), ended), connections_.end());
}

void Listener::replace_earlier(const InboundConnection& by) {
  for (const auto& connection : connections_) {
    const Hello& hello = connection->hello();
    const bool same = hello.node == by.hello().node && hello.epoch == by.hello().epoch && !hello.probe;
    if (same && connection.get() != &by) connection->end();
  }
}

void Listener::answer(const SendHello& answer) {
  for (const auto& connection : connections_) {
    if (connection->hello().node == answer.peer) connection->answer(answer);
  }
}

void Listener::end_connections(const NodeId& node) {
  for (const auto& connection : connections_) {
    if (connection->hello().node == node) connection->end();
  }
}

void Listener::beat() {
  for (const auto& connection : connections_)
    connection->beat();
  remove_ended();
  strangers_ = 0;
  for (Acceptor* const acceptor : std::exchange(resting_, {}))
    accept(*acceptor);
}

}  // namespace inkmesh::mesh
