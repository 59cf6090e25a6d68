// Checks promises 4 and 8 for retried strokes at one node. Once the node has committed a stroke and its removal:
//
//   - a complete answer that reaches a duplicate of the stroke also reaches a removal that names the duplicate;
//   - if the removal is permanent, no client gets the duplicate's data.
#pragma once

#include <map>

#include "checker.h"
#include "inkmesh/event.h"

namespace inkmesh::sim {

class OrphanWatch {
 public:
  /// Both must outlive the watch.
  OrphanWatch(Checker& checker, const store::MemoryStore& disk) : checker_(checker), disk_(disk) {}

  void on_crash() {
    appends_.clear();
  }
  /// The core takes the event in the turn at `now`.
  void on_event(const Event& event, SimUs now);
  void on_effect(const NodeId& node, const Effect& effect, SimUs now);

 private:
  struct Sent {
    std::vector<Append::Item> items;
    SimUs answered_at = UINT64_MAX;
  };

  /// Null if the channel has no duplicates, or damage may hide them from the node.
  const Checker::ChannelRecord* record_of(const Channel& channel) const;
  /// The strokes on the disk whose commit the core has learned of before that time.
  Cursor committed(const Channel& channel, SimUs before) const;
  bool is_from_peers_history(const Stroke& stroke) const;
  void check_data(const NodeId& node, const Strokes& strokes, SimUs now);
  void check_complete(const NodeId& node, const Channel& channel, const Cursor& cursor, SimUs now);

  Checker& checker_;
  const store::MemoryStore& disk_;
  std::map<Ticket, Sent> appends_;  ///< until the turn after their answer
};

}  // namespace inkmesh::sim
