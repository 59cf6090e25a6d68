// Base64url without padding (RFC 4648, section 5).
#pragma once

#include <string>
#include <string_view>

namespace inkmesh {

inline std::string base64_url(std::string_view bytes) {
  constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string text;
  unsigned bits = 0;
  unsigned waiting = 0;
  for (const char c : bytes) {
    bits = bits << 8U | static_cast<unsigned char>(c);
    for (waiting += 8; waiting >= 6; waiting -= 6)
      text += kDigits[bits >> (waiting - 6) & 63U];
  }
  if (waiting > 0) text += kDigits[bits << (6 - waiting) & 63U];
  return text;
}

}  // namespace inkmesh
