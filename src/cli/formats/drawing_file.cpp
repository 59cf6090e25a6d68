#include "cli/formats/drawing_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <stdexcept>

#include "access/encoding.h"
#include "base/clock.h"
#include "base/json_writer.h"
#include "base/reserved_names.h"
#include "base/text.h"
#include "cli/common/terminal.h"
#include "cli/common/text_input.h"
#include "cli/formats/json_file.h"
#include "cli/formats/scene.h"
#include "config/config_values.h"

namespace inkmesh::cli {
namespace {

constexpr std::uint64_t kVersion = 1;
/// The line of the largest file that nodes accept has 14 MiB.
constexpr std::size_t kLineMibMax = 64;

void write_text(std::FILE* out, std::string_view text) {
  std::fwrite(text.data(), 1, text.size(), out);
}

void write_file_line(std::FILE* out, const DrawnFile& file) {
  constexpr std::size_t kPartBytes = std::size_t{3} << 14;  // base64 pads what is no multiple of 3
  write_text(out, R"({"file":)" + json_string(file.name) + R"(,"type":)" + json_string(file.type) + R"(,"base64":")");
  for (std::size_t at = 0; at < file.bytes.size(); at += kPartBytes) {
    std::string part;
    access::append_base64(part, std::string_view(file.bytes).substr(at, kPartBytes));
    write_text(out, part);
  }
  write_text(out, "\"}\n");
}

}  // namespace

void write_drawing(std::FILE* out, const Channel& channel, const WholeDrawing& drawing) {
  JsonWriter about;
  about.begin_object().member("format", kDrawingFormat).member("version", kVersion).member("channel", channel);
  about.member("time", config::format_time(drawing.time_s != 0 ? drawing.time_s : wall_s()));
  about.member("strokes", drawing.strokes.size()).member("files", drawing.files.size());
  about.member("complete", drawing.complete).end_object();
  write_text(out, about.take() + '\n');
  drawing.files.for_each([out](const DrawnFile& file) { write_file_line(out, file); });
  drawing.strokes.for_each([out](const DrawnStroke& stroke) { write_text(out, stroke.json + '\n'); });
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
  write_text(file_, bytes);
  finish();
}

void DrawingFile::finish() {
  if (std::fflush(file_) != 0 || std::ferror(file_) != 0 || ::fsync(::fileno(file_)) != 0)
    throw std::runtime_error(path_ + ": " + std::strerror(errno));
  saved_ = true;
}

bool begins_lines(std::string_view first_line) {
  return slice_object(first_line) && !is_scene(first_line);
}

void DrawingReader::take(std::string_view text) {
  for (std::size_t end = text.find('\n'); end != std::string_view::npos; end = text.find('\n')) {
    take_line(unfinished_.append(text.substr(0, end)));
    unfinished_.clear();
    text.remove_prefix(end + 1);
  }
  if (unfinished_.append(text).size() <= kLineMibMax << 20) return;
  ++number_;
  mistakes_.add(place(), "expected a line of at most " + std::to_string(kLineMibMax) + " MiB, found a longer one");
  mistakes_.throw_if_any();
}

DrawingContent DrawingReader::finish() {
  if (!unfinished_.empty() || number_ == 0) take_line(unfinished_);
  if (!has_begun_) take_first_line({});
  mistakes_.throw_if_any();
  if (expected_strokes_ && *expected_strokes_ != content_.stroke_count) {
    mistakes_.add(name_ + ":1", "strokes: expected " + counted(*expected_strokes_, "stroke") + ", found " +
                                    std::to_string(content_.stroke_count) +
                                    ": a part of the file is missing. Without this field any number is accepted");
  }
  mistakes_.throw_if_any();
  return std::move(content_);
}

void DrawingReader::take_line(std::string_view line) {
  require_utf8(line, name_, number_++);
  if (is_blank(line)) return;
  if (!std::exchange(has_begun_, true)) return take_first_line(line);
  const auto stroke = slice_object(line);
  if (!stroke) {
    const std::string mistake = json_mistake(line);
    mistakes_.add(place(),
                  "expected a JSON object, found " + (mistake.empty() ? excerpt_of(line) : "no JSON: " + mistake));
  } else if (!stroke->raw("file").empty()) {
    take_file(*stroke);
  } else if (const std::string mistake = data_mistake(stroke->raw("data")); !mistake.empty()) {
    mistakes_.add(place(), "data: " + mistake);
  } else {
    content_.strokes.add(stroke->raw("data"));
    ++content_.stroke_count;
  }
}

void DrawingReader::take_first_line(std::string_view line) {
  refuse_library(line, name_);
  const auto about = slice_object(line);
  if (!about || about->text("format") != kDrawingFormat) {
    throw UsageError(place() + ": format: expected \"" + kDrawingFormat + "\", as `inkmesh export` writes it, found " +
                     excerpt_of(about ? about->raw("format") : line) + ". `inkmesh draw` draws other files");
  }
  if (about->number("version") != kVersion) {
    throw UsageError(place() + ": version: expected " + std::to_string(kVersion) + ", found " +
                     excerpt_of(about->raw("version")) + ". Another release of inkmesh has written this file");
  }
  expected_strokes_ = about->number("strokes");
  content_.complete = about->raw("complete") != "false";
}

void DrawingReader::take_file(const JsonObject& line) {
  DrawnFile file{line.text("file"), line.text("type"), {}};
  const bool is_base64 = access::append_decoded(file.bytes, line.text("base64"));
  if (!is_base64 || file.bytes.empty()) {
    mistakes_.add(place(), "base64: expected the bytes of a file, found " + excerpt_of(line.raw("base64")));
  } else if (const std::string name = access::sha256(file.bytes); file.name != name) {
    mistakes_.add(place(), "file: expected " + name + ", the SHA-256 of the bytes, found " + excerpt_of(file.name));
  }
  if (!valid_file_type(file.type)) {
    mistakes_.add(place(),
                  "type: expected up to 100 characters such as image/png, found " + excerpt_of(line.raw("type")));
  }
  content_.files.add(file);
}

std::string DrawingReader::place() const {
  return name_ + ":" + std::to_string(number_);
}

DrawingContent read_drawing_file(std::string_view text, const std::string& name) {
  const std::string_view line = first_line_of(text);
  // A damaged drawing of Excalidraw has its error in any line.
  if (!line.empty() && (!json_mistake(line).empty() || is_scene(line))) require_json(text, name);
  refuse_library(text, name);
  DrawingReader reader(name);
  reader.take(text);
  return reader.finish();
}

}  // namespace inkmesh::cli
