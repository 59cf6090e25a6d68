// A cluster with drawings, for the tests of who belongs to it.
#pragma once

#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "scene.h"

namespace inkmesh::sim::members_test {

constexpr unsigned kDrawings = 60;
inline const std::vector<NodeId> kThree{"ws1", "ws2", "ws3"};
inline const std::vector<NodeId> kFive{"ws1", "ws2", "ws3", "ws4", "ws5"};

inline Channel drawing(unsigned number) {
  return "drawing_" + std::to_string(number);
}

inline CoreStatus status(World& world, NodeIndex node) {
  return world.node(node).core().status();
}

inline Options options_with(unsigned nodes, bool has_keys) {
  Options options = calm(nodes, 2, 2);
  options.has_keys = has_keys;
  return options;
}

/// A cluster with drawings, each of which was drawn at one of its homes: no third node has a copy.
class Members : public Scene {
 public:
  explicit Members(unsigned nodes, bool has_keys = true) : Scene(options_with(nodes, has_keys)) {
    for (NodeIndex node = 0; node < nodes; ++node)
      world.client("author" + std::to_string(node), node);
    for (unsigned number = 1; number <= kDrawings; ++number)
      world.clients()[world.homes(drawing(number)).front()]->publish(drawing(number));
    world.run_for(2_s);
  }

  void restart(NodeIndex node, const std::vector<NodeId>& list) {
    world.node(node).crash(false);
    world.node(node).set_list(list);
    world.node(node).start();
    world.run_for(2_s);
  }
  ListChangeStatus change(NodeIndex node) {
    return status(world, node).list_change;
  }
  /// Opens all drawings at ws1, so that the checker sees each `complete`. Returns how many are.
  unsigned complete_drawings() {
    SimClient& reader = world.client("reader" + std::to_string(world.clients().size()), 0);
    for (unsigned number = 1; number <= kDrawings; ++number)
      reader.subscribe(drawing(number));
    world.run_for(3_s);
    unsigned complete = 0;
    for (unsigned number = 1; number <= kDrawings; ++number) {
      if (reader.subscription(drawing(number)).complete) ++complete;
      reader.unsubscribe(drawing(number));
    }
    return complete;
  }
};

}  // namespace inkmesh::sim::members_test
