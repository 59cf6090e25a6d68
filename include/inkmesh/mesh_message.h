// The messages between nodes. Plain values: wire/mesh_codec turns them into bytes and back.
//
// Gossip goes from one node to all others over PUB/SUB, which may drop messages: it carries only what the next gossip
// repairs. Links are TCP connections. Each node dials every peer's advertised `mesh` address and sends its frames on
// that connection alone; a frame holds the messages of one turn. Both ends of a connection introduce themselves with
// Hello, first and then every 500 ms, so frames need no sender and no number. Frames that were lost with a connection
// are never sent again: the nodes compare what they hold when the next connection stands.
//
// The protocol grows without a new version: a Hello names the sender's capabilities, and a newer message goes only to peers that
// have announced the one it needs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/cursor.h"
#include "inkmesh/disk_loss.h"
#include "inkmesh/signal.h"
#include "inkmesh/stroke.h"
#include "inkmesh/survey.h"
#include "inkmesh/types.h"

namespace inkmesh {

// ---- gossip -------------------------------------------------------------------------------------------------------

/// Every 500 ms from each node.
struct Heartbeat {
  std::uint64_t interest_version = 0;  ///< 0: no channel was ever opened
  std::uint64_t interest_digest = 0;   ///< xor of the mixed hashes of the set
  TimeUs wall_us = 0;
  bool full = false;  ///< the store takes nothing more: other nodes stand in for this one
  /// The store may lack strokes that the node once acknowledged: it cannot tell whether a history is complete.
  bool needs_resync = true;
};

/// Interest version `from` to `from + 1`.
struct InterestDelta {
  std::uint64_t from = 0;
  std::vector<std::uint64_t> opened;  ///< channel hashes
  std::vector<std::uint64_t> closed;
};

using GossipBody = std::variant<Heartbeat, InterestDelta>;

struct GossipMessage {
  NodeId node;
  Epoch epoch;
  GossipBody body;
};

// ---- links: introduction --------------------------------------------------------------------------------------------

/// A group of messages that not every release understands. The bits are sent, and never reused.
enum class Capability : std::uint64_t {
  none = 0,
  backup_notices = 2048,  ///< BackupNotice
  hashed_names = 4096,    ///< no message: it can give guests hashed names (access/client_names.h)
};
/// The bits of messages that every peer understands. A process that lacks one is refused: see wire::is_outdated().
constexpr std::uint64_t kRequiredCapabilities = 128 | 256 | 512 | 1024;
/// Those of this release.
constexpr std::uint64_t kCapabilities = kRequiredCapabilities | static_cast<std::uint64_t>(Capability::backup_notices) |
                                        static_cast<std::uint64_t>(Capability::hashed_names);

/// Tells the stores of one cluster from those of another. See core/cluster/identity.h.
struct ClusterId {
  std::uint64_t value = 0;   ///< 0: the store belongs to no cluster yet
  std::uint64_t parent = 0;  ///< the cluster from whose copied stores this one was founded; 0: none
  bool is_of_copy = false;   ///< the store is a copy or a backup, and no original store has confirmed `value` since
};

/// Whether a node has shown that it belongs to a running cluster. See core/cluster/identity.h. The numbers are sent.
enum class Standing : std::uint8_t {
  member,    ///< its store has a cluster id, and is no copy that waits for its resync. All others are newcomers
  unknown,   ///< a newcomer that no member has dialled
  dialled,   ///< a member has dialled it
  verified,  ///< also, only members and dialled newcomers answer at the addresses in its file, and at each one
};

/// How far a node's store had come while one of its processes ran. See core/cluster/witnesses.h.
struct StorePosition {
  Epoch epoch = {};           ///< of that process; empty: nothing is known
  std::uint64_t commits = 0;  ///< of the store since its creation, up to kNumberMax
};

/// What a Hello says about the sender's store and its place in the cluster.
struct Profile {
  std::uint64_t capabilities = kCapabilities;
  ClusterId cluster = {};
  bool has_agreed_list =
      false;  ///< the list in force comes from a change in which the node took part, not just from its file
  bool is_removed = false;  ///< the node knows that it was removed from the cluster
  bool has_uncounted =
      false;  ///< it has helped to acknowledge strokes before all nodes of its list had confirmed its store
  bool may_lack_strokes =
      false;  ///< its store is new, restored or damaged, and has not been compared with its peers since
  Standing standing = Standing::member;
  std::uint64_t addresses = 0;   ///< see CoreSettings
  StorePosition witnessed = {};  ///< in answers: what the sender remembers of the caller's store

