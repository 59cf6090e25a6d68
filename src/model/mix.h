// Numbers that look random, and are the same on all nodes and in all releases.
#pragma once

#include <cstdint>

namespace inkmesh::core {

/// A seeded stream of numbers: splitmix64 (Steele, Lea, Flood 2014).
class Random {
 public:
  explicit Random(std::uint64_t seed) : state_(seed) {}
  std::uint64_t next() {
    std::uint64_t z = (state_ += 0x9e3779b97f4a7c15U);
    z = (z ^ (z >> 30U)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27U)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31U);
  }

 private:
  std::uint64_t state_;
};

/// Spreads a hash's bits (the finalizer of splitmix64).
inline std::uint64_t mix(std::uint64_t value) {
  return Random(value).next();
}

}  // namespace inkmesh::core
