// Hexadecimal digits in lower case.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace inkmesh {

constexpr std::string_view kHexDigits = "0123456789abcdef";

/// The last `digits` digits of the number, at most 16, with leading zeros.
inline std::string hex_of(std::uint64_t number, unsigned digits) {
  std::string text;
  while (digits-- > 0)
    text += kHexDigits[number >> (4 * digits) & 15U];
  return text;
}

/// Two digits for each byte.
inline std::string hex_of(std::string_view bytes) {
  std::string text;
  for (const char byte : bytes)
    text += hex_of(static_cast<unsigned char>(byte), 2);
  return text;
}

}  // namespace inkmesh
