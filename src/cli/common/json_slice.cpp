#include "cli/common/json_slice.h"

#include <algorithm>
#include <limits>

#include "base/json_scanner.h"
#include "base/printable.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

constexpr unsigned kAnyDepth = std::numeric_limits<unsigned>::max();

}  // namespace

std::string_view JsonObject::raw(std::string_view name) const {
  const auto at = std::find_if(members_.rbegin(), members_.rend(), [&](const Member& m) { return m.name == name; });
  return at == members_.rend() ? std::string_view{} : at->raw;
}

std::string JsonObject::text(std::string_view name) const {
  return text_of(raw(name));
}

std::vector<std::string> JsonObject::texts(std::string_view name) const {
  std::vector<std::string> all;
  for (const std::string_view element : slice_array(raw(name)).value_or(std::vector<std::string_view>{}))
    all.push_back(text_of(element));
  return all;
}

std::optional<std::uint64_t> JsonObject::number(std::string_view name) const {
  return config::parse_whole(raw(name));
}

bool JsonObject::flag(std::string_view name) const {
  return raw(name) == "true";
}

std::optional<JsonObject> slice_object(std::string_view json) {
  JsonScanner scanner(json, kAnyDepth);
  std::vector<JsonObject::Member> members;
  std::string_view name;
  if (!scanner.begin_object()) return std::nullopt;
  while (scanner.next_member(name)) {
    JsonSlice value;
    if (!scanner.value(value)) return std::nullopt;
    // A name with half of a surrogate pair is valid JSON but no text. Nobody asks for it.
    members.push_back({json_unescape(name).value_or(std::string()), value.text});
  }
  if (scanner.fault() != nullptr || !scanner.end()) return std::nullopt;
  return JsonObject(std::move(members));
}

std::optional<std::vector<std::string_view>> slice_array(std::string_view json) {
  JsonScanner scanner(json, kAnyDepth);
  std::vector<std::string_view> elements;
  if (!scanner.begin_array()) return std::nullopt;
  while (scanner.next_element()) {
    JsonSlice value;
    if (!scanner.value(value)) return std::nullopt;
    elements.push_back(value.text);
  }
  if (scanner.fault() != nullptr || !scanner.end()) return std::nullopt;
  return elements;
}

std::string text_of(std::string_view raw) {
  JsonScanner scanner(raw, kAnyDepth);
  JsonSlice value;
  if (!scanner.value(value) || !scanner.end() || value.kind != JsonKind::string) return {};
  return json_unescape(value.text).value_or(std::string());
}

std::string json_mistake(std::string_view json, std::size_t* line) {
  constexpr std::size_t shown_bytes_max = 24;
  JsonScanner scanner(json, kAnyDepth);
  JsonSlice value;
  if (scanner.value(value) && scanner.end()) return {};
  // An error at the end belongs to the last line that has text.
  const std::string_view before = json.substr(0, std::min(scanner.fault_at(), json.find_last_not_of(" \t\r\n") + 1));
  if (line != nullptr) *line += static_cast<std::size_t>(std::count(before.begin(), before.end(), '\n'));
  const std::string_view rest = json.substr(before.size(), shown_bytes_max);
  const std::string found = printable(rest.substr(0, rest.find_first_of("\r\n")));
  const bool is_at_end = scanner.fault_at() == json.size();
  return scanner.fault() + (" (byte " + std::to_string(before.size() - (before.rfind('\n') + 1) + 1) + ")") +
         (is_at_end       ? ", but the rest is missing"
          : found.empty() ? ""
                          : " at: " + found);
}

std::string on_one_line(std::string json) {
  const auto is_line_end = [](char c) { return c == '\n' || c == '\r'; };
  std::replace_if(json.begin(), json.end(), is_line_end, ' ');
  return json;
}

}  // namespace inkmesh::cli
