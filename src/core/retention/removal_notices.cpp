#include "core/retention/removal_notices.h"

#include <algorithm>
#include <utility>

#include "model/removal_notice.h"

namespace inkmesh::core {
namespace {

constexpr MonotonicMs kNoticeEveryMs = 5000;
constexpr std::size_t kDrawingsPerNotice = 1000;

}  // namespace

/// While the node list changes, any node may become a home that has the removal already. A node that has numbered strokes of the drawing
/// may have accepted the removal while all homes were down.
bool RemovalNotices::is_responsible(const ChannelLog& log) const {
  return log.self_home || log.homes.empty() || cluster_.next() != nullptr || log.last_had(logs_.own()) != 0;
}

void RemovalNotices::add(ChannelLog& log) {
  if (!log.deleted() && is_responsible(log)) unwritten_.emplace(&log);
}

void RemovalNotices::on_committed(const ChannelLogs::Batch& strokes) {
  const auto is_notice = [this](const ChannelLogs::Appended& appended) { return appended.stroke == notice_; };
  if (notice_ == nullptr || std::none_of(strokes.begin(), strokes.end(), is_notice)) return;
  if (in_notice_.size() == kDrawingsPerNotice) write_ms_ = 0;
  notice_ = nullptr;
  in_notice_.clear();
}

void RemovalNotices::tick() {
  if (turn_.ms() < write_ms_) return;
  // The store has refused the last notice, or is very slow.
  unwritten_.insert(in_notice_.begin(), in_notice_.end());
  in_notice_.clear();
  notice_ = nullptr;
  if (!unwritten_.empty() && publisher_.takes_removals()) write();
}

void RemovalNotices::write() {
  std::vector<std::uint64_t> hashes;
  while (!unwritten_.empty() && hashes.size() < kDrawingsPerNotice) {
    hashes.push_back(in_notice_.emplace_back(*unwritten_.begin()).hash());
    unwritten_.erase(unwritten_.begin());
  }
  Stroke notice;
  notice.data = notice_data(hashes);
  notice_ = publisher_.append_uncounted(logs_.at(kDeletionsChannel), std::move(notice));
  write_ms_ = turn_.ms() + turn_.scaled(kNoticeEveryMs);
}

}  // namespace inkmesh::core
