// The settings of a node's documents.
#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/cursor.h"
#include "inkmesh/types.h"

namespace inkmesh::node {

/// From the cluster file. They may change while documents are open.
struct DocumentSettings {
  LimitSettings limits;
  std::vector<DocumentRule> rules = {};
};

/// Core::visible().
using VisibleStrokes = std::function<Cursor(const Channel&)>;

/// The sizes from which documents are worked on differently. Tests choose smaller ones.
struct DocumentSizes {
  std::size_t merge_edits = 500;  ///< that came since the last merge: then nodes merge
  /// More of updates take some milliseconds, and are a DocumentJob.
  std::size_t read_here_bytes = std::size_t{1} << 20U;
  std::size_t many_deletions = 100;  ///< ranges: then a person who returns gets only those that it does not know
  /// A longer document is sent in pieces, because clients give up a connection on which no message has ended for 30 s.
  std::size_t piece_bytes = std::size_t{512} << 10U;
  /// A document stays open for this long after its last person has left, so that a page that is reloaded finds it.
  MonotonicMs linger_ms = 10'000;
};

}  // namespace inkmesh::node
