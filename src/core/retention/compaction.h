// Compaction: decides when the store deletes the strokes that were removed, and removes those that are too old for the
// channel's KeepRule. Deleted strokes go to the history, which only readers of the history see. This part also decides when they
// leave it.
//
//   a removal was committed                                enough homes have all
//   -----------------------> due, after some time --> asked --------------------> Compact --> Compacted
//                             ^                         |
//                             +-------------------------+ too few have it, or a record is damaged: again later
//
// The removals must be on the disk of another home first. Otherwise a node could pass on a gap and then fail with the only
// removal that explains it: other nodes would show the stroke for ever. They must also have the copies that an acknowledgement needs,
// because the retry of a compacted removal is acknowledged at once. For the history a node needs no other one.
// Until then, readers get no strokes that were removed permanently (model/withholding_reader.h, core/log/view.h). A new process
// asks the store for those of each channel that has changed and has removals.
//
// The channel's view tells the store which strokes are due, so the cost follows the removals. The store reads the whole log only if the
// view may lack some, or a KeepRule needs the times of all strokes.
//
// Plans stay with a channel at rest, in the store. If the store has none yet, or has them for other KeepRules, a first pass looks at
// all channels that may need some. The meta entry kPlannedMark has a hash of the rules, and how far that pass has come.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/clients/publish.h"
#include "core/log/basics.h"
#include "core/log/channel_pass.h"
#include "core/log/looks.h"
#include "core/log/witnessed_time.h"
#include "core/replication/peer_copies.h"
#include "inkmesh/config.h"
#include "inkmesh/event.h"

namespace inkmesh::core {

class Compaction : Basics {
 public:
  /// `after_ms`: how long after a removal a channel is due. Sooner if much was removed. `keep`: must outlive it.
  Compaction(const Basics& basics, const PeerCopies& copies, const WitnessedTime& witnessed, Publisher& publisher,
             SizeLimits& size_limits, const std::vector<KeepRule>& keep, MonotonicMs after_ms)
      : Basics(basics),
        copies_(copies),
        witnessed_(witnessed),
        publisher_(publisher),
        size_limits_(size_limits),
        keep_(keep),
        after_ms_(after_ms) {}

  /// In the first turn. `meta`: see CoreSettings.
  void start(const std::map<std::string, std::string>& meta);
  /// The channel is known now. `is_changed`: see StoredChannel. Then an earlier process may have left removed strokes.
  void on_woken(ChannelLog& log, bool is_changed);
  /// To be called for each channel in memory every few seconds, and before it goes to rest.
  void review(ChannelLog& log);
  /// The channel was deleted.
  void forget(ChannelLog& log);
  /// No look is late, so further channels may be woken for theirs.
  bool has_room() const;
  /// `duplicates`: see Committed.
  void on_committed(const ChannelLogs::Batch& strokes, const std::vector<Channel>& duplicates);
  void tick();
  /// Compact::removed_at for a stroke from another store's history. Nothing: it is too old for this node's history.
  std::optional<std::uint64_t> removed_at(const AgedStroke& aged) const;
  /// Plans the expiry of strokes that have just arrived in the channel's history. `removed_at`: of the oldest one.
  void plan_arrived(ChannelLog& log, std::uint64_t removed_at);
  /// The channels that nobody has used for so long that their drawings are to be deleted. Each is named once.
  std::vector<ChannelRef> take_idle() {
    return std::exchange(idle_, {});
  }

  /// The channels in which a person's permanent removal was committed, or which an earlier process left changed with such a removal.
  std::vector<ChannelRef> take_expunged() {
    return std::exchange(expunged_, {});
  }

  // Since the start, or now.
  std::uint64_t removed() const {
    return removed_;
  }
  std::size_t due() const {
    return due_.size() + jobs_.size();
  }

