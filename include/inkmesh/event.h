// The events of the core: what clients, the store, other nodes and the clock tell it.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/config.h"
#include "inkmesh/cursor.h"
#include "inkmesh/index.h"
#include "inkmesh/mesh_message.h"
#include "inkmesh/node_list.h"
#include "inkmesh/painting_place.h"
#include "inkmesh/problem.h"
#include "inkmesh/revocation.h"
#include "inkmesh/signal.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh {

// ---- from clients; parsed and checked by the server -----------------------------------------------------------------

struct ConnOpened {
  ConnId conn = 0;
  ClientName client;
  /// Connections with the same number, such as those of one address, have one share of what the node does for clients.
  std::uint64_t share = 0;
  UserPtr user = nullptr;
};

/// The client has other rights from now on. Subscriptions to channels that it may not read any more end with the error
/// `forbidden`.
struct AccessChanged {
  ConnId conn = 0;
  UserPtr user;
  std::shared_ptr<const Rights> rights;  ///< null: all
};

/// The last event of a connection.
struct ConnClosed {
  ConnId conn = 0;
};

/// Strokes, signals and lists of clients of this estimated size have left the connection: the sum of the `credit_bytes` of
/// DeliverStrokes, DeliverSignals and SendPresence.
struct SendCredit {
  ConnId conn = 0;
  std::size_t credit_bytes = 0;
};

constexpr std::uint32_t kLastMax = 10'000;

/// Where a subscription or a history page begins.
struct StartAt {
  enum class Kind { full, cursor, since, live, last } kind = Kind::full;
  Cursor cursor;           ///< Kind::cursor
  TimeUs since = 0;        ///< Kind::since
  std::uint32_t last = 0;  ///< Kind::last: the number of newest strokes, in the order of painting. At most kLastMax
};

struct Subscribe {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
  StartAt start;
  /// Without this, the removed strokes of a drawing come as gaps. Files and documents are not affected.
  bool may_see_removed = false;
};

struct Unsubscribe {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
};

/// The stroke that has a (channel, client, op).
struct KnownOp {
  Origin origin;
  Seq seq = 0;
  TimeUs ts = 0;
  std::uint64_t data_hash = 0;
  bool removed = false;  ///< it was removed, and only that is known of it

  static KnownOp of(const Stroke& stroke) {
    return {stroke.origin, stroke.seq, stroke.ts, inkmesh::data_hash(stroke.data, stroke.removes.get())};
  }
  /// Of a stroke that was removed permanently: a gap keeps only its op.
  static KnownOp of_gap() {
    return {{}, 0, 0, 0, true};
  }
};

/// How large a publish may make a drawing that has a size limit.
enum class Allowance : std::uint8_t {
  limit,
  twice_the_limit,  ///< it erases something, which takes room until the history expires
  unlimited,
};

struct Publish {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
  ClientName client;
  Op op = 0;
  std::string data;    ///< may be empty if there are `removes`
  bool retry = false;  ///< an earlier attempt may have stored it. Only then can a gap with its op acknowledge it
  /// The committed stroke of this (channel, client, op), looked up in the store just before the step. The core itself
  /// knows the ops whose strokes are not committed yet.
  std::optional<KnownOp> known = {};
  std::string user = {};  ///< see Stroke
  std::shared_ptr<const RangeSet> removes = {};
  bool removes_op = false;    ///< removes the stroke with this op, and adds nothing. With `retry`
  bool is_op_unread = false;  ///< the caller would have to wait for the disk to set `known`. The core asks with FindOp
  bool is_removal_checked =
      false;  ///< only the core sets it: a retry that waits for peers is not checked a second time
  Allowance allowance = Allowance::limit;  ///< a publish without `data` has at least twice_the_limit
  std::uint64_t announced_bytes = 0;       ///< of the strokes that must follow it, and must fit too
  std::string caller = {};                 ///< for the log, if it removes something permanently: "user ann"
  std::uint64_t share = 0;                 ///< see ConnOpened
  bool replaces = false;                   ///< it is a version of the shape whose stroke it removes
  RangeSet finished = {};          ///< only the core sets it: its finished shapes, resolved ops and further copies
  Strokes bystanders = {};         ///< only the core sets it: see ShapeIndex::Clashing
  bool checks_op = false;          ///< a node that is no home asks its peers for the op, as for a retry
  bool has_asked_peers = false;    ///< only the core sets it
  bool replaces_expunged = false;  ///< only the core sets it: nothing is left of the shape that it replaces
  /// With `retry`: `client` is only a name that an earlier attempt may have had. If that has no such stroke, this name is used.
  ClientName next_client = {};
  bool lacks_admin = false;  ///< its caller is refused while the drawing is frozen
  // Only the core sets the rest.
  Seq own_reach = kNumberMax;  ///< the last stroke of this process that `removes` may list
  TimeUs arrived_us = 0;
  MonotonicMs arrived_ms = 0;
};

