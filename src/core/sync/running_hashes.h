// Finds running hashes that this node cannot compute. A node that takes over an origin's strokes from a peer, with the gap of a
// lost stroke among them, does not know the hashes after it (model/gaps.h). A peer that had the strokes before the loss does. It
// is asked as soon as both have the same head.
#pragma once

#include <vector>

#include "core/log/basics.h"

namespace inkmesh::core {

class RunningHashes : Basics {
 public:
  explicit RunningHashes(const Basics& basics) : Basics(basics) {}

  void tick();
  void on_question(NodeIx peer, const HashWanted& wanted) const;
  void on_answer(const HashFound& found);

 private:
  struct Unknown {
    ChannelLogs::Head head;
    MonotonicMs next_ms = 0;
    MonotonicMs pause_ms = 0;
    std::size_t tries = 0;
  };

  bool ask(Unknown& unknown) const;

  std::vector<Unknown> unknown_;
};

}  // namespace inkmesh::core
