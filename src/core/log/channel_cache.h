// The channels in memory. A channel that no part uses is evicted by rest() and is then cold: only the store has it. So "not in memory" never means
// "no strokes".
//
//              wake()          LookedUp            unused, and the store has its deadlines
//   evicted ---------> asked -----------> known -------------------------------------------> evicted
//                        ^                  |
//                        +---- leaving <----+ give_away()
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "core/cluster/turn.h"
#include "core/log/channel.h"
#include "core/log/store_requests.h"
#include "inkmesh/core_limits.h"
#include "model/split_map.h"

namespace inkmesh::core {

enum class Urgency {
  background,
  urgent,  ///< a client may wait
};

class ChannelCache {
 public:
  /// Before the first turn.
  void start(const StoreAtStart& stored);
  /// Tells View::has_no_history of the channels that are loaded from now on.
  void set_has_no_history(std::function<bool(const Channel&)> has_no_history) {
    has_no_history_ = std::move(has_no_history);
  }

  /// Those in memory, known or not, by (hash, name): a range of hashes is a range here.
  using Channels = std::map<std::pair<std::uint64_t, Channel>, std::unique_ptr<ChannelLog>>;
  const Channels& channels() const {
    return channels_;
  }
  /// Calls `visit(log)` for those of channels() in that range.
  template <typename Visit>
  void for_each(HashRange range, Visit&& visit) {
    for (auto it = channels_.lower_bound({range.first, Channel()}); it != channels_.end(); ++it) {
      if (it->first.first > range.last) return;
      visit(*it->second);
    }
  }
  /// In the first turn: asks the store which drawings it has.
  void ask_for_filter();
  /// True if the drawing with that hash has no cold channel. False: it may have one.
  bool has_nothing_at_rest(std::uint64_t hash) const {
    return is_filter_whole_ && filter_.lacks(hash);
  }
  /// The drawing with that hash is deleted or frozen.
  void note_deletion(std::uint64_t hash) {
    filter_.add(hash);
  }
  /// Brings the channel into memory. It may not be known yet.
  ChannelLog& wake(const Channel& channel, Urgency urgency);
  /// A channel that is known, because a ChannelRef or the running event keeps it so.
  ChannelLog& at(const Channel& channel);
  /// Null: the channel is not known, so no part uses it.
  ChannelLog* find(const Channel& channel);
  bool is_in_memory(const Channel& channel) const;
  /// Asks the store for the channels that wake() has named since the last call.
  void flush_look_ups();

  struct Woken {
    ChannelRef log;
    bool is_changed = false;  ///< see StoredChannel
  };
  struct Loaded {
    std::vector<Woken> channels;  ///< A deleted one has its heads until mark_deleted()
    bool is_urgent = false;       ///< a client may have waited for the query
  };
  /// After each answer of the index: the channels that it has loaded.
  Loaded take_loaded() {
    return std::exchange(loaded_, {});
  }
  StoreRequests& store() {
    return store_;
  }

  enum class Need {
    none,
    owed,  ///< a home that is down lacks strokes of it: it must count as changed when it is evicted
    in_memory,
  };
  using Review = std::function<Need(ChannelLog&)>;
  /// Looks at some channels, and puts those to rest that nobody uses. `review(log)` comes first, and tells what the parts need.
  void rest(const Review& review);
  /// `free_bytes`: see FreeMemory. `open_channels`: those with subscribers here, which cannot be evicted.
  void set_free_memory(std::uint64_t free_bytes, std::size_t open_channels);
  /// The channels without subscribers take too much memory, so no part should keep one only in case it is used again.
  bool is_crowded() const {
    return crowd_ != 0;
  }
  /// It is crowded, and thousands of channels wait for the store to be evicted.
  bool has_eviction_backlog() const;
  /// False if a stroke would keep one more channel in memory while none is free, and slowing the senders has not ended that backlog.
  bool has_room_for(const ChannelLog& log) const;
  /// All its strokes are committed, and only the given number of ChannelRefs refer to it.
  static bool is_unused(const ChannelLog& log, std::uint32_t references);
  /// Has the store erase the channel. is_unused() must hold, with the caller's reference.
  void give_away(ChannelLog& log);
  /// The store has not finished with the channels of give_away().
  bool is_giving_away() const {
    return !to_erase_.empty() || is_erasing_;
  }
  /// The channel lacks strokes that this process has numbered and then dropped with an extra copy. It must not number any until they are back.
  bool lacks_own(const ChannelLog& log) const {
    if (!log.given_) return false;
    const OriginLog* const own = log.find_own();
    return log.given_->at(own_) > (own == nullptr ? 0 : own->appended());
  }
  /// Channels, since the start.
  std::uint64_t given_away() const {
    return given_away_;
  }

