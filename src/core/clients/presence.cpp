#include "core/clients/presence.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/sorted.h"
#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// A channel that is followed again gets versions of a range of its own, so that a set from before cannot be taken for
/// the one before the next change.
constexpr std::uint64_t kVersionsPerFollowing = std::uint64_t{1} << 24;
/// Of the empty set of a channel that this node does not follow: below all others.
constexpr std::uint64_t kNotFollowedVersion = 1;

/// Channels that one tick looks at. The others wait for the next one.
constexpr std::size_t kPresenceLooksPerTick = 1000;
constexpr std::size_t kPresenceSweepPerTick = 2000;
/// Lists of one turn, to peers and to clients. The rest waits for the next turn.
constexpr std::size_t kPresenceTurnBytes = std::size_t{256} << 10;
constexpr std::size_t kRequestsMax = 10'000;
constexpr std::uint32_t kRetryMs = 1'000;
/// About what a client takes in an answer, beside its texts.
constexpr std::size_t kPresentBytes = 40;
/// The cost of a refusal in a turn.
constexpr std::size_t kRefusalBytes = 512;

/// How long changes are collected. Each one is told to all watchers.
MonotonicMs collect_ms(std::size_t watchers) {
  constexpr std::size_t at_once = 100;
  return watchers <= at_once ? 0 : watchers / 10;
}

std::size_t bytes_of(const User& user) {
  return user.id.size() + user.name.size() + user.color.size();
}

std::size_t bytes_of(const std::vector<PresenceEntry>& entries) {
  std::size_t bytes = 0;
  for (const PresenceEntry& entry : entries)
    bytes += entry.client.size() + 10 + (entry.user ? bytes_of(*entry.user) : 0);
  return bytes;
}

bool same(const UserPtr& a, const UserPtr& b) {
  if (a == nullptr || b == nullptr) return a == b;
  return a->id == b->id && a->name == b->name && a->color == b->color;
}

}  // namespace

Presence::Followed* Presence::find(const Channel& channel) {
  ChannelLog* log = logs_.find(channel);
  const auto it = log == nullptr ? followed_.end() : followed_.find(log);
  return it == followed_.end() ? nullptr : &it->second;
}

Presence::Followed& Presence::follow(ChannelLog& log) {
  const auto [it, added] = followed_.try_emplace(&log);
  if (!added) return it->second;
  last_version_ += kVersionsPerFollowing;
  it->second.version = last_version_;
  looks_.plan(log, it->second.look_ms, turn_.ms() + kWantAgainMs);
  for (const NodeIx peer : interest_.interested(log.hash)) {
    const bool asks = membership_.up(peer) && interest_.is_current(peer);
    if (asks) links_.send(peer, PresenceWant{log.name});
  }
  return it->second;
}

void Presence::note_change(ChannelLog& log, Followed& followed) {
  if (!std::exchange(followed.changed, true)) changed_.emplace_back(&log);
}

void Presence::add(ChannelLog& log, Followed& followed, const Person& person, NodeIx node) {
  Count& count = followed.counts[ClientAt{person.client, node}];
  ++count.connections;
  count.user = person.user;
  note_change(log, followed);
}

void Presence::subtract(ChannelLog& log, Followed& followed, const Person& person, NodeIx node) {
  const auto count = followed.counts.find(ClientAt{person.client, node});
  if (--count->second.connections == 0) followed.counts.erase(count);
  note_change(log, followed);
}

// ---- this node's connections ----------------------------------------------------------------------------------------

void Presence::join(ConnId conn, const ClientName& client, const UserPtr& user, ChannelLog& log) {
  Followed& followed = follow(log);
  const Person person{client, user};
  if (!followed.ours.emplace(conn, person).second) return;
  // A connection that left in this turn has not left for the peers: a change names no connection twice.
  const auto left = std::find(followed.left.begin(), followed.left.end(), conn);
  if (left != followed.left.end()) {
    followed.left.erase(left);
  } else {
    followed.joined.emplace(conn, person);
  }
  add(log, followed, person, cluster_.self());
  followed.counts.at({client, cluster_.self()}).ours.push_back(conn);
}

