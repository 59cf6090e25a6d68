// The messages of Yjs clients, in binary frames:
//
//     /yjs/team%207?token=...   y-websocket: the address names the room, and may have a token
//     /yjs                      Hocuspocus: each message begins with the name of a room, whose first message has a token
//
// A client of y-websocket knows no errors: its connection ends with a code. A Hocuspocus client comes back after every code, so it
// gets messages, and keeps its connection.
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "base/query.h"
#include "server/client_protocol.h"
#include "server/http.h"
#include "yjs/messages.h"
#include "yjs/room_name.h"

namespace inkmesh::server {
namespace {

constexpr std::size_t kMessageBytesMax = std::size_t{10} << 20;
constexpr std::string_view kFolder = "/yjs/";
/// An edit counts as a publish for each part of this size.
constexpr std::size_t kPublishBytes = std::size_t{64} << 10;
constexpr std::size_t kRoomBytesMax = 1'000;
/// A client whose token has expired is asked for another one, and has so long to send it.
constexpr std::int64_t kRenewalS = 10;
/// For so long, and for so many clients, a shard knows that a message was too large.
constexpr MonotonicMs kTooLargeMs = 60'000;
constexpr std::size_t kTooLargeMax = 1'000;
constexpr const char* kRoomForbidden = "the client may not open this room any more";

/// Nothing: the address has none, or none that can be read.
std::optional<std::string> token_in(std::string_view target) {
  std::string_view query = target.substr(std::min(target.find('?'), target.size()));
  if (!query.empty()) query.remove_prefix(1);
  while (!query.empty()) {
    QueryParameter parameter = take_parameter(query);
    if (parameter.name == "token") return std::move(parameter.value);
  }
  return std::nullopt;
}

Reply close_with(std::uint16_t code, std::string_view reason) {
  constexpr std::size_t reason_bytes_max = 120;  // of a close frame
  Reply reply;
  reply.close_code = code;
  reply.close_reason = reason.substr(0, reason_bytes_max);
  return reply;
}

/// A client with an expired token comes back with a new one.
std::uint16_t close_code_for(std::string_view refused_token) {
  return refused_token == access::kExpired ? kCloseExpired : kCloseUnauthorized;
}

struct Room {
  std::string name;  ///< as the app calls it
  Channel drawing;
  access::Access access;     ///< to this room alone
  std::int64_t asked_s = 0;  ///< when the client was first asked for another token; 0: it was not
};

struct YjsState : ProtocolState {
  std::map<std::string, Room> rooms;  ///< as the client names them. With y-websocket there is one, without a name
  bool has_names = false;             ///< it is a Hocuspocus client
  std::set<std::string> denied;       ///< rooms that it may not open
};

YjsState& state_of(const ClientState& client) {
  return static_cast<YjsState&>(*client.own);
}

class YjsProtocol : public ClientProtocol {
 public:
  using ClientProtocol::ClientProtocol;

  Reply on_open(ClientState& client, const std::string& target, MonotonicMs now_ms) override {
    client.own = std::make_unique<YjsState>();
    const std::string_view path = path_of(target);
    state_of(client).has_names = path.size() < kFolder.size();
    if (state_of(client).has_names) return {};
    std::string room;
    const bool is_valid = append_percent_decoded(room, path.substr(kFolder.size()));
    if (!is_valid || room.empty() || room.size() > kRoomBytesMax) {
      return close_with(kCloseBadRequest, "the address must end with the room's name, of 1 to 1000 bytes");
    }
    const auto refused = enter(client, {}, room, token_in(target), now_ms);
    if (!refused) return {};
    return close_with(refused->code == ErrorCode::unauthorized ? close_code_for(refused->message) : code_of(*refused),
                      refused->message);
  }

  Reply on_message(ClientState& client, std::string_view bytes, MonotonicMs now_ms) override {
    std::string name;
    if (state_of(client).has_names) {
      const auto named = yjs::parse_named(bytes);
      if (const auto* refusal = std::get_if<yjs::Refusal>(&named)) return close_with(kCloseBadRequest, refusal->reason);
      name = std::get<yjs::NamedMessage>(named).name;
      bytes = std::get<yjs::NamedMessage>(named).message;
    }
    const auto message = yjs::parse_message(bytes);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&message)) return close_with(kCloseBadRequest, refusal->reason);
    return std::visit([&](const auto& one) { return handle(client, name, one, now_ms); },
                      std::get<yjs::ClientMessage>(message));
  }

