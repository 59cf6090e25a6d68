// The log of every channel on this node: numbers strokes, and knows which of them are appended, committed and visible.
//
//   appended    given to the store, in order
//   committed   on this node's disk. The last committed number of an origin is its head
//   visible     allowed to be sent to subscribers. A client's stroke is visible once it is committed (with durability
//               async: once it is numbered). A peer's stroke is visible once it is appended, because it was visible
//               at its origin
//
// ChannelLogs is the only writer of these three. Fields with an `owner` belong to that part. All else that a part knows of a
// channel is private to it (channel_states.h).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ring.h"
#include "core/cluster/cluster_map.h"
#include "core/cluster/turn.h"
#include "core/log/index_queries.h"
#include "core/log/peer_progress.h"
#include "core/log/pending_ack.h"
#include "core/log/withheld.h"
#include "core/log/witnessed_time.h"
#include "inkmesh/config.h"
#include "inkmesh/core_limits.h"
#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/stroke.h"
#include "model/deleted_channels.h"
#include "model/op_index.h"
#include "model/split_map.h"
#include "model/state_hash.h"

namespace inkmesh::core {

/// One origin's strokes in one channel.
class OriginLog {
 public:
  const Origin& origin() const {
    return *origin_;
  }
  Seq appended() const {
    return appended_;
  }
  Seq committed() const {
    return committed_;
  }
  Seq visible() const {
    return visible_;
  }
  /// Of the last appended stroke.
  TimeUs ts() const {
    return ts_;
  }
  /// After the last committed stroke.
  std::uint64_t running_hash() const {
    return hash_committed_;
  }
  /// The stroke with that number, or the gap that contains it, while it is in memory, which is certain for those that are not
  /// committed; else null.
  StrokePtr recent(Seq seq) const;
  /// The first number in memory; past appended() when there is none.
  Seq first_recent() const {
    return recent_.empty() ? appended_ + 1 : first_seq(*recent_.front());
  }

  PeerProgress& progress(NodeIx peer);
  /// Null when nothing is known of the peer's copy.
  const PeerProgress* find_progress(NodeIx peer) const;

  std::vector<PeerProgress> peers;       ///< owner: PeerCopies; by peer
  bool head_update_queued = false;       ///< owner: Replication
  std::vector<PendingAck> pending_acks;  ///< owner: PendingAcks; by seq

 private:
  friend class ChannelLogs;
  friend struct ChannelLog;

  const Origin* origin_ = nullptr;
  Seq visible_ = 0;
  Seq appended_ = 0;
  Seq committed_ = 0;
  std::uint64_t hash_appended_ = 0;
  std::uint64_t hash_committed_ = 0;
  TimeUs ts_ = 0;           ///< of the last appended stroke
  Ring<StrokePtr> recent_;  ///< the last strokes and gaps up to appended_
};

/// The memory for recent strokes: the most, and the least while memory is short.
constexpr std::uint64_t kRecentBytesMax = std::uint64_t{128} << 20;
constexpr std::uint64_t kRecentBytesMin = std::uint64_t{4} << 20;

/// To be inherited: see ChannelStates.
struct ChannelState {
  virtual ~ChannelState() = default;
};

struct ChannelLog {
  ChannelLog() = default;
  ChannelLog(const ChannelLog&) = delete;
  ChannelLog& operator=(const ChannelLog&) = delete;

  Channel name;
  std::uint64_t hash = 0;  ///< channel_hash(name)
  std::vector<NodeIx> homes;
  bool self_home = false;
  std::vector<NodeIx> joint_homes;  ///< while strokes move: `homes`, and then the other homes of the next list
  std::map<Origin, OriginLog, std::less<>> origins;

  // Owner: PendingAcks.
  std::uint32_t retried_acks = 0;  ///< pending acks of strokes that were known before their publish
  bool acks_listed = false;        ///< in PendingAcks::channels_

  // Owner: Compaction.
  Upkeep upkeep;
  std::uint64_t compact_ms = 0;        ///< when it is looked at for removed strokes; 0: not planned
  std::uint64_t removed_recently = 0;  ///< numbers that were named since the last compaction