  /// Recomputes the homes of all channels. Call it when the list in force or the next list changes, or strokes start to move.
  void follow_lists();

  /// For the constructor of ChannelStates.
  std::size_t new_state_place();

  /// This process as an origin.
  const Origin& own() const {
    return own_;
  }

  struct Head {
    ChannelRef log;
    OriginLog* origin_log = nullptr;
  };
  /// The heads whose running hash has become unknown since the last call.
  std::vector<Head> take_unknown_hashes() {
    return std::exchange(unknown_hashes_, {});
  }

  std::uint64_t held_channels() const {
    return held_channels_;
  }

  /// The most origins of a channel that was in memory: the length of the longest cursor.
  std::uint32_t channel_origins_max() const {
    return channel_origins_max_;
  }

 protected:
  ChannelCache(Turn& turn, const ClusterMap& cluster, const DeletedChannels& deleted, Origin own,
               const CoreLimits& limits);

  /// Sets the origin's committed head, with the hash and the counts that depend on it.
  void set_head(ChannelLog& log, OriginLog& origin_log, Seq seq, std::uint64_t running_hash);
  void check_cache() const;

  Turn& turn_;
  const Origin own_;

 private:
  ChannelLog& add(Channel name, std::uint64_t hash);
  std::shared_ptr<DrawingSize> drawing_beside(Channels::const_iterator added) const;
  void set_homes(ChannelLog& log) const;
  void ask_for(ChannelLog& log, Urgency urgency);
  void on_looked_up(const std::vector<ChannelRef>& logs, const LookedUp& answer);
  void load(ChannelLog& log, const StoredChannel& stored);
  bool can_rest(ChannelLog& log, Need need);
  MonotonicMs rest_ms() const;
  void store_plans(const Review& review);
  void erase_leaving();
  void on_given_away(const std::vector<ChannelRef>& logs, const GivenAway& gone);

  const ClusterMap& cluster_;
  const DeletedChannels& deleted_;
  const MonotonicMs rest_ms_;
  std::size_t crowd_ = 0;  ///< the channels without subscribers, if they take too much memory
  bool has_free_memory_ = true;
  std::function<bool(const Channel&)> has_no_history_;
  Channels channels_;
  SplitMap<std::string_view, ChannelLog*> by_name_{turn_.hash_seed()};
  std::deque<ChannelLog*> awake_;  ///< all of them, in the order in which rest() visits them
  std::size_t woken_ = 0;          ///< since the last rest()
  StoreRequests store_;            ///< after channels_, because its continuations refer to them
  bool has_index_ = true;          ///< see StoreAtStart
  const bool uses_filter_;
  DrawingFilter filter_;                            ///< of the drawings that were deleted or evicted since the start,
  bool is_filter_whole_ = false;                    ///< and of the earlier ones
  std::array<std::vector<ChannelRef>, 2> unasked_;  ///< by Urgency
  Loaded loaded_;
  std::vector<ChannelRef> to_rest_;  ///< unused channels whose deadlines the store lacks
  Awaited<PutToRestDone> rest_answer_;
  std::vector<ChannelRef> resting_;  ///< of that query
  PutToRest resting_items_;          ///< that query
  MonotonicMs store_plans_ms_ = 0;
  std::vector<ChannelRef> to_erase_;  ///< leaving channels
  bool is_erasing_ = false;           ///< a GiveAway is open
  std::uint64_t given_away_ = 0;
  std::uint64_t held_channels_ = 0;
  std::uint32_t channel_origins_max_ = 0;
  std::vector<Head> unknown_hashes_;
  std::size_t state_places_ = 0;
};

}  // namespace inkmesh::core
