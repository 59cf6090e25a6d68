#include "cli/formats/json_file.h"

#include <algorithm>

#include "base/text.h"
#include "cli/common/json_slice.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli {

std::size_t line_number(std::string_view text, std::string_view part) {
  return static_cast<std::size_t>(std::count(text.data(), part.data(), '\n')) + 1;
}

void require_json(std::string_view text, const std::string& name, std::size_t lines_before) {
  std::size_t line = lines_before + 1;
  const std::string mistake = json_mistake(text, &line);
  if (!mistake.empty()) throw UsageError(name + ":" + std::to_string(line) + ": not JSON: " + mistake);
}

void refuse_conflict(std::string_view text, const std::string& name) {
  // Only the first marker of a conflict: a text in a picture may begin with the others.
  constexpr std::string_view kMarker = "\n<<<<<<<";
  const std::size_t at = text.find(kMarker);
  if (at == std::string_view::npos) return;
  throw UsageError(name + ":" + std::to_string(line_number(text, text.substr(at + 1))) +
                   ": a conflict marker of a merge. Resolve the conflict, or take one version of the file");
}

bool is_markup(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  return starts_with(text, "<") && !starts_with(text, "<<");
}

}  // namespace inkmesh::cli