  void on_leaving(ClientState& client, MonotonicMs now_ms) override {
    for (const auto& [name, room] : state_of(client).rooms)
      ask(client, name, CloseDocument{}, now_ms);
  }

  const char* refresh(ClientState& client, MonotonicMs since_ms) override {
    if (client.own != nullptr && state_of(client).has_names && client.opened) return renew_rooms(client);
    if (const char* const reason = ClientProtocol::refresh(client, since_ms)) return reason;
    if (client.own == nullptr) return nullptr;
    for (auto& [name, room] : state_of(client).rooms) {
      room.access = client.access.to_room(room.name, room.drawing);
      if (!room.access.may(Right::read, room.drawing)) return kRoomForbidden;
    }
    return nullptr;
  }
  std::uint16_t refusal_code(const char* reason) const override {
    return close_code_for(reason);
  }

  /// A page sends its whole copy of the document if it reads that from IndexedDB while it is connected. The next connection begins with
  /// the difference. So a client of y-websocket is stopped only by its second message over the limit.
  bool may_shorten(const ClientState& client, MonotonicMs now_ms) override {
    if (client.own == nullptr || state_of(client).has_names || state_of(client).rooms.empty()) return false;
    for (auto next = too_large_.begin(); next != too_large_.end();)
      next = now_ms >= next->second + kTooLargeMs ? too_large_.erase(next) : std::next(next);
    return too_large_.size() < kTooLargeMax && too_large_.try_emplace(place_of(client), now_ms).second;
  }

  std::string goaway(std::uint32_t /*retry_ms*/) const override {
    return {};
  }

 private:
  /// The address and the room of a client of y-websocket.
  using Place = std::pair<std::uint64_t, Channel>;
  static Place place_of(const ClientState& client) {
    return {client.share, state_of(client).rooms.begin()->second.drawing};
  }

  static std::uint16_t code_of(const SendError& error) {
    switch (error.code) {
      case ErrorCode::unauthorized:
        return kCloseUnauthorized;
      case ErrorCode::forbidden:
        return kCloseForbidden;
      case ErrorCode::unavailable:
        return kCloseTryAgainLater;
      default:
        return kCloseBadRequest;
    }
  }

  // ---- rooms --------------------------------------------------------------------------------------------------------

  /// Opens the room's document. Returns why the client may not.
  std::optional<SendError> enter(ClientState& client, const std::string& name, std::string_view room,
                                 const std::optional<std::string>& token, MonotonicMs now_ms) {
    access::Access access;
    if (client.opened) {
      auto of_token = access_with(token);
      if (const auto* reason = std::get_if<std::string>(&of_token)) {
        return SendError{0, std::nullopt, ErrorCode::unauthorized, *reason};
      }
      access = std::move(std::get<access::Access>(of_token));
    } else {
      wire::ClientHello hello;
      hello.token = token;
      if (auto refused = open(client, std::move(hello))) return refused;
      access = client.access;
    }
    YjsState& state = state_of(client);
    const Channel drawing = yjs::drawing_of_room(room);
    const auto [entered, is_new] =
        state.rooms.insert_or_assign(name, Room{std::string(room), drawing, access.to_room(room, drawing)});
    if (!is_new && entered->second.access.may(Right::read, drawing)) return std::nullopt;
    if (!is_new) return SendError{0, std::nullopt, ErrorCode::forbidden, kRoomForbidden};
    auto refused = ask(client, name, OpenDocument{}, now_ms);
    if (refused) state.rooms.erase(name);
    return refused;
  }

  template <typename Request>
  std::optional<SendError> ask(ClientState& client, const std::string& name, Request request, MonotonicMs now_ms) {
    const Room& room = state_of(client).rooms.at(name);
    request.channel = room.drawing;
    request.name = name;
    return pass_on(client, room.access, std::move(request), now_ms);
  }

  /// A message for a Hocuspocus client. The node sends it, because nothing may come between the parts of a long message. A client
  /// without any document gets it at once.
  Reply tell(ClientState& client, const std::string& name, std::string message, MonotonicMs now_ms) {
    DocumentAnswer answer;
    answer.message = std::move(message);
    answer.name = name;
    answer.channel = yjs::drawing_of_room(yjs::document_of(name));
    if (!client.opened) return Reply{yjs::with_name(name, answer.message), true};
    const auto refused = pass_on(client, std::move(answer), now_ms);
    return refused ? close_with(code_of(*refused), refused->message) : Reply{};
  }

