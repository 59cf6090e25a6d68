// Drawings within pictures. Excalidraw adds them when "Embed scene" is chosen for an export.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "access/encoding.h"
#include "base/inflate.h"
#include "base/utf8.h"
#include "cli/common/json_slice.h"
#include "cli/common/text_input.h"
#include "cli/common/usage_error.h"
#include "cli/formats/json_file.h"
#include "cli/formats/scene.h"

namespace inkmesh::cli {
namespace {

constexpr std::string_view kMediaType = "application/vnd.excalidraw+json";
constexpr std::size_t kTextBytesMax = std::size_t{256} << 20;

/// A text with a character for each byte.
std::string characters_of_bytes(std::string_view bytes) {
  std::string text;
  for (const char c : bytes)
    append_utf8(text, static_cast<unsigned char>(c));
  return text;
}

/// The bytes that the characters of a text stand for. Nothing if one is above 255.
std::optional<std::string> bytes_of_characters(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const auto byte = static_cast<unsigned char>(text[at]);
    if (byte < 0x80) {
      bytes += text[at];
    } else if ((byte == 0xC2 || byte == 0xC3) && at + 1 < text.size()) {
      bytes += static_cast<char>((byte & 0x03U) << 6U | (static_cast<unsigned char>(text[++at]) & 0x3FU));
    } else {
      return std::nullopt;
    }
  }
  return bytes;
}

/// The drawing in `{"encoded":"…","compressed":true}`. Old releases wrote the drawing itself.
std::optional<std::string> unpacked(const std::string& json) {
  const auto packed = slice_object(json);
  if (!packed) return std::nullopt;
  if (packed->raw("encoded").empty()) return is_scene(json) ? std::optional(json) : std::nullopt;
  auto bytes = bytes_of_characters(packed->text("encoded"));
  return bytes && packed->flag("compressed") ? inflated(*bytes, kTextBytesMax) : bytes;
}

std::uint32_t number_at(std::string_view bytes, std::size_t at) {
  std::uint32_t number = 0;
  for (std::size_t i = at; i < at + 4; ++i)
    number = number << 8U | static_cast<unsigned char>(bytes[i]);
  return number;
}

/// The drawing on one line. `place`: of the packed drawing, for the message if it is damaged.
std::string whole_drawing(const std::string& packed, const std::string& place) {
  auto drawing = unpacked(packed);
  if (drawing && slice_object(*drawing)) return on_one_line(std::move(*drawing));
  throw UsageError(place + ": the drawing in this picture is damaged or cut off. Export the picture again");
}

/// The drawing in a PNG. A PNG has 8 bytes, then chunks: the size of the content, four letters, the content, a checksum.
std::optional<std::string> drawing_in_png(std::string_view bytes, const std::string& name) {
  constexpr std::size_t kStart = 8;
  constexpr std::size_t kAround = 12;
  for (std::size_t at = kStart; at + kAround <= bytes.size();) {
    const std::size_t size = number_at(bytes, at);
    if (size > bytes.size() - at - kAround) throw UsageError(name + ": the picture is cut off: its end is missing");
    const std::string_view content = bytes.substr(at + 8, size);
    const bool is_text = bytes.substr(at + 4, 4) == "tEXt";
    if (is_text && content.substr(0, content.find('\0')) == kMediaType) {
      return whole_drawing(characters_of_bytes(content.substr(std::min(kMediaType.size() + 1, size))), name);
    }
    at += kAround + size;
  }
  return std::nullopt;
}

/// The drawing in an SVG: base64 between two comments.
std::optional<std::string> drawing_in_svg(std::string_view svg, const std::string& name) {
  constexpr std::string_view kBegin = "<!-- payload-start -->";
  refuse_conflict(svg, name);
  const std::size_t begin = svg.find(kBegin);
  if (begin == std::string::npos) return std::nullopt;
  const std::string_view rest = svg.substr(begin + kBegin.size());
  std::string base64(rest.substr(0, rest.find("<!-- payload-end -->")));
  const auto is_space = [](char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; };
  base64.erase(std::remove_if(base64.begin(), base64.end(), is_space), base64.end());
  std::string json;
  if (!access::append_decoded(json, base64)) json.clear();
  // Version 1 wrote UTF-8, later ones write a byte for each character.
  const bool is_first = svg.find("<!-- payload-version:") == std::string::npos ||
                        svg.find("<!-- payload-version:1 -->") != std::string::npos;
  return whole_drawing(is_first ? json : characters_of_bytes(json),
                       name + ":" + std::to_string(line_number(svg, rest)));
}

}  // namespace

std::string text_of_drawing(std::string_view bytes, const std::string& name) {
  const bool png = is_png(bytes);
  std::string text = png ? std::string() : text_of_file(bytes, name);
  if (!png && !is_markup(text)) return text;
  if (auto drawing = png ? drawing_in_png(bytes, name) : drawing_in_svg(text, name)) return std::move(*drawing);
  if (!png && (text.find("<svg") == std::string::npos || text.find("<html") != std::string::npos)) {
    throw UsageError(name + ": HTML or XML, and not a drawing. If a download has saved a web page, get the raw file");
  }
  throw UsageError(
      name +
      ": a picture without a drawing in it. Save the drawing in Excalidraw as a file .excalidraw, or export the "
      "picture again with \"Embed scene\". As a picture it can be dropped on the board in a browser");
}

}  // namespace inkmesh::cli
