#include "core/sync/catch_up.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "base/sorted.h"
#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// Channels that one tick looks at. The others wait for the next one: ticks stay short.
constexpr std::size_t kLooksPerTick = 200;
constexpr std::size_t kSweepPerTick = 2000;
/// A busy node finishes about so many rounds in half of kAnswerMs.
constexpr std::size_t kLongQueue = 1000;
constexpr MonotonicMs kNever = std::numeric_limits<MonotonicMs>::max();

bool has_appended(const ChannelLog& log, const Origin& origin, Seq seq) {
  const OriginLog* const ours = log.find(origin);
  return ours != nullptr && ours->appended() >= seq;
}

}  // namespace

const CatchUp::State* CatchUp::find(const ChannelLog& log) const {
  const auto it = states_.find(log);
  return it == states_.end() ? nullptr : &it->second;
}

/// Peers send the channel's new strokes to this node.
bool CatchUp::stores(const ChannelLog& log) const {
  return log.self_home || interest_.ours(log.hash);
}

// ---- what is known --------------------------------------------------------------------------------------------------

bool CatchUp::complete(const ChannelLog& log, Round round) const {
  const State* state = find(log);
  // Strokes that the store refused after the round are missing again.
  return state != nullptr && state->complete_round >= round && log.appended().covers(state->complete_heads);
}

bool CatchUp::asked(const ChannelLog& log, Round round) const {
  const State* state = find(log);
  return state == nullptr || (state->round >= round && !state->running && log.committed().covers(state->found));
}

bool CatchUp::has_ended(const ChannelLog& log, Round round) const {
  const State* state = find(log);
  return state == nullptr || state->round > round || (state->round == round && !state->running);
}

bool CatchUp::is_in_round(const ChannelLog& log) const {
  const State* state = find(log);
  return state != nullptr && state->running;
}

const Cursor& CatchUp::complete_heads(const ChannelLog& log) const {
  const State* state = find(log);
  require(state != nullptr, "a complete channel remembers its round");
  return state->complete_heads;
}

bool CatchUp::up_to_date(const ChannelLog& log) const {
  const State* state = find(log);
  return stores(log) && state != nullptr && is_up_to_date(*state);
}

bool CatchUp::can_complete(const ChannelLog& log) const {
  if (cluster_.replicas() == 0) return membership_.missing() == 0;
  if (anti_entropy_.may_be_only_at([this](NodeIx peer) { return !membership_.up(peer); })) return false;
  return std::any_of(log.homes.begin(), log.homes.end(),
                     [this](NodeIx home) { return home == cluster_.self() || membership_.up(home); });
}

bool CatchUp::home_vouches(const ChannelLog& log, const State& state) const {
  return state.home_answered || (log.self_home && anti_entropy_.compared());
}

bool CatchUp::waits_for_distant(const ChannelLog& log) const {
  const State* state = find(log);
  if (state == nullptr || !state->running || state->pulls.empty()) return false;
  const auto is_distant = [this](NodeIx peer) { return membership_.is_distant(peer); };
  const auto is_from_afar = [&](const auto& pull) { return is_distant(pull.peer); };
  return std::all_of(state->pulls.begin(), state->pulls.end(), is_from_afar) &&
         std::all_of(state->holders.begin(), state->holders.end(), is_distant) && home_vouches(log, *state);
}

bool CatchUp::is_fetching(const ChannelLog& log) const {
  const State* state = find(log);
  return state != nullptr && turn_.ms() < state->fetching_until_ms;
}

std::vector<ChannelRef> CatchUp::take_finished() {
  for (const ChannelRef& log : finished_)
    states_.at(log).finished = false;
  return std::exchange(finished_, {});
}

void CatchUp::note_finished(ChannelLog& log, State& state) {
  if (!std::exchange(state.finished, true)) finished_.emplace_back(&log);
}

// ---- rounds ---------------------------------------------------------------------------------------------------------

CatchUp::Round CatchUp::request_round(ChannelLog& log) {
  State& state = states_[&log];
  state.used_ms = turn_.ms();
  // Holders may have answered in the running round before this request.
  state.requested = state.round + 1;
  if (!state.running) start_round(log, state);
  plan_look(log, state);
  return state.requested;
}

bool CatchUp::has_room() const {
  return queue_.size() < kLongQueue;
}

