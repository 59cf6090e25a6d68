#include "core/clients/connections.h"

#include "core/log/channel.h"

namespace inkmesh::core {
namespace {

/// The least that one connection may have unsent, and that its cursors may take, however little memory is free.
constexpr std::size_t kUnsentBytesMin = std::size_t{4} << 10;
constexpr std::size_t kCursorsBytesMin = std::size_t{256} << 10;
/// The connections of an address may take so much, however little memory is free.
constexpr std::size_t kShareBytesMin = 8 * kChannelMemoryBytes;

}  // namespace

void Connections::open(const ConnOpened& event) {
  std::unique_ptr<Connection>& opened = connections_.at(event.conn);
  if (opened == nullptr) opened = std::make_unique<Connection>();
  opened->client = event.client;
  opened->user = event.user;
  opened->share = event.share;
}

Connection* Connections::find(ConnId conn) {
  const auto* const found = connections_.find(conn);
  return found == nullptr ? nullptr : found->get();
}

const Connection* Connections::find(ConnId conn) const {
  const auto* const found = connections_.find(conn);
  return found == nullptr ? nullptr : found->get();
}

std::vector<ConnId> Connections::all() const {
  std::vector<ConnId> all;
  all.reserve(connections_.size());
  connections_.for_each([&all](ConnId conn, const auto& /*connection*/) { all.push_back(conn); });
  std::sort(all.begin(), all.end());
  return all;
}

std::uint64_t Connections::share(ConnId conn) const {
  const Connection* const connection = find(conn);
  return connection == nullptr ? 0 : connection->share;
}

// ---- room -----------------------------------------------------------------------------------------------------------

bool Connections::take_room(ConnId conn, std::size_t bytes) {
  Connection* const to = find(conn);
  if (to == nullptr || !has_room(*to)) return false;
  to->unsent_bytes += bytes;
  return true;
}

bool Connections::take_strokes(ConnId conn, std::size_t bytes) {
  Connection* const to = find(conn);
  if (to == nullptr || to->unsent_bytes + to->reserved_bytes + bytes > unsent_bytes_limit_) return false;
  to->unsent_bytes += bytes;
  return true;
}

Connection* Connections::on_credit(const SendCredit& event) {
  Connection* const to = find(event.conn);
  if (to != nullptr) to->unsent_bytes -= std::min(to->unsent_bytes, event.credit_bytes);
  return to;
}

// ---- the memory of subscriptions --------------------------------------------------------------------------------------

void Connections::set_free_memory(std::uint64_t bytes) {
  free_bytes_ = bytes;
  const std::uint64_t part = bytes / 1000;
  unsent_bytes_limit_ =
      std::clamp<std::uint64_t>(part, std::min(kUnsentBytesMin, unsent_bytes_max_), unsent_bytes_max_);
  cursors_bytes_limit_ = std::clamp<std::uint64_t>(part, kCursorsBytesMin, kCursorsBytesMax);
}

const char* Connections::lacks_memory(const Connection& by, std::size_t cursor_bytes) const {
  // A single cursor is limited by the size of a message. Refusing it would lock its client out of an old drawing.
  if (cursor_bytes > 0 && by.cursor_bytes > 0 && by.cursor_bytes + cursor_bytes > cursors_bytes_limit_) {
    return "the cursors of this connection take too much memory: close channels, or subscribe without a cursor";
  }
  const auto use = shares_.find(by.share);
  const std::uint64_t bytes = cursor_bytes + kChannelMemoryBytes + (use == shares_.end() ? 0 : use->second.bytes);
  if (bytes > std::max<std::uint64_t>(free_bytes_, kShareBytesMin)) {
    return "the node is short of memory, and clients of your address hold much of it";
  }
  return nullptr;
}

void Connections::add_subscription(Connection& by, std::size_t cursor_bytes) {
  by.cursor_bytes += cursor_bytes;
  const std::size_t bytes = cursor_bytes + kChannelMemoryBytes;
  ShareUse& use = shares_[by.share];
  use.bytes += bytes;
  ++use.channels;
  // Until the next set_free_memory().
  free_bytes_ -= std::min<std::uint64_t>(free_bytes_, bytes);
}

void Connections::remove_subscription(const Connection& by) {
  const auto use = shares_.find(by.share);
  use->second.bytes -= kChannelMemoryBytes;
  if (--use->second.channels == 0) shares_.erase(use);
}

void Connections::drop_cursor(Connection& by, std::size_t cursor_bytes) {
  if (cursor_bytes == 0) return;
  by.cursor_bytes -= cursor_bytes;
  shares_.at(by.share).bytes -= cursor_bytes;
}

std::size_t Connections::channels_of_share(ConnId conn) const {
  const auto use = shares_.find(share(conn));
  return use == shares_.end() ? 0 : use->second.channels;
}

}  // namespace inkmesh::core
