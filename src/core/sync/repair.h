// Damaged records: a record whose checksum is wrong is never served. The node asks all others for a copy, and writes it in
// place of the damaged record.
//
//   damaged --> asked for --> some node has a copy ----------------------------------------> repaired
//                  |                                                                            ^
//                  |                                                                            | a copy turns up, as with a
//                  |                                                                            | backup
//                  +--> every listed node has none --> read once more: still damaged --> lost: a gap takes its place
//
// Silence proves nothing: a peer may be busy or down, and is waited for. A peer has no copy for certain if
//   - it says so (LacksStroke), or
//   - its head is before the stroke (PullDone), or
//   - it asks for the same record itself (Fetch), or
//   - it answers with the gap of a lost stroke.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/log/basics.h"
#include "core/replication/peer_copies.h"
#include "core/sync/lost_strokes.h"
#include "inkmesh/event.h"
#include "inkmesh/merge.h"
#include "inkmesh/status_values.h"

namespace inkmesh::core {

class Repairs : Basics {
 public:
  /// `wanted_max`: records that may be asked for at once. Others are counted by overflows(), and noticed again when they are read.
  Repairs(const Basics& basics, const PeerCopies& copies, LostStrokes& lost, std::size_t wanted_max);

  void on_damaged(const Channel& channel, const ReadDone::Damaged& record);

  /// The peer's answer to a Fetch.
  void on_run(NodeIx peer, const StrokeRun& run);
  /// Strokes of a folder, of numbers that this node has committed. Those that it has lost replace their gaps, even if LostStrokes does
  /// not list them. Returns false if the caller must try again later.
  bool take_back(const GivenLog& given);
  /// True until the store has answered for take_back().
  bool is_taking_back(const GivenLog& given) const;
  /// The peer's heads in the channel.
  void on_heads(NodeIx peer, const Channel& channel, const Cursor& heads);
  void on_lacks(NodeIx peer, const LacksStroke& lacks);
  /// The peer wants a record. True: this node's own is damaged, and the peer has been told so.
  bool on_fetch(NodeIx peer, const Fetch& fetch);
  /// Strokes were taken over from a peer: some may be gaps of lost strokes.
  void on_accepted(const Strokes& strokes);
  /// The peer may have what it did not have before. Questions to it may be lost.
  void on_session(NodeIx peer);

  /// The channel was deleted.
  void forget(const Channel& channel);
  void tick();

  /// Since the start.
  std::uint64_t repaired() const {
    return repaired_;
  }
  /// How often a damaged record was ignored because too many were wanted, since the start.
  std::uint64_t overflows() const {
    return overflows_;
  }
  bool has_room() const {
    return wanted_.size() < wanted_max_;
  }
  std::size_t wanted() const {
    return wanted_.size();
  }
  /// By drawing, at most `max`.
  std::vector<DamagedChannel> report(std::size_t max) const;

 private:
  struct Record {
    Channel channel;
    Origin origin;
    Seq seq = 0;

    friend bool operator<(const Record& a, const Record& b) {
      return std::tie(a.channel, a.origin, a.seq) < std::tie(b.channel, b.origin, b.seq);
    }
  };
  struct Answer {
    MonotonicMs asked_ms = 0;
    MonotonicMs lacks_ms = 0;  ///< when the peer reported that it has no copy; 0: it has not
    bool by_head = false;      ///< because its head was before the stroke
  };
  struct Wanted {
    ChannelRef log;               ///< while this exists, the node knows how far peers have stored the channel
    ByPeer<Answer> answers = {};  ///< by peer
    Seq head = 0;                 ///< of its origin, when the damage was noticed
    MonotonicMs settled_ms = 0;   ///< earlier answers may be outdated
    MonotonicMs next_ms = 0;
    std::size_t tries = 0;
    Ticket busy = 0;  ///< it is being read once more, or written
  };
  using Records = std::map<Record, Wanted>;
  enum class Written : std::uint8_t {
    copies,          ///< of damaged records, or of lost strokes that are listed
    lost_gap,        ///< in place of a damaged record
    returning_lost,  ///< in place of gaps of lost strokes that the store has just read
  };
  /// A peer is asked for all lost strokes, some with each tick.
  struct AskingForLost {
    MonotonicMs next_ms = 0;
    LostStrokes::Place last = {};  ///< that was asked for in this pass
  };

  Records::iterator find(const Channel& channel, const Origin& origin, Seq first, Seq last);
  void look(Records::iterator record);
  void ask(const Record& record, Wanted& wanted);
  void ask(NodeIx peer, const Record& record);
  void note_lacks(NodeIx peer, Records::iterator record, bool by_head);
  bool lacks(NodeIx peer, const Record& record, const Wanted& wanted) const;
  bool nobody_has(const Record& record, const Wanted& wanted) const;
  Ticket read(const Record& record, Seq before);
  void on_read(const Record& record, const ReadDone& done);
  /// The strokes of a run that replace a damaged record, or a lost stroke that is listed.
  Strokes wanted_of(NodeIx peer, const Strokes& run);
  void write_back(const Record& place, const Strokes& given, const Strokes& stored);
  void write(const Strokes& strokes, Written kind, std::function<void()> then = {});
  void on_written(const ChannelLog& log, const Strokes& strokes, Written kind);
  void on_write_failed(Ticket ticket, const Strokes& strokes);
  void ask_for_lost();

  const PeerCopies& copies_;
  LostStrokes& lost_;
  const std::size_t wanted_max_;
  Records wanted_;
  std::set<Record> taking_back_;  ///< the first number of each take_back() that waits for the store
  std::size_t asked_in_tick_ = 0;
  Record last_lost_;  ///< the last stroke that was given up; `seq`: the head when its damage was noticed
  ByPeer<AskingForLost> asking_for_lost_;  ///< by peer
  std::uint64_t repaired_ = 0;
  std::uint64_t overflows_ = 0;
};

}  // namespace inkmesh::core
