// Checks the promises of docs/reference/protocol.md. It knows what clients published, what nodes sent to them, and what is on the
// disks, but nothing of the core's state.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agenda.h"
#include "inkmesh/effect.h"
#include "inkmesh/node_list.h"
#include "inkmesh/stroke.h"
#include "network.h"
#include "options.h"
#include "support/memory_store.h"

namespace inkmesh::sim {

/// The client of liar.h, which uses one op for several strokes.
inline const ClientName kLiar = "liar";

class Checker {
 public:
  /// The content of a publish.
  struct Sent {
    std::string data;
    std::shared_ptr<const RangeSet> removes;
    bool replaces = false;
  };

  Checker(const Agenda& agenda, const Options& options) : agenda_(agenda), options_(options) {}

  /// Adds the disk of the next node. It must outlive the checker.
  bool has_stored_strokes(const NodeId& node) const;
  void add_disk(const NodeId& node, const store::MemoryStore& disk) {
    ids_.push_back(node);
    disks_.push_back(&disk);
  }

  // ---- events ------------------------------------------------------------------------------------------------

  /// A client publishes this content with the op for the first time.
  void published(const Channel& channel, const ClientName& client, Op op, const Sent& sent);
  /// A client asks a node to remove the stroke with that op.
  void removal_asked(const Channel& channel, const ClientName& client, Op op) {
    channels_[channel].removed_by_op.emplace(client, op);
  }
  /// A node has delivered, forwarded or stored this stroke.
  void observed(const StrokePtr& stroke);
  /// A node acknowledges a client's op. It has that list in force.
  void acked(const SendAck& ack, const ClientName& client, Op op, const NodeList& list);
  /// The node `id` calls a history complete that was requested at `begun`: `cursor` must cover all that was
  /// acknowledged before.
  void complete(const NodeId& id, const Channel& channel, const Cursor& cursor, SimUs begun);
  /// A client asks a node to delete the channel. From now on nodes may refuse it, and lose its strokes.
  void delete_asked(const Channel& channel) {
    channels_[channel].delete_asked = true;
  }
  /// A node has answered that the channel is deleted.
  void deleted(const Channel& channel);
  /// The stroke was damaged on all disks. A client may still have it, or a backup.
  void stroke_lost(const Channel& channel, const Origin& origin, Seq seq) {
    channels_[channel].lost.emplace(origin, seq);
  }
  void disk_lost() {
    last_disk_loss_ = agenda_.now();
  }

  // ---- for the faults -----------------------------------------------------------------------------------------------

  /// True when every acknowledged stroke survives the loss of that node's disk.
  bool expendable(NodeIndex node) const;
  /// True when another disk has an intact copy of the stroke.
  bool has_other_copy(NodeIndex node, const Channel& channel, const Origin& origin, Seq seq) const;

  // ---- the result ---------------------------------------------------------------------------------------------------

  struct Violation {
    SimUs at = 0;
    Channel channel;    ///< empty: concerns no channel in particular
    std::string text;   ///< names the nodes, clients, strokes (origin:seq) and ops (client/op) that it concerns
    std::string topic;  ///< its history shows only lines with this word; empty: all lines
  };
  /// Keeps only the first violation, because later ones may follow from it.
  void violation(const Channel& channel, const std::string& text, const std::string& topic = {});
  const std::optional<Violation>& first_violation() const {
    return violation_;
  }
  /// The strokes that the violation names, by origin:seq or by client/op.
  std::vector<std::pair<Origin, Seq>> named_strokes() const;

  // ---- the record ---------------------------------------------------------------------------------------------------

  struct Acked {
    SimUs at = 0;
    Origin origin;
    Seq seq = 0;
  };
  struct ChannelRecord {
    std::map<std::pair<ClientName, Op>, Sent> sent;
    std::multimap<std::pair<ClientName, Op>, Sent> clashing;  ///< later publishes of an op in `sent` with other data
    std::map<Origin, std::vector<StrokePtr>, std::less<>> strokes;  ///< by seq - 1; nullptr: never observed
    RangeSet removed;                                               ///< the strokes that any of them removes
    std::vector<Acked> acked;                                       ///< in order of time
    std::set<std::pair<Origin, Seq>> lost;
    Strokes removals;
    std::set<std::pair<ClientName, Op>> removed_by_op;        ///< see removal_asked()
    std::map<std::pair<ClientName, Op>, Strokes> copies;      ///< of the strokes with data
    std::vector<std::pair<StrokePtr, StrokePtr>> duplicates;  ///< each two copies of an op, in both orders
    bool delete_asked = false;
    std::optional<SimUs> deleted;  ///< when a client first got the answer
  };
  const std::map<Channel, ChannelRecord>& channels() const {
    return channels_;
  }
  bool has_lost_a_disk() const {
    return last_disk_loss_.has_value();
  }
  /// For each origin the highest seq on any disk.
  Cursor stored(const Channel& channel) const;
  std::uint64_t acks() const {
    return acks_;
  }

 private:
  bool same(const Stroke& a, const Stroke& b) const;
  static bool same_removes(const Stroke& stroke, const std::shared_ptr<const RangeSet>& removes);
  void check_removed(const Channel& channel, const ChannelRecord& record, const ClientName& client, Op op,
                     const NodeList& list);
  void check_new(const ChannelRecord& record, const Stroke& stroke);
  /// The nodes whose disks have the stroke.
  std::vector<NodeId> holders(const Channel& channel, const Origin& origin, Seq seq) const;
  unsigned copies(const Channel& channel, const Origin& origin, Seq seq) const {
    return static_cast<unsigned>(holders(channel, origin, seq).size());
  }

  const Agenda& agenda_;
  const Options& options_;
  std::vector<NodeId> ids_;
  std::vector<const store::MemoryStore*> disks_;  ///< of these nodes
  std::map<Channel, ChannelRecord> channels_;
  std::optional<SimUs> last_disk_loss_;
  std::optional<Violation> violation_;
  std::uint64_t acks_ = 0;
};

}  // namespace inkmesh::sim
