#include "mesh/gossip.h"

#include <algorithm>
#include <array>
#include <asio/posix/stream_descriptor.hpp>
#include <cerrno>
#include <chrono>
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
/// Enough for two node lists of 1,000 nodes, and for as many sockets that ZeroMQ is still closing.
constexpr int kSocketsMax = 4096;
/// Of a CURVE key in ZeroMQ's text form, with its zero at the end.
constexpr std::size_t kKeyTextBytes = 41;
constexpr int kGossipSilentIntervalsMax = kGossipSilence / kHelloInterval;
constexpr int kLostIntervals = kGossipLost / kHelloInterval;
constexpr int kProbeSeconds = kGossipSilence / std::chrono::seconds(1);

int ms(milliseconds time) {
  return static_cast<int>(time.count());
}

/// Before bind and connect. ZeroMQ's own heartbeats stay off, because they would add four messages to each heartbeat of the core. A
/// subscriber notices silence in beat(). A publisher learns of a dead subscriber from TCP, whose probes go only to silent connections.
void set_options(zmq::socket_t& socket, int queued_messages_max) {
  socket.set(zmq::sockopt::tcp_keepalive, 1);
  socket.set(zmq::sockopt::tcp_keepalive_idle, kProbeSeconds);
  socket.set(zmq::sockopt::tcp_keepalive_intvl, kProbeSeconds);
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

/// The number of parts of the socket's next message; 0: none waits.
std::size_t read_message(zmq::socket_t& socket, zmq::message_t& last) {
  std::size_t parts = 0;
  do {
    if (!socket.recv(last, zmq::recv_flags::dontwait)) return parts;
    ++parts;
  } while (last.more());
  return parts;
}

}  // namespace

struct Gossip::Reader {
  Reader(asio::io_context& io, NodeId of, TcpEndpoint at, std::string with_key, zmq::socket_t&& connected)
      : peer(std::move(of)),
        endpoint(std::move(at)),
        key(std::move(with_key)),
        socket(std::move(connected)),
        readable(io, socket.get(zmq::sockopt::fd)) {}
  ~Reader() {
    readable.release();  // ZeroMQ closes its descriptor itself
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  const NodeId peer;
  const TcpEndpoint endpoint;
  const std::string key;
  zmq::socket_t socket;
  asio::posix::stream_descriptor readable;
  std::optional<int> silent_intervals;  ///< since its last message; nothing: it has had none
};

Gossip::Gossip(asio::io_context& io, Resolver& resolver, const NodeSettings& self, bool encrypted)
    : io_(io), resolver_(resolver), context_(1, kSocketsMax), out_(context_, zmq::socket_type::pub) {
  if (encrypted) make_keys();
  set_options(out_, kOutMessagesMax);
  if (encrypted) {
    out_.set(zmq::sockopt::curve_server, true);
    out_.set(zmq::sockopt::curve_secretkey, secret_key_);
  }
  bind(out_, self.gossip.listen);
}

Gossip::~Gossip() = default;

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
  subscriptions_.erase(peer);
}

void Gossip::look_up_again(const NodeId& peer, const std::string& key) {
  Subscription& subscription = subscriptions_.at(peer);
  subscription.key = key;
  subscription.is_due = true;
  subscription.silent_intervals = 0;
  look_up_if_due(peer, subscription);
}

void Gossip::forget(const NodeId& peer) {
  Subscription& subscription = subscriptions_.at(peer);
  subscription.key.clear();
  subscription.is_due = false;
  subscription.reader.reset();
}

void Gossip::expect(const NodeId& peer) {
  Subscription& subscription = subscriptions_.at(peer);
  ++subscription.unheard_intervals;
  if (++subscription.silent_intervals % kGossipSilentIntervalsMax == 0) subscription.is_due = true;
}

void Gossip::heard(const NodeId& peer) {
  const auto subscription = subscriptions_.find(peer);
  if (subscription == subscriptions_.end()) return;
  subscription->second.silent_intervals = 0;
  subscription->second.unheard_intervals = 0;
}

bool Gossip::hears(const NodeId& peer) const {
  return subscriptions_.at(peer).unheard_intervals < kLostIntervals;
}

