// The core's report: whether the node takes clients, its figures, and for checkers what is left waiting.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/parts.h"
#include "inkmesh/core_status.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh {

using core::ChannelLog;
using core::NodeIx;
using core::OriginLog;
using core::PeerProgress;

namespace {

constexpr std::size_t kChannelsReported = 24;
constexpr const char* kAwaitsCalls = "starting: the node waits for its peers to connect";
constexpr const char* kUnplaced =
    "starting: the node's store is empty, so it acknowledges nothing until it has met a member of the cluster or "
    "every listed node";

}  // namespace

CoreStatus Core::status() const {
  return parts_->status();
}

bool Core::lacks_only_witnesses() const {
  return !parts_->anti_entropy.missing_witnesses().empty();
}

std::vector<Waiting> Core::waiting() const {
  return parts_->waiting();
}

std::vector<Problem> Core::Parts::not_ready_reasons() const {
  std::vector<Problem> reasons;
  if (publisher.draining()) reasons.push_back({ProblemCode::draining, core::Admission::kDraining});
  const std::vector<Problem>& away_for = admission.sent_away_for();
  reasons.insert(reasons.end(), away_for.begin(), away_for.end());
  const char* const waits = waits_for();
  if (waits != nullptr) reasons.push_back({ProblemCode::starting, waits});
  return reasons;
}

const char* Core::Parts::waits_for() const {
  if (const char* const waits = was_ready ? nullptr : start_waits_for()) return waits;
  if (awaits_calls()) return kAwaitsCalls;
  if (hellos.is_unplaced() && !hellos.role().excluded) return kUnplaced;
  if (!checks_tokens || !lost_revocations.are_possible()) return nullptr;
  return "starting: the node's store is new or has lost data, so it accepts no token until more peers have told it "
         "which ones were revoked";
}

bool Core::Parts::awaits_calls() const {
  if (membership.rivals().superseded()) return false;
  const bool names_may_lag = turn.ms() < started_ms + core::kCallBackMs;
  // The network may have come up after the node. A peer that has only just started calls in a moment, and one that cannot call must not
  // take all working nodes out of the load balancer.
  if (was_ready) return names_may_lag && !membership.has_quorum() && membership.is_not_called_back(core::kMeetPeersMs);
  // A peer that can never call back must not keep a node unready that works without it.
  return (names_may_lag || !membership.has_quorum()) && membership.is_not_called_back(0);
}

const char* Core::Parts::start_waits_for() const {
  const MonotonicMs up_ms = started_ms == 0 ? 0 : turn.ms() - started_ms;
  if (up_ms < core::kMeetPeersMs && membership.missing() > 0)
    return "starting: the node has not heard from every peer yet";
  const MonotonicMs handover_ms =
      state.needs_resync() == ResyncReason::other_list ? core::kStartOtherListMs : core::kStartHandoverMs;
  if ((up_ms < handover_ms && membership.expects_call()) || awaits_calls()) return kAwaitsCalls;
  // A peer that calls back late gets the same time for its handover.
  const MonotonicMs awaited_ms = std::max(awaited_calls_ms, hellos.unplaced_ms());
  const bool is_early = up_ms < handover_ms || (awaited_ms != 0 && turn.ms() < awaited_ms + handover_ms);
  if (is_early && anti_entropy.handover_pending()) return "starting: the node is catching up with its peers";
  if (hellos.is_unplaced() && !hellos.role().excluded) return kUnplaced;
  if (!deletions.known()) return "starting: the node does not know yet which channels were deleted";
  return nullptr;
}