  bool has(Capability capability) const {
    return (capabilities & static_cast<std::uint64_t>(capability)) != 0;
  }
};

/// Introduces a process to the other end of a connection.
struct Hello {
  NodeId node;
  Epoch epoch;
  std::uint64_t list_hash = 0;  ///< of the node list that is in force
  /// In answers, from the process that was dialled: it takes the frames of this epoch of the other end's node, and
  /// ignores those of any other. Empty: of none, the node is not on its list.
  Epoch accepts = {};
  /// This connection only asks which process answers at the address. It will carry no frames.
  bool probe = false;
  /// The public key (kGossipKeyBytes) with which subscribers read this process's gossip. Empty: it is not encrypted.
  std::string gossip_key = {};
  Profile profile = {};
};

/// `accepts` in the answer to a node that was removed.
inline constexpr const char* kRemovedNode = "0removed";

constexpr std::size_t kGossipKeyBytes = 32;

// ---- links: interest ----------------------------------------------------------------------------------------------

struct InterestWant {};

struct InterestFull {
  std::uint64_t version = 0;
  std::vector<std::uint64_t> channels;
};

// ---- links: strokes -----------------------------------------------------------------------------------------------

/// Consecutive strokes of one channel and one origin. Sent by their origin when they are new, or the answer to a Pull or Fetch.
struct StrokeRun {
  /// At least one.
  Strokes strokes;
  /// The answer to a Fetch: the strokes replace damaged records.
  bool repair = false;