void Presence::leave(ConnId conn, ChannelLog& log) {
  const auto it = followed_.find(log);
  if (it == followed_.end()) return;
  Followed& followed = it->second;
  // Its requests are answered before it is gone.
  const auto asked = std::stable_partition(followed.requests.begin(), followed.requests.end(),
                                           [conn](const PresenceRequest& event) { return event.conn != conn; });
  if (asked != followed.requests.end()) {
    tell_changes(log, followed);
    for (auto request = asked; request != followed.requests.end(); ++request)
      answer(*request, log, followed);
    requests_ -= static_cast<std::size_t>(followed.requests.end() - asked);
    followed.requests.erase(asked, followed.requests.end());
  }
  erase_sorted(followed.watchers, conn);
  const auto ours = followed.ours.find(conn);
  if (ours == followed.ours.end()) return;
  const Person person = ours->second;
  followed.ours.erase(ours);
  if (followed.joined.erase(conn) == 0) followed.left.push_back(conn);
  std::vector<ConnId>& named = followed.counts.at({person.client, cluster_.self()}).ours;
  named.erase(std::find(named.begin(), named.end(), conn));
  subtract(log, followed, person, cluster_.self());
}

void Presence::request(const PresenceRequest& event, ChannelLog& log) {
  if (requests_ >= kRequestsMax) {
    turn_.emit(SendError{event.conn, event.id, ErrorCode::rate_limited, "too many ask for the presence", kRetryMs});
    return;
  }
  ++requests_;
  Followed& followed = follow(log);
  followed.requests.push_back(event);
  note_change(log, followed);
}

Presence::Places Presence::places_of(const ClientName& client, const Channel& channel) {
  Places places;
  const Followed* const followed = find(channel);
  if (followed == nullptr) return places;
  for (auto at = followed->counts.lower_bound({client, NodeIx{0}});
       at != followed->counts.end() && at->first.first == client; ++at) {
    if (at->first.second == cluster_.self()) {
      places.conn = at->second.ours.back();
    } else {
      places.peers.push_back(at->first.second);
    }
  }
  return places;
}

// ---- the peers' sets ------------------------------------------------------------------------------------------------

/// No change of the peer's set can be missing.
bool Presence::knows(NodeIx peer, const Followed& followed) const {
  const auto set = followed.peers.find(peer);
  return set != followed.peers.end() && set->second.version != 0 && set->second.session == membership_.session(peer);
}

void Presence::forget(ChannelLog& log, Followed& followed, NodeIx peer) {
  const auto it = followed.peers.find(peer);
  if (it == followed.peers.end()) return;
  const PeerSet set = std::move(it->second);
  followed.peers.erase(it);
  for (const auto& [conn, person] : set.clients)
    subtract(log, followed, person, peer);
}

void Presence::on_full(NodeIx peer, const PresenceFull& full) {
  Followed* followed = find(full.channel);
  if (followed == nullptr) return;
  ChannelLog& log = *logs_.find(full.channel);
  followed->look_until_ms = turn_.ms() + kLookAgainMs;
  looks_.plan(log, followed->look_ms, turn_.ms() + kWantAgainMs);
  const auto& known = followed->peers[peer].clients;
  const auto unchanged = [](const auto& one, const PresenceEntry& entry) {
    return one.first == entry.conn && one.second.client == entry.client && same(one.second.user, entry.user);
  };
  // After a broken link most sets come again unchanged.
  const bool is_known = std::equal(known.begin(), known.end(), full.present.begin(), full.present.end(), unchanged);
  if (!is_known) forget(log, *followed, peer);
  PeerSet& set = followed->peers[peer];
  set.version = full.version;
  set.session = membership_.session(peer);
  if (is_known) return;
  for (const PresenceEntry& entry : full.present) {
    const Person person{entry.client, entry.user};
    if (set.clients.emplace(entry.conn, person).second) add(log, *followed, person, peer);
  }
}

void Presence::on_delta(NodeIx peer, const PresenceDelta& delta) {
  Followed* followed = find(delta.channel);
  if (followed == nullptr) return;
  ChannelLog& log = *logs_.find(delta.channel);
  PeerSet& set = followed->peers[peer];
  if (set.version != delta.from || set.session != membership_.session(peer)) {
    links_.send(peer, PresenceWant{delta.channel});
    return;
  }
  set.version = delta.from + 1;
  for (const PresenceEntry& entry : delta.joined) {
    const Person person{entry.client, entry.user};
    if (set.clients.emplace(entry.conn, person).second) add(log, *followed, person, peer);
  }
  for (const ConnId conn : delta.left) {
    const auto gone = set.clients.find(conn);
    if (gone == set.clients.end()) continue;
    subtract(log, *followed, gone->second, peer);
    set.clients.erase(gone);
  }
}

void Presence::on_want(NodeIx peer, const PresenceWant& want) {
  if (Followed* followed = find(want.channel)) {
    queue_full(peer, *logs_.find(want.channel), *followed);
  } else {
    links_.send(peer, PresenceFull{want.channel, kNotFollowedVersion, {}}, 32 + want.channel.size());
  }
}

