#include "core/log/due_channels.h"

#include <utility>

namespace inkmesh::core {
namespace {

constexpr std::size_t kChangedPerPage = 1000;
constexpr std::size_t kDuePerPage = 64;

}  // namespace

void DueChannels::advance(Room room) {
  has_woken_changed_ = has_woken_changed_ || (room.for_changed && advance(kChangedDueMs, kChangedPerPage));
  if (!has_woken_changed_) return;
  // Channels that change from now on are in memory, or wait for wake_changed_again().
  if (by_time_.after.due_ms == kChangedDueMs) by_time_.after = {kDeletedDueMs};
  if (room.for_looks && turn_.ms() >= by_time_.next_ms && advance(witnessed_.ms() + kWakeEarlyMs, kDuePerPage))
    by_time_.next_ms = turn_.ms() + kWakeEarlyMs / 2;
}

/// Returns true once when the walk is at its end.
bool DueChannels::advance(std::uint64_t until_ms, std::size_t limit) {
  const auto on_page = [&](const DueListed& page) {
    if (!page.channels.empty()) by_time_.after = page.channels.back();
    by_time_.is_at_end = page.channels.size() < limit;
  };
  by_time_.pages.advance(logs_, limit, on_page, [](const DueChannel&) { return PassStep::wake; });
  if (by_time_.pages.is_busy()) return false;
  if (std::exchange(by_time_.is_at_end, false)) return true;
  by_time_.pages.ask(logs_, ListDue{by_time_.after, until_ms, limit});
  return false;
}

}  // namespace inkmesh::core