  const Channel& channel() const {
    return strokes.front()->channel;
  }
  const Origin& origin() const {
    return strokes.front()->origin;
  }
};

/// The sender has committed these heads: for each origin every stroke up to that seq. Sent to the node that handed strokes
/// over, and to interested nodes and homes when heads have moved.
struct Confirm {
  Channel channel;
  Cursor heads;
};

/// The sender has committed these heads, and the receiver has to store the strokes and has not confirmed them. It pulls
/// those that it lacks, and confirms the others.
struct Offer {
  Channel channel;
  Cursor heads;            ///< not empty
  std::uint64_t hash = 0;  ///< xor of core::head_hash() over `heads`. Equal heads with another hash are a fork
};

/// Asks the receiver to confirm all heads of the channel.
struct HeadsWanted {
  Channel channel;
};

struct Heads {
  using Entry = std::variant<Confirm, Offer, HeadsWanted>;
  SmallVector<Entry> entries;
};

/// Asks for the strokes past a cursor. Answered by StrokeRuns of at most kPullBytesMax, and one PullDone.
struct Pull {
  std::uint64_t request = 0;
  Channel channel;
  Cursor cursor;
  bool interested = false;  ///< clients of the sender have the channel open: it may be known before its gossip
};

struct PullDone {
  std::uint64_t request = 0;
  Channel channel;
  Cursor heads;               ///< of all strokes that the sender has committed
  bool more = false;          ///< there are more strokes: pull again
  bool complete = false;      ///< no acknowledged stroke can be missing at the sender, if it is a home
  bool needs_resync = false;  ///< the sender's store may lack strokes that it acknowledged
};

/// Asks for strokes `first` to `last` of an origin again: the sender's records of them are damaged.
struct Fetch {
  Channel channel;
  Origin origin;
  Seq first = 0;
  Seq last = 0;
};

/// The sender has no intact copy of that stroke. Answers a Fetch.
struct LacksStroke {
  Channel channel;
  Origin origin;
  Seq seq = 0;
};

/// Asks for the running hash of an origin at `seq`. See core/sync/running_hashes.h.
struct HashWanted {
  Channel channel;
  Origin origin;
  Seq seq = 0;
};

struct HashFound {
  Channel channel;
  Origin origin;
  Seq seq = 0;
  std::uint64_t hash = 0;
};

/// The sender's store was full: it did not store strokes that it got. It needs a stand-in.
struct StoreFull {};

/// The sender's store has made so many commits. The receiver remembers that as a StorePosition.
struct Stored {
  std::uint64_t commits = 0;
};

// ---- links: removed strokes ----------------------------------------------------------------------------------------

/// Asks for the removed strokes past a cursor that the receiver has in its history. Answered by HistoryRuns and one HistoryDone.
struct HistoryPull {
  std::uint64_t request = 0;
  Channel channel;
  Cursor cursor;
};

struct HistoryRun {
  std::uint64_t request = 0;
  StrokeRun run;
};

struct HistoryDone {
  std::uint64_t request = 0;
  Channel channel;
  bool more = false;          ///< the history continues behind the last run
  bool needs_resync = false;  ///< the sender may have lost its history with its disk
};

// ---- links: anti-entropy ------------------------------------------------------------------------------------------

/// The hash of all channels in a range of channel_hash(), of which sender and receiver are homes. The range is given by
/// the first `depth` (0 to 16) hexadecimal digits, which are the high bits of `prefix`; its other bits are 0.
struct DigestNode {
  std::uint8_t depth = 0;
  std::uint64_t prefix = 0;
  std::uint64_t hash = 0;
};

/// The sender compares its channels with the receiver's.
struct Digest {
  std::uint64_t comparison = 0;  ///< its number
  std::vector<DigestNode> nodes;
};

/// For each range that differs, its 16 parts. Empty: everything is equal.
struct DigestReply {
  std::uint64_t comparison = 0;  ///< its number
  std::vector<DigestNode> children;
};

/// Asks the receiver to send HandoverDone once the sender has confirmed everything that the receiver holds for it now.
struct HandoverQuery {
  std::uint64_t token = 0;
  Epoch knew;  ///< the last epoch of the receiver that the sender met before the present one; empty: none
  /// The sender's store may have lost acknowledged strokes: HandoverDone then also means that all homes have everything
  /// that the receiver holds.
  bool needs_resync = false;
};
struct HandoverDone {
  std::uint64_t token = 0;
};

/// See core/sync/disk_losses.h.
struct LossReport {
  bool is_lost = false;  ///< the sender's store has lost data, and has not resynced since
  DiskLoss last = {};    ///< the latest that the sender knows of
};

// ---- links: duplicates --------------------------------------------------------------------------------------------

/// Which stroke has that (channel, client, op)?
struct OpQuery {
  std::uint64_t request = 0;
  Channel channel;
  ClientName client;
  Op op = 0;
};

struct OpAnswer {
  std::uint64_t request = 0;
  bool found = false;
  Origin origin;
  Seq seq = 0;
  TimeUs ts = 0;
  std::uint64_t data_hash = 0;
  bool removed = false;  ///< see KnownOp
};

// ---- links: signals and presence ----------------------------------------------------------------------------------

struct SignalMessage {
  Channel channel;
  Signal signal;
};

/// A signal for one client of the receiver.
struct AddressedSignal {
  ClientName to;
  SignalMessage message;
};

struct PresenceEntry {
  ConnId conn = 0;
  ClientName client;
  UserPtr user = nullptr;
};

/// The sender's connections that have the channel open.
struct PresenceFull {
  Channel channel;
  std::uint64_t version = 0;
  std::vector<PresenceEntry> present;
};

/// Version `from` to `from + 1`.
struct PresenceDelta {
  Channel channel;
  std::uint64_t from = 0;
  std::vector<PresenceEntry> joined;
  std::vector<ConnId> left;
};

struct PresenceWant {
  Channel channel;
};

// ---- links: the node list ------------------------------------------------------------------------------------------

/// The sender's progress in a change of the node list. See core/rebalance/list_change.h.
struct ListProgress {
  /// The numbers are sent.
  enum class Stage : std::uint8_t { waiting = 0, moved = 1, taken = 2 };

