// Sizes as the cluster file has them.
#pragma once

#include <array>
#include <cstdint>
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

}  // namespace inkmesh
