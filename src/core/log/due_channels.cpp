#include "core/log/due_channels.h"

#include <utility>

namespace inkmesh::core {
namespace {

constexpr std::size_t kChangedPerPage = 1000;
constexpr std::size_t kDuePerPage = 64;

}  // namespace

void DueChannels::advance(Room room, bool drop_history) {
  has_woken_changed_ =
      has_woken_changed_ || (room.for_changed && advance(by_time_, kChangedDueMs, kChangedPerPage, false));
  if (!has_woken_changed_) return;
  // Channels that change from now on are in memory, or wait for wake_changed_again().
  if (by_time_.after.due_ms == kChangedDueMs) by_time_.after = {kDeletedDueMs};
  if (room.for_looks && turn_.ms() >= by_time_.next_ms &&
      advance(by_time_, witnessed_.ms() + kWakeEarlyMs, kDuePerPage, false)) {
    by_time_.next_ms = turn_.ms() + kWakeEarlyMs / 2;
  }
  if (room.for_looks && drop_history && turn_.ms() >= for_room_.next_ms &&
      advance(for_room_, UINT64_MAX, kDuePerPage, true)) {
    for_room_ = {};
    for_room_.next_ms = turn_.ms() + kMinuteMs;
  }
}

/// Returns true once when the walk is at its end.
bool DueChannels::advance(Walk& walk, std::uint64_t until_ms, std::size_t limit, bool only_history) {
  const auto on_page = [&](const DueListed& page) {
    if (!page.channels.empty()) walk.after = page.channels.back();
    walk.is_at_end = page.channels.size() < limit;
  };
  walk.pages.advance(logs_, limit, on_page, [only_history](const DueChannel& channel) {
    return channel.has_history || !only_history ? PassStep::wake : PassStep::skip;
  });
  if (walk.pages.is_busy()) return false;
  if (std::exchange(walk.is_at_end, false)) return true;
  walk.pages.ask(logs_, ListDue{walk.after, until_ms, limit});
  return false;
}

}  // namespace inkmesh::core