std::vector<NodeIx> CatchUp::holders(const ChannelLog& log) const {
  std::vector<NodeIx> holders;
  const std::vector<NodeIx>& all = cluster_.layout().nodes();
  std::vector<bool> listed(*std::max_element(all.begin(), all.end()) + 1);
  const auto add = [&](NodeIx node) {
    if (!cluster_.layout().has(node)) return;
    if (membership_.reachable(node) && !listed[node]) holders.push_back(node);
    listed[node] = true;
  };
  for (const NodeIx home : log.homes)
    add(home);
  for (const NodeIx node : interest_.interested(log.hash)) {
    if (interest_.is_current(node)) add(node);
  }
  if (cluster_.replicas() == 0 || cluster_.small()) {
    // All nodes, from another one for each channel: the first pulls are spread over the cluster.
    for (std::size_t next = 0; next < all.size(); ++next)
      add(all[(log.hash + next) % all.size()]);
  }
  return holders;
}

void CatchUp::start_round(ChannelLog& log, State& state) {
  ++state.round;
  state.running = true;
  state.sessions = membership_.sessions();
  state.pulls_max = 1;
  state.answered.clear();
  state.vouching.clear();
  state.found = Cursor{};
  state.home_answered = false;
  state.began_ms = turn_.ms();
  state.again_ms = turn_.ms() + kRoundAgainMs;
  state.holders = holders(log);
  membership_.put_near_first(state.holders);
  std::reverse(state.holders.begin(), state.holders.end());
  queue(log, state);
}

/// A stroke was acknowledged when a quorum of nodes had committed it. If the nodes that have not answered are no quorum, one that
/// answered has it. A larger cluster asks only some nodes, and relies on a home that has compared itself with all
/// others.
void CatchUp::end_round(ChannelLog& log, State& state) {
  state.running = false;
  const auto is_silent = [&state](NodeIx peer) {
    return !std::binary_search(state.answered.begin(), state.answered.end(), peer);
  };
  const bool enough = !cluster_.small() || !anti_entropy_.may_be_only_at(is_silent, state.vouching);
  const bool complete = cluster_.replicas() == 0
                            ? std::none_of(cluster_.peers().begin(), cluster_.peers().end(), is_silent)
                            : enough && home_vouches(log, state);
  if (state.round <= state.requested) note_finished(log, state);
  if (!complete || membership_.lists_differ()) return;
  state.complete_round = state.round;
  state.complete_heads = std::exchange(state.found, {});
  state.up_to_date = state.sessions;
  note_finished(log, state);
}

void CatchUp::on_closed(ChannelLog& log) {
  const auto it = states_.find(log);
  if (it == states_.end()) return;
  it->second.up_to_date = 0;
  plan_look(log, it->second);
}

void CatchUp::forget(ChannelLog& log) {
  const auto it = states_.find(log);
  if (it == states_.end()) return;
  in_flight_ -= it->second.pulls.size();
  queue_.erase(std::remove(queue_.begin(), queue_.end(), &log), queue_.end());
  finished_.erase(std::remove(finished_.begin(), finished_.end(), &log), finished_.end());
  looks_.cancel(log, it->second.look_ms);
  states_.erase(it);
}

// ---- pulls ----------------------------------------------------------------------------------------------------------

void CatchUp::queue(ChannelLog& log, State& state) {
  if (state.queued || !state.pulls.empty()) return;
  state.queued = true;
  queue_.emplace_back(&log);
  start_queued();
}

void CatchUp::start_queued() {
  if (std::exchange(starting_queued_, true)) return;
  while (in_flight_ < pulls_max_ && !queue_.empty()) {
    ChannelLog& log = *queue_.front();
    queue_.pop_front();
    State& state = states_[&log];
    state.queued = false;
    if (!state.pulls.empty()) continue;
    if (is_wanted(log, state) || !state.remote_heads.empty()) {
      advance(log, state);
    } else {
      abandon_round(log, state);
    }
  }
  starting_queued_ = false;
}

/// Clients can request rounds faster than peers answer. So the queue holds only what is still wanted, instead of every channel that
/// was ever opened.
void CatchUp::abandon_round(ChannelLog& log, State& state) {
  state.running = false;
  state.holders.clear();
  state.requested = state.complete_round;
  plan_look(log, state);
}

void CatchUp::advance(ChannelLog& log, State& state) {
  pull_from_holders(log, state);
  if (waits_for_distant(log)) note_finished(log, state);
  if (state.pulls.empty()) {
    if (state.running) end_round(log, state);
    pull_remote_heads(log, state);
    if (state.requested > state.round) start_round(log, state);
  }
  plan_look(log, state);
  start_queued();
}

