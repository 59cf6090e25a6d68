// The messages of Yjs clients, in binary frames:
//
//     /yjs/team%207?token=...   y-websocket: the address names the room, and may have a token
//     /yjs                      Hocuspocus: each message begins with the name of a room, whose first message has a token
//
// A client that sends no token gets the rights of the handshake's Authorization header. A proxy may have added that header, so only
// another handshake can renew its token: when that token ends, the connection is closed with a code after which clients come back.
//
// This file checks bytes and tokens, and turns them into the requests of document_requests.h. It answers nothing itself, but closes
// connections.
#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "base/clock.h"
#include "base/query.h"
#include "base/reserved_names.h"
#include "model/coded_reason.h"
#include "server/client_protocol.h"
#include "server/http.h"
#include "server/refusal_texts.h"
#include "services/documents/document_settings.h"
#include "services/rooms/document_needs.h"
#include "services/rooms/oversize_retries.h"
#include "services/rooms/room_routes.h"
#include "services/yjs/messages.h"
#include "services/yjs/room_name.h"

namespace inkmesh::server {
namespace {

/// An update counts as a publish for each part of this size, also if it has no news: it takes time to check it.
constexpr std::size_t kPublishBytes = std::size_t{64} << 10;
constexpr std::size_t kSessionBytesMax = 100;  ///< behind the room in a name, see yjs::document_of()
constexpr std::size_t kMessagesOfFrameMax = 64;
/// A Hocuspocus client has so long for its first valid token. Apps fetch it after they have connected, or open a document later.
constexpr MonotonicMs kFirstTokenMs = 60'000;
/// A provider that starts its sync sends its awareness right behind step 1. forceSync() sends step 1 alone.
constexpr MonotonicMs kStartOfSyncMs = 100;
/// A client whose token has expired is asked for another one, and has so long to send it.
constexpr std::int64_t kRenewalS = 10;
/// A client whose token was revoked is asked for another one after this time, because a revocation covers all tokens of its second.
constexpr std::int64_t kSuspensionS = 2;
/// A room that a Hocuspocus client has closed is remembered for at least this long, unless its place is needed.
constexpr std::int64_t kClosedRoomS = 60;
/// Rooms of one connection that wait for their first token. The node's documents do not know them, so nothing else counts their memory.
constexpr std::ptrdiff_t kUnansweredRoomsMax = 32;
/// Rooms of one connection that are remembered although they exceed limits.documents_per_connection.
constexpr std::size_t kExcessRoomsMax = 32;

constexpr std::string_view kRoomForbidden = "the client may not open this room any more";
constexpr std::string_view kTokenIsRequired = "the client may not open this room any more: a token is required";
constexpr std::string_view kAuthIsNew = "the cluster has auth now: send a token";
constexpr std::string_view kHeaderIsStale =
    "the token of the Authorization header is not valid any more: connect again";
constexpr std::string_view kNotRenewed = "the token is not valid any more, and no other one has come: connect again";
constexpr std::string_view kNoToken = "no valid token has come within 60 s";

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
  Reply reply;
  reply.close_code = code;
  reply.close_reason = reason;
  return reply;
}

Reply close_with(const Rejection& rejection) {
  return close_with(rejection.code, coded_reason(rejection.reason, rejection.problem));
}

/// True if the client's next token is likely to be accepted.
bool needs_new_token(std::string_view reason) {
  return reason == access::kExpired || reason == kAuthIsNew || reason == kHeaderIsStale || reason == kNotRenewed;
}

/// A client that loses its access gets the code that its next attempt would get.
Rejection rejection_for(std::string_view reason) {
  Rejection rejection{needs_new_token(reason) ? kCloseExpired : kCloseUnauthorized, std::string(reason), 0,
                      token_problem(reason)};
  if (reason == kNoToken) rejection.code = kCloseNoToken;
  if (reason == kTokenIsRequired || reason == kAuthIsNew) rejection.problem = ProblemCode::token_required;
  if (reason == kRoomForbidden) {
    rejection.code = kCloseForbidden;
    rejection.problem = ProblemCode::right_needs_token;
  }
  return rejection;
}

/// True if these are the first bytes of such a message.
template <typename Message>
bool has_type(std::string_view start) {
  std::string type = yjs::encode(Message{});
  type.pop_back();  // the length of its content
  return start.substr(0, type.size()) == type;
}

/// The rights of a client in one room.
struct Room {
  explicit Room(std::string_view its_name) : name(its_name), drawing(yjs::drawing_of_room(its_name)) {}

