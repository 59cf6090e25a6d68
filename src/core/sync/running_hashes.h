// Finds running hashes that this node cannot compute. A node that takes over an origin's strokes from a peer, with the gap of a
// lost stroke among them, does not know the hashes after it (model/gaps.h). A peer that had the strokes before the loss does. It
// is asked as soon as both have the same head.
#pragma once

#include <string>
#include <vector>

#include "core/cluster/node_notes.h"
#include "core/log/basics.h"

namespace inkmesh::core {

class RunningHashes : Basics {
 public:
  RunningHashes(const Basics& basics, NodeNotes& notes) : Basics(basics), notes_(notes) {}

  void tick();
  /// A peer wants a hash: `channel origin seq`.
  void on_question(NodeIx peer, const std::string& text) const;
  /// The answer: `channel origin seq hash`.
  void on_answer(const std::string& text);

 private:
  struct Unknown {
    ChannelLogs::Head head;
    MonotonicMs next_ms = 0;
    MonotonicMs pause_ms = 0;
    std::size_t tries = 0;
  };

  bool ask(Unknown& unknown) const;

  NodeNotes& notes_;
  std::vector<Unknown> unknown_;
};

}  // namespace inkmesh::core
