// Takes a node's state out of its store at the start, and applies plan_start() to it (inkmesh/node_state.h). For the main thread, before
// any other one uses the store.
#pragma once

#include <optional>
#include <stdexcept>
#include <vector>

#include "inkmesh/config.h"
#include "inkmesh/node_state.h"
#include "node/node.h"
#include "store/common/store.h"

namespace inkmesh::node {

/// See kExitNotListed.
struct NotListed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct StartState {
  NodeState state;
  /// The cluster file with the node list in force, if that is another one. The node starts with it, and then reloads the file.
  std::optional<ClusterConfig> former = {};
  /// The store was too full for these. They must reach it before any stroke.
  std::vector<MetaEntry> unwritten = {};
};

/// Adds `--restored` to the losses that the store has found. Throws std::runtime_error.
void mark_restored(store::Store& store);

/// Throws NotListed, or std::runtime_error with the remedy if the node must not start with this file. The store is unchanged then.
StartState start_state(const ClusterConfig& file, const NodeId& self, const RunOptions& options, store::Store& store,
                       const StoreAtStart& stored);

/// Empties kFirstRunEntry when the process stops or fails to start. It must outlive all other users of the store.
class FirstRun {
 public:
  FirstRun(store::Store& store, const NodeState& at_start) : store_(store), is_first_(at_start.is_unused()) {}
  FirstRun(const FirstRun&) = delete;
  FirstRun& operator=(const FirstRun&) = delete;
  ~FirstRun();

 private:
  store::Store& store_;
  const bool is_first_;
};

}  // namespace inkmesh::node
