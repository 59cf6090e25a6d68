#include "core/log/channel_pass.h"

#include <algorithm>

namespace inkmesh::core {
namespace {

/// The loop looks at a page in about a millisecond.
constexpr std::size_t kChannelsPerPage = 2000;
constexpr std::size_t kRangesPerPage = 1024;

}  // namespace

std::vector<ChannelRef> ChannelPass::advance(ChannelLogs& logs, std::size_t room, const IsWanted& is_wanted,
                                             std::uint64_t upto) {
  const auto on_page = [this](const ChannelsListed& page) {
    ranges_.insert(ranges_.begin(), page.rest.begin(), page.rest.end());
  };
  std::vector<ChannelRef> known = pages_.advance(logs, room, on_page, [&](const ListedChannel& channel) {
    const std::uint64_t hash = channel_hash(channel.name);
    if (hash > upto) return PassStep::wait;
    place_ = hash;
    return is_wanted(hash, channel) ? PassStep::wake : PassStep::skip;
  });
  if (!pages_.has_page() && !ranges_.empty()) ask(logs);
  return known;
}

void ChannelPass::ask(ChannelLogs& logs) {
  const auto end = ranges_.begin() + static_cast<std::ptrdiff_t>(std::min(ranges_.size(), kRangesPerPage));
  pages_.ask(logs, ListChannels{{ranges_.begin(), end}, kChannelsPerPage});
  ranges_.erase(ranges_.begin(), end);
}

}  // namespace inkmesh::core
