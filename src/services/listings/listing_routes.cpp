#include "services/listings/listing_routes.h"

#include <algorithm>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "base/json_scanner.h"
#include "base/reserved_names.h"
#include "model/feed.h"
#include "server/http.h"
#include "services/surveys/survey_json.h"
#include "services/yjs/room_name.h"
#include "wire/client_codec.h"
#include "wire/mesh_codec.h"

namespace inkmesh::node {

using server::BadRequest;
using server::parse_whole_number;
using server::QueryParameters;

namespace {

std::string read_prefix(const QueryParameters& query) {
  std::string prefix = query.text("prefix");
  if (prefix.size() > kPrefixBytesMax) throw BadRequest("prefix must be at most 128 bytes");
  return prefix;
}

std::uint64_t read_limit(const QueryParameters& query) {
  const std::uint64_t limit = query.has("limit") ? parse_whole_number(query.text("limit")).value_or(0) : kEntriesMax;
  if (limit < 1 || limit > kEntriesMax) throw BadRequest("limit must be a whole number from 1 to 1000");
  return limit;
}

Cursor read_feed_cursor(const QueryParameters& query) {
  const std::optional<Cursor> cursor = query.cursor();
  if (!cursor && query.text("cursor").empty()) return {};
  std::set<std::string_view> nodes;
  const auto is_position = [&nodes](const auto& entry) {
    return valid_origin(entry.first) && nodes.insert(node_of(entry.first)).second;
  };
  if (cursor && std::all_of(cursor->seqs().begin(), cursor->seqs().end(), is_position)) return *cursor;
  throw BadRequest(
      "cursor must be the JSON object of an earlier answer from /changes, percent-encoded, or the word now");
}

surveys::Request changes_wanted(const QueryParameters& query) {
  surveys::Request request{ChangesWanted{{}, read_prefix(query), read_limit(query)}};
  // A client that encodes every cursor as JSON adds the quotes.
  request.starts_now = query.text("cursor") == "now" || query.text("cursor") == R"("now")";
  if (!request.starts_now) request.cursor = read_feed_cursor(query);
  return request;
}

surveys::Request names_wanted(const QueryParameters& query, bool of_documents) {
  NamesWanted wanted{of_documents, read_prefix(query), query.text("after"), read_limit(query)};
  if (!wanted.after.empty() && !valid_channel(wanted.after))
    throw BadRequest("after must be the text that the page before had in its field after");
  if (query.has("order")) {
    if (query.text("order") != "size") throw BadRequest("order must be size. Without it, the list is sorted by name");
    if (!wanted.after.empty()) throw BadRequest("a list by size has only one page: leave out after");
    return {SizesWanted{SizesWanted::Kind::largest, std::move(wanted)}};
  }
  if (!of_documents && !wanted.prefix.empty() &&
      (!valid_channel(wanted.prefix) || drawing_of(wanted.prefix) != wanted.prefix))
    throw BadRequest("prefix must be the beginning of a channel, of A-Z a-z 0-9 _ . : - and without a *");
  if (const std::string begin = core::channel_prefix_of(wanted); wanted.after.compare(0, begin.size(), begin) > 0)
    throw BadRequest("after lies behind all names with this prefix, so it is from another list: start without after");
  return {SizesWanted{SizesWanted::Kind::names, std::move(wanted)}};
}

surveys::Request files_wanted(const Channel& drawing, const QueryParameters& query) {
  const std::string after = query.text("after");
  if (!after.empty() && !valid_file_name(after))
    throw BadRequest("after must be the text that the page before had in its field after");
  const NamesWanted names{false, drawing, after.empty() ? Channel() : file_channel(drawing, after), read_limit(query)};
  return {SizesWanted{SizesWanted::Kind::files, names}};
}

surveys::Request connections_wanted(const QueryParameters& query) {
  for (const std::string name : {"channel", "room", "user"}) {
    if (query.has(name) && query.text(name).empty())
      throw BadRequest(name + " is empty: give a value, or leave the parameter out to list all connections");
  }
  ConnectionsWanted wanted{query.text("channel"), query.text("user")};
  const std::string room = query.text("room");
  if (!wanted.channel.empty() && !room.empty()) throw BadRequest("give a channel or a room, not both");
  if (!wanted.channel.empty() && !valid_client_channel(wanted.channel))
    throw BadRequest("a channel is 1 to 128 bytes of A-Z a-z 0-9 _ . : -");
  if (room.size() > kRoomBytesMax) throw BadRequest("a room is 1 to 1000 bytes");
  if (!wanted.user.empty() && !valid_user(wanted.user))
    throw BadRequest("user must be the sub of a token: up to 128 bytes of UTF-8 without control characters");
  if (!room.empty()) wanted.channel = document_channel(yjs::drawing_of_room(room));
  return {std::move(wanted)};
}

/// Clients get the data of strokes unchecked.
bool gives_only_json(const Question& question) {
  const auto is_json = [](const StrokePtr& stroke) {
    JsonScanner scanner(stroke->data, kDataDepthMax);
    JsonSlice value;
    return stroke->data.empty() || (scanner.value(value) && scanner.end());
  };
  if (const auto* const history = std::get_if<HistoryGiven>(&question)) {
    return std::all_of(history->strokes.begin(), history->strokes.end(),
                       [&](const AgedStroke& aged) { return is_json(aged.stroke); });
  }
  const auto* const given = std::get_if<LogsGiven>(&question);
  return given == nullptr || std::all_of(given->logs.begin(), given->logs.end(), [&](const GivenLog& log) {
           return std::all_of(log.strokes.begin(), log.strokes.end(), is_json);
         });
}

server::HttpAction survey_for(const server::HttpRequest& request, surveys::Request&& survey) {
  return server::ServiceRequest::of(SurveyWanted{request.conn, std::move(survey)});
}

server::HttpResponse status_response(const NodeId& node, const std::optional<StatusReport>& report) {
  if (!report)
    return server::http_error(504, node + " has lost its link, or did not answer within " +
                                       std::to_string(surveys::Surveys::kWaitMs / 1000) + " s");
  if (report->json.empty())
    return server::http_error(504, "the status of " + node + " is too large for the mesh: ask it on its own server");
  server::HttpResponse response;
  response.body = report->json;
  return response;
}

}  // namespace

server::HttpAction read_changes(server::HttpRequest& request, const server::RouteAddress& address) {
  return survey_for(request, changes_wanted(address.query));
}

server::HttpAction read_channel_names(server::HttpRequest& request, const server::RouteAddress& address) {
  return survey_for(request, names_wanted(address.query, false));
}

server::HttpAction read_document_names(server::HttpRequest& request, const server::RouteAddress& address) {
  return survey_for(request, names_wanted(address.query, true));
}

server::HttpAction read_file_names(server::HttpRequest& request, const server::RouteAddress& address) {
  return survey_for(request, files_wanted(address.drawing, address.query));
}

server::HttpAction read_connections(server::HttpRequest& request, const server::RouteAddress& address) {
  return survey_for(request, connections_wanted(address.query));
}

server::HttpAction read_backup(server::HttpRequest& request, const server::RouteAddress& /*address*/) {
  std::optional<BackupRequest> asked = wire::decode_backup_request(request.body);
  if (!asked) throw BadRequest("this address is for `inkmesh backup` of the same release as the node");
  if (!gives_only_json(asked->question)) throw BadRequest("the data of a stroke is not one JSON value");
  return survey_for(request, {std::move(asked->question), {}, std::move(asked->nodes)});
}

server::HttpResponse response_to(const surveys::Result& result) {
  if (!result.status_of.empty()) return status_response(result.status_of, result.status);
  if (!result.page && !result.backup) {
    return server::http_error(
        503,
        "no node can list its drawings now, because it is starting or busy, or has no space for its index: try again");
  }
  server::HttpResponse response;
  response.headers = {{"X-Content-Type-Options", "nosniff"}};
  if (result.backup) response.content_type = "application/octet-stream";
  response.body = result.backup ? wire::encode(*result.backup) : surveys::to_json(*result.page, result.complete);
  return response;
}

server::HttpResponse too_many_listings() {
  return server::http_error(503, "the node answers " + std::to_string(surveys::Surveys::kRunningMax) +
                                     " requests for changes, lists and connections at once: try again");
}

}  // namespace inkmesh::node
