// Sizes as the cluster file has them, and for people.
#pragma once

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

namespace inkmesh {

struct SizeUnit {
  std::string_view name;
  unsigned shift;  ///< the unit has 2^shift bytes
};
/// The largest one first.
inline constexpr std::array<SizeUnit, 5> kSizeUnits{{{"TiB", 40}, {"GiB", 30}, {"MiB", 20}, {"KiB", 10}, {"B", 0}}};

/// In the largest unit that gives a whole number: "64MiB".
inline std::string format_size(std::uint64_t bytes) {
  for (const SizeUnit& unit : kSizeUnits) {
    const std::uint64_t one = std::uint64_t{1} << unit.shift;
    if (bytes >= one && bytes % one == 0) return std::to_string(bytes / one) + std::string(unit.name);
  }
  return "0B";
}

/// Rounded for people: "1.5 MiB".
inline std::string size_text(std::uint64_t bytes) {
  // Never in bytes.
  const SizeUnit& unit = *std::find_if(kSizeUnits.begin(), kSizeUnits.end() - 2,
                                       [bytes](const SizeUnit& each) { return bytes >> each.shift != 0; });
  std::array<char, 32> digits{};
  std::snprintf(digits.data(), digits.size(), "%.1f ",
                std::ldexp(static_cast<double>(bytes), -static_cast<int>(unit.shift)));
  return digits.data() + std::string(unit.name);
}

}  // namespace inkmesh