 private:
  struct Job {
    Cursor upto;  ///< what was committed when the job began
    MonotonicMs began_ms = 0;
    RangeSet due = {};                       ///< the same: View::due()
    bool is_whole = false;                   ///< the same: View::needs_whole_compaction
    std::uint32_t search_version = 0;        ///< the same: ViewSearch::version
    bool is_at_store = false;                ///< false: waits until another home has confirmed `upto`
    std::optional<ChannelRef> partner = {};  ///< see partner_of(), if the drawing may be deleted for lack of use
    bool is_idle_checked = false;
  };

  /// Strokes were removed permanently: they leave the log and the history soon.
  void plan_soon(ChannelLog& log);
  MonotonicMs soon_ms(const ChannelLog& log) const;
  void count_freed(ChannelLog& log, const Compacted& event);
  /// A KeepRule says `history_days: 0`.
  bool has_no_history(const Channel& channel) const;
  void continue_first_pass();
  void note_first_pass(std::uint64_t place);
  bool needs_looks(const Channel& channel, bool has_removals) const;
  void plan_first_looks(ChannelLog& log, MonotonicMs delay_ms);
  void plan(DistantLooks& looks, ChannelLog& log, MonotonicMs delay_ms);
  /// False: the job is given up for now.
  bool continue_job(ChannelLog& log, Job& job);
  /// Ends the job, and removes the strokes that it has found: duplicates of removed ones, expired ones, and those with a mark and no
  /// removal.
  void on_compacted(ChannelLog& log, const Compacted& event);
  void plan(ChannelLog& log, MonotonicMs delay_ms);
  void begin(ChannelLog& log);
  const KeepRule* rule_for(std::string_view drawing) const;
  /// What the rule says of strokes. Null: they are kept.
  const KeepRule* rule_of(const Channel& channel) const;
  /// After so many days without a stroke, the drawing is deleted, with its document. 0: never.
  std::uint32_t idle_days(const Channel& channel) const;
  /// When somebody has used the drawing or its document last, as far as these are known.
  TimeUs last_use(const ChannelLog& log) const;
  /// Plans the time at which strokes of that age, or the whole channel, are too old.
  void plan_expiry(ChannelLog& log, TimeUs oldest_ts);
  void check_idle(ChannelLog& log);
  /// Plans when the store looks for strokes that have been in the channel's history for too long.
  void plan_history(ChannelLog& log, MonotonicMs delay_ms);
  /// For how many days removed strokes of the channel can be read.
  std::uint64_t history_days(const Channel& channel) const;
  /// Has the store delete what has been in the history for too long, of the next channel.
  void forget_next();
  void on_forgotten(ChannelLog& log, const Compacted& event);
  bool has_copy_elsewhere(const ChannelLog& log, const Cursor& upto) const;
  bool has_quorum(const ChannelLog& log, const Cursor& upto) const;
  /// States what both of these ensure. `upto`: what the store is about to compact.
  void require_copies(const ChannelLog& log, const Cursor& upto) const;
  std::vector<NodeIx> other_homes(const ChannelLog& log) const;
  bool leads(const ChannelLog& log) const;

  const PeerCopies& copies_;
  const WitnessedTime& witnessed_;
  Publisher& publisher_;
  SizeLimits& size_limits_;
  const std::vector<KeepRule>& keep_;
  const MonotonicMs after_ms_;
  ChannelPass first_pass_;
  std::uint64_t first_pass_upto_ = 0;          ///< the hash that the pass may come to by now
  std::vector<Channel> unstored_;              ///< that the pass has given plans, which the store may not have yet
  MonotonicMs note_ms_ = UINT64_MAX;           ///< when kPlannedMark is written next
  Looks due_;                                  ///< channels with removals
  DistantLooks expiry_{&Upkeep::expiry_ms};    ///< channels with a KeepRule: whether it is time to remove something
  DistantLooks history_{&Upkeep::history_ms};  ///< channels with a history: whether it is time to delete some of it
  std::map<ChannelRef, Job> jobs_;
  bool is_forgetting_ = false;  ///< the store is shortening the history of a channel
  std::vector<ChannelRef> idle_;
  std::vector<ChannelRef> expunged_;
  std::uint64_t removed_ = 0;
};

}  // namespace inkmesh::core
