#include "core/sync/delayed_events.h"

#include <algorithm>
#include <iterator>
#include <type_traits>
#include <variant>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// The rough size of an event or a message without its strokes.
constexpr std::uint64_t kDelayedBytes = 512;
constexpr std::uint64_t kDelayedBehindBytes = std::uint64_t{1} << 20;
/// How long a publish waits for this node's own strokes to return after it has dropped its copy. Then the publish is refused.
constexpr MonotonicMs kOwnBackMs = kPullSilentMs + kReplyMs;

template <typename One, typename... Kinds>
constexpr bool kIsAmong = (std::is_same_v<One, Kinds> || ...);

struct Sender {
  std::optional<ConnId> conn = {};   ///< nothing: the event never waits
  const Channel* channel = nullptr;  ///< that must be known
};

Sender sender_of(const Event& event) {
  return std::visit(
      [](const auto& one) -> Sender {
        using One = std::decay_t<decltype(one)>;
        if constexpr (kIsAmong<One, Subscribe, Publish, DeleteChannel, Freeze, HistoryRequest>) {
          return {one.conn, &one.channel};
        } else if constexpr (kIsAmong<One, AccessChanged, ConnClosed, Unsubscribe, SignalSent, PresenceRequest>) {
          return {one.conn};
        } else if constexpr (std::is_same_v<One, DamageFound>) {
          return {ConnId{0}, &one.channel};
        } else {
          static_assert(
              kIsAmong<One, ConnOpened, SendCredit, Committed, AppendFailed, ReadDone, OpFound, Compacted, Erased,
                       StoreFill, FreeMemory, Impaired, GossipReceived, FrameReceived, PeerAnswered, PeerDisconnected,
                       PeerDialled, OtherVersion, StrangerRefused, KeyRefused, LimitsChanged, Tick, Drain, ListChanged,
                       IndexAnswered, RelayToPeer, GiveUpNodes, Revoke, MergeLogs, StoreBacklog>,
              "list a new event in one of these branches: it waits for its channel, behind its client's "
              "events, or never");
          return {};
        }
      },
      event);
}

std::uint64_t delayed_bytes(const Event& event) {
  if (const auto* const publish = std::get_if<Publish>(&event))
    return kDelayedBytes + publish->data.size() + (publish->removes == nullptr ? 0 : publish->removes->memory_bytes());
  const auto* const sent = std::get_if<SignalSent>(&event);
  return kDelayedBytes + (sent == nullptr ? 0 : sent->signal.data.size());
}

std::uint64_t delayed_bytes(const LinkMessage& message) {
  std::uint64_t bytes = kDelayedBytes;
  if (const auto* const run = std::get_if<StrokeRun>(&message)) {
    for (const StrokePtr& stroke : run->strokes)
      bytes += stroke_bytes(*stroke);
  }
  return bytes;
}

}  // namespace

// ---- clients --------------------------------------------------------------------------------------------------------

DelayedEvents::Admitted DelayedEvents::admit(Event& event) {
  const Sender sender = sender_of(event);
  if (!sender.conn) return {};
  ChannelLog* const log = sender.channel == nullptr ? nullptr : &logs_.wake(*sender.channel, Urgency::urgent);
  auto* const arrived = std::get_if<Publish>(&event);
  if (arrived != nullptr) fetch_own(*log);
  // A channel without committed strokes has no ops in the store.
  const bool awaits_op = arrived != nullptr && arrived->is_op_unread && (!log->is_known() || log->held());
  const bool is_next = !awaits_op && clients_.count(*sender.conn) == 0 && is_ready(log, event);
  // A retry that comes back from its question to the peers has waited for them twice already.
  ShapeChecks::Wait shapes{arrived != nullptr && arrived->has_asked_peers ? 0 : turn_.ms()};
  if (is_next &&
      (arrived == nullptr || (!removals_.is_needed(*log, *arrived) && shapes_.passes(*log, *arrived, shapes))))
    return {false, log};

  const std::uint64_t bytes = delayed_bytes(event);
  client_bytes_ += bytes;
  OfClient& delayed =
      clients_[*sender.conn].emplace_back(OfClient{std::move(event), {}, awaits_op, bytes, std::move(shapes)});
  if (log != nullptr) delayed.log = log;
  auto* const publish = std::get_if<Publish>(&delayed.event);
  if (publish == nullptr) return {true};
  publishes_.emplace(OpOfPublish(publish->channel, publish->client, publish->op), publish);
  // Now, and not when its turn comes, or a queue of removals would wait for strokes that are drawn meanwhile.
  if (log->is_known()) removals_.limit_reach(*log, *publish);
  if (!awaits_op) return {true};
  // The entry stays in its place until the answer: it blocks its client's queue.
  store_.send(FindOp{0, publish->channel, publish->client, publish->op},
              [this, &delayed](const OpFound& found) { on_op_found(delayed, found); });
  return {true};
}

/// Asks the homes for the strokes that a publish needs, if this node has given them away.
void DelayedEvents::fetch_own(ChannelLog& log) {
  if (!log.is_known() || !logs_.lacks_own(log) || log.deleted() || log.own_back_by_ms != 0) return;
  log.own_back_by_ms = turn_.ms() + kOwnBackMs;
  catch_up_.request_round(log);
}