void Gossip::beat() {
  for (auto& [peer, subscription] : subscriptions_) {
    look_up_if_due(peer, subscription);
    // Also without a link: after a partition, the peer has closed its end, and a subscriber sends nothing that would reveal it.
    Reader* const reader = subscription.reader.get();
    if (reader == nullptr || !reader->silent_intervals || !may_connect(subscription)) continue;
    if (++*reader->silent_intervals >= kGossipSilentIntervalsMax) replace_reader(peer, subscription, reader->endpoint);
  }
}

void Gossip::look_up_if_due(const NodeId& peer, Subscription& subscription) {
  if (!subscription.is_due || subscription.looking_up || !may_connect(subscription)) return;
  if (const auto known = numeric(subscription.address)) return connect(peer, subscription, {*known});
  subscription.looking_up = true;
  resolver_.look_up(subscription.address,
                    [this, peer, address = text_of(subscription.address)](std::vector<TcpEndpoint>&& found) {
                      // The peer may have left, or have another address by now.
                      const auto asked = subscriptions_.find(peer);
                      if (asked == subscriptions_.end() || text_of(asked->second.address) != address) return;
                      if (!std::exchange(asked->second.looking_up, false)) return;
                      if (!found.empty() && may_connect(asked->second)) connect(peer, asked->second, found);
                    });
}

void Gossip::connect(const NodeId& peer, Subscription& subscription, const std::vector<TcpEndpoint>& found) {
  subscription.is_due = false;
  const std::shared_ptr<Reader>& reader = subscription.reader;
  auto next = reader ? std::find(found.begin(), found.end(), reader->endpoint) : found.end();
  if (next != found.end() && subscription.silent_intervals >= kGossipSilentIntervalsMax) {
    // After an error in the protocol ZeroMQ does not connect again: the peer may have run with keys, and now without. Or the
    // peer listens only on another address of its name.
    ++next;
  } else if (next != found.end() && subscription.key == reader->key) {
    return;
  }
  replace_reader(peer, subscription, next == found.end() ? found.front() : *next);
}

void Gossip::replace_reader(const NodeId& peer, Subscription& subscription, const TcpEndpoint& endpoint) {
  try {
    subscription.reader =
        std::make_shared<Reader>(io_, peer, endpoint, subscription.key, socket_to(endpoint, subscription.key));
    ready_.push_back(subscription.reader);
  } catch (const zmq::error_t&) {
    subscription.is_due = true;  // the next beat tries again, and hears() reports a lasting failure
  }
}

/// ZeroMQ gets numbers alone: it would look up a name on the thread that carries the gossip of all peers.
zmq::socket_t Gossip::socket_to(const TcpEndpoint& endpoint, const std::string& key) {
  zmq::socket_t socket(context_, zmq::socket_type::sub);
  set_options(socket, kInMessagesMax);
  socket.set(zmq::sockopt::linger, 0);
  if (!public_key_.empty()) {
    socket.set(zmq::sockopt::curve_publickey, public_key_);
    socket.set(zmq::sockopt::curve_secretkey, secret_key_);
    socket.set(zmq::sockopt::curve_serverkey, key);
  }
  // One subscription, to everything: ZeroMQ ignores those past its high-water mark.
  socket.set(zmq::sockopt::subscribe, "");
  socket.set(zmq::sockopt::ipv6, endpoint.address().is_v6());
  socket.connect(text_of(endpoint));
  return socket;
}

void Gossip::watch(const std::shared_ptr<Reader>& reader) {
  reader->readable.async_wait(asio::posix::stream_descriptor::wait_read,
                              [this, watched = std::weak_ptr<Reader>(reader)](const asio::error_code& error) {
                                if (!error && !watched.expired()) ready_.push_back(watched);
                              });
}

bool Gossip::send(std::string_view message) {
  return out_.send(zmq::buffer(message), zmq::send_flags::dontwait).has_value();
}

std::size_t Gossip::next(NodeId& peer, zmq::message_t& last) {
  for (; !ready_.empty(); ready_.pop_front()) {
    const std::shared_ptr<Reader> reader = ready_.front().lock();
    if (!reader) continue;
    const std::size_t parts = read_message(reader->socket, last);
    if (parts == 0) {
      watch(reader);
      continue;
    }
    peer = reader->peer;
    reader->silent_intervals = 0;
    ready_.pop_front();
    ready_.push_back(reader);
    return parts;
  }
  return 0;
}

}  // namespace inkmesh::mesh
