// What a node has in memory of one channel. channel_log.h explains appended, committed and visible.
//
// Invariants of each origin, which ChannelLogs::check_invariants() verifies:
//   committed <= appended, and committed <= visible
//   committed never decreases, unless the channel is deleted
//   the strokes in memory are consecutive, end at appended, and include all that are not committed
//   unless it is idle, it is in ChannelLog::active()
//
// Fields with an `owner` belong to that part. All else that a part knows of a channel is private to it (channel_states.h).
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ring.h"
#include "core/cluster/cluster_map.h"
#include "core/log/peer_progress.h"
#include "core/log/pending_ack.h"
#include "core/log/view.h"
#include "inkmesh/cursor.h"
#include "inkmesh/index.h"
#include "inkmesh/stroke.h"
#include "model/deleted_channels.h"
#include "model/freeze_stroke.h"
#include "model/state_hash.h"

namespace inkmesh::core {

/// One origin's strokes in one channel.
class OriginLog {
 public:
  const Origin& origin() const {
    return *origin_;
  }
  /// The origin is this process.
  bool is_own() const {
    return is_own_;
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
  /// False: none of its strokes and gaps removes others.
  bool has_removals() const {
    return has_removals_;
  }
  /// After the last committed stroke.
  std::uint64_t running_hash() const {
    return hash_committed_;
  }
  /// Its part of ChannelLog::state_hash().
  std::uint64_t head_hash() const {
    return core::head_hash(origin_hash_, committed_, hash_committed_);
  }
  /// The stroke with that number, or the gap that contains it, while it is in memory, which is certain for those that are not
  /// committed; else null.
  StrokePtr recent(Seq seq) const;
  /// The first number in memory; past appended() when there is none.
  Seq first_recent() const {
    return recent_.empty() ? appended_ + 1 : first_seq(*recent_.front());
  }

  /// All its strokes are committed, none is in memory, and no client or peer is owed anything for them.
  bool is_idle() const;

  PeerProgress& progress(NodeIx peer);
  /// Null when nothing is known of the peer's copy.
  const PeerProgress* find_progress(NodeIx peer) const;

  std::vector<PeerProgress> peers;       ///< owner: PeerCopies; by peer
  bool head_update_queued = false;       ///< owner: Replication
  std::vector<PendingAck> pending_acks;  ///< owner: PendingAcks; by seq
  /// Owner: FanOut; the cursor that all following subscribers share. It is reset when the log is loaded, or loses strokes.
  Seq fanned_out = 0;

 private:
  friend class ChannelCache;
  friend class ChannelLogs;
  friend struct ChannelLog;

  const Origin* origin_ = nullptr;
  std::uint64_t origin_hash_ = 0;
  bool is_own_ = false;
  bool is_active_ = false;  ///< in ChannelLog::active()
  bool in_trim_ = false;    ///< in ChannelLogs::to_trim_
  bool has_removals_ = false;
  MonotonicMs appended_ms_ = 0;  ///< when a stroke was appended last
  Seq visible_ = 0;
  Seq appended_ = 0;
  Seq committed_ = 0;
  std::uint64_t hash_appended_ = 0;
  std::uint64_t hash_committed_ = 0;
  TimeUs ts_ = 0;           ///< of the last appended stroke
  Ring<StrokePtr> recent_;  ///< the last strokes and gaps up to appended_
};

/// To be inherited: see ChannelStates.
struct ChannelState {
  virtual ~ChannelState() = default;
};

/// About the memory of a channel with one origin and one subscriber, including what the parts keep of it.
constexpr std::size_t kChannelMemoryBytes = 4096;

/// The size of a drawing at this node (model/drawing_size.h), which its channels share while they are in memory.
struct DrawingSize {
  bool is_loaded = false;
  std::uint64_t bytes = 0;           ///< with strokes that are appended and not committed yet
  std::uint64_t reviewed_bytes = 0;  ///< owner: SizeLimits; as of its last review
};

struct ChannelLog {
  /// `own`: this process as an origin. It must outlive the channel.
  explicit ChannelLog(const Origin& own) : own_origin_(own) {}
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