  Withheld withheld;

  MonotonicMs own_back_by_ms = 0;  ///< owner: DelayedEvents; until then publishes wait for strokes that were given away
  bool is_touched = false;         ///< ChannelLogs::wake() sets it, ExtraCopies clears it

  /// False while the store is asked for its heads, or gives it away. Nothing but its name and homes may be used then.
  bool is_known() const {
    return whereabouts_ == Whereabouts::known;
  }

  /// That origin's log, made when there is none.
  OriginLog& of(const Origin& origin);
  OriginLog* find(std::string_view origin);
  const OriginLog* find(std::string_view origin) const;
  bool is_home(NodeIx node) const {
    return contains(homes, node);
  }

  /// The homes that get new strokes.
  const std::vector<NodeIx>& all_homes() const {
    return joint_homes.empty() ? homes : joint_homes;
  }

  /// The latest time of a stroke.
  TimeUs last_ts() const {
    return last_ts_;
  }
  /// It has no strokes, and takes none.
  bool deleted() const {
    return deletion_.has_value();
  }
  const std::optional<DeletionPlace>& deletion() const {
    return deletion_;
  }
  /// See StoredChannel.
  bool is_changed() const {
    return !stored_upkeep_;
  }
  /// The same.
  const std::optional<Cursor>& given() const {
    return given_;
  }
  /// The last stroke of one of this node's processes that the node has had, also if it has given the stroke away.
  Seq last_had(std::string_view origin) const;
  /// False while nothing of the channel is committed here.
  bool held() const {
    return state_hash_ != 0;
  }
  /// The time of the last stroke that removes others, or a later one; 0: there was none.
  TimeUs last_removal_ts() const {
    return last_removal_ts_;
  }
  /// See state_hash_of().
  std::uint64_t state_hash() const {
    return state_hash_;
  }
  Cursor visible() const;
  Cursor committed() const;
  Cursor appended() const;

 private:
  friend class ChannelLogs;
  friend class ChannelRef;
  template <typename>
  friend class ChannelStates;

  /// The parts that keep a state of channels.
  static constexpr std::size_t kStates = 3;

  enum class Whereabouts : std::uint8_t { unasked, asked, asked_urgently, known, leaving };

  std::array<std::unique_ptr<ChannelState>, kStates> states_;
  Whereabouts whereabouts_ = Whereabouts::unasked;
  std::optional<Upkeep> stored_upkeep_;  ///< nothing: the channel counts as changed in the store
  std::optional<DeletionPlace> deletion_;
  std::optional<Cursor> given_;
  Seq taken_ = 0;  ///< the last stroke that ChannelLogs::take_own() has returned
  std::uint64_t state_hash_ = 0;
  TimeUs last_ts_ = 0;  ///< the latest time of a stroke that was numbered or accepted
  std::uint32_t held_origins_ = 0;
  std::uint32_t references_ = 0;  ///< how many ChannelRefs there are
  MonotonicMs appended_ms_ = 0;   ///< when a stroke was appended last
  TimeUs last_removal_ts_ = 0;
  bool has_learned_hash_ = false;  ///< see learn_hash()
  // Each keeps the channel from being listed twice.
  bool in_trim_ = false;
  bool in_recent_ = false;
};

/// A pointer to a channel that stays in memory as long as the pointer exists. Every container has these: a plain pointer or
/// reference is for one call.
///
/// As the key of a map it is ordered by hash and name, never by address, so that equal runs stay equal. The hash stands beside
/// the pointer, so that a search does not read the channels on its way.
class ChannelRef {
 public:
  // Implicit: it stands for the pointer.
  ChannelRef(ChannelLog* log) : hash_(log->hash), log_(log) {
    ++log_->references_;
  }
  ChannelRef(const ChannelRef& other) : ChannelRef(other.log_) {}
  ChannelRef& operator=(ChannelRef other) {
    std::swap(hash_, other.hash_);
    std::swap(log_, other.log_);
    return *this;
  }
  ~ChannelRef() {
    --log_->references_;
  }

