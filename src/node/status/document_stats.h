// What operators see of a node's documents.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::node {

/// Messages of clients that were neither stored nor passed on, by the reason.
struct DroppedMessages {
  std::uint64_t read_only = 0;   ///< edits of clients that may not write
  std::uint64_t invalid = 0;     ///< updates that Yjs could not read
  std::uint64_t too_large = 0;   ///< edits beyond a limit
  std::uint64_t not_stored = 0;  ///< edits that the node's store did not take
  std::uint64_t stateless = 0;   ///< stateless messages that no rule passes on, or that are too long
  std::uint64_t awareness = 0;   ///< names and cursors beyond a limit
};

/// Gauges, and counters since this process began.
struct DocumentStats {
  /// Each list names only this many drawings, those that were noted last.
  static constexpr std::size_t kNamedMax = 24;

  std::uint64_t open = 0;
  std::uint64_t people = 0;  ///< a client counts once for each document
  std::uint64_t bytes = 0;   ///< about the memory of open documents
  std::uint64_t merges = 0;
  /// Drawings whose documents have refused an edit, or a person, in the last 10 minutes because of their size.
  std::vector<Channel> too_large;
  /// Drawings whose documents took over 80 % of limits.document after an edit of the last 24 hours, and still do as far as this
  /// node knows.
  std::vector<Channel> nearly_full = {};
  DroppedMessages dropped = {};
};

}  // namespace inkmesh::node
