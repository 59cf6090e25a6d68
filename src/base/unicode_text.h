// Text files as editors and shells save them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "base/utf8.h"

namespace inkmesh {

enum class TextEncoding { utf8, utf16_little, utf16_big };

/// Recognizes UTF-16 by its byte order mark, or by two ASCII characters at its beginning. Everything else counts as UTF-8.
inline TextEncoding encoding_of(std::string_view bytes) {
  if (bytes.size() < 4) return TextEncoding::utf8;
  const auto is_zero = [bytes](std::size_t at) { return bytes[at] == '\0'; };
  const bool is_little = bytes.substr(0, 2) == "\xFF\xFE" || (!is_zero(0) && is_zero(1) && is_zero(3));
  // UTF-32 begins like UTF-16 with a zero character behind it.
  if (is_little && !(is_zero(2) && is_zero(3))) return TextEncoding::utf16_little;
  const bool is_big = bytes.substr(0, 2) == "\xFE\xFF" || (is_zero(0) && !is_zero(1) && is_zero(2));
  return is_big ? TextEncoding::utf16_big : TextEncoding::utf8;
}

/// The text without a byte order mark, and converted if it is UTF-16. Half of a surrogate pair becomes U+FFFD.
inline std::string as_utf8(std::string_view bytes) {
  const TextEncoding encoding = encoding_of(bytes);
  std::string text(encoding == TextEncoding::utf8 ? bytes : std::string_view());
  const std::size_t high = encoding == TextEncoding::utf16_little ? 1 : 0;
  const auto unit = [&](std::size_t at) -> char32_t {
    if (at + 1 >= bytes.size()) return 0;
    return char32_t{static_cast<unsigned char>(bytes[at + high])} << 8U |
           static_cast<unsigned char>(bytes[at + 1 - high]);
  };
  for (std::size_t at = 0; encoding != TextEncoding::utf8 && at + 1 < bytes.size(); at += 2) {
    char32_t character = unit(at);
    if ((character & 0xFC00U) == 0xD800U && (unit(at + 2) & 0xFC00U) == 0xDC00U) {
      at += 2;
      character = 0x10000U + ((character & 0x3FFU) << 10U | (unit(at) & 0x3FFU));
    } else if ((character & 0xF800U) == 0xD800U) {
      character = 0xFFFD;
    }
    append_utf8(text, character);
  }
  constexpr std::string_view mark = "\xEF\xBB\xBF";
  if (text.compare(0, mark.size(), mark) == 0) text.erase(0, mark.size());
  return text;
}

}  // namespace inkmesh
