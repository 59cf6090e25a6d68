#include "core/retention/copy_refresh.h"

#include <algorithm>
#include <string>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

/// Loading takes one tick and the round another, so this gives about 200 copies per second and leaves most pulls to clients.
constexpr std::size_t kRefreshedAtOnce = 20;

}  // namespace

void CopyRefresh::tick() {
  if (!pass_.running() && incomplete_.empty()) return;
  const auto is_done = [this](const Copy& copy) {
    return copy.log->deleted() || catch_up_.complete(*copy.log, copy.round);
  };
  incomplete_.erase(std::remove_if(incomplete_.begin(), incomplete_.end(), is_done), incomplete_.end());
  // The drawings of which this node is a home come first. Until then, its node list may also be outdated.
  if (anti_entropy_.compared()) request_next();
  report();
}

void CopyRefresh::request_next() {
  // Catch-up gives up on a round that nobody asks for again.
  for (Copy& copy : incomplete_) {
    if (turn_.ms() < copy.requested_ms + kForgetRoundsMs || catch_up_.is_in_round(*copy.log)) continue;
    copy.round = catch_up_.request_round(*copy.log);
    copy.requested_ms = turn_.ms();
  }
  if (cluster_.peers().empty() || cluster_.replicas() >= cluster_.size()) pass_ = {};
  // Nobody can remove a part of a file or a document permanently, and every node follows the deletions.
  const auto is_extra_drawing = [this](std::uint64_t hash, const ListedChannel& channel) {
    return drawing_of(channel.name) == channel.name && channel.name != kDeletionsChannel &&
           !contains(cluster_.homes(hash), cluster_.self());
  };
  const std::size_t room = kRefreshedAtOnce - std::min(kRefreshedAtOnce, incomplete_.size());
  for (const ChannelRef& log : pass_.advance(logs_, room, is_extra_drawing)) {
    if (!log->held() || log->deleted()) continue;
    incomplete_.push_back({log, catch_up_.request_round(*log), turn_.ms()});
    held_until_ms_ = turn_.ms() + kForgetRoundsMs;
    ++requested_;
  }
}

void CopyRefresh::report() {
  const bool is_done = !pass_.running() && incomplete_.empty();
  if (requested_ == 0 || (!is_done && turn_.ms() < report_ms_)) return;
  report_ms_ = turn_.ms() + kMinuteMs;
  const std::string done = std::to_string(requested_ - incomplete_.size());
  turn_.log(Severity::info, is_done ? "the node has refreshed its extra copies: " + done + " in all"
                                    : "the node refreshes its extra copies: " + done + " so far");
}

}  // namespace inkmesh::core