  void leave(ClientState& client, const std::string& name, MonotonicMs now_ms) {
    if (state_of(client).rooms.count(name) == 0) return;
    ask(client, name, CloseDocument{}, now_ms);
    state_of(client).rooms.erase(name);
  }

  /// Takes over the present rights of clients without a token. Returns why the client may not stay in the room; null: it may.
  const char* refresh_rights(Room& room) const {
    if (const char* const reason = refusal_of(room.access)) return reason;
    if (room.access.token != nullptr) return nullptr;
    const auto anonymous = access_with(std::nullopt);
    const auto* const access = std::get_if<access::Access>(&anonymous);
    if (access == nullptr) return kRoomForbidden;
    room.access = access->to_room(room.name, room.drawing);
    return room.access.may(Right::read, room.drawing) ? nullptr : kRoomForbidden;
  }

  /// Asks for new tokens in place of expired ones, and closes documents whose client has no right to them any more. The result is that of
  /// refresh(): clients of release 2 send a new token only on a new connection.
  const char* renew_rooms(ClientState& client) {
    std::map<std::string, Room>& rooms = state_of(client).rooms;
    access::TokenPtr next;
    for (auto one = rooms.begin(); one != rooms.end();) {
      const std::string name = one->first;
      Room& room = (one++)->second;
      const char* const reason = refresh_rights(room);
      if (reason != nullptr && reason != access::kExpired) {
        leave(client, name, 0);
        tell(client, name, yjs::encode(yjs::Denied{reason}), 0);
        continue;
      }
      const access::TokenPtr& token = room.access.token;
      if (token != nullptr && (next == nullptr || token->expires_s < next->expires_s)) next = token;
      if (reason == nullptr) continue;
      if (room.asked_s == 0) room.asked_s = wall_s();
      if (wall_s() >= room.asked_s + kRenewalS) return reason;
      tell(client, name, yjs::encode(yjs::TokenWanted{}), 0);
    }
    // The server looks again when this one expires.
    client.access.token = next;
    return nullptr;
  }

  // ---- messages -----------------------------------------------------------------------------------------------------

  /// The end of a request that was refused.
  Reply refuse(const SendError& error) {
    return close_with(code_of(error), error.message);
  }