void CatchUp::pull_from_holders(ChannelLog& log, State& state) {
  while (!state.holders.empty() && state.pulls.size() < state.pulls_max) {
    // Each channel gets its first pull before any channel gets a second one.
    if (!state.pulls.empty() && (in_flight_ >= pulls_max_ || !queue_.empty())) return;
    if (!state.pulls.empty() && state.pulls.front().exclusive) return;
    const NodeIx holder = state.holders.back();
    state.holders.pop_back();
    if (membership_.reachable(holder)) pull(log, state, holder);
  }
}

void CatchUp::pull_remote_heads(ChannelLog& log, State& state) {
  for (auto it = state.remote_heads.begin(); it != state.remote_heads.end();) {
    RemoteHead& head = it->second;
    if (has_appended(log, it->first, head.seq)) {
      it = state.remote_heads.erase(it);
      continue;
    }
    ++it;
    if (head.due_ms > turn_.ms() || !membership_.up(head.peer) || !state.pulls.empty()) continue;
    if (in_flight_ >= pulls_max_) {
      queue(log, state);
      return;
    }
    head.due_ms = turn_.ms() + kRoundAgainMs;
    pull(log, state, head.peer);
  }
}

bool CatchUp::is_mute(const PullInFlight& pull) const {
  return !pull.answered && turn_.ms() >= pull.sent_ms + kPullMuteMs + membership_.delay_ms(pull.peer);
}

/// The peers of all pulls are silent: they may be cut off, and a publisher may wait for strokes that another peer has
/// offered meanwhile. That peer is pulled from first, and the silent ones are asked again afterwards.
/// Each offer does this once, and only while its strokes are missing. Otherwise two slow peers would replace each other forever.
void CatchUp::replace_mute_pulls(ChannelLog& log, State& state) {
  const auto mute = [this](const PullInFlight& pull) { return is_mute(pull); };
  if (state.pulls.empty() || !std::all_of(state.pulls.begin(), state.pulls.end(), mute)) return;
  const auto offered = std::find_if(state.remote_heads.begin(), state.remote_heads.end(), [&](const auto& entry) {
    const RemoteHead& head = entry.second;
    const bool asked = std::any_of(state.pulls.begin(), state.pulls.end(),
                                   [&head](const PullInFlight& pull) { return pull.peer == head.peer; });
    return head.due_ms <= turn_.ms() && membership_.up(head.peer) && !asked && !head.has_replaced &&
           !has_appended(log, entry.first, head.seq);
  });
  if (offered == state.remote_heads.end()) return;
  while (!state.pulls.empty()) {
    const PullInFlight& last = state.pulls.back();
    if (state.running && last.round == state.round) state.holders.insert(state.holders.begin(), last.peer);
    drop(state, state.pulls.size() - 1);
  }
  offered->second.due_ms = turn_.ms() + kRoundAgainMs;
  const NodeIx peer = offered->second.peer;
  for (auto& [origin, head] : state.remote_heads) {
    if (head.peer == peer) head.has_replaced = true;
  }
  const auto holder = std::find(state.holders.begin(), state.holders.end(), peer);
  const bool counts = holder != state.holders.end();
  if (counts) state.holders.erase(holder);
  pull(log, state, peer);
  // A peer that has answered in this round is not counted twice.
  if (!counts) state.pulls.back().round = 0;
}

void CatchUp::pull(ChannelLog& log, State& state, NodeIx peer) {
  ++in_flight_;
  PullInFlight& pull = state.pulls.emplace_back();
  pull.peer = peer;
  pull.session = membership_.session(peer);
  pull.round = state.running ? state.round : 0;
  send(log, pull);
}

void CatchUp::send(ChannelLog& log, PullInFlight& pull) {
  pull.request = ++last_request_;
  pull.heard_ms = pull.sent_ms = turn_.ms();
  pull.answered = false;
  ++pulls_;
  Cursor have = log.appended();
  const std::size_t bytes = log.name.size() + 32 + have.size() * 40;
  links_.send(pull.peer, Pull{pull.request, log.name, std::move(have), interest_.ours(log.hash)}, bytes);
}

void CatchUp::drop(State& state, std::size_t at) {
  require(in_flight_ >= state.pulls.size(), "each open pull counts against the limit");
  state.pulls.erase(state.pulls.begin() + static_cast<std::ptrdiff_t>(at));
  --in_flight_;
}

// ---- what peers say -------------------------------------------------------------------------------------------------