void Presence::queue_full(NodeIx peer, ChannelLog& log, Followed& followed) {
  followed.full_to.insert(peer);
  note_change(log, followed);
}

void Presence::on_peer_opened(NodeIx peer, std::uint64_t channel_hash) {
  const auto [from, to] = followed_.equal_range(channel_hash);
  for (auto it = from; it != to; ++it) {
    queue_full(peer, *it->first, it->second);
    looks_.plan(*it->first, it->second.look_ms, turn_.ms() + kWantAgainMs);
  }
}

void Presence::on_peer_closed(NodeIx peer, std::uint64_t channel_hash) {
  const auto [from, to] = followed_.equal_range(channel_hash);
  for (auto it = from; it != to; ++it)
    forget(*it->first, it->second, peer);
}

void Presence::tick() {
  for (const ChannelRef& log : std::exchange(untold_, {}))
    note_change(*log, followed_.at(log));
  sweep_.begin_after(membership_.sessions());
  sweep_.advance(followed_, kPresenceSweepPerTick,
                 [this](auto& entry) { looks_.plan(*entry.first, entry.second.look_ms, turn_.ms()); });
  for (std::size_t left = kPresenceLooksPerTick; left > 0; --left) {
    ChannelLog* const log = looks_.take_due(turn_.ms());
    if (log == nullptr) break;
    Followed& followed = followed_.at(log);
    followed.look_ms = 0;
    look(*log, followed);
  }
}

/// Asks for the sets of interested peers that are not known, again and again until they are.
void Presence::look(ChannelLog& log, Followed& followed) {
  forget_uninterested(log, followed);
  bool again = turn_.ms() < followed.look_until_ms;
  for (const NodeIx peer : interest_.interested(log.hash)) {
    if (!membership_.up(peer)) continue;
    again = again || !interest_.is_current(peer);
    if (knows(peer, followed)) continue;
    again = true;
    if (interest_.is_current(peer) && membership_.reachable(peer)) links_.send(peer, PresenceWant{log.name});
  }
  if (again) looks_.plan(log, followed.look_ms, turn_.ms() + kWantAgainMs);
}

/// The set of a peer may come after the gossip that it has closed the channel.
void Presence::forget_uninterested(ChannelLog& log, Followed& followed) {
  std::vector<NodeIx> gone;
  for (const auto& [peer, set] : followed.peers) {
    if (!membership_.up(peer) || !interest_.interested(peer, log.hash)) gone.push_back(peer);
  }
  for (const NodeIx peer : gone)
    forget(log, followed, peer);
}

// ---- the turn's end -------------------------------------------------------------------------------------------------

void Presence::flush() {
  turn_bytes_ = 0;
  for (const ChannelRef& log : std::exchange(changed_, {})) {
    const auto it = followed_.find(log);
    Followed& followed = it->second;
    if (turn_bytes_ >= kPresenceTurnBytes) {
      changed_.push_back(log);
      continue;
    }
    followed.changed = false;
    if (!followed.joined.empty() || !followed.left.empty()) send_delta(*log, followed);
    for (const NodeIx peer : followed.full_to)
      send_full(peer, *log, followed);
    followed.full_to.clear();
    tell_changes(*log, followed);
    answer_requests(*log, followed);
    followed.joined.clear();
    followed.left.clear();
    if (!followed.requests.empty()) note_change(*log, followed);
    if (!followed.ours.empty()) continue;
    untold_.erase(log);
    looks_.cancel(*log, followed.look_ms);
    followed_.erase(it);
  }
}

// ---- clients --------------------------------------------------------------------------------------------------------

void Presence::tell_changes(ChannelLog& log, Followed& followed) {
  if (followed.watchers.empty() && followed.requests.empty()) return;
  if (turn_.ms() >= followed.tell_ms) {
    update_named(log, followed);
    followed.tell_ms = turn_.ms() + collect_ms(followed.watchers.size());
  } else {
    untold_.insert(&log);
  }
}

void Presence::answer_requests(const ChannelLog& log, Followed& followed) {
  std::size_t answered = 0;
  for (; answered < followed.requests.size() && turn_bytes_ < kPresenceTurnBytes; ++answered)
    answer(followed.requests[answered], log, followed);
  requests_ -= answered;
  followed.requests.erase(followed.requests.begin(), followed.requests.begin() + static_cast<std::ptrdiff_t>(answered));
}

