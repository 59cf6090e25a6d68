#include "services/tokens/revocation_calls.h"

#include <utility>

#include "access/sign_in.h"
#include "base/json_writer.h"
#include "config/config_values.h"
#include "node/process/logging.h"
#include "server/http.h"

namespace inkmesh::node {

using server::BadRequest;
using server::BodyFields;

namespace {

/// No token is longer.
constexpr std::size_t kTokenIdBytesMax = 8192;
/// The start of 2000. Seconds that were taken for milliseconds give a time in January 1970.
constexpr std::int64_t kPlausibleTimeMinS = 946'684'800;

struct RevocationBody {
  std::optional<std::string> sub;
  std::optional<std::string> jti;
  std::optional<std::string> before;
  std::optional<std::string> until;
};

/// Throws BadRequest.
RevocationBody read_revocation_body(std::string_view json) {
  const BodyFields fields(json);
  const std::string time = " such as 2026-12-31T18:30:00Z, not seconds or milliseconds";
  return {fields.text("sub"), fields.text("jti"), fields.text("before", time), fields.text("until", time)};
}

/// 0: the text is no time after the start of 1970.
std::int64_t revocation_time(const std::string& text) {
  const std::int64_t time_s = config::parse_time(text).value_or(0);
  return time_s > 0 && time_s <= Revocation::kNever ? time_s : 0;
}

/// Returns the refusal, if the body has a mistake.
std::optional<server::HttpResponse> read_revocation_call(std::string_view json, RevocationCall& call) {
  RevocationBody body;
  try {
    body = read_revocation_body(json);
  } catch (const BadRequest& error) {
    return server::http_error(400, error.what());
  }
  if (body.sub.has_value() == body.jti.has_value())
    return server::http_error(400, "give either sub, a user's id, or jti, a token's id");
  if (body.sub && !valid_user(*body.sub))
    return server::http_error(400, "sub must be 1 to 128 bytes without control characters");
  if (body.jti && (body.jti->empty() || !valid_text(*body.jti, kTokenIdBytesMax)))
    return server::http_error(400, "jti must be 1 to 8192 bytes without control characters");
  if (body.sub && !body.before)
    return server::http_error(400, "before is missing: the user's tokens that were issued before then are revoked");
  call.tokens = {body.jti.value_or(""), body.sub.value_or(""), body.before ? revocation_time(*body.before) : 0};
  const std::string expected =
      " must be a time after 1970 as in RFC 3339, with a time zone, such as 2026-12-31T18:30:00Z";
  if (body.before && call.tokens.before_s == 0) return server::http_error(400, "before" + expected);
  // It has no effect. Programs that were written for 1.0.0 send it.
  if (body.until && !config::parse_time(*body.until)) return server::http_error(400, "until" + expected);
  const std::string too_early =
      " is earlier than the year 2000, so this would revoke nothing: check whether seconds were taken for milliseconds";
  if (body.before && call.tokens.before_s < kPlausibleTimeMinS) return server::http_error(400, "before" + too_early);
  return std::nullopt;
}

/// Logs a revocation that is stored, and returns the body of its answer.
std::string report_revocation(const RevocationCall& call, std::uint32_t copies) {
  const bool of_user = !call.tokens.user.empty();
  const char* const kind = of_user ? "sub" : "jti";
  const std::string& name = of_user ? call.tokens.user : call.tokens.token_id;
  const std::string before = call.tokens.before_s == 0 ? "" : config::format_time(call.tokens.before_s);
  const std::string until = config::format_time(Revocation::kNever);
  log_each(Severity::info, "tokens were revoked",
           {{kind, name}, {"before", before.empty() ? "any" : before}, {"caller", call.caller}});
  JsonWriter json;
  json.begin_object().member(kind, name);
  if (!before.empty()) json.member("before", before);
  return json.member("until", until).member("copies", copies).end_object().take();
}

/// The same for the reset of a link.
std::string report_reset(const RevocationCall& call) {
  log_each(
      Severity::info, "a link was reset",
      {{"channel", call.reset->drawing}, {"right", std::string(name_of(call.reset->right))}, {"caller", call.caller}});
  return call.reset->answer;
}

}  // namespace

server::HttpAction read_revocation(server::HttpRequest& request, const server::RouteAddress& /*address*/) {
  if (request.access.rights == nullptr)
    return server::http_error(409, "this cluster has no auth: clients need no tokens, so none can be revoked");
  RevocationCall call{request.conn, {}, request.access.user_id()};
  auto refusal = read_revocation_call(request.body, call);
  if (refusal) return std::move(*refusal);
  return server::ServiceRequest::of(std::move(call));
}

std::optional<Revoke> RevocationCalls::begin(RevocationCall&& call, std::int64_t now_s) {
  const Revoke event{call.conn, access::revocation_of(call.tokens)};
  if (call.tokens.before_s > now_s + access::kBeforeAheadMaxS) {
    answer_(call.conn,
            server::http_error(400,
                               "before is more than 15 minutes ahead, so tokens that are not signed yet would "
                               "be refused, and a revocation cannot be undone: the node's clock says " +
                                   config::format_time(now_s)));
    return std::nullopt;
  }
  // A user or id that has a revocation takes no more room.
  if (known_.size() >= names_max_ && known_.before(event.revocation.digest) == 0) {
    answer_(call.conn,
            server::http_error(429, std::to_string(names_max_) +
                                        " users and ids have a revocation, and no more are accepted. Use auth.revoked "
                                        "in the cluster file, or replace the key that signs the tokens"));
    return std::nullopt;
  }
  if (call.reset && call.reset->is_limited) {
    if (const std::string reason = count_reset(call.caller, now_s); !reason.empty()) {
      answer_(call.conn, server::http_error(429, reason));
      return std::nullopt;
    }
  }
  call.other_spelling = access::other_spelling(call.tokens.user);
  waiting_.insert_or_assign(event.conn, std::move(call));
  return event;
}

std::string RevocationCalls::count_reset(const std::string& caller, std::int64_t now_s) {
  // The other half is reserved, so that an administrator can always revoke a person.
  if (known_.size() >= names_max_ / 2)
    return "too many links were reset in this cluster: ask its administrator, who can still reset this one";
  const std::int64_t today = now_s / access::kSecondsOfDay;
  if (std::exchange(day_, today) != today) resets_of_day_.clear();
  std::uint32_t& resets = resets_of_day_[caller];
  if (resets >= kResetsPerDay)
    return "this user has reset " + std::to_string(kResetsPerDay) + " links today: try again tomorrow";
  ++resets;
  return {};
}

bool RevocationCalls::take(const SendAck& ack) {
  auto found = waiting_.extract(ack.conn);
  if (found.empty()) return false;
  RevocationCall& call = found.mapped();
  if (!call.other_spelling.empty()) {
    further_.push_back({ack.conn, {access::user_digest(std::exchange(call.other_spelling, {})), call.tokens.before_s}});
    waiting_.insert(std::move(found));
    return true;
  }
  server::HttpResponse response;
  response.status = 201;
  response.body = call.reset ? report_reset(call) : report_revocation(call, ack.copies);
  answer_(ack.conn, std::move(response));
  return true;
}

}  // namespace inkmesh::node