void CatchUp::note_remote_head(NodeIx peer, ChannelLog& log, const Origin& origin, Seq seq, MonotonicMs delay_ms) {
  if (has_appended(log, origin, seq)) return;
  State& state = states_[&log];
  state.used_ms = turn_.ms();
  RemoteHead& head = state.remote_heads[origin];
  // The peer that was first to offer these strokes may have died since, and it takes over a second to notice that.
  const bool is_in_doubt = std::any_of(state.pulls.begin(), state.pulls.end(), [&](const PullInFlight& pull) {
    return pull.peer == head.peer && peer != head.peer && (seq == head.seq ? !pull.answered : is_mute(pull));
  });
  if (seq > head.seq || !membership_.up(head.peer) || is_in_doubt) {
    const MonotonicMs due_ms = turn_.ms() + delay_ms;
    const bool was_waiting = head.seq != 0 && !has_appended(log, origin, head.seq);
    head.due_ms = was_waiting ? std::min(head.due_ms, due_ms) : due_ms;
    head.seq = std::max(seq, head.seq);
    head.peer = peer;
  }
  if (head.peer == peer) head.has_replaced = false;
  // One message can name thousands of origins, so nothing here walks through all remote heads for each of them.
  looks_.plan(log, state.look_ms, std::max(head.due_ms, turn_.ms() + kTickMs));
  if (head.due_ms > turn_.ms()) return;
  const auto asks_it = [&head](const PullInFlight& pull) { return pull.peer == head.peer; };
  if (std::none_of(state.pulls.begin(), state.pulls.end(), asks_it)) replace_mute_pulls(log, state);
  queue(log, state);
}

void CatchUp::on_run(NodeIx peer, const ChannelLog& log, const Origin& origin) {
  if (in_flight_ == 0) return;
  const auto it = states_.find(log);
  if (it == states_.end()) return;
  for (PullInFlight& pull : it->second.pulls) {
    if (pull.peer != peer) continue;
    pull.heard_ms = turn_.ms();
    // A peer also sends new strokes of its own without being asked.
    pull.answered = pull.answered || node_of(origin) != cluster_.id(peer);
  }
}

void CatchUp::on_pull_done(NodeIx peer, ChannelLog& log, const PullDone& done) {
  for (const auto& [origin, seq] : done.heads.seqs())
    replication_.on_confirmed(peer, log, log.of(origin), seq);
  const auto it = states_.find(log);
  if (it == states_.end()) return;
  State& state = it->second;
  const auto found = std::find_if(state.pulls.begin(), state.pulls.end(),
                                  [&](const PullInFlight& pull) { return pull.request == done.request; });
  if (found == state.pulls.end()) return;
  const auto at = static_cast<std::size_t>(found - state.pulls.begin());
  if (done.more && logs_.takes_runs() && pull_rest(log, state, at)) return;
  const PullInFlight pull = state.pulls[at];
  drop(state, at);
  const Cursor have = log.appended();
  if (have.covers(done.heads)) {
    finish_answer(log, state, pull, done);
    // Strokes that the store had refused may be here again.
    note_finished(log, state);
  } else {
    // Too much waits for the store here, or a record is damaged there: ask again later, another peer first.
    for (const auto& [origin, seq] : done.heads.seqs()) {
      if (have.at(origin) < seq) state.remote_heads[origin] = RemoteHead{seq, peer, turn_.ms() + kRoundAgainMs};
    }
  }
  advance(log, state);
}

bool CatchUp::pull_rest(ChannelLog& log, State& state, std::size_t at) {
  const Cursor have = log.appended();
  state.pulls_max = 1;
  if (!state.pulls[at].exclusive && state.pulls.front().exclusive) {
    // Another holder is being pulled from. This one comes next, and has less to send then.
    state.holders.push_back(state.pulls[at].peer);
    drop(state, at);
    start_queued();
    return true;
  }
  std::swap(state.pulls.front(), state.pulls[at]);
  PullInFlight& pull = state.pulls.front();
  if (state.reached == nullptr) state.reached = std::make_unique<Cursor>();
  Cursor& reached = *state.reached;
  // A full store refuses strokes again and again: without progress there is no next pull.
  if (pull.exclusive && reached.covers(have)) return false;
  if (!reached.covers(have)) state.fetching_until_ms = turn_.ms() + kAnswerMs;
  if (!pull.exclusive) reached = Cursor{};
  pull.exclusive = true;
  reached.merge(have);
  send(log, pull);
  return true;
}