  Reply handle(ClientState& client, const std::string& name, const yjs::TokenSent& sent, MonotonicMs now_ms) {
    if (!state_of(client).has_names) return {};
    return enter_named(client, name, sent.token, now_ms);
  }
  Reply enter_named(ClientState& client, const std::string& name, std::string_view token_text, MonotonicMs now_ms) {
    const std::string_view room = yjs::document_of(name);
    YjsState& state = state_of(client);
    const auto deny = [&](std::string_view reason) {
      leave(client, name, now_ms);
      if (state.denied.size() < limits().channels_per_connection) state.denied.insert(name);
      return tell(client, name, yjs::encode(yjs::Denied{reason}), now_ms);
    };
    if (room.empty() || name.size() > kRoomBytesMax) return deny("the room's name must have 1 to 1000 bytes");
    if (state.rooms.count(name) == 0 && state.rooms.size() >= limits().channels_per_connection) {
      return deny("too many documents on one connection");
    }
    const auto token = token_text.empty() ? std::nullopt : std::optional(std::string(token_text));
    if (const auto refused = enter(client, name, room, token, now_ms)) {
      return refused->code == ErrorCode::unavailable ? refuse(*refused) : deny(refused->message);
    }
    state.denied.erase(name);
    const Room& entered = state.rooms.at(name);
    if (client.access.token == nullptr) client.access.token = entered.access.token;
    return tell(client, name, yjs::encode(yjs::Authenticated{!entered.access.may(Right::write, entered.drawing)}),
                now_ms);
  }
  Reply handle(ClientState& client, const std::string& name, const yjs::DocumentClosed& /*closed*/,
               MonotonicMs now_ms) {
    YjsState& state = state_of(client);
    if (!state.has_names || state.rooms.count(name) == 0) return {};
    const auto refused = ask(client, name, CloseDocument{}, now_ms);
    state.rooms.erase(name);
    return refused ? refuse(*refused) : Reply{};
  }
  Reply handle(ClientState& client, const std::string& name, const yjs::SyncStep1& step, MonotonicMs now_ms) {
    auto vector = yjs::read_state_vector(step.vector);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&vector)) return close_with(kCloseBadRequest, refusal->reason);
    const YjsState& state = state_of(client);
    // Hocuspocus clients of release 2 begin with this if they have no token.
    if (state.has_names && state.rooms.count(name) == 0 && state.denied.count(name) == 0) {
      Reply reply = enter_named(client, name, {}, now_ms);
      if (state.rooms.count(name) == 0 || reply.close_code != 0) return reply;
    }
    SyncRequest request;
    request.vector = std::move(std::get<yjs::StateVector>(vector));
    return ask_in_room(client, name, std::move(request), now_ms);
  }
  Reply handle(ClientState& client, const std::string& name, const yjs::SyncStep2& step, MonotonicMs now_ms) {
    return edit(client, name, step.update, false, now_ms);
  }
  Reply handle(ClientState& client, const std::string& name, const yjs::Edit& one, MonotonicMs now_ms) {
    return edit(client, name, one.update, true, now_ms);
  }
  Reply handle(ClientState& client, const std::string& name, const yjs::AwarenessSent& sent, MonotonicMs now_ms) {
    auto entries = yjs::read_awareness(sent.entries);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&entries)) return close_with(kCloseBadRequest, refusal->reason);
    AwarenessChange change;
    change.entries = std::move(std::get<yjs::AwarenessEntries>(entries));
    return ask_in_room(client, name, std::move(change), now_ms);
  }
  Reply handle(ClientState& client, const std::string& name, const yjs::AwarenessWanted& /*wanted*/,
               MonotonicMs now_ms) {
    return ask_in_room(client, name, AwarenessRequest{}, now_ms);
  }
  /// Messages for other servers, and those of later clients.
  template <typename Other>
  Reply handle(ClientState& /*client*/, const std::string& /*name*/, const Other& /*other*/, MonotonicMs /*now_ms*/) {
    return {};
  }

  /// A room that the client may not open gets no answers. What a reader may not send is dropped, because its app may not know that.
  template <typename Request>
  Reply ask_in_room(ClientState& client, const std::string& name, Request request, MonotonicMs now_ms) {
    if (state_of(client).rooms.count(name) == 0) return {};
    const auto refused = ask(client, name, std::move(request), now_ms);
    return refused && refused->code != ErrorCode::forbidden ? refuse(*refused) : Reply{};
  }

  /// `unasked`: see OfUpdate.
  Reply edit(ClientState& client, const std::string& name, std::string_view update, bool unasked, MonotonicMs now_ms) {
    const YjsState& state = state_of(client);
    const auto room = state.rooms.find(name);
    if (room == state.rooms.end()) return {};
    if (!unasked && !state.has_names) too_large_.erase(place_of(client));
    auto checked = CheckedUpdate::check(update);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&checked)) {
      if (state.has_names) return tell(client, name, yjs::encode(yjs::SyncStatus{false}), now_ms);
      return close_with(refusal->too_large ? kCloseTooLarge : kCloseBadRequest, refusal->reason);
    }
    OfUpdate request{{}, std::move(std::get<CheckedUpdatePtr>(checked)), unasked, state.has_names};
    Reply reply = room->second.access.may(Right::write, room->second.drawing)
                      ? ask_in_room(client, name, EditRequest{std::move(request)}, now_ms)
                      : ask_in_room(client, name, EditOfReader{std::move(request)}, now_ms);
    reply.pause_ms = count_late(client, 1 + update.size() / kPublishBytes, now_ms);
    return reply;
  }

  std::map<Place, MonotonicMs> too_large_;  ///< when a message was over the limit, until a sync step 2 is not
};

}  // namespace

const Endpoint kYjsEndpoint = {
    "/yjs/*",      "yjs", true, "binary frames of y-websocket", kMessageBytesMax, make_protocol<YjsProtocol>,
    kCloseTooLarge};
const Endpoint kHocuspocusEndpoint = {
    "/yjs", "yjs", true, "binary frames of Hocuspocus", kMessageBytesMax, make_protocol<YjsProtocol>, kCloseTooLarge};

}  // namespace inkmesh::server
