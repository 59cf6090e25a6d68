// The fields of the store's records and log entries, for their encoders and decoders.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "inkmesh/types.h"

namespace inkmesh::store {

static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "numbers are copied as they are in memory");

constexpr std::size_t kChecksumBytes = 8;

inline bool in_range(std::uint64_t number, std::uint64_t min) {
  return number >= min && number <= kNumberMax;
}

template <typename Number>
void append_number(std::string& out, Number number) {
  out.append(reinterpret_cast<const char*>(&number), sizeof number);
}

/// `text`: at most 255 bytes.
inline void append_short_text(std::string& out, std::string_view text) {
  out.push_back(static_cast<char>(text.size()));
  out.append(text);
}

/// Reads a payload. After a read past its end good() is false, and all that follows is empty or 0.
class PayloadReader {
 public:
  explicit PayloadReader(std::string_view bytes) : bytes_(bytes) {}

  bool good() const {
    return good_;
  }
  bool at_end() const {
    return bytes_.empty();
  }
  std::string_view bytes(std::size_t size) {
    if (!good_ || size > bytes_.size()) {
      good_ = false;
      return {};
    }
    const std::string_view taken = bytes_.substr(0, size);
    bytes_.remove_prefix(size);
    return taken;
  }
  std::string_view name() {
    return bytes(number<std::uint8_t>());
  }
  /// All that is left.
  std::string_view rest() {
    return bytes(bytes_.size());
  }
  template <typename Number = std::uint64_t>
  Number number() {
    Number number = 0;
    const std::string_view taken = bytes(sizeof number);
    if (good_) std::memcpy(&number, taken.data(), sizeof number);
    return number;
  }
  /// Below 2^56, so that sums of a few such numbers cannot overflow.
  std::uint64_t varint() {
    std::uint64_t sum = 0;
    for (unsigned shift = 0; shift < 56; shift += 7) {
      const auto byte = number<std::uint8_t>();
      sum |= std::uint64_t{byte & 0x7FU} << shift;
      if ((byte & 0x80U) == 0) return sum;
    }
    good_ = false;
    return 0;
  }

 private:
  std::string_view bytes_;
  bool good_ = true;
};

/// A record of format 5 says what it holds, so that a repair can use it without knowing its table. Its checksum is followed by a u64 with
/// its first seq or op, and this letter in the highest byte. Earlier formats have a number below 2^53 there.
enum class RecordKind : std::uint8_t { strokes = 's', history = 'h', ops = 'o' };

inline void append_first(std::string& out, RecordKind kind, std::uint64_t first) {
  append_number(out, first | static_cast<std::uint64_t>(kind) << 56U);
}

/// Skips the checksum, and returns the first number. Nothing: the record is of another kind or an earlier format.
inline std::optional<std::uint64_t> take_first(PayloadReader& value, RecordKind kind) {
  value.bytes(kChecksumBytes);
  const std::uint64_t first = value.number() ^ static_cast<std::uint64_t>(kind) << 56U;
  return in_range(first, 1) ? std::optional(first) : std::nullopt;
}

}  // namespace inkmesh::store
