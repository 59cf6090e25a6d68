#include "cli/formats/scene.h"

#include <algorithm>
#include <set>
#include <utility>

#include "access/encoding.h"
#include "base/json_writer.h"
#include "base/percent_encoding.h"
#include "cli/common/json_slice.h"
#include "cli/common/usage_error.h"
#include "cli/formats/element_look.h"
#include "cli/formats/hand_line.h"
#include "cli/formats/json_file.h"
#include "inkmesh/types.h"

namespace inkmesh::cli {
namespace {

/// JSON without the spaces and line ends between its tokens.
std::string compact(std::string_view json) {
  std::string out;
  out.reserve(json.size());
  bool in_string = false;
  for (std::size_t at = 0; at < json.size(); ++at) {
    const char c = json[at];
    if (!in_string && (c == ' ' || c == '\n' || c == '\r' || c == '\t')) continue;
    out += c;
    if (c == '"') in_string = !in_string;
    if (c == '\\') out += json[++at];
  }
  return out;
}

/// Properties that change without a change of what people see.
bool is_stamp(const std::string& name) {
  return name == "updated" || name == "lastCommittedPoint" || name == "status";
}

/// `data:image/png;base64,iVBORw0…`
std::optional<DrawnFile> file_of_url(const std::string& url, const std::string& type) {
  constexpr std::string_view kScheme = "data:";
  const std::size_t comma = url.find(',');
  if (url.compare(0, kScheme.size(), kScheme) != 0 || comma == std::string::npos) return std::nullopt;
  const std::string about = url.substr(kScheme.size(), comma - kScheme.size());
  DrawnFile file;
  file.type = type.empty() ? about.substr(0, about.find(';')) : type;
  const std::string_view content = std::string_view(url).substr(comma + 1);
  const std::size_t semicolon = about.rfind(';');
  const bool is_base64 = semicolon != std::string::npos && about.substr(semicolon) == ";base64";
  const bool is_valid =
      is_base64 ? access::append_decoded(file.bytes, content) : append_percent_decoded(file.bytes, content);
  if (!is_valid) return std::nullopt;
  if (file.bytes.empty() || file.bytes.size() > kFileBytesMax || !valid_file_type(file.type)) return std::nullopt;
  file.name = access::sha256(file.bytes);
  return file;
}

/// Reads the elements and their images, and collects the mistakes.
class SceneReader {
 public:
  SceneReader(std::string_view text, const JsonObject& drawing, std::string name)
      : text_(text), name_(std::move(name)), files_(slice_object(drawing.raw("files"))) {
    const auto elements = slice_array(drawing.raw("elements"));
    if (!elements) throw UsageError(name_ + ": elements: expected a list of elements, found none");
    for (std::size_t i = 0; i < elements->size(); ++i) {
      advance_to((*elements)[i]);
      take(i, (*elements)[i]);
    }
    mistakes_.throw_if_any();
    const auto state = slice_object(drawing.raw("appState"));
    if (state) scene_.background = state->text("viewBackgroundColor");
  }

  Scene take_scene() {
    return std::move(scene_);
  }

 private:
  void advance_to(std::string_view element) {
    line_ += line_number(text_, element) - 1;
    text_.remove_prefix(static_cast<std::size_t>(element.data() - text_.data()));
  }

  void refuse(std::size_t number, const std::string& reason) {
    // A drawing from a picture is on one line, which is not a line of the file.
    const std::string line = line_ > 1 ? ":" + std::to_string(line_) : "";
    mistakes_.add(name_ + line + ": elements[" + std::to_string(number) + "]", reason);
  }

