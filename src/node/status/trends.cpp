#include "node/status/trends.h"

#include <algorithm>
#include <istream>
#include <ostream>

namespace inkmesh::node {
namespace {

constexpr MonotonicMs kHourMs = 3'600'000;
constexpr MonotonicMs kDayMs = 24 * kHourMs;
constexpr MonotonicMs kWeekMs = 7 * kDayMs;
/// People draw less on some days of a week than on others, and a store that fills quickly does so within hours.
constexpr MonotonicMs kFillingMs = 3 * kDayMs;
constexpr MonotonicMs kFillingMsMin = kHourMs;
/// The samples that are written divide their span into about this many parts.
constexpr MonotonicMs kWrittenParts = 36;

}  // namespace

void Trends::note(MonotonicMs now_ms, std::uint64_t room_bytes, std::uint64_t repairs) {
  while (!samples_.empty() && samples_.front().time_ms + kWeekMs < now_ms)
    samples_.pop_front();
  samples_.push_back({now_ms, room_bytes, repairs});
}

void Trends::resume(MonotonicMs now_ms, std::uint64_t room_bytes, std::uint64_t repairs) {
  const std::uint64_t last_room = samples_.empty() ? 0 : samples_.back().room_bytes;
  for (Sample& sample : samples_)
    sample.room_bytes = std::max(sample.room_bytes + room_bytes, last_room) - last_room;
  note(now_ms, room_bytes, repairs);
}

void Trends::write(std::ostream& text) const {
  MonotonicMs next_ms = 0;
  for (const Sample& sample : samples_) {
    if (sample.time_ms < next_ms && &sample != &samples_.back()) continue;
    next_ms = sample.time_ms + 1 + (samples_.back().time_ms - samples_.front().time_ms) / kWrittenParts;
    text << ' ' << sample.time_ms << ' ' << sample.room_bytes << ' ' << sample.repairs;
  }
}

void Trends::read(std::istream& text) {
  for (Sample sample; text >> sample.time_ms >> sample.room_bytes >> sample.repairs;)
    samples_.push_back(sample);
}

std::optional<std::uint64_t> Trends::full_in_s() const {
  if (samples_.empty()) return std::nullopt;
  const Sample& last = samples_.back();
  const auto first_since = [&](MonotonicMs time_ms) {
    return std::find_if(samples_.begin(), samples_.end(),
                        [&](const Sample& sample) { return sample.time_ms >= time_ms; });
  };
  const Sample& first = *first_since(last.time_ms - std::min(last.time_ms, kFillingMs));
  if (last.time_ms - first.time_ms < kFillingMsMin) return std::nullopt;
  // A large import that has ended says nothing about the next days. So the store must have filled in the later half as well.
  const Sample& middle = *first_since(first.time_ms + (last.time_ms - first.time_ms) / 2);
  const auto bytes_per_s = [&](const Sample& since) {
    const double bytes = static_cast<double>(since.room_bytes) - static_cast<double>(last.room_bytes);
    return 1000 * bytes / static_cast<double>(std::max<MonotonicMs>(last.time_ms - since.time_ms, 1));
  };
  const double rate = std::min(bytes_per_s(first), bytes_per_s(middle));
  if (rate <= 0) return std::nullopt;
  const double seconds = static_cast<double>(last.room_bytes) / rate;
  constexpr double century = 3e9;
  return seconds < century ? std::optional(static_cast<std::uint64_t>(seconds)) : std::nullopt;
}

std::uint64_t Trends::repairs_in_week(std::uint64_t repairs_now) const {
  return samples_.empty() ? repairs_now : repairs_now - std::min(repairs_now, samples_.front().repairs);
}

}  // namespace inkmesh::node
