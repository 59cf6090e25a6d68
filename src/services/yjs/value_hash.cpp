#include "services/yjs/value_hash.h"

#include <charconv>
#include <cmath>
#include <cstring>
#include <functional>
#include <string>

#include "base/json_scanner.h"

namespace inkmesh::yjs {
namespace {

constexpr unsigned kHashedJsonLevels = 16;

/// `kind` tells the types of values apart.
std::uint64_t hash_of_text(char kind, std::string_view text) {
  return std::hash<std::string_view>()(text) + static_cast<unsigned char>(kind);
}

std::uint64_t hash_of_pair(std::uint64_t first, std::uint64_t second) {
  const std::uint64_t both[] = {first, second};
  return hash_of_text(',', {reinterpret_cast<const char*>(both), sizeof both});
}

std::uint64_t hash_of_number(double number) {
  return std::isnan(number) ? hash_of_text('0', "NaN") : std::hash<double>()(number);
}

template <typename Number, typename Bits>
double read_big_endian(Lib0Reader& in) {
  Bits bits = 0;
  for (const char byte : in.take(sizeof bits))
    bits = bits << 8U | static_cast<unsigned char>(byte);
  Number number;
  std::memcpy(&number, &bits, sizeof number);
  return static_cast<double>(number);
}

/// Its first byte has the sign and six bits.
double read_signed(Lib0Reader& in) {
  const std::uint8_t first = in.byte();
  const auto size = static_cast<double>((first & 0x3FU) | (first < 0x80 ? 0 : in.number() << 6U));
  return (first & 0x40U) != 0 ? -size : size;
}

std::uint64_t hash_of_slice(const JsonSlice& value, unsigned levels) {
  if (value.kind == JsonKind::string) return hash_of_text('"', json_unescape(value.text).value_or(""));
  if (value.kind == JsonKind::number) {
    double number = 0;
    std::from_chars(value.text.data(), value.text.data() + value.text.size(), number);
    return hash_of_number(number);
  }
  if (value.kind != JsonKind::array && value.kind != JsonKind::object) return hash_of_text('.', value.text);
  std::uint64_t hash = hash_of_text(value.text.front(), {});
  if (levels == 0) return hash;
  JsonScanner scanner(value.text, kDepthMax);
  JsonSlice inner;
  if (value.kind == JsonKind::array) {
    for (scanner.begin_array(); scanner.next_element() && scanner.value(inner);)
      hash = hash_of_pair(hash, hash_of_slice(inner, levels - 1));
    return hash;
  }
  std::string_view key;
  for (scanner.begin_object(); scanner.next_member(key) && scanner.value(inner);)
    hash += hash_of_pair(hash_of_slice({key, JsonKind::string}, 0), hash_of_slice(inner, levels - 1));
  return hash;
}

}  // namespace

std::uint64_t hash_of_any(Lib0Reader& in) {
  const std::uint8_t kind = in.byte();
  std::uint64_t hash = hash_of_text(static_cast<char>(kind), {});
  switch (kind) {
    case 125:
      return hash_of_number(read_signed(in));
    case 124:
      return hash_of_number(read_big_endian<float, std::uint32_t>(in));
    case 123:
      return hash_of_number(read_big_endian<double, std::uint64_t>(in));
    case 122:
      return hash_of_number(read_big_endian<std::int64_t, std::uint64_t>(in));
    case 119:  // text
    case 116:  // bytes
      return hash_of_text(static_cast<char>(kind), in.bytes());
    case 118:  // object
      for (std::uint64_t left = in.number(); left > 0; --left) {
        const std::uint64_t key = hash_of_text('"', in.bytes());
        hash += hash_of_pair(key, hash_of_any(in));
      }
      return hash;
    case 117:  // array
      for (std::uint64_t left = in.number(); left > 0; --left)
        hash = hash_of_pair(hash, hash_of_any(in));
      return hash;
    default:
      return hash;
  }
}

std::uint64_t hash_of_json(std::string_view text) {
  JsonScanner scanner(text, kDepthMax);
  JsonSlice value;
  return scanner.value(value) ? hash_of_slice(value, kHashedJsonLevels) : hash_of_text('.', text);
}

}  // namespace inkmesh::yjs