  void take(std::size_t number, std::string_view json) {
    auto element = element_of(json);
    if (!element) return refuse(number, "expected an object with a type, such as rectangle");
    const std::string type = text_of(element->properties["type"]);
    if (element->deleted) return;
    const Shown shown = shown_of(*element);
    if (shown == Shown::nothing) {
      ++scene_.empty;
      return;
    }
    // Programs that write such files may leave out ids, or repeat them.
    if (element->id.empty()) element->id = "element-" + std::to_string(number);
    while (!ids_.insert(element->id).second)
      element->id += "-" + std::to_string(number);
    const bool is_long = element->data().size() + kIndexBytes > kDataBytesMax;
    if (shown == Shown::itself && (type == "freedraw" || (is_long && is_line(type))))
      shorten_line(element->properties, kLineBytesMax);
    if (const std::size_t size = element->data().size() + kIndexBytes; size > kDataBytesMax) {
      return refuse(number, "this " + type + " has " + std::to_string(size) + " bytes, and a board stores at most " +
                                std::to_string(kDataBytesMax) + " for an element. Divide it in Excalidraw");
    }
    if (type == "image" && !take_file(number, text_of(element->properties["fileId"]))) return;
    scene_.elements.push_back(std::move(*element));
  }

  /// False: the image cannot be stored.
  bool take_file(std::size_t number, const std::string& id) {
    if (!id.empty() && !file_ids_.insert(id).second) return true;
    const auto given = files_ ? slice_object(files_->raw(id)) : std::nullopt;
    if (!given) {
      ++scene_.files_missing;
      return true;
    }
    auto file = file_of_url(given->text("dataURL"), given->text("mimeType"));
    if (!file) {
      refuse(number, "the image " + id + ": expected a data URL of an image of at most 10 MiB");
      return false;
    }
    scene_.files.push_back({id, std::move(*file)});
    return true;
  }

  /// A line that is longer loses the points that show the least.
  static constexpr std::size_t kLineBytesMax = 60'000;
  /// Room for the place in the order, which the board decides.
  static constexpr std::size_t kIndexBytes = 64;

  std::string_view text_;  ///< from the current element on
  std::size_t line_ = 1;   ///< of the current element
  std::string name_;
  std::optional<JsonObject> files_;
  std::set<std::string> ids_;
  std::set<std::string> file_ids_;
  Scene scene_;
  Mistakes mistakes_;
};

}  // namespace

std::string SceneElement::look() const {
  std::string text = json_string(id);
  for (const auto& [name, json] : properties) {
    // Excalidraw adds empty properties when it opens a file.
    if (!is_stamp(name) && json != "null" && json != "[]" && json != "false") text += json_string(name) + json;
  }
  return text;
}

std::string SceneElement::data() const {
  JsonWriter json;
  json.begin_object().key("e").begin_object().member("id", id);
  for (const auto& [name, value] : properties)
    json.key(name).raw(value);
  if (!index.empty()) json.member("index", index);
  json.member("version", version).member("versionNonce", nonce);
  if (deleted) json.member("isDeleted", true);
  return json.end_object().end_object().take();
}

std::optional<SceneElement> element_of(std::string_view json) {
  const auto object = slice_object(json);
  if (!object) return std::nullopt;
  SceneElement element;
  element.id = object->text("id");
  element.version = std::min(object->number("version").value_or(1), kNumberMax - 1);
  element.nonce = std::min(object->number("versionNonce").value_or(0), kNumberMax);
  element.index = object->text("index");
  element.deleted = object->flag("isDeleted");
  for (const auto& [name, raw] : object->members()) {
    const bool has_member = name == "id" || name == "version" || name == "versionNonce" || name == "index";
    if (!has_member && name != "isDeleted") element.properties[name] = compact(raw);
  }
  if (!element.deleted && object->raw("type").empty()) return std::nullopt;
  return element;
}

bool is_scene(std::string_view text) {
  const auto drawing = slice_object(text);
  const std::string type = drawing ? drawing->text("type") : "";
  return type == "excalidraw" || type == "excalidraw/clipboard";
}

void refuse_library(std::string_view json, const std::string& place) {
  if (json.find("excalidrawlib") == std::string_view::npos) return;  // saves parsing each stroke
  const auto object = slice_object(json);
  if (!object || object->text("type") != "excalidrawlib") return;
  throw UsageError(place +
                   ": a library of Excalidraw, and not a drawing. Open it in the library of a board, or put its shapes "
                   "into a drawing and save that as a file .excalidraw");
}

Scene read_scene(std::string_view text, const std::string& name) {
  const auto drawing = slice_object(text);
  if (!drawing) throw UsageError(name + ": expected a drawing of Excalidraw");
  return SceneReader(text, *drawing, name).take_scene();
}

}  // namespace inkmesh::cli
