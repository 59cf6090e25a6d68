#include "server/shard.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include <asio/ip/address_v6.hpp>
#include <asio/post.hpp>
#include <websocketpp/common/network.hpp>

#include "base/random_seed.h"
#include "server/http_session.h"

namespace inkmesh::server {
namespace {

constexpr std::chrono::milliseconds kAcceptRetry{100};  // while file descriptors have run out
constexpr MonotonicMs kApplyMs = 800;                   // until all connections have checked themselves
constexpr MonotonicMs kRevocationsMs = 400;             // at least between two checks of all tokens
constexpr std::chrono::milliseconds kReportDelay{100};  // of credit that is too little to report at once
constexpr std::size_t kManyRecipients = 16;             // lists of so many are looked up once
constexpr std::size_t kCrowdRecipients = 1'000;         // so many are flushed after all others
constexpr std::uint64_t kCrowdFlushUs = 1'000;          // without a pause
constexpr std::size_t kFlushesPerClockRead = 16;
constexpr std::size_t kHandshakesOfShare = 8;   // so many at once are many for one address
constexpr int kSocketUnsentBytes = 128 * 1024;  // more waits in the outbox, where it is counted

/// Connections are found by shard and counter, because their kind is not known when they are accepted.
ConnId number_of(ConnId conn) {
  return conn_as(ConnKind::text, conn);
}

bool is_crowd(const Outgoing& frames) {
  return frames.to->size() >= kCrowdRecipients;
}

bool out_of_descriptors(const asio::error_code& error) {
  const int code = error.value();
  return code == EMFILE || code == ENFILE || code == ENOBUFS || code == ENOMEM;
}

IpAddress ip_of(const asio::ip::address& address) {
  const auto v6 = address.is_v4() ? asio::ip::make_address_v6(asio::ip::v4_mapped, address.to_v4()) : address.to_v6();
  return v6.to_bytes();
}

}  // namespace

Shard::Shard(unsigned index, ServerShared& shared, asio::io_context& io, Acceptors&& acceptors)
    : index_(index),
      shared_(shared),
      pages_({}, {}),
      proxies_({}),
      io_(io),
      events_protocol_(std::make_unique<EventsProtocol>(shared.settings, shared.sink)),
      connections_(random_seed()),
      wheel_(monotonic_ms()),
      tick_timer_(io),
      report_timer_(io),
      grace_timer_(io) {
  // The first call stores the byte order in a static variable without a lock: it must happen before other threads call.
  static_cast<void>(websocketpp::lib::net::_htonll(1));
  apply(shared.settings);
  for (const Route& route : shared.settings.routes) {
    if (const Endpoint* const endpoint = route.endpoint())
      protocols_.push_back(endpoint->protocol(*endpoint, shared.settings, shared.sink));
  }
  for (auto& [door, acceptor] : acceptors) {
    listeners_.push_back(std::make_unique<Listener>(io, door, std::move(acceptor)));
    accept_next(*listeners_.back());
  }
  start_ticks();
}

Shard::~Shard() {
  draining_ = true;
  close_all();
}

void Shard::apply(const ServerPolicy& policy) {
  TrustedProxies proxies(policy.trusted_proxies);  // may throw
  proxies_ = std::move(proxies);
  limits_ = policy.limits;
  handshakes_max_ = std::max<std::size_t>(1, limits_.handshakes / std::max(1U, shared_.settings.shards));
  pages_ = Pages(policy.origins, policy.own_addresses, policy.callers);
  const bool was_local_only = std::exchange(is_local_only_, policy.callers != Callers::any);
  // Open connections may be those of strangers. Local clients reconnect.
  if (is_local_only_ && !was_local_only) close_all();
  proxy_secret_ = policy.proxy_secret;
  tls_ = policy.tls;
  tokens_ = policy.tokens;
  for (const auto& protocol : protocols_)
    protocol->apply(policy);
  events_protocol_->apply(policy);
  // Each connection checks itself anew, spread over some time.
  const MonotonicMs now_ms = monotonic_ms();
  connections_.for_each(
      [now_ms](ConnId conn, const auto& connection) { connection->check_by(now_ms + conn % kApplyMs); });
}

// ---- sending --------------------------------------------------------------------------------------------------------

void Shard::serve(Connection& connection, MonotonicMs now_ms) {
  // Without any other work there is no order to keep.
  if (queue_.empty() && !throttle_.is_on() && shared_.sink.idle()) return connection.handle_received(now_ms);
  queue_.add(connection);
}

bool Shard::serve_next() {
  if (queue_.empty()) return false;
  const std::uint64_t began_us = monotonic_us();
  auto& next = static_cast<Connection&>(queue_.take());
  served_ = next.id();
  if (!throttle_.allows(next.share(), began_us / 1000)) {
    throttled_.insert(&next);
    stats_.throttled.add(1);
    return true;
  }
  const auto keep = next.shared_from_this();
  next.handle_received(began_us / 1000);
  if (!queue_.empty()) charge_served(monotonic_us() - began_us);
  return true;
}

void Shard::charge_served(std::uint64_t us) {
  // Nobody is slowed while no other client waits.
  if (queue_.empty()) return;
  // A longer time was mostly not the client's: another process had the processor.
  if (Connection* connection = find(served_)) queue_.charge(*connection, std::min(us, kChargeUsMax));
}

void Shard::set_backlog(bool has_backlog) {
  throttle_.set_on(has_backlog && !draining_);
  release_throttled(monotonic_ms());
}

void Shard::release_throttled(MonotonicMs now_ms) {
  for (auto next = throttled_.begin(); next != throttled_.end();) {
    const bool is_allowed = throttle_.allows((*next)->share(), now_ms);
    if (is_allowed) queue_.add(**next);
    next = is_allowed ? throttled_.erase(next) : std::next(next);
  }
}

void Shard::send(const std::vector<Outgoing>& frames) {
  for (const Outgoing& one : frames) {
    const bool crowd = is_crowd(one);
    std::optional<SharedBytes> form;  // for those that read compressed frames; null while it is being made
    for (ClientSession* client : find_all(one.to, one.kind)) {
      if (!client->deliver(one, crowd)) continue;
      if (!form) form = compress(one, client->connection().share());
      if (*form != nullptr) client->release(one.frames, *form, crowd);
    }
  }
}

SharedBytes Shard::compress(const Outgoing& one, std::uint64_t share) {
  Outgoing kept = one;
  kept.compressed = nullptr;  // it keeps the function below
  return one.compressed->get(shared_.compression, share, [this, kept](const SharedBytes& form) {
    asio::post(io_, [this, kept, form] { batch([&] { release(kept, form); }); });
  });
}

void Shard::release(const Outgoing& one, const SharedBytes& form) {
  for (ClientSession* client : find_all(one.to, one.kind))
    client->release(one.frames, form, is_crowd(one));
}

void Shard::answer(ConnId conn, HttpResponse&& response) {
  const Connection* const connection = find(conn);
  if (connection != nullptr && connection->session() != nullptr) connection->session()->answer(std::move(response));
}

void Shard::follow(FollowEvents&& request) {
  if (HttpSession* http = find_http(request.conn)) http->follow(std::move(request));
}

void Shard::close(ConnId conn, std::uint16_t code, std::string reason) {
  if (ClientSession* client = find_client(conn)) client->close(code, std::move(reason));
}

void Shard::pause(ConnId conn, bool paused) {
  if (ClientSession* client = find_client(conn)) client->pause(paused);
}

Connection* Shard::find(ConnId conn) {
  const auto* const found = connections_.find(number_of(conn));
  return found == nullptr ? nullptr : found->get();
}

HttpSession* Shard::find_http(ConnId conn) {
  const Connection* const connection = find(conn);
  return connection == nullptr ? nullptr : connection->http();
}

ClientSession* Shard::find_client(ConnId conn) {
  const Connection* const connection = find(conn);
  return connection == nullptr ? nullptr : connection->client();
}

ClientProtocol* Shard::protocol_of(const Route& route) const {
  const auto found = std::find_if(protocols_.begin(), protocols_.end(),
                                  [&route](const auto& protocol) { return &protocol->endpoint() == route.endpoint(); });
  return found == protocols_.end() ? nullptr : found->get();
}

std::string Shard::paths() const {
  std::string paths;
  for (const Route& route : shared_.settings.routes) {
    if (route.endpoint() != nullptr) paths.append(paths.empty() ? "" : " or ").append(route.pattern);
  }
  return paths;
}

/// The result is valid until the next call.
const std::vector<ClientSession*>& Shard::find_all(const std::shared_ptr<const std::vector<ConnId>>& list,
                                                   ConnKind kind) {
  if (list->size() >= kManyRecipients) {
    for (const Found& known : found_) {
      if (known.list == list && known.kind == kind) return known.clients;
    }
  }
  const ConnId begin = conn_as(kind, ConnId{index_} << kConnShardShift);
  const auto first = std::lower_bound(list->begin(), list->end(), begin);
  const auto last = std::lower_bound(first, list->end(), begin + kConnCounterMax);
  const bool many = static_cast<std::size_t>(last - first) >= kManyRecipients;
  Found& made = many ? found_[found_next_++ % found_.size()] : found_once_;
  made.list = many ? list : nullptr;
  made.kind = kind;
  made.clients.clear();
  // In two passes, so that the cache misses of all recipients overlap.
  finding_.clear();
  for (auto at = first; at != last; ++at) {
    if (Connection* const connection = find(*at)) {
      connection->prefetch();
      finding_.push_back(connection);
    }
  }
  for (const Connection* connection : finding_) {
    if (ClientSession* const client = connection->client()) {
      client->prefetch();
      made.clients.push_back(client);
    }
  }
  return made.clients;
}

void Shard::flush_later(ClientSession& client) {
  if (!std::exchange(client.flush_pending, true)) to_flush_.push_back(&client);
  flush_later();
}

void Shard::flush_later() {
  if (std::exchange(flush_due_, true)) return;
  asio::post(io_, [this] { flush(); });
}

void Shard::flush() {
  flush_due_ = true;
  // A flush can close a connection and so queue others. None is destroyed before the next handler.
  while (!to_flush_.empty()) {
    flushing_.swap(to_flush_);
    for (std::size_t i = 0; i < flushing_.size(); ++i) {
      if (i + 1 < flushing_.size()) flushing_[i + 1]->connection().prefetch();
      if (i + 2 < flushing_.size()) flushing_[i + 2]->prefetch();
      flushing_[i]->flush_pending = false;
      flushing_[i]->flush();
    }
    flushing_.clear();
  }
  if (!crowd_due_) flush_crowd();
  tell_credits();
  flush_due_ = false;
}

void Shard::flush_with_crowd(ClientSession& client) {
  if (!std::exchange(client.crowd_pending, true)) crowd_.push_back(client.id());
  flush_later();
}

/// Frames for a large audience cost a write for each member. So they are sent in parts, between which other clients are
/// served. What is pushed to a member meanwhile goes with the same write.
void Shard::flush_crowd() {
  crowd_due_ = false;
  if (crowd_.empty()) return;
  const std::uint64_t until_us = monotonic_us() + kCrowdFlushUs;
  for (std::size_t flushed = 1; !crowd_.empty(); ++flushed) {
    ClientSession* const client = find_client(crowd_.front());
    crowd_.pop_front();
    if (client == nullptr) continue;
    client->crowd_pending = false;
    client->flush();
    if (flushed % kFlushesPerClockRead == 0 && monotonic_us() >= until_us) break;
  }
  if (crowd_.empty()) return;
  crowd_due_ = true;
  asio::post(io_, [this] {
    flush_crowd();
    tell_credits();
  });
}

void Shard::report_later(ClientSession& client) {
  if (std::exchange(client.credit_pending, true)) return;
  to_report_.push_back(client.id());
  if (std::exchange(report_due_, true)) return;
  report_timer_.expires_after(kReportDelay);
  report_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) batch([this] { report_all(); });
  });
}