  std::uint64_t list_hash = 0;  ///< of the sender's next list, or of the one that it has taken; 0: there is no change
  Stage stage = Stage::waiting;
  bool receiver_joins = false;  ///< the receiver is only on that list
};

/// The sender is joining, and has acknowledged strokes before it knew that. See Membership::note_uncounted().
struct Uncounted {};

/// The sender is about to drop its copies of these channels. See core/rebalance/extra_copies.h.
struct DroppingCopies {
  std::vector<Channel> channels;  ///< their names take less than kDataBytesMax
};

/// Ends a batch of DroppingCopies, and asks the receiver to agree.
struct MayDropCopies {
  std::uint64_t batch = 0;
  std::uint64_t list_hash = 0;
};

/// The sender no longer counts the receiver's copies of that batch.
struct DropCopies {
  std::uint64_t batch = 0;
  std::uint64_t list_hash = 0;
};

/// The operator has declared these nodes lost: the change to that list does not wait for them.
struct NodesGivenUp {
  std::uint64_t list_hash = 0;
  std::vector<NodeId> nodes;
};

// ---- links: operation ----------------------------------------------------------------------------------------------

/// The sender has a health problem, so the receiver must not send its clients there. See core/clients/admission.h.
struct Unfit {};

/// A home tells the size of a drawing that is or was at its limit. See core/clients/size_limits.h.
struct SizeReport {
  /// As `bytes`: the sender's store is nearly full, and has no room for a drawing of that size.
  static constexpr std::uint64_t kNoRoom = kNumberMax;

  Channel drawing;
  std::uint64_t bytes = 0;
};

/// The sender's backlog has begun or ended. See core/clients/backlogs.h.
struct BacklogReport {
  bool has_backlog = false;
};

/// Messages between the processes around two cores. The cores only pass them on.
using RelayedMessage = std::variant<SurveyQuestion, SurveyAnswer>;

/// Used like its std::variant. It is a struct only to keep the build quick (src/model/variants.cpp).
struct LinkMessage
    : std::variant<InterestWant, InterestFull, StrokeRun, Pull, PullDone, Heads, Fetch, StoreFull, Digest, DigestReply,
                   HandoverQuery, HandoverDone, OpQuery, OpAnswer, SignalMessage, PresenceFull, PresenceDelta,
                   PresenceWant, HistoryPull, HistoryRun, HistoryDone, NodesGivenUp, SurveyQuestion, SurveyAnswer,
                   Stored, AddressedSignal, Unfit, LacksStroke, HashWanted, HashFound, ListProgress, Uncounted,
                   DroppingCopies, MayDropCopies, DropCopies, LossReport, SizeReport, BacklogReport> {
  using variant::variant;
  LinkMessage();
  LinkMessage(const LinkMessage& other);
  LinkMessage(LinkMessage&& other) noexcept;
  LinkMessage& operator=(const LinkMessage& other);
  LinkMessage& operator=(LinkMessage&& other) noexcept;
  ~LinkMessage();
};

/// What a peer must have announced to be sent the question or the message.
inline Capability capability_for(const Question& question) {
  return std::holds_alternative<BackupNotice>(question) ? Capability::backup_notices : Capability::none;
}
inline Capability capability_for(const LinkMessage& message) {
  const auto* const asked = std::get_if<SurveyQuestion>(&message);
  return asked == nullptr ? Capability::none : capability_for(asked->question);
}

/// All messages of one turn to one peer.
struct Frame {
  std::vector<LinkMessage> messages;
};

/// Bounds of a frame: what a codec accepts, and what the core keeps to.
constexpr std::size_t kLinkFrameBytesMax = std::size_t{4} << 20;
constexpr std::size_t kPullBytesMax = std::size_t{512} << 10;
constexpr std::size_t kInterestChannelsMax = 400'000;

}  // namespace inkmesh