void CatchUp::finish_answer(const ChannelLog& log, State& state, const PullInFlight& pull, const PullDone& done) {
  for (auto head = state.remote_heads.begin(); head != state.remote_heads.end();) {
    // The peer has lost strokes in a crash after it told us of them. Another node may have them.
    const bool lost = head->second.peer == pull.peer && done.heads.at(head->first) < head->second.seq;
    if (lost) state.up_to_date = 0;
    head = lost ? state.remote_heads.erase(head) : std::next(head);
  }
  if (!state.running || pull.round != state.round) return;
  state.pulls_max = std::min(state.pulls_max + 1, channel_pulls_max_);
  if (!done.needs_resync) insert_sorted(state.answered, pull.peer);
  if (done.complete) insert_sorted(state.vouching, pull.peer);
  state.found.merge(done.heads);
  state.home_answered = state.home_answered || (done.complete && log.is_home(pull.peer));
}

// ---- by the clock ---------------------------------------------------------------------------------------------------

/// A history page may wait for the state for kAnswerMs, and a starting node waits longer for the deletions. After that, a state with
/// nothing left to pull only saves the next round.
MonotonicMs CatchUp::forget_ms(const ChannelLog& log, const State& state) const {
  const bool is_settled =
      state.complete_round >= state.requested && state.remote_heads.empty() && state.fetching_until_ms == 0;
  const bool is_early = log.origins.empty() || (is_settled && logs_.is_crowded());
  return state.used_ms + (is_early && log.name != kDeletionsChannel ? kAnswerMs : kForgetRoundsMs);
}

bool CatchUp::is_wanted(const ChannelLog& log, const State& state) const {
  return interest_.ours(log.hash) || turn_.ms() < forget_ms(log, state);
}

MonotonicMs CatchUp::next_round(const ChannelLog& log, const State& state) const {
  const bool open = interest_.ours(log.hash);
  if (state.complete_round < state.requested || (open && !is_up_to_date(state))) {
    // A server may stay dead for days, and its return begins a session.
    const bool is_futile =
        state.round > state.requested && state.sessions == membership_.sessions() && !can_complete(log);
    return is_futile ? state.began_ms + kFutileRoundMs : state.again_ms;
  }
  return open ? state.began_ms + kCompareOpenMs : kNever;
}

MonotonicMs CatchUp::next_look(const ChannelLog& log, const State& state) const {
  const MonotonicMs soon_ms = turn_.ms() + kTickMs;
  if (!state.pulls.empty()) return soon_ms;
  if (state.queued) return turn_.ms() + kRoundAgainMs;
  MonotonicMs next_ms = next_round(log, state);
  if (!interest_.ours(log.hash)) next_ms = std::min(next_ms, forget_ms(log, state));
  for (const auto& [origin, head] : state.remote_heads) {
    // Past its time while the peer is down.
    next_ms = std::min(next_ms, head.due_ms > turn_.ms() ? head.due_ms : turn_.ms() + kRoundAgainMs);
  }
  return std::max(next_ms, soon_ms);
}

/// A look that comes too early does no harm: it plans the next one.
void CatchUp::plan_look(ChannelLog& log, State& state) {
  looks_.plan(log, state.look_ms, next_look(log, state));
}

void CatchUp::tick() {
  sweep_.begin_after(membership_.sessions());
  sweep_.advance(states_, kSweepPerTick, [this](States::value_type& entry) {
    entry.second.again_ms = std::min(entry.second.again_ms, turn_.ms());
    looks_.plan(*entry.first, entry.second.look_ms, turn_.ms());
  });
  for (std::size_t left = kLooksPerTick; left > 0; --left) {
    ChannelLog* const log = looks_.take_due(turn_.ms());
    if (log == nullptr) break;
    const auto found = states_.find(log);
    State& state = found->second;
    state.look_ms = 0;
    if (look(*log, state)) {
      plan_look(*log, state);
      continue;
    }
    looks_.cancel(*log, state.look_ms);
    states_.erase(found);
  }
  start_queued();
}

bool CatchUp::look(ChannelLog& log, State& state) {
  const std::size_t pulls = state.pulls.size();
  for (std::size_t at = pulls; at-- > 0;) {
    const PullInFlight& pull = state.pulls[at];
    const MonotonicMs until_ms = std::min(pull.heard_ms + kPullSilentMs, pull.sent_ms + kPullMaxMs);
    const bool lost =
        pull.session != membership_.session(pull.peer) || turn_.ms() >= until_ms + membership_.delay_ms(pull.peer);
    if (lost) drop(state, at);
  }
  if (state.pulls.size() < pulls) advance(log, state);
  replace_mute_pulls(log, state);
  if (!state.running && turn_.ms() >= next_round(log, state)) start_round(log, state);
  if (state.pulls.empty() && !state.queued) pull_remote_heads(log, state);
  const bool idle = state.pulls.empty() && !state.queued && !state.running && !state.finished;
  return !idle || is_wanted(log, state);
}

}  // namespace inkmesh::core
