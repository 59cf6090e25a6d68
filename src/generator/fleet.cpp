#include "generator/fleet.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "base/text.h"
#include "generator/clock.h"

namespace inkmesh::bench {
namespace {

using websocket::Opcode;

constexpr std::size_t kRead = std::size_t{256} * 1024;
constexpr std::size_t kDiscard = std::size_t{1} << 30;
/// NATS sends everything that waits for a client in one frame of up to 64 MiB.
constexpr std::size_t kLargestFrame = std::size_t{65} << 20;
/// A local address has about 28,000 ports, and those of earlier runs are not free at once.
constexpr std::uint32_t kConnectionsPerAddress = 8000;
constexpr int kSmallBuffer = 4096;
constexpr std::size_t kLargestUpgrade = std::size_t{16} * 1024;

// The example of RFC 6455.
constexpr std::string_view kKey = "dGhlIHNhbXBsZSBub25jZQ==";
constexpr std::string_view kAccept = "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=";

Loss failed_connect(int error) {
  return {std::string("cannot connect: ") + std::strerror(error), error};
}

/// epoll_wait() counts whole milliseconds, and epoll_pwait2 needs Linux 5.11.
int wait_for_events(int epoll, epoll_event* events, int size, std::uint64_t wait_ns) {
  const timespec wait{static_cast<time_t>(wait_ns / kSecond), static_cast<long>(wait_ns % kSecond)};
  const auto count = static_cast<int>(syscall(SYS_epoll_pwait2, epoll, events, size, &wait, nullptr, 0));
  if (count >= 0 || errno == EINTR) return count;
  pollfd any{epoll, POLLIN, 0};
  return ppoll(&any, 1, &wait, nullptr) > 0 ? epoll_wait(epoll, events, size, 0) : 0;
}

}  // namespace

void Listener::lost(Connection& connection, const Loss& loss) {
  throw ConnectionLost("connection " + std::to_string(connection.index) + " (" + connection.client + "): " + loss.why);
}

Fleet::Fleet(std::vector<Target> targets, const Dialect& dialect, Listener& listener)
    : dialect_(dialect),
      listener_(listener),
      message_opcode_(dialect.binary() ? Opcode::binary : Opcode::text),
      targets_(std::move(targets)),
      epoll_(epoll_create1(EPOLL_CLOEXEC)) {
  if (epoll_ < 0) throw RunFailed(std::string("cannot wait for sockets: ") + std::strerror(errno));
}

Fleet::~Fleet() {
  for (const auto& connection : connections_) {
    if (connection->fd >= 0) reset_socket(connection->fd);
  }
  ::close(epoll_);
}

Connection& Fleet::open(std::uint32_t node, std::string client, bool small) {
  auto connection = std::make_unique<Connection>();
  connection->index = static_cast<std::uint32_t>(connections_.size());
  connection->node = node % static_cast<std::uint32_t>(targets_.size());
  connection->client = std::move(client);
  connection->small = small;
  connections_.push_back(std::move(connection));
  waiting_.push_back(connections_.back().get());
  return *connections_.back();
}

Connection& Fleet::follow(std::uint32_t node, std::string client, std::unique_ptr<MessageStream> stream, bool small) {
  Connection& connection = open(node, std::move(client), small);
  connection.stream = std::move(stream);
  return connection;
}

void Fleet::reopen(Connection& connection, std::uint32_t node) {
  forget(connection);
  connection.node = node % static_cast<std::uint32_t>(targets_.size());
  waiting_.push_back(&connection);
}

void Fleet::close(Connection& connection) {
  forget(connection);
}

void Fleet::start_waiting() {
  while (!waiting_.empty() && opening_ < opening_limit_) {
    Connection& next = *waiting_.front();
    waiting_.pop_front();
    connect(next);
  }
}

void Fleet::connect(Connection& connection) {
  const Target& target = targets_[connection.node];
  connection.fd = connect_to(target.endpoint, connection.small ? kSmallBuffer : 0,
                             target.spreads_sources ? connection.index / kConnectionsPerAddress : 0);
  connection.state = Connection::State::connecting;
  ++opening_;
  if (connection.fd < 0) return drop(connection, failed_connect(errno));
  epoll_event event{};
  event.events = EPOLLIN | EPOLLOUT;
  event.data.ptr = &connection;
  connection.wants_write = true;
  if (epoll_ctl(epoll_, EPOLL_CTL_ADD, connection.fd, &event) != 0) drop(connection, failed_connect(errno));
}

void Fleet::finish_connect(Connection& connection) {
  if (const int error = socket_error(connection.fd); error != 0) return drop(connection, failed_connect(error));
  const Target& target = targets_[connection.node];
  if (!target.tls) return request(connection);
  connection.tls.emplace(target.tls.get(), target.tls_host, connection.fd);
  connection.state = Connection::State::securing;
  secure(connection);
}

void Fleet::secure(Connection& connection) {
  const TlsSession::Handshake progress = connection.tls->shake_hands();
  if (progress == TlsSession::Handshake::done) return request(connection);
  if (progress != TlsSession::Handshake::failed)
    return want_write(connection, progress == TlsSession::Handshake::wants_write);
  const std::string failure = connection.tls->failure();
  drop(connection, {failure.empty() ? kClosedByServer : "no TLS connection: " + failure});
}

void Fleet::request(Connection& connection) {
  connection.state = Connection::State::upgrading;
  const Target& target = targets_[connection.node];
  const std::string headers = target.headers(connection.index);
  std::string& out = connection.output;
  if (connection.stream) {
    out = connection.stream->request(headers);
    return flush(connection);
  }
  out.append("GET ").append(target.path).append(dialect_.path()).append(" HTTP/1.1\r\n").append(headers);
  out.append("Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ");
  out.append(kKey).append("\r\n");
  if (const auto protocol = dialect_.subprotocol(); !protocol.empty()) {
    out.append("Sec-WebSocket-Protocol: ").append(protocol).append("\r\n");
  }
  out.append("\r\n");
  flush(connection);
}

void Fleet::drop(Connection& connection, const Loss& loss) {
  forget(connection);
  listener_.lost(connection, loss);
}

void Fleet::forget(Connection& connection) {
  if (connection.state != Connection::State::closed && connection.state != Connection::State::ready) --opening_;
  if (connection.fd >= 0) ::close(connection.fd);
  connection.fd = -1;
  connection.state = Connection::State::closed;
  connection.silent = false;
  connection.input.clear();
  connection.output.clear();
  connection.fragments.clear();
  connection.tls.reset();
}

void Fleet::watch(Connection& connection) {
  epoll_event event{};
  event.events =
      (connection.silent ? 0U : std::uint32_t{EPOLLIN}) | (connection.wants_write ? std::uint32_t{EPOLLOUT} : 0U);
  event.data.ptr = &connection;
  epoll_ctl(epoll_, EPOLL_CTL_MOD, connection.fd, &event);
}

void Fleet::stop_reading(Connection& connection) {
  connection.silent = true;
  watch(connection);
}

void Fleet::start_reading(Connection& connection) {
  connection.silent = false;
  watch(connection);
}

void Fleet::discard(Connection& connection) {
  std::string().swap(connection.input);
  const auto count = recv(connection.fd, nullptr, kDiscard, MSG_TRUNC);
  if (count == 0) drop(connection, {kClosedByServer});
}

void Fleet::send(Connection& connection, std::string_view message) {
  append_client_frame(message_opcode_, message, connection.output);
}

void Fleet::subscribe(Connection& connection, std::string_view channel) {
  message_.clear();
  dialect_.subscribe(++connection.last_id, channel, message_);
  send(connection, message_);
  flush(connection);
}

void Fleet::resume(Connection& connection, std::string_view channel, std::string_view cursor) {
  message_.clear();
  if (!dialect_.resume(++connection.last_id, channel, cursor, message_)) {
    throw RunFailed("this kind of server has no cursors");
  }
  send(connection, message_);
  flush(connection);
}

void Fleet::publish(Connection& connection, std::uint64_t op, std::string_view channel, std::string_view data) {
  message_.clear();
  dialect_.publish(op, connection.client, channel, data, message_);
  send(connection, message_);
}

void Fleet::flush(Connection& connection) {
  std::size_t sent = 0;
  while (sent < connection.output.size()) {
    const std::string_view rest = std::string_view(connection.output).substr(sent);
    const auto count =
        connection.tls ? connection.tls->write(rest) : ::send(connection.fd, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (count < 0) {
      if (errno == EINTR) continue;
      // A closed connection is detected when it is read.
      if (errno != EAGAIN) sent = connection.output.size();
      break;
    }
    sent += static_cast<std::size_t>(count);
  }
  connection.output.erase(0, sent);
  want_write(connection, !connection.output.empty());
}

void Fleet::want_write(Connection& connection, bool wants_write) {
  if (wants_write == connection.wants_write) return;
  connection.wants_write = wants_write;
  watch(connection);
}

void Fleet::turn(std::uint64_t wait_ns) {
  start_waiting();
  std::array<epoll_event, 512> events;  // not cleared, because most turns have few events
  const int count = wait_for_events(epoll_, events.data(), static_cast<int>(events.size()), wait_ns);
  for (int i = 0; i < count; ++i) {
    const auto& event = events[static_cast<std::size_t>(i)];
    Connection& connection = *static_cast<Connection*>(event.data.ptr);
    // An earlier event of this turn may have closed the connection.
    if (connection.fd < 0) continue;
    if (connection.state == Connection::State::connecting) {
      finish_connect(connection);
    } else if (connection.state == Connection::State::securing) {
      secure(connection);
    } else {
      if ((event.events & EPOLLOUT) != 0) flush(connection);
      for (bool reads = (event.events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0; reads;)
        reads = read_once(connection) && connection.tls && connection.tls->has_buffered();
    }
  }
}

/// True if bytes have arrived, and the connection is still open.
bool Fleet::read_once(Connection& connection) {
  const std::size_t kept = connection.input.size();
  if (buffer_.size() < kept + kRead) buffer_.resize(kept + kRead);
  std::memcpy(buffer_.data(), connection.input.data(), kept);
  char* const room = buffer_.data() + kept;
  const auto count = connection.tls ? connection.tls->read(room, kRead) : recv(connection.fd, room, kRead, 0);
  if (count <= 0) {
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) return false;
    drop(connection, {count == 0 ? kClosedByServer : std::string(kClosedByServer) + ": " + std::strerror(errno)});
    return false;
  }
  const auto now = now_ns();
  bytes_read_ += static_cast<std::uint64_t>(count);
  const std::size_t size = kept + static_cast<std::size_t>(count);
  const int fd = connection.fd;
  const std::size_t used = parse(connection, buffer_.data(), size, now);
  if (connection.fd != fd) return false;
  connection.input.assign(buffer_.data() + used, size - used);
  if (!connection.output.empty() && !connection.wants_write) flush(connection);
  return true;
}

std::size_t Fleet::parse(Connection& connection, char* bytes, std::size_t size, std::uint64_t now) {
  const int fd = connection.fd;
  std::size_t at = 0;
  if (connection.state == Connection::State::upgrading) {
    at = read_upgrade(connection, std::string_view(bytes, size));
    if (connection.state == Connection::State::upgrading || connection.fd != fd) return 0;
  }
  if (connection.stream) {
    const auto take = [&](std::string_view message) { read_message(connection, message, now); };
    if (!connection.stream->read({bytes + at, size - at}, take))
      drop(connection, {"the server ended the event stream"});
    return size;
  }
  while (connection.fd == fd) {
    websocket::Frame frame;
    std::size_t used = 0;
    const auto parsed =
        websocket::parse_frame(bytes + at, size - at, kLargestFrame - connection.fragments.size(), frame, used);
    if (parsed == websocket::Parsed::more) return at;
    if (parsed == websocket::Parsed::invalid) {
      drop(connection, {"received an invalid or too large WebSocket frame"});
      return size;
    }
    at += used;
    read_frame(connection, frame, now);
  }
  return size;
}

void Fleet::read_frame(Connection& connection, const websocket::Frame& frame, std::uint64_t now) {
  if (frame.opcode == Opcode::pong) return;
  if (frame.opcode == Opcode::ping) {
    // Whatever waits to be sent shows the server as well that the client is alive.
    if (!connection.wants_write) append_client_frame(Opcode::pong, frame.payload, connection.output);
  } else if (frame.opcode == Opcode::close) {
    drop(connection, {"the server sent a close frame: " +
                      std::string(frame.payload.substr(std::min<std::size_t>(2, frame.payload.size())))});
  } else if (frame.fin && connection.fragments.empty()) {
    read_message(connection, frame.payload, now);
  } else {
    connection.fragments += frame.payload;
    if (frame.fin) read_message(connection, std::exchange(connection.fragments, {}), now);
  }
}

std::size_t Fleet::read_upgrade(Connection& connection, std::string_view bytes) {
  const auto end = bytes.find("\r\n\r\n");
  if (end == std::string_view::npos) {
    if (bytes.size() > kLargestUpgrade) drop(connection, {"the answer to the handshake is too long"});
    return 0;
  }
  const auto head = bytes.substr(0, end);
  const bool accepted = connection.stream
                            ? connection.stream->is_accepted(head)
                            : starts_with(head, "HTTP/1.1 101") && head.find(kAccept) != std::string_view::npos;
  if (!accepted) {
    drop(connection,
         {"the handshake was refused: " + std::string(head.substr(0, head.find('\r'))), 0, std::string(bytes)});
    return bytes.size();
  }
  if (connection.stream) {
    connection.state = Connection::State::ready;
    --opening_;
  } else {
    greet(connection);
  }
  return end + 4;
}

void Fleet::greet(Connection& connection) {
  connection.state = Connection::State::greeting;
  message_.clear();
  dialect_.hello(connection.client, message_);
  if (!message_.empty()) send(connection, message_);
  flush(connection);
  if (!dialect_.waits_for_welcome()) become_ready(connection);
}

void Fleet::become_ready(Connection& connection) {
  if (connection.state != Connection::State::greeting) return;
  connection.state = Connection::State::ready;
  --opening_;
  listener_.ready(connection);
}

void Fleet::read_message(Connection& connection, std::string_view message, std::uint64_t now) {
  if (connection.state == Connection::State::ready && listener_.message(connection, message, now)) return;
  const auto answer = dialect_.read(message);
  if (!answer.reply.empty()) send(connection, answer.reply);
  switch (answer.kind) {
    case Dialect::Answer::Kind::other:
      break;
    case Dialect::Answer::Kind::ready:
      become_ready(connection);
      break;
    case Dialect::Answer::Kind::subscribed:
      listener_.subscribed(connection, now);
      break;
    case Dialect::Answer::Kind::acked:
      for (std::uint32_t i = 0; i < answer.acks; ++i)
        listener_.acked(connection, now);
      break;
    case Dialect::Answer::Kind::failed:
      throw RequestRefused(connection.client, message);
  }
  std::size_t from = 0;
  Mark mark;
  while (next_mark(message, from, mark))
    listener_.delivered(connection, mark, now);
}

}  // namespace inkmesh::bench
