#include "core/replication/replication.h"

#include <algorithm>
#include <map>

#include "base/invariant.h"
#include "base/sorted.h"
#include "core/cluster/timing.h"
#include "inkmesh/core_status.h"
#include "model/gaps.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kOffersPerTick = 1000;
/// Changed channels are woken until so many wait for one peer.
constexpr std::size_t kWokenOffersMax = 30'000;
/// Channels that one turn looks at for a peer that has restarted.
constexpr std::size_t kSearchedAtOnce = 5000;
/// Channels whose missing strokes a report counts one by one.
constexpr std::size_t kCountedExactly = 1000;
/// Of one message.
constexpr std::size_t kHeadsBytes = std::size_t{256} << 10;

/// Anti-entropy compares the channels of which both nodes are homes.
bool is_compared(const ChannelLog& log, NodeIx peer) {
  return log.self_home && log.is_home(peer);
}

}  // namespace

/// Heads of any number of channels for one peer, in messages of a bounded size.
class HeadsList {
 public:
  HeadsList(Links& links, NodeIx peer) : links_(links), peer_(peer) {}

  void reserve(std::size_t entries) {
    message_.entries.reserve(entries);
  }
  /// A Confirm or an Offer.
  template <typename Entry>
  void add(Entry entry) {
    std::size_t bytes = entry.channel.size() + 12;
    for (const auto& [origin, seq] : entry.heads.seqs())
      bytes += origin.size() + 10;
    message_.entries.emplace_back(std::move(entry));
    bytes_ += bytes;
    total_bytes_ += bytes;
    if (bytes_ >= kHeadsBytes) send();
  }
  /// Sends what is left. About the bytes of all messages.
  std::size_t finish() {
    if (!message_.entries.empty()) send();
    return total_bytes_;
  }

 private:
  void send() {
    links_.send(peer_, std::exchange(message_, {}), std::exchange(bytes_, 0));
  }

  Links& links_;
  const NodeIx peer_;
  Heads message_;
  std::size_t bytes_ = 0;
  std::size_t total_bytes_ = 0;
};

// ---- a channel's state ----------------------------------------------------------------------------------------------

Replication::OpenOffer* Replication::find_offer(const ChannelLog& log, NodeIx peer) const {
  State* const state = states_.find(log);
  if (state == nullptr) return nullptr;
  const auto it = std::find_if(state->offers.begin(), state->offers.end(),
                               [peer](const OpenOffer& offer) { return offer.peer == peer; });
  return it == state->offers.end() ? nullptr : &*it;
}

void Replication::tidy(ChannelLog& log) {
  const State* const state = states_.find(log);
  if (state != nullptr && !state->head_update_queued && state->offers.empty()) states_.erase(log);
}

/// It is not planned.
void Replication::erase_offer(ChannelLog& log, const OpenOffer& offer) {
  std::vector<OpenOffer>& offers = states_.of(log).offers;
  offers.erase(offers.begin() + (&offer - offers.data()));
  tidy(log);
}

// ---- what is committed here -----------------------------------------------------------------------------------------

void Replication::on_committed(const ChannelLogs::Batch& strokes) {
  for (const ChannelLogs::Appended& stroke : strokes) {
    ChannelLog& log = *stroke.log;
    OriginLog& origin_log = *stroke.origin_log;
    if (stroke.from != kFromClient) {
      if (stroke.from != kFromFolder) tell_head(stroke.from, log, origin_log);
      confirm_to_waiting_peers(log, origin_log);
    }
    queue_head_update(log, origin_log, stroke.from);
    for (const NodeIx home : log.all_homes())
      track(home, log, origin_log);
    for (const NodeIx standin : standins_.of(log))
      track(standin, log, origin_log);
    if (!origin_log.pending_acks.empty()) progress_.emplace_back(&log, &origin_log);
  }
}

void Replication::tell_head(NodeIx peer, ChannelLog& log, OriginLog& origin_log) {
  std::vector<ChannelLogs::Head>& confirms = peers_[peer].confirms;
  if (confirms.empty()) confirms_to_.push_back(peer);
  if (!std::exchange(copies_.of(peer, origin_log).confirm, true)) confirms.push_back({&log, &origin_log});
}

