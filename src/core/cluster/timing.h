// The core's time constants that depend on each other, in milliseconds. Others are in the file that uses them.
//
// One promise leads to most of them: a publish is answered within a second while enough nodes can be reached, whatever
// else fails. A node therefore never waits for a single peer: after kReplyMs it asks another one.
#pragma once

#include "inkmesh/types.h"

namespace inkmesh::core {

constexpr MonotonicMs kMinuteMs = 60'000;

/// How exactly the core keeps its times.
constexpr MonotonicMs kTickMs = 50;

/// A publish, a subscription and a history page are answered within this time. A history that is not complete by then
/// is sent as it is, with `complete: false`.
constexpr MonotonicMs kAnswerMs = 1000;
/// A healthy peer answers a question within this time, its disk included.
constexpr MonotonicMs kReplyMs = 250;
/// The times in this file are for peers that are near. A peer of another zone is distant from this round trip on. Each wait for it is
/// then longer by Membership::delay_ms().
constexpr MonotonicMs kDistantMs = 10;
/// A longer round trip is a fault, and no distance.
constexpr MonotonicMs kRoundTripMaxMs = 500;

// ---- membership -----------------------------------------------------------------------------------------------------

constexpr MonotonicMs kHeartbeatMs = 500;
constexpr MonotonicMs kSuspectMs = 1200;
constexpr MonotonicMs kDownMs = 4 * kHeartbeatMs;
/// A peer whose link is lost is down sooner than one that is merely silent.
constexpr MonotonicMs kDownUnlinkedMs = 2 * kHeartbeatMs;
/// Another process that answers at a starting node's own address within this time ends the start.
constexpr MonotonicMs kOwnAddressMs = 1000;
static_assert(kHeartbeatMs < kDownUnlinkedMs && kDownUnlinkedMs < kSuspectMs && kSuspectMs < kDownMs);

/// A peer that has missed one heartbeat does not delay the start of this node.
constexpr MonotonicMs kSilentMs = 800;
/// A link that does not come back within this time after a reset belongs to a dead peer, most likely.
constexpr MonotonicMs kCutOffMs = 3 * kTickMs;
/// A peer that left a question unanswered is not relied on for this long.
constexpr MonotonicMs kDoubtMs = 1000;
/// A node that uses another mesh protocol, or is not on the node list, counts as present for this long after a message.
constexpr MonotonicMs kStrangerMs = 5000;

/// Two nodes that have each other's address connect in both directions within this time.
constexpr MonotonicMs kOneWayMs = 5000;
/// After a start at a new address, the peers' name servers know that address within this time: twice what Kubernetes' DNS may take.
constexpr MonotonicMs kCallBackMs = kMinuteMs;

/// While another process uses a peer's id, the peer's address is probed at this interval.
constexpr MonotonicMs kProbeAgainMs = 1000;
/// A process that was just replaced may go on for a moment, and a peer may learn of a restart late.
constexpr MonotonicMs kDuplicateAfterMs = 1000;
/// A duplicate whose Hellos are missing for this long is gone.
constexpr MonotonicMs kDuplicateGoneMs = 4 * kHeartbeatMs;

/// A peer that has put the next node list in force says within this time whether all nodes had moved their strokes.
constexpr MonotonicMs kFollowListMs = 2 * kHeartbeatMs;

/// Before a starting node is ready, it waits this long for the first heartbeat of every reachable peer.
constexpr MonotonicMs kMeetPeersMs = 2 * kHeartbeatMs;
/// It waits this long for peers to hand over the strokes that they hold for it.
constexpr MonotonicMs kStartHandoverMs = 4000;
/// The same with another node list. Peers search their whole stores then, which takes long in large ones.
constexpr MonotonicMs kStartOtherListMs = 500;

// ---- clients --------------------------------------------------------------------------------------------------------

/// A fault of this node that lasts so long sends its clients away. Two nodes with the same fault hear of each other's before.
constexpr MonotonicMs kFaultLastsMs = 2500;
/// A node that was without a fault for so long is well again.
constexpr MonotonicMs kWellMs = 5000;
/// A peer whose link is new may not have told its faults yet.
constexpr MonotonicMs kSettledMs = 2 * kHeartbeatMs;
/// A peer that has a fault repeats that with each heartbeat.
constexpr MonotonicMs kUnfitMs = 4 * kHeartbeatMs;
static_assert(kSettledMs < kFaultLastsMs && kUnfitMs < kFaultLastsMs);

// ---- interest, presence ---------------------------------------------------------------------------------------------

/// A pull shows that the peer has the channel open. Its gossip confirms that within this time.
constexpr MonotonicMs kProvisionalMs = 2000;
/// A peer's full set that was asked for and has not come is asked for again after this time.
constexpr MonotonicMs kWantAgainMs = 400;
/// A channel's members are compared once more this long after a peer's set of channels has come: until then it may be
/// known from a pull only that the peer has the channel open.
constexpr MonotonicMs kLookAgainMs = 3000;

// ---- publish --------------------------------------------------------------------------------------------------------

/// A publish that was sent again waits this long for peers that may know it.
constexpr MonotonicMs kHoldRetryMs = kReplyMs + kTickMs;

/// A removal of strokes that this node lacks waits this long for peers that may have them.
constexpr MonotonicMs kCheckRemovalMs = 3 * kTickMs;

/// Publishes are refused for this long after the store had no room for an append.
constexpr MonotonicMs kNoSpaceMs = 2000;

/// A time further ahead of this node's clock comes from a wrong clock: later strokes do not follow it.
constexpr TimeUs kTsLeadMaxUs = TimeUs{24} * 3600 * 1'000'000;

// ---- replication ----------------------------------------------------------------------------------------------------

/// A home that has not confirmed a stroke for this long gets a stand-in.
constexpr MonotonicMs kStandinMs = kReplyMs;
/// The slowest case: a publish is held, then numbered; its home does not answer; a stand-in stores it.
static_assert(kHoldRetryMs + kStandinMs + kReplyMs + 3 * kTickMs < kAnswerMs);
/// A peer that has to store this node's own strokes and has not confirmed them is offered them after this time.
constexpr MonotonicMs kOfferOwnMs = 2 * kReplyMs;
/// The same for strokes of other origins. Their origins send them, too.
constexpr MonotonicMs kOfferOthersMs = 2000;
constexpr MonotonicMs kOfferAgainMs = 1000;
/// Heads that moved are told to interested nodes and homes at this interval.
constexpr MonotonicMs kHeadsMs = 500;
/// Strokes that were sent to a peer, and of which none is confirmed for this long, are not on their way any more.
constexpr MonotonicMs kInflightMs = 5000;

// ---- catch-up -------------------------------------------------------------------------------------------------------

/// A stroke that another node has committed usually comes from its origin by itself within this time.
constexpr MonotonicMs kOnItsWayMs = 2 * kTickMs;
/// A pull without any answer for this long gives way to a peer that offers strokes.
constexpr MonotonicMs kPullMuteMs = 200;
/// A pull is lost when no part of its answer has come for this long.
constexpr MonotonicMs kPullSilentMs = 400;
constexpr MonotonicMs kPullMaxMs = 3000;
static_assert(kPullMuteMs < kPullSilentMs && kPullSilentMs < kAnswerMs && kAnswerMs < kPullMaxMs);
/// An incomplete channel is asked for again after this time.
constexpr MonotonicMs kRoundAgainMs = kReplyMs;
/// The same while no round can be complete, and no peer comes or goes.
constexpr MonotonicMs kFutileRoundMs = 2000;
/// An open channel is compared with its holders at this interval, whatever was sent.
constexpr MonotonicMs kCompareOpenMs = 20'000;
/// Catch-up keeps its knowledge of a channel that nobody has open for this long.
constexpr MonotonicMs kForgetRoundsMs = 10'000;

/// A merge of a folder's logs is answered after this time, even if some of them still wait. The node that relays it waits longer.
constexpr MonotonicMs kMergeMs = 1500;

// ---- damaged records ------------------------------------------------------------------------------------------------

/// A peer that has not answered is asked for a damaged record again after this time.
constexpr MonotonicMs kRepairAgainMs = 500;
/// The same while a node that may have a copy is away, and all others have none.
constexpr MonotonicMs kRepairRestMs = 5000;
/// A peer's word that it has no copy counts from this time on: before, the stroke may be on its way between nodes.
constexpr MonotonicMs kSettleMs = 500;
/// For so long a peer's word counts that it has no copy.
constexpr MonotonicMs kLacksMs = 5000;
static_assert(kRepairAgainMs + kReplyMs < kLacksMs / 2);
/// A peer that has returned is asked for lost strokes after this time, and then again.
constexpr MonotonicMs kAskForLostSoonMs = 3000;
constexpr MonotonicMs kAskForLostMs = 600'000;
/// Peers are asked for an unknown running hash at this interval, and less often later.
constexpr MonotonicMs kHashAgainMs = 500;
constexpr MonotonicMs kHashRestMs = 600'000;
/// A subscriber behind a damaged record tries again after this time.
constexpr MonotonicMs kReadDamagedMs = 250;

// ---- compaction -----------------------------------------------------------------------------------------------------

/// A channel is compacted this long after a large part of it was removed, or after one of two strokes with the same op was.
constexpr MonotonicMs kCompactSoonMs = 30'000;
/// The next try, after another home was not up or a record was damaged.
constexpr MonotonicMs kCompactAgainMs = 60'000;
/// A removal may have an earlier time than a stroke that it names, because the nodes' clocks differ.
constexpr TimeUs kClockErrorUs = 60'000'000;

// ---- anti-entropy ---------------------------------------------------------------------------------------------------

constexpr MonotonicMs kCompareMs = 10'000;
constexpr MonotonicMs kDigestReplyMs = 2000;
constexpr MonotonicMs kHandoverQueryMs = 1000;

// ---- memory, logs ---------------------------------------------------------------------------------------------------

/// A channel without a new stroke for this long keeps no committed strokes in memory.
constexpr MonotonicMs kQuietMs = 1000;
/// A problem that goes on is logged again after this time.
constexpr MonotonicMs kLogAgainMs = 60'000;

}  // namespace inkmesh::core
