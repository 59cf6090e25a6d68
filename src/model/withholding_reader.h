// Reads a store for clients and peers: strokes that were removed permanently come as gaps, also while the store still has them.
//
// The store keeps such a stroke until another home has the removal (core/retention/compaction.h). So a peer can get the gap, and
// never the removal. Therefore the gap names itself under the removal's mark: a node that has a mark without a removal publishes
// one (add_unnamed()). The gap has the running hash and the op of its stroke, so a peer stores it like any other.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "model/known_hashes.h"

namespace inkmesh::core {

/// The gap that is sent in place of a stroke that `forgotten` has. `hash_before`: the running hash before the stroke.
StrokePtr marked_gap(const StrokePtr& stroke, const RangeSet& forgotten, std::uint64_t hash_before);

/// Not thread-safe.
class WithholdingReader {
 public:
  /// Reads what is stored. It sets ReadDone::forgotten for every Read.
  using ReadStored = std::function<ReadDone(const Read&)>;

  explicit WithholdingReader(ReadStored read_stored) : read_stored_(std::move(read_stored)) {}

  ReadDone read(const Read& read);

 private:
  /// Returns false if a compaction has replaced strokes of the page meanwhile.
  bool withhold(const Read& read, ReadDone& done);
  /// The running hash before that stroke; kUnknownHash if an earlier record is damaged. Nothing: a gap has taken the stroke's place.
  std::optional<std::uint64_t> hash_before(const Stroke& stroke);

  const ReadStored read_stored_;
  KnownHashes hashes_{1024};  ///< at the starts of recent pages
};

}  // namespace inkmesh::core
