#include "mesh/dialler.h"

#include <algorithm>
#include <utility>

#include "mesh/limits.h"
#include "wire/mesh_codec.h"

namespace inkmesh::mesh {
namespace {

constexpr std::size_t kQueuedFramesMax = 4096;
constexpr std::size_t kQueuedBytesMax = std::size_t{32} << 20;

}  // namespace

Dialler::Dialler(const Parts& parts, const NodeId& node, const Address& address, Kind kind, OnAnswer on_answer)
    : parts_(parts),
      node_(node),
      address_(address),
      on_answer_(std::move(on_answer)),
      is_probe_(kind == Kind::probe),
      timer_(parts.io),
      pause_(kReconnect) {
  dial();
}

Dialler::~Dialler() {
  if (connection_) connection_->close();
}

/// Calls the handler after that time, unless another step has begun by then.
template <typename Handler>
void Dialler::after(std::chrono::milliseconds time, Handler handler) {
  timer_.expires_after(time);
  timer_.async_wait(guarded([this, step = step_, handler](const asio::error_code& cancelled) {
    if (!cancelled && step == step_) handler();
  }));
}

// ---- dialling -------------------------------------------------------------------------------------------------------

void Dialler::dial() {
  next_endpoint_ = 0;
  if (const auto known = numeric(address_)) {
    endpoints_ = {*known};
    return connect();
  }
  ++step_;
  parts_.resolver.look_up(address_, guarded([this, step = step_](std::vector<TcpEndpoint>&& found) {
                            if (!found.empty()) endpoints_ = std::move(found);
                            if (step == step_) connect();
                          }));
  if (!endpoints_.empty()) after(kLookUpWait, [this] { connect(); });
}

void Dialler::connect() {
  ++step_;
  if (endpoints_.empty()) failure_ = LinkFailure::unknown_name;
  if (next_endpoint_ >= endpoints_.size()) return retry();
  connecting_ = std::make_shared<LinkStream>(net::TcpSocket(parts_.io), parts_.keys.context());
  connecting_->socket().async_connect(
      endpoints_[next_endpoint_++], guarded([this, step = step_](const asio::error_code& error) {
        if (step != step_) return;
        if (!error) return secure();
        fail(error == asio::error::connection_refused ? LinkFailure::refused : LinkFailure::no_route);
      }));
  after(kConnectTimeout, [this] { fail(LinkFailure::timeout); });
}

void Dialler::fail(LinkFailure failure) {
  failure_ = failure;
  connect();
}

/// The other end must prove a key of this node.
void Dialler::secure() {
  if (!connecting_->is_encrypted()) return greet();
  ++step_;
  connecting_->start_handshake(LinkStream::Side::client,
                               guarded([this, step = step_](const LinkStream::Handshake& handshake) {
                                 if (step != step_) return;
                                 if (handshake.succeeded && parts_.keys.speaks_for(*connecting_, node_)) return greet();
                                 const bool has_wrong_key = handshake.succeeded || connecting_->has_unknown_key();
                                 if (has_wrong_key) report(KeyRefused::By::self);
                                 asio::error_code ignored;
                                 connecting_->socket().close(ignored);
                                 fail(has_wrong_key ? LinkFailure::wrong_key : LinkFailure::handshake);
                               }));
  after(kHandshakeTimeout, [this] {
    asio::error_code ignored;
    connecting_->socket().close(ignored);
    fail(LinkFailure::handshake);
  });
}

void Dialler::greet() {
  ++step_;
  Connection::Owner& owner = *this;
  connection_ = std::make_shared<Connection>(std::move(connecting_), parts_.intake, owner);
  Hello hello = parts_.self;
  hello.probe = is_probe_;
  connection_->send(Connection::Kind::hello, wire::encode(hello));
  connection_->start();
  after(kHandshakeTimeout, [this] { redial(); });
}

void Dialler::retry() {
  ++step_;
  connecting_.reset();
  if (is_probe_) return;
  // Nodes that lost a peer together do not dial it together.
  const std::chrono::milliseconds more(random_() % static_cast<unsigned>(pause_.count() / 2));
  after(pause_ + more, [this] { dial(); });
  pause_ = std::min(2 * pause_, kReconnectMax);
}

// ---- the connection -------------------------------------------------------------------------------------------------

void Dialler::received(Connection::Kind kind, std::string_view body) {
  const std::uint8_t version = wire::version_of(body);
  const bool is_other_release = version != wire::kMeshVersion || wire::is_outdated(body);
  if (kind == Connection::Kind::hello && is_other_release && wire::sender_of(body) == node_) {
    if (!is_probe_) parts_.intake.add(OtherVersion{node_, version});
    return;
  }
  auto hello = kind == Connection::Kind::hello ? wire::decode_hello(body) : std::nullopt;
  if (!hello || hello->node != node_) {
    ++malformed_;
    return redial();
  }
  const bool first = epoch_.empty();
  if (first) {
    ++step_;
    epoch_ = hello->epoch;
    failure_ = LinkFailure::none;
  }
  if (is_probe_) {
    on_answer_(*hello);
    return redial();
  }
  is_accepted_ = hello->accepts == parts_.self.epoch;
  parts_.intake.add(PeerAnswered{*hello});
  if (first) on_answer_(*hello);
}

void Dialler::report(KeyRefused::By by) {
  if (!is_probe_) parts_.intake.add(KeyRefused{node_, by});
}

void Dialler::lost() {
  if (connection_->stream().refuses_our_key()) {
    report(KeyRefused::By::peer);
    failure_ = LinkFailure::key_refused;
  } else if (epoch_.empty()) {
    failure_ = LinkFailure::handshake;
  }
  end_connection();
  retry();
}

void Dialler::redial() {
  if (!connection_) return;
  connection_->close();
  lost();
}

void Dialler::end_connection() {
  connection_.reset();
  is_accepted_ = false;
  if (!std::exchange(epoch_, {}).empty() && !is_probe_) parts_.intake.add(PeerDisconnected{node_});
}

void Dialler::send(std::string_view frame) {
  if (!is_accepted_) return;
  const bool full = connection_->queued_messages() >= kQueuedFramesMax ||
                    connection_->queued_bytes() + frame.size() > kQueuedBytesMax;
  if (full) {
    ++send_failed_;
    return redial();
  }
  bytes_sent_ += frame.size();
  connection_->send(Connection::Kind::frame, frame);
}

void Dialler::beat() {
  if (epoch_.empty()) return;
  // The operator has taken the key off the list.
  if (!parts_.keys.speaks_for(connection_->stream(), node_)) return redial();
  // The link has stood for a while. One that is lost again and again is not dialled ever faster.
  pause_ = kReconnect;
  say_hello();
  connection_->check_silence();
}

void Dialler::say_hello() {
  if (epoch_.empty()) return;
  connection_->send(Connection::Kind::hello, wire::encode(parts_.self));
}

void Dialler::hurry() {
  if (!connection_ && !connecting_) dial();
}

}  // namespace inkmesh::mesh