/// Named clients stay named while they are present. Free places go to others, in order. One with another name leaves and joins.
void Presence::update_named(const ChannelLog& log, Followed& followed) {
  std::vector<ClientAt> left;
  std::vector<ClientAt> stayed;
  for (std::size_t i = 0; i < followed.named.size(); ++i) {
    const auto count = followed.counts.find(followed.named[i]);
    const bool stays = count != followed.counts.end() && same(count->second.user, followed.named_as[i]);
    (stays ? stayed : left).push_back(std::move(followed.named[i]));
  }
  std::vector<ClientAt> joined;
  const std::size_t places = std::min(kNamedMax, followed.counts.size()) - stayed.size();
  for (auto next = followed.counts.begin(); joined.size() < places; ++next) {
    if (!std::binary_search(stayed.begin(), stayed.end(), next->first)) joined.push_back(next->first);
  }
  followed.named.clear();
  std::merge(stayed.begin(), stayed.end(), joined.begin(), joined.end(), std::back_inserter(followed.named));
  const bool same_total = std::exchange(followed.total, followed.counts.size()) == followed.counts.size();
  if (left.empty() && joined.empty() && same_total) return;
  followed.named_as.clear();
  for (const ClientAt& who : followed.named)
    followed.named_as.push_back(followed.counts.at(who).user);
  followed.last_answer.reset();
  if (followed.watchers.empty()) return;
  turn_.emit(SendPresenceChange{std::make_shared<const std::vector<ConnId>>(followed.watchers), log.name,
                                present(followed, joined), present(followed, left), followed.total});
}

std::vector<Present> Presence::present(const Followed& followed, const std::vector<ClientAt>& clients) const {
  std::vector<Present> present;
  present.reserve(clients.size());
  for (const ClientAt& client : clients) {
    const auto count = followed.counts.find(client);
    present.push_back(
        {client.first, cluster_.id(client.second), count == followed.counts.end() ? nullptr : count->second.user});
  }
  return present;
}

void Presence::answer(const PresenceRequest& event, const ChannelLog& log, Followed& followed) {
  if (followed.ours.count(event.conn) != 0) insert_sorted(followed.watchers, event.conn);
  // Before the list is made, which takes far longer than a refusal.
  const Connection* const to = connections_.find(event.conn);
  if (to == nullptr || !connections_.has_room(*to)) {
    turn_bytes_ += kRefusalBytes;
    turn_.emit(
        SendError{event.conn, event.id, ErrorCode::rate_limited, "earlier messages have to be read first", kRetryMs});
    return;
  }
  // Thousands may ask at once: they share one list.
  std::shared_ptr<const std::vector<Present>> clients = followed.last_answer.lock();
  if (!clients) {
    clients = std::make_shared<const std::vector<Present>>(present(followed, followed.named));
    followed.last_answer = clients;
    followed.answer_bytes = kPresentBytes;
    for (const Present& one : *clients)
      followed.answer_bytes +=
          kPresentBytes + one.client.size() + one.node.size() + (one.user ? bytes_of(*one.user) : 0);
  }
  const std::size_t bytes = followed.answer_bytes;
  connections_.take_room(event.conn, bytes);
  turn_bytes_ += bytes;
  SendPresence reply{event.conn, event.id, log.name, std::move(clients), followed.total, bytes};
  for (const NodeIx peer : cluster_.peers()) {
    if (!membership_.fully_connected(peer)) reply.unreachable.push_back(cluster_.id(peer));
  }
  turn_.emit(std::move(reply));
}

// ---- messages to peers ----------------------------------------------------------------------------------------------

void Presence::send_full(NodeIx peer, const ChannelLog& log, const Followed& followed) {
  PresenceFull full{log.name, followed.version, {}};
  for (const auto& [conn, person] : followed.ours)
    full.present.push_back({conn, person.client, person.user});
  const std::size_t bytes = 32 + log.name.size() + bytes_of(full.present);
  turn_bytes_ += bytes;
  links_.send(peer, std::move(full), bytes);
}

void Presence::send_delta(ChannelLog& log, Followed& followed) {
  PresenceDelta delta{log.name, followed.version, {}, followed.left};
  ++followed.version;
  for (const auto& [conn, person] : followed.joined)
    delta.joined.push_back({conn, person.client, person.user});
  const std::size_t bytes = 32 + log.name.size() + bytes_of(delta.joined) + delta.left.size() * 8;
  for (const NodeIx peer : interest_.interested(log.hash)) {
    if (!membership_.up(peer) || followed.full_to.count(peer) != 0) continue;
    links_.send(peer, delta, bytes);
  }
}

}  // namespace inkmesh::core
