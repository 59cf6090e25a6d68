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

#include "base/op_index.h"
#include "base/ring.h"
#include "base/split_map.h"
#include "core/cluster_map.h"
#include "core/deleted_channels.h"
#include "core/peer_progress.h"
#include "core/pending_ack.h"
#include "core/resting_channels.h"
#include "core/sweep.h"
#include "core/turn.h"
#include "core/upkeep.h"
#include "core/witnessed_time.h"
#include "inkmesh/core.h"
#include "inkmesh/cursor.h"
#include "inkmesh/effect.h"
#include "inkmesh/event.h"
#include "inkmesh/stroke.h"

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

  Upkeep upkeep;  ///< owner: Compaction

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
    return deleted_;
  }
  /// False while nothing of the channel is committed here.
  bool held() const {
    return state_hash_ != 0;
  }
  /// The time of the last stroke that removes others, or a later one; 0: there was none.
  TimeUs last_removal_ts() const {
    return last_removal_ts_;
  }
  /// xor over the origins of the hashes of (origin, head, running hash): equal copies have equal hashes.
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

  std::array<std::unique_ptr<ChannelState>, kStates> states_;
  Seq taken_ = 0;  ///< the last stroke that ChannelLogs::take_own() has returned
  std::uint64_t state_hash_ = 0;
  TimeUs last_ts_ = 0;  ///< the latest time of a stroke that was numbered or accepted
  std::uint32_t held_origins_ = 0;
  std::uint32_t references_ = 0;  ///< how many ChannelRefs there are
  MonotonicMs appended_ms_ = 0;   ///< when a stroke was appended last
  TimeUs last_removal_ts_ = 0;
  bool deleted_ = false;
  // Each keeps the channel from being listed twice.
  bool in_trim_ = false;
  bool in_recent_ = false;
};

/// The hash of one origin's head, as it goes into a channel's state hash. 0 for seq 0.
std::uint64_t head_hash(const Origin& origin, Seq seq, std::uint64_t running_hash);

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

/// A time further ahead of this node's clock comes from a wrong clock: later strokes do not follow it.
constexpr TimeUs kTsLeadMaxUs = TimeUs{24} * 3600 * 1'000'000;

/// The sender of strokes that clients of this node published.
constexpr NodeIx kFromClient = UINT32_MAX;

class ChannelLogs {
 public:
  ChannelLogs(Turn& turn, const ClusterMap& cluster, const DeletedChannels& deleted, WitnessedTime& witnessed,
              Origin own, Durability durability, const CoreLimits& limits);

  /// Takes heads that the store holds, ordered by channel: all of each channel, and later channels with each call. Before the
  /// first turn.
  void load(const std::vector<StoredHead>& heads);
  /// In the first turn: warns of loaded channels with very many origins.
  void start();

  // ---- channels -----------------------------------------------------------------------------------------------------
  // A channel that no part uses is at rest (resting_channels.h), and not in channels(). open() and find() bring it back with all of
  // its heads: "not in channels()" never means "no strokes".

  /// Those that are not at rest, by (hash, name): a range of hashes is a range here.
  using Channels = std::map<std::pair<std::uint64_t, Channel>, std::unique_ptr<ChannelLog>>;
  const Channels& channels() const {
    return channels_;
  }
  /// The channel, made when there is none.
  ChannelLog& open(const Channel& channel);
  /// Null: there is none.
  ChannelLog* find(const Channel& channel);
  /// Calls `visit(log)` for the channels in that range, for those at rest only if `wanted(resting)`.
  template <typename Wanted, typename Visit>
  void for_each(HashRange range, Wanted&& wanted, Visit&& visit) {
    std::vector<Channel> resting;
    resting_.for_each(range, [&](const RestingChannel& channel) {
      if (wanted(channel)) resting.push_back(channel.name);
    });
    for (const Channel& channel : resting)
      wake(channel, channel_hash(channel));
    for (auto it = channels_.lower_bound({range.first, Channel()}); it != channels_.end(); ++it) {
      if (it->first.first > range.last) return;
      visit(*it->second);
    }
  }
  /// Puts some of the channels to rest that nobody uses, and forgets them if they have no strokes. `is_awaited(progress)`: a peer has
  /// yet to confirm strokes.
  void rest(const std::function<bool(const PeerProgress&)>& is_awaited);
  /// All channels.
  std::size_t size() const {
    return channels_.size() + resting_.size();
  }
  /// About the memory of channels, without their strokes.
  std::uint64_t bytes() const {
    constexpr std::uint64_t of_channel = 1000;  // measured
    return channels_.size() * of_channel + resting_.bytes();
  }

