// The figures of fault_tolerance() against the quorums that nodes really count, for every set of failures.
#include "model/fault_tolerance.h"

#include <gtest/gtest.h>

#include <bitset>
#include <random>
#include <set>

#include "model/layout.h"

namespace inkmesh::core::fault_tolerance_test {
namespace {

/// `place`: NodePlace::machine or NodePlace::zone.
Tolerance by_trial(const NodeList& list, std::string NodePlace::*place) {
  const Layout layout(list, [](const NodeId& id) { return static_cast<NodeIx>(std::stoi(id)); });
  std::set<std::string> names;
  for (const auto& [id, at] : list.places)
    names.insert(at.*place);
  Tolerance found{names.size(), names.size(), names.size()};
  for (unsigned long set = 0; set < 1UL << names.size(); ++set) {
    const std::bitset<8> has(set);
    Quorum quorum(layout);
    for (const auto& [id, at] : list.places) {
      if (has[static_cast<std::size_t>(std::distance(names.begin(), names.find(at.*place)))])
        quorum.add(static_cast<NodeIx>(std::stoi(id)));
    }
    if (quorum.is_reached()) {
      found.may_be_lost = std::min(found.may_be_lost, has.count() - 1);
    } else {
      found.may_stop = std::min(found.may_stop, names.size() - has.count() - 1);
    }
  }
  return found;
}

TEST(FaultTolerance, TwoMachinesStopAcknowledgingWithEachReboot) {
  EXPECT_EQ(tolerance_text(fault_tolerance({{"a", "b", "c"}}).machines, "machine"),
            "1 of 3 machines may be down, and 1 may be lost");
  EXPECT_EQ(tolerance_text(fault_tolerance({{"a", "b"}}).machines, "machine"),
            "0 of 2 machines may be down, and 1 may be lost");
}

TEST(FaultTolerance, EqualsTheWorstSetOfFailures) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937 random(seed);
    const auto up_to = [&random](std::size_t most) { return static_cast<std::uint32_t>(1 + random() % most); };
    NodeList list;
    const std::uint32_t machines = up_to(7);
    const std::uint32_t zones = up_to(4);
    std::set<std::string> used_zones;
    for (std::uint32_t node = up_to(8); node-- > 0;) {
      const std::uint32_t machine = up_to(machines);
      list.nodes.push_back(std::to_string(node));
      list.places[list.nodes.back()] = {std::to_string(machine), std::to_string(machine % zones)};
      used_zones.insert(std::to_string(machine % zones));
    }
    list.replicas = list.ack = up_to(list.nodes.size());
    list.ack_zones = up_to(std::min<std::size_t>(list.ack, used_zones.size()));
    const FaultTolerance found = fault_tolerance(list);
    ASSERT_EQ(tolerance_text(found.machines, "machine"), tolerance_text(by_trial(list, &NodePlace::machine), "machine"))
        << seed;
    ASSERT_EQ(tolerance_text(found.zones, "zone"), tolerance_text(by_trial(list, &NodePlace::zone), "zone")) << seed;
  }
}

}  // namespace
}  // namespace inkmesh::core::fault_tolerance_test