void Shard::report_all() {
  report_due_ = false;
  credits_.reserve(credits_.size() + to_report_.size());
  for (const ConnId conn : to_report_) {
    ClientSession* const client = find_client(conn);
    if (client == nullptr) continue;
    client->credit_pending = false;
    client->report_credit();
  }
  to_report_.clear();
}

void Shard::tell_later(const SendCredit& credit) {
  credits_.push_back(credit);
  flush_later();
}

void Shard::tell_credits() {
  if (!credits_.empty()) shared_.sink.written(std::exchange(credits_, {}));
}

// ---- accepting ------------------------------------------------------------------------------------------------------

void Shard::accept_next(Listener& listener) {
  if (draining_) return;
  listener.acceptor.async_accept(io_, listener.peer,
                                 [this, &listener](const asio::error_code& error, net::TcpSocket socket) {
                                   if (error != asio::error::operation_aborted)
                                     on_accepted(listener, error, std::move(socket));
                                 });
}

void Shard::on_accepted(Listener& listener, const asio::error_code& error, net::TcpSocket&& socket) {
  if (draining_) return;
  if (out_of_descriptors(error)) {
    listener.retry.expires_after(kAcceptRetry);
    listener.retry.async_wait([this, &listener](const asio::error_code& cancelled) {
      if (!cancelled) accept_next(listener);
    });
    return;
  }
  if (!error) {
    try {
      admit(listener.door, ip_of(listener.peer.address()), std::move(socket));
    } catch (const std::exception&) {
      stats_.refused.add(1);
    }
  }
  accept_next(listener);
}

