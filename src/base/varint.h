// Numbers in few bytes: 7 bits in each, the lowest first. The highest bit of a byte says that another one follows.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace inkmesh {

inline void put_varint(std::string& out, std::uint64_t number) {
  for (; number >= 0x80; number >>= 7U)
    out.push_back(static_cast<char>(number | 0x80U));
  out.push_back(static_cast<char>(number));
}

/// Removes a number from the begin of `bytes`. Only for what put_varint() has written for certain: nothing is checked.
inline std::uint64_t take_own_varint(std::string_view& bytes) {
  std::uint64_t number = 0;
  for (unsigned shift = 0;; shift += 7) {
    const auto byte = static_cast<unsigned char>(bytes.front());
    bytes.remove_prefix(1);
    number |= std::uint64_t{byte & 0x7FU} << shift;
    if ((byte & 0x80U) == 0) return number;
  }
}

}  // namespace inkmesh
