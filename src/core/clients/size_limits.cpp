#include "core/clients/size_limits.h"

#include <algorithm>

#include "model/drawing_size.h"

namespace inkmesh::core {
namespace {

constexpr std::uint64_t kReportsPerLimit = 16;
/// A drawing whose report is dropped is reported again when it has grown.
constexpr std::size_t kFullDrawingsMax = 10'000;

}  // namespace

void SizeLimits::set_rules(const std::vector<SizeRule>& rules) {
  if (rules == rules_) return;
  rules_ = rules;
  full_.clear();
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

bool SizeLimits::is_tight(const ChannelLog& log) const {
  const std::uint64_t limit = limit_of(log);
  return limit != 0 && log.drawing().bytes > limit / 2;
}

void SizeLimits::review(const ChannelLog& log) {
  const std::uint64_t limit = limit_of(log);
  if (limit == 0) return;
  const auto step_of = [limit](std::uint64_t bytes) {
    return bytes < limit ? 0 : 1 + (bytes - limit) / (limit / kReportsPerLimit + 1);
  };
  DrawingSize& drawing = log.drawing();
  const std::uint64_t before = std::exchange(drawing.reviewed_bytes, drawing.bytes);
  if (!log.self_home || step_of(before) == step_of(drawing.bytes)) return;
  for (const NodeIx peer : cluster_.peers()) {
    if (membership_.reachable(peer) && !log.is_home(peer))
      links_.send(peer, SizeReport{Channel(drawing_of(log.name)), drawing.bytes}, 2 * kChannelBytesMax);
  }
}

void SizeLimits::on_report(NodeIx peer, const SizeReport& report) {
  full_.erase(report.drawing);
  const std::uint64_t limit = size_limit_of(rules_, report.drawing);
  if (limit == 0 || report.bytes < limit) return;
  if (full_.size() >= kFullDrawingsMax) full_.erase(full_.begin());
  full_.emplace(report.drawing, Report{peer, membership_.session(peer), report.bytes});
}

}  // namespace inkmesh::core
