// How many failures a node list survives. The figures are for the worst choice of machines or zones, and follow Quorum in layout.h.
#pragma once

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/text.h"
#include "inkmesh/node_list.h"

namespace inkmesh::core {

/// Of machines, or of zones.
struct Tolerance {
  std::size_t count = 0;
  std::size_t may_stop = 0;     ///< at the same time, while strokes are still acknowledged
  std::size_t may_be_lost = 0;  ///< with their disks, while every acknowledged stroke survives
};

struct FaultTolerance {
  Tolerance machines;
  Tolerance zones;
};

/// For each zone, how many copies each of its units (its machines, or the zone as a whole) can contribute to an acknowledgement.
using CopiesByZone = std::vector<std::vector<std::size_t>>;

/// How many of `sizes`, from the first one on, add up to `needed`.
inline std::size_t count_to_reach(const std::vector<std::size_t>& sizes, std::size_t needed) {
  std::size_t taken = 0;
  for (std::size_t sum = 0; taken < sizes.size() && sum < needed;)
    sum += sizes[taken++];
  return taken;
}

inline Tolerance tolerance_of(CopiesByZone zones, std::size_t ack, std::size_t ack_zones) {
  // The smallest quorum has the largest unit of `ack_zones` zones, and then the largest of the other units.
  for (std::vector<std::size_t>& zone : zones)
    std::sort(zone.begin(), zone.end(), std::greater<>());
  std::sort(zones.begin(), zones.end(), std::greater<>());
  std::vector<std::size_t> units;
  for (std::size_t zone = 0; zone < zones.size(); ++zone) {
    units.insert(units.end(), zones[zone].begin(), zones[zone].end());
    if (zone < ack_zones) std::swap(units[zone], units[units.size() - zones[zone].size()]);
  }
  std::sort(units.begin() + static_cast<std::ptrdiff_t>(ack_zones), units.end(), std::greater<>());
  const std::size_t smallest_quorum = std::max(count_to_reach(units, ack), ack_zones);

  // The largest set without a quorum has either too few copies or too few zones.
  std::sort(units.begin(), units.end());
  std::sort(zones.begin(), zones.end(), [](const auto& a, const auto& b) { return a.size() > b.size(); });
  std::size_t in_too_few_zones = 0;
  for (std::size_t zone = 0; zone + 1 < ack_zones; ++zone)
    in_too_few_zones += zones[zone].size();
  return {units.size(), units.size() - std::max(count_to_reach(units, ack), in_too_few_zones + 1), smallest_quorum - 1};
}

/// `list` must be valid: see NodeList.
inline FaultTolerance fault_tolerance(const NodeList& list) {
  std::map<std::string, std::map<std::string, std::size_t>> nodes;  // by zone and machine
  std::size_t machine_count = 0;
  for (const NodeId& id : list.nodes) {
    const NodePlace place = list.places.empty() ? NodePlace{id, {}} : list.places.at(id);
    if (nodes[place.zone][place.machine]++ == 0) ++machine_count;
  }
  CopiesByZone machines;
  CopiesByZone zones;
  for (const auto& [zone, its_machines] : nodes) {
    machines.emplace_back();
    zones.push_back({0});
    for (const auto& [machine, its_nodes] : its_machines) {
      machines.back().push_back(machine_count >= list.ack ? 1 : its_nodes);
      zones.back().front() += machines.back().back();
    }
  }
  return {tolerance_of(machines, list.ack, list.ack_zones), tolerance_of(zones, list.ack, list.ack_zones)};
}

/// "1 of 3 machines may be down, and 1 may be lost". `unit`: "machine" or "zone".
inline std::string tolerance_text(const Tolerance& tolerance, const char* unit) {
  return std::to_string(tolerance.may_stop) + " of " + counted(tolerance.count, unit) + " may be down, and " +
         std::to_string(tolerance.may_be_lost) + " may be lost";
}

}  // namespace inkmesh::core
