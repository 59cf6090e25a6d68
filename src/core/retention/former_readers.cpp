#include "core/retention/former_readers.h"

#include <algorithm>

#include "model/removal_marks.h"

namespace inkmesh::core {
namespace {

/// For all peers together. A peer that is not told learns of the removal when its clients open the channel again.
constexpr std::size_t kUntoldMax = 100'000;
constexpr std::size_t kToldPerTick = 50;
/// By then a lost connection has been noticed, or the peer has stored the removal.
constexpr MonotonicMs kNoticeRecentMs = 60'000;

}  // namespace

void FormerReaders::on_removal(const ChannelLog& log, const Stroke& removal) {
  const bool tells = log.homes.empty() ? removal.origin == logs_.own() : log.self_home;
  if (!tells || log.deleted() || !removes_for_good(*removal.removes, kExpunged)) return;
  for (const NodeIx peer : cluster_.peers()) {
    if (!log.is_home(peer) && peers_[peer].untold.size() < kUntoldMax / cluster_.size())
      peers_[peer].untold.insert(log.name);
  }
}

void FormerReaders::on_notice(ChannelLog& log) {
  // Free pages of the store may still have the strokes.
  if (log.given()) turn_.emit(MetaEntry{kDeletedEntry, std::to_string(turn_.now().wall_us)});
  if (log.held() && !catch_up_.up_to_date(log)) catch_up_.request_round(log);
}

void FormerReaders::tick() {
  for (const NodeIx peer : cluster_.peers()) {
    auto& [untold, recent, session, could_catch_up] = peers_[peer];
    const bool can_catch_up = membership_.fully_connected(peer) && !membership_.peer(peer).full;
    if (session != membership_.session(peer) || (can_catch_up && !could_catch_up)) {
      for (auto& [sent_ms, channel] : std::exchange(recent, {}))
        untold.insert(std::move(channel));
    }
    session = membership_.session(peer);
    could_catch_up = can_catch_up;
    while (can_catch_up && !recent.empty() && turn_.ms() >= recent.front().first + kNoticeRecentMs)
      recent.pop_front();
    const std::size_t recent_max = std::min(recent.size() + kToldPerTick, kUntoldMax / cluster_.size());
    while (recent.size() < recent_max && !untold.empty() && membership_.reachable(peer)) {
      recent.emplace_back(turn_.ms(), untold.extract(untold.begin()).value());
      links_.send(peer, Expunged{recent.back().second});
    }
  }
}

}  // namespace inkmesh::core
