#include "cli/formats/drawing.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <set>
#include <stdexcept>
#include <tuple>

#include "access/encoding.h"
#include "base/clock.h"
#include "base/json_scanner.h"
#include "base/json_writer.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "cli/common/terminal.h"
#include "cli/common/usage_error.h"
#include "cli/formats/json_file.h"
#include "cli/formats/scene.h"
#include "config/config_values.h"
#include "model/removal_marks.h"
#include "services/shapes/shape_format.h"

namespace inkmesh::cli {
namespace {

constexpr std::uint64_t kVersion = 1;
/// The largest `removes` that nodes accept.
constexpr std::size_t kRemovesBytes = std::size_t{48} << 10;

[[noreturn]] void refuse_entry(const std::string& what) {
  throw std::runtime_error("the node sent a history that this release cannot read: " + what);
}

/// Part of a value for a message.
std::string shown(std::string_view value) {
  constexpr std::size_t kShownMax = 40;
  if (value.empty()) return "nothing";
  return std::string(value.substr(0, kShownMax)) + (value.size() > kShownMax ? "…" : "");
}

/// Checks the line that describes the file, and returns it.
JsonObject read_first_line(std::string_view line, const std::string& place, Mistakes& mistakes) {
  const auto object = slice_object(line);
  if (!object || object->text("format") != kDrawingFormat) {
    mistakes.add(place, "format: expected \"" + std::string(kDrawingFormat) +
                            "\", as `inkmesh export` writes it, found " + shown(object ? object->raw("format") : line) +
                            ". `inkmesh draw` draws other files");
    mistakes.throw_if_any();
  }
  if (object->number("version") != kVersion) {
    mistakes.add(place, "version: expected " + std::to_string(kVersion) + ", found " + shown(object->raw("version")) +
                            ". Another release of inkmesh has written this file");
    mistakes.throw_if_any();
  }
  return *object;
}

/// Checks the line of an image or another file of the drawing.
DrawnFile read_file(const JsonObject& line, const std::string& place, Mistakes& mistakes) {
  DrawnFile file{line.text("file"), line.text("type"), {}};
  const bool is_base64 = access::append_decoded(file.bytes, line.text("base64"));
  if (!is_base64 || file.bytes.empty()) {
    mistakes.add(place, "base64: expected the bytes of a file, found " + shown(line.raw("base64")));
  } else if (const std::string name = access::sha256(file.bytes); file.name != name) {
    mistakes.add(place, "file: expected " + name + ", the SHA-256 of the bytes, found " + shown(file.name));
  }
  if (!valid_file_type(file.type)) {
    mistakes.add(place, "type: expected up to 100 characters such as image/png, found " + shown(line.raw("type")));
  }
  return file;
}

}  // namespace

std::string data_mistake(std::string_view data) {
  if (data.empty()) return "expected the data of a stroke, found nothing";
  if (data.size() > kDataBytesMax) {
    return "expected at most " + std::to_string(kDataBytesMax) + " bytes, found " + std::to_string(data.size());
  }
  JsonScanner scanner(data, kDataDepthMax);
  JsonSlice value;
  if (!scanner.value(value))
    return "expected at most " + std::to_string(kDataDepthMax) + " levels of nesting, found more";
  return {};
}

void Drawing::take(const JsonObject& entry) {
  std::string shape;
  if (const std::string_view removes = entry.raw("removes"); !removes.empty()) {
    const auto origins = slice_object(removes);
    if (!origins) refuse_entry("`removes` is not an object");
    for (const auto& [origin, raw] : origins->members()) {
      if (is_replacement_mark(origin)) shape = origin;
      const auto ranges = slice_array(raw);
      if (!ranges) refuse_entry("`removes` has no ranges for " + origin);
      for (const std::string_view range : *ranges) {
        const auto ends = slice_array(range).value_or(std::vector<std::string_view>{});
        const auto first = ends.size() == 2 ? config::parse_whole(ends[0]) : std::nullopt;
        const auto last = ends.size() == 2 ? config::parse_whole(ends[1]) : std::nullopt;
        if (!first || !last || *first > *last) refuse_entry("`removes` has the range " + shown(range));
        removed_.push_back({origin, *first, *last});
      }
    }
  }
  // A gap has no data.
  if (entry.raw("data").empty()) return;
  DrawnStroke stroke{entry.text("origin"), entry.number("seq").value_or(0), entry.number("ts").value_or(0),
                     entry.text("client"), entry.number("op").value_or(0),  {}};
  if (stroke.origin.empty() || stroke.seq == 0) refuse_entry("a stroke has no origin or no seq");
  JsonWriter json;
  json.begin_object();
  for (const auto& [name, raw] : entry.members()) {
    // A message with a single stroke has these two as well.
    if (name != "type" && name != "channel") json.key(name).raw(raw);
  }
  stroke.shape = shape.empty() ? core::implicit_shape(stroke.client, stroke.op) : std::move(shape);
  stroke.has_fields = shapes::parse_version(entry.raw("data")).has_value();
  stroke.json = on_one_line(json.end_object().take());
  strokes_.insert_or_assign({stroke.origin, stroke.seq}, std::move(stroke));
}

std::vector<DrawnStroke> Drawing::take_painted(Cursor* last_left) {
  // A removed stroke takes its duplicates with it.
  std::set<std::pair<ClientName, Op>> known;
  for (const Range& range : removed_) {
    const auto end = strokes_.upper_bound({range.origin, range.last});
    for (auto it = strokes_.lower_bound({range.origin, range.first}); it != end; it = strokes_.erase(it))
      known.emplace(it->second.client, it->second.op);
  }
  std::vector<DrawnStroke> strokes;
  strokes.reserve(strokes_.size());
  for (auto& [place, stroke] : strokes_) {
    if (last_left != nullptr) last_left->set(stroke.origin, stroke.seq);
    strokes.push_back(std::move(stroke));
  }
  *this = Drawing();
  std::sort(strokes.begin(), strokes.end(), [](const DrawnStroke& a, const DrawnStroke& b) {
    return std::tie(a.ts, a.origin, a.seq) < std::tie(b.ts, b.origin, b.seq);
  });
  const auto is_duplicate = [&known](const DrawnStroke& stroke) {
    return !known.emplace(stroke.client, stroke.op).second;
  };
  strokes.erase(std::remove_if(strokes.begin(), strokes.end(), is_duplicate), strokes.end());
  std::set<std::string> shapes;
  const auto is_replaced = [&shapes](const DrawnStroke& stroke) {
    return !shapes.insert(stroke.shape).second && !stroke.has_fields;
  };
  strokes.erase(strokes.begin(), std::remove_if(strokes.rbegin(), strokes.rend(), is_replaced).base());
  return strokes;
}

std::vector<std::string> removals_up_to(const Cursor& cursor) {
  std::vector<std::string> removals;
  for (const auto& [origin, seq] : cursor.seqs()) {
    const std::string range = json_string(origin) + ":[[1," + std::to_string(seq) + "]]";
    // With a comma and the closing brace.
    if (removals.empty() || removals.back().size() + range.size() + 2 > kRemovesBytes) {
      removals.push_back("{" + range);
    } else {
      removals.back() += "," + range;
    }
  }
  for (std::string& removal : removals)
    removal += '}';
  return removals;
}

std::string without_step(std::string_view data) {
  if (!shapes::parse_version(data)) return std::string(data);
  const JsonObject version = slice_object(data).value();
  if (version.raw("step").empty()) return std::string(data);
  JsonWriter json;
  json.begin_object();
  for (const auto& [name, raw] : version.members()) {
    if (name != "step") json.key(name).raw(raw);
  }
  return json.end_object().take();
}

std::string content_of(const WholeDrawing& drawing) {
  const std::string strokes = counted(drawing.strokes.size(), "stroke");
  return drawing.files.empty() ? strokes : strokes + " and " + counted(drawing.files.size(), "file");
}

std::set<std::string> names_of_files(const std::vector<DrawnStroke>& strokes) {
  std::set<std::string> names;
  for (const DrawnStroke& stroke : strokes) {
    const std::string_view json = stroke.json;
    for (std::size_t quote = json.find('"'); quote != std::string_view::npos; quote = json.find('"', quote + 1)) {
      const std::string_view text = json.substr(quote + 1, json.find('"', quote + 1) - quote - 1);
      if (valid_file_name(text)) names.emplace(text);
    }
  }
  return names;
}

void write_drawing(std::FILE* out, const Channel& channel, const WholeDrawing& drawing) {
  JsonWriter about;
  about.begin_object().member("format", kDrawingFormat).member("version", kVersion).member("channel", channel);
  about.member("time", config::format_time(drawing.time_s != 0 ? drawing.time_s : wall_s()));
  about.member("strokes", drawing.strokes.size()).member("files", drawing.files.size());
  about.member("complete", drawing.complete).end_object();
  const auto write_line = [out](const std::string& line) {
    std::fwrite(line.data(), 1, line.size(), out);
    std::fputc('\n', out);
  };
  write_line(about.take());
  for (const DrawnFile& file : drawing.files) {
    std::string bytes;
    access::append_base64(bytes, file.bytes);
    write_line(JsonWriter()
                   .begin_object()
                   .member("file", file.name)
                   .member("type", file.type)
                   .member("base64", bytes)
                   .end_object()
                   .take());
  }
  for (const DrawnStroke& stroke : drawing.strokes)
    write_line(stroke.json);
  if (std::fflush(out) != 0 || std::ferror(out) != 0) {
    if (out == stdout) refuse_output();
    throw std::runtime_error(std::string("the drawing cannot be written: ") + std::strerror(errno));
  }
}

DrawingFile::DrawingFile(std::string path) : path_(std::move(path)), file_(std::fopen(path_.c_str(), "wxe")) {
  if (file_ != nullptr) return;
  throw UsageError(
      path_ + ": " +
      (errno == EEXIST ? "the file exists already. Choose another name, or remove it" : std::strerror(errno)));
}

DrawingFile::~DrawingFile() {
  std::fclose(file_);
  if (!saved_) ::unlink(path_.c_str());
}

void DrawingFile::save(const Channel& channel, const WholeDrawing& drawing) {
  write_drawing(file_, channel, drawing);
  finish();
}

void DrawingFile::save(std::string_view bytes) {
  std::fwrite(bytes.data(), 1, bytes.size(), file_);
  finish();
}

void DrawingFile::finish() {
  if (std::fflush(file_) != 0 || std::ferror(file_) != 0 || ::fsync(::fileno(file_)) != 0)
    throw std::runtime_error(path_ + ": " + std::strerror(errno));
  saved_ = true;
}

DrawingContent read_drawing_file(std::string_view text, const std::string& name) {
  const std::string_view whole = text;
  Mistakes mistakes;
  std::optional<std::uint64_t> expected;
  DrawingContent content;
  std::vector<std::string_view>& strokes = content.strokes;
  std::size_t number = 0;
  bool has_begun = false;
  while (!text.empty() || !has_begun) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    const std::string place = name + ":" + std::to_string(++number);
    const bool is_blank = line.find_first_not_of(" \t\r") == std::string_view::npos;
    if (is_blank && !text.empty()) continue;
    if (!has_begun) {
      // The file may be a damaged drawing of Excalidraw, with its error in any line.
      if (!is_blank && (!json_mistake(line).empty() || is_scene(line))) require_json(whole, name);
      refuse_library(whole, name);
      const JsonObject about = read_first_line(line, place, mistakes);
      expected = about.number("strokes");
      content.complete = about.raw("complete") != "false";
      has_begun = true;
      continue;
    }
    if (is_blank) continue;
    const auto stroke = slice_object(line);
    if (stroke && !stroke->raw("file").empty()) {
      content.files.push_back(read_file(*stroke, place, mistakes));
      continue;
    }
    strokes.push_back(stroke ? stroke->raw("data") : std::string_view{});
    if (!stroke) {
      const std::string mistake = json_mistake(line);
      mistakes.add(place, "expected a JSON object, found " + (mistake.empty() ? shown(line) : "no JSON: " + mistake));
    } else if (const std::string mistake = data_mistake(strokes.back()); !mistake.empty()) {
      mistakes.add(place, "data: " + mistake);
    }
  }
  mistakes.throw_if_any();
  if (expected && *expected != strokes.size()) {
    mistakes.add(name + ":1", "strokes: expected " + counted(*expected, "stroke") + ", found " +
                                  std::to_string(strokes.size()) +
                                  ": a part of the file is missing. Without this field any number is accepted");
  }
  mistakes.throw_if_any();
  return content;
}

}  // namespace inkmesh::cli
