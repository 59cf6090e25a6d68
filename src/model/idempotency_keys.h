// Strokes whose client and op a node has derived from an `Idempotency-Key`. Such ops are random, so each takes a range of its own in a gap.
// A channel with a limit in `keep` would grow forever by them, so its gaps forget the keys of expired strokes.
//
// Nodes forget a key at different times. So no node takes a stroke for a duplicate of an expired one with the same key: a true duplicate
// expires soon anyway.
#pragma once

#include <cstdint>
#include <string_view>

#include "inkmesh/effect.h"
#include "inkmesh/range_set.h"
#include "inkmesh/stroke.h"

namespace inkmesh::core {

/// A key is known for at least this time after its stroke.
constexpr MonotonicMs kKeyLifetimeMs = 3'600'000;
/// The client of a key is this text, two hexadecimal digits, and with `auth` the suffix of its user.
constexpr std::string_view kKeyClientStart = "key-";
/// Lower ops come from a counter. Those of keys, clocks and random numbers are higher.
constexpr Op kCountedOpMax = Op{1} << 32;

bool is_of_key(std::string_view client, Op op);
/// The origin's strokes have expired up to this number. `removes`: all that the channel's removals list, or their permanent part.
Seq expired_upto(const RangeSet& removes, std::string_view origin);

/// As compacted(), but gaps of expired strokes forget their keys if they are older than Compact::keys_since. Sets Compacted::has_keys.
/// `forgotten`: see add_forgotten().
Strokes compacted_without_old_keys(const Strokes& strokes, const RangeSet& removed, const RangeSet& forgotten,
                                   const Compact& compact, std::uint64_t& running_hash, Compacted& answer);
/// The ops that the gaps of `old` have, and those of `now` do not.
RangeSet forgotten_ops(const Strokes& old, const Strokes& now);

}  // namespace inkmesh::core