  /// The next node list is another one, or strokes begin to move: sets the homes of all channels anew.
  void follow_lists();
  /// Computes a part of shared() for the next list. True: all of it is known.
  bool prepare_next_list();
  /// `take()` puts the next list in force. Takes long unless the list was prepared.
  void take_next_list(const std::function<void()>& take);

  /// For the constructor of ChannelStates.
  std::size_t new_state_place();

  /// Forgets the channel's strokes. It stays in memory, because lists may refer to it.
  void mark_deleted(ChannelLog& log);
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
  StrokePtr number(ChannelLog& log, Stroke stroke);

  struct Accepted {
    Strokes visible;  ///< strokes that became visible
    enum class Result {
      appended,
      known,  ///< every stroke was appended before
      ahead,  ///< the run begins past the next number: nothing was appended
      busy,   ///< too much waits for the store: nothing was appended
    } result = Result::appended;
  };
  /// Appends those strokes of a peer's run that follow what is here. `spare`: see Append.
  Accepted accept(ChannelLog& log, const StrokeRun& run, NodeIx from, bool spare = false);

  /// Emits one Append with the turn's strokes.
  void flush();

  /// This process's strokes that became visible since the last call. They stay in memory until then.
  Strokes take_own(ChannelLog& log);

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
  /// A part of the channels of which this node and a peer are homes.
  struct SharedPart {
    std::uint64_t hash = 0;  ///< xor over the channels, see ChannelLogs::state_of()
    std::uint64_t channels = 0;
  };
  static constexpr std::size_t kSharedParts = 256;
  using SharedChannels = std::array<SharedPart, kSharedParts>;
  /// The channels that this node shares with the peer, in parts by the first byte of channel_hash(). They are kept with
  /// each commit, so that a comparison of two nodes does not go through all channels.
  const SharedChannels& shared(NodeIx peer) const {
    return shared_[peer];
  }
  /// The same for any range of hashes. Looks at all channels in it.
  SharedPart shared(NodeIx peer, HashRange range) const;
  /// This node and the peer are homes of the channel.
  bool is_shared(NodeIx peer, std::uint64_t channel_hash) const;
  /// The hash of a channel and its strokes here; 0: it has none.
  static std::uint64_t state_of(const ChannelLog& log) {
    return log.held() ? mix(log.hash ^ mix(log.state_hash())) : 0;
  }
  static std::uint64_t state_of(const RestingChannel& channel);

  /// The most origins that a channel has: the length of the longest cursor.
  std::uint32_t channel_origins_max() const {
    return channel_origins_max_;
  }

 private:
  static constexpr std::uint64_t kBehindBytes = std::uint64_t{1} << 20;

  struct AppendUnderWay {
    Ticket ticket = 0;
    std::vector<Appended> strokes;
  };

  ChannelLog& add(Channel name, std::uint64_t hash);
  template <typename Visit>
  void for_each_state(HashRange range, const Visit& visit) const;
  void set_homes(ChannelLog& log) const;
  /// Adds to what this node shares with each of a channel's homes, if it is one of them. `change`: of the channel's state_of().
  void share(ByPeer<SharedChannels>& shared, const std::vector<NodeIx>& homes, std::uint64_t hash,
             SharedPart change) const;
  ChannelLog* wake(const Channel& channel, std::uint64_t hash);
  void load(RestingChannel& channel);
  static bool can_rest(const ChannelLog& log);
  static RestingChannel at_rest(const ChannelLog& log);
  void append(ChannelLog& log, OriginLog& origin_log, StrokePtr stroke, NodeIx from, bool spare);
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
  Channels channels_;
  SplitMap<std::string_view, ChannelLog*> by_name_;  ///< by channel_hash()
  std::deque<ChannelLog*> awake_;                    ///< all of them, in the order in which rest() looks at them
  RestingChannels resting_;
  ByPeer<SharedChannels> shared_;       ///< by peer
  ByPeer<SharedChannels> next_shared_;  ///< the same for the next list,
  std::size_t next_parts_ = 0;          ///< as far as these first parts go
  std::uint64_t held_channels_ = 0;
  std::uint32_t channel_origins_max_ = 0;
  std::size_t loaded_with_many_origins_ = 0;  ///< channels with more than kOriginsMany,
  Channel longest_loaded_;                    ///< and the one with the most
  Channel last_loaded_;
  std::vector<Head> unknown_hashes_;
  std::size_t state_places_ = 0;
  bool started_ = false;

  Append next_;                         ///< the turn's strokes,
  std::vector<Appended> appended_;      ///< and what is known of each
  std::deque<AppendUnderWay> waiting_;  ///< given to the store, in order
  std::uint64_t waiting_bytes_ = 0;
  Ticket last_append_ = 0;
  std::uint64_t generation_ = 1;
  OpIndex pending_ops_;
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
