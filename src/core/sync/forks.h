// Notices forks, in which two nodes have different strokes under one number, and reports each for as long as it exists.
//
//   evidence --> listed, also in the store --> compared with every peer, again and again --> all agree, or it was deleted: ended
//
// A comparison asks each peer for its heads (Pull), and then for its running hash at each head that both have (HashWanted). A peer that is
// down or resyncing does not agree. A listed channel stays loaded, so the node does not drop its extra copy, which may be the right one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/log/basics.h"
#include "core/replication/replication.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class Forks : Basics {
 public:
  /// `meta`: the store's meta entries.
  Forks(const Basics& basics, Replication& replication, const std::map<std::string, std::string>& meta);

  /// The peer has the origin's strokes up to `seq`. False: the origin is this process, which has never numbered that stroke.
  bool admits(NodeIx peer, const ChannelLog& log, const OriginLog& origin_log, Seq seq) {
    return !origin_log.is_own() || seq <= origin_log.appended() || admits_own(peer, log, seq);
  }
  /// Before a peer's run is accepted. Strokes that this node has already must fit the time of its head.
  void check_overlap(const ChannelLog& log, const OriginLog& origin_log, const Strokes& run);
  /// Equal heads must have equal running hashes.
  void on_offer(NodeIx peer, const ChannelLog& log, const Offer& offer);
  void on_hash(NodeIx peer, const HashFound& found);
  void on_heads(NodeIx peer, ChannelLog& log, const PullDone& done);
  void tick();

  /// How often a peer has had different data, since the start.
  std::uint64_t seen() const {
    return seen_;
  }
  /// The drawings with a fork, by name.
  std::vector<Channel> report() const;

 private:
  struct Fork {
    std::optional<std::size_t> slot;  ///< the number in the name of its meta entry. Nothing: the fork is only suspected
    std::optional<ChannelRef> log;    ///< from the first comparison on
    MonotonicMs compare_ms = 0;       ///< when the next comparison begins
    bool may_end = false;             ///< a comparison has begun since the last evidence
    /// The peers that have yet to agree, with the origins that are left. Nothing: the peer's heads are awaited.
    std::map<NodeIx, std::optional<std::set<Origin>>> awaited;
  };
  using Listed = std::map<Channel, Fork>;

  bool admits_own(NodeIx peer, const ChannelLog& log, Seq seq);
  /// Null: the list is full.
  Fork* list(const Channel& channel);
  void note_fork(const Channel& channel);
  void note_other_hash(NodeIx peer, const Channel& channel);
  void tell_hash(NodeIx peer, const ChannelLog& log, const OriginLog& origin_log);
  void compare(Fork& fork, const ChannelLog& log);
  Listed::iterator end(Listed::iterator fork);

  Replication& replication_;
  Listed listed_;
  std::set<std::size_t> slots_;  ///< those of `listed_`
  std::uint64_t seen_ = 0;
};

}  // namespace inkmesh::core
