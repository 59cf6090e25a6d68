// Numbers, texts and bytes as lib0 writes them, the encoding library of Yjs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "inkmesh/types.h"
#include "services/yjs/clocks.h"

namespace inkmesh::yjs {

/// The levels of values within values. Yjs reads them by recursion, so some thousand levels overflow the stack of a browser.
constexpr unsigned kDepthMax = 1'000;
constexpr const char* kTooDeep = "a value that is nested more than 1,000 levels deep";

/// Reads from the begin of `bytes`. After a fault all reads return zeros and empty texts, so callers look at ok() in
/// loops and at the end.
class Lib0Reader {
 public:
  explicit Lib0Reader(std::string_view bytes) : at_(bytes.data()), end_(bytes.data() + bytes.size()) {}

  bool ok() const {
    return refusal_.reason == nullptr;
  }
  const Refusal& refusal() const {
    return refusal_;
  }
  /// Remembers the first fault.
  void fail(const char* reason, bool too_large = false) {
    if (ok()) refusal_ = {reason, too_large};
    at_ = end_;
  }
  bool at_end() const {
    return at_ == end_;
  }
  const char* position() const {
    return at_;
  }
  /// What was read since `begin`, a position().
  std::string_view since(const char* begin) const {
    return {begin, static_cast<std::size_t>(at_ - begin)};
  }

  std::uint8_t byte() {
    if (at_ == end_) {
      fail("it ends too early");
      return 0;
    }
    return static_cast<std::uint8_t>(*at_++);
  }
  /// A number up to kNumberMax.
  std::uint64_t number() {
    const std::uint8_t first = byte();
    return first < 0x80 ? first : longer_number(first & 0x7FU, 7);
  }
  /// An integer with a sign, which is not returned.
  void skip_integer() {
    const std::uint8_t first = byte();
    if (first >= 0x80) longer_number(first & 0x3FU, 6);
  }
  std::string_view take(std::uint64_t size) {
    if (size > static_cast<std::uint64_t>(end_ - at_)) {
      fail("it ends too early");
      return {};
    }
    at_ += size;
    return {at_ - size, static_cast<std::size_t>(size)};
  }
  std::string_view bytes() {
    return take(number());
  }
  /// Well-formed UTF-8: lib0 throws an error for other texts.
  std::string_view text() {
    std::uint64_t units = 0;
    return text(units);
  }
  /// `units`: its length in UTF-16.
  std::string_view text(std::uint64_t& units);
  /// A value of the encoding "any", which is not returned. `levels`: how many may be within each other.
  void skip_any(unsigned levels = kDepthMax);

 private:
  std::uint64_t longer_number(std::uint64_t number, unsigned shift) {
    for (std::uint8_t next = 0x80; next >= 0x80; shift += 7) {
      next = byte();
      number |= std::uint64_t{next & 0x7FU} << shift;
      if (shift > 49 || number > kNumberMax) {
        fail("a number above 2^53");
      }
    }
    return ok() ? number : 0;
  }

  const char* at_;
  const char* end_;
  Refusal refusal_{nullptr};
};

/// The first byte past the ASCII characters at `at`.
const char* past_ascii(const char* at, const char* end);

inline void put_number(std::string& out, std::uint64_t number) {
  constexpr std::size_t kBytesMax = 10;
  char bytes[kBytesMax];
  std::size_t size = 0;
  for (; number >= 0x80; number >>= 7U)
    bytes[size++] = static_cast<char>(number | 0x80U);
  bytes[size++] = static_cast<char>(number);
  out.append(bytes, size);
}

/// The bytes that put_number() writes.
inline std::size_t number_bytes(std::uint64_t number) {
  std::size_t size = 1;
  for (; number >= 0x80; number >>= 7U)
    ++size;
  return size;
}

/// Bytes or a text, behind their length.
inline void put_bytes(std::string& out, std::string_view bytes) {
  put_number(out, bytes.size());
  out += bytes;
}

}  // namespace inkmesh::yjs