  operator ChannelLog*() const {
    return log_;
  }
  ChannelLog* operator->() const {
    return log_;
  }
  std::uint64_t hash() const {
    return hash_;
  }
  friend bool operator<(const ChannelRef& a, const ChannelRef& b) {
    return a.hash_ != b.hash_ ? a.hash_ < b.hash_ : a.log_ != b.log_ && a.log_->name < b.log_->name;
  }

 private:
  std::uint64_t hash_;
  ChannelLog* log_;
};

/// For maps that are searched by hash or by the channel itself as well.
struct ByHash {
  using is_transparent = void;
  bool operator()(const ChannelRef& a, const ChannelRef& b) const {
    return a < b;
  }
  bool operator()(const ChannelRef& a, const ChannelLog& b) const {
    return a.hash() != b.hash ? a.hash() < b.hash : a != &b && a->name < b.name;
  }
  bool operator()(const ChannelLog& a, const ChannelRef& b) const {
    return a.hash != b.hash() ? a.hash < b.hash() : b != &a && a.name < b->name;
  }
  bool operator()(const ChannelRef& a, std::uint64_t hash) const {
    return a.hash() < hash;
  }
  bool operator()(std::uint64_t hash, const ChannelRef& b) const {
    return hash < b.hash();
  }
};

/// The sender of strokes that clients of this node published.
constexpr NodeIx kFromClient = UINT32_MAX;

enum class Urgency {
  background,
  urgent,  ///< a client may wait
};

class ChannelLogs {
 public:
  ChannelLogs(Turn& turn, const ClusterMap& cluster, const DeletedChannels& deleted, WitnessedTime& witnessed,
              Origin own, Durability durability, const CoreLimits& limits);

  /// Before the first turn.
  void start(const StoreAtStart& stored);
  /// Tells Withheld::has_no_history of the channels that are loaded from now on.
  void set_has_no_history(std::function<bool(const Channel&)> has_no_history) {
    has_no_history_ = std::move(has_no_history);
  }

  // ---- channels in memory, and at rest (channel_rest.cpp) ---------------------------------------------------------------
  // A channel that no part uses is at rest: only the store knows it. So "not in memory" never means "no strokes".
  //
  //              wake()          LookedUp            unused, and the store has its plans
  //   at rest ---------> asked -----------> known ----------------------------------------> at rest
  //                        ^                  |
  //                        +---- leaving <----+ give_away()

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
  /// Nothing of the drawing with that hash is at rest. False: something may be.
  bool has_nothing_at_rest(std::uint64_t hash) const {
    return is_filter_whole_ && filter_.lacks(hash);
  }
  /// The drawing with that hash is deleted.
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
  /// Takes any answer of the index. Returns the channels that are known now. A deleted one has its heads until mark_deleted().
  std::vector<Woken> on_answer(IndexAnswered event);
  /// That query is a LookUp for which a client may wait.
  bool is_urgent(Ticket query) const;
  IndexQueries& index() {
    return index_;
  }

  enum class Need {
    none,
    owed,  ///< a home that is down lacks strokes of it: at rest it must count as changed
    in_memory,
  };
  using Review = std::function<Need(ChannelLog&)>;
  /// Looks at some channels, and puts those to rest that nobody uses. `review(log)` comes first, and tells what the parts need.
  void rest(const Review& review);
  /// All its strokes are committed, and nothing refers to it but so many ChannelRefs.
  static bool is_unused(const ChannelLog& log, std::uint32_t references);
  /// Has the store erase the channel. is_unused() must hold, with the caller's reference.
  void give_away(ChannelLog& log);
  /// The store has not finished with the channels of give_away().
  bool is_giving_away() const {
    return !to_erase_.empty() || erasing_.answer.is_open();
  }
  /// The channel lacks strokes that this process has numbered and given away. It must not number any until they are back.
  bool lacks_own(const ChannelLog& log) const {
    if (!log.given_) return false;
    const OriginLog* const own = log.find(own_);
    return log.given_->at(own_) > (own == nullptr ? 0 : own->appended());
  }
  /// Channels, since the start.
  std::uint64_t given_away() const {
    return given_away_;
  }

  /// The list in force or the next one is another one, or strokes begin to move: sets the homes of all channels anew.
  void follow_lists();

