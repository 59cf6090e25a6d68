#include "floor/server.h"

#include <pthread.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <stdexcept>
#include <thread>
#include <utility>

#include "base/clock.h"
#include "base/turn_pause.h"
#include "common/net.h"
#include "common/websocket.h"

namespace inkmesh::bench {
namespace {

constexpr std::size_t kRead = std::size_t{256} * 1024;
constexpr std::size_t kLargest = std::size_t{128} * 1024;
constexpr int kTurnMs = 100;  // interval of attempts to reconnect to peers
constexpr std::size_t kPeerHeader = 6;

// Between peers and in the log: the length of channel and data (4 bytes), of the channel (1), the sender (1), the channel, the data.
// A record without a channel is a confirmation. Its data is the number of the receiver's strokes that the sender has flushed.
struct Record {
  std::uint8_t sender = 0;
  std::string_view channel;
  std::string_view data;
  std::string_view whole;
};

void encode_record(std::uint8_t sender, std::string_view channel, std::string_view data, std::string& out) {
  const auto size = static_cast<std::uint32_t>(channel.size() + data.size());
  out.resize(kPeerHeader);
  std::memcpy(out.data(), &size, sizeof(size));
  out[4] = static_cast<char>(channel.size());
  out[5] = static_cast<char>(sender);
  out.append(channel).append(data);
}

// Removes the first record from `bytes`, if it is complete.
std::optional<Record> take_record(std::string_view& bytes) {
  if (bytes.size() < kPeerHeader) return std::nullopt;
  std::uint32_t size = 0;
  std::memcpy(&size, bytes.data(), sizeof(size));
  if (bytes.size() < kPeerHeader + size) return std::nullopt;
  const auto whole = bytes.substr(0, kPeerHeader + size);
  bytes.remove_prefix(whole.size());
  const auto name = static_cast<std::uint8_t>(whole[4]);
  return Record{static_cast<std::uint8_t>(whole[5]), whole.substr(kPeerHeader, name), whole.substr(kPeerHeader + name),
                whole};
}

}  // namespace

FloorServer::FloorServer(FloorSettings settings)
    : settings_(std::move(settings)), epoll_(epoll_create1(EPOLL_CLOEXEC)), buffer_(kLargest + 64 + kRead) {
  node_ = number_of(settings_.mesh);
  if (!settings_.log.empty()) {
    log_ = std::make_unique<FloorLog>(settings_.log);
    copies_.resize(settings_.peers.size() + 1);
    epoll_event event{};  // without a Link
    event.events = EPOLLIN | EPOLLET;
    epoll_ctl(epoll_, EPOLL_CTL_ADD, log_->flush_event(), &event);
  }
  add(Kind::client_listener, listen_at(settings_.clients), false);
  if (settings_.mesh.sin_port != 0) add(Kind::mesh_listener, listen_at(settings_.mesh), false);
}

FloorServer::~FloorServer() {
  for (const auto& [link, owner] : links_)
    ::close(link->fd);
  ::close(epoll_);
}

// Nodes are numbered from 0 in the order of their mesh addresses, so all agree on the numbers.
std::uint8_t FloorServer::number_of(const sockaddr_in& mesh) const {
  const auto is_before = [&mesh](const sockaddr_in& other) {
    return std::pair(other.sin_addr.s_addr, other.sin_port) < std::pair(mesh.sin_addr.s_addr, mesh.sin_port);
  };
  return static_cast<std::uint8_t>(std::ranges::count_if(settings_.peers, is_before) +
                                   (is_before(settings_.mesh) ? 1 : 0));
}

FloorServer::Link& FloorServer::add(Kind kind, int fd, bool writes) {
  auto owner = std::make_unique<Link>();
  Link& link = *owner;
  link.kind = kind;
  link.fd = fd;
  link.wants_write = writes;
  epoll_event event{};
  event.events = EPOLLIN | (writes ? std::uint32_t{EPOLLOUT} : 0U);
  event.data.ptr = &link;
  epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event);
  links_.emplace(&link, std::move(owner));
  return link;
}

void FloorServer::accept_all(const Link& listener) {
  const Kind kind = listener.kind == Kind::client_listener ? Kind::upgrading : Kind::peer_in;
  for (int fd = accept_from(listener.fd); fd >= 0; fd = accept_from(listener.fd))
    add(kind, fd, false);
}

void FloorServer::connect_peers() {
  for (const auto& address : settings_.peers) {
    const bool there = std::ranges::any_of(peers_, [&address](const Link* peer) {
      return peer->address.sin_port == address.sin_port && peer->address.sin_addr.s_addr == address.sin_addr.s_addr;
    });
    if (there) continue;
    const int fd = connect_to(Endpoint::of(address));
    if (fd < 0) continue;
    Link& peer = add(Kind::peer_out, fd, true);
    peer.connected = false;
    peer.address = address;
    peer.node = number_of(address);
    peers_.push_back(&peer);
  }
}

