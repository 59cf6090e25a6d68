#include "cli/formats/json_file.h"

#include <algorithm>
#include <limits>
#include <optional>

#include "base/json_scanner.h"
#include "base/text.h"
#include "cli/common/json_slice.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {
namespace {

constexpr std::string_view kJsonSpaces = " \t\r\n";
constexpr const char* kConflict = "a conflict marker of a merge. Resolve the conflict, or take one version of the file";

std::string_view from_first_token(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kJsonSpaces), text.size()));
}

/// The line that has the byte at `at`, without its end.
std::string_view line_around(std::string_view text, std::size_t at) {
  const std::size_t begin = text.substr(0, at).rfind('\n') + 1;
  return text.substr(begin, text.find('\n', begin) - begin);
}

bool is_conflict_marker(std::string_view line) {
  return starts_with(line, "<<<<<<<") || starts_with(line, ">>>>>>>") || starts_with(line, "|||||||") ||
         starts_with(line, "=======");
}

struct JsonError {
  std::string_view line;  ///< refers to the text
  std::string reason;
};

/// What has probably happened to a text whose first wrong byte is at `at`; empty: unknown.
std::string cause_of(std::string_view text, std::size_t at, bool is_behind_a_value) {
  const std::string_view rest = from_first_token(text.substr(at));
  const std::string_view before = text.substr(0, text.substr(0, at).find_last_not_of(kJsonSpaces) + 1);
  if (starts_with(text, "version https://git-lfs")) return "This is a pointer of Git LFS: 'git lfs pull' gets the file";
  if (starts_with(text, "---") && text.find("excalidraw-plugin:") != std::string_view::npos)
    return "This is a note of Obsidian: export its drawing as a file .excalidraw";
  if (starts_with("true", rest) || starts_with("false", rest) || starts_with("null", rest))
    return "The value is not finished: its end is missing";
  if (rest[0] == '\0') return "There are zero bytes, as after a crash or an unfinished copy";
  if (starts_with(rest, "//") || starts_with(rest, "/*")) return "JSON has no comments";
  if (starts_with(rest, "NaN") || starts_with(rest, "Infinity")) return "JSON has no NaN and no Infinity";
  if (starts_with(rest, "```")) return "Remove this line of Markdown";
  if (is_behind_a_value && before.size() < at && text[at - 1] == '\r')
    return "Lines must end with LF or CR LF, not with CR alone";
  if (is_behind_a_value && (rest[0] == '{' || rest[0] == '['))
    return "A second value begins here. Several values need one line each, as 'jq -c' writes them";
  if (!before.empty() && before.back() == ',' && (rest[0] == '}' || rest[0] == ']'))
    return "Remove the comma before it";
  return {};
}

std::optional<JsonError> error_in(std::string_view text) {
  JsonScanner scanner(text, std::numeric_limits<unsigned>::max());
  JsonSlice value;
  const bool has_value = scanner.value(value);
  if (has_value && scanner.end()) return std::nullopt;
  // An error at the end belongs to the last line that has text.
  const std::size_t at = std::min(scanner.fault_at(), text.find_last_not_of(kJsonSpaces) + 1);
  const std::string_view line = line_around(text, at);
  if (is_conflict_marker(line)) return JsonError{line, kConflict};
  const std::size_t byte = at - static_cast<std::size_t>(line.data() - text.data()) + 1;
  const std::string cause = cause_of(text, at, has_value);
  return JsonError{line,
                   scanner.fault() + (" (byte " + std::to_string(byte) + ")") + (cause.empty() ? "" : ". " + cause)};
}

/// The first line, if the text is a JSON object on each line and that one is damaged. Read as a single value, such a text would
/// have its error in a later line.
std::optional<JsonError> error_in_first_of_lines(std::string_view text) {
  text = from_first_token(text);
  const std::string_view first = line_around(text, 0);
  const bool has_lines =
      starts_with(first, "{") && slice_object(line_around(from_first_token(text.substr(first.size())), 0));
  return has_lines ? error_in(first) : std::nullopt;
}

}  // namespace

std::size_t line_number(std::string_view text, std::string_view part) {
  return static_cast<std::size_t>(std::count(text.data(), part.data(), '\n')) + 1;
}

std::string mistake_in_line(std::string_view line) {
  const auto error = error_in(line);
  return error ? error->reason : std::string();
}

void require_json(std::string_view text, const std::string& name, std::size_t lines_before) {
  const auto of_whole = error_in(text);
  if (!of_whole) return;
  const JsonError error = error_in_first_of_lines(text).value_or(*of_whole);
  throw UsageError(name + ":" + std::to_string(lines_before + line_number(text, error.line)) +
                   ": not JSON: " + error.reason);
}

void refuse_conflict(std::string_view text, const std::string& name) {
  // Only the first marker of a conflict: a text in a picture may begin with the others.
  constexpr std::string_view kMarker = "\n<<<<<<<";
  const std::size_t at = text.find(kMarker);
  if (at == std::string_view::npos) return;
  throw UsageError(name + ":" + std::to_string(line_number(text, text.substr(at + 1))) + ": " + kConflict);
}

bool is_markup(std::string_view text) {
  text = from_first_token(text);
  return starts_with(text, "<") && !is_conflict_marker(text);
}

}  // namespace inkmesh::cli