void Replication::confirm_when_committed(NodeIx peer, ChannelLog& log, OriginLog& origin_log, Seq seq) {
  if (seq <= origin_log.committed()) return tell_head(peer, log, origin_log);
  Seq& up_to = copies_.of(peer, origin_log).confirm_up_to;
  up_to = std::max(up_to, seq);
}

void Replication::confirm_to_waiting_peers(ChannelLog& log, OriginLog& origin_log) {
  for (PeerProgress& progress : origin_log.peers) {
    if (progress.confirm_up_to == 0) continue;
    if (progress.confirm_up_to <= origin_log.committed()) progress.confirm_up_to = 0;
    tell_head(progress.peer, log, origin_log);
  }
}

void Replication::queue_head_update(ChannelLog& log, OriginLog& origin_log, NodeIx from) {
  if (origin_log.head_update_queued) return;
  const Origin& origin = origin_log.origin();
  // Homes tell every head, other nodes those of their own and of merged strokes. Without homes (`replicas: 0`) a node also tells the
  // head of an origin that has ended since it sent the strokes: no other node may know of them.
  const auto has_ended = [&] {
    if (from == kFromClient || node_of(origin) != cluster_.id(from)) return false;
    return !membership_.up(from) || origin != make_origin(cluster_.id(from), membership_.process(from).epoch);
  };
  const bool is_source = origin_log.is_own() || from == kFromFolder;
  if (!log.self_home && !is_source && !(log.homes.empty() && has_ended())) return;
  log.activate(origin_log);
  origin_log.head_update_queued = true;
  if (!std::exchange(states_.of(log).head_update_queued, true)) head_updates_.push_back({turn_.ms(), &log});
}

// ---- what peers have committed --------------------------------------------------------------------------------------

MonotonicMs Replication::offer_after_ms(NodeIx peer, const OriginLog& origin_log) const {
  return (origin_log.is_own() ? kOfferOwnMs : kOfferOthersMs) + membership_.delay_ms(peer);
}

/// From now on the peer has to confirm what is committed here of the origin.
void Replication::track(NodeIx peer, ChannelLog& log, OriginLog& origin_log) {
  if (!cluster_.is_contact(peer) || copies_.has_all(peer, origin_log)) return;
  PeerProgress& progress = copies_.of(peer, origin_log);
  if (progress.due != 0) return;
  log.activate(origin_log);
  progress.due = origin_log.committed();
  progress.due_since_ms = turn_.ms();
  const MonotonicMs offer_ms = turn_.ms() + offer_after_ms(peer, origin_log);
  OpenOffer* offer = find_offer(log, peer);
  if (offer == nullptr) {
    offer = &states_.of(log).offers.emplace_back();
    offer->peer = peer;
  }
  plan_offer(log, *offer, log.retried_acks != 0 ? turn_.ms() : offer_ms);
  offer->urgent = offer->urgent || log.retried_acks != 0;
  if (origin_log.is_own() || log.retried_acks != 0) standins_.watch(log);
}

void Replication::on_confirmed(NodeIx peer, ChannelLog& log, OriginLog& origin_log, Seq seq) {
  PeerProgress& progress = copies_.of(peer, origin_log);
  if (seq <= progress.match) return;
  in_flight_.on_confirmed(progress, seq);
  progress.match = seq;
  if (!origin_log.pending_acks.empty()) progress_.emplace_back(&log, &origin_log);
  if (progress.due == 0 || seq < progress.due) return;
  progress.due = seq < origin_log.committed() ? origin_log.committed() : 0;
  progress.due_since_ms = turn_.ms();
  if (progress.due == 0) {
    standins_.release(log);
  } else if (OpenOffer* offer = find_offer(log, peer)) {
    plan_offer(log, *offer, turn_.ms() + kOfferOwnMs);
  }
}

void Replication::on_dropped(NodeIx peer, ChannelLog& log) {
  for (auto& [origin, origin_log] : log.origins) {
    PeerProgress& progress = copies_.of(peer, origin_log);
    in_flight_.forget(progress);
    progress.inflight_bytes = 0;
    progress.match = 0;
  }
}

