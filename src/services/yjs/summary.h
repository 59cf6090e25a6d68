// The knowledge of a node about a document without its content: enough to tell whether an update is new, and to ask clients for
// the rest.
#pragma once

#include <cstddef>

#include "services/yjs/clocks.h"
#include "services/yjs/outline.h"
#include "services/yjs/update.h"

namespace inkmesh::yjs {

class Summary {
 public:
  /// Adds all that the update inserts and deletes.
  void add(const Update& update);
  void add(const Outline& outline);

  /// True when the update has no news: everything that it inserts and deletes was added. Such an update needs no stroke.
  bool has(const Update& update) const;
  bool has(const Outline& outline) const;
  /// The inserted ranges and deletions of the outline that were not added, or only in part. They are not cut. Its `structs` is 0.
  Outline lacking(const Outline& outline) const;

  /// True when somebody with this state vector lacks no insertion, but maybe deletions.
  bool covered_by(const StateVector& vector) const;
  /// All that was added.
  Outline outline() const;
  /// All deletions, and no insertion.
  Update deletions() const;

  /// For sync step 1. Clocks behind a gap do not count, so a client sends them again.
  StateVector state_vector() const;

  const ClockSet& inserted() const {
    return inserted_;
  }
  const ClockSet& deleted() const {
    return deleted_;
  }
  std::size_t ranges() const {
    return inserted_.ranges().size() + deleted_.ranges().size();
  }
  /// About the memory that it takes.
  std::size_t memory_bytes() const;

  friend bool operator==(const Summary& a, const Summary& b) {
    return a.inserted_ == b.inserted_ && a.deleted_ == b.deleted_;
  }

 private:
  ClockSet inserted_;
  ClockSet deleted_;
};

}  // namespace inkmesh::yjs
