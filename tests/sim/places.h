// The machines and zones of simulated nodes, and the checker's own rule for which copies are enough.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "inkmesh/node_list.h"
#include "options.h"

namespace inkmesh::sim {

/// From 0. The nodes are dealt to the machines, and those to the zones.
inline std::size_t zone_of(const Options& options, std::size_t node) {
  return options.machines == 0 ? 0 : node % options.machines % options.zones;
}

/// Empty if the options have no machines.
inline std::map<NodeId, NodePlace> places_of(const Options& options, const std::vector<NodeId>& ids) {
  std::map<NodeId, NodePlace> places;
  for (std::size_t node = 0; node < ids.size() && options.machines != 0; ++node) {
    const std::size_t machine = node % options.machines;
    places[ids[node]] = {"m" + std::to_string(machine + 1), "z" + std::to_string(zone_of(options, node) + 1)};
  }
  return places;
}

/// How many nodes, machines and zones of a list some nodes are.
struct Spread {
  std::size_t nodes = 0;
  std::size_t machines = 0;
  std::size_t zones = 0;
};

inline Spread spread_of(const NodeList& list, const std::vector<NodeId>& nodes) {
  Spread spread;
  std::set<std::string> machines;
  std::set<std::string> zones;
  for (const NodeId& id : nodes) {
    if (std::find(list.nodes.begin(), list.nodes.end(), id) == list.nodes.end()) continue;
    ++spread.nodes;
    machines.insert(list.places.empty() ? id : list.places.at(id).machine);
    zones.insert(list.places.empty() ? "" : list.places.at(id).zone);
  }
  spread.machines = machines.size();
  spread.zones = zones.size();
  return spread;
}

/// Copies at these nodes are enough for an acknowledgement, as docs/reference/configuration.md says.
inline bool is_quorum(const NodeList& list, const std::vector<NodeId>& nodes) {
  const Spread copies = spread_of(list, nodes);
  const bool counts_machines = spread_of(list, list.nodes).machines >= list.ack;
  return (counts_machines ? copies.machines : copies.nodes) >= list.ack && copies.zones >= list.ack_zones;
}

}  // namespace inkmesh::sim