void Shard::admit(Door door, const IpAddress& address, net::TcpSocket&& socket) {
  // A trusted proxy's connection counts for the client behind it, which its request names.
  const bool proxy = door == Door::clients && proxies_.contains(address);
  const bool full = shared_.sockets.load(std::memory_order_relaxed) >= limits_.connections + limits_.handshakes;
  if (full || (!proxy && !shared_.addresses.enter(address, limits_.connections_per_address))) {
    stats_.refused.add(1);
    return;
  }
  if (stats_.handshakes.value() >= (shared_.is_memory_short() ? handshakes_max_ / 10 + 1 : handshakes_max_)) {
    end_a_handshake(share_of(address));
  }

  asio::error_code error;
  socket.set_option(asio::ip::tcp::no_delay(true), error);
  setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &kSocketUnsentBytes, sizeof kSocketUnsentBytes);

  const ConnId conn = next_id();
  const Connection::Origin origin{address, proxy, door == Door::admin};
  const auto connection = std::make_shared<Connection>(*this, conn, std::move(socket), origin);
  connections_.at(conn) = connection;
  shared_.sockets.fetch_add(1, std::memory_order_relaxed);
  stats_.accepted.add(1);
  connection->start();
}

ConnId Shard::next_id() {
  return (ConnId{index_} << kConnShardShift) | ++last_conn_;
}

