// The fields of every mesh message, as a tuple and by name. A struct that gains a field does not compile until it is listed here.
#pragma once

#include <string_view>
#include <tuple>

#include "inkmesh/mesh_message.h"

namespace inkmesh::test {

#define INKMESH_FIELDS(Type, ...)                    \
  inline auto fields(const Type& value) {            \
    const auto& [__VA_ARGS__] = value;               \
    return std::tie(__VA_ARGS__);                    \
  }                                                  \
  inline std::string_view field_names(const Type&) { \
    return #__VA_ARGS__;                             \
  }

INKMESH_FIELDS(Heartbeat, interest_version, interest_digest, wall_us, full, needs_resync)
INKMESH_FIELDS(ClusterId, id, parent, is_of_copy)
INKMESH_FIELDS(StorePosition, epoch, commits)
INKMESH_FIELDS(Stored, commits)
INKMESH_FIELDS(Profile, capabilities, cluster, has_agreed_list, is_removed, has_uncounted, may_lack_strokes, standing,
               addresses, witnessed)
INKMESH_FIELDS(Hello, node, epoch, list_hash, accepts, probe, gossip_key, profile)
INKMESH_FIELDS(InterestDelta, from, opened, closed)
INKMESH_FIELDS(GossipMessage, node, epoch, body)
INKMESH_FIELDS(InterestFull, version, channels)
INKMESH_FIELDS(Gap, first, running_hash, ops)
INKMESH_FIELDS(Stroke, channel, origin, seq, ts, client, op, data, duplicate, user, removes, gap)
INKMESH_FIELDS(StrokeRun, strokes, repair)
INKMESH_FIELDS(Pull, request, channel, cursor, interested)
INKMESH_FIELDS(PullDone, request, channel, heads, more, complete, needs_resync)
INKMESH_FIELDS(Confirm, channel, heads)
INKMESH_FIELDS(Offer, channel, heads, hash)
INKMESH_FIELDS(HeadsWanted, channel)
INKMESH_FIELDS(Heads, entries)
INKMESH_FIELDS(Fetch, channel, origin, first, last)
INKMESH_FIELDS(DigestNode, depth, prefix, hash)
INKMESH_FIELDS(Digest, comparison, nodes)
INKMESH_FIELDS(DigestReply, comparison, children)
INKMESH_FIELDS(HandoverQuery, token, knew, needs_resync)
INKMESH_FIELDS(HandoverDone, token)
INKMESH_FIELDS(DiskLoss, since_us, is_resolved, nodes)
INKMESH_FIELDS(LossReport, is_lost, last)
INKMESH_FIELDS(OpQuery, request, channel, client, op)
INKMESH_FIELDS(OpAnswer, request, found, origin, seq, ts, data_hash, removed)
INKMESH_FIELDS(Signal, client, key, data, user)
INKMESH_FIELDS(SignalMessage, channel, signal)
INKMESH_FIELDS(AddressedSignal, to, message)
INKMESH_FIELDS(User, id, name, color)
INKMESH_FIELDS(PresenceEntry, conn, client, user)
INKMESH_FIELDS(PresenceFull, channel, version, present)
INKMESH_FIELDS(PresenceDelta, channel, from, joined, left)
INKMESH_FIELDS(PresenceWant, channel)
INKMESH_FIELDS(LacksStroke, channel, origin, seq)
INKMESH_FIELDS(HashWanted, channel, origin, seq)
INKMESH_FIELDS(HashFound, channel, origin, seq, hash)
INKMESH_FIELDS(ListProgress, list_hash, stage, receiver_joins)
INKMESH_FIELDS(DroppingCopies, channels)
INKMESH_FIELDS(MayDropCopies, batch, list_hash)
INKMESH_FIELDS(DropCopies, batch, list_hash)
INKMESH_FIELDS(HistoryPull, request, channel, cursor)
INKMESH_FIELDS(HistoryRun, request, run)
INKMESH_FIELDS(HistoryDone, request, channel, more, needs_resync)
INKMESH_FIELDS(StatusWanted, channel)
INKMESH_FIELDS(StatusReport, json)
INKMESH_FIELDS(NodesGivenUp, list_hash, nodes)
INKMESH_FIELDS(FeedPosition, process, number)
INKMESH_FIELDS(DrawingEntry, channel, version, ts, deleted_id, bytes)
INKMESH_FIELDS(ChangesWanted, after, prefix, limit)
INKMESH_FIELDS(NamesWanted, of_documents, prefix, after, limit)
INKMESH_FIELDS(ConnectionsWanted, channel, user)
INKMESH_FIELDS(CopyPosition, is_scanned, scanned_upto, feed)
INKMESH_FIELDS(CopiesWanted, after)
INKMESH_FIELDS(StoredCopy, channel, heads)
INKMESH_FIELDS(CopyPage, entries, reached, more, is_reset, channels)
INKMESH_FIELDS(StrokesWanted::Hole, origin, last)
INKMESH_FIELDS(StrokesWanted::Item, channel, after, hole)
INKMESH_FIELDS(StrokesWanted, items)
INKMESH_FIELDS(StrokePage, entries, more)
INKMESH_FIELDS(GivenLog, channel, origin, after, running_hash, strokes)
INKMESH_FIELDS(LogsGiven, logs, resolves_loss_us)
INKMESH_FIELDS(NumberRange, first, last)
INKMESH_FIELDS(LogReceipt, state, head, home, lost)
INKMESH_FIELDS(Receipts, refusal, logs, unresolved_loss_us)
INKMESH_FIELDS(AgedStroke, stroke, age_minutes)
INKMESH_FIELDS(HistoryGiven, strokes, is_from_folder)
INKMESH_FIELDS(HistoryReceipt, state, homes)
INKMESH_FIELDS(ChangePage, entries, reached, more, is_reset)
INKMESH_FIELDS(NamePage, entries, reached)
INKMESH_FIELDS(SizesWanted, kind, names)
INKMESH_FIELDS(SizePage, names, drawing_bytes)
INKMESH_FIELDS(BackupNotice, age_s, warn_after_s, result)
INKMESH_FIELDS(SizeReport, drawing, bytes)
INKMESH_FIELDS(BacklogReport, has_backlog)
INKMESH_FIELDS(ConnectionEntry, client, user, open, open_count)
INKMESH_FIELDS(ConnectionPage, entries, total)
INKMESH_FIELDS(SurveyQuestion, request, question)
INKMESH_FIELDS(SurveyAnswer, request, quality, list_hash, findings)
INKMESH_FIELDS(Frame, messages)
#undef INKMESH_FIELDS

}  // namespace inkmesh::test