void FloorServer::run() {
  if (log_) pthread_setname_np(pthread_self(), "loop");
  std::array<epoll_event, 512> events{};
  while (true) {
    connect_peers();
    if (log_) delay_turn();
    const int count = epoll_wait(epoll_, events.data(), static_cast<int>(events.size()), kTurnMs);
    const std::uint64_t began_us = log_ ? monotonic_us() : 0;
    for (int i = 0; i < count; ++i) {
      const auto& event = events[static_cast<std::size_t>(i)];
      if (event.data.ptr == nullptr) {
        on_flushed();
      } else {
        serve(*static_cast<Link*>(event.data.ptr), event.events);
      }
    }
    if (log_) log_->submit();
    finish_turn();
    if (log_) turn_us_ = monotonic_us() - began_us;
  }
}

void FloorServer::delay_turn() {
  std::this_thread::sleep_for(std::chrono::microseconds(pace_.wait_us(monotonic_us())));
  begin_turn(pace_, monotonic_us(), turn_us_, std::exchange(audience_max_, 0));
}

void FloorServer::serve(Link& link, std::uint32_t events) {
  if (link.kind == Kind::client_listener || link.kind == Kind::mesh_listener) return accept_all(link);
  if (!link.connected) {
    link.connected = socket_error(link.fd) == 0;
    if (!link.connected) return remove(link);
  }
  if ((events & EPOLLOUT) != 0) write(link);
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) read(link);
}

void FloorServer::read(Link& link) {
  const std::size_t kept = link.input.size();
  std::memcpy(buffer_.data(), link.input.data(), kept);
  const auto count = recv(link.fd, buffer_.data() + kept, kRead, 0);
  if (count <= 0) {
    if (count == 0 || (errno != EAGAIN && errno != EINTR)) remove(link);
    return;
  }
  const std::size_t size = kept + static_cast<std::size_t>(count);
  const std::size_t used = parse(link, buffer_.data(), size);
  if (!link.broken) link.input.assign(buffer_.data() + used, size - used);
}

std::size_t FloorServer::parse(Link& link, char* bytes, std::size_t size) {
  if (link.kind == Kind::peer_in) return parse_peer(std::string_view(bytes, size));
  if (link.kind == Kind::peer_out) return size;
  std::size_t used = 0;
  if (link.kind == Kind::upgrading) {
    used = upgrade(link, std::string_view(bytes, size));
    if (link.kind == Kind::upgrading) return used;
  }
  return used + parse_client(link, bytes + used, size - used);
}

std::size_t FloorServer::upgrade(Link& link, std::string_view bytes) {
  constexpr std::string_view kKey = "Sec-WebSocket-Key: ";
  const auto end = bytes.find("\r\n\r\n");
  if (end == std::string_view::npos) {
    if (bytes.size() > kLargest) remove(link);
    return 0;
  }
  const auto key = bytes.substr(0, end + 2).find(kKey);
  if (key == std::string_view::npos) {
    remove(link);
    return bytes.size();
  }
  const auto start = key + kKey.size();
  append(link,
         "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: " +
             accept_key(bytes.substr(start, bytes.find('\r', start) - start)) + "\r\n\r\n");
  link.kind = Kind::client;
  return end + 4;
}

std::size_t FloorServer::parse_client(Link& link, char* bytes, std::size_t size) {
  std::size_t at = 0;
  while (!link.broken) {
    Frame frame;
    std::size_t used = 0;
    const auto parsed = parse_frame(bytes + at, size - at, kLargest, frame, used);
    if (parsed == Parsed::more) return at;
    if (parsed == Parsed::invalid || frame.opcode == Opcode::close) {
      remove(link);
      break;
    }
    at += used;
    if (frame.opcode == Opcode::binary) handle(link, frame.payload);
  }
  return size;
}

void FloorServer::handle(Link& link, std::string_view message) {
  if (message.empty()) return;
  const char kind = message.front();
  message.remove_prefix(1);
  if (kind == 'S') {
    Channel& channel = channels_[std::string(message)];
    channel.subscribers.push_back(&link);
    link.channels.push_back(&channel);
    frame_.clear();
    append_server_frame(Opcode::binary, "s", frame_);
    append(link, frame_);
    return;
  }
  const auto line = message.find('\n');
  if (kind != 'P' || line == 0 || line > UINT8_MAX) return remove(link);
  const auto channel = message.substr(0, line);
  const auto data = message.substr(line + 1);
  encode_record(node_, channel, data, record_);
  if (log_) {
    log_->add(record_, AwaitedBy::subscribers);
    authors_.push_back(&link);
    return;
  }
  deliver(channel, data);
  forward(record_);
}

