// The clocks of Yjs. Each Yjs client (a page load has one) numbers what it inserts: letter by letter, value by value. Its
// next number is its clock. An inserted thing is named by its client and clock for ever, and a document is known by the
// clocks that it has.
//
// Everything in src/yjs is pure: no sockets, threads, clock or disk. Objects belong to one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::yjs {

/// A random number, 0 to kNumberMax.
using YjsClient = std::uint64_t;
/// 0 to kNumberMax. A string takes as many clocks as it has units of UTF-16: an emoji takes two.
using Clock = std::uint64_t;

/// One inserted letter, value or type.
struct Id {
  YjsClient client = 0;
  Clock clock = 0;

  friend bool operator==(const Id& a, const Id& b) {
    return a.client == b.client && a.clock == b.clock;
  }
  friend bool operator!=(const Id& a, const Id& b) {
    return !(a == b);
  }
  /// The order in which Yjs writes: the largest client first, each from its first clock.
  friend bool operator<(const Id& a, const Id& b) {
    return a.client != b.client ? a.client > b.client : a.clock < b.clock;
  }
};

/// The clocks `first.clock` to `end` - 1 of a client. Never empty.
struct ClockRange {
  Id first;
  Clock end = 0;

  friend bool operator==(const ClockRange& a, const ClockRange& b) {
    return a.first == b.first && a.end == b.end;
  }
};

/// A set of clocks. Adding a range and asking for one take a time that grows with the logarithm of the number of ranges.
class ClockSet {
 public:
  /// The begin of each range, and its end. Ranges neither overlap nor touch.
  using Ranges = std::map<Id, Clock>;

  void add(ClockRange range);
  /// True when the set has all clocks of `range`.
  bool has(const ClockRange& range) const;
  /// How many clocks of `range` the set has.
  Clock count(const ClockRange& range) const;
  /// The first range that ends after `id`: it has `id`, or lies behind it.
  Ranges::const_iterator at_or_after(const Id& id) const;

  const Ranges& ranges() const {
    return ranges_;
  }
  friend bool operator==(const ClockSet& a, const ClockSet& b) {
    return a.ranges_ == b.ranges_;
  }

 private:
  Ranges ranges_;
};

/// The most structs and deleted ranges of an update, together, and the most clients of a state vector. A struct takes
/// about 100 bytes of memory.
constexpr std::size_t kPartsMax = 400'000;

/// Why bytes are refused.
struct Refusal {
  const char* reason;      ///< a text for people, without a full stop. It lives as long as the program
  bool too_large = false;  ///< the bytes are right, but have more parts than a node reads. False: they are malformed
};

/// For each client the first clock that a document lacks. By client, the largest first; each client once, with a clock
/// above 0.
using StateVector = std::vector<Id>;

/// Reads what Yjs writes with encodeStateVector(), the content of sync step 1.
std::variant<StateVector, Refusal> read_state_vector(std::string_view bytes);
std::string write_state_vector(const StateVector& vector);

}  // namespace inkmesh::yjs
