// Hashes for tables in memory whose keys clients choose. Without the seed, nobody can pick keys that collide.
#pragma once

#include <cstdint>
#include <string_view>

#include "model/mix.h"

namespace inkmesh {

std::uint64_t keyed_hash(std::string_view bytes, std::uint64_t seed);

inline std::uint64_t keyed_hash(std::uint64_t number, std::uint64_t seed) {
  return core::mix(number ^ seed);
}

}  // namespace inkmesh
