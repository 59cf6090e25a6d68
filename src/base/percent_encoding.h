// Percent-encoding, as in addresses: `%2F` is a slash.
#pragma once

#include <cctype>
#include <charconv>
#include <cstddef>
#include <string>
#include <string_view>

#include "base/hex.h"

namespace inkmesh {

/// Appends the bytes that a text stands for. False: a `%` is not followed by two digits. It stays as it is.
inline bool append_percent_decoded(std::string& out, std::string_view text) {
  bool is_valid = true;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::string_view digits = text.substr(at + 1, 2);
    unsigned char byte = 0;
    const bool is_byte =
        std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16).ptr - digits.data() == 2;
    if (text[at] == '%' && is_byte) {
      out += static_cast<char>(byte);
      at += 2;
    } else {
      out += text[at];
      is_valid = is_valid && text[at] != '%';
    }
  }
  return is_valid;
}

/// The text for a part of an address: every byte but `A-Z a-z 0-9 _ . -` is encoded.
inline std::string percent_encoded(std::string_view text) {
  constexpr std::string_view marks = "_.-";
  std::string out;
  for (const char c : text) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (letter || marks.find(c) != std::string_view::npos) {
      out += c;
      continue;
    }
    out += '%';
    for (const char digit : hex_of(static_cast<unsigned char>(c), 2))
      out += static_cast<char>(std::toupper(digit));
  }
  return out;
}

}  // namespace inkmesh
