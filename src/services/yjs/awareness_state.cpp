#include "services/yjs/awareness_state.h"

#include "base/json_scanner.h"
#include "base/json_writer.h"
#include "base/utf8.h"
#include "services/yjs/lib0.h"

namespace inkmesh::yjs {
namespace {

constexpr std::string_view kUserField = "inkmeshUser";

/// Calls `visit(const JsonSlice&)` for each field of that name. JSON.parse() takes the last one.
template <typename Visit>
void for_each_field(std::string_view object, std::string_view name, const Visit& visit) {
  JsonScanner scanner(object, kDepthMax);
  if (!scanner.begin_object()) return;
  JsonSlice value;
  for (std::string_view key; scanner.next_member(key) && scanner.value(value);) {
    const auto plain = json_plain(key);
    if (plain ? *plain == name : json_unescape(key) == name) visit(value);
  }
}

JsonSlice last_field(std::string_view object, std::string_view name) {
  JsonSlice last;
  for_each_field(object, name, [&last](const JsonSlice& value) { last = value; });
  return last;
}

}  // namespace

std::string name_in_state(std::string_view state) {
  const JsonSlice value = last_field(last_field(state, "user").text, "name");
  if (value.kind != JsonKind::string) return {};
  return shortened(json_unescape(value.text).value_or(""), kAuthorNameBytesMax);
}

bool asks_for_user(std::string_view state) {
  const bool may_have = state.find(kUserField) != std::string_view::npos || state.find("\\u") != std::string_view::npos;
  return may_have && !last_field(state, kUserField).absent();
}

std::string viewer_state(const AwarenessEntry& own, std::string_view user) {
  JsonWriter json;
  json.begin_object().key(kUserField).raw(user.empty() ? "null" : json_string(user));
  json.key("inkmeshViewer").begin_object().member("client", own.client).member("name", name_in_state(own.state));
  return json.end_object().end_object().take();
}

std::string with_verified_user(std::string_view state, std::string_view user) {
  std::string verified;
  const char* copied = state.data();
  for_each_field(state, kUserField, [&](const JsonSlice& value) {
    const bool is_own = value.text == "true" || (value.kind == JsonKind::string && json_unescape(value.text) == user);
    verified.append(copied, value.text.data()).append(is_own && !user.empty() ? json_string(user) : "null");
    copied = value.text.data() + value.text.size();
  });
  return verified.append(copied, state.data() + state.size());
}

}  // namespace inkmesh::yjs