  View view;
  /// Owner: Subscriptions. While there are any, a peer's stroke becomes visible only with its commit.
  std::uint32_t plain_subscribers = 0;

  MonotonicMs own_back_by_ms = 0;  ///< owner: DelayedEvents; publishes wait until then for a dropped copy
  Op freeze_op = 0;                ///< owner: Deletions; the highest one of its drawing (model/freeze_stroke.h)
  bool is_touched = false;         ///< ChannelLogs::wake() sets it, ExtraCopies clears it

  /// False while the store is asked for its heads, or gives it away. Nothing but its name and homes may be used then.
  bool is_known() const {
    return whereabouts_ == Whereabouts::known;
  }

  /// That origin's log, made when there is none.
  OriginLog& of(const Origin& origin);
  OriginLog* find(std::string_view origin);
  const OriginLog* find(std::string_view origin) const;
  /// The same for this process, without a search.
  OriginLog& of_own() {
    return own_ == nullptr ? of(own_origin_) : *own_;
  }
  OriginLog* find_own() {
    return own_;
  }
  const OriginLog* find_own() const {
    return own_;
  }

  /// The origins that are not idle, and some that have just become so, in order. An old channel has thousands of origins whose processes
  /// have ended, so work that is done for each stroke, turn or tick visits only these.
  const std::vector<std::reference_wrapper<OriginLog>>& active() const {
    return active_;
  }
  /// To be called whenever the origin may stop being idle.
  void activate(OriginLog& origin_log);
  bool has_pending_acks() const;

  bool is_home(NodeIx node) const {
    return contains(homes, node);
  }

  /// The homes that get new strokes.
  const std::vector<NodeIx>& all_homes() const {
    return joint_homes.empty() ? homes : joint_homes;
  }

  /// The sum of the committed heads, which includes removed strokes.
  std::uint64_t committed_strokes() const {
    return committed_strokes_;
  }
  DrawingSize& drawing() const {
    return *drawing_;
  }
  /// The channel has grown or shrunk, and with it its drawing.
  void add_bytes(std::uint64_t bytes) {
    bytes_ += bytes;
    drawing_->bytes += bytes;
  }
  void free_bytes(std::uint64_t bytes) {
    bytes_ -= std::min(bytes_, bytes);
    drawing_->bytes -= std::min(drawing_->bytes, bytes);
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
  /// Only callers with `admin` change it.
  bool frozen() const {
    return is_frozen_by(freeze_op);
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
  /// It is neither a document nor a file.
  bool is_drawing() const {
    return drawing_of(name) == name;
  }
  /// It is a drawing with removals. Documents and files are not affected by duplicates.
  bool may_have_orphans() const {
    return last_removal_ts_ != 0 && is_drawing();
  }
  /// The node must know its duplicates before it serves readers.
  bool watches_duplicates() const {
    return view.search.is_wanted || may_have_orphans();
  }
  /// The store may have removals or duplicates that the view lacks.
  void suspect_view() {
    upkeep.has_duplicates = view.search.is_stale = view.needs_whole_compaction = true;
  }
  /// See state_hash_of().
  std::uint64_t state_hash() const {
    return state_hash_;
  }
  Cursor visible() const;
  Cursor committed() const;
  Cursor appended() const;

 private:
  friend class ChannelCache;
  friend class ChannelLogs;
  friend class ChannelRef;
  template <typename>
  friend class ChannelStates;

  /// The parts that keep a state of channels.
  static constexpr std::size_t kStates = 3;

  enum class Whereabouts : std::uint8_t { unasked, asked, asked_urgently, known, leaving };

  void deactivate_idle();

  const Origin& own_origin_;
  OriginLog* own_ = nullptr;  ///< in `origins`
  std::vector<std::reference_wrapper<OriginLog>> active_;
  std::uint64_t committed_strokes_ = 0;
  std::shared_ptr<DrawingSize> drawing_;
  std::uint64_t bytes_ = 0;  ///< its own part of that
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
  bool in_recent_ = false;         ///< in ChannelLogs::recent_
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

}  // namespace inkmesh::core
