#include "services/tokens/sign_in_routes.h"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "access/sign_in.h"
#include "base/json_writer.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "config/config_values.h"
#include "server/http.h"
#include "services/tokens/code_service.h"
#include "services/tokens/revocation_calls.h"
#include "services/yjs/room_name.h"

namespace inkmesh::node {

using server::BadRequest;
using server::BodyFields;
using server::QueryParameters;

namespace {

const SignInSettings* sign_in_of(const server::HttpRequest& request) {
  return request.tokens != nullptr && request.tokens->sign_in() ? &*request.tokens->sign_in() : nullptr;
}

server::HttpResponse answer_with(const access::SignedToken& token) {
  server::HttpResponse response;
  response.status = 201;
  JsonWriter json;
  json.begin_object().member("token", token.text).member("expires", config::format_time(token.expires_s));
  response.body = json.end_object().take();
  return response;
}

/// A token that is revoked from the start must not be handed out as if it worked.
std::optional<server::HttpResponse> refusal_of_new(const access::SignedToken& token,
                                                   const server::HttpRequest& request) {
  const auto checked = request.tokens->check(token.text, request.now_s);
  const auto* const reason = std::get_if<std::string>(&checked);
  if (reason == nullptr) return std::nullopt;
  return server::http_error(403, "nodes would refuse the new token: " + *reason);
}

/// The channel, or the drawing of the room. Exactly one of them is given.
Channel drawing_named(const std::optional<std::string>& channel, const std::optional<std::string>& room) {
  if (channel.has_value() == room.has_value()) throw BadRequest("give either channel or room");
  if (channel && !valid_client_channel(*channel))
    throw BadRequest("channel must be 1 to 128 bytes of A-Z a-z 0-9 _ . : -");
  if (room && (room->empty() || room->size() > kRoomBytesMax)) throw BadRequest("room must be 1 to 1000 bytes");
  return channel ? *channel : yjs::drawing_of_room(*room);
}

struct LinkBody {
  access::LinkRequest link;
  bool resets = false;
};

LinkBody read_link_body(const BodyFields& fields) {
  const std::optional<std::string> room = fields.text("room");
  const Channel drawing = drawing_named(fields.text("channel"), room);
  if (room && ends_with(*room, "*"))
    throw BadRequest("room must not end in *, because in a token that stands for all rooms that begin so");
  const std::optional<Right> right = right_of(fields.text("right").value_or(""));
  if (right != Right::read && right != Right::write) throw BadRequest("right must be read or write");
  return {{drawing, room.value_or(""), *right}, fields.flag("reset")};
}

/// `room`: empty unless the caller has named the drawing by its room.
bool administers(const access::Access& caller, const std::string& room, const Channel& drawing) {
  return (room.empty() ? caller : caller.to_room(room, drawing)).may(Right::admin, drawing);
}

server::HttpResponse add_person_to_link(const server::HttpRequest& request, const std::string& link_text) {
  const access::Token& person = *request.access.token;
  if (!access::is_personal(person)) return server::http_error(403, "adding a name to a link needs a personal token");
  const auto checked = request.tokens->check(link_text, request.now_s);
  if (const auto* const reason = std::get_if<std::string>(&checked))
    return server::http_error(403, "the link is not valid: " + *reason);
  const access::Token& link = *std::get<access::TokenPtr>(checked);
  if (link.user != nullptr) return server::http_error(403, "the link's token already has a user");
  const access::SignedToken token = access::sign_named_link(*request.tokens, link, person, request.now_s);
  return refusal_of_new(token, request).value_or(answer_with(token));
}

std::string read_code(const BodyFields& fields) {
  constexpr std::size_t bytes_min = 8;
  std::string code = fields.text("code").value_or("");
  if (code.size() < bytes_min || !valid_client(code)) throw BadRequest("code must be 8 to 64 of A-Z a-z 0-9 _ . : -");
  return code;
}

}  // namespace

// ---- people ---------------------------------------------------------------------------------------------------------

server::HttpAction tell_access(server::HttpRequest& request, const server::RouteAddress& address) {
  const QueryParameters& parameters = address.query;
  const auto given = [&](const char* name) {
    return parameters.has(name) ? std::optional(parameters.text(name)) : std::nullopt;
  };
  const SignInSettings* const sign_in = sign_in_of(request);
  JsonWriter json;
  json.begin_object().member("auth", request.tokens != nullptr);
  json.member("sign_in", sign_in == nullptr ? "off" : sign_in->user_header.empty() ? "invitation" : "proxy");
  if (parameters.has("channel") || parameters.has("room")) {
    const Channel drawing = drawing_named(given("channel"), given("room"));
    json.member("anonymous",
                name_of(request.tokens == nullptr ? Right::admin : request.tokens->anonymous()->on(drawing)));
  }
  server::HttpResponse response;
  response.body = json.end_object().take();
  return response;
}

/// The proxy has shown its login page by now. The start page fetches the token, so that no address and no log has it.
server::HttpAction return_from_login(server::HttpRequest& /*request*/, const server::RouteAddress& /*address*/) {
  return server::redirect_to("boards#signed-in");
}

/// A proxy may take this path to end its own session.
server::HttpAction return_from_logout(server::HttpRequest& /*request*/, const server::RouteAddress& /*address*/) {
  return server::redirect_to("boards");
}

server::HttpAction sign_in_by_proxy(server::HttpRequest& request, const server::RouteAddress& /*address*/) {
  if (auto refusal = server::refusal_without_sign_in(request)) return std::move(*refusal);
  if (sign_in_of(request)->user_header.empty())
    return server::http_error(409, "people sign in by invitation here: auth.sign_in has no user_header");
  if (request.vouched_user.empty()) return server::http_error(403, "no trusted proxy has named a user");
  if (!request.tokens->knows_revocations()) return server::http_error(503, access::kRevocationsUnknown);
  const access::SignedToken token = access::sign_for_proxy(*request.tokens, request.vouched_user, request.now_s);
  return refusal_of_new(token, request).value_or(answer_with(token));
}

server::HttpAction renew_sign_in(server::HttpRequest& request, const server::RouteAddress& /*address*/) {
  const access::TokenPtr& token = request.access.token;
  if (!access::is_personal(*token) || token->sign_in != access::SignIn::invitation)
    return server::http_error(403, "only the token of an invitation can be renewed");
  const access::SignedToken renewed = access::sign_renewal(*request.tokens, *token, request.now_s);
  return refusal_of_new(renewed, request).value_or(answer_with(renewed));
}

// ---- links ----------------------------------------------------------------------------------------------------------

server::HttpAction make_link(server::HttpRequest& request, const server::RouteAddress& /*address*/) {
  const BodyFields fields(request.body);
  if (const std::optional<std::string> given = fields.text("link")) {
    for (const std::string_view name : wire::takes::kLink.names) {
      if (name != "link" && fields.has(name))
        throw BadRequest("link goes with no other field, but the body has " + std::string(name));
    }
    return add_person_to_link(request, *given);
  }
  const auto [link, resets] = read_link_body(fields);
  const access::Access& caller = request.access;
  if (!administers(caller, link.room, link.drawing))
    return server::http_error(403, "making links needs the right admin on " + link.drawing);
  const std::int64_t reset_s = resets ? access::reset_time(*request.tokens, link, request.now_s) : 0;
  const access::SignedToken token = access::sign_link(*request.tokens, link, *caller.token, reset_s, request.now_s);
  if (auto refusal = refusal_of_new(token, request)) return std::move(*refusal);
  if (!resets) return answer_with(token);
  RevocationCall call{request.conn, {access::link_id(link.drawing, link.right), {}, reset_s}, caller.user_id()};
  call.reset = {link.drawing, link.right, answer_with(token).body, !caller.may(Right::admin, {})};
  return server::ServiceRequest::of(std::move(call));
}

// ---- codes ----------------------------------------------------------------------------------------------------------

server::HttpAction show_code(server::HttpRequest& request, const server::RouteAddress& /*address*/) {
  constexpr std::size_t link_bytes_max = 4096;
  const BodyFields fields(request.body);
  const std::optional<std::string> room = fields.text("room");
  const Channel drawing = drawing_named(fields.text("channel"), room);
  const std::string link = fields.text("link").value_or("");
  if (link.empty() || link.size() > link_bytes_max) throw BadRequest("link must be 1 to 4096 bytes");
  JsonWriter data;
  data.begin_object().member("link", link).end_object();
  SignalSent sent{request.conn, codes_channel(), {"codes", read_code(fields), data.take()}, {}, request.share};
  if (!administers(request.access, room.value_or(""), drawing))
    return server::http_error(403, "showing a code needs the right admin on " + drawing);
  request.access.rights = nullptr;  // no token has a right on the channel of codes
  return request.allow(std::move(sent));
}

server::HttpAction open_code(server::HttpRequest& request, const server::RouteAddress& /*address*/) {
  if (auto refusal = server::refusal_without_sign_in(request)) return std::move(*refusal);
  return server::ServiceRequest::of(CodeWanted{request.conn, request.share, read_code(BodyFields(request.body))});
}

}  // namespace inkmesh::node