ConnId Shard::renumber(ConnId old) {
  const ConnId conn = next_id();
  const std::shared_ptr<Connection> kept = connections_.at(old);  // a copy: the next line may move the entry
  connections_.at(conn) = kept;
  connections_.erase(old);
  return conn;
}

/// Makes room for a newcomer: at the cost of its own address if that has many handshakes, or else of the address that has
/// the most. An honest client needs milliseconds, so the oldest handshake is the least likely to succeed.
void Shard::end_a_handshake(std::uint64_t newcomer_share) {
  if (handshakes_.empty()) return;
  auto from = handshakes_.find(newcomer_share);
  if (from == handshakes_.end() || from->second.size() < kHandshakesOfShare) {
    from = std::max_element(handshakes_.begin(), handshakes_.end(),
                            [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
  }
  Connection* const oldest = find(*from->second.begin());
  if (!oldest->http()->is_idle()) stats_.refused.add(1);
  oldest->cut();
}

void Shard::enter_handshakes(const Connection& connection) {
  handshakes_[connection.peer_share()].insert(connection.id());
  stats_.handshakes.add(1);
}

void Shard::leave_handshakes(const Connection& connection) {
  stats_.handshakes.subtract(1);
  const auto share = handshakes_.find(connection.peer_share());
  if (share == handshakes_.end()) return;
  share->second.erase(connection.id());
  if (share->second.empty()) handshakes_.erase(share);
}

// ---- deadlines and the end ------------------------------------------------------------------------------------------

void Shard::start_ticks() {
  tick_timer_.expires_after(std::chrono::milliseconds(TimerWheel::kTickMs));
  tick_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) batch([this] { on_tick(); });
  });
}

