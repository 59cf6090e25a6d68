#include "core/log/channel_pass.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace inkmesh::core {
namespace {

/// The loop looks at a page in about a millisecond.
constexpr std::size_t kChannelsPerPage = 2000;
constexpr std::size_t kRangesPerPage = 1024;

}  // namespace

std::vector<ChannelRef> ChannelPass::advance(ChannelLogs& logs, std::size_t room, const IsWanted& is_wanted,
                                             std::uint64_t upto) {
  if (std::optional<ChannelsListed> page = page_.take()) {
    std::move(page->channels.begin(), page->channels.end(), std::back_inserter(listed_));
    ranges_.insert(ranges_.begin(), page->rest.begin(), page->rest.end());
  }
  for (; !listed_.empty() && waking_.size() < room; listed_.pop_front()) {
    const std::uint64_t hash = channel_hash(listed_.front().name);
    if (hash > upto) break;
    place_ = hash;
    if (is_wanted(hash, listed_.front())) waking_.emplace_back(&logs.wake(listed_.front().name, Urgency::background));
  }
  if (listed_.empty() && !page_.is_open() && !ranges_.empty()) ask(logs);
  std::vector<ChannelRef> known;
  for (const ChannelRef& log : std::exchange(waking_, {}))
    (log->is_known() ? known : waking_).push_back(log);
  return known;
}

void ChannelPass::ask(ChannelLogs& logs) {
  const auto end = ranges_.begin() + static_cast<std::ptrdiff_t>(std::min(ranges_.size(), kRangesPerPage));
  page_ = logs.store().ask<ChannelsListed>(ListChannels{{ranges_.begin(), end}, kChannelsPerPage});
  ranges_.erase(ranges_.begin(), end);
}

}  // namespace inkmesh::core