void Replication::offer_all(NodeIx peer, ChannelLog& log) {
  for (auto& [origin, origin_log] : log.origins)
    track(peer, log, origin_log);
  hurry_offer(peer, log);
}

void Replication::offer_confirmed(NodeIx peer, const ChannelLog& log) {
  const auto is_idle = [](const OriginLog& origin_log) { return origin_log.is_idle(); };
  if (!membership_.up(peer) || !std::all_of(log.active().begin(), log.active().end(), is_idle)) return;
  Offer offer{log.name, {}, 0};
  for (const auto& [origin, origin_log] : log.origins) {
    if (origin_log.committed() == 0 || origin_log.running_hash() == kUnknownHash) continue;
    if (!copies_.has_all(peer, origin_log)) continue;
    offer.heads.set(origin, origin_log.committed());
    offer.hash ^= origin_log.head_hash();
  }
  if (offer.heads.empty()) return;
  HeadsList heads(links_, peer);
  heads.add(std::move(offer));
  peers_[peer].offer_bytes += heads.finish();
}

void Replication::hurry_offer(NodeIx peer, ChannelLog& log) {
  if (OpenOffer* offer = find_offer(log, peer)) {
    offer->urgent = true;
    plan_offer(log, *offer, turn_.ms());
  }
}

void Replication::on_changed(ChannelLog& log) {
  for (const NodeIx home : log.all_homes()) {
    if (!is_compared(log, home)) offer_all(home, log);
  }
}

/// At `ms` at the latest.
void Replication::plan_offer(ChannelLog& log, OpenOffer& offer, MonotonicMs ms) {
  peers_[offer.peer].offers.plan(log, offer.next_ms, ms);
}

void Replication::offer_now(ChannelLog& log, OriginLog& origin_log) {
  for (const std::vector<NodeIx>* const peers : {&log.all_homes(), &standins_.of(log)}) {
    for (const NodeIx peer : *peers) {
      track(peer, log, origin_log);
      hurry_offer(peer, log);
    }
  }
  standins_.watch(log);
  standins_.choose(log);
  offer_to_new_standins();
}

void Replication::offer_to_new_standins() {
  for (const auto& [log, standin] : standins_.take_new())
    offer_all(standin, *log);
}

std::vector<Replication::Due> Replication::due_of_home(NodeIx peer) const {
  std::vector<Due> all;
  for (ChannelLog* log : peers_[peer].offers.all()) {
    // A stand-in may never confirm: its home may be back first.
    if (!log->is_home(peer)) continue;
    for (const OriginLog& origin_log : log->active()) {
      const PeerProgress* progress = copies_.find(peer, origin_log);
      if (progress != nullptr && progress->due != 0) all.push_back({log, &origin_log, origin_log.committed()});
    }
  }
  return all;
}

bool Replication::confirmed(NodeIx peer, const Due& due) const {
  if (due.log->deleted()) return true;
  const PeerProgress* progress = copies_.find(peer, *due.origin_log);
  return progress != nullptr && progress->match >= due.seq;
}

void Replication::continue_search(NodeIx peer) {
  const auto search = [this, peer](ChannelLog& log) {
    if (!log.held() || !standins_.stores(peer, log)) return;
    // A pending ack does not wait for anti-entropy.
    if (!is_compared(log, peer) || log.has_pending_acks()) offer_all(peer, log);
  };
  peers_[peer].after_restart.advance(Sweep::part_of(kSearchedAtOnce, logs_.channels().size()),
                                     [&](HashRange range) { logs_.for_each(range, search); });
}

bool Replication::pending() const {
  return std::any_of(cluster_.contacts().begin(), cluster_.contacts().end(),
                     [this](NodeIx peer) { return searches(peer); });
}

void Replication::on_session(NodeIx peer) {
  // Offers would be lost. The session that begins with the next link comes here again.
  if (!membership_.reachable(peer)) return;
  for (ChannelLog* log : peers_[peer].offers.all()) {
    OpenOffer& offer = *find_offer(*log, peer);
    offer.urgent = true;
    plan_offer(*log, offer, turn_.ms() + kTickMs);
  }
}

// ---- a home that is down for long -----------------------------------------------------------------------------------

