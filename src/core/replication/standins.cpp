#include "core/replication/standins.h"

#include <algorithm>
#include <iterator>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// The limit on channels that one tick checks for a stand-in. A channel is checked on each tick for 2 s after a stroke,
/// and then less often.
constexpr std::size_t kWatchedPerTick = 2000;
constexpr MonotonicMs kWatchedOftenMs = 2'000;
constexpr MonotonicMs kWatchedAgainMs = 500;
/// Longer than the pause between two checks of a channel.
constexpr MonotonicMs kReplacedMs = 4 * kWatchedAgainMs;

}  // namespace

const std::vector<NodeIx>& StandIns::of(const ChannelLog& log) const {
  static const std::vector<NodeIx> none;
  const State* const state = states_.find(log);
  return state == nullptr ? none : state->standins;
}

bool StandIns::stores(NodeIx peer, const ChannelLog& log) const {
  return contains(log.all_homes(), peer) || contains(of(log), peer);
}

// ---- which channels need one ----------------------------------------------------------------------------------------

void StandIns::watch(ChannelLog& log) {
  if (to_watch_.empty() || to_watch_.back() != &log) to_watch_.emplace_back(&log);
}

std::optional<MonotonicMs> StandIns::awaited_since(NodeIx peer, const ChannelLog& log) const {
  std::optional<MonotonicMs> since;
  const auto look_at = [&](const OriginLog& origin_log) {
    const PeerProgress* progress = copies_.find(peer, origin_log);
    if (progress == nullptr || progress->due == 0) return;
    since = std::min(since.value_or(progress->due_since_ms), progress->due_since_ms);
  };
  if (const OriginLog* own = log.find_own()) look_at(*own);
  if (log.retried_acks == 0) return since;
  for (const OriginLog& origin_log : log.active()) {
    if (!origin_log.pending_acks.empty()) look_at(origin_log);
  }
  return since;
}

bool StandIns::may_need_one(const ChannelLog& log) const {
  const std::vector<NodeIx>& homes = log.all_homes();
  return log.retried_acks != 0 || std::any_of(homes.begin(), homes.end(), [&](NodeIx home) {
           if (home == cluster_.self()) return false;
           return awaited_since(home, log) || (!of(log).empty() && !membership_.up(home));
         });
}

void StandIns::tick() {
  // The homes of most channels have confirmed their strokes by now.
  for (const ChannelRef& log : to_watch_) {
    if (states_.find(*log) == nullptr && !may_need_one(*log)) continue;
    State& state = states_.of(*log);
    if (state.watch_ms == 0) state.watched_since_ms = turn_.ms();
    watched_.plan(*log, state.watch_ms, turn_.ms());
  }
  to_watch_.clear();
  for (std::size_t left = kWatchedPerTick; left > 0; --left) {
    ChannelLog* const log = watched_.take_due(turn_.ms());
    if (log == nullptr) return;
    states_.of(*log).watch_ms = 0;
    check(*log);
  }
}

void StandIns::check(ChannelLog& log) {
  if (may_need_one(log)) {
    choose(log);
  } else {
    release(log);
    if (of(log).empty()) return states_.erase(log);
  }
  State& state = states_.of(log);
  // While a home is away for long, all channels that were drawn in wait for it. They are looked at in turns.
  const bool is_recent = turn_.ms() < state.watched_since_ms + kWatchedOftenMs;
  const MonotonicMs pause_ms = is_recent ? 1 : kWatchedAgainMs + watched_.size() / kWatchedPerTick * 2 * kTickMs;
  watched_.plan(log, state.watch_ms, turn_.ms() + pause_ms);
}

// ---- which nodes ----------------------------------------------------------------------------------------------------

