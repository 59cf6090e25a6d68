#include "node/http/start_query.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <string>
#include <utility>

#include "model/timestamp_unit.h"
#include "node/http/last_event_id.h"
#include "server/limits.h"
#include "wire/client_codec.h"

namespace inkmesh::node {

using server::BadRequest;
using server::parse_whole_number;
using server::QueryParameters;

namespace {

TimeUs read_since(std::string_view digits) {
  const std::string rule = "since must be a whole number of microseconds since 1970";
  const std::optional<TimeUs> since = parse_whole_number(digits);
  if (!since) throw BadRequest(rule);
  if (looks_like_seconds_or_ms(*since)) throw BadRequest(rule + ", but looks like seconds or milliseconds");
  return *since;
}

std::uint32_t read_up_to(const QueryParameters& query, const std::string& name, std::uint32_t max) {
  const std::optional<std::uint64_t> number = parse_whole_number(query.text(name));
  if (!number || *number > max) throw BadRequest(name + " must be a whole number from 0 to " + std::to_string(max));
  return static_cast<std::uint32_t>(*number);
}

/// Nothing: the value is neither on nor off.
std::optional<bool> parse_switch(std::string_view value) {
  constexpr std::string_view on[] = {"1", "true", "True", "TRUE", "yes", "on"};
  constexpr std::string_view off[] = {"0", "false", "False", "FALSE", "no", "off"};
  if (std::find(std::begin(on), std::end(on), value) != std::end(on)) return true;
  return std::find(std::begin(off), std::end(off), value) != std::end(off) ? std::optional(false) : std::nullopt;
}

/// False if it is absent. `meaning`: of 1, for the error.
bool read_switch(const QueryParameters& query, const std::string& name, const std::string& meaning) {
  const std::optional<bool> is_on = parse_switch(query.has(name) ? query.text(name) : "0");
  if (!is_on) throw BadRequest(name + " must be 1, for " + meaning + ", or 0");
  return *is_on;
}

StartAt start_after(std::optional<Cursor> cursor, const std::string& source) {
  if (!cursor) throw BadRequest(source + " must be a JSON object of origins and seqs");
  return {StartAt::Kind::cursor, std::move(*cursor)};
}

/// A cursor overrides `last`, so that a caller can add it to the URL of the first page.
StartAt read_start(const QueryParameters& query) {
  if (query.has("cursor") && query.has("since")) throw BadRequest("give one cursor or one since, not both");
  if (query.has("since") && query.has("last")) throw BadRequest("give since or last, not both");
  const std::uint32_t last = query.has("last") ? read_up_to(query, "last", kLastMax) : 0;
  if (query.has("cursor")) return start_after(query.cursor(), "cursor");
  if (query.has("since")) return {StartAt::Kind::since, {}, read_since(query.text("since"))};
  if (query.has("last")) return {StartAt::Kind::last, {}, 0, last};
  return {};
}

}  // namespace

HistoryRequest read_history_query(const server::HttpRequest& request, const Channel& channel,
                                  const QueryParameters& parameters) {
  const bool wants_removed = read_switch(parameters, "removed", "removed strokes too");
  HistoryRequest history{request.conn, channel, read_start(parameters), false, wants_removed};
  history.before = wire::parse_place(parameters.text("before"));
  if (parameters.has("before") && !history.before)
    throw BadRequest(
        "before must be the text that a page had in its field before. If that was null, there are no older strokes");
  history.is_plain = read_switch(parameters, "plain", "only the strokes that are painted") || history.before;
  if (history.is_plain && (history.start.kind != StartAt::Kind::last || wants_removed)) {
    throw BadRequest(std::string(history.before ? "before" : "plain") + " needs last, from 0 to " +
                     std::to_string(kLastMax) + ", and does not go with cursor, since or removed");
  }
  return history;
}

server::FollowEvents read_events_query(const server::HttpRequest& request, const Channel& channel,
                                       const QueryParameters& parameters) {
  std::optional<Cursor> last_id = read_last_event_id(request.last_event_id, parameters.event_ids());
  server::FollowEvents follow{request.conn, channel, read_start(parameters), request.access};
  if (read_switch(parameters, "live", "new strokes only")) {
    if (follow.start.kind != StartAt::Kind::full) throw BadRequest("give only one of cursor, since, last and live");
    follow.start.kind = StartAt::Kind::live;
  }
  // An EventSource reconnects with its first URL.
  if (last_id) follow.start = {StartAt::Kind::cursor, std::move(*last_id)};
  follow.is_plain = read_switch(parameters, "plain", "only the data of each stroke");
  constexpr std::uint32_t wait_s_max = server::kPollMs / 1'000;
  const std::uint32_t wait_s = parameters.has("wait") ? read_up_to(parameters, "wait", wait_s_max) : wait_s_max;
  if (read_switch(parameters, "once", "a long poll")) follow.poll_wait_ms = wait_s * 1'000;
  return follow;
}

}  // namespace inkmesh::node