void Replication::drop_offers(NodeIx peer) {
  Looks& offers = peers_[peer].offers;
  for (std::size_t left = kOffersPerTick; left > 0 && offers.size() > owed_max_; --left) {
    ChannelLog* const log = offers.take_due(turn_.ms());
    if (log == nullptr) return;
    OpenOffer& offer = *find_offer(*log, peer);
    offer.next_ms = 0;
    if (log->has_pending_acks() || !standins_.have_confirmed(*log)) {
      plan_offer(*log, offer, turn_.ms() + kOfferAgainMs);
      continue;
    }
    insert_sorted(dropped_for_, peer);
    erase_offer(*log, offer);
    for (OriginLog& origin_log : log->active())
      copies_.of(peer, origin_log).due = 0;
    standins_.release(*log);
  }
}

bool Replication::is_owed(const ChannelLog& log) const {
  return std::any_of(dropped_for_.begin(), dropped_for_.end(), [&log](NodeIx peer) {
    return log.is_changed() && contains(log.all_homes(), peer) && !is_compared(log, peer);
  });
}

bool Replication::resume_offers() {
  bool has_ended = false;
  for (const NodeIx peer : std::exchange(dropped_for_, {})) {
    if (membership_.up(peer)) begin_search(peer);
    if (membership_.up(peer) || !cluster_.is_contact(peer)) {
      has_ended = true;
    } else {
      dropped_for_.push_back(peer);
    }
  }
  return has_ended;
}

bool Replication::has_room() const {
  return std::none_of(cluster_.contacts().begin(), cluster_.contacts().end(), [this](NodeIx peer) {
    return peers_[peer].offers.size() > kWokenOffersMax && membership_.reachable(peer) &&
           !membership_.process(peer).full;
  });
}

// ---- the turn's end -------------------------------------------------------------------------------------------------

void Replication::flush() {
  for (const NodeIx peer : cluster_.contacts()) {
    if (searches(peer)) continue_search(peer);
  }
  offer_to_new_standins();
  for (const NodeIx peer : confirms_to_)
    send_confirms(peer);
  confirms_to_.clear();
}

void Replication::send_confirms(NodeIx peer) {
  std::vector<ChannelLogs::Head>& confirms = peers_[peer].confirms;
  HeadsList heads(links_, peer);
  heads.reserve(confirms.size());
  for (const auto& [log, origin_log] : confirms) {
    copies_.of(peer, *origin_log).confirm = false;
    Confirm confirm{log->name, {}};
    confirm.heads.set(origin_log->origin(), origin_log->committed());
    heads.add(std::move(confirm));
  }
  confirms.clear();
  heads.finish();
}

// ---- by the clock ---------------------------------------------------------------------------------------------------

void Replication::tick() {
  standins_.tick();
  offer_to_new_standins();
  for (const NodeIx peer : cluster_.contacts())
    membership_.up(peer) ? send_offers(peer) : drop_offers(peer);
  send_head_updates();
}

void Replication::send_offers(NodeIx peer) {
  Peer& to = peers_[peer];
  HeadsList heads(links_, peer);
  for (std::size_t left = kOffersPerTick; left > 0; --left) {
    ChannelLog* const log = to.offers.take_due(turn_.ms());
    if (log == nullptr) break;
    OpenOffer& offer = *find_offer(*log, peer);
    offer.next_ms = 0;
    if (const std::optional<MonotonicMs> next_ms = add_offer(*log, offer, heads)) {
      plan_offer(*log, offer, *next_ms);
    } else {
      erase_offer(*log, offer);
    }
  }
  to.offer_bytes += heads.finish();
}

