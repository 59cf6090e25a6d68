#include "node/http/listing_routes.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "base/query.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "server/http.h"
#include "surveys/survey_json.h"
#include "wire/client_codec.h"
#include "wire/mesh_codec.h"
#include "yjs/room_name.h"

namespace inkmesh::node {
namespace {

struct BadQuery : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// The parameters of a listing. An unknown one is refused: with a misspelled filter the caller would get everything. Throws BadQuery.
class ListingQuery {
 public:
  ListingQuery(std::string_view query, const std::vector<std::string>& known) {
    while (!query.empty()) {
      QueryParameter parameter = take_parameter(query);
      if (parameter.name.empty()) continue;
      if (std::count(known.begin(), known.end(), parameter.name) == 0)
        throw BadQuery("the query has an unknown parameter. This address takes " + joined(known));
      if (!parameter.value) throw BadQuery("the query is not valid percent-encoding");
      if (!values_.emplace(parameter.name, std::move(*parameter.value)).second)
        throw BadQuery("the query has " + std::string(parameter.name) + " twice");
    }
  }

  /// Empty: it is missing.
  std::string text(std::string_view name) const {
    const auto found = values_.find(name);
    return found == values_.end() ? std::string() : found->second;
  }

  std::string prefix() const {
    std::string prefix = text("prefix");
    if (prefix.size() > kPrefixBytesMax) throw BadQuery("prefix must be at most 128 bytes");
    return prefix;
  }

  std::uint64_t limit() const {
    const std::string digits = text("limit");
    if (digits.empty()) return kEntriesMax;
    std::uint64_t limit = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), limit);
    if (error != std::errc() || end != digits.data() + digits.size() || limit < 1 || limit > kEntriesMax)
      throw BadQuery("limit must be a whole number from 1 to 1000");
    return limit;
  }

  Cursor cursor() const {
    const std::string json = text("cursor");
    const std::optional<Cursor> cursor = json.empty() ? Cursor() : wire::parse_cursor(json);
    std::set<std::string_view> nodes;
    const auto is_position = [&nodes](const auto& entry) {
      return valid_origin(entry.first) && nodes.insert(node_of(entry.first)).second;
    };
    if (cursor && std::all_of(cursor->seqs().begin(), cursor->seqs().end(), is_position)) return *cursor;
    throw BadQuery("cursor must be the JSON object of an earlier answer from /changes, percent-encoded");
  }

 private:
  std::map<std::string_view, std::string> values_;
};

surveys::Request read_changes(const ListingQuery& query) {
  return {ChangesWanted{{}, query.prefix(), query.limit()}, query.cursor()};
}

surveys::Request read_names(const ListingQuery& query, bool of_documents) {
  NamesWanted wanted{of_documents, query.prefix(), query.text("after"), query.limit()};
  if (!wanted.after.empty() && !valid_channel(wanted.after))
    throw BadQuery("after must be the text that the page before had in its field after");
  if (!of_documents && !wanted.prefix.empty() &&
      (!valid_channel(wanted.prefix) || drawing_of(wanted.prefix) != wanted.prefix))
    throw BadQuery("prefix must be the beginning of a channel, of A-Z a-z 0-9 _ . : - and without a *");
  return {std::move(wanted)};
}

surveys::Request read_connections(const ListingQuery& query) {
  ConnectionsWanted wanted{query.text("channel"), query.text("user")};
  const std::string room = query.text("room");
  if (!wanted.channel.empty() && !room.empty()) throw BadQuery("give a channel or a room, not both");
  if (!wanted.channel.empty() && !valid_client_channel(wanted.channel))
    throw BadQuery("a channel is 1 to 128 bytes of A-Z a-z 0-9 _ . : -");
  if (room.size() > kRoomBytesMax) throw BadQuery("a room is 1 to 1000 bytes");
  if (!wanted.user.empty() && !valid_user(wanted.user))
    throw BadQuery("user must be the sub of a token: up to 128 bytes of UTF-8 without control characters");
  if (!room.empty()) wanted.channel = document_channel(yjs::drawing_of_room(room));
  return {std::move(wanted)};
}

server::Asked<surveys::Request> read_backup(const server::HttpRequest& request) {
  if (request.method != "POST") return server::wrong_method("POST");
  if (!request.may_list) return request.denied("read", "/backup");
  std::optional<BackupRequest> asked = wire::decode_backup_request(request.body);
  if (!asked) return server::http_error(400, "this address is for `inkmesh backup` of the same release as the node");
  return surveys::Request{std::move(asked->question), {}, std::move(asked->nodes)};
}

server::HttpResponse retry_later(const std::string& reason) {
  server::HttpResponse response = server::http_error(503, reason);
  response.headers.emplace_back("Retry-After", "1");
  return response;
}

}  // namespace

server::Asked<surveys::Request> read_listing(const server::HttpRequest& request, std::string_view path,
                                             std::string_view query) {
  if (path == "/backup") return read_backup(request);
  if (request.method != "GET" && request.method != "HEAD") return server::wrong_method("GET, HEAD");
  if (!request.may_list) return request.denied("read", path);
  try {
    if (path == "/changes") return read_changes({query, {"cursor", "prefix", "limit"}});
    if (path == "/connections") return read_connections({query, {"channel", "room", "user"}});
    return read_names({query, {"after", "prefix", "limit"}}, path == "/documents");
  } catch (const BadQuery& error) {
    return server::http_error(400, error.what());
  }
}

server::HttpResponse response_to(const surveys::Result& result) {
  if (!result.page && !result.backup) {
    return retry_later(
        "no node can list its drawings now, because it is starting or busy, or has no space for its index: try again");
  }
  server::HttpResponse response;
  response.headers = {{"Cache-Control", "no-store"}, {"X-Content-Type-Options", "nosniff"}};
  if (result.backup) response.content_type = "application/octet-stream";
  response.body = result.backup ? wire::encode(*result.backup) : surveys::to_json(*result.page, result.complete);
  return response;
}

server::HttpResponse too_many_listings() {
  return retry_later("the node answers " + std::to_string(surveys::Surveys::kRunningMax) +
                     " requests for changes, lists and connections at once: try again");
}

}  // namespace inkmesh::node
