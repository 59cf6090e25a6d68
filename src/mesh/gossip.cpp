#include "mesh/gossip.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <stdexcept>
#include <string>
#include <utility>

#include "mesh/addresses.h"
#include "mesh/limits.h"

namespace inkmesh::mesh {
namespace {

/// A subscriber that lags by more messages misses some, and asks for their contents later.
constexpr int kOutMessagesMax = 256;
constexpr int kInMessagesMax = 512;
/// Of a CURVE key in ZeroMQ's text form, with its zero at the end.
constexpr std::size_t kKeyTextBytes = 41;
constexpr int kGossipSilentIntervalsMax = kGossipSilence / kHelloInterval;
constexpr int kLostIntervals = kGossipLost / kHelloInterval;

int ms(milliseconds time) {
  return static_cast<int>(time.count());
}

/// Before bind and connect.
void set_options(zmq::socket_t& socket, int queued_messages_max) {
  socket.set(zmq::sockopt::heartbeat_ivl, ms(kHelloInterval));
  socket.set(zmq::sockopt::heartbeat_timeout, ms(kGossipTimeout));
  socket.set(zmq::sockopt::heartbeat_ttl, ms(kGossipTimeout));
  socket.set(zmq::sockopt::tcp_maxrt, ms(kTcpMaxRetransmit));
  socket.set(zmq::sockopt::connect_timeout, ms(kConnectTimeout));
  socket.set(zmq::sockopt::handshake_ivl, ms(kHandshakeTimeout));
  socket.set(zmq::sockopt::reconnect_ivl, ms(kReconnect));
  socket.set(zmq::sockopt::reconnect_ivl_max, ms(kReconnectMax));
  socket.set(zmq::sockopt::maxmsgsize, static_cast<std::int64_t>(kMaxMessageBytes));
  socket.set(zmq::sockopt::linger, ms(kLinger));
  socket.set(zmq::sockopt::sndhwm, queued_messages_max);
  socket.set(zmq::sockopt::rcvhwm, queued_messages_max);
}

/// A name may have addresses that this machine cannot listen on (`localhost` without IPv6): one is enough.
void bind(zmq::socket_t& socket, const Address& address) {
  std::string why;
  std::size_t bound = 0;
  for (const TcpEndpoint& each : look_up(address)) {
    const std::string endpoint = text_of(each);
    try {
      // `[::]` takes IPv4 too; an IPv4 address is bound as one, also where the kernel has no IPv6.
      socket.set(zmq::sockopt::ipv6, each.address().is_v6());
      socket.bind(endpoint);
      ++bound;
    } catch (const zmq::error_t& error) {
      why = "cannot listen on " + endpoint + ": " + error.what();
      if (error.num() != EADDRNOTAVAIL && error.num() != EAFNOSUPPORT) throw std::runtime_error(why);
    }
  }
  if (bound == 0) throw std::runtime_error(why);
}

}  // namespace

Gossip::Gossip(asio::io_context& io, Resolver& resolver, const NodeSettings& self, bool encrypted)
    : resolver_(resolver), out_(context_, zmq::socket_type::pub), in_(context_, zmq::socket_type::sub), readable_(io) {
  if (encrypted) make_keys();
  set_options(out_, kOutMessagesMax);
  if (encrypted) {
    out_.set(zmq::sockopt::curve_server, true);
    out_.set(zmq::sockopt::curve_secretkey, secret_key_);
  }
  bind(out_, self.gossip.listen);

  set_options(in_, kInMessagesMax);
  if (encrypted) {
    in_.set(zmq::sockopt::curve_publickey, public_key_);
    in_.set(zmq::sockopt::curve_secretkey, secret_key_);
  }
  // One subscription, to everything: ZeroMQ ignores those past its high-water mark.
  in_.set(zmq::sockopt::subscribe, "");
  // Last, because it is ZeroMQ's descriptor: only the destructor gives it back.
  readable_.assign(in_.get(zmq::sockopt::fd));
}

Gossip::~Gossip() {
  readable_.release();
}

void Gossip::make_keys() {
  std::array<char, kKeyTextBytes> public_text;
  std::array<char, kKeyTextBytes> secret_text;
  std::array<unsigned char, kGossipKeyBytes> bytes;
  if (zmq_curve_keypair(public_text.data(), secret_text.data()) != 0) throw zmq::error_t();
  const auto decoded = [&bytes](const char* text) {
    zmq_z85_decode(bytes.data(), text);
    return std::string(bytes.begin(), bytes.end());
  };
  public_key_ = decoded(public_text.data());
  secret_key_ = decoded(secret_text.data());
}

void Gossip::subscribe(const NodeId& peer, const Address& address) {
  subscriptions_[peer].address = address;
}

void Gossip::unsubscribe(const NodeId& peer) {
  disconnect(subscriptions_.at(peer));
  subscriptions_.erase(peer);
  // The call may have taken the descriptor's signal.
  ready_ = true;
}

void Gossip::look_up_again(const NodeId& peer, const std::string& key) {
  Subscription& subscription = subscriptions_.at(peer);
  subscription.key = key;
  subscription.is_due = true;
  subscription.silent_intervals = 0;
}

void Gossip::forget(const NodeId& peer) {
  Subscription& subscription = subscriptions_.at(peer);
  subscription.key.clear();
  subscription.is_due = false;
  disconnect(subscription);
}

void Gossip::expect(const NodeId& peer) {
  Subscription& subscription = subscriptions_.at(peer);
  if (++subscription.silent_intervals % kGossipSilentIntervalsMax == 0) subscription.is_due = true;
}

void Gossip::heard(const NodeId& peer) {
  const auto subscription = subscriptions_.find(peer);
  if (subscription != subscriptions_.end()) subscription->second.silent_intervals = 0;
}

bool Gossip::hears(const NodeId& peer) const {
  return subscriptions_.at(peer).silent_intervals < kLostIntervals;
}

void Gossip::beat() {
  for (auto& [node, subscription] : subscriptions_) {
    if (!subscription.is_due || subscription.looking_up || !may_connect(subscription)) continue;
    if (const auto known = numeric(subscription.address)) {
      connect(subscription, {*known});
      continue;
    }
    subscription.looking_up = true;
    resolver_.look_up(subscription.address, [this, peer = node](std::vector<TcpEndpoint>&& found) {
      // The peer may have left, or have another address by now.
      const auto asked = subscriptions_.find(peer);
      if (asked == subscriptions_.end() || !std::exchange(asked->second.looking_up, false)) return;
      if (!found.empty() && may_connect(asked->second)) connect(asked->second, found);
    });
  }
}

/// ZeroMQ gets numbers alone: it would look up a name on the thread that carries the gossip of all peers.
void Gossip::connect(Subscription& subscription, const std::vector<TcpEndpoint>& found) {
  subscription.is_due = false;
  auto next = subscription.endpoint ? std::find(found.begin(), found.end(), *subscription.endpoint) : found.end();
  if (next != found.end() && subscription.silent_intervals >= kGossipSilentIntervalsMax) {
    // After an error in the protocol ZeroMQ does not connect again: the peer may have run with keys, and now without. Or the
    // peer listens only on another address of its name.
    ++next;
  } else if (next != found.end() && subscription.key == subscription.connected_key) {
    return;
  }
  if (next == found.end()) next = found.begin();
  disconnect(subscription);
  if (!public_key_.empty()) in_.set(zmq::sockopt::curve_serverkey, subscription.key);
  subscription.connected_key = subscription.key;
  in_.set(zmq::sockopt::ipv6, next->address().is_v6());
  in_.connect(text_of(*next));
  subscription.endpoint = *next;
  // These calls may have taken the descriptor's signal.
  ready_ = true;
}

/// Before each connect: ZeroMQ ignores a second one to the same address.
void Gossip::disconnect(Subscription& subscription) {
  if (const auto endpoint = std::exchange(subscription.endpoint, std::nullopt)) in_.disconnect(text_of(*endpoint));
}

void Gossip::watch() {
  ready_ = false;
  readable_.async_wait(asio::posix::stream_descriptor::wait_read,
                       [this, alive = std::weak_ptr<int>(alive_)](const asio::error_code& error) {
                         if (!error && !alive.expired()) ready_ = true;
                       });
}

bool Gossip::send(std::string_view message) {
  return out_.send(zmq::buffer(message), zmq::send_flags::dontwait).has_value();
}

std::size_t Gossip::next(zmq::message_t& last) {
  std::size_t parts = 0;
  do {
    if (!in_.recv(last, zmq::recv_flags::dontwait)) return parts;
    ++parts;
  } while (last.more());
  return parts;
}

}  // namespace inkmesh::mesh
