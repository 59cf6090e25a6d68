// Checks the promise "a healthy node acknowledges within a second through any partition that leaves it `ack` nodes".
//
// A node must answer each publish, by an ack or an error, within options.ack_us if from options.ack_calm_us before the
// publish until then
//   - the node is healthy: its process runs without a pause, its loop and its disk handle everything within 100 ms
//     (asynchronous commits: 100 ms after their interval), its store refuses nothing and finds no damaged record, and
//     its clock does not jump;
//   - so many other nodes are healthy as well that all are a quorum, also of the next list;
//   - the links to them and back are connected, not cut, and lose no message, gossip included;
//   - all these nodes have the same node list in force.
// The other nodes may be down, cut off, slow or full, whether homes or not.
// Two cases are exempt, by their state after half of the time (see docs/reference/reliability.md):
//   - A repeated publish whose stroke is stored only on nodes that cannot be reached. No reachable node can confirm it,
//     and it must not get a second number.
//   - A helper cannot reach all nodes and has used up CoreLimits::pulls, so it cannot fetch the stroke.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "agenda.h"
#include "checker.h"
#include "inkmesh/event.h"
#include "network.h"
#include "options.h"

namespace inkmesh::sim {

class SimNode;

class AckWatch {
 public:
  AckWatch(Agenda& agenda, Checker& checker, const Network& network, const Options& options,
           const std::vector<std::unique_ptr<SimNode>>& nodes)
      : agenda_(agenda), checker_(checker), network_(network), options_(options), nodes_(nodes) {}

  void on_publish(NodeIndex node, const Publish& publish);
  /// A node opens a channel. A starting node must first learn from the others which channels were deleted.
  void on_subscribed(NodeIndex node, const Channel& channel) const;
  void on_answer(NodeIndex node, ConnId conn, RequestId request);

  /// The number of publishes that had to be answered in time.
  std::uint64_t due() const {
    return due_;
  }

 private:
  using Key = std::tuple<NodeIndex, unsigned, ConnId, RequestId>;  ///< the second counts the node's starts
  struct Request {
    SimUs at = 0;
    Channel channel;
    ClientName client;
    Op op = 0;
    bool retry = false;
    bool answered = false;
    bool out_of_reach = false;  ///< after half of the time only unreachable nodes had the stroke
    bool lacks_pull = false;    ///< after half of the time a helper could start no pull
    bool lacks_member = false;  ///< see lacks_member()
    NodeList list = {};         ///< in force when it came
  };

  void check_halfway(const Key& key);
  void check(const Key& key);
  /// The nodes that could store a copy from `since` until now.
  std::vector<NodeIndex> helpers(NodeIndex node, SimUs since) const;
  /// The node and its helpers have empty stores, and a node that they do not reach may be the cluster.
  bool lacks_member(NodeIndex node) const;
  /// The stroke is stored, but neither on that node nor on any of its helpers.
  bool only_elsewhere(const Request& request, NodeIndex node, std::vector<NodeIndex> helpers) const;

  Agenda& agenda_;
  Checker& checker_;
  const Network& network_;
  const Options& options_;
  const std::vector<std::unique_ptr<SimNode>>& nodes_;
  std::map<Key, Request> requests_;
  std::uint64_t due_ = 0;
};

}  // namespace inkmesh::sim
