#include "node/http/last_event_id.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/text.h"
#include "server/http_messages.h"
#include "wire/client_codec.h"

namespace inkmesh::node {

using server::BadRequest;

namespace {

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

std::optional<Cursor> read_last_event_id(std::string_view header, const std::vector<std::string>& in_query) {
  const std::string rule = " must be a JSON object of origins and seqs";
  std::optional<Cursor> result;
  if (const auto last = std::find_if_not(in_query.rbegin(), in_query.rend(), is_unset_event_id);
      last != in_query.rend()) {
    result = wire::parse_cursor(*last);
    if (!result) throw BadRequest("lastEventId" + rule);
  }
  while (!header.empty()) {
    const std::string_view id = take_event_id(header);
    if (is_unset_event_id(id)) continue;
    std::optional<Cursor> in_header = wire::parse_cursor(id);
    if (!in_header) throw BadRequest("Last-Event-ID" + rule);
    // Folded cursors cannot be merged. The header is the later one, because the URL stays as it was at first.
    if (result && !is_folded(*result) && !is_folded(*in_header)) in_header->merge(*result);
    result = std::move(in_header);
  }
  return result;
}

}  // namespace inkmesh::node
