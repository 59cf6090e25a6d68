#include "mesh/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

#include "mesh/limits.h"

namespace inkmesh::mesh {
namespace {

constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kHeadBytes = kLengthBytes + 1;
constexpr int kDrainReadsMax = 64;
constexpr int kSilentIntervalsMax = kLinkTimeout / kHelloInterval;
/// The frame of a typical turn fits into one read. A buffer above kBufferBytesKept is freed after its message.
constexpr std::size_t kBufferBytes = std::size_t{16} << 10;
constexpr std::size_t kBufferBytesKept = std::size_t{64} << 10;

std::size_t length_at(const char* bytes) {
  std::size_t length = 0;
  for (std::size_t i = kLengthBytes; i > 0; --i)
    length = length << 8U | static_cast<unsigned char>(bytes[i - 1]);
  return length;
}

std::array<char, kHeadBytes> head_of(Connection::Kind kind, std::size_t body_bytes) {
  std::array<char, kHeadBytes> head{};
  std::size_t length = body_bytes + 1;
  for (std::size_t i = 0; i < kLengthBytes; ++i, length >>= 8U)
    head[i] = static_cast<char>(length & 0xFFU);
  head[kLengthBytes] = static_cast<char>(kind);
  return head;
}

}  // namespace

Connection::Connection(std::shared_ptr<LinkStream> stream, Intake& intake, Owner& owner)
    : stream_(std::move(stream)), intake_(intake), owner_(&owner), message_bytes_max_(kHelloBytesMax) {
  // The connection also works without these options, so errors are ignored.
  asio::error_code ignored;
  net::TcpSocket& socket = stream_->socket();
  socket.set_option(asio::ip::tcp::no_delay(true), ignored);
  const auto timeout_ms = static_cast<unsigned>(kTcpMaxRetransmit.count());
  static_cast<void>(setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms));
}

void Connection::start() {
  reserve(kHelloBytesMax);
  stream_->await_input(shared_from_this());
}

void Connection::accept_frames() {
  message_bytes_max_ = kMaxMessageBytes;
}

// ---- reading --------------------------------------------------------------------------------------------------------

void Connection::on_readable(const asio::error_code& error) {
  if (owner_ == nullptr) return;
  const auto bytes = error ? std::nullopt : stream_->read(buffer_.get() + end_, capacity_ - end_);
  if (!bytes) return fail();
  if (*bytes == 0) return stream_->await_input(shared_from_this());
  heard_ = true;
  end_ += *bytes;
  take_messages();
}

/// Makes room for the next message of `bytes` bytes.
void Connection::reserve(std::size_t bytes) {
  const std::size_t held = end_ - begin_;
  std::size_t wanted = std::max(bytes, kBufferBytes);
  // If a read has filled the buffer, the socket probably has more bytes.
  if (capacity_ > 0 && end_ == capacity_) wanted = std::max(wanted, kBufferBytesKept);
  const bool keeps = capacity_ >= wanted && capacity_ <= std::max(wanted, kBufferBytesKept);
  if (!keeps) {
    std::unique_ptr<char[]> next(new char[wanted]);  // not filled with zeros
    if (held > 0) std::memcpy(next.get(), buffer_.get() + begin_, held);
    buffer_ = std::move(next);
    capacity_ = wanted;
  } else if (begin_ > 0) {
    std::memmove(buffer_.get(), buffer_.get() + begin_, held);
  }
  begin_ = 0;
  end_ = held;
}

void Connection::take_messages() {
  std::size_t next_bytes = kLengthBytes;
  while (end_ - begin_ >= kLengthBytes) {
    const std::size_t length = length_at(buffer_.get() + begin_);
    if (length == 0 || length > message_bytes_max_) return fail();
    next_bytes = kLengthBytes + length;
    if (end_ - begin_ < next_bytes) break;
    if (intake_.full()) {
      paused_ = true;
      return intake_.pause(shared_from_this());
    }
    const std::string_view message(buffer_.get() + begin_ + kLengthBytes, length);
    begin_ += next_bytes;
    next_bytes = kLengthBytes;
    owner_->received(static_cast<Kind>(message.front()), message.substr(1));
    if (owner_ == nullptr) return;
  }
  reserve(next_bytes);
  stream_->await_input(shared_from_this());
}

void Connection::resume() {
  paused_ = false;
  if (owner_ != nullptr) take_messages();
}

// ---- writing --------------------------------------------------------------------------------------------------------

void Connection::Batch::add(Kind kind, std::string_view body) {
  const auto head = head_of(kind, body.size());
  bytes.append(head.data(), head.size()).append(body);
  ++messages;
}

void Connection::Batch::clear() {
  bytes.clear();
  if (bytes.capacity() > kBufferBytesKept) bytes.shrink_to_fit();
  messages = 0;
}

void Connection::send(Kind kind, std::string_view body) {
  if (owner_ == nullptr || write_failed_) return;
  if (sending_.messages > 0) return queue_.add(kind, body);
  sending_.add(kind, body);
  write();
}

void Connection::write() {
  const auto sent = stream_->write(std::string_view(sending_.bytes).substr(sent_bytes_));
  if (!sent) return end_writing();
  sent_bytes_ += *sent;
  if (sent_bytes_ == sending_.bytes.size()) {
    sending_.clear();
    sent_bytes_ = 0;
    if (queue_.messages == 0) return;
    std::swap(sending_, queue_);
  }
  await_room();
}

void Connection::await_room() {
  stream_->socket().async_wait(asio::socket_base::wait_write,
                               [self = shared_from_this()](const asio::error_code& error) {
                                 error || self->owner_ == nullptr ? self->end_writing() : self->write();
                               });
}

/// Messages that have arrived are still read. The read after them fails and ends the connection.
void Connection::end_writing() {
  write_failed_ = true;
  sending_.clear();
  queue_.clear();
  sent_bytes_ = 0;
}

// ---- closing --------------------------------------------------------------------------------------------------------

void Connection::check_silence() {
  silent_intervals_ = std::exchange(heard_, false) || paused_ ? 0 : silent_intervals_ + 1;
  if (silent_intervals_ >= kSilentIntervalsMax) fail();
}

void Connection::fail() {
  Owner* const owner = owner_;
  const auto self = shared_from_this();
  close();
  owner->lost();
}

void Connection::close() {
  if (std::exchange(owner_, nullptr) == nullptr) return;
  // If a socket is closed with unread bytes, the kernel may discard bytes that were sent but have not arrived.
  net::TcpSocket& socket = stream_->socket();
  std::array<char, 4096> unread;
  for (int n = 0; n < kDrainReadsMax && recv(socket.native_handle(), unread.data(), unread.size(), MSG_DONTWAIT) > 0;) {
    ++n;
  }
  asio::error_code ignored;
  socket.shutdown(asio::socket_base::shutdown_send, ignored);
  socket.close(ignored);
}

std::uint64_t Connection::rtt_us() {
  tcp_info info{};
  socklen_t size = sizeof info;
  const bool known =
      owner_ != nullptr && getsockopt(stream_->socket().native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size) == 0;
  return known ? info.tcpi_rtt : 0;
}

}  // namespace inkmesh::mesh
