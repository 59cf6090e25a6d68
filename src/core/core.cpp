// Takes events to the parts that they are for, and ends turns. peer_messages.cpp does so with messages of peers.
#include "inkmesh/core.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/size_text.h"
#include "core/parts.h"
#include "inkmesh/problem_codes.h"

namespace inkmesh {

using core::ChannelLog;
using core::ChannelLogs;
using core::NodeIx;
using core::OriginLog;

namespace {

constexpr std::uint32_t kTooManyChannelsRetryMs = 5000;
/// Channels that one turn closes for connections that are gone.
constexpr std::size_t kClosedPerTurn = 300;
/// Each stroke in the list of busy channels would take some percent of the core's time.
constexpr Seq kStrokesOfUse = 8;

/// This process has numbered the stroke, and others may have it.
bool is_shown_own(const ChannelLogs::Appended& appended) {
  return appended.from == core::kFromClient && appended.origin_log->visible() >= appended.stroke->seq;
}

}  // namespace

Core::Parts::Parts(const CoreSettings& given, const StoreAtStart& stored)
    : ClusterParts(given, stored, *this),
      LogParts(settings, *this, *this),
      ReplicationParts(settings.limits, basics, witnessed, core::first_request(settings.seed, 5)),
      SyncParts(settings, *this, *this, *this),
      RebalanceParts(settings, *this, basics, *this, *this),
      ClientParts(settings, basics, membership, interest, *this, *this),
      RetentionParts(settings, state, *this, *this, *this, *this) {
  hellos.prepare();
}

Core::Core(CoreSettings settings, const StoreAtStart& stored) : parts_(std::make_unique<Parts>(settings, stored)) {
  parts_->logs.start(stored);
  const bool is_index_new = settings.meta.count(kSearchedMark) == 0;
  parts_->deletions.start(stored, is_index_new || parts_->state.may_lack_strokes());
}

Core::~Core() = default;

void Core::step(Event event, const Now& now, Effects& effects) {
  Parts& parts = *parts_;
  parts.turn.begin(now, effects);
  if (parts.started_ms == 0) {
    parts.started_ms = now.monotonic_ms;
    parts.witnessed.begin();
    parts.state.log_resync();
    parts.hellos.start();
    parts.logs.ask_for_filter();
    parts.compaction.start(parts.settings.meta);
    parts.search.start(parts.settings.meta);
    parts.extra_copies.start();
    parts.on(ListChanged{parts.settings, parts.settings.addresses, parts.settings.entries});
  }
  if (auto* const publish = std::get_if<Publish>(&event)) {
    publish->arrived_us = now.wall_us;
    publish->arrived_ms = now.monotonic_ms;
  }
  if (!parts.shed(event)) parts.admit(event);
  parts.logs.flush_look_ups();
}

bool Core::Parts::shed(const Event& event) {
  if (!disk.is_stalled() || !delayed.behind()) return false;
  const auto refuse = [this](ConnId conn, std::optional<RequestId> id) {
    turn.emit(SendError{conn, id, ErrorCode::unavailable, "the node's disk hangs; use another node", core::kAnswerMs});
    return true;
  };
  return std::visit(Cases{
                        [&](const Publish& one) { return refuse(one.conn, one.id); },
                        [&](const Subscribe& one) { return refuse(one.conn, one.id); },
                        [&](const Unsubscribe& one) { return refuse(one.conn, one.id); },
                        [&](const PresenceRequest& one) { return refuse(one.conn, one.id); },
                        [&](const DeleteChannel& one) { return refuse(one.conn, one.id); },
                        [&](const Freeze& one) { return refuse(one.conn, std::nullopt); },
                        [&](const HistoryRequest& one) { return refuse(one.conn, std::nullopt); },
                        [&](const SignalSent& one) { return delayed.has_waiting(one.conn); },
                        [](const auto&) { return false; },
                    },
                    event);
}

void Core::Parts::admit(Event& event) {
  if (const auto [waits, log] = delayed.admit(event); !waits) take(event, log);
}

void Core::Parts::take(Event& event, ChannelLog* log) {
  std::visit(Cases{
                 [&](ConnClosed& one) { subscriptions.on_closed(one.conn); },
                 [&](SendCredit& one) { subscriptions.on_credit(one); },
                 [&](Publish& one) {
                   // It does not know yet which drawings were frozen while it was away.
                   if (one.lacks_admin && !deletions.known() && refuse_early_reader(one.conn, one.id)) return;
                   backlogs.on_publish(one);
                   publisher.publish(*log, std::move(one));
                 },
                 [&](Subscribe& one) { on(one, *log); },
                 [&](HistoryRequest& one) { on(one, *log); },
                 [&](DamageFound& one) { on(one, *log); },
                 [&](DeleteChannel& one) { deletions.request(one); },
                 [&](Freeze& one) { deletions.request(one, *log); },
                 [&](Revoke& one) { deletions.request(one); },
                 [&](Erased& one) { deletions.on_erased(one); },
                 [&](OpFound& one) { logs.store().answer(std::move(one)); },
                 [&](StoreBacklog& one) { backlogs.on_store(one); },
                 [&](Impaired& one) { impairments = one.reasons; },
                 [&](GiveUpNodes& one) { list_change.give_up(one.nodes); },
                 [&](auto& other) { on(other); },
             },
             event);
}

void Core::end_turn(const Now& now, Effects& effects) {
  parts_->turn.begin(now, effects);
  parts_->end_turn();
}

MonotonicMs Core::next_wakeup() const {
  const Parts& parts = *parts_;
  const bool pending = parts.subscriptions.pending() || parts.presence.pending() || parts.catch_up.pending() ||
                       parts.replication.pending() || parts.versions.pending();
  if (pending) return parts.tick_ms;
  return std::min({parts.tick_ms + core::kTickMs, parts.signals.next_ms(), parts.repeated.next_ms()});
}

Hello Core::hello() const {
  Hello hello;
  hello.node = parts_->settings.self;
  hello.epoch = parts_->settings.epoch;
  hello.list_hash = parts_->cluster.list_hash();
  hello.profile = parts_->hellos.announced();
  return hello;
}

std::optional<bool> Core::can_send(const NodeId& peer, Capability capability) const {
  const auto node = parts_->cluster.find(peer);
  if (!node) return std::nullopt;
  return parts_->membership.reachable(*node) && parts_->membership.understands(*node, capability);
}

bool Core::has_peer_without(Capability capability) const {
  const std::vector<core::NodeIx>& contacts = parts_->cluster.contacts();
  return std::any_of(contacts.begin(), contacts.end(), [&](core::NodeIx peer) {
    return parts_->membership.process(peer).profile && !parts_->membership.understands(peer, capability);
  });
}

bool Core::reading() const {
  if (parts_->disk.is_stalled()) return false;
  return parts_->subscriptions.reading() || parts_->pull_server.reading() || parts_->delayed.clients_wait();
}

bool Core::behind() const {
  const bool waits_for_store = parts_->logs.behind() || parts_->delayed.behind();
  return (waits_for_store && !parts_->disk.is_stalled()) || parts_->in_flight.behind();
}

bool Core::wants_test_write() const {
  return parts_->disk.wants_test_write();
}

bool Core::has_backlog() const {
  return parts_->backlogs.exist();
}

Cursor Core::visible(const Channel& channel) const {
  const core::ChannelLog* const log = parts_->logs.find(channel);
  return log == nullptr ? Cursor() : log->visible();
}

TimeUs Core::older_than(std::uint32_t days) const {
  return parts_->witnessed.older_than(days);
}

bool Core::node_is_away() const {
  // A node that was cut off a moment ago is silent, and not yet down. A reader has waited for it for kAnswerMs.
  constexpr MonotonicMs silent_ms = core::kAnswerMs - 4 * core::kTickMs;
  static_assert(silent_ms > core::kHeartbeatMs);
  const Parts& parts = *parts_;
  return std::any_of(parts.cluster.peers().begin(), parts.cluster.peers().end(), [&parts](NodeIx peer) {
    return !parts.membership.up(peer) || parts.turn.ms() >= parts.membership.liveness(peer).heard_ms + silent_ms;
  });
}

bool Core::knows_deletions() const {
  return parts_->deletions.known() && !parts_->hellos.role().is_shut_out;
}

bool Core::knows_revocations() const {
  return knows_deletions() && !parts_->lost_revocations.are_possible();
}

const NodeList& Core::list_in_force() const {
  return *parts_->cluster.layout().list();
}

ListChangeStatus Core::list_change() const {
  return parts_->list_change.status();
}

std::vector<NodeId> Core::homes(const Channel& channel) const {
  std::vector<NodeId> homes;
  for (const NodeIx home : parts_->cluster.homes(channel_hash(channel)))
    homes.push_back(parts_->cluster.id(home));
  return homes;
}

std::vector<StoredHead> Core::committed(const Channel& channel) const {
  std::vector<StoredHead> heads;
  const ChannelLog* log = parts_->logs.find(channel);
  if (log == nullptr) return heads;
  for (const auto& [origin, origin_log] : log->origins) {
    if (origin_log.committed() == 0) continue;
    heads.push_back({channel, origin, origin_log.committed(), origin_log.running_hash(), 0});
  }
  return heads;
}

void Core::Parts::end_turn() {
  // First: the last client of a channel may be gone, and peers are told so below.
  for (std::size_t left = kClosedPerTurn; left > 0; --left) {
    const auto closed = subscriptions.close_next();
    if (!closed) break;
    if (is_stream(closed->first)) lingering.keep(*closed->second);
    leave(closed->first, *closed->second);
  }
  delayed.flush();
  repeated.flush();
  merges.advance();
  history_intake.advance();
  // After all confirmations and commits of the turn: one look at the copies of each origin.
  replication.take_progress([this](ChannelLog& log, OriginLog& origin_log) { acks.check(log, origin_log); });
  list_change.note_strokes(publisher.accepted() != 0);
  state.flush();
  // After all strokes of the turn were numbered or accepted: one Append.
  logs.flush();
  // After that Append, because it may have strokes of the deleted channel.
  deletions.flush();
  logs.flush_look_ups();
  ClientParts::flush();
  // After all subscriptions of the turn: a channel that was closed and opened again is no change.
  if (auto delta = interest.flush()) gossip(std::move(*delta));
  ReplicationParts::flush();
  // After all parts that have messages for peers: one frame for each.
  witnesses.report();
  links.flush();
  // After subscriptions and replication, which read the turn's strokes from memory.
  logs.trim_turn();
}

// ---- clients --------------------------------------------------------------------------------------------------------

void Core::Parts::on(const ConnOpened& event) {
  connections.open(event);
  admission.on_opened(event.conn);
}

void Core::Parts::on(const AccessChanged& event) {
  core::Connection* const connection = connections.find(event.conn);
  if (connection == nullptr) return;
  connection->user = event.user;
  if (event.rights == nullptr) return;
  subscriptions.withhold_removed(event.conn, *event.rights);
  for (ChannelLog* log : subscriptions.forbidden(event.conn, *event.rights)) {
    subscriptions.unsubscribe(event.conn, *log);
    leave(event.conn, *log);
    turn.emit(SendError{event.conn, std::nullopt, ErrorCode::forbidden,
                        "the client's new token does not allow it to read " + log->name, 0, log->name});
  }
}

void Core::Parts::leave(ConnId conn, ChannelLog& log) {
  if (interest.close(log.hash)) catch_up.on_closed(log);
  presence.leave(conn, log);
}

void Core::Parts::on(const Subscribe& event, ChannelLog& log) {
  if (refuse_early_reader(event.conn, event.id)) return;
  // The whole set must fit into one message to a peer. One address can take at most half of it.
  const std::size_t left = kInterestChannelsMax - std::min(interest.size(), kInterestChannelsMax);
  if (connections.channels_of_share(event.conn) >= left && !interest.ours(log.hash)) {
    turn.emit(SendError{
        event.conn, event.id, ErrorCode::unavailable,
        "this node has " + std::to_string(interest.size()) + " channels open: it opens no more for your address",
        kTooManyChannelsRetryMs});
    return;
  }
  if (log.deleted()) {
    turn.emit(SendError{event.conn, event.id, ErrorCode::deleted, "the channel was deleted", 0});
    return;
  }
  // Before the subscription, so that its pulls tell of the interest. Taken back in the same turn when it adds none.
  interest.open(log.hash);
  busy.use(log.name, log.hash, turn.ms());
  if (!subscriptions.subscribe(event, log)) {
    interest.close(log.hash);
  } else if (!is_stream(event.conn)) {
    const core::Connection& connection = *connections.find(event.conn);
    presence.join(event.conn, connection.client, connection.user, log);
  }
}

void Core::Parts::on(const Unsubscribe& event) {
  ChannelLog* log = logs.find(event.channel);
  if (log == nullptr || !subscriptions.unsubscribe(event.conn, *log)) {
    turn.emit(SendError{event.conn, event.id, ErrorCode::not_subscribed, "not subscribed to " + event.channel, 0});
    return;
  }
  leave(event.conn, *log);
  turn.emit(SendUnsubscribed{event.conn, event.id, event.channel});
}

void Core::Parts::on_deletion(const Stroke& deletion, bool is_stored) {
  for (ChannelLog* const log : deletions.learn(deletion, is_stored))
    forget_deleted(*log, {deletion.origin, deletion.seq});
  for (ChannelLog* const log : deletions.learn_freeze(deletion)) {
    for (const ConnId conn : fan_out.next_subscribers(*log, 0, SIZE_MAX))
      turn.emit(SendFrozen{conn, log->name, log->frozen()});
  }
}

void Core::Parts::forget_deleted(ChannelLog& log, const DeletionPlace& deletion) {
  if (log.held() || !log.appended().empty()) deletions.erase_later(log);
  for (const ConnId conn : fan_out.next_subscribers(log, 0, SIZE_MAX)) {
    subscriptions.unsubscribe(conn, log);
    leave(conn, log);
    turn.emit(SendDeleted{conn, std::nullopt, log.name});
  }
  logs.mark_deleted(log, deletion);
  ReplicationParts::forget(log);
  SyncParts::forget(log);
  RetentionParts::forget(log);
  note_busy(log);
}

bool Core::Parts::refuse_early_reader(ConnId conn, std::optional<RequestId> id) {
  if (hellos.role().is_shut_out) {
    turn.emit(SendError{
        conn, id, ErrorCode::unavailable,
        "the node was removed from the cluster or is refused by it, and learns of no deletion: use another one",
        core::kAnswerMs});
    return true;
  }
  if (deletions.known()) return false;
  turn.emit(SendError{conn, id, ErrorCode::unavailable,
                      "the node is starting: it does not know yet which channels were deleted", core::kTickMs});
  return true;
}

void Core::Parts::on(SignalSent& event) {
  ++busy.use(event.channel, channel_hash(event.channel), turn.ms()).signals;
  signals.on_client(event);
}

void Core::Parts::on(const PresenceRequest& event) {
  ChannelLog* log = logs.find(event.channel);
  if (log == nullptr || !subscriptions.subscribed(event.conn, *log)) {
    turn.emit(SendError{event.conn, event.id, ErrorCode::not_subscribed,
                        "presence is for subscribed channels: subscribe to " + event.channel + " first", 0});
    return;
  }
  presence.request(event, *log);
}

void Core::Parts::on(HistoryRequest& event, const ChannelLog& log) {
  if (refuse_early_reader(event.conn, std::nullopt)) return;
  if (log.deleted()) {
    turn.emit(SendError{event.conn, std::nullopt, ErrorCode::deleted, "the channel was deleted", 0});
    return;
  }
  history_pages.request(std::move(event));
}

void Core::Parts::on(MergeLogs& event) {
  const bool is_excluded = hellos.role().excluded.has_value() || publisher.draining();
  if (event.history) {
    const bool is_steady = !is_excluded && !anti_entropy.needs_resync() && cluster.next() == nullptr;
    return history_intake.request(event.ticket, std::move(*event.history), is_steady);
  }
  using Refusal = Receipts::Refusal;
  const auto needs_room = [](const GivenLog& log) { return !log.strokes.empty() && log.channel != kDeletionsChannel; };
  const std::vector<GivenLog>& given = event.given.logs;
  Refusal refusal = Refusal::none;
  if (publisher.store_is_full() && std::any_of(given.begin(), given.end(), needs_room)) refusal = Refusal::full;
  if (anti_entropy.needs_resync()) refusal = Refusal::resyncing;
  if (is_excluded) refusal = Refusal::excluded;
  merges.request(std::move(event), refusal);
}

// ---- the store ------------------------------------------------------------------------------------------------------

void Core::Parts::on(const Committed& event) {
  if (logs.store().answer(core::RepairDone{event.ticket, true})) {
    for (const std::string& deletion : event.lost_deletions)
      deletions.replace(deletion);
    return;
  }
  subscriptions.on_duplicates(event.duplicates);
  witnesses.on_committed(event);
  const ChannelLogs::Batch strokes = logs.committed(event.ticket);
  pull_server.on_store_answered();
  delayed.on_committed(strokes);
  for (const ChannelLogs::Appended& stroke : strokes) {
    if (!stroke.became_visible) continue;
    fan_out.deliver(*stroke.log, *stroke.origin_log, stroke.stroke);
    if (stroke.from == core::kFromClient) forwarding.forward(*stroke.log);
  }
  replication.on_committed(strokes);
  compaction.on_committed(strokes, event.duplicates);
  orphans.on_committed(strokes, event.duplicates);
  notices.on_committed(strokes);
  former_readers.on_committed(strokes);
  for (const ChannelLogs::Appended& stroke : strokes) {
    size_limits.review(*stroke.log);
    if (stroke.stroke->removes != nullptr) lost.remove(*stroke.log, *stroke.stroke);
    if (stroke.log->name == kDeletionsChannel) {
      on_deletion(*stroke.stroke, true);
    } else if (stroke.from == core::kFromClient && stroke.stroke->seq % kStrokesOfUse == 1) {
      busy.use(stroke.log->name, stroke.log->hash, turn.ms());
    }
  }
}

void Core::Parts::on(const AppendFailed& event) {
  if (logs.store().answer(core::RepairDone{event.ticket, false})) return;
  const ChannelLogs::Batch strokes = logs.take_back(event.ticket);
  pull_server.on_store_answered();
  if (strokes.empty()) return;
  const bool full = event.error == AppendError::full;
  turn.log_repeated(Severity::error, "refused by the store",
                    "the store refused " + std::to_string(strokes.size()) + " strokes: " +
                        (full ? "it is full. Clients keep them, and send them again" : "a write failed"));
  if (full) publisher.pause_for_space();
  // Before any stroke is hidden below: strokes of this process may have come back from a peer, too.
  if (std::any_of(strokes.begin(), strokes.end(), is_shown_own)) {
    turn.emit(Halt{"a stroke that subscribers have seen could not be stored: its number must not be used again"});
    return;
  }
  core::ByPeer<bool> told;
  Strokes deletions_of_peers;
  for (const ChannelLogs::Appended& appended : strokes) {
    // The receipt of a merge asks for its strokes again.
    if (appended.log->deleted() || appended.from == core::kFromFolder) continue;
    const Stroke& stroke = *appended.stroke;
    if (appended.from == core::kFromClient) {
      acks.refuse(*appended.log, *appended.origin_log, stroke.seq, event.error);
      continue;
    }
    if (appended.origin_log->visible() >= stroke.seq) {
      subscriptions.rewind(*appended.log);
      logs.hide_uncommitted(*appended.origin_log);
      close_document(*appended.log);
    }
    if (full && !told[appended.from]) links.send(appended.from, StoreFull{});
    told[appended.from] = true;
    // A nearly full store takes deletions, but not together with other strokes. So they come back sooner.
    const bool is_deletion = appended.log->name == kDeletionsChannel;
    if (is_deletion) deletions_of_peers.push_back(appended.stroke);
    replication.confirm_when_committed(appended.from, *appended.log, *appended.origin_log, stroke.seq);
    catch_up.note_remote_head(appended.from, *appended.log, stroke.origin, stroke.seq,
                              is_deletion ? core::kRoundAgainMs : core::kAnswerMs);
  }
  // They hold all the same: the peers have them on their disks. What they delete makes room.
  for (const StrokePtr& deletion : deletions_of_peers)
    on_deletion(*deletion, false);
}

/// An open Yjs document cannot forget strokes that the store has refused, and no disk may have them later. It would neither pass them on
/// nor ask its editors for them again. So it closes, and the editors send what they have when they reconnect.
void Core::Parts::close_document(const ChannelLog& log) {
  if (!is_document(log.name)) return;
  for (const ConnId conn : fan_out.next_subscribers(log, 0, SIZE_MAX)) {
    if (kind_of(conn) != ConnKind::document) continue;
    turn.emit(
        SendError{conn, std::nullopt, ErrorCode::storage_full, "the node could not store edits that it has shown"});
  }
}

void Core::Parts::on(ReadDone& event) {
  const std::optional<Channel> channel = logs.store().channel_read(event.ticket);
  const std::vector<ReadDone::Damaged> damaged = event.damaged;
  logs.store().answer(std::move(event));
  if (channel) want_repairs(*channel, damaged);
}

void Core::Parts::on(Compacted& event) {
  want_repairs(event.channel, event.damaged);
  logs.store().answer(std::move(event));
}

void Core::Parts::want_repairs(const Channel& channel, const std::vector<ReadDone::Damaged>& records) {
  if (records.empty()) return;
  Event found = DamageFound{channel, records};
  admit(found);
}

void Core::Parts::on(const DamageFound& event, const ChannelLog& log) {
  if (log.deleted()) return;
  for (const ReadDone::Damaged& record : event.damaged)
    repairs.on_damaged(event.channel, record);
}

void Core::Parts::on(IndexAnswered& event) {
  if (const auto* const listed = std::get_if<ChannelsListed>(&event.answer)) deletions.on_counted(listed->deletions);
  logs.store().answer(std::move(event));
  // All of them before any event: an event may name another one.
  const auto [woken, is_urgent] = logs.take_loaded();
  for (const auto& [log, is_changed] : woken)
    on_woken(*log, is_changed);
  for (const ChannelLogs::Woken& one : woken)
    delayed.resume(*one.log, [this](NodeIx peer, LinkMessage& message) { take(peer, message); });
  if (!woken.empty()) delayed.resume();
  // The passes wake channels in the background.
  if (is_urgent) return;
  advance_passes();
  anti_entropy.advance();
  deletions.advance();
}

void Core::Parts::on_woken(ChannelLog& log, bool is_changed) {
  if (log.deleted()) return forget_deleted(log, *log.deletion());
  for (const auto& [origin, origin_log] : log.origins)
    clocks.holds(origin, origin_log.ts());
  if (is_changed) replication.on_changed(log);
  compaction.on_woken(log, is_changed);
}

void Core::Parts::advance_passes() {
  if (replication.resume_offers()) due.wake_changed_again();
  due.advance({replication.has_room(), compaction.has_room() && deletions.has_room()});
  search.advance();
  list_change.advance();
}

ChannelLogs::Need Core::Parts::review(ChannelLog& log) {
  using Need = ChannelLogs::Need;
  compaction.review(log);
  if (ChannelLogs::is_unused(log, 0)) note_busy(log);
  const auto is_awaited = [this](const core::PeerProgress& progress) { return in_flight.awaits(progress); };
  // A node pushes only its own strokes.
  const OriginLog* const own = log.find_own();
  if (own != nullptr && std::any_of(own->peers.begin(), own->peers.end(), is_awaited)) return Need::in_memory;
  return replication.is_owed(log) ? Need::owed : Need::none;
}

void Core::Parts::on(const StoreFill& event) {
  size_limits.set_room(event.drawing_bytes_max);
  if (!publisher.set_store_fill(event)) return;
  const char* const cause = "room in the store";
  if (event.refuse_removals) {
    turn.log_repeated(Severity::error, cause,
                      "the store is over 95 % full: publishes and removals are refused, deletions continue");
  } else if (event.refuse_publishes) {
    turn.log_repeated(Severity::error, cause,
                      "the store is over 93 % full: publishes are refused, removals and reads continue");
  } else if (event.drawing_bytes_max != 0) {
    turn.log_repeated(Severity::error, cause,
                      "the store is over 90 % full: additions to drawings of more than " +
                          size_text(event.drawing_bytes_max) + " are refused");
  } else {
    turn.log_repeated(Severity::info, cause, "the store has free space again: publishes are accepted");
  }
}

void Core::Parts::on(const FreeMemory& event) {
  connections.set_free_memory(event.subscriber_bytes);
  publisher.set_memory_full(event.full);
  logs.set_free_memory(event.subscriber_bytes, interest.size());
  // An eighth of what is free is enough for the latest strokes of drawings in use.
  logs.set_recent_bytes_max(std::clamp(event.subscriber_bytes / 8, core::kRecentBytesMin, core::kRecentBytesMax));
}

void Core::Parts::on(const LimitsChanged& event) {
  client_limits = event.limits;
  checks_tokens = event.checks_tokens;
  size_limits.set_rules(event.size_limits);
  connections.set_unsent_bytes_max(client_limits.outbox_bytes);
}

// ---- the clock ------------------------------------------------------------------------------------------------------

void Core::Parts::on(const Tick& event) {
  // With each Tick: while many channels are due, it asks for the next one at once.
  catch_up.tick();
  if (turn.ms() < tick_ms + core::kTickMs) return;
  tick_ms = turn.ms();
  clocks.tick();
  // Before all other parts, which ask which peers are up.
  membership.tick();
  hellos.found_cluster();
  hellos.announce();
  for (const NodeIx peer : cluster.contacts())
    check_session(peer);
  // Before anti-entropy and admit_clients(), which follow the list.
  advance_list_change();
  if (awaits_calls()) awaited_calls_ms = turn.ms();
  // Before admit_clients(). A node that was ready once does not wait for its peers' strokes again.
  was_ready = was_ready || start_waits_for() == nullptr;
  deletions.tick(turn.ms() - started_ms);
  lost_revocations.tick([this](NodeIx peer) { return list_change.is_added_by(peer); });
  // Before anti-entropy, which waits for the searches.
  advance_passes();
  // Before anti-entropy, which may end the resync.
  disk_losses.tick();
  const bool needed_resync = anti_entropy.needs_resync();
  anti_entropy.tick();
  lost_nodes.tick();
  disk.tick(event.disk, admission.has_unfit_peer());
  admit_clients();
  // After anti-entropy: peers wait for the end of a resync.
  const bool news = anti_entropy.needs_resync() != needed_resync;
  if (news) hellos.announce();
  if (turn.ms() >= heartbeat_ms + core::kHeartbeatMs || news) send_heartbeat();
  // From here on the order does not matter.
  membership.report_lists(list_change.joins());
  delayed.resume();
  ReplicationParts::tick();
  ClientParts::tick();
  SyncParts::tick();
  LogParts::tick();
  RetentionParts::tick(membership.missing() == 0 && anti_entropy.compared(), list_change.joins());
  ClusterParts::tick();
  RebalanceParts::tick();
  // Last, and not while a search has yet to come to the channels whose offers a peer's restart has ended.
  if (!replication.pending()) logs.rest([this](ChannelLog& log) { return review(log); });
}

void Core::Parts::on(const Drain&) {
  publisher.drain();
  admit_clients();
  witnessed.save();
  witnesses.save();
  send_heartbeat();
}

void Core::Parts::send_heartbeat() {
  heartbeat_ms = turn.ms();
  Heartbeat beat;
  beat.interest_version = interest.version();
  beat.interest_digest = interest.digest();
  beat.wall_us = turn.now().wall_us;
  beat.full = publisher.out_of_space();
  beat.needs_resync = anti_entropy.needs_resync();
  gossip(std::move(beat));
}

void Core::Parts::gossip(GossipBody body) {
  turn.emit(SendGossip{GossipMessage{settings.self, settings.epoch, std::move(body)}});
}

void Core::Parts::admit_clients() {
  hellos.update_role();
  const std::optional<Problem>& excluded = hellos.role().excluded;
  core::Admission::State health;
  health.draining = publisher.draining();
  health.excluded = excluded;
  if (publisher.store_is_full())
    health.faults.push_back({ProblemCode::store_full, "full: the disk has no space for new strokes"});
  if (std::optional<Problem> fault = disk.fault()) health.faults.push_back(std::move(*fault));
  if (clocks.is_wrong()) health.faults.push_back({ProblemCode::clock_wrong, "clock: " + clocks.error()});
  health.faults.insert(health.faults.end(), impairments.begin(), impairments.end());
  if (const char* const waits = waits_for()) health.starting = waits;
  admission.tick(std::move(health));
  // Clients draw until it is their turn to go. Writers over HTTP then learn at once that they must use another node.
  const bool refuses = (excluded || disk.is_stalled()) && !admission.has_clients();
  publisher.exclude(refuses ? admission.sent_away_for().front().text : std::string());
}

}  // namespace inkmesh