CoreStatus Core::Parts::status() {
  CoreStatus status;
  status.self = settings.self;
  status.epoch = settings.epoch;
  status.not_ready_reasons = not_ready_reasons();
  status.ready = status.not_ready_reasons.empty();
  status.needs_resync = anti_entropy.needs_resync();
  if (const auto because = state.needs_resync()) status.resync_reason = *because;
  for (const NodeIx node : anti_entropy.missing_witnesses())
    status.missing_witnesses.push_back(cluster.id(node));
  status.strokes_ahead = clocks.strokes_ahead();
  status.clock_lead_ms = clocks.lead_ms();
  status.lists_differ = membership.lists_differ();
  status.list_change = list_change.status();
  status.cluster_id = core::Identity::text_of(identity.id().value);
  status.removed_by = state->removed_by();
  status.refused = refusals.report();
  status.given_up = lost_nodes.report();
  status.disk_loss = disk_losses.report();
  if (!membership.has_quorum()) status.lacks_quorum = cluster.layout().quorum_text();
  status.full = publisher.out_of_space();
  status.is_over_fill = publisher.store_is_full();
  status.disk = disk.status();
  status.ack_durations = acks.durations();
  if (membership.rivals().superseded()) status.superseded_by = membership.rivals().superseded_by();
  const ChannelLog& deletions_log = logs.at(kDeletionsChannel);
  for (const NodeIx node : cluster.contacts()) {
    const core::Membership::Process& known = membership.process(node);
    PeerStatus peer;
    replication.report(node, peer);
    forwarding.report(node, peer);
    peer.inflight_bytes = in_flight.bytes(node);
    peer.id = cluster.id(node);
    peer.state = core::Membership::name_of(membership.liveness(node).state);
    peer.epoch = known.epoch;
    peer.full = known.full;
    peer.has_standin = standins.replaces(node);
    peer.needs_resync = membership.up(node) && known.needs_resync;
    peer.same_list = cluster.layout().has(node) ? membership.same_list(node) : membership.has_next_list(node);
    peer.duplicate = membership.rivals().duplicate(node);
    peer.other_version = membership.other_version(node);
    peer.resync_waits = anti_entropy.resync_waits_for(node);
    peer.handed_over = membership.up(node) && anti_entropy.is_settled(node);
    // A channel may have been deleted several times. A new node that was never heard has none.
    if (cluster.layout().has(node) || membership.was_heard(node)) {
      const std::uint64_t missing = copies.missing_at(node, deletions_log) - former_readers.notices_missing_at(node);
      peer.deletions_missing = std::min(missing, deletions.size() + deletions.erasing());
    }
    peer.round_trip_ms = membership.round_trip_ms(node);
    peer.clock_offset_ms = clocks.offset_ms(node).value_or(0);
    peer.interest_channels = interest.size(node);
    peer.provisional_interest = interest.provisional(node);
    peer.forwarded_signals = signals.forwarded(node);
    peer.received_strokes = received_strokes[node];
    peer.frames_sent = links.frames_sent(node);
    peer.frames_received = links.frames_received(node);
    peer.antientropy_bytes += anti_entropy.bytes(node);
    status.peers.push_back(std::move(peer));
  }
  status.busy_channels = busy_channels();
  status.connections = connections.size();
  subscriptions.report(status);
  status.cursors_ahead = cursor_checks.ahead();
  status.cursor_ahead_us = cursor_checks.last_ahead_us();
  status.signals_delivered = signals.delivered();
  status.channels = logs.held_channels();
  status.channels_in_memory = logs.channels().size();
  status.copies_given_away = logs.given_away();
  status.channel_origins_max = logs.channel_origins_max();
  status.interest_channels = interest.size();
  status.strokes_accepted = publisher.accepted();
  status.duplicates = publisher.duplicates();
  status.pending_acks = acks.size();
  status.held_publishes = repeated.asked();
  status.pulls_in_flight = catch_up.pulls_in_flight();
  status.history_pages = history_pages.pending();
  status.damaged_records = repairs.wanted();
  status.damaged_channels = repairs.report(kChannelsReported);
  status.lost_strokes = lost.report();
  status.lost_unlisted = lost.unlisted();
  status.damage_overflows = repairs.overflows();
  status.standins = standins.channels();
  status.pulls = catch_up.pulls();
  status.forks = forks.seen();
  status.forked_channels = forks.report();
  status.repairs = repairs.repaired();
  status.recent_bytes = logs.recent_bytes();
  status.deleted_channels = deletions.size();
  status.erasing_channels = deletions.erasing();
  status.compactions_due = compaction.due();
  status.strokes_compacted = compaction.removed();
  return status;
}

