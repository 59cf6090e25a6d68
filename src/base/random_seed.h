// Seeds that differ in each process and cannot be guessed.
#pragma once

#include <cstdint>
#include <random>

namespace inkmesh {

inline std::uint64_t random_seed() {
  std::random_device device;
  return std::uint64_t{device()} << 32U | device();
}

}  // namespace inkmesh
