// Data for tests that depend on how strokes compress. The store does not parse it. Equal seeds give equal data.
#pragma once

#include <cstdint>
#include <cstring>
#include <string>

#include "fixture.h"

namespace inkmesh::store {

/// SplitMix64. Seeding a standard generator would take longer than making a stroke.
inline std::uint64_t next_random(std::uint64_t& state) {
  std::uint64_t bits = state += 0x9e3779b97f4a7c15;
  bits = (bits ^ (bits >> 30U)) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 27U)) * 0x94d049bb133111eb;
  return bits ^ (bits >> 31U);
}

/// So much noise exceeds a page: the stroke is a run of its own, and its bytes are in the file as they are.
constexpr std::size_t kOwnRunBytes = 4'100;

/// Bytes that do not compress.
inline std::string noise(std::size_t bytes, std::uint64_t seed) {
  std::string data(bytes + sizeof seed, '\0');
  for (char *at = data.data(), *end = at + bytes; at < end; at += sizeof seed) {
    const std::uint64_t bits = next_random(seed);
    std::memcpy(at, &bits, sizeof bits);
  }
  data.resize(bytes);
  return data;
}

/// A path through random points, of about that size. It compresses to about half.
inline std::string pen_data(std::size_t bytes, std::uint64_t seed) {
  std::string data = R"({"tool":"pen","points":[0)";
  while (data.size() + 4 < bytes)
    data.append(",").append(std::to_string(next_random(seed) % 2'000));
  return data + "]}";
}

/// Like make_append(), with `data_of(seq)` as each stroke's data.
template <typename DataOf>
Append append_with(const Channel& channel, const Origin& origin, Seq first, Seq last, const DataOf& data_of) {
  Append append;
  std::uint64_t running_hash = 0;
  for (Seq seq = first; seq <= last; ++seq) {
    const StrokePtr stroke = make_stroke(channel, origin, seq, data_of(seq));
    running_hash = next_running_hash(running_hash, *stroke);
    append.items.push_back({stroke, running_hash});
  }
  return append;
}

inline Append make_noise(const Channel& channel, const Origin& origin, Seq first, Seq last, std::size_t bytes) {
  return append_with(channel, origin, first, last, [bytes](Seq seq) { return noise(bytes, seq); });
}

/// Each stroke has `marker` and a path of 190 bytes. Compression hides the marker from a plain search.
inline Append make_pen_strokes(const Channel& channel, const Origin& origin, Seq first, Seq last,
                               const std::string& marker = {}) {
  const std::uint64_t seed = channel_hash(channel + origin);
  return append_with(channel, origin, first, last, [&](Seq seq) { return marker + pen_data(190, seed + seq); });
}

}  // namespace inkmesh::store
