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

/// The drawing in a PNG. A PNG has 8 bytes, then chunks: the size of the content, four letters, the content, a checksum.
std::optional<std::string> drawing_in_png(std::string_view bytes) {
  constexpr std::size_t kStart = 8;
  constexpr std::size_t kAround = 12;
  for (std::size_t at = kStart; at + kAround <= bytes.size();) {
    const std::size_t size = number_at(bytes, at);
    if (size > bytes.size() - at - kAround) return std::nullopt;
    const std::string_view content = bytes.substr(at + 8, size);
    const bool is_text = bytes.substr(at + 4, 4) == "tEXt";
    if (is_text && content.substr(0, content.find('\0')) == kMediaType) {
      return unpacked(characters_of_bytes(content.substr(kMediaType.size() + 1)));
    }
    at += kAround + size;
  }
  return std::nullopt;
}

/// The drawing in an SVG: base64 between two comments.
std::optional<std::string> drawing_in_svg(const std::string& svg) {
  constexpr std::string_view kBegin = "<!-- payload-start -->";
  const std::size_t begin = svg.find(kBegin);
  const std::size_t end = svg.find("<!-- payload-end -->");
  if (begin == std::string::npos || end == std::string::npos || end < begin) return std::nullopt;
  std::string base64 = svg.substr(begin + kBegin.size(), end - begin - kBegin.size());
  base64.erase(std::remove_if(base64.begin(), base64.end(), [](char c) { return c == ' ' || c == '\n' || c == '\r'; }),
               base64.end());
  std::string json;
  if (!access::append_decoded(json, base64)) return std::nullopt;
  // Version 1 wrote UTF-8, later ones write a byte for each character.
  const bool is_first = svg.find("<!-- payload-version:") == std::string::npos ||
                        svg.find("<!-- payload-version:1 -->") != std::string::npos;
  return unpacked(is_first ? json : characters_of_bytes(json));
}

}  // namespace

bool has_scene(std::string_view svg) {
  return svg.find("payload-type:" + std::string(kMediaType)) != std::string_view::npos;
}

std::string text_of_drawing(std::string_view bytes, const std::string& name) {
  const bool png = is_png(bytes);
  std::string text = png ? std::string() : text_of_file(bytes, name);
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (!png && (first == std::string::npos || text[first] != '<')) return text;
  if (auto drawing = png ? drawing_in_png(bytes) : drawing_in_svg(text)) return std::move(*drawing);
  throw UsageError(
      name +
      ": a picture without a drawing in it. Save the drawing in Excalidraw as a file .excalidraw, or export the "
      "picture again with \"Embed scene\". As a picture it can be dropped on the board in a browser");
}

}  // namespace inkmesh::cli
