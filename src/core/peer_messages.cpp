// Takes connections of peers and their messages to the parts that they are for.
#include <algorithm>
#include <optional>
#include <type_traits>
#include <utility>
#include <variant>

#include "core/parts.h"
#include "model/feed.h"
#include "model/gaps.h"
#include "model/removal_marks.h"

namespace inkmesh {

using core::ChannelLog;
using core::ChannelLogs;
using core::NodeIx;
using core::OriginLog;
using core::Urgency;

// ---- peers ----------------------------------------------------------------------------------------------------------

std::optional<NodeIx> Core::Parts::sender(const NodeId& id, const Epoch& epoch) {
  const auto peer = cluster.find(id);
  if (!peer || *peer == cluster.self() || !membership.heard(*peer, epoch)) return std::nullopt;
  check_session(*peer);
  return peer;
}

/// Tells the parts that have to act before the peer's next message. The others compare the numbers of sessions themselves
/// (core/cluster/membership.h). One reset of a connection begins two sessions, one when the link is lost and one when it stands
/// again: messages are sent only in the second one.
void Core::Parts::check_session(NodeIx peer) {
  const std::uint32_t session = membership.session(peer);
  const std::uint32_t last = std::exchange(sessions[peer], session);
  if (last == session) return;
  // Before anti-entropy begins: its query names the process that was the peer before this one.
  witnesses.on_session(peer);
  if (last < membership.process_began(peer) && !membership.process(peer).epoch.empty()) {
    interest.forget(peer);
    // Before anti-entropy begins: it confirms nothing to the peer until the search has ended.
    replication.begin_search(peer);
    anti_entropy.on_new_process(peer, settings.state.node(cluster.id(peer)).epoch == membership.process(peer).epoch);
    peer_sender.forget(peer);
    list_change.on_new_process(peer);
    // The process may have dialled this node when another one was the peer. It learns at once that its frames count.
    hellos.answer(peer, membership.process(peer).epoch);
  }
  in_flight.count_again(peer);
  replication.on_session(peer);
  if (!membership.reachable(peer)) {
    pull_server.forget(peer);
    return;
  }
  // Before this node confirms anything to a peer that joins.
  list_change.tell(peer);
  repairs.on_session(peer);
  if (!cluster.layout().has(peer)) return;
  repeated.on_session(peer);
  anti_entropy.begin(peer);
}

void Core::Parts::on(const PeerAnswered& event) {
  if (const auto peer = hellos.on_answer(event.hello)) check_session(*peer);
}

void Core::Parts::on(const PeerDialled& event) {
  if (const auto peer = hellos.on_call(event)) check_session(*peer);
}

void Core::Parts::on_witnessed(NodeIx peer, const StorePosition& position) {
  divergence.on_witnessed(peer, position);
}

void Core::Parts::on_role(const core::Role& role) {
  acks.suspend(!role.acknowledges);
}

void Core::Parts::on(const KeyRefused& event) {
  if (const auto peer = cluster.find(event.peer)) membership.note_key_refused(*peer, event.by);
}

void Core::Parts::on(const PeerDisconnected& event) {
  const auto peer = cluster.find(event.peer);
  if (!peer) return;
  membership.note_disconnected(*peer);
  check_session(*peer);
}

void Core::Parts::on(const OtherVersion& event) {
  const auto peer = cluster.find(event.peer);
  if (peer && *peer != cluster.self()) membership.note_version(*peer, event.version);
}

void Core::Parts::on(const StrangerRefused& event) {
  // The cluster file of a removed node is out of date, so its keys are no guide.
  const char* const advice =
      state->removed_by().empty() ? ". If a node runs there, compare its key with the cluster file" : "";
  turn.log_repeated(
      Severity::warning, "stranger refused",
      "a connection to the mesh address was refused, from " + event.address + ": " + event.reason + advice);
}

void Core::Parts::on(const GossipReceived& event) {
  const GossipMessage& message = event.message;
  const auto peer = sender(message.node, message.epoch);
  if (!peer) return;
  if (const auto* beat = std::get_if<Heartbeat>(&message.body)) {
    membership.note_heartbeat(*peer, *beat);
    clocks.note_time(*peer, beat->wall_us);
    on_interest(*peer, interest.check(*peer, beat->interest_version, beat->interest_digest));
  } else {
    on_interest(*peer, interest.apply(*peer, std::get<InterestDelta>(message.body)));
  }
}

void Core::Parts::on_interest(NodeIx peer, const core::Interest::Change& change) {
  if (change.want_full) links.send(peer, InterestWant{});
  for (const std::uint64_t channel : change.opened) {
    forwarding.on_peer_opened(peer, channel);
    presence.on_peer_opened(peer, channel);
  }
  for (const std::uint64_t channel : change.closed)
    presence.on_peer_closed(peer, channel);
}

void Core::Parts::on(FrameReceived& event) {
  const auto peer = sender(event.peer, event.epoch);
  if (!peer) return;
  links.received(*peer);
  for (LinkMessage& message : event.frame.messages)
    take(*peer, message);
}

template <typename Message>
void Core::Parts::with_log(NodeIx peer, Message& message, const Channel& channel, Urgency urgency) {
  ChannelLog& log = logs.wake(channel, urgency);
  if (log.is_known()) return on(peer, message, log);
  if constexpr (std::is_constructible_v<Heads::Entry, Message>) {
    delayed.delay(peer, log, Heads{{std::move(message)}});
  } else {
    delayed.delay(peer, log, std::move(message));
  }
}

void Core::Parts::take(NodeIx peer, LinkMessage& message) {
  const auto relay = [&](RelayedMessage&& one) { turn.emit(RelayFromPeer{cluster.id(peer), std::move(one)}); };
  std::visit(Cases{
                 [&](StrokeRun& one) { with_log(peer, one, one.channel(), Urgency::urgent); },
                 [&](PullDone& one) { with_log(peer, one, one.channel, Urgency::urgent); },
                 [&](HistoryPull& one) { with_log(peer, one, one.channel, Urgency::urgent); },
                 [&](Fetch& one) { with_log(peer, one, one.channel, Urgency::background); },
                 [&](HashWanted& one) { with_log(peer, one, one.channel, Urgency::background); },
                 [&](HistoryRun& one) {
                   received_strokes[peer] += one.run.strokes.size();
                   history_pages.on_run(peer, one);
                 },
                 [&](HistoryDone& one) { history_pages.on_done(peer, one); },
                 [&](LacksStroke& one) {
                   repairs.on_lacks(peer, one);
                   delayed.on_lacks(peer, one);
                 },
                 [&](HashFound& one) {
                   forks.on_hash(peer, one);
                   hashes.on_answer(one);
                 },
                 [&](Unfit&) { admission.on_unfit(peer); },
                 [&](StoreFull&) { membership.set_full(peer, true); },
                 [&](SizeReport& one) { size_limits.on_report(peer, one); },
                 [&](BacklogReport& one) { backlogs.on_report(peer, one); },
                 [&](Stored& one) { witnesses.on_report(peer, one); },
                 [&](InterestFull& one) { on_interest(peer, interest.apply(peer, one)); },
                 [&](Digest& one) { anti_entropy.on_digest(peer, one); },
                 [&](DigestReply& one) {
                   if (const auto ms = anti_entropy.on_reply(peer, one)) membership.note_round_trip(peer, *ms);
                 },
                 [&](HandoverDone& one) { anti_entropy.on_handover_done(peer, one); },
                 [&](LossReport& one) { disk_losses.on_report(peer, one); },
                 [&](OpQuery& one) { pull_server.on_op_query(peer, one); },
                 [&](OpAnswer& one) { repeated.on_answer(peer, one); },
                 [&](PresenceFull& one) { presence.on_full(peer, one); },
                 [&](PresenceDelta& one) { presence.on_delta(peer, one); },
                 [&](PresenceWant& one) { presence.on_want(peer, one); },
                 [&](SignalMessage& one) { signals.on_peer(peer, one); },
                 [&](AddressedSignal& one) { signals.on_peer(one); },
                 [&](SurveyQuestion& one) { relay(std::move(one)); },
                 [&](SurveyAnswer& one) {
                   if (!history_handoff.on_answer(peer, one)) relay(std::move(one));
                 },
                 [&](NodesGivenUp& one) { list_change.on_given_up(one); },
                 [&](Uncounted&) { membership.note_uncounted(); },
                 [&](DroppingCopies& one) { extra_copies.on_dropping(peer, one); },
                 [&](MayDropCopies& one) { extra_copies.on_question(peer, one); },
                 [&](DropCopies& one) { extra_copies.on_answer(peer, one); },
                 [&](auto& other) { on(peer, other); },
             },
             message);
}

// ---- strokes and heads ----------------------------------------------------------------------------------------------

void Core::Parts::on(NodeIx peer, StrokeRun& run, ChannelLog& log) {
  received_strokes[peer] += run.strokes.size();
  if (run.repair) return repairs.on_run(peer, run);
  if (log.deleted()) return;
  // accept() may replace the run's strokes.
  const StrokePtr held = run.strokes.back();
  const Stroke& last = *held;
  const Origin& origin = last.origin;
  OriginLog& origin_log = log.of(origin);
  if (!forks.admits(peer, log, origin_log, last.seq)) return;
  forks.check_overlap(log, origin_log, run.strokes);
  divergence.on_run(peer, log, last);
  if (membership.same_list(peer) && epoch_of(origin) == membership.process(peer).epoch) list_change.note_peer_strokes();
  if (last.ts > turn.now().wall_us + core::kTsLeadMaxUs) clocks.ahead(origin, last.ts);
  using Accepted = ChannelLogs::Accepted;
  const AwaitedBy awaited_by = copies.is_spare(peer, log, origin) ? AwaitedBy::nobody : AwaitedBy::author;
  const Accepted accepted = logs.accept(log, origin_log, run.strokes, peer, awaited_by);
  if (accepted == Accepted::appended) {
    for (const StrokePtr& stroke : run.strokes) {
      if (stroke->seq <= origin_log.visible()) fan_out.deliver(log, origin_log, stroke);
    }
    repairs.on_accepted(run.strokes);
  }
  if (accepted != Accepted::ahead) catch_up.on_run(peer, log, origin);
  if (accepted != Accepted::appended) replication.confirm_when_committed(peer, log, origin_log, last.seq);
  if (accepted == Accepted::ahead) catch_up.note_remote_head(peer, log, origin, last.seq, 0);
  if (accepted == Accepted::busy) catch_up.note_remote_head(peer, log, origin, last.seq, core::kRoundAgainMs);
  // Publishes may have waited for these strokes.
  if (origin_log.is_own() && log.own_back_by_ms != 0) delayed.resume();
}

void Core::Parts::on(NodeIx peer, const Fetch& fetch, ChannelLog& log) {
  // Without a read, so that a busy store does not hold up a removal (core/sync/removal_checks.h).
  const OriginLog* const origin_log = log.find(fetch.origin);
  if (fetch.first > (origin_log == nullptr ? 0 : origin_log->appended()))
    return links.send(peer, LacksStroke{fetch.channel, fetch.origin, fetch.first});
  // This node's own record may be damaged too. After a LacksStroke, the peer could give the stroke up as lost.
  const StrokePtr recent = origin_log == nullptr ? nullptr : origin_log->recent(fetch.first);
  if (recent != nullptr && !core::is_lost(*recent) && !log.view.permanent.has(*recent))
    return links.send_strokes(peer, {recent}, kPullBytesMax, true);
  if (!repairs.on_fetch(peer, fetch)) pull_server.on_fetch(peer, fetch);
}

void Core::Parts::on(NodeIx peer, Heads& message) {
  // Only homes and subscribers' nodes need to know the heads of a cold channel.
  const auto needs_heads = [this](const Channel& channel) {
    if (logs.is_in_memory(channel)) return true;
    const std::uint64_t hash = channel_hash(channel);
    return core::contains(cluster.homes(hash), cluster.self()) || interest.ours(hash);
  };
  for (Heads::Entry& entry : message.entries) {
    const auto* const confirm = std::get_if<Confirm>(&entry);
    if (confirm != nullptr && !needs_heads(confirm->channel)) continue;
    std::visit([&](auto& one) { with_log(peer, one, one.channel, Urgency::background); }, entry);
  }
}

void Core::Parts::on(NodeIx peer, const Confirm& confirm, ChannelLog& log) {
  if (log.deleted()) return;
  // A publish waits here for copies of strokes that this node may not have yet.
  const bool awaited = log.retried_acks != 0;
  for (const auto& [origin, seq] : confirm.heads.seqs()) {
    OriginLog& ours = log.of(origin);
    forks.admits(peer, log, ours, seq);
    replication.on_confirmed(peer, log, ours, seq);
    if (seq > ours.appended() && (awaited || log.self_home || interest.ours(log.hash)))
      catch_up.note_remote_head(peer, log, origin, seq, awaited ? 0 : core::kOnItsWayMs);
  }
}

void Core::Parts::on(NodeIx peer, const Offer& offer, ChannelLog& log) {
  // The peer waits for an answer until it has the deletion. A node that joins does not compare deletions with it.
  if (log.deleted()) return replication.offer_all(peer, logs.at(kDeletionsChannel));
  for (const auto& [origin, seq] : offer.heads.seqs()) {
    OriginLog& ours = log.of(origin);
    replication.on_confirmed(peer, log, ours, seq);
    replication.confirm_when_committed(peer, log, ours, seq);
    catch_up.note_remote_head(peer, log, origin, seq, 0);
  }
  forks.on_offer(peer, log, offer);
}

void Core::Parts::on(NodeIx peer, const HeadsWanted& /*wanted*/, ChannelLog& log) {
  // At once, so that it precedes the answer to the peer's next message.
  Cursor heads = log.committed();
  const std::size_t bytes = 64 + log.name.size() + heads.size() * 40;
  if (!heads.empty()) links.send(peer, Heads{{Confirm{log.name, std::move(heads)}}}, bytes);
}

void Core::Parts::on(NodeIx peer, Pull& message) {
  const std::uint64_t hash = channel_hash(message.channel);
  if (message.interested) on_interest(peer, interest.add_provisional(peer, hash));
  if (logs.has_nothing_at_rest(hash) && !logs.is_in_memory(message.channel))
    return pull_server.on_pull_of_new(peer, message);
  with_log(peer, message, message.channel, Urgency::urgent);
}

void Core::Parts::on(NodeIx peer, Pull& pull, ChannelLog& log) {
  pull_server.on_pull(peer, log, std::move(pull));
}

void Core::Parts::on(NodeIx peer, HistoryPull& pull, ChannelLog& log) {
  pull_server.on_pull(peer, log, std::move(pull));
}

void Core::Parts::on(NodeIx peer, const PullDone& done, ChannelLog& log) {
  if (log.deleted()) return;
  catch_up.on_pull_done(peer, log, done);
  repairs.on_heads(peer, log.name, done.heads);
  forks.on_heads(peer, log, done);
  if (log.name != kDeletionsChannel) return;
  deletions.on_heads(peer, done.heads);
  lost_revocations.on_answer(peer, done);
}

void Core::Parts::on(NodeIx peer, const HashWanted& wanted, ChannelLog& /*log*/) {
  hashes.on_question(peer, wanted);
}

// ---- the other messages ---------------------------------------------------------------------------------------------

void Core::Parts::on(NodeIx peer, const InterestWant&) {
  InterestFull full = interest.full();
  const std::size_t bytes = 16 + full.channels.size() * 8;
  links.send(peer, std::move(full), bytes);
}

void Core::Parts::on(NodeIx peer, const HandoverQuery& message) {
  divergence.on_witnessed(peer, {message.knew, 0});
  disk_losses.tell(peer);
  anti_entropy.on_handover_query(peer, message);
}

void Core::Parts::on(NodeIx peer, const ListProgress& progress) {
  list_change.on_progress(peer, progress);
  if (list_change.joins()) disk_losses.note_joining();
  hellos.update_role();
}

void Core::Parts::on(RelayToPeer& event) {
  const auto peer = cluster.find(event.peer);
  if (!peer || !membership.reachable(*peer)) return;
  const auto* const answer = std::get_if<SurveyAnswer>(&event.message);
  const auto* const asked = std::get_if<SurveyQuestion>(&event.message);
  const std::size_t bytes = 4 * kChannelBytesMax + (asked == nullptr ? 0 : core::bytes_max_of(asked->question)) +
                            (answer == nullptr ? 0 : core::bytes_max_of(answer->findings));
  std::visit([&](auto& message) { links.send(*peer, std::move(message), bytes); }, event.message);
}

}  // namespace inkmesh