/// Deletes a channel for good. Answered by SendDeleted.
struct DeleteChannel {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
  std::string caller = {};  ///< see Publish
};

/// Freezes or unfreezes a drawing with its files and its document. Answered by SendFrozen.
struct Freeze {
  ConnId conn = 0;
  Channel channel;
  bool frozen = true;
};

/// Revokes tokens at all nodes. Answered by a SendAck for kDeletionsChannel, which follows this node's TokensRevoked.
struct Revoke {
  ConnId conn = 0;
  Revocation revocation;
};

struct SignalSent {
  ConnId conn = 0;
  Channel channel;
  Signal signal;
  ClientName to = {};       ///< only this subscriber gets it; empty: all do
  std::uint64_t share = 0;  ///< of a request over HTTP; see ConnOpened
};

struct PresenceRequest {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
};

/// GET /channels/{channel}/strokes. Answered by one HistoryPage.
struct HistoryRequest {
  ConnId conn = 0;
  Channel channel;
  StartAt start;             ///< Kind::full, cursor, since or last
  bool stored_only = false;  ///< the strokes that this node has, at once. The page is never complete
  bool removed = false;      ///< with removed strokes, as far as a node has them in its history
  bool is_plain = false;     ///< with Kind::last: only the strokes that are painted, in that order
  std::optional<PaintingPlace> before =
      {};                        ///< with `is_plain`: the last strokes before this place, and not the newest ones
  bool may_see_removed = false;  ///< see Subscribe. Without it, `removed` has no effect
};

/// Gives the cluster logs of a folder, or a page of another store's history. Answered by one LogsMerged.
struct MergeLogs {
  Ticket ticket = 0;  ///< chosen by the caller
  LogsGiven given;
  std::optional<HistoryGiven> history = {};  ///< in place of `given`
};

// ---- from the store -------------------------------------------------------------------------------------------------

/// The strokes of an Append or Repair are on disk.
struct Committed {
  Ticket ticket = 0;
  /// Channels of this Append or of one that was committed with it, in which a stroke has the (client, op) of another one.
  std::vector<Channel> duplicates = {};
  /// Of a Repair that gives up strokes of kDeletionsChannel: their data, as far as the index has it.
  std::vector<std::string> lost_deletions = {};
  /// Of an Append: the number of commits that the store has made since its creation, this one included.
  std::uint64_t position = 0;
};

enum class AppendError {
  full,  ///< the map or the disk is full
  failed,
};

/// Nothing of the Append or Repair was stored.
struct AppendFailed {
  Ticket ticket = 0;
  AppendError error = AppendError::failed;
};

