#include "node/http/revocation_calls.h"

#include "base/json_writer.h"
#include "base/unicode_text.h"
#include "config/config_values.h"
#include "node/http/request_input.h"
#include "node/process/logging.h"
#include "server/http.h"
#include "wire/json_scanner.h"

namespace inkmesh::node {
namespace {

/// No token is longer.
constexpr std::size_t kTokenIdBytesMax = 8192;
/// The end of the year 9999.
constexpr std::int64_t kRevocationTimeMaxS = 253'402'300'799;
/// The start of 2000. Seconds that were taken for milliseconds give a time in January 1970.
constexpr std::int64_t kPlausibleTimeMinS = 946'684'800;

struct RevocationBody {
  std::optional<std::string> sub;
  std::optional<std::string> jti;
  std::optional<std::string> before;
  std::optional<std::string> until;

  /// Null: there is no such member.
  std::optional<std::string>* member(std::string_view name) {
    if (name == "sub") return &sub;
    if (name == "jti") return &jti;
    if (name == "before") return &before;
    return name == "until" ? &until : nullptr;
  }
};

/// Returns the mistake; empty: none. Unknown members are mistakes, because a misspelled `before` would revoke too much.
std::string read_revocation_body(std::string_view json, RevocationBody& body) {
  constexpr unsigned depth_max = 16;
  wire::JsonScanner scanner(json, depth_max);
  if (!scanner.begin_object()) return "the body must be a JSON object with sub or jti, before and until";
  std::string_view key;
  for (wire::JsonSlice value; scanner.next_member(key) && scanner.value(value);) {
    const std::string name = wire::unescape(key).value_or(std::string());
    std::optional<std::string>* const member = body.member(name);
    if (member == nullptr)
      return "the body may have only the fields sub, jti, before and until, not " + shown_name(name);
    if (*member) return "the body has " + name + " twice";
    if (value.kind == wire::JsonKind::null) continue;
    if (value.kind == wire::JsonKind::string) *member = wire::unescape(value.text);
    const bool is_time = name == "before" || name == "until";
    if (!*member)
      return name + " must be a string" + (is_time ? " such as 2026-12-31T18:30:00Z, not seconds or milliseconds" : "");
  }
  if (scanner.fault() == nullptr && scanner.end()) return {};
  return "the body is not valid JSON, at byte " + std::to_string(scanner.fault_at());
}

/// 0: the text is no time after the start of 1970.
std::int64_t revocation_time(const std::string& text) {
  const std::int64_t time_s = config::parse_time(text).value_or(0);
  return time_s > 0 && time_s <= kRevocationTimeMaxS ? time_s : 0;
}

/// Returns the mistake; empty: none.
std::string read_revocation_call(std::string_view json, RevocationCall& call) {
  RevocationBody body;
  if (std::string mistake = read_revocation_body(json, body); !mistake.empty()) return mistake;
  if (body.sub.has_value() == body.jti.has_value()) return "give either sub, a user's id, or jti, a token's id";
  if (body.sub && !valid_user(*body.sub)) return "sub must be 1 to 128 bytes without control characters";
  if (body.jti && (body.jti->empty() || !valid_text(*body.jti, kTokenIdBytesMax)))
    return "jti must be 1 to 8192 bytes without control characters";
  if (body.sub && !body.before) return "before is missing: the user's tokens that were issued before then are revoked";
  if (!body.until) return "until is missing: the time at which the last of these tokens expires";
  call.tokens = {body.jti.value_or(""), body.sub.value_or(""), body.before ? revocation_time(*body.before) : 0};
  call.until_s = revocation_time(*body.until);
  const std::string expected =
      " must be a time after 1970 as in RFC 3339, with a time zone, such as 2026-12-31T18:30:00Z";
  if (body.before && call.tokens.before_s == 0) return "before" + expected;
  if (call.until_s == 0) return "until" + expected;
  const std::string too_early =
      " is earlier than the year 2000, so this would revoke nothing: check whether seconds were taken for milliseconds";
  if (body.before && call.tokens.before_s < kPlausibleTimeMinS) return "before" + too_early;
  return call.until_s < kPlausibleTimeMinS ? "until" + too_early : std::string();
}

Revocation revocation_of(const RevocationCall& call) {
  const RevokedTokens& tokens = call.tokens;
  return {tokens.user.empty() ? access::id_digest(tokens.token_id) : access::user_digest(tokens.user),
          tokens.before_s == 0 ? Revocation::kAllTokens : tokens.before_s, call.until_s};
}

}  // namespace

server::Asked<RevocationCall> read_revocation(const server::HttpRequest& request) {
  if (request.method != "POST") return server::wrong_method("POST");
  if (request.access.rights == nullptr)
    return server::http_error(409, "this cluster has no auth: clients need no tokens, so none can be revoked");
  if (!request.access.may(Right::admin, {})) return request.denied("revoke", "tokens");
  RevocationCall call{request.conn, {}, 0, request.access.user_id()};
  const std::string mistake = read_revocation_call(as_utf8(request.body), call);
  if (!mistake.empty()) return server::http_error(400, mistake);
  return call;
}

std::optional<Revoke> RevocationCalls::begin(RevocationCall&& call, std::int64_t now_s) {
  const Revoke event{call.conn, revocation_of(call)};
  if (!access::is_in_force(event.revocation, now_s)) {
    answer_(call.conn,
            server::http_error(400, "until is in the past, so this would revoke nothing: the node's clock says " +
                                        config::format_time(now_s)));
    return std::nullopt;
  }
  if (call.tokens.before_s > now_s + access::kBeforeAheadMaxS) {
    answer_(call.conn,
            server::http_error(400,
                               "before is more than 15 minutes ahead, so tokens that are not signed yet would "
                               "be refused, and a revocation cannot be undone: the node's clock says " +
                                   config::format_time(now_s)));
    return std::nullopt;
  }
  // A call whose answer was lost can be repeated also at the limit.
  if (known_.count_in_force(now_s) >= in_force_max_ && !known_.has(event.revocation)) {
    answer_(call.conn,
            server::http_error(429, std::to_string(in_force_max_) +
                                        " revocations are in force, and no more are accepted until some end. "
                                        "To end all tokens at once, replace the key that signs them"));
    return std::nullopt;
  }
  waiting_.insert_or_assign(event.conn, std::move(call));
  return event;
}

bool RevocationCalls::take(const SendAck& ack) {
  const auto found = waiting_.extract(ack.conn);
  if (found.empty()) return false;
  const RevocationCall& call = found.mapped();
  const bool of_user = !call.tokens.user.empty();
  const char* const kind = of_user ? "sub" : "jti";
  const std::string& name = of_user ? call.tokens.user : call.tokens.token_id;
  const std::string before = call.tokens.before_s == 0 ? "" : config::format_time(call.tokens.before_s);
  const std::string until = config::format_time(call.until_s);
  log_each(Severity::info, "tokens were revoked",
           {{kind, name}, {"before", before.empty() ? "any" : before}, {"until", until}, {"caller", call.caller}});
  JsonWriter json;
  json.begin_object().member(kind, name);
  if (!before.empty()) json.member("before", before);
  server::HttpResponse response;
  response.status = 201;
  response.body = json.member("until", until).member("copies", ack.copies).end_object().take();
  answer_(ack.conn, std::move(response));
  return true;
}

}  // namespace inkmesh::node
