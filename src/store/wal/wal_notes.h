// The meta entries in which a WalStore notes the state of its write-ahead log.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "inkmesh/effect.h"

namespace inkmesh::store {

/// The meta entry with the last generation of the WAL that LMDB has completely, in decimal. Only WalStore sees it.
constexpr const char* kCheckpointEntry = "journal";
/// The meta entry with position(), in decimal, without the entries of later generations.
constexpr const char* kPositionEntry = "appends";
/// The meta entry with shorter_segment_bytes(), but at most the usual size, in decimal. Empty after a shutdown that has left no stroke in the WAL.
constexpr const char* kSegmentsEntry = "segments";

/// The two entries must change in one commit, or recovery would count entries of the WAL twice or not at all.
inline std::vector<MetaEntry> checkpoint_entries(std::uint64_t generation, std::uint64_t position) {
  return {{kCheckpointEntry, std::to_string(generation)}, {kPositionEntry, std::to_string(position)}};
}

}  // namespace inkmesh::store