/// The answer to a Read: strokes by (origin, seq), none is left out, each origin from its first one past `after`. A gap may
/// begin before that.
struct ReadDone {
  Ticket ticket = 0;
  Strokes strokes;
  bool more = false;  ///< a limit was reached: more strokes may follow
  /// A record with a wrong checksum. The strokes of its origin end before it.
  struct Damaged {
    Origin origin;
    Seq seq = 0;
  };
  std::vector<Damaged> damaged;
  /// Where the read began: Read::after; with Read::since for each origin the seq before its first stroke at or after
  /// that time.
  Cursor after = {};
  /// The strokes of the channel that were removed permanently (model/removal_marks.h).
  RangeSet forgotten = {};
  /// With Read::Removed::alone: Compact::removed_at for each of `strokes`.
  std::vector<std::uint64_t> removed_at = {};
};

/// The answer to a FindOp.
struct OpFound {
  Ticket ticket = 0;
  std::optional<KnownOp> known;
};

/// The answer to a Compact.
struct Compacted {
  Ticket ticket = 0;
  Channel channel;
  bool done = false;          ///< false: a record is damaged, or the store has no room. To be tried again later
  std::uint64_t removed = 0;  ///< strokes whose data was deleted
  std::vector<ReadDone::Damaged> damaged = {};
  RangeSet expired = {};  ///< strokes past the limits of the Compact
  TimeUs oldest_ts = 0;   ///< of the strokes that are left; 0: none is
  /// Strokes that are not removed, but another one with the same (client, op) is. Also the result of add_unnamed().
  RangeSet duplicates = {};
  /// With Compact::forget_before, what is left in the history: when its oldest entry went there (0: it is empty), and the time of
  /// its oldest stroke.
  std::uint64_t oldest_removed = 0;
  TimeUs oldest_removed_ts = 0;
  std::uint64_t freed_bytes = 0;   ///< by which StoredChannel::bytes has shrunk
  std::uint64_t entries_read = 0;  ///< of the log: the cost
  bool has_keys = false;           ///< gaps still have keys that a later Compact::keys_since forgets
};

/// The answer to an Erase.
struct Erased {
  Channel channel;
  bool done = false;          ///< false: to be tried again later
  std::uint64_t strokes = 0;  ///< that are gone
};

/// The answer to an AskIndex.
struct IndexAnswered {
  Ticket ticket = 0;
  IndexAnswer answer;
};

/// The store's own check (store/common/disk_store.h, VerifyProgress) has found records of the channel that the disk returns wrongly.
struct DamageFound {
  Channel channel;
  std::vector<ReadDone::Damaged> damaged;
};

/// The strokes that a nearly full store refuses (store/common/store_fill.h). It always accepts deletions of channels.
struct StoreFill {
  bool refuse_publishes = false;        ///< with data
  bool refuse_removals = false;         ///< publishes without data
  std::uint64_t drawing_bytes_max = 0;  ///< larger drawings take no additions; 0: there is room for all

  friend bool operator==(const StoreFill& a, const StoreFill& b) {
    return a.refuse_publishes == b.refuse_publishes && a.refuse_removals == b.refuse_removals &&
           a.drawing_bytes_max == b.drawing_bytes_max;
  }
};

/// Strokes have begun or ceased to arrive faster than checkpoints take them. If that goes on, all commits will have to wait.
struct StoreBacklog {
  bool has_backlog = false;
};

// ---- from the process -----------------------------------------------------------------------------------------------

/// The memory that the node may still take. Until the first of these events there is enough.
struct FreeMemory {
  /// The part of it that subscribers may take. With little of it, they may have less unsent and open fewer channels.
  std::uint64_t subscriber_bytes = 0;
  /// Nothing is left: publishes are refused.
  bool full = false;
};

/// A reload has replaced CoreSettings::client_limits, CoreSettings::checks_tokens and CoreSettings::size_limits.
struct LimitsChanged {
  LimitSettings limits;
  bool checks_tokens = false;
  std::vector<SizeRule> size_limits = {};
};

/// The operator has given the node another list, which may lack the node itself. See core/rebalance/list_change.h.
struct ListChanged {
  NodeList list;
  std::uint64_t addresses = 0;             ///< see CoreSettings
  std::vector<NodeSettings> entries = {};  ///< see CoreSettings
};

