// Publishes whose strokes have too few copies yet. Once a quorum of nodes has committed a stroke, its publishers are answered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>

#include "core/log/basics.h"
#include "core/replication/replication.h"
#include "inkmesh/duration_histogram.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

/// With its code, it must fit into a close frame.
constexpr const char* kStoreFullText =
    "the node's store is full. Delete drawings, or check storage.map_size and the disk";

class PendingAcks : Basics {
 public:
  /// `max`: of all channels.
  PendingAcks(const Basics& basics, const PeerCopies& copies, Replication& replication, std::size_t max)
      : Basics(basics), copies_(copies), replication_(replication), max_(max) {}

  /// A publish waits for copies of a stroke of that origin. It is answered at once if there are enough.
  void add(ChannelLog& log, const Origin& origin, PendingAck ack);
  /// Answers the publishes of those strokes of the origin that have enough copies.
  void check(ChannelLog& log, OriginLog& origin_log);
  /// The store refused a stroke of this node.
  void refuse(ChannelLog& log, OriginLog& origin_log, Seq seq, AppendError error);
  /// The channel was deleted.
  void refuse_all(ChannelLog& log);
  /// The quorum may be another one.
  void check_all();
  /// Answers no publish while the peers do not count this node: they would call a history complete without its strokes.
  void suspend(bool is_suspended);
  void tick();

  /// True if a publish of that stroke would be acknowledged now.
  bool has_quorum(const OriginLog& origin_log, Seq seq) const {
    return !is_suspended_ && enough_copies(origin_log, seq) != 0;
  }
  /// True once this process has acknowledged a publish.
  bool has_acknowledged() const {
    return has_acknowledged_;
  }
  std::uint64_t size() const {
    return size_;
  }
  const DurationHistogram& durations() const {
    return durations_;
  }

 private:
  /// The number of nodes that have the stroke; 0: they are no quorum.
  unsigned enough_copies(const OriginLog& origin_log, Seq seq) const;
  bool is_at_all_peers(const OriginLog& origin_log, Seq seq) const;
  template <typename Done>
  void remove(ChannelLog& log, OriginLog& origin_log, Done done);
  void refuse_oldest();
  void ask_for_heads(ChannelLog& log, MonotonicMs& asked_ms);

  const PeerCopies& copies_;
  Replication& replication_;
  const std::size_t max_;
  bool is_suspended_ = false;
  bool has_acknowledged_ = false;
  std::uint64_t size_ = 0;
  std::uint64_t last_order_ = 0;
  DurationHistogram durations_;
  std::uint64_t checked_sessions_ = 0;  ///< Membership::sessions() when all were checked last
  std::deque<ChannelRef> channels_;     ///< all with pending acks, and some that had some
  /// Channels with retried_acks: when their holders were asked for their heads last.
  std::map<ChannelRef, MonotonicMs> retried_;
};

}  // namespace inkmesh::core