/// `log`: null if the event needs no channel.
bool DelayedEvents::is_ready(const ChannelLog* log, const Event& event) const {
  if (log == nullptr || !log->is_known()) return log == nullptr;
  return !std::holds_alternative<Publish>(event) || !logs_.lacks_own(*log) || turn_.ms() >= log->own_back_by_ms;
}

void DelayedEvents::resume() {
  // Otherwise one client's removals would keep the node from reading the requests of all others.
  removals_.expire(behind());
  shapes_.expire();
  for (auto client = clients_.begin(); client != clients_.end();)
    client = resume(client);
}

void DelayedEvents::flush() {
  if (shapes_.take_awaits_round()) resume();
}

/// Returns the next client.
DelayedEvents::Clients::iterator DelayedEvents::resume(Clients::iterator client) {
  for (std::deque<OfClient>& events = client->second; !events.empty(); events.pop_front()) {
    OfClient& next = events.front();
    ChannelLog* const log = next.log ? static_cast<ChannelLog*>(*next.log) : nullptr;
    if (!is_ready(log, next.event) || next.awaits_op) return std::next(client);
    auto* const publish = std::get_if<Publish>(&next.event);
    if (publish != nullptr) {
      if (!removals_.passes(*log, *publish) || !shapes_.passes(*log, *publish, next.shapes)) return std::next(client);
      removals_.forget(*publish);
      // Equal keys are in the order of their arrival, which is mostly that of their end.
      const auto [first, end] = publishes_.equal_range(OpOfPublish(publish->channel, publish->client, publish->op));
      publishes_.erase(std::find_if(first, end, [publish](const auto& entry) { return entry.second == publish; }));
    }
    client_bytes_ -= next.bytes;
    const Seq before = publish == nullptr ? 0 : log->last_had(logs_.own());
    router_.take(next.event, log);
    if (publish != nullptr) removals_.extend_reach(client->first, *log, before);
  }
  return clients_.erase(client);
}

void DelayedEvents::on_op_found(OfClient& delayed, const OpFound& found) {
  delayed.awaits_op = false;
  auto& publish = std::get<Publish>(delayed.event);
  if (found.known) publish.known = found.known;
  resume(clients_.find(publish.conn));
}

void DelayedEvents::on_lacks(NodeIx peer, const LacksStroke& lacks) {
  if (const auto conn = removals_.on_answer(peer, lacks)) resume(clients_.find(*conn));
}

void DelayedEvents::on_committed(const ChannelLogs::Batch& strokes) {
  if (publishes_.empty()) return;
  for (const ChannelLogs::Appended& appended : strokes) {
    const Stroke& stroke = *appended.stroke;
    if (stroke.gap != nullptr) note_removed_ops(stroke);
    const auto [first, end] = publishes_.equal_range(OpOfPublish(stroke.channel, stroke.client, stroke.op));
    for (auto same = first; same != end; ++same) {
      std::optional<KnownOp>& known = same->second->known;
      if (!known) known = KnownOp::of(stroke);
    }
  }
}

void DelayedEvents::note_removed_ops(const Stroke& gap) {
  auto next = publishes_.lower_bound(OpOfPublish(gap.channel, {}, 0));
  for (; next != publishes_.end() && next->second->channel == gap.channel; ++next) {
    Publish& publish = *next->second;
    if (!publish.known && gap.gap->ops.has(publish.client, publish.op)) publish.known = KnownOp::of_gap();
  }
}

bool DelayedEvents::behind() const {
  return client_bytes_ > kDelayedBehindBytes;
}

// ---- peers ----------------------------------------------------------------------------------------------------------

void DelayedEvents::delay(NodeIx peer, const ChannelLog& log, LinkMessage message) {
  if (peer_bytes_ > peer_bytes_max_) return;
  peer_bytes_ += delayed_bytes(message);
  messages_[log.name].push_back({peer, membership_.session(peer), std::move(message)});
}

void DelayedEvents::resume(ChannelLog& log, const std::function<void(NodeIx, LinkMessage&)>& take) {
  auto publish = publishes_.lower_bound(OpOfPublish(log.name, {}, 0));
  for (; publish != publishes_.end() && publish->second->channel == log.name; ++publish) {
    fetch_own(log);
    removals_.limit_reach(log, *publish->second);
  }
  const auto delayed = messages_.extract(log.name);
  if (delayed.empty()) return;
  for (OfPeer& next : delayed.mapped()) {
    peer_bytes_ -= delayed_bytes(next.message);
    if (cluster_.is_contact(next.peer) && next.session >= membership_.process_began(next.peer))
      take(next.peer, next.message);
  }
}

void DelayedEvents::forget(NodeIx peer, const Channel& channel) {
  const auto delayed = messages_.find(channel);
  if (delayed == messages_.end()) return;
  for (OfPeer& next : std::exchange(delayed->second, {})) {
    if (next.peer == peer) {
      peer_bytes_ -= delayed_bytes(next.message);
    } else {
      delayed->second.push_back(std::move(next));
    }
  }
}

}  // namespace inkmesh::core
