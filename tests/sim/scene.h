// A cluster without random faults for tests that cause their own, and assertions on it.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "inkmesh/core_status.h"
#include "options.h"
#include "world.h"

namespace inkmesh::sim {

/// A cluster whose nodes have been up for 3 s.
class Scene {
 public:
  /// `prepare` runs before the nodes start.
  explicit Scene(const Options& options, const std::function<void(World&)>& prepare = {}) : world(options) {
    if (prepare) prepare(world);
    world.start();
    world.run_for(3_s);
  }

  /// No promise has been broken so far.
  testing::AssertionResult holds() const {
    if (!world.failed()) return testing::AssertionSuccess();
    return testing::AssertionFailure() << world.checker().first_violation()->channel << ": "
                                       << world.checker().first_violation()->text;
  }

  /// All nodes and clients converge within that time, and the final checks hold.
  testing::AssertionResult converges(SimUs at_most) {
    const World::Difference difference = world.converge(at_most, 10_ms);
    if (difference.empty()) world.check_end();
    if (!difference.empty() && !world.failed())
      return testing::AssertionFailure() << "no convergence: " << difference.channel << " " << difference.text;
    return holds();
  }

  /// All publishes so far are acknowledged within that time.
  testing::AssertionResult acknowledged(const SimClient& client, SimUs at_most) {
    if (world.run_until_true([&] { return client.outbox() == 0; }, at_most)) return testing::AssertionSuccess();
    if (world.failed()) return holds();
    return testing::AssertionFailure() << client.describe();
  }

  /// The client's subscription is live within that time.
  testing::AssertionResult live(const SimClient& client, const Channel& channel, SimUs at_most = 3_s) {
    if (world.run_until_true([&] { return client.subscription(channel).live; }, at_most)) {
      return testing::AssertionSuccess();
    }
    if (world.failed()) return holds();
    return testing::AssertionFailure() << client.describe();
  }

  /// A node that is not a home of the channel.
  NodeIndex non_home(const Channel& channel) const {
    const std::vector<NodeIndex> homes = world.homes(channel);
    for (NodeIndex node = 0; node < world.size(); ++node) {
      if (std::find(homes.begin(), homes.end(), node) == homes.end()) return node;
    }
    return 0;
  }

  /// The status of `peer` as the node `of` reports it.
  PeerStatus peer(NodeIndex of, NodeIndex peer) const {
    for (const PeerStatus& status : world.node(of).core().status().peers) {
      if (status.id == world.node(peer).id()) return status;
    }
    return {};
  }

  World world;
};

}  // namespace inkmesh::sim