void FloorServer::deliver(std::string_view channel, std::string_view data) {
  channel_name_.assign(channel);
  const auto found = channels_.find(channel_name_);
  if (found == channels_.end()) return;
  audience_max_ = std::max(audience_max_, found->second.subscribers.size());
  frame_.clear();
  append_server_frame(Opcode::binary, data, frame_);
  for (Link* subscriber : found->second.subscribers)
    append(*subscriber, frame_);
}

void FloorServer::forward(std::string_view record) {
  std::size_t reached = 0;
  for (Link* peer : peers_) {
    if (!peer->connected) continue;
    append(*peer, record);
    ++reached;
  }
  // Confirmations count strokes, so they would be wrong after a missed one.
  if (log_ && reached != settings_.peers.size()) throw std::runtime_error("a peer is down, and --log needs all peers");
}

std::size_t FloorServer::parse_peer(std::string_view bytes) {
  const std::size_t size = bytes.size();
  while (const auto record = take_record(bytes)) {
    if (record->channel.empty()) {
      std::uint64_t strokes = 0;
      record->data.copy(reinterpret_cast<char*>(&strokes), sizeof(strokes));
      acknowledge_until(strokes);
      continue;
    }
    deliver(record->channel, record->data);
    if (log_) log_->add(record->whole, who_awaits_copy(record->sender, record->channel));
  }
  return size - bytes.size();
}

// As in inkmesh, the author waits for the channel's first home that is not the sender.
AwaitedBy FloorServer::who_awaits_copy(std::uint8_t sender, std::string_view channel) const {
  std::size_t home = std::hash<std::string_view>()(channel) % copies_.size();
  if (home == sender) home = (home + 1) % copies_.size();
  return home == node_ ? AwaitedBy::author : AwaitedBy::nobody;
}

void FloorServer::on_flushed() {
  log_->take_flushed(flushed_);
  std::string_view bytes = flushed_;
  while (const auto record = take_record(bytes)) {
    if (record->sender == node_) {
      deliver(record->channel, record->data);
      forward(record->whole);
      if (settings_.peers.empty()) acknowledge_until(acknowledged_ + 1);
    } else {
      Copies& copies = copies_.at(record->sender);
      ++copies.flushed;
      copies.awaited = copies.awaited || who_awaits_copy(record->sender, record->channel) == AwaitedBy::author;
    }
  }
  confirm_copies();
}

void FloorServer::confirm_copies() {
  for (Link* peer : peers_) {
    Copies& copies = copies_[peer->node];
    if (!std::exchange(copies.awaited, false)) continue;
    encode_record(node_, {}, {reinterpret_cast<const char*>(&copies.flushed), sizeof(copies.flushed)}, record_);
    append(*peer, record_);
  }
}

void FloorServer::acknowledge_until(std::uint64_t strokes) {
  frame_.clear();
  append_server_frame(Opcode::binary, "a", frame_);
  for (; acknowledged_ < strokes; ++acknowledged_) {
    if (Link* author = authors_.at(0)) append(*author, frame_);
    authors_.pop_front();
  }
}

void FloorServer::append(Link& link, std::string_view bytes) {
  link.output.append(bytes);
  if (link.dirty || link.wants_write) return;
  link.dirty = true;
  dirty_.push_back(&link);
}

void FloorServer::write(Link& link) {
  std::size_t sent = 0;
  while (sent < link.output.size()) {
    const auto count = send(link.fd, link.output.data() + sent, link.output.size() - sent, MSG_NOSIGNAL);
    if (count < 0) {
      if (errno == EINTR) continue;
      if (errno != EAGAIN) return remove(link);
      break;
    }
    sent += static_cast<std::size_t>(count);
  }
  link.output.erase(0, sent);
  const bool wants_write = !link.output.empty();
  if (wants_write == link.wants_write) return;
  link.wants_write = wants_write;
  epoll_event event{};
  event.events = EPOLLIN | (wants_write ? std::uint32_t{EPOLLOUT} : 0U);
  event.data.ptr = &link;
  epoll_ctl(epoll_, EPOLL_CTL_MOD, link.fd, &event);
}

// Sends all output of a turn for a connection with one write.
void FloorServer::finish_turn() {
  for (Link* link : dirty_) {
    link->dirty = false;
    if (!link->broken) write(*link);
  }
  dirty_.clear();
  for (Link* link : broken_) {
    for (Channel* channel : link->channels)
      std::erase(channel->subscribers, link);
    std::erase(peers_, link);
    std::ranges::replace(authors_, link, nullptr);
    ::close(link->fd);
    links_.erase(link);
  }
  broken_.clear();
}

void FloorServer::remove(Link& link) {
  if (link.broken) return;
  link.broken = true;
  broken_.push_back(&link);
}

}  // namespace inkmesh::bench