void Shard::on_tick() {
  if (draining_ && connections_.size() == 0) return;
  start_ticks();
  const MonotonicMs now_ms = monotonic_ms();
  wheel_.advance(now_ms, [&](ConnId conn, std::uint64_t tick) {
    if (Connection* connection = find(conn)) connection->check_deadlines(tick, now_ms);
  });
  apply_revocations(now_ms);
  release_throttled(now_ms);
  if (draining_) for_each_client([](ClientSession& client) { client.stop_if_read(); });
}

/// Revocations that follow each other closely share one pass over the connections.
void Shard::apply_revocations(MonotonicMs now_ms) {
  if (tokens_ == nullptr || now_ms < revocations_checked_ms_ + kRevocationsMs) return;
  const std::uint64_t version = tokens_->revocations_version();
  if (std::exchange(revocations_version_, version) == version) return;
  revocations_checked_ms_ = now_ms;
  for_each_client([now_ms](ClientSession& client) { client.check_tokens(now_ms); });
}

std::vector<std::shared_ptr<Connection>> Shard::all_connections() const {
  std::vector<std::shared_ptr<Connection>> all;
  connections_.for_each([&all](ConnId /*conn*/, const auto& connection) { all.push_back(connection); });
  return all;
}

void Shard::for_each_client(const std::function<void(ClientSession&)>& act) {
  for (const auto& connection : all_connections()) {
    if (ClientSession* const client = connection->client()) act(*client);
  }
}

void Shard::drain(std::uint32_t grace_ms, std::uint32_t retry_ms, std::function<void()> finished) {
  draining_ = true;
  finished_ = std::move(finished);
  set_backlog(false);
  asio::error_code ignored;
  for (const auto& listener : listeners_) {
    listener->acceptor.close(ignored);
    listener->retry.cancel();
  }
  batch([&] {
    for (const auto& connection : all_connections()) {
      if (connection->awaits_request()) connection->cut();
    }
    for_each_client([=](ClientSession& client) {
      client.begin_stop(retry_ms);
      if (grace_ms == 0) client.stop();
    });
  });
  await_grace(grace_ms);
  finish_if_drained();
}

/// Connections that are still being read at the end of this time get the same time again for their close frames.
void Shard::await_grace(std::uint32_t grace_ms) {
  grace_timer_.expires_after(std::chrono::milliseconds(grace_ms));
  grace_timer_.async_wait([this, grace_ms](const asio::error_code& cancelled) {
    if (cancelled) return;
    bool some_were_open = false;
    batch([&] { for_each_client([&](ClientSession& client) { some_were_open = client.stop() || some_were_open; }); });
    some_were_open ? await_grace(grace_ms) : close_all();
  });
}

void Shard::close_all() {
  for (const auto& connection : all_connections()) {
    connection->cut();
    connection->close_socket();
  }
}

void Shard::forget(const ClientSession& client) {
  if (client.flush_pending) to_flush_.erase(std::remove(to_flush_.begin(), to_flush_.end(), &client), to_flush_.end());
  found_.fill({});
}

void Shard::remove(Connection& connection) {
  shared_.sockets.fetch_sub(1, std::memory_order_relaxed);
  queue_.leave(connection);
  throttled_.erase(&connection);
  connections_.erase(connection.id());
  finish_if_drained();
}

void Shard::finish_if_drained() {
  if (!draining_ || connections_.size() != 0 || !finished_) return;
  tick_timer_.cancel();
  report_timer_.cancel();
  grace_timer_.cancel();
  // Posted: handlers that are ready run before.
  asio::post(io_, std::exchange(finished_, nullptr));
}

}  // namespace inkmesh::server
