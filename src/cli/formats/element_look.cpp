#include "cli/formats/element_look.h"

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <string>

#include "cli/common/json_slice.h"

namespace inkmesh::cli {
namespace {

bool is_type_among(std::string_view type, std::initializer_list<std::string_view> types) {
  return std::find(types.begin(), types.end(), type) != types.end();
}

/// The JSON of a property; `null` if it is missing.
std::string_view property_of(const SceneElement& element, const char* name) {
  const auto at = element.properties.find(name);
  return at == element.properties.end() ? std::string_view("null") : std::string_view(at->second);
}

/// Also as a string.
bool is_json_number(std::string_view json) {
  return json.find_first_of("0123456789") != std::string_view::npos &&
         json.find_first_not_of("\" +-.0123456789Ee") == std::string_view::npos;
}

/// Also as a string.
bool is_json_zero(std::string_view json) {
  return json.find('0') != std::string_view::npos && json.find_first_not_of("\"-0.") == std::string_view::npos;
}

bool is_json_point(std::string_view json) {
  const auto numbers = slice_array(json);
  return numbers && numbers->size() >= 2 && is_json_number((*numbers)[0]) && is_json_number((*numbers)[1]);
}

/// An exported SVG refers to parts of some elements with `url(#ID)`.
bool ends_svg_reference(std::string id) {
  std::transform(id.begin(), id.end(), id.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  const auto has = [&](const char* part) { return id.find(part) != std::string::npos; };
  return has(")") && (has("url(") || has("image-set(") || has("\\"));
}

Shown shown_of_line(std::string_view type, std::string_view json) {
  if (json == "null" && type != "freedraw") return Shown::itself;
  const auto points = slice_array(json);
  if (!points || !std::all_of(points->begin(), points->end(), is_json_point)) return Shown::stand_in;
  return points->size() < 2 ? Shown::nothing : Shown::itself;
}

Shown shown_of_text(const SceneElement& element) {
  for (const char* name : {"text", "originalText"}) {
    const std::string_view json = property_of(element, name);
    if (json == R"("")") return Shown::nothing;
    if (json.front() == '"' || is_json_number(json)) return Shown::itself;
  }
  return Shown::stand_in;
}

}  // namespace

bool is_line(std::string_view type) {
  return is_type_among(type, {"line", "arrow", "draw", "freedraw"});
}

Shown shown_of(const SceneElement& element) {
  const std::string type = text_of(property_of(element, "type"));
  const bool is_referred = is_type_among(type, {"line", "arrow", "draw", "image", "frame", "magicframe"});
  if (is_referred && ends_svg_reference(element.id)) return Shown::stand_in;
  if (is_line(type)) return shown_of_line(type, property_of(element, "points"));
  if (type == "text") return shown_of_text(element);
  if (type == "selection") return Shown::nothing;
  if (!is_referred && !is_type_among(type, {"rectangle", "diamond", "ellipse", "embeddable"})) return Shown::stand_in;
  const bool has_no_size = is_json_zero(property_of(element, "width")) && is_json_zero(property_of(element, "height"));
  return has_no_size ? Shown::nothing : Shown::itself;
}

}  // namespace inkmesh::cli