/// The operator declares nodes lost. It counts for those in ListChangeStatus::missing.
struct GiveUpNodes {
  std::vector<NodeId> nodes;
};

/// Sends the message to the peer if Core::can_send() it, and drops it otherwise.
struct RelayToPeer {
  NodeId peer;
  RelayedMessage message;
};

/// What the process knows against this node, and the core does not: an expired certificate, for example. Replaces the
/// reasons of the last such event.
struct Impaired {
  std::vector<Problem> reasons;  ///< as in `/readyz`: "certificate: it has expired". Empty: there are none
};

// ---- from the mesh --------------------------------------------------------------------------------------------------

struct GossipReceived {
  GossipMessage message;
};

/// From a process that has dialled this node. Frames of one connection come in order and without gaps.
struct FrameReceived {
  NodeId peer;
  Epoch epoch;
  Frame frame;
};

/// The process at a peer's address has answered this node's Hello: when the connection begins, then every 500 ms.
/// Frames that are sent from now on reach that process. `hello.node` is this node itself when the node dialled its own
/// address, as it does once when it starts.
struct PeerAnswered {
  Hello hello;
};

/// The connection to a peer's address was lost, or its queue was full: frames that were sent may not have arrived.
struct PeerDisconnected {
  NodeId peer;
};

/// A process has dialled this node and introduced itself: when the connection begins, then every 500 ms. Answered by
/// SendHello.
struct PeerDialled {
  Hello hello;
  std::string address = {};     ///< the process's IP address; empty: unknown
  bool first = false;           ///< a new connection for frames: frames of earlier ones may be lost
  bool has_former_key = false;  ///< see SetPeers::former_keys
};

/// A peer's Hello is in another version of the mesh protocol, or lacks one of kRequiredCapabilities. No other message of it can be read.
struct OtherVersion {
  NodeId peer;
  std::uint8_t version = 0;
};

/// A connection to the mesh address did not prove the key of a node that it may speak for.
struct StrangerRefused {
  std::string address;  ///< IP
  std::string reason;   ///< for people
};

/// A call to a peer's address has failed because one side does not list the other's key. It repeats with each attempt.
struct KeyRefused {
  enum class By {
    peer,  ///< which has proved its own key
    self,
  };
  NodeId peer;
  By by = By::peer;
};

// ---- time and the end -----------------------------------------------------------------------------------------------

/// How far the store's threads have come. Each counter rises when an operation begins and when it ends, so it is odd while one runs.
struct DiskProgress {
  std::uint64_t writes = 0;                 ///< commits and test writes
  std::array<std::uint64_t, 3> reads = {};  ///< of threads for which clients wait
  std::uint64_t upkeep = 0;                 ///< waits for any transaction of a checkpoint or a compaction
};

/// Due whenever next_wakeup() has come.
struct Tick {
  DiskProgress disk = {};
};

/// The node is about to stop: it stops being ready. What is pending goes on.
struct Drain {};

/// Used like its std::variant. It is a struct only to keep the build quick (src/model/variants.cpp).
struct Event : std::variant<ConnOpened, AccessChanged, ConnClosed, SendCredit, Subscribe, Unsubscribe, Publish,
                            DeleteChannel, SignalSent, PresenceRequest, HistoryRequest, Committed, AppendFailed,
                            ReadDone, OpFound, Compacted, Erased, DamageFound, StoreFill, FreeMemory, Impaired,
                            GossipReceived, FrameReceived, PeerAnswered, PeerDisconnected, PeerDialled, OtherVersion,
                            StrangerRefused, LimitsChanged, Tick, Drain, ListChanged, IndexAnswered, RelayToPeer,
                            GiveUpNodes, Revoke, KeyRefused, MergeLogs, StoreBacklog, Freeze> {
  using variant::variant;
  Event();
  Event(const Event& other);
  Event(Event&& other) noexcept;
  Event& operator=(const Event& other);
  Event& operator=(Event&& other) noexcept;
  ~Event();
};

}  // namespace inkmesh