void Core::Parts::note_busy(const ChannelLog& log) {
  core::BusyChannels::Entry* const entry = busy.find(log.hash);
  if (entry == nullptr || (log.name != entry->name && !is_document(log.name))) return;
  const OriginLog* const own = log.find_own();
  entry->strokes.at(log.name == entry->name ? 0 : 1) =
      log.held() ? std::optional(own == nullptr ? 0 : own->committed()) : std::nullopt;
}

std::vector<ChannelStatus> Core::Parts::busy_channels() {
  std::vector<ChannelStatus> all;
  const auto ids = [this](const std::vector<NodeIx>& nodes) {
    std::vector<NodeId> names;
    names.reserve(nodes.size());
    for (const NodeIx node : nodes)
      names.push_back(cluster.id(node));
    return names;
  };
  for (const core::BusyChannels::Entry& entry : busy.entries()) {
    const ChannelLog* const drawing = logs.find(entry.name);
    const ChannelLog* const document = logs.find(document_channel(entry.name));
    for (const ChannelLog* const log : {drawing, document}) {
      if (log != nullptr) note_busy(*log);
    }
    const ChannelLog* const log = drawing == nullptr ? document : drawing;
    if (log == nullptr ? !entry.strokes[0] && !entry.strokes[1] : log->deleted()) continue;
    const std::uint64_t hash = channel_hash(entry.name);
    ChannelStatus& channel = all.emplace_back();
    channel.name = entry.name;
    if (drawing != nullptr) channel.subscribers = interest.count(hash) - (lingering.has(hash) ? 1 : 0);
    channel.strokes = entry.strokes[0].value_or(0) + entry.strokes[1].value_or(0);
    channel.interested = ids(interest.interested(hash));
    if (interest.count(hash) != 0) channel.interested.push_back(settings.self);
    channel.signals = entry.signals;
    channel.homes = ids(cluster.homes(hash));
    if (log != nullptr) channel.standins = ids(standins.of(*log));
  }
  return all;
}

std::vector<Waiting> Core::Parts::waiting() const {
  std::vector<Waiting> all;
  const auto add = [&all](Waiting::What what, const ChannelLog& of) -> Waiting& {
    Waiting& added = all.emplace_back();
    added.what = what;
    added.channel = of.name;
    return added;
  };
  const auto add_stroke = [&add](Waiting::What what, const ChannelLog& of, const Origin& origin, Seq seq) -> Waiting& {
    Waiting& added = add(what, of);
    added.origin = origin;
    added.seq = seq;
    return added;
  };
  for (const auto& [key, channel] : logs.channels()) {
    for (const NodeIx standin : standins.of(*channel))
      add(Waiting::What::standin, *channel).peer = cluster.id(standin);
    for (const auto& [origin, log] : channel->origins) {
      if (log.first_recent() <= log.appended()) add_stroke(Waiting::What::stroke, *channel, origin, log.first_recent());
      if (!log.pending_acks.empty()) {
        add_stroke(Waiting::What::ack, *channel, origin, log.pending_acks.front().seq);
      }
      for (const PeerProgress& progress : log.peers) {
        const NodeId& peer = cluster.id(progress.peer);
        if (progress.due != 0 && copies.valid(progress)) {
          add_stroke(Waiting::What::confirmation, *channel, origin, progress.match + 1).peer = peer;
        }
      }
    }
  }
  for (const NodeIx peer : cluster.contacts()) {
    if (in_flight.bytes(peer) == 0) continue;
    Waiting& added = all.emplace_back();
    added.what = Waiting::What::in_flight;
    added.peer = cluster.id(peer);
  }
  for (const auto& [client, channel] : subscriptions.paused())
    add(Waiting::What::subscriber, *channel).client = client;
  return all;
}

}  // namespace inkmesh
