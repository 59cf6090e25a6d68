#include "services/documents/document_clients.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <variant>

#include "base/close_codes.h"
#include "base/websocket_frame.h"
#include "model/coded_reason.h"
#include "services/documents/document_framing.h"

namespace inkmesh::node {
namespace {

/// Yjs clients close a connection on which they got no message for 30 s. They look every 3 s.
constexpr MonotonicMs kSilentMs = 15'000;
/// Clients that silent() looks at in one turn.
constexpr std::size_t kSilentAtOnce = 300;
/// Of one write.
constexpr std::size_t kWriteBytes = std::size_t{128} << 10;
/// The header of a frame, and the numbers in a message.
constexpr std::size_t kHeaderBytes = 24;
/// Short messages that may wait behind a long one, if the window is smaller. Each room adds to that, for the answer to its token.
constexpr std::size_t kWaitingHeadsBytes = std::size_t{64} << 10;

}  // namespace

DocumentClient::DocumentClient(DocumentContext& context, const OfNewcomer& first)
    : conn(first.conn),
      name(first.client),
      share(first.share),
      dialect(first.dialect),
      alone_(std::make_shared<const std::vector<ConnId>>(1, conn)),
      held_bodies_(context.for_messages, share),
      held_for_people_(context.for_people, share),
      sent_ms_(context.now_ms) {}

DocumentClient& DocumentClients::open(const OfNewcomer& request) {
  std::unique_ptr<DocumentClient>& client = clients_[request.conn];
  if (client != nullptr) return *client;
  client = std::make_unique<DocumentClient>(context_, request);
  waiting_.enter(*client, request.share);
  if (request.dialect != Dialect::request) silence_.set(request.conn, context_.now_ms + kSilentMs);
  return *client;
}

DocumentClient* DocumentClients::find(ConnId conn) const {
  const auto found = clients_.find(conn);
  return found == clients_.end() ? nullptr : found->second.get();
}

void DocumentClients::remove(ConnId conn) {
  const auto client = clients_.extract(conn);
  if (client.empty()) return;
  silence_.cancel(conn);
  waiting_.leave(*client.mapped());
}

void DocumentClients::close(DocumentClient& client, const Rejection& rejection) {
  if (std::exchange(client.is_closing_, true)) return;
  if (client.dialect == Dialect::request) {
    context_.output.answers.push_back({client.conn, rejection});
  } else {
    context_.output.closes.push_back(
        {client.conn, rejection.code, coded_reason(rejection.reason, rejection.problem, rejection.size_limit)});
  }
}

void DocumentClients::count(DocumentClient& client, std::size_t bytes_before, std::size_t bytes) {
  client.people_bytes_ += bytes - bytes_before;
  if (!client.held_for_people_.set(client.people_bytes_))
    close(client, {kCloseTryAgainLater, "requests of your address take too much memory"});
}

// ---- sending --------------------------------------------------------------------------------------------------------

bool DocumentClients::has_room(const Addressee& to, std::size_t bytes) const {
  return has_room(to.client, bytes + to.name.size() + kHeaderBytes);
}

void DocumentClients::add_frames(const Recipients& to, std::string&& frames) {
  context_.output.frames.push_back({to, share_bytes(std::move(frames))});
}

void DocumentClients::send(const std::vector<const Addressee*>& to, const DocumentMessage& message) {
  // Only Hocuspocus clients have names, so those with the same name get the same bytes.
  std::map<std::string_view, std::vector<DocumentClient*>> by_name;
  for (const Addressee* const one : to)
    by_name[one->name].push_back(&one->client);
  for (const auto& [name, clients] : by_name) {
    auto framed = encode_for(clients.front()->dialect, name, message);
    auto* const encoded = std::get_if<EncodedMessage>(&framed);
    if (encoded == nullptr) continue;
    if (encoded->body != nullptr) encoded->head += *encoded->body;
    std::string frame;
    websocket::append_server_frame(websocket::Opcode::binary, encoded->head, frame);
    std::vector<ConnId> conns;
    conns.reserve(clients.size());
    for (DocumentClient* const client : clients) {
      client->unsent_bytes_ += frame.size();
      client->sent_ms_ = context_.now_ms;
      conns.push_back(client->conn);
    }
    std::sort(conns.begin(), conns.end());
    add_frames(
        clients.size() == 1 ? clients.front()->alone_ : std::make_shared<const std::vector<ConnId>>(std::move(conns)),
        std::move(frame));
  }
}

void DocumentClients::send(const Addressee& to, const DocumentMessage& message, bool is_shared) {
  DocumentClient& client = to.client;
  if (client.is_closing_) return;
  if (client.dialect == Dialect::request) return context_.output.answers.push_back({client.conn, message});
  auto framed = encode_for(client.dialect, to.name, message);
  if (const auto* const rejection = std::get_if<Rejection>(&framed)) return close(client, *rejection);
  auto* const encoded = std::get_if<EncodedMessage>(&framed);
  if (encoded == nullptr) return;
  if (client.outlet_.own_bytes() > std::max(window_bytes_, kWaitingHeadsBytes) + client.people_bytes_)
    return close(client, {kCloseTryAgainLater, "the client does not read its messages"});
  const std::size_t body_bytes = encoded->body == nullptr ? 0 : encoded->body->size();
  context_.served_bytes += encoded->head.size() + body_bytes;
  if (!is_shared) client.body_bytes_ += body_bytes;
  client.outlet_.push(std::move(encoded->head), std::move(encoded->body));
  pump(client);
}

void DocumentClients::pump(DocumentClient& client) {
  while (!client.outlet_.empty() && client.unsent_bytes_ <= window_bytes_ / 2) {
    std::string frames = client.outlet_.take(std::min(kWriteBytes, window_bytes_ / 4));
    client.unsent_bytes_ += frames.size();
    client.sent_ms_ = context_.now_ms;
    waiting_.charge(client, frames.size());
    add_frames(client.alone_, std::move(frames));
  }
  if (client.outlet_.empty()) client.body_bytes_ = 0;
  if (client.held_bodies_.set_for_messages(client.body_bytes_)) return;
  client.outlet_ = {};
  close(client, {kCloseTryAgainLater, "long messages of your address take too much memory"});
}

void DocumentClients::on_credit(const SendCredit& credit) {
  DocumentClient* const client = find(credit.conn);
  if (client == nullptr || client->is_closing_) return;
  client->unsent_bytes_ -= std::min(client->unsent_bytes_, credit.credit_bytes);
  pump(*client);
  queue_if_ready(*client);
}

// ---- serving --------------------------------------------------------------------------------------------------------

void DocumentClients::wait(Addressee& person) {
  if (std::exchange(person.waits, true)) return;
  person.client.waiting_.push_back(person.id);
  queue_if_ready(person.client);
}

void DocumentClients::queue_if_ready(DocumentClient& client) {
  if (!client.waiting_.empty() && has_room(client, window_bytes_ / 2)) waiting_.add(client);
}

PersonId DocumentClients::next() {
  while (!waiting_.empty()) {
    auto& client = static_cast<DocumentClient&>(waiting_.take());
    // It may have got something since.
    if (!has_room(client, window_bytes_ / 2)) continue;
    const PersonId person = client.waiting_.front();
    client.waiting_.pop_front();
    queue_if_ready(client);
    return person;
  }
  return 0;
}

void DocumentClients::charge(DocumentClient& client, std::size_t bytes) {
  waiting_.charge(client, bytes);
}

std::vector<ConnId> DocumentClients::silent() {
  std::vector<ConnId> silent;
  for (std::size_t looked = 0; looked < kSilentAtOnce; ++looked) {
    const auto conn = silence_.take_due(context_.now_ms);
    if (!conn) break;
    const DocumentClient& client = *clients_.at(*conn);
    const bool is_silent = client.sent_ms_ + kSilentMs <= context_.now_ms;
    if (is_silent && has_room(client, 0)) silent.push_back(*conn);
    silence_.set(*conn, (is_silent ? context_.now_ms : client.sent_ms_) + kSilentMs);
  }
  return silent;
}

}  // namespace inkmesh::node