  bool may(Right right) const {
    return access.may(right, drawing);
  }
  /// The client has neither been admitted nor denied, because its token may still come.
  bool is_unanswered() const {
    return asked_s != 0 && suspended_s == 0 && !may(Right::read);
  }
  bool awaits_first_token() const {
    return closed_s == 0 && is_unanswered();
  }
  static access::Access no_access() {
    return {nullptr, std::make_shared<const Rights>()};
  }

  std::string name;  ///< as the app calls it
  Channel drawing;
  access::Access access = no_access();
  std::int64_t asked_s = 0;      ///< since when a token is awaited; 0: none is
  std::int64_t suspended_s = 0;  ///< since when it has no rights, although the client was not denied; see suspend()
  bool sends_tokens = false;     ///< the client has sent one for this room, or an empty one
  bool uses_header = false;      ///< its rights are those of YjsState::header_token
  MonotonicMs step1_ms = 0;      ///< when the last sync step 1 came that had no token before it
  std::int64_t closed_s = 0;     ///< when the client has closed it, see CloseDocument; 0: it is open
  /// It was denied as one room too many, and does not count toward that limit. Its edits are counted, as in any denied room, because the
  /// client awaits their answers when it rejoins.
  bool is_excess = false;
};

struct YjsState : ProtocolState {
  using Rooms = std::map<std::string, Room>;

  Rooms rooms;  ///< as the client names them. With y-websocket there is one, without a name
  Dialect dialect = Dialect::y_websocket;
  bool was_admitted = false;   ///< to some room
  bool has_forgotten = false;  ///< some room that the client had closed
  MonotonicMs opened_ms = 0;
  /// Of the Authorization header. Null: the address has a token, or the header had no valid one at the handshake. So a client that
  /// comes back with the same stale header is refused, and not sent away again.
  access::TokenPtr header_token;
};
using NamedRoom = YjsState::Rooms::value_type;

YjsState& state_of(const ClientState& client) {
  return static_cast<YjsState&>(*client.own);
}

class YjsProtocol : public ClientProtocol {
 public:
  using ClientProtocol::ClientProtocol;

  Reply on_open(ClientState& client, const std::string& target, MonotonicMs now_ms) override {
    client.own = std::make_unique<YjsState>();
    state_of(client).opened_ms = now_ms;
    std::optional<std::string> token = token_in(target);
    const bool has_own_token = token && !token->empty();
    if (!has_own_token) state_of(client).header_token = valid_header_token(client);
    if (&endpoint() == &kHocuspocusEndpoint) {
      state_of(client).dialect = Dialect::hocuspocus;
      // Like the header's token, it counts for the rooms that have none.
      if (has_own_token) client.bearer = std::move(*token);
      return {};
    }
    const std::string_view path = path_of(target);
    std::string name;
    const bool is_valid = append_percent_decoded(name, path.substr(path.find('/', 1) + 1));
    if (!is_valid || name.empty() || name.size() > kRoomBytesMax) {
      return close_with(kCloseBadRequest, "the address must end with the room's name, of 1 to 1000 bytes");
    }
    Room room(name);
    if (!has_own_token && !client.bearer.empty()) token.reset();
    if (const auto rejection = take_token(client, room, token)) return close_with(*rejection);
    return admit(client, *state_of(client).rooms.emplace("", std::move(room)).first);
  }

