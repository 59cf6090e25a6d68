#include "services/surveys/survey_json.h"

#include <optional>
#include <string_view>
#include <variant>

#include "base/room_escape.h"
#include "base/utf8.h"
#include "model/feed.h"

namespace inkmesh::surveys {
namespace {

/// `room` is null if JSON cannot have the exact name: a similar one would be that of another room.
void write_names(JsonWriter& json, std::string_view channel) {
  json.member("channel", drawing_of(channel));
  if (!is_document(channel)) return;
  const std::optional<std::string> room = room_in(drawing_of(channel));
  room&& is_utf8(*room) ? json.member("room", *room) : json.key("room").raw("null");
}

void write_page(JsonWriter& json, const FeedPage& page) {
  write_entries(json.key("changes"), page.changes);
  json.key("cursor").begin_object();
  page.cursor.write_entries([&json](const std::string& key, Seq number) { json.member(key, number); });
  json.end_object().member("more", page.more);
  if (page.is_reset) json.member("reset", true);
}

void write_page(JsonWriter& json, const ListPage& page) {
  write_entries(json.key("entries"), page.entries);
  page.after.empty() ? json.key("after").raw("null") : json.member("after", page.after);
  json.member("more", !page.after.empty());
}

void write_page(JsonWriter& json, const FileList& list) {
  const auto name_of = [](std::string_view channel) { return channel.substr(channel.find('/') + 1); };
  json.key("files").begin_array();
  for (const DrawingEntry& entry : list.files.entries) {
    json.begin_object().member("file", name_of(entry.channel)).member("size", entry.bytes.value_or(0));
    json.member("ts", entry.ts).end_object();
  }
  json.end_array();
  const Channel& after = list.files.after;
  after.empty() ? json.key("after").raw("null") : json.member("after", name_of(after));
  json.member("more", !after.empty()).member("size", list.drawing_bytes);
  list.size_limit == 0 ? json.key("size_limit").raw("null") : json.member("size_limit", list.size_limit);
}

void write_page(JsonWriter& json, const ConnectionList& list) {
  json.key("connections").begin_array();
  for (const auto& [node, connection] : list.connections) {
    json.begin_object().member("node", node).member("client", connection.client);
    if (!connection.user.empty()) json.member("user", connection.user);
    json.key("open").begin_array();
    for (const Channel& channel : connection.open) {
      write_names(json.begin_object(), channel);
      json.end_object();
    }
    json.end_array().member("open_count", connection.open_count).end_object();
  }
  json.end_array().member("total", list.total);
}

}  // namespace

void write_entries(JsonWriter& json, const std::vector<DrawingEntry>& entries) {
  json.begin_array();
  for (const DrawingEntry& entry : entries) {
    json.begin_object().member("id", core::id_text(entry));
    if (entry.channel.empty()) {
      json.member("deleted", true);
    } else {
      write_names(json, entry.channel);
      json.member("version", core::version_text(entry.version)).member("ts", entry.ts);
      if (entry.bytes) json.member("size", *entry.bytes);
    }
    json.end_object();
  }
  json.end_array();
}

std::string to_json(const Page& page, bool complete) {
  JsonWriter json;
  json.begin_object();
  std::visit([&json](const auto& any) { write_page(json, any); }, page);
  return json.member("complete", complete).end_object().take();
}

}  // namespace inkmesh::surveys
