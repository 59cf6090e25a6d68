// The documents of a simulated node: the shipped code, called as the node's loop does. People reach it through the node's Server.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "agenda.h"
#include "random.h"
#include "server.h"
#include "services/documents/documents.h"

namespace inkmesh::sim {

class SimDocuments {
 public:
  struct Ports {
    std::function<void(Event&&)> feed;  ///< for the core
    node::VisibleStrokes visible;
    std::function<void()> wake;  ///< turn() has something to do
    /// Runs an action after that time, if the process still runs.
    std::function<void(SimUs, std::function<void()>)> later;
  };
  /// `process`: a name that no other process has.
  SimDocuments(const ClientName& process, Random random, Server& server, Ports ports);

  /// From a person. It is handled in the next turn.
  void ask(DocumentRequest&& request);
  /// An event of a person's connection. True: the core does not get it.
  bool take(const Event& event, MonotonicMs now_ms);
  /// Applies an effect that is for documents or their people. Returns false for any other effect.
  bool take(Effect& effect, MonotonicMs now_ms);
  /// Call after the effects of each turn of the core.
  void turn(MonotonicMs now_ms, bool node_is_away, bool lacks_only_witnesses);

  /// When turn() has something to do next.
  MonotonicMs next_ms() const {
    return documents_.next_ms();
  }
  node::DocumentStats stats() const {
    return documents_.stats();
  }

 private:
  node::Documents documents_;
  Random random_;
  Server& server_;
  const Ports ports_;
  std::vector<DocumentRequest> requests_;
  std::vector<node::DocumentResult> results_;  ///< of work that another thread has done
};

}  // namespace inkmesh::sim
