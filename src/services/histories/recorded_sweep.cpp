#include "services/histories/recorded_sweep.h"

#include <utility>

#include "base/reserved_names.h"
#include "base/timer_scale.h"

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kFirstSweepMs = 600'000;
constexpr MonotonicMs kSweepAgainMs = 86'400'000;
constexpr MonotonicMs kSweepStepMs = 200;
constexpr std::size_t kSweptAtOnce = 4096;

}  // namespace

RecordedSweep::RecordedSweep(MonotonicMs now_ms) : due_ms_(now_ms + kFirstSweepMs / timer_scale()) {}

std::optional<ListChannels> RecordedSweep::next_query(MonotonicMs now_ms) {
  if (now_ms < due_ms_ || !found_.empty()) return std::nullopt;
  due_ms_ = UINT64_MAX;
  return ListChannels{rest_.empty() ? std::vector<HashRange>(1) : rest_, kSweptAtOnce};
}

void RecordedSweep::on_listed(ChannelsListed&& listed, MonotonicMs now_ms) {
  rest_ = std::move(listed.rest);
  for (ListedChannel& channel : listed.channels) {
    if (has_room_prefix(channel.name) && drawing_of(channel.name) == channel.name)
      found_.push_back(std::move(channel.name));
  }
  pause(now_ms);
}

std::optional<Channel> RecordedSweep::next_drawing(MonotonicMs now_ms) {
  if (now_ms < due_ms_ || found_.empty()) return std::nullopt;
  Channel drawing = std::move(found_.back());
  found_.pop_back();
  pause(now_ms);
  return drawing;
}

void RecordedSweep::pause(MonotonicMs now_ms) {
  due_ms_ = now_ms + (found_.empty() && rest_.empty() ? kSweepAgainMs : kSweepStepMs) / timer_scale();
}

}  // namespace inkmesh::node
