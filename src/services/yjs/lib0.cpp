#include "services/yjs/lib0.h"

#include <cstring>

#include "base/utf8.h"

namespace inkmesh::yjs {

const char* past_ascii(const char* at, const char* end) {
  constexpr std::uint64_t high_bits = 0x8080808080808080;
  for (std::uint64_t word = 0; end - at >= 8; at += 8) {
    std::memcpy(&word, at, sizeof word);
    if ((word & high_bits) != 0) break;
  }
  while (at != end && static_cast<unsigned char>(*at) < 0x80)
    ++at;
  return at;
}

std::string_view Lib0Reader::text(std::uint64_t& units) {
  const std::string_view text = bytes();
  const char* const end = text.data() + text.size();
  units = 0;
  for (const char* at = text.data(); at != end;) {
    const char* const ascii_end = past_ascii(at, end);
    units += static_cast<std::uint64_t>(ascii_end - at);
    at = ascii_end;
    if (at == end) break;
    const std::size_t length = utf8_multibyte(at, end);
    if (length == 0) {
      fail("a text that is not UTF-8");
      return {};
    }
    units += length == 4 ? 2 : 1;
    at += length;
  }
  return text;
}

void Lib0Reader::skip_any(unsigned levels) {
  const std::uint8_t kind = byte();
  if (!ok()) return;
  switch (kind) {
    case 127:  // undefined
    case 126:  // null
    case 121:  // false
    case 120:  // true
      return;
    case 125:
      skip_integer();
      return;
    case 124:  // float
      take(4);
      return;
    case 123:  // double
    case 122:  // BigInt
      take(8);
      return;
    case 119:
      text();
      return;
    case 118:  // object
    case 117:  // array
      if (levels == 0) fail(kTooDeep, true);
      for (std::uint64_t left = number(); left > 0 && ok(); --left) {
        if (kind == 118) text();
        skip_any(levels - 1);
      }
      return;
    case 116:
      bytes();
      return;
    default:
      fail("a value of an unknown kind");
  }
}

}  // namespace inkmesh::yjs
