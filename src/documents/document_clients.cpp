#include "documents/document_clients.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "wire/frames.h"

namespace inkmesh::node {
namespace {

/// Yjs clients close a connection on which they got no message for 30 s. They look every 3 s.
constexpr MonotonicMs kSilentMs = 15'000;
/// Strokes of one client on their way to the store. The rest waits, and the client is not read while it is more than that.
constexpr std::size_t kOnWayBytes = std::size_t{1} << 20;
/// Clients that silent() looks at in one turn.
constexpr std::size_t kSilentAtOnce = 300;
/// Shorter messages are not counted as held.
constexpr std::size_t kCountedBytesMin = std::size_t{64} << 10;
/// Of one write.
constexpr std::size_t kWriteBytes = std::size_t{128} << 10;

}  // namespace

DocumentClient& DocumentClients::open(ConnId conn, const ClientName& name, const std::string& user, std::uint64_t share,
                                      MonotonicMs now_ms) {
  std::unique_ptr<DocumentClient>& client = clients_[conn];
  if (client != nullptr) return *client;
  client = std::make_unique<DocumentClient>();
  client->conn = conn;
  client->name = name;
  client->user = user;
  client->share = share;
  client->alone = std::make_shared<const std::vector<ConnId>>(1, conn);
  by_name_[name] = client.get();
  waiting_.enter(*client, share);
  client->sent_ms = now_ms;
  plan(*client, now_ms + kSilentMs);
  return *client;
}

DocumentClient* DocumentClients::find(ConnId conn) const {
  const auto found = clients_.find(conn);
  return found == clients_.end() ? nullptr : found->second.get();
}

DocumentClient* DocumentClients::find(const ClientName& name) const {
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

void DocumentClients::remove(ConnId conn) {
  const auto found = clients_.find(conn);
  if (found == clients_.end()) return;
  DocumentClient& client = *found->second;
  if (!client.closing && !client.publishes.empty()) {
    client.closing = client.has_ended = true;
    return;
  }
  looks_.erase({client.look_ms, conn});
  waiting_.leave(client);
  held_.release(client.share, client.held_bytes);
  held_.release(client.share, client.request_bytes);
  by_name_.erase(client.name);
  clients_.erase(found);
}

void DocumentClients::close(DocumentClient& client, std::uint16_t code, const std::string& reason) {
  if (std::exchange(client.closing, true)) return;
  output_.closes.push_back({client.conn, code, reason});
}

// ---- to the client --------------------------------------------------------------------------------------------------

void DocumentClients::add_frames(const Recipients& to, std::string&& frames) {
  server::Outgoing outgoing;
  outgoing.to = to;
  outgoing.credit_bytes = frames.size();
  outgoing.frames = std::make_shared<const std::string>(std::move(frames));
  outgoing.binary = true;
  output_.frames.push_back(std::move(outgoing));
}

void DocumentClients::send(const std::vector<DocumentClient*>& to, std::string_view message, MonotonicMs now_ms) {
  if (to.empty()) return;
  std::string frame;
  websocket::append_server_frame(websocket::Opcode::binary, message, frame);
  std::vector<ConnId> conns;
  conns.reserve(to.size());
  for (DocumentClient* client : to) {
    client->unsent_bytes += frame.size();
    client->sent_ms = now_ms;
    conns.push_back(client->conn);
  }
  std::sort(conns.begin(), conns.end());
  add_frames(to.size() == 1 ? to.front()->alone : std::make_shared<const std::vector<ConnId>>(std::move(conns)),
             std::move(frame));
}

void DocumentClients::send(DocumentClient& to, std::string head, SharedBytes body, std::size_t own_bytes,
                           MonotonicMs now_ms) {
  // Answers wait behind a long message.
  if (to.outlet.own_bytes() > window_bytes_) {
    return close(to, server::kCloseTryAgainLater, "the client does not read its messages");
  }
  hold(to, own_bytes);
  if (to.closing) return;
  to.outlet.push(std::move(head), std::move(body));
  pump(to, now_ms);
}

void DocumentClients::pump(DocumentClient& client, MonotonicMs now_ms) {
  while (!client.outlet.empty() && client.unsent_bytes <= window_bytes_ / 2) {
    std::string frames = client.outlet.take(std::min(kWriteBytes, window_bytes_ / 4));
    client.unsent_bytes += frames.size();
    client.sent_ms = now_ms;
    waiting_.charge(client, frames.size());
    add_frames(client.alone, std::move(frames));
  }
  release_if_done(client);
}

void DocumentClients::hold(DocumentClient& client, std::size_t bytes) {
  if (bytes < kCountedBytesMin || client.closing) return;
  if (held_.hold(client.share, bytes, held_bytes_max_)) {
    client.held_bytes += bytes;
  } else {
    close(client, server::kCloseTryAgainLater, "long messages of your address take too much memory");
  }
}

void DocumentClients::hold_requests(DocumentClient& client, std::size_t bytes) {
  if (bytes < kCountedBytesMin) bytes = 0;
  held_.release(client.share, std::exchange(client.request_bytes, 0));
  if (bytes == 0) return;
  if (held_.hold(client.share, bytes, held_bytes_max_)) {
    client.request_bytes = bytes;
  } else {
    close(client, server::kCloseTryAgainLater, "requests of your address take too much memory");
  }
}

void DocumentClients::release_if_done(DocumentClient& client) {
  if (!client.outlet.empty() || !client.publishes.empty()) return;
  held_.release(client.share, std::exchange(client.held_bytes, 0));
}

void DocumentClients::on_credit(const SendCredit& credit, MonotonicMs now_ms) {
  DocumentClient* const client = find(credit.conn);
  if (client == nullptr || client->closing) return;
  client->unsent_bytes -= std::min(client->unsent_bytes, credit.credit_bytes);
  pump(*client, now_ms);
  queue_if_ready(*client);
}

void DocumentClients::wait(DocumentClient& client) {
  client.lacks = true;
  queue_if_ready(client);
}

void DocumentClients::queue_if_ready(DocumentClient& client) {
  if (client.lacks && has_room(client, window_bytes_ / 2)) waiting_.add(client);
}

DocumentClient* DocumentClients::next() {
  while (!waiting_.empty()) {
    auto& client = static_cast<DocumentClient&>(waiting_.take());
    // It may have got something since.
    if (!has_room(client, window_bytes_ / 2)) continue;
    client.lacks = false;
    return &client;
  }
  return nullptr;
}

void DocumentClients::plan(DocumentClient& client, MonotonicMs at_ms) {
  looks_.erase({client.look_ms, client.conn});
  client.look_ms = at_ms;
  looks_.emplace(at_ms, client.conn);
}

std::vector<DocumentClient*> DocumentClients::silent(MonotonicMs now_ms) {
  std::vector<DocumentClient*> silent;
  for (std::size_t looked = 0; looked < kSilentAtOnce && next_ms() <= now_ms; ++looked) {
    DocumentClient& client = *clients_.at(looks_.begin()->second);
    const bool is_silent = client.sent_ms + kSilentMs <= now_ms;
    if (is_silent && has_room(client, 0)) silent.push_back(&client);
    plan(client, (is_silent ? now_ms : client.sent_ms) + kSilentMs);
  }
  return silent;
}

MonotonicMs DocumentClients::next_ms() const {
  return looks_.empty() ? std::numeric_limits<MonotonicMs>::max() : looks_.begin()->first;
}

// ---- from the client ------------------------------------------------------------------------------------------------

Op DocumentClients::publish(DocumentClient& client, const Channel& channel, std::vector<std::string>&& strokes) {
  std::size_t bytes = 0;
  for (const std::string& data : strokes)
    bytes += data.size();
  hold(client, bytes);
  if (client.closing) return 0;
  for (std::string& data : strokes) {
    Publish publish;
    publish.conn = client.conn;
    publish.id = publish.op = ++client.last_op;
    publish.channel = channel;
    publish.client = client.name;
    publish.user = client.user;
    publish.data = std::move(data);
    client.waiting_bytes += publish.data.size();
    client.publishes.push_back(std::move(publish));
  }
  publish_next(client);
  return client.last_op;
}

void DocumentClients::publish_next(DocumentClient& client) {
  while (!client.publishes.empty() && client.on_way_bytes < kOnWayBytes) {
    const std::size_t bytes = client.publishes.front().data.size();
    client.waiting_bytes -= bytes;
    client.on_way_bytes += bytes;
    client.on_way.emplace(client.publishes.front().op, bytes);
    output_.events.emplace_back(std::move(client.publishes.front()));
    client.publishes.pop_front();
  }
  release_if_done(client);
  const bool paused = client.waiting_bytes > 0;
  if (std::exchange(client.paused, paused) != paused) output_.pauses.push_back({client.conn, paused});
}

void DocumentClients::on_arrived(DocumentClient& client, Op op) {
  const auto arrived = client.on_way.extract(op);
  if (arrived.empty()) return;
  client.on_way_bytes -= arrived.mapped();
  publish_next(client);
  if (client.has_ended && client.publishes.empty()) remove(client.conn);
}

void DocumentClients::on_refused(DocumentClient& client, std::uint16_t code, const std::string& reason) {
  if (client.has_ended) return remove(client.conn);
  close(client, code, reason);
}

}  // namespace inkmesh::node
