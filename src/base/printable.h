// Other people's text, such as the names of rooms and users, in a form that cannot control a terminal or reorder a line.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/hex.h"
#include "base/utf8.h"

namespace inkmesh {

/// True for control characters, bidirectional controls and invisible separators. The joiners U+200C and U+200D are not among them,
/// because Persian text and emoji need them.
inline bool is_unprintable(char32_t c) {
  return c < 0x20 || (c >= 0x7f && c <= 0x9f) || c == 0x61c || c == 0x200b || c == 0x200e || c == 0x200f ||
         (c >= 0x2028 && c <= 0x202e) || (c >= 0x2060 && c <= 0x206f) || c == 0xfeff;
}

/// Takes the first character off a text that is not empty. A byte that is not UTF-8 becomes '?'.
inline char32_t take_character(std::string_view& text) {
  const auto lead = static_cast<unsigned char>(text.front());
  const std::size_t size = lead < 0x80 ? 1 : utf8_multibyte(text.data(), text.data() + text.size());
  char32_t character = size == 0 ? U'?' : size == 1 ? char32_t{lead} : char32_t{lead} & (0x7fU >> size);
  for (std::size_t i = 1; i < size; ++i)
    character = character << 6U | (static_cast<unsigned char>(text[i]) & 0x3fU);
  text.remove_prefix(size == 0 ? 1 : size);
  return character;
}

/// Appends the character, or an escape such as `\u001b` if it is unprintable.
inline void append_printable(std::string& out, char32_t character) {
  if (!is_unprintable(character)) return append_utf8(out, character);
  out += "\\u" + hex_of(character, 4);
}

/// The text with unprintable characters as escapes, and each backslash doubled.
inline std::string printable(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const char32_t character = take_character(text);
    if (character == U'\\') out += '\\';
    append_printable(out, character);
  }
  return out;
}

/// The same JSON on one line, with unprintable characters as escapes. `json` must be valid.
inline std::string printable_json(std::string_view json) {
  std::string out;
  while (!json.empty()) {
    // JSON has characters below the space only between its tokens, and those above ASCII only in strings.
    if (const char32_t character = take_character(json); character >= U' ') append_printable(out, character);
  }
  return out;
}

}  // namespace inkmesh
