// The marker in the data of each stroke. It identifies a delivery: publisher, number and scheduled send time.
//
//   {"m":"@pppppp.ssssssss.tttttttttttttttt@","pts":[[12,40],…]}
//
// p: publisher; s: sequence number from 1; t: nanoseconds of CLOCK_MONOTONIC; all in lower-case hexadecimal. JSON
// escaping does not change it, and the pattern appears nowhere else in a stroke.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace inkmesh::bench {

struct Mark {
  std::uint32_t publisher = 0;
  std::uint32_t seq = 0;
  std::uint64_t due_ns = 0;  ///< the scheduled send time; in a closed loop, the real one
};

constexpr std::size_t kMarkBytes = 1 + 6 + 1 + 8 + 1 + 16 + 1;

void append_mark(const Mark& mark, std::string& out);

/// Finds the first marker at or after `from` and moves `from` behind it. False if there is none.
bool next_mark(std::string_view bytes, std::size_t& from, Mark& mark);

}  // namespace inkmesh::bench
