// The messages between nodes. Plain values: wire/mesh_codec turns them into bytes and back.
//
// Gossip goes from one node to all others over PUB/SUB, which may drop messages: it carries only what the next gossip
// repairs. Links are TCP connections. Each node dials every peer's advertised `mesh` address and sends its frames on
// that connection alone; a frame holds the messages of one turn. Both ends of a connection introduce themselves with
// Hello, first and then every 500 ms, so frames need no sender and no number. Frames that were lost with a connection
// are never sent again: the nodes compare what they hold when the next connection stands.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "inkmesh/access.h"
#include "inkmesh/cursor.h"
#include "inkmesh/signal.h"
#include "inkmesh/stroke.h"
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
};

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
  std::vector<Entry> entries;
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

/// The sender's store was full: it did not store strokes that it got. It needs a stand-in.
struct StoreFull {};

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

using LinkMessage = std::variant<InterestWant, InterestFull, StrokeRun, Pull, PullDone, Heads, Fetch, StoreFull, Digest,
                                 DigestReply, HandoverQuery, HandoverDone, OpQuery, OpAnswer, SignalMessage,
                                 PresenceFull, PresenceDelta, PresenceWant>;

/// All messages of one turn to one peer.
struct Frame {
  std::vector<LinkMessage> messages;
};

/// Bounds of a frame: what a codec accepts, and what the core keeps to.
constexpr std::size_t kLinkFrameBytesMax = std::size_t{4} << 20;
constexpr std::size_t kPullBytesMax = std::size_t{512} << 10;
constexpr std::size_t kInterestChannelsMax = 400'000;

}  // namespace inkmesh
