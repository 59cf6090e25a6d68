#include "node/http/channel_routes.h"

#include <atomic>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "access/client_names.h"
#include "access/encoding.h"
#include "base/random_seed.h"
#include "model/idempotency_keys.h"
#include "node/http/answers.h"
#include "node/http/start_query.h"
#include "server/http.h"
#include "wire/client_codec.h"

namespace inkmesh::node {

using server::BadRequest;
using server::HttpAction;
using server::HttpRequest;
using server::parse_whole_number;
using server::RouteAddress;

namespace {

/// The author of strokes and signals whose request names none. It is new in each process, so its ops can start at 1.
const ClientName& unnamed_client() {
  static const ClientName name = "http-" + epoch_from_bits(random_seed());
  return name;
}

/// Gives a client and an op to a publish that has none. All nodes and releases must derive the same ones from a key.
void choose_op(Publish& publish, std::string_view key) {
  static std::atomic<Op> last_op = 0;
  // The standard's draft puts the key in quotes, and most clients do not.
  if (key.size() >= 2 && key.front() == '"' && key.back() == '"') key = key.substr(1, key.size() - 2);
  if (key.empty()) {
    publish.client = unnamed_client();
    publish.op = ++last_op;
    publish.retry = false;
    return;
  }
  // 60 bits of the hash tell keys apart. Most go into the op, because each client of a channel costs more than each op.
  constexpr std::size_t client_digits = 2;
  constexpr std::size_t op_digits = 13;
  const std::string hash = access::sha256(key);
  publish.client = ClientName(core::kKeyClientStart) + hash.substr(0, client_digits);
  publish.op = 1 + std::stoull(hash.substr(client_digits, op_digits), nullptr, 16);
  publish.retry = true;
}

/// `given`: empty if the node has chosen the name, which is `chosen` and no secret.
access::ClientNames client_names(const HttpRequest& request, const ClientName& given, const ClientName& chosen) {
  if (given.empty()) return {access::full_name(request.access, chosen).value()};
  auto names = access::names_of(request.access, given, request.hashes_names);
  if (!names) throw BadRequest("client must be at most 52 bytes: the node appends 12 that name the user");
  return std::move(*names);
}

}  // namespace

HttpAction read_history(HttpRequest& request, const RouteAddress& address) {
  HistoryRequest asked = read_history_query(request, address.drawing, address.query);
  if (asked.removed && !request.access.may(Right::write, address.drawing))
    return request.denied("read removed strokes, which needs the right write, in", address.drawing);
  return request.allow(std::move(asked));
}

HttpAction read_events(HttpRequest& request, const RouteAddress& address) {
  return request.allow<server::FollowEvents>(read_events_query(request, address.drawing, address.query));
}

HttpAction read_publish(HttpRequest& request, const RouteAddress& address) {
  auto parsed = wire::parse_http_publish(address.drawing, request.body);
  if (const auto* error = std::get_if<SendError>(&parsed)) return response_to(*error);
  auto& publish = std::get<Publish>(parsed);
  const ClientName given = publish.client;
  // A script may start its counter again. Over a WebSocket, the wait for peers would let later publishes overtake this one.
  publish.checks_op = !given.empty() && publish.op <= core::kCountedOpMax;
  if (given.empty()) choose_op(publish, request.idempotency_key);
  const access::ClientNames names = client_names(request, given, publish.client);
  access::set_client(publish, names.name, names.other);
  publish.user = request.access.user_id();
  publish.share = request.share;
  publish.conn = request.conn;
  return request.allow(std::move(publish));
}

HttpAction read_signal(HttpRequest& request, const RouteAddress& address) {
  auto parsed = wire::parse_http_signal(address.drawing, request.body);
  if (const auto* error = std::get_if<SendError>(&parsed)) return response_to(*error);
  auto& sent = std::get<SignalSent>(parsed);
  sent.signal.client = client_names(request, sent.signal.client, unnamed_client()).name;
  sent.signal.user = request.access.user_id();
  sent.share = request.share;
  sent.conn = request.conn;
  return request.allow(std::move(sent));
}

HttpAction read_removal(HttpRequest& request, const RouteAddress& address) {
  const std::string& client = address.parameters.at(1);
  const auto op = parse_whole_number(address.parameters.at(2));
  if (!valid_client(client) || !op || *op == 0)
    throw BadRequest("the address must end with the client and the op of a stroke, as in /strokes/ann/17");
  Publish removal;
  removal.conn = request.conn;
  removal.channel = address.drawing;
  removal.client = client;
  removal.op = *op;
  removal.user = request.access.user_id();
  removal.retry = true;
  removal.removes_op = true;
  return request.allow(std::move(removal));
}

HttpAction read_deletion(HttpRequest& request, const RouteAddress& address) {
  return request.allow(DeleteChannel{request.conn, 0, address.drawing});
}

HttpAction read_freeze(HttpRequest& request, const RouteAddress& address) {
  return request.allow(Freeze{request.conn, address.drawing, true});
}

HttpAction read_unfreeze(HttpRequest& request, const RouteAddress& address) {
  return request.allow(Freeze{request.conn, address.drawing, false});
}

}  // namespace inkmesh::node
