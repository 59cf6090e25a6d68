// Checks what removals reach, by the true order in which nodes have numbered all strokes:
//
// - no removal reaches a stroke that was drawn after the removal was accepted,
// - none is accepted long after its connection has ended, as it does with its token,
// - and an honest client's removal reaches all its strokes, also those that were only beyond a partition.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "sim_node.h"
#include "world.h"

namespace inkmesh::sim {

class RemovalWatch : public TurnObserver {
 public:
  /// Before any node has started. It must live as long as the world runs.
  explicit RemovalWatch(World& world);

  /// Reports to the checker. Call after convergence, and after some quiet seconds.
  void check_end() const;
  bool has_true_clocks() const;

  void turn_begins(NodeIndex node, const std::vector<Event>& events) override;
  void turn_ended(NodeIndex node, const Effects& effects) override;

 private:
  using Record = Checker::ChannelRecord;
  struct Arrival {
    SimUs time = 0;
    std::optional<ConnId> conn = {};
  };

  bool is_known(const Stroke& stroke) const;
  /// A node has published it again with a new op.
  bool is_after_clash(const Stroke& stroke) const;
  /// How long a node with a working disk may take to accept a publish.
  SimUs accepted_within() const;
  SimUs numbered_at(const Stroke& stroke) const;
  const Arrival& arrival_of(const Stroke& stroke) const;
  /// One connection has sent both, in this order.
  bool was_sent_before(const Stroke& stroke, const Stroke& removal) const;
  /// Returns the ops of the strokes that the removal may take.
  std::set<std::pair<ClientName, Op>> check_reach(const Record& record, const Stroke& removal) const;
  void check_nothing_is_left(const Record& record, const Stroke& removal) const;
  void check_marks(const Channel& channel, const Record& record) const;

  World& world_;
  std::map<std::tuple<Channel, Origin, Seq>, SimUs> numbered_at_;
  /// The last time that a removal came to a process. Once it has a number, the same is kept by its place.
  std::map<std::tuple<Origin, Channel, ClientName, Op>, Arrival> arrivals_;
  std::map<std::tuple<Channel, Origin, Seq>, Arrival> arrived_at_;
  std::map<Origin, ConnId> liars_;       ///< the liar's connection to each process
  std::map<Origin, SimUs> liar_closed_;  ///< when that process learned of its end, or its disk recovered after that
};

}  // namespace inkmesh::sim