  Reply on_message(ClientState& client, std::string_view bytes, MonotonicMs now_ms) override {
    if (state_of(client).dialect == Dialect::y_websocket) return handle_all(client, bytes, now_ms);
    const auto named = yjs::parse_named(bytes);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&named)) return close_with(kCloseBadRequest, refusal->reason);
    const auto parsed = yjs::parse_message(std::get<yjs::NamedMessage>(named).message);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&parsed)) return close_with(kCloseBadRequest, refusal->reason);
    return handle_named(client, std::string(std::get<yjs::NamedMessage>(named).name),
                        std::get<yjs::ClientMessage>(parsed), now_ms);
  }

  void on_leaving(ClientState& client, MonotonicMs /*now_ms*/) override {
    // If the node is too busy for this, the person's cursor stays as after a lost connection.
    for (const NamedRoom& room : state_of(client).rooms)
      report(client, room, CloseDocument{});
  }

  const char* refresh(ClientState& client, MonotonicMs since_ms) override {
    if (client.own == nullptr) return nullptr;
    YjsState& state = state_of(client);
    const bool needs_token = tokens() != nullptr && tokens()->anonymous()->none();
    if (needs_token && !state.was_admitted && since_ms >= kFirstTokenMs) return kNoToken.data();
    client.access.token = nullptr;
    for (auto next = state.rooms.begin(); next != state.rooms.end();) {
      const auto named = next++;
      Room& room = named->second;
      const bool has_rights = room.may(Right::read);
      if (room.closed_s != 0 &&
          (wall_s() > room.closed_s + kClosedRoomS || (has_rights && update_rights(room) != nullptr))) {
        if (forget(client, named).close_code != 0) return kBusy.data();
        continue;
      }
      const bool is_overdue =
          room.awaits_first_token() && (wall_s() - room.asked_s) * 1'000 >= std::int64_t{kFirstTokenMs};
      if (is_overdue && answer(client, *named, take_token(client, room, std::nullopt)).close_code != 0)
        return kBusy.data();
      if (const char* const reason = has_rights && room.closed_s == 0 ? review(client, *named) : nullptr) return reason;
      if (const char* const reason = room.suspended_s != 0 ? await_token(client, *named) : nullptr) return reason;
      watch_expiry(client, room);
    }
    return nullptr;
  }
  Reply close_for(const char* reason) const override {
    return reason == kBusy ? close_with(kCloseTryAgainLater, reason) : close_with(rejection_for(reason));
  }

  Reply on_too_large(ClientState& client, const LongMessage& message, MonotonicMs now_ms) override {
    if (client.own == nullptr) return ClientProtocol::on_too_large(client, message, now_ms);
    YjsState& state = state_of(client);
    if (state.dialect == Dialect::y_websocket) {
      if (state.rooms.empty()) return {};  // it was refused
      return refuse_long_edit(client, *state.rooms.begin(), message, false, now_ms);
    }
    const auto parsed = yjs::parse_named(message.start);
    const auto* const named = std::get_if<yjs::NamedMessage>(&parsed);
    if (named == nullptr) return ClientProtocol::on_too_large(client, message, now_ms);
    const auto room = state.rooms.find(std::string(named->name));
    const bool is_step2 = has_type<yjs::SyncStep2>(named->message);
    if (room == state.rooms.end()) return handle_unknown_room(client, is_step2);
    if (has_type<yjs::Stateless>(named->message)) return report(client, *room, StatelessMessage{});
    if (has_type<yjs::AwarenessSent>(named->message)) return report(client, *room, AwarenessChange{{}, {}, 1});
    if (!is_step2 && !has_type<yjs::Edit>(named->message)) return {};
    if (Reply reply = reopen(client, *room); reply.close_code != 0) return reply;
    return refuse_long_edit(client, *room, message, is_step2, now_ms);
  }

  std::string goaway(std::uint32_t /*retry_ms*/) const override {
    return {};
  }

 private:
  static constexpr std::string_view kBusy = "the node is too busy";

  /// Passes a request on to the node. If that is too busy, the connection is closed: the client comes back, and syncs again.
  template <typename Request>
  Reply report(ClientState& client, const NamedRoom& room, Request request) {
    if (!client.opened) open_without_rights(client);
    request.name = room.first;
    request.channel = room.second.drawing;
    if constexpr (std::is_base_of_v<OfNewcomer, Request>) {
      request.dialect = state_of(client).dialect;
      request.client = client.name;
      request.share = client.share;
    }
    const auto refused = pass_on<DocumentRequest>(client, room.second.access, std::move(request), 0);
    return refused ? close_with(kCloseTryAgainLater, refused->message) : Reply{};
  }

  // ---- rights -------------------------------------------------------------------------------------------------------

  access::TokenPtr valid_header_token(const ClientState& client) const {
    const auto checked = access_with(client, std::nullopt);
    const auto* const access = std::get_if<access::Access>(&checked);
    return access == nullptr ? nullptr : access->token;
  }

  /// Why a client that relies on its Authorization header must connect again. Null: it need not.
  const char* stale_header(const ClientState& client) const {
    const access::TokenPtr& token = state_of(client).header_token;
    const char* const reason = token == nullptr || tokens() == nullptr ? nullptr : tokens()->refusal(*token, wall_s());
    return reason == nullptr || reason == access::kExpired ? reason : kHeaderIsStale.data();
  }

  /// Gives the room the rights of this token. Returns why the client may not enter.
  std::optional<Rejection> take_token(const ClientState& client, Room& room,
                                      const std::optional<std::string>& token) const {
    const auto checked = counted_access_with(client, token);
    if (const auto* reason = std::get_if<std::string>(&checked)) return rejection_for(*reason);
    room.access = std::get<access::Access>(checked).to_room(room.name, room.drawing);
    room.uses_header = !token && state_of(client).header_token != nullptr;
    if (room.may(Right::read)) return std::nullopt;
    return Rejection{kCloseForbidden, denial(room.access, verb_of(Right::read), room.drawing), 0,
                     denial_problem(room.access)};
  }

  Reply admit(ClientState& client, const NamedRoom& room) {
    state_of(client).was_admitted = true;
    Admit request;
    request.room = room.second.name;
    request.may_write = room.second.may(Right::write);
    request.user = room.second.access.user_id();
    request.lacks_admin = !room.second.may(Right::admin);
    Reply reply = report(client, room, std::move(request));
    watch_expiry(client, room.second);
    return reply;
  }

  Reply deny(ClientState& client, NamedRoom& room, std::optional<Rejection> rejection) {
    room.second.access = Room::no_access();
    Deny request;
    request.rejection = std::move(rejection);
    return report(client, room, std::move(request));
  }

  /// `rejection`: the result of take_token().
  Reply answer(ClientState& client, NamedRoom& room, std::optional<Rejection> rejection) {
    room.second.asked_s = room.second.suspended_s = 0;
    return rejection ? deny(client, room, std::move(rejection)) : admit(client, room);
  }

  /// Ends the rights in a room at once, but does not deny it yet. A user's tokens are revoked when she loses any right, and her next
  /// token may still allow this room.
  Reply suspend(ClientState& client, NamedRoom& room) {
    room.second.asked_s = 0;
    room.second.suspended_s = wall_s();
    return deny(client, room, std::nullopt);
  }

  /// Asks for the next token of a suspended room when that is due. The result is that of refresh().
  const char* await_token(ClientState& client, NamedRoom& named) {
    Room& room = named.second;
    client.needs_refresh = true;
    if (room.closed_s != 0 || wall_s() < room.suspended_s + kSuspensionS) return nullptr;
    if (room.asked_s != 0) return wall_s() >= room.asked_s + kRenewalS ? kNotRenewed.data() : nullptr;
    room.asked_s = wall_s();
    return report(client, named, TokenExpired{}).close_code == 0 ? nullptr : kBusy.data();
  }

  /// The server calls refresh() when the connection's token expires. That is the first of its rooms' tokens to do so.
  static void watch_expiry(ClientState& client, const Room& room) {
    const access::TokenPtr& token = room.access.token;
    access::TokenPtr& first = client.access.token;
    if (token != nullptr && (first == nullptr || token->expires_s < first->expires_s)) first = token;
  }

  /// Takes over the present settings. Returns why the client may not stay in the room; null: it may.
  const char* update_rights(Room& room) const {
    if (tokens() == nullptr) {
      room.access = {};
      return nullptr;
    }
    if (room.access.rights == nullptr) return kAuthIsNew.data();
    if (room.access.token != nullptr) return tokens()->refusal(*room.access.token, wall_s());
    room.access = access::Access{nullptr, tokens()->anonymous()}.to_room(room.name, room.drawing);
    if (room.may(Right::read)) return nullptr;
    return tokens()->anonymous()->none() ? kTokenIsRequired.data() : kRoomForbidden.data();
  }

  /// Reports what has changed about the rights in a room. The result is that of refresh().
  const char* review(ClientState& client, NamedRoom& named) {
    Room& room = named.second;
    const bool could_write = room.may(Right::write);
    const bool was_admin = room.may(Right::admin);
    const char* const reason = update_rights(room);
    if (const char* const stale = reason != nullptr && room.uses_header ? stale_header(client) : nullptr) return stale;
    Reply reply;
    if (reason == nullptr) {
      if (room.may(Right::write) != could_write || room.may(Right::admin) != was_admin) reply = admit(client, named);
    } else if (state_of(client).dialect == Dialect::y_websocket || reason == kAuthIsNew) {
      return reason;
    } else if (reason != access::kExpired) {
      const bool has_own_token = room.sends_tokens && room.access.token != nullptr;
      reply = has_own_token ? suspend(client, named) : answer(client, named, rejection_for(reason));
    } else if (room.asked_s == 0) {
      room.asked_s = wall_s();
      reply = report(client, named, TokenExpired{});
    }
    // Clients of release 2 send a new token only on a new connection.
    if (reason != nullptr && reason == access::kExpired && wall_s() >= room.asked_s + kRenewalS) return reason;
    return reply.close_code == 0 ? nullptr : kBusy.data();
  }

  // ---- frames -------------------------------------------------------------------------------------------------------

  /// A frame of y-websocket. Bytes behind a message that are no further message are ignored.
  Reply handle_all(ClientState& client, std::string_view bytes, MonotonicMs now_ms) {
    if (state_of(client).rooms.empty()) return {};  // it was refused
    const NamedRoom& room = *state_of(client).rooms.begin();
    Reply all;
    for (std::size_t count = 0; count == 0 || !bytes.empty(); ++count) {
      const auto parsed = yjs::take_message(bytes);
      if (const auto* refusal = std::get_if<yjs::Refusal>(&parsed))
        return count == 0 ? close_with(kCloseBadRequest, refusal->reason) : all;
      if (count == kMessagesOfFrameMax) return close_with(kCloseBadRequest, "a frame has more than 64 messages");
      Reply reply = handle_in(client, room, std::get<yjs::ClientMessage>(parsed), now_ms);
      if (reply.close_code != 0) return reply;
      all.pause_ms = std::max(all.pause_ms, reply.pause_ms);
    }
    return all;
  }

  /// A message of Hocuspocus. What comes before the token or sync step 1 of its room is dropped: the sync that follows has it.
  Reply handle_named(ClientState& client, const std::string& name, const yjs::ClientMessage& message,
                     MonotonicMs now_ms) {
    if (const auto* const sent = std::get_if<yjs::TokenSent>(&message)) return enter(client, name, sent->token);
    YjsState::Rooms& rooms = state_of(client).rooms;
    auto room = rooms.find(name);
    // Clients of release 2 begin with this each time if they have no token.
    if (std::holds_alternative<yjs::SyncStep1>(message) && (room == rooms.end() || !room->second.sends_tokens)) {
      if (Reply reply = enter(client, name, std::nullopt); reply.close_code != 0) return reply;
      room = rooms.find(name);
      if (room != rooms.end()) room->second.step1_ms = now_ms;
    }
    if (room == rooms.end()) return handle_unknown_room(client, std::holds_alternative<yjs::SyncStep2>(message));
    if (room->second.awaits_first_token() && std::holds_alternative<yjs::AwarenessSent>(message) &&
        now_ms <= room->second.step1_ms + kStartOfSyncMs) {
      return answer(client, *room, take_token(client, room->second, std::nullopt));
    }
    if (std::holds_alternative<yjs::DocumentClosed>(message)) {
      room->second.closed_s = wall_s();
      return report(client, *room, CloseDocument{{}, false});
    }
    const bool is_sync = std::holds_alternative<yjs::SyncStep1>(message) ||
                         std::holds_alternative<yjs::SyncStep2>(message) || std::holds_alternative<yjs::Edit>(message);
    if (Reply reply = is_sync ? reopen(client, *room) : Reply{}; reply.close_code != 0) return reply;
    return handle_in(client, *room, message, now_ms);
  }

  /// Called before a sync message. A socket queues messages while it connects, and sends them behind the tokens of its providers. So a
  /// Close may be from a provider that has been replaced, as React does in its strict mode. A provider that has closed sends at most its
  /// awareness.
  Reply reopen(ClientState& client, NamedRoom& room) {
    const bool was_closed = std::exchange(room.second.closed_s, 0) != 0;
    return was_closed && room.second.may(Right::read) ? admit(client, room) : Reply{};
  }

  /// A provider that has outlived a Close, see reopen(), shows this by its sync step 2. If its room has been forgotten by then, it would
  /// be ignored forever, because it sends its token and its step 1 again only on a new connection.
  static Reply handle_unknown_room(const ClientState& client, bool is_step2) {
    if (!is_step2 || !state_of(client).has_forgotten) return {};
    return close_with(kCloseTryAgainLater, "a room is still in use after its Close message: connect again");
  }

  /// `sent`: nothing if the client has sent no message with a token. It is not denied yet then: its app may have called forceSync() while
  /// it fetches the token, and would take a denial for final.
  Reply enter(ClientState& client, const std::string& name, std::optional<std::string_view> sent) {
    if (yjs::document_of(name).size() > kRoomBytesMax || name.size() > kRoomBytesMax + kSessionBytesMax)
      return turn_away(client, name, "the room's name must have 1 to 1000 bytes");
    const auto token = sent && !sent->empty() ? std::optional(std::string(*sent)) : std::nullopt;
    if (const char* const stale = token ? nullptr : stale_header(client)) return close_with(rejection_for(stale));
    YjsState::Rooms& rooms = state_of(client).rooms;
    const auto known = rooms.find(name);
    bool is_excess = (known == rooms.end() || known->second.is_excess) && is_full(rooms);
    const auto frees_place = [](const NamedRoom& one) { return one.second.closed_s != 0 && !one.second.is_excess; };
    const auto closed = is_excess ? std::find_if(rooms.begin(), rooms.end(), frees_place) : rooms.end();
    if (closed != rooms.end()) {
      if (Reply reply = forget(client, closed); reply.close_code != 0) return reply;
      is_excess = false;
    }
    if (is_excess && known == rooms.end() && count_excess(rooms) >= kExcessRoomsMax)
      return turn_away(client, name, too_many_rooms());
    NamedRoom& room = *rooms.try_emplace(name, yjs::document_of(name)).first;
    room.second.sends_tokens = sent.has_value();
    room.second.closed_s = 0;
    room.second.is_excess = is_excess;
    if (is_excess) return deny(client, room, Rejection{kCloseBadRequest, too_many_rooms()});
    const bool was_inside = room.second.may(Right::read) || room.second.suspended_s != 0;
    auto rejection = take_token(client, room.second, token);
    if (sent || !rejection || was_inside) return answer(client, room, std::move(rejection));
    if (room.second.asked_s != 0) return {};
    const auto is_unanswered = [](const NamedRoom& one) { return one.second.is_unanswered(); };
    if (std::count_if(rooms.begin(), rooms.end(), is_unanswered) >= kUnansweredRoomsMax)
      return answer(client, room, std::move(rejection));
    room.second.asked_s = wall_s();
    return {};
  }

  static std::size_t count_excess(const YjsState::Rooms& rooms) {
    const auto is_excess = [](const NamedRoom& room) { return room.second.is_excess; };
    return static_cast<std::size_t>(std::count_if(rooms.begin(), rooms.end(), is_excess));
  }

  bool is_full(const YjsState::Rooms& rooms) const {
    const std::size_t limit = limits().documents_per_connection;
    return rooms.size() >= limit && rooms.size() - count_excess(rooms) >= limit;
  }

  std::string too_many_rooms() const {
    return "too many documents on one connection: limits.documents_per_connection is " +
           std::to_string(limits().documents_per_connection);
  }

  Reply forget(ClientState& client, YjsState::Rooms::iterator room) {
    Reply reply = report(client, *room, CloseDocument{});
    state_of(client).rooms.erase(room);
    state_of(client).has_forgotten = true;
    return reply;
  }

  /// Denies a room, and remembers nothing of it.
  Reply turn_away(ClientState& client, const std::string& name, std::string reason) {
    if (name.size() > kFrameBytesMax) return close_with(kCloseBadRequest, reason);
    NamedRoom room(name, Room(yjs::document_of(name)));
    Reply reply = deny(client, room, Rejection{kCloseBadRequest, std::move(reason)});
    return reply.close_code != 0 ? reply : report(client, room, CloseDocument{});
  }

  // ---- messages in a room -------------------------------------------------------------------------------------------

  Reply handle_in(ClientState& client, const NamedRoom& room, const yjs::ClientMessage& message, MonotonicMs now_ms) {
    return std::visit([&](const auto& one) { return handle(client, room, one, now_ms); }, message);
  }

  Reply handle(ClientState& client, const NamedRoom& room, const yjs::SyncStep1& step, MonotonicMs /*now_ms*/) {
    auto vector = yjs::read_state_vector(step.vector);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&vector)) return close_with(kCloseBadRequest, refusal->reason);
    SyncRequest request;
    request.vector = std::move(std::get<yjs::StateVector>(vector));
    return report(client, room, std::move(request));
  }
  Reply handle(ClientState& client, const NamedRoom& room, const yjs::SyncStep2& step, MonotonicMs now_ms) {
    retries_.forget({client.share, room.second.drawing});
    return edit(client, room, step.update, true, now_ms);
  }
  Reply handle(ClientState& client, const NamedRoom& room, const yjs::Edit& one, MonotonicMs now_ms) {
    return edit(client, room, one.update, false, now_ms);
  }
  Reply handle(ClientState& client, const NamedRoom& room, const yjs::AwarenessSent& sent, MonotonicMs /*now_ms*/) {
    AwarenessChange change;
    auto entries = yjs::read_awareness(sent.entries, &change.left_out);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&entries)) return close_with(kCloseBadRequest, refusal->reason);
    change.entries = std::move(std::get<yjs::AwarenessEntries>(entries));
    return report(client, room, std::move(change));
  }
  Reply handle(ClientState& client, const NamedRoom& room, const yjs::AwarenessWanted& /*wanted*/,
               MonotonicMs /*now_ms*/) {
    return report(client, room, AwarenessRequest{});
  }
  Reply handle(ClientState& client, const NamedRoom& room, const yjs::Stateless& stateless, MonotonicMs now_ms) {
    if (state_of(client).dialect != Dialect::hocuspocus) return {};
    StatelessMessage message;
    if (stateless.text.size() <= kStatelessBytesMax) message.text = stateless.text;
    Reply reply = report(client, room, std::move(message));
    reply.pause_ms = count_late(client, CountsAs::signal, 1, now_ms);
    return reply;
  }
  /// Messages for other servers, and those of later clients.
  template <typename Other>
  Reply handle(ClientState& /*client*/, const NamedRoom& /*room*/, const Other& /*other*/, MonotonicMs /*now_ms*/) {
    return {};
  }

  Reply edit(ClientState& client, const NamedRoom& room, std::string_view update, bool is_step2, MonotonicMs now_ms) {
    Reply reply = room.second.may(Right::write) ? store(client, room, update, is_step2)
                                                : drop(client, room, yjs::outline_of(update), is_step2);
    reply.pause_ms = count_late(client, CountsAs::publish, update.size() / kPublishBytes, now_ms);
    return reply;
  }

  Reply store(ClientState& client, const NamedRoom& room, std::string_view update, bool is_step2) {
    if (update.size() > node::DocumentSizes().read_here_bytes)
      return report(client, room, LongEdit{{}, std::make_shared<const std::string>(update), is_step2});
    auto checked = CheckedUpdate::check(update);
    if (const auto* refusal = std::get_if<yjs::Refusal>(&checked)) return drop(client, room, *refusal, is_step2);
    return report(client, room, EditRequest{{}, std::move(std::get<CheckedUpdatePtr>(checked)), is_step2});
  }

  Reply drop(ClientState& client, const NamedRoom& room, std::variant<yjs::Outline, yjs::Refusal> update,
             bool is_step2) {
    DroppedEdit dropped;
    dropped.is_step2 = is_step2;
    if (const auto* refusal = std::get_if<yjs::Refusal>(&update)) {
      dropped.update = rejection_of(*refusal);
    } else {
      dropped.update = std::move(std::get<yjs::Outline>(update));
    }
    return report(client, room, std::move(dropped));
  }

  /// `is_step2`: false also if the type of the message is unknown.
  Reply refuse_long_edit(ClientState& client, const NamedRoom& room, const LongMessage& message, bool is_step2,
                         MonotonicMs now_ms) {
    std::string reason = message.reason;
    if (message.may_be_behind) reason += ". A node is away: less may be needed when it is back";
    const OversizeRetries::Attempt attempt{state_of(client).opened_ms, is_step2, message.may_be_behind};
    if (const auto wait_ms = retries_.allow({client.share, room.second.drawing}, attempt, now_ms)) {
      Reply reply = close_with(kCloseTryAgainLater, reason);
      reply.close_delay_ms = *wait_ms;
      return reply;
    }
    if (state_of(client).dialect == Dialect::y_websocket) return close_with(kCloseTooLarge, reason);
    return report(client, room, DroppedEdit{{}, not_stored(kCloseTooLarge, reason), is_step2});
  }

  OversizeRetries retries_;
};

}  // namespace

const Endpoint kYjsEndpoint = {"yjs",         true, "binary frames of y-websocket", 0, make_protocol<YjsProtocol>,
                               kCloseTooLarge};
const Endpoint kHocuspocusEndpoint = {
    "yjs", true, "binary frames of Hocuspocus", 0, make_protocol<YjsProtocol>, kCloseTooLarge, true};

}  // namespace inkmesh::server
