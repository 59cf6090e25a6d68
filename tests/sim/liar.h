// A client with the right to write that lies in every field that names a position: cursors, times, ops and removals. It knows the
// epoch and the heads of every node, and it stops when its token ends. RemovalWatch and the checks of all other clients show that it
// harms nothing but the strokes that exist meanwhile.
#pragma once

#include <cstdint>
#include <set>
#include <vector>

#include "random.h"
#include "server.h"
#include "world.h"

namespace inkmesh::sim {

class Liar : public ServerUser {
 public:
  /// Acts during the first phase. It must live as long as the world runs.
  Liar(World& world, Random random);

  const ClientName& name() const override {
    return kLiar;
  }
  SimUs us_per_kib() const override {
    return 0;
  }
  void receive(std::uint64_t session, const Effect& effect) override;
  void lost(std::uint64_t /*session*/) override {}

 private:
  /// It keeps one connection to each node, so it can reach both sides of a partition.
  struct Connection {
    ConnId conn = 0;
    unsigned starts = 0;  ///< of the node
  };

  void act();
  void end_token();
  bool is_open(NodeIndex node) const;

  const SimNode& any_node();
  /// A number at or beyond the last stroke of that node's process.
  Seq false_number(const SimNode& node, const Channel& channel);
  StartAt false_start(const Channel& channel);
  RangeSet false_removes(const Channel& channel);
  Publish false_publish(const Channel& channel);

  World& world_;
  Random random_;
  std::vector<Connection> connections_;  ///< by node
  RequestId last_request_ = 0;
  std::set<RequestId> retries_;
  Op last_op_ = 0;
};

}  // namespace inkmesh::sim
