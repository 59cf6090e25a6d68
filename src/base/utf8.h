// Checks and writes UTF-8.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace inkmesh {

/// The length (2 to 4 bytes) of the well-formed multi-byte character at `at`, or 0 if there is none: a stray or
/// missing continuation byte, an overlong form, a surrogate, a code point past U+10FFFF. `at` < `end`.
inline std::size_t utf8_multibyte(const char* at, const char* end) {
  const auto byte = [at](std::size_t i) { return static_cast<unsigned char>(at[i]); };
  const auto continues = [&byte](std::size_t i) { return (byte(i) & 0xC0U) == 0x80U; };
  const auto left = static_cast<std::size_t>(end - at);
  const unsigned char lead = byte(0);
  if (lead < 0xC2) return 0;
  if (lead < 0xE0) return left >= 2 && continues(1) ? 2 : 0;
  if (lead < 0xF0) {
    if (left < 3 || !continues(1) || !continues(2)) return 0;
    const bool overlong = lead == 0xE0 && byte(1) < 0xA0;
    const bool surrogate = lead == 0xED && byte(1) > 0x9F;
    return overlong || surrogate ? 0 : 3;
  }
  if (lead > 0xF4 || left < 4 || !continues(1) || !continues(2) || !continues(3)) return 0;
  const bool overlong = lead == 0xF0 && byte(1) < 0x90;
  const bool too_large = lead == 0xF4 && byte(1) > 0x8F;
  return overlong || too_large ? 0 : 4;
}

inline bool is_utf8(std::string_view text) {
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at != end;) {
    const std::size_t bytes = static_cast<unsigned char>(*at) < 0x80 ? 1 : utf8_multibyte(at, end);
    if (bytes == 0) return false;
    at += bytes;
  }
  return true;
}

inline void append_utf8(std::string& out, char32_t character) {
  if (character < 0x80) {
    out += static_cast<char>(character);
    return;
  }
  const unsigned more = character < 0x800 ? 1 : character < 0x10000 ? 2 : 3;
  out += static_cast<char>((0xff00U >> (more + 1) & 0xffU) | character >> 6U * more);
  for (unsigned i = more; i-- > 0;)
    out += static_cast<char>(0x80U | (character >> 6U * i & 0x3fU));
}

/// The first characters of a text, as far as they fit.
inline std::string shortened(const std::string& text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t end = bytes_max;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xC0U) == 0x80U)
    --end;
  return text.substr(0, end);
}

}  // namespace inkmesh