std::optional<MonotonicMs> Replication::add_offer(const ChannelLog& log, OpenOffer& open, HeadsList& heads) const {
  Offer offer{log.name, {}, 0};
  // Heads whose running hash is unknown cannot be compared. They are told without it, and the peer is asked for its own.
  Confirm unknown{log.name, {}};
  bool now = open.urgent;
  MonotonicMs next_ms = turn_.ms() + kOfferOthersMs;
  for (const OriginLog& origin_log : log.active()) {
    const PeerProgress* progress = copies_.find(open.peer, origin_log);
    if (progress == nullptr || progress->due == 0) continue;
    const MonotonicMs offer_ms = progress->due_since_ms + offer_after_ms(open.peer, origin_log);
    now = now || turn_.ms() >= offer_ms;
    next_ms = std::min(next_ms, offer_ms);
    const Origin& origin = origin_log.origin();
    if (origin_log.running_hash() == kUnknownHash) {
      unknown.heads.set(origin, origin_log.committed());
      continue;
    }
    offer.heads.set(origin, origin_log.committed());
    offer.hash ^= origin_log.head_hash();
  }
  if (offer.heads.empty() && unknown.heads.empty()) return std::nullopt;
  open.urgent = false;
  if (!now) return next_ms;
  if (!unknown.heads.empty()) {
    heads.add(std::move(unknown));
    copies_.ask(open.peer, log);
  }
  if (!offer.heads.empty()) heads.add(std::move(offer));
  return turn_.ms() + kOfferAgainMs;
}

void Replication::send_head_updates() {
  std::map<NodeIx, HeadsList> lists;
  for (; !head_updates_.empty() && turn_.ms() >= head_updates_.front().since_ms + kHeadsMs; head_updates_.pop_front()) {
    const ChannelRef log = head_updates_.front().log;
    states_.of(*log).head_update_queued = false;
    tidy(*log);
    Cursor::Map moved;
    moved.reserve(log->active().size());
    for (OriginLog& origin_log : log->active()) {
      if (std::exchange(origin_log.head_update_queued, false))
        moved.emplace_back(origin_log.origin(), origin_log.committed());
    }
    const Confirm confirm{log->name, Cursor(std::move(moved))};
    const auto tell = [&](NodeIx peer) {
      if (membership_.up(peer)) lists.try_emplace(peer, links_, peer).first->second.add(confirm);
    };
    const std::vector<NodeIx>& interested = interest_.interested(log->hash);
    for (const NodeIx peer : interested)
      tell(peer);
    for (const NodeIx home : log->homes) {
      if (!std::binary_search(interested.begin(), interested.end(), home)) tell(home);
    }
  }
  for (auto& [peer, heads] : lists)
    heads.finish();
}

void Replication::forget(ChannelLog& log) {
  require(!log.has_pending_acks(), "a node stops counting copies only when no publish waits for them");
  for (const NodeIx home : log.homes)
    require(copies_.missing_at(home, log) == 0, "a node drops its copy only when each home has confirmed all of it");
  for (auto& [origin, origin_log] : log.origins) {
    for (const PeerProgress& progress : origin_log.peers)
      in_flight_.forget(progress);
    origin_log.peers.clear();
  }
  standins_.release(log);
}

void Replication::forget(NodeIx peer) {
  peers_[peer].after_restart = {};
  while (ChannelLog* const log = peers_[peer].offers.take_due(UINT64_MAX))
    erase_offer(*log, *find_offer(*log, peer));
}

void Replication::check_invariants(const ChannelLog& log) const {
  for (const auto& [origin, origin_log] : log.origins) {
    for (const PeerProgress& progress : origin_log.peers) {
      if (progress.due == 0 || !copies_.valid(progress) || !cluster_.is_contact(progress.peer)) continue;
      require(progress.match < progress.due && progress.due <= origin_log.committed(),
              "a peer is asked to confirm only committed strokes that it has not confirmed yet");
      const OpenOffer* const offer = find_offer(log, progress.peer);
      require(offer != nullptr && offer->next_ms != 0, "strokes are offered to a peer until it has confirmed them");
    }
  }
}

void Replication::report(NodeIx peer, PeerStatus& status) const {
  const Peer& of = peers_[peer];
  status.antientropy_bytes += of.offer_bytes;
  of.offers.visit_first(kCountedExactly, [&](const ChannelLog& log) {
    for (const OriginLog& origin_log : log.active()) {
      const PeerProgress* progress = copies_.find(peer, origin_log);
      if (progress == nullptr || progress->due == 0) continue;
      status.lag_strokes += origin_log.committed() - std::min(origin_log.committed(), progress->match);
    }
  });
  // Each further channel lacks one stroke at least.
  status.lag_strokes += of.offers.size() - std::min(of.offers.size(), kCountedExactly);
}

}  // namespace inkmesh::core
