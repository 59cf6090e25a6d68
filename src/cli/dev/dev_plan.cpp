#include "cli/dev/dev_plan.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <string>
#include <vector>

#include "cli/common/usage_error.h"
#include "cli/dev/dev_tokens.h"
#include "config/config_values.h"
#include "config/config_yaml.h"

namespace inkmesh::cli {
namespace {

/// The ports that one option gives to the nodes, one for each.
struct PortRange {
  std::string option;
  unsigned first;
  unsigned last;

  std::string text() const {
    return first == last ? "port " + std::to_string(first)
                         : "ports " + std::to_string(first) + " to " + std::to_string(last);
  }
};

/// The client, gossip and mesh ports. They exist, and do not overlap.
std::vector<PortRange> port_ranges_of(const DevArguments& arguments) {
  std::vector<PortRange> ranges;
  const auto add = [&](const char* option, unsigned given, unsigned distance) {
    const unsigned first = given != 0 ? given : arguments.port + distance;
    const PortRange range{option, first, first + arguments.nodes - 1};
    if (range.last > std::numeric_limits<std::uint16_t>::max()) {
      throw UsageError(range.option + ": ports " + std::to_string(first) + " to " + std::to_string(range.last) +
                       " are not all within 1 to 65535");
    }
    for (const PortRange& other : ranges) {
      if (range.last < other.first || range.first > other.last) continue;
      // The user has not chosen a default.
      const PortRange& blamed = given != 0 ? range : other;
      const PortRange& taken = given != 0 ? other : range;
      throw UsageError(blamed.option + ": " + blamed.text() + " would overlap with " + taken.text() + " of " +
                       taken.option + ". Each node needs a port of each kind");
    }
    ranges.push_back(range);
  };
  add("--port", arguments.port, 0);
  add("--gossip-port", arguments.gossip_port, 1000);
  add("--mesh-port", arguments.mesh_port, 2000);
  return ranges;
}

std::vector<NodeSettings> nodes_of(const DevArguments& arguments) {
  const std::vector<PortRange> ports = port_ranges_of(arguments);
  std::vector<NodeSettings> nodes;
  for (unsigned i = 0; i < arguments.nodes; ++i) {
    const auto service_in = [i](const PortRange& range) {
      const Address address{kDevHost, static_cast<std::uint16_t>(range.first + i)};
      return ServiceAddress{address, address};
    };
    nodes.push_back({"ws" + std::to_string(i + 1), service_in(ports[0]), service_in(ports[1]), service_in(ports[2])});
    // Programs that are given `localhost` may try ::1 first.
    nodes.back().client.listen.host = "localhost";
  }
  return nodes;
}

/// What one option writes into the cluster file. Nothing else writes there, so each mistake of the file has an option.
struct PlanStep {
  const char* option;
  std::function<void(ClusterConfig&)> apply;
};

/// `arguments` must outlive the steps.
std::vector<PlanStep> steps_of(const DevArguments& arguments) {
  const auto set_nodes = [&arguments](ClusterConfig& cluster) {
    cluster.nodes = nodes_of(arguments);
    // A load balancer on this machine is not one busy client.
    cluster.trusted_proxies = {kDevHost, "::1"};
  };
  const auto set_ack = [&arguments](ClusterConfig& cluster) {
    if (arguments.ack != 0) cluster.ack = arguments.ack;
  };
  const auto set_replicas = [&arguments](ClusterConfig& cluster) {
    cluster.replicas = arguments.replicas;
    cluster.ack = std::min({2U, std::max(arguments.replicas, 1U), arguments.nodes});
  };
  const auto set_folder = [&arguments](ClusterConfig& cluster) {
    cluster.storage.path = arguments.folder + "/{node}";
    const bool needs_tokens = arguments.tokens || arguments.sign_in;
    if (!needs_tokens && !arguments.network) return;
    cluster.auth = dev_auth(arguments.folder + "/token.secret", arguments.sign_in);
    // Without `auth`, everybody on the network would be an administrator.
    if (!needs_tokens) cluster.auth->anonymous.add("*", Right::write);
  };
  const auto set_map_size = [&arguments](ClusterConfig& cluster) {
    const auto bytes = config::parse_size(arguments.map_size);
    if (!bytes) throw UsageError("--map-size: expected a size such as 64GiB, found " + arguments.map_size);
    cluster.storage.map_size_bytes = *bytes;
  };
  const auto set_durability = [&arguments](ClusterConfig& cluster) {
    cluster.storage.durability = arguments.durability == "async" ? Durability::async : Durability::sync;
  };
  const auto set_network = [&arguments](ClusterConfig& cluster) {
    if (!arguments.network) return;
    for (NodeSettings& node : cluster.nodes) {
      // Not IPv6, whose addresses are often reachable from the internet.
      node.client.listen.host = "0.0.0.0";
      node.client.advertise.host = arguments.advertise;
    }
  };
  return {{"--nodes", set_nodes},      {"--replicas", set_replicas}, {"--ack", set_ack},
          {"--data", set_folder},      {"--map-size", set_map_size}, {"--durability", set_durability},
          {"--advertise", set_network}};
}

}  // namespace

ClusterConfig plan_cluster(const DevArguments& arguments) {
  // A valid file, but for its nodes. It is checked after each step, so the step that breaks it is the one at fault.
  ClusterConfig cluster;
  cluster.ack = 1;
  cluster.storage.path = "{node}";
  ClusterConfig checked;
  for (const PlanStep& step : steps_of(arguments)) {
    step.apply(cluster);
    try {
      checked = config::parse_cluster(config::to_yaml(cluster), arguments.folder + "/cluster.yaml");
    } catch (const config::ConfigError& error) {
      throw UsageError(std::string(step.option) + ": " + error.mistakes().front().text);
    }
  }
  return checked;
}

}  // namespace inkmesh::cli