void StandIns::choose(ChannelLog& log) {
  MonotonicMs late_since_ms = 0;  // the latest of those that are late
  const auto late = [&](NodeIx node) {
    const std::optional<MonotonicMs> since_ms = awaited_since(node, log);
    if (!since_ms || turn_.ms() < *since_ms + kStandinMs + membership_.delay_ms(node)) return false;
    late_since_ms = std::max(late_since_ms, *since_ms);
    return true;
  };
  // Of the nodes that are likely to confirm in time.
  Quorum quorum = cluster_.quorum();
  quorum.add(cluster_.self());
  std::size_t wanted = 0;
  for (const NodeIx home : log.all_homes()) {
    if (home == cluster_.self()) continue;
    if (!late(home) && is_fit(home)) {
      quorum.add(home);
    } else if (log.is_home(home)) {
      ++wanted;
      replaced_until_ms_[home] = turn_.ms() + kReplacedMs;
    }
  }
  const bool had = !of(log).empty();
  if (wanted == 0 && !had && quorum.is_reached()) return;
  std::vector<NodeIx> chosen = of(log);
  const auto cannot = [&](NodeIx node) { return !is_fit(node) || contains(log.all_homes(), node); };
  chosen.erase(std::remove_if(chosen.begin(), chosen.end(), cannot), chosen.end());
  for (const NodeIx standin : chosen) {
    // A late stand-in may be cut off as its home is. Two more are asked at once, since half of the publisher's second is over.
    if (late(standin)) {
      wanted += 2;
    } else {
      quorum.add(standin);
    }
  }
  if (wanted > chosen.size() || !quorum.is_reached()) {
    const auto is_free = [&](NodeIx node) { return !cannot(node) && !contains(chosen, node); };
    const std::vector<NodeIx> nodes = order(log, late_since_ms);
    // First those on the machines and in the zones that an acknowledgement lacks.
    for (const NodeIx node : nodes) {
      if (is_free(node) && quorum.add(node)) add(log, node, chosen);
    }
    for (const NodeIx node : nodes) {
      if (wanted > chosen.size() && is_free(node)) add(log, node, chosen);
    }
  }
  if (!had && !chosen.empty()) ++channels_;
  if (had && chosen.empty()) --channels_;
  if (had || !chosen.empty()) states_.of(log).standins = std::move(chosen);
}

void StandIns::add(ChannelLog& log, NodeIx node, std::vector<NodeIx>& chosen) {
  chosen.push_back(node);
  new_.emplace_back(&log, node);
  watch(log);
  turn_.log(Severity::debug, "peer " + cluster_.id(node) + " is a stand-in for a home of channel " + log.name);
}

/// The nodes in the channel's order, near ones first, and while strokes move those that join. When a node is late since `late_since_ms` (0: none is), a
/// partition may have taken others with it: nodes that were heard from since then come first, then those whose
/// heartbeat is not overdue.
std::vector<NodeIx> StandIns::order(const ChannelLog& log, MonotonicMs late_since_ms) const {
  std::vector<NodeIx> order = cluster_.order(log.hash);
  if (const Layout* const next = cluster_.moving_to()) {
    const std::vector<NodeIx> all = next->order(log.hash);
    std::copy_if(all.begin(), all.end(), std::back_inserter(order),
                 [this](NodeIx node) { return !cluster_.layout().has(node); });
  }
  membership_.put_near_first(order);
  if (late_since_ms == 0) return order;
  const auto doubt = [&](NodeIx node) {
    const MonotonicMs heard_ms = membership_.liveness(node).heard_ms;
    if (heard_ms >= late_since_ms) return 0;
    return turn_.ms() < heard_ms + kHeartbeatMs + kTickMs ? 1 : 2;
  };
  std::stable_sort(order.begin(), order.end(), [&](NodeIx a, NodeIx b) { return doubt(a) < doubt(b); });
  return order;
}

bool StandIns::is_due(const std::vector<NodeIx>& nodes, const ChannelLog& log) const {
  // From the end, because a home that catches up confirms the origins in order, and each confirmation comes here.
  for (auto origin_log = log.active().rbegin(); origin_log != log.active().rend(); ++origin_log) {
    for (const NodeIx node : nodes) {
      const PeerProgress* progress = copies_.find(node, *origin_log);
      if (progress != nullptr && progress->due != 0) return true;
    }
  }
  return false;
}

void StandIns::release(ChannelLog& log) {
  if (of(log).empty() || is_due(log.all_homes(), log)) return;
  // Nothing depends on what a former stand-in has not confirmed.
  for (OriginLog& origin_log : log.active()) {
    for (const NodeIx standin : of(log))
      copies_.of(standin, origin_log).due = 0;
  }
  states_.of(log).standins.clear();
  --channels_;
}

}  // namespace inkmesh::core
