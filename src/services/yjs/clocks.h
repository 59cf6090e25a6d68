// The clocks of Yjs. Each Yjs client (a page load has one) numbers what it inserts: letter by letter, value by value. Its
// next number is its clock. An inserted thing is named by its client and clock forever, and a document is known by the
// clocks that it has.
//
// Everything in src/services/yjs is pure: no sockets, threads, clock or disk. Objects belong to one thread at a time.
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

using ClockRanges = std::vector<ClockRange>;

/// Adds a range at the end, or extends the last range if the new one continues it.
void append(ClockRanges& ranges, const ClockRange& range);
/// Afterwards the ranges are ordered by id, and neither overlap nor touch. Parameters named `sorted` must be like that.
void sort_and_join(ClockRanges& ranges);
/// The first range that ends after `id`: it has `id`, or lies behind it.
ClockRanges::const_iterator at_or_after(const ClockRanges& sorted, const Id& id);
/// True when one of `sorted` has all clocks of `range`.
bool covers(const ClockRanges& sorted, const ClockRange& range);
/// True when one of `sorted` has a clock of `range`.
bool overlaps(const ClockRanges& sorted, const ClockRange& range);

/// The union of ranges that come in any order. Repeated ranges do not increase its memory.
class RangeCollector {
 public:
  void add(const ClockRange& range);
  /// As after sort_and_join(). The collector is empty afterwards.
  ClockRanges take();
  /// At least the size of take().
  std::size_t size() const {
    return ranges_.size();
  }

 private:
  ClockRanges ranges_;
  std::size_t joined_ = 0;  ///< the size after the last sort_and_join()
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
  /// The clocks of `sorted` that the set lacks.
  ClockRanges missing(const ClockRanges& sorted) const;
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

/// The most structs and deleted ranges, together, that are in memory at once: a struct takes about 100 bytes.
/// Also the most clients of a state vector.
constexpr std::size_t kPartsMax = 400'000;

/// Why bytes are refused.
struct Refusal {
  const char* reason;      ///< a text for people, without a full stop. It lives as long as the program
  bool too_large = false;  ///< the bytes exceed a limit, which `reason` names. False: they are malformed
};

/// For each client the first clock that a document lacks. By client, the largest first; each client once, with a clock
/// above 0.
using StateVector = std::vector<Id>;

/// The first clock of `client` that a document with this vector lacks.
Clock clock_of(const StateVector& vector, YjsClient client);

/// What both documents have, and what at least one of them has.
StateVector common_part(const StateVector& a, const StateVector& b);
StateVector united(const StateVector& a, const StateVector& b);

/// Reads what Yjs writes with encodeStateVector(), the content of sync step 1.
std::variant<StateVector, Refusal> read_state_vector(std::string_view bytes);
std::string write_state_vector(const StateVector& vector);

}  // namespace inkmesh::yjs