  /// For the constructor of ChannelStates.
  std::size_t new_state_place();

  /// Forgets the channel's strokes. It stays in memory, because lists may refer to it.
  void mark_deleted(ChannelLog& log, DeletionPlace deletion);
  /// The last Append that was given to the store.
  Ticket last_append() const {
    return last_append_;
  }
  /// True once the store has answered that Append and all before it.
  bool answered(Ticket append) const {
    return waiting_.empty() || waiting_.front().ticket > append;
  }

  /// This process as an origin.
  const Origin& own() const {
    return own_;
  }
  Durability durability() const {
    return durability_;
  }

  // ---- appending ----------------------------------------------------------------------------------------------------

  /// False while too much waits for the store: publishes are refused, runs of peers are asked for again later.
  bool takes_publishes() const {
    return waiting_bytes_ < publish_bytes_max_;
  }
  bool takes_runs() const {
    return waiting_bytes_ < run_bytes_max_;
  }

  /// More waits for the store than it writes in some milliseconds.
  bool behind() const {
    return waiting_bytes_ > kBehindBytes;
  }

  /// Gives the stroke its place, number and time, and appends it. Without a client it is the node's own: its client is then the
  /// origin, and its op the number.
  StrokePtr number(ChannelLog& log, Stroke&& stroke);

  enum class Accepted {
    appended,
    known,  ///< every stroke was appended before
    ahead,  ///< the run begins past the next number: nothing was appended
    busy,   ///< too much waits for the store: nothing was appended
  };
  /// Appends those strokes of a peer's run that follow what is here, and leaves only these in `strokes`. They are visible now.
  /// `origin_log`: of their origin. With another result than `appended`, `strokes` is unchanged.
  Accepted accept(ChannelLog& log, OriginLog& origin_log, Strokes& strokes, NodeIx from, AwaitedBy awaited_by);

  /// Emits one Append with the turn's strokes.
  void flush();

  /// This process's strokes that became visible since the last call. They stay in memory until then.
  /// `own`: the channel's log of own().
  static Strokes take_own(ChannelLog& log, const OriginLog& own);

  // ---- the store's answers ------------------------------------------------------------------------------------------

  struct Appended {
    ChannelRef log;
    OriginLog* origin_log = nullptr;
    StrokePtr stroke;
    NodeIx from = kFromClient;
    std::uint64_t running_hash = 0;  ///< after the stroke
    bool became_visible = false;     ///< with its commit
  };
  /// The strokes of that Append are committed now. Empty for a ticket of something else.
  std::vector<Appended> committed(Ticket ticket);

  /// The store refused an Append, and with it every later one: their numbers are free again. All of their strokes;
  /// empty for a ticket that was taken back before. Those that were visible stay so until hide_uncommitted().
  std::vector<Appended> take_back(Ticket ticket);
  static void hide_uncommitted(OriginLog& origin_log);

  // ---- unknown running hashes (running_hashes.h) --------------------------------------------------------------------

  struct Head {
    ChannelRef log;
    OriginLog* origin_log = nullptr;
  };
  /// The heads whose running hash has become unknown since the last call.
  std::vector<Head> take_unknown_hashes() {
    return std::exchange(unknown_hashes_, {});
  }
  /// The running hash of the committed head, where it is unknown. Does nothing while strokes are on their way to the store.
  void learn_hash(ChannelLog& log, OriginLog& origin_log, std::uint64_t running_hash);

  /// What is known of an op whose stroke is on its way to the store.
  std::optional<KnownOp> pending_op(const Channel& channel, const ClientName& client, Op op) const;

  // ---- memory -------------------------------------------------------------------------------------------------------

  /// Ends a turn: of the channels in which strokes were committed it keeps the last ones only.
  void trim_turn();
  /// The limit for all strokes in memory together.
  void set_recent_bytes_max(std::uint64_t bytes) {
    recent_bytes_max_ = bytes;
  }
  /// Lets go of committed strokes of channels that are quiet now.
  void trim_quiet();

  std::uint64_t recent_bytes() const {
    return recent_bytes_;
  }
  std::uint64_t held_channels() const {
    return held_channels_;
  }

