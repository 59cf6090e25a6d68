#include "core/clients/size_limits.h"

#include <algorithm>

#include "model/drawing_size.h"

namespace inkmesh::core {
namespace {

/// A drawing whose report is dropped is reported again when it has grown.
constexpr std::size_t kFullDrawingsMax = 10'000;

}  // namespace

void SizeLimits::set_rules(const std::vector<SizeRule>& rules) {
  if (rules == rules_) return;
  rules_ = rules;
  full_.clear();
}

void SizeLimits::set_room(std::uint64_t drawing_bytes_max) {
  if (std::exchange(drawing_bytes_max_, drawing_bytes_max) == drawing_bytes_max) return;
  for (const auto& [drawing, bytes] : std::exchange(stopped_, {}))
    report({drawing, bytes});
}

std::uint64_t SizeLimits::limit_of(const ChannelLog& log) const {
  return rules_.empty() ? 0 : size_limit_of(rules_, drawing_of(log.name));
}

std::uint64_t SizeLimits::reported_bytes(const ChannelLog& log) const {
  const auto found = log.self_home ? full_.end() : full_.find(drawing_of(log.name));
  if (found == full_.end()) return 0;
  const Report& report = found->second;
  return log.is_home(report.home) && report.session == membership_.session(report.home) ? report.bytes : 0;
}

std::uint64_t SizeLimits::exceeded_by(const ChannelLog& log, std::uint64_t more_bytes, Allowance allowance) const {
  const std::uint64_t limit = allowance == Allowance::unlimited ? 0 : limit_of(log);
  if (limit == 0) return 0;
  const std::uint64_t bytes = std::max(log.drawing().bytes, reported_bytes(log)) + more_bytes;
  return bytes > (allowance == Allowance::twice_the_limit ? 2 : 1) * limit ? limit : 0;
}

bool SizeLimits::has_room(const ChannelLog& log, std::uint64_t more_bytes) const {
  if (!fits_store(log.drawing().bytes + more_bytes)) return false;
  if (stopped_at_.empty() || log.self_home || log.homes.empty()) return true;
  return std::any_of(log.homes.begin(), log.homes.end(), [&](NodeIx home) {
    const auto stopped = stopped_at_.find({Channel(drawing_of(log.name)), home});
    return stopped == stopped_at_.end() || stopped->second != membership_.session(home);
  });
}

bool SizeLimits::is_tight(const ChannelLog& log) const {
  const std::uint64_t limit = limit_of(log);
  return (limit != 0 && log.drawing().bytes > limit / 2) || !fits_store(log.drawing().bytes);
}

void SizeLimits::review(const ChannelLog& log) {
  const std::uint64_t bytes = log.drawing().bytes;
  const std::uint64_t before = std::exchange(log.drawing().reviewed_bytes, bytes);
  if (before == bytes || !log.self_home || log.name == kDeletionsChannel) return;
  const std::uint64_t limit = limit_of(log);
  const bool concerns_limit = limit != 0 && std::max(before, bytes) >= limit;
  if (!concerns_limit && fits_store(std::max(before, bytes))) return;
  const Channel drawing(drawing_of(log.name));
  const bool was_stopped = stopped_.erase(drawing) != 0;
  const bool is_stopped = !fits_store(bytes) && stopped_.size() < kFullDrawingsMax;
  if (concerns_limit || (was_stopped && !is_stopped)) report({drawing, bytes});
  if (!is_stopped) return;
  stopped_.emplace(drawing, bytes);
  report({drawing, SizeReport::kNoRoom});
}

void SizeLimits::report(const SizeReport& size) {
  const std::vector<NodeIx> homes = cluster_.homes(channel_hash(size.drawing));
  for (const NodeIx peer : cluster_.peers()) {
    if (membership_.reachable(peer) && !contains(homes, peer))
      links_.send(peer, SizeReport(size), 2 * kChannelBytesMax);
  }
}

void SizeLimits::on_report(NodeIx peer, const SizeReport& size) {
  stopped_at_.erase({size.drawing, peer});
  if (size.bytes == SizeReport::kNoRoom) {
    if (stopped_at_.size() >= kFullDrawingsMax) stopped_at_.erase(stopped_at_.begin());
    stopped_at_.emplace(std::pair(size.drawing, peer), membership_.session(peer));
    return;
  }
  full_.erase(size.drawing);
  const std::uint64_t limit = size_limit_of(rules_, size.drawing);
  if (limit == 0 || size.bytes < limit) return;
  if (full_.size() >= kFullDrawingsMax) full_.erase(full_.begin());
  full_.emplace(size.drawing, Report{peer, membership_.session(peer), size.bytes});
}

}  // namespace inkmesh::core
