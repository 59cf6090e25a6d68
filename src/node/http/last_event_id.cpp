#include "node/http/last_event_id.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/query.h"
#include "base/text.h"
#include "node/http/request_input.h"
#include "wire/client_codec.h"
#include "wire/unsupported_parts.h"

namespace inkmesh::node {
namespace {

/// Such as lastEventId, lastEventID, Last-Event-Id and evs_last_event_id.
bool names_event_id(std::string_view encoded_name) {
  std::string name;
  append_percent_decoded(name, encoded_name);
  const std::string plain = wire::plain_name(name);
  return plain == "lasteventid" || plain == "evslasteventid";
}

/// What an app writes into its first request while it has no id.
bool is_unset_event_id(std::string_view value) {
  constexpr std::string_view placeholders[] = {"", "null", "undefined", "None", "nil", "false", "0", "-1"};
  return std::find(std::begin(placeholders), std::end(placeholders), value) != std::end(placeholders);
}

/// Cuts the first value off a header's list. Commas within a cursor do not end it.
std::string_view take_event_id(std::string_view& list) {
  std::size_t end = 0;
  for (bool in_cursor = false, in_name = false; end < list.size() && (in_cursor || list[end] != ','); ++end) {
    if (list[end] == '"') in_name = !in_name;
    if (!in_name && (list[end] == '{' || list[end] == '}')) in_cursor = list[end] == '{';
  }
  const std::string_view value = list.substr(0, end);
  list.remove_prefix(std::min(list.size(), end + 1));
  return trim(value);
}

}  // namespace

LastEventId read_last_event_id(std::string_view header, std::string_view query) {
  LastEventId result;
  std::optional<std::string> in_query;
  while (!query.empty()) {
    const std::string_view before = query;
    QueryParameter parameter = take_parameter(query);
    if (!names_event_id(parameter.name)) {
      result.other_query += before.substr(0, before.size() - query.size());
    } else if (!parameter.value || !is_unset_event_id(*parameter.value)) {
      in_query = std::move(parameter.value).value_or("%");
    }
  }
  const std::string rule = " must be a JSON object of origins and seqs";
  if (in_query) result.cursor = wire::parse_cursor(*in_query);
  while (!header.empty()) {
    const std::string_view id = take_event_id(header);
    if (is_unset_event_id(id)) continue;
    std::optional<Cursor> in_header = wire::parse_cursor(id);
    if (!in_header) throw BadRequest("Last-Event-ID" + rule);
    // Folded cursors cannot be merged. The header is the later one, because the URL stays as it was at first.
    if (result.cursor && !is_folded(*result.cursor) && !is_folded(*in_header)) in_header->merge(*result.cursor);
    result.cursor = std::move(in_header);
  }
  // Beside the header, a parameter that is no cursor may be the app's own.
  if (in_query && !result.cursor) throw BadRequest("lastEventId" + rule);
  return result;
}

}  // namespace inkmesh::node
