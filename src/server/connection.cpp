#include "server/connection.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <utility>

#include <asio/post.hpp>

#include "base/clock.h"
#include "base/prefetch.h"
#include "server/client_session.h"
#include "server/http_session.h"
#include "server/limits.h"
#include "server/proxy_protocol.h"
#include "server/shard.h"

namespace inkmesh::server {
namespace {

/// While memory is short, an address may have so many connections.
constexpr std::uint32_t kNewcomersOfAddress = 8;

}  // namespace

Connection::Connection(Shard& shard, ConnId id, net::TcpSocket&& socket, const Origin& origin)
    : Transport(std::move(socket)),
      session_(std::make_unique<HttpSession>(*this, shard.shared().memory)),
      shard_(shard),
      id_(id),
      peer_(origin.address),
      counted_(origin.is_proxy ? Counted::nobody : Counted::client),
      is_admin_(origin.is_admin) {}

Connection::~Connection() = default;

void Connection::start() {
  set_address(peer_);
  set_awaits_request(true);
  check_by(monotonic_ms() + kHandshakeMs);
  counted_ == Counted::nobody ? await_proxy_header(kProxyHeaderBytes) : start_stream();
}

void Connection::await_proxy_header(std::size_t bytes) {
  await_bytes(bytes, [this] { guarded([this] { read_proxy_header(); }); });
}

/// A trusted proxy may send the header or leave it out.
void Connection::read_proxy_header() {
  std::array<char, kProxyHeaderBytesMax> header;
  const ssize_t got = recv(socket_fd(), header.data(), header.size(), MSG_PEEK | MSG_DONTWAIT);
  const std::string_view bytes(header.data(), got < 0 ? 0 : static_cast<std::size_t>(got));
  const std::size_t size = proxy_header_bytes(bytes);
  if (size == 0) return start_stream();
  if (size > header.size()) return cut();
  if (size > bytes.size()) return await_proxy_header(size);
  static_cast<void>(recv(socket_fd(), header.data(), size, MSG_DONTWAIT));
  has_proxy_header_ = true;
  const auto client = proxied_client(bytes.substr(0, size));
  if (client && !count_address(*client, Counted::client)) {
    shard_.stats().refused.add(1);
    return cut();
  }
  start_stream();
}

void Connection::start_stream() {
  shard_.tls() != nullptr && !is_admin_ ? encrypt(shard_.tls()) : http()->start();
}

void Connection::run_handshake_step(std::function<void()> step) {
  shard_.shared().handshakes.run(share_, std::move(step));
}

void Connection::on_encrypted() {
  http()->start();
}

void Connection::renumber() {
  id_ = shard_.renumber(id_);
  // The entry in the timer wheel has the old id.
  tick_ = 0;
  check_by(monotonic_ms());
}

// ---- the session ----------------------------------------------------------------------------------------------------

HttpSession* Connection::http() const {
  return client_ == nullptr ? static_cast<HttpSession*>(session_.get()) : nullptr;
}

std::unique_ptr<HttpSession> Connection::switch_to(std::unique_ptr<ClientSession> client) {
  set_awaits_request(false);
  std::unique_ptr<HttpSession> previous(static_cast<HttpSession*>(session_.release()));
  client_ = client.get();
  session_ = std::move(client);
  return previous;
}

void Connection::switch_back(std::unique_ptr<HttpSession> http) {
  client_ = nullptr;
  retire(std::exchange(session_, std::move(http)));
}

void Connection::retire(std::unique_ptr<Session> session) noexcept {
  asio::post(shard_.io(), [this, keep = shared_from_this(), former = std::move(session)] {
    if (const auto* client = dynamic_cast<const ClientSession*>(former.get())) shard_.forget(*client);
  });
}

/// A message needs nearly all members, and they have left the cache since the last one. They are loaded during the system call.
void Connection::on_readable(const asio::error_code& error) {
  prefetch_lines(this, sizeof(Connection));
  if (client_ != nullptr) prefetch_lines(client_, kClientSessionBytes);
  guarded([&] { Transport::on_readable(error); });
}

void Connection::on_received(MonotonicMs now_ms) {
  shard_.serve(*this, now_ms);
}

void Connection::on_input(char* data, std::size_t size) {
  guarded([&] { session_->on_input(data, size); });
}

void Connection::on_input_ended() {
  end();
}

void Connection::on_written() {
  guarded([this] { session_->on_written(); });
}

void Connection::check_by(MonotonicMs due_ms) {
  if (tick_ == 0 || TimerWheel::tick_of(due_ms) < tick_) tick_ = shard_.wheel().add(id_, due_ms);
}

void Connection::check_deadlines(std::uint64_t tick, MonotonicMs now_ms) {
  if (tick != tick_) return;
  tick_ = 0;
  if (session_ == nullptr) return now_ms >= linger_until_ms() ? close_socket() : check_by(linger_until_ms());
  const MonotonicMs complete_ms = input_complete_since_ms();
  if (complete_ms != 0 && now_ms >= complete_ms + kLastInputMs) return cut();
  session_->check_deadlines(now_ms);
}

void Connection::end() {
  end_session(false);
}

void Connection::cut() {
  end_session(true);
}

/// Running out of memory ends the process here: the node would never learn that its client has gone.
void Connection::end_session(bool at_once) noexcept {
  if (session_ == nullptr) return;
  std::unique_ptr<Session> session = std::move(session_);
  client_ = nullptr;
  shut_down(at_once);
  session->on_end();
  release_place();
  set_awaits_request(false);
  retire(std::move(session));
  if (linger_until_ms() != 0) check_by(linger_until_ms());
}

void Connection::on_socket_closed() {
  cut();
  if (counted_ != Counted::nobody) shard_.shared().addresses.leave(address_);
  shard_.remove(*this);
}

// ---- the client's address -------------------------------------------------------------------------------------------

bool Connection::count_forwarded_address(std::string_view forwarded_for) {
  if (counted_ != Counted::nobody) return true;
  const IpAddress client = shard_.proxies().client_of(peer_, forwarded_for);
  return client == peer_ || count_address(client, Counted::forwarded);
}

/// False at the limit.
bool Connection::count_address(const IpAddress& client, Counted as) {
  if (!shard_.shared().addresses.enter(client, shard_.limits().connections_per_address)) return false;
  counted_ = as;
  set_address(client);
  return true;
}

void Connection::set_address(const IpAddress& address) {
  address_ = address;
  share_ = share_of(address);
  shard_.queue().enter(*this, share_, network_of(share_));
}

// ---- the server's limits --------------------------------------------------------------------------------------------

void Connection::set_awaits_request(bool awaits) {
  if (std::exchange(awaits_request_, awaits) == awaits) return;
  awaits ? shard_.enter_handshakes(*this) : shard_.leave_handshakes(*this);
}

bool Connection::take_place() {
  ServerShared& shared = shard_.shared();
  // Of an address with some connections a further one is no newcomer.
  if (shared.is_memory_short() && shared.addresses.count(address_) > kNewcomersOfAddress) return false;
  if (shared.places.fetch_add(1, std::memory_order_relaxed) >= shard_.limits().connections) {
    shared.places.fetch_sub(1, std::memory_order_relaxed);
    return false;
  }
  holds_place_ = true;
  return true;
}

bool Connection::hold_bytes(std::size_t bytes) {
  bytes = bytes / kMessagePartBytes * kMessagePartBytes;
  if (bytes == 0) {
    message_ = nullptr;
    return true;
  }
  if (message_ == nullptr) message_ = std::make_unique<ClientMemory::Hold>(shard_.shared().memory);
  if (message_->resize({share_, ClientMemory::Lane::messages, bytes})) return true;
  message_ = nullptr;
  return false;
}

void Connection::release_place() {
  message_ = nullptr;
  if (std::exchange(holds_place_, false)) shard_.shared().places.fetch_sub(1, std::memory_order_relaxed);
}

void Connection::end_request() {
  release_place();
  if (counted_ != Counted::forwarded) return;
  shard_.shared().addresses.leave(address_);
  counted_ = Counted::nobody;
  set_address(peer_);
}

}  // namespace inkmesh::server