  /// The most origins of a channel that was in memory: the length of the longest cursor.
  std::uint32_t channel_origins_max() const {
    return channel_origins_max_;
  }

 private:
  static constexpr std::uint64_t kBehindBytes = std::uint64_t{1} << 20;

  struct AppendUnderWay {
    Ticket ticket = 0;
    std::vector<Appended> strokes;
  };

  /// A query, and the channels that wait for its answer.
  template <typename Answer>
  struct Asked {
    Awaited<Answer> answer;
    std::vector<ChannelRef> logs;
  };

  ChannelLog& add(Channel name, std::uint64_t hash);
  void set_homes(ChannelLog& log) const;
  void load(ChannelLog& log, const StoredChannel& stored);
  void ask_for(ChannelLog& log, Urgency urgency);
  void on_given_away();
  void on_filtered();
  bool can_rest(ChannelLog& log, Need need);
  void store_plans(const Review& review);
  void erase_leaving();
  void warn_of_origins(const ChannelLog& log);
  void append(ChannelLog& log, OriginLog& origin_log, const StrokePtr& stroke, NodeIx from, AwaitedBy awaited_by);
  void set_head(ChannelLog& log, OriginLog& origin_log, Seq seq, std::uint64_t running_hash);
  void count_origin(ChannelLog& log);
  void trim(ChannelLog& log, OriginLog& origin_log, std::size_t keep);

  Turn& turn_;
  const ClusterMap& cluster_;
  const DeletedChannels& deleted_;
  WitnessedTime& witnessed_;
  const Origin own_;
  const Durability durability_;
  const std::uint64_t publish_bytes_max_;
  const std::uint64_t run_bytes_max_;
  const MonotonicMs rest_ms_;
  std::function<bool(const Channel&)> has_no_history_;
  Channels channels_;
  SplitMap<std::string_view, ChannelLog*> by_name_{turn_.hash_seed()};
  std::deque<ChannelLog*> awake_;  ///< all of them, in the order in which rest() looks at them
  std::size_t woken_ = 0;          ///< since the last rest()
  IndexQueries index_;
  bool has_index_ = true;  ///< see StoreAtStart
  const bool uses_filter_;
  DrawingFilter filter_;          ///< of the drawings that were deleted or have gone to rest since the start,
  bool is_filter_whole_ = false;  ///< and of the earlier ones
  Awaited<DrawingsFiltered> earlier_drawings_;
  std::array<std::vector<ChannelRef>, 2> unasked_;   ///< by Urgency
  std::map<Ticket, std::vector<ChannelRef>> asked_;  ///< by their LookUp
  std::vector<ChannelRef> to_rest_;                  ///< unused ones whose plans the store lacks
  Asked<PutToRestDone> resting_;
  PutToRest resting_items_;  ///< of that query
  MonotonicMs store_plans_ms_ = 0;
  std::vector<ChannelRef> to_erase_;  ///< leaving ones
  Asked<GivenAway> erasing_;
  std::uint64_t given_away_ = 0;
  std::uint64_t held_channels_ = 0;
  std::uint32_t channel_origins_max_ = 0;
  std::vector<Head> unknown_hashes_;
  std::size_t state_places_ = 0;

  Append next_;                         ///< the turn's strokes,
  std::vector<Appended> appended_;      ///< and what is known of each
  std::deque<AppendUnderWay> waiting_;  ///< given to the store, in order
  std::uint64_t waiting_bytes_ = 0;
  Ticket last_append_ = 0;
  std::uint64_t generation_ = 1;
  OpIndex pending_ops_{turn_.hash_seed()};  ///< of the strokes in appended_ and waiting_
  struct Recent {
    MonotonicMs appended_ms = 0;  ///< when a stroke was appended last, or later
    ChannelRef log;
  };
  std::deque<Recent> recent_;  ///< channels with strokes in memory, by time
  std::vector<ChannelRef> to_trim_;
  std::uint64_t recent_bytes_max_ = kRecentBytesMax;
  std::uint64_t recent_bytes_ = 0;
};

}  // namespace inkmesh::core
