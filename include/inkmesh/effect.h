// The effects of the core: what its caller must do, in this order. None may be dropped, unless its comment allows it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/cursor.h"
#include "inkmesh/event.h"
#include "inkmesh/mesh_message.h"
#include "inkmesh/painting_place.h"
#include "inkmesh/problem.h"
#include "inkmesh/signal.h"
#include "inkmesh/stroke.h"
#include "inkmesh/types.h"

namespace inkmesh {

/// Connections that get the same frame, ascending. Frames share one list until a subscriber joins or leaves.
using Recipients = std::shared_ptr<const std::vector<ConnId>>;

// ---- to clients -----------------------------------------------------------------------------------------------------

enum class Mode { delta, full, since, live, last };

struct SendSubscribed {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
  Mode mode = Mode::full;
  Cursor cursor;
  std::optional<PaintingPlace> before = {};  ///< with Mode::last: see HistoryPage
  bool frozen = false;                       ///< SendFrozen tells of later changes
};

struct SendLive {
  ConnId conn = 0;
  Channel channel;
  Cursor cursor;
  bool complete = false;
};

struct SendUnsubscribed {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
};

/// Strokes of one channel, in order, for every recipient. Once they have left a connection, the server returns
/// `credit_bytes` with SendCredit.
struct DeliverStrokes {
  Recipients to;
  Strokes strokes;
  std::size_t credit_bytes = 0;
  /// The recipients' cursor before these strokes, for the ids of their events. Null if none of them is a ConnKind::stream.
  std::shared_ptr<const Cursor> cursor = {};
  std::size_t id_bytes = 0;  ///< an estimate of these ids, which a stream returns in addition to `credit_bytes`
};

/// Events for the recipients that are a ConnKind::plain.
struct DeliverPlain {
  struct Event {
    StrokePtr entry;
    bool is_painted = false;     ///< the reader gets the entry's data
    bool tells_removal = false;  ///< before that, it is told that the entry removes strokes
    Cursor id;                   ///< the cursor after the entry, which may be folded
  };
  Recipients to;
  std::vector<Event> events = {};
  std::size_t credit_bytes = 0;  ///< as in DeliverStrokes
};

/// Signals of one channel, for every recipient. Each is a message of its own.
struct DeliverSignals {
  Recipients to;
  Channel channel;
  std::vector<Signal> signals;
  std::size_t credit_bytes = 0;  ///< as in DeliverStrokes
};

/// The stroke is committed on `copies` nodes.
struct SendAck {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
  Origin origin;
  Seq seq = 0;
  TimeUs ts = 0;
  unsigned copies = 0;
  bool duplicate = false;
  bool removed =
      false;  ///< the stroke was removed since it was published. It has no `origin`, `seq`, `ts` and `copies`
};

/// The channel was deleted. With an id it answers a DeleteChannel: the deletion is on the disks of `ack` nodes. Without one it
/// ends a subscription.
struct SendDeleted {
  ConnId conn = 0;
  std::optional<RequestId> id;
  Channel channel;
};

/// Answers a Freeze, or tells a subscriber that its drawing was frozen or unfrozen.
struct SendFrozen {
  ConnId conn = 0;
  Channel channel;
  bool frozen = false;
};

enum class ErrorCode {
  bad_message,
  bad_channel,
  too_large,
  rate_limited,
  forbidden,
  unauthorized,
  not_subscribed,
  too_many_channels,
  storage_full,
  op_reused,
  not_found,
  deleted,
  unavailable,
};

struct SendError {
  ConnId conn = 0;
  std::optional<RequestId> id;
  ErrorCode code = ErrorCode::bad_message;
  std::string message;         ///< for people
  std::uint32_t retry_ms = 0;  ///< when to try again; 0: not given
  Channel channel = {};        ///< if the error ends a subscription
  std::uint64_t limit = 0;     ///< with storage_full: the drawing's size limit in bytes. 0: the store is full
  std::optional<ProblemCode> problem = {};  ///< tells it from other errors with this `code`
};

struct Present {
  ClientName client;
  NodeId node;
  UserPtr user = nullptr;
};

struct SendPresence {
  ConnId conn = 0;
  RequestId id = 0;
  Channel channel;
  std::shared_ptr<const std::vector<Present>> clients;  ///< at most 200; shared by all answers until something changes
  std::size_t total = 0;                                ///< of all present clients
  std::size_t credit_bytes = 0;                         ///< as in DeliverStrokes
  std::vector<NodeId> unreachable = {};                 ///< the nodes whose clients may be missing
};

/// Changes of the list that SendPresence began.
struct SendPresenceChange {
  Recipients to;
  Channel channel;
  std::vector<Present> joined;
  std::vector<Present> left;
  std::size_t total = 0;
};

struct HistoryPage {
  ConnId conn = 0;
  Channel channel;
  Strokes strokes;
  Cursor cursor;
  bool more = false;
  bool complete = false;
  /// Of the first page of the newest strokes, and of earlier pages: the older strokes lie before this place.
  std::optional<PaintingPlace> before = {};
  bool has_cursor = true;  ///< false for an earlier page, after which no reader continues
};

/// Sends `goaway` and closes the connection: the client should use another node.
struct SendGoAway {
  ConnId conn = 0;
  std::string reason;  ///< for the close frame, at most 100 bytes
};

/// Take new clients from now on, or none. Open connections stay until SendGoAway.
struct TakeClients {
  bool takes = true;
  std::string reason;  ///< for people, if it takes none
};

/// Refuse these tokens from now on, and close their connections. It may come several times. Revocations that were stored before the
/// start need not come: the caller gets them with ListRevocations, and takes no token before Core::knows_deletions().
struct TokensRevoked {
  Revocation revocation;
};

// ---- to the store ---------------------------------------------------------------------------------------------------

/// Who waits until a stroke is on this node's disk, from the least urgent to the most urgent.
enum class AwaitedBy : std::uint8_t {
  nobody,       ///< a spare copy: other nodes are enough for the acknowledgement
  author,       ///< a copy that the acknowledgement needs. Subscribers have the stroke already
  subscribers,  ///< a stroke of this node's clients, which nobody sees before
};

/// Store these strokes, in the order of all Appends. Answered by Committed or AppendFailed. In each (channel, origin)
/// the strokes follow the stored ones without a gap.
struct Append {
  struct Item {
    StrokePtr stroke;
    std::uint64_t running_hash = 0;  ///< after this stroke; stored with the head
  };
  Ticket ticket = 0;
  /// When an Append fails, all later ones of its generation fail too. The next generation begins with the numbers that
  /// have become free.
  std::uint64_t generation = 0;
  std::vector<Item> items;
  /// The most urgent one of the items. The store may keep less urgent Appends for some milliseconds, so that they share the flush of later ones.
  AwaitedBy awaited_by = AwaitedBy::subscribers;
};

/// Put these strokes in place of damaged records. A gap replaces all its numbers. Heads stay. Answered by Committed or AppendFailed.
struct Repair {
  Ticket ticket = 0;
  Strokes strokes;
};

/// Delete the data of removed strokes of a channel, and put gaps in their place (model/gaps.h). Answered by
/// Compacted.
struct Compact {
  Ticket ticket = 0;
  Channel channel;
  /// Only strokes up to here are deleted, and only removals up to here count: another node has them, too.
  Cursor upto;
  TimeUs keep_since = 0;         ///< strokes before that time are reported as expired
  std::size_t keep_strokes = 0;  ///< of more strokes the oldest are reported as expired; 0: no limit
  // The history: deleted strokes that can still be read. Its times are WitnessedTime::minutes().
  std::uint64_t removed_at = 0;  ///< deleted strokes go to the history with this time; 0: they do not
  /// Delete from the history what went there before that time, what is older than `keep_since`, and what was removed for good.
  std::optional<std::uint64_t> forget_before = {};
  /// All strokes up to `upto` that are removed and not compacted, and all such removals without data. The store then reads only the log
  /// around them, and reports nothing as expired. Nothing: it reads the whole log for removals.
  std::optional<RangeSet> removed = {};
  TimeUs keys_since =
      0;  ///< gaps forget the idempotency keys of expired strokes before that time (model/idempotency_keys.h)
};

/// Delete everything of a channel. All its Appends have been answered. Answered by Erased.
struct Erase {
  Channel channel;
};

/// Store this entry after all Appends so far, in place of an earlier one of that name. Not answered. The next process
/// gets all entries (CoreSettings::meta).
struct MetaEntry {
  std::string name;   ///< 1 to 64 bytes
  std::string value;  ///< at most kMetaBytesMax
  /// Later Appends need not wait for it. It is stored within about a second, so a crash may lose it.
  bool may_wait = false;
};
constexpr std::size_t kMetaBytesMax = 2000;
/// The entry in which a store reports a loss that it has found, as name_of(ResyncReason). The next start moves it into the NodeState.
/// Releases up to 0.3.0 kept the hash of the node list here while the store was complete.
inline const std::string kCompleteMark = "whole";
/// Release 0.3.0 wrote an entry for each node that was given up, named by this text and the id. Feed cursors depend on them.
inline constexpr std::string_view kGivenUpEntry = "given up ";
/// The entry that gets a new value whenever strokes may have been lost. That resets the readers of the change feed.
inline constexpr std::string_view kSetBackEntry = "set back";
/// The entry that says since when the store's files have bytes of deleted strokes: microseconds since 1970, in decimal. Empty or
/// missing: they have none. An earlier time stays.
inline constexpr const char* kDeletedEntry = "deleted";

/// Read strokes past a cursor, at least all that were reported as committed before. Answered by ReadDone.
struct Read {
  Ticket ticket = 0;
  Channel channel;
  Cursor after;
  std::size_t limit_bytes = 0;  ///< by stroke_bytes(); one stroke is always read
  std::size_t limit_strokes = 0;
  Origin only;  ///< empty: all origins
  /// Begin with each origin's first stroke at or after this time, instead of `after`.
  std::optional<TimeUs> since = {};
  enum class Removed {
    none,
    in_place,  ///< strokes of the history instead of their gaps
    alone      ///< only the strokes of the history
  } removed = Removed::none;
  /// For a client: the gaps in place of permanently removed strokes need no running hash, which can take a read of the whole log.
  bool is_for_client = false;
  /// Unless it is empty: only these origins, each up to the entry that has this number. Not with `since` or `removed`.
  Cursor upto = {};
};

/// Look up the committed stroke of an op. Answered by OpFound.
struct FindOp {
  Ticket ticket = 0;
  Channel channel;
  ClientName client;
  Op op = 0;
};

/// Answered by IndexAnswered, in any order.
struct AskIndex {
  Ticket ticket = 0;
  IndexQuery query;
};

// ---- to the mesh ----------------------------------------------------------------------------------------------------

struct SendGossip {
  GossipMessage message;
};

/// May be dropped only if PeerDisconnected follows.
struct SendFrame {
  NodeId peer;
  Frame frame;
  Epoch epoch = {};  ///< of the process that may get it: another one at the address must not. Empty: any
};

/// A peer has sent the message with RelayToPeer.
struct RelayFromPeer {
  NodeId peer;
  RelayedMessage message;
};

/// The answer to MergeLogs.
struct LogsMerged {
  Ticket ticket = 0;
  Findings receipts;  ///< Receipts, or a HistoryReceipt for MergeLogs::history
};

/// Introduce this process to every process that has dialled it under the id `peer`.
struct SendHello {
  NodeId peer;
  Epoch accepts;                 ///< see Hello
  StorePosition witnessed = {};  ///< see Profile
};

/// End the connection to the peer's address and dial it again. PeerDisconnected follows if the peer had answered.
struct Redial {
  NodeId peer;
};

/// Ask which process answers at the peer's address now. If it is not the one that the present connection leads to,
/// replace the connection. Without a connection, dial now.
struct ProbePeer {
  NodeId peer;
};

/// Have links to these nodes from now on, and to no others. Until the first of these effects they are those of CoreSettings.
struct SetPeers {
  std::vector<NodeId> nodes;
  std::uint64_t list_hash = 0;  ///< for Hello
  Profile profile = {};         ///< for Hello. If it has changed, peers must get a Hello before the next frame
  /// The nodes that were removed, by their public keys. A caller with such a key may exchange Hellos, and nothing else.
  std::map<std::string, NodeId> former_keys = {};
};

// ---- to the operator ------------------------------------------------------------------------------------------------

enum class Severity { debug, info, warning, error };

struct LogLine {
  Severity severity = Severity::info;
  std::string text;
};

/// End the process at once. Otherwise two strokes could get the same number.
struct Halt {
  std::string reason;
  bool cannot_start = false;  ///< another process already runs as this node
};

/// Used like its std::variant. It is a struct only to keep the build quick (src/model/variants.cpp).
struct Effect : std::variant<SendSubscribed, SendLive, SendUnsubscribed, DeliverStrokes, DeliverSignals, SendAck,
                             SendDeleted, SendError, SendPresence, SendPresenceChange, HistoryPage, SendGoAway,
                             TakeClients, Append, Repair, Compact, Erase, MetaEntry, Read, FindOp, SendGossip,
                             SendFrame, SendHello, Redial, ProbePeer, LogLine, Halt, SetPeers, AskIndex, RelayFromPeer,
                             TokensRevoked, LogsMerged, DeliverPlain, SendFrozen> {
  using variant::variant;
  Effect();
  Effect(const Effect& other);
  Effect(Effect&& other) noexcept;
  Effect& operator=(const Effect& other);
  Effect& operator=(Effect&& other) noexcept;
  ~Effect();
};

using Effects = std::vector<Effect>;

}  // namespace inkmesh
