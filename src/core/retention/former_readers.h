// Former readers: a node keeps the strokes that it got while its clients had a channel open, and gets no later ones. But strokes that a
// person removes permanently must leave every disk. So each node reads the notices in kDeletionsChannel (removal_notices.h), and catches
// up with the listed drawings of which it has an extra copy. Compaction does the rest.
//
//            a notice lists it           the store has an extra copy           the round is complete, and its strokes are committed
//   drawing -------------------> wanted -----------------------------> round -----------------------------------------------------> done
//                                  ^                                     |
//                                  +-------------------------------------+ too few nodes answer, or the store refuses the strokes
//
// The node stores nothing about its progress. Each process reads all notices, and does so again for each new node list. So it does not
// matter where the store comes from, or when the last process ended.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/log/basics.h"
#include "core/log/channel_pass.h"
#include "core/replication/peer_copies.h"
#include "core/sync/catch_up.h"
#include "inkmesh/drawing_filter.h"
#include "inkmesh/range_set.h"

namespace inkmesh::core {

class FormerReaders : Basics {
 public:
  FormerReaders(const Basics& basics, CatchUp& catch_up, const PeerCopies& copies)
      : Basics(basics), catch_up_(catch_up), copies_(copies) {}

  /// Strokes can arrive after their notice, from a node that does not have the removal yet.
  void on_committed(const ChannelLogs::Batch& strokes);
  void tick();

  /// The notices and freezes among PeerCopies::missing_at() of kDeletionsChannel.
  std::uint64_t notices_missing_at(NodeIx peer) const;

 private:
  /// 32 KiB. A false hit costs one round.
  static constexpr std::size_t kNoticedWords = 4096;

  struct Round {
    CatchUp::Round number = 0;
    MonotonicMs deadline_ms = 0;
  };

  void read();
  /// `committed`: ChannelLog::committed_strokes() when the read began.
  void on_read(const ReadDone& done, std::uint64_t committed);
  void begin_rounds();
  void end_rounds();

  CatchUp& catch_up_;
  const PeerCopies& copies_;

  // Reading kDeletionsChannel.
  std::uint64_t list_hash_ = 0;  ///< of the list in force when the reading began
  Cursor seen_;
  std::uint64_t seen_strokes_ = 0;  ///< its ChannelLog::committed_strokes(), when all of these had been read
  bool is_reading_ = false;
  MonotonicMs read_ms_ = 0;               ///< the earliest time of the next read
  RangeSet notices_;                      ///< the strokes that are notices or freezes,
  DrawingFilter noticed_{kNoticedWords};  ///< and the drawings that they list

  // Catching up.
  std::set<std::uint64_t> wanted_;     ///< hashes of drawings, for the next pass
  std::set<std::uint64_t> postponed_;  ///< those whose round has lacked nodes, until a peer may have returned
  std::uint64_t sessions_ = 0;         ///< Membership::sessions() at the last tick
  ChannelPass pass_;
  MonotonicMs pass_ms_ = 0;  ///< the earliest time of the next pass
  std::map<ChannelRef, Round> rounds_;
};

}  // namespace inkmesh::core
