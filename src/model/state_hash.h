// The hashes by which nodes compare their copies of a channel. The core and the store's index must agree on them, and so must all releases.
#pragma once

#include <cstdint>
#include <vector>

#include "inkmesh/index.h"
#include "inkmesh/stroke.h"
#include "model/mix.h"

namespace inkmesh::core {

/// The hash of one origin's head. 0 for seq 0. `origin_hash`: channel_hash() of the origin's name.
inline std::uint64_t head_hash(std::uint64_t origin_hash, Seq seq, std::uint64_t running_hash) {
  return seq == 0 ? 0 : mix(origin_hash ^ mix(seq ^ mix(running_hash)));
}
inline std::uint64_t head_hash(const Origin& origin, Seq seq, std::uint64_t running_hash) {
  return head_hash(channel_hash(origin), seq, running_hash);
}

/// The hash of all heads of a channel: equal copies have equal hashes. 0: there are none.
inline std::uint64_t state_hash_of(const std::vector<StoredHead>& heads) {
  std::uint64_t hash = 0;
  for (const StoredHead& head : heads)
    hash ^= head_hash(head.origin, head.seq, head.running_hash);
  return hash;
}

/// The hash of a channel and its strokes, as anti-entropy sums it up. 0: it has none.
inline std::uint64_t state_of(std::uint64_t hash_of_channel, std::uint64_t state_hash) {
  return state_hash == 0 ? 0 : mix(hash_of_channel ^ mix(state_hash));
}

}  // namespace inkmesh::core
