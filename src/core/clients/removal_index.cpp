#include "core/clients/removal_index.h"

#include <algorithm>

#include "core/cluster/timing.h"

namespace inkmesh::core {
namespace {

constexpr std::size_t kIndexReadsMax = 2;
constexpr std::size_t kIndexReadBytes = std::size_t{512} << 10;

}  // namespace

bool RemovalIndex::Index::covers(TimeUs ts) const {
  return unread.has_ended() || unread.next_ts() + kClockErrorUs < ts;
}

std::shared_ptr<RemovalIndex::Index> RemovalIndex::new_index(const ChannelLog& log) {
  std::vector<OrderedWalk::Part> parts;
  for (const auto& [origin, origin_log] : log.origins) {
    if (origin_log.has_removals()) parts.push_back({origin, 0, origin_log.committed(), origin_log.ts()});
  }
  return std::make_shared<Index>(
      Index{OrderedWalk(OrderedWalk::Direction::backward, std::move(parts)), log.duplicate_search.version});
}

bool RemovalIndex::covers(ChannelLog& log, TimeUs ts) {
  std::shared_ptr<Index>& index = channels_.of(log).index;
  if (index == nullptr || index->search_version != log.duplicate_search.version) index = new_index(log);
  if (index->covers(ts)) return true;
  index->wanted_ts = std::min(index->wanted_ts, ts);
  if (!std::exchange(index->is_reading, true)) queued_.push_back({&log, index});
  return false;
}

bool RemovalIndex::hides(const ChannelLog& log, const Stroke& stroke) const {
  const State* const state = channels_.find(log);
  return state != nullptr && state->index->hidden.has(stroke, log.withheld.duplicates);
}

void RemovalIndex::on_committed(const ChannelLogs::Batch& strokes) {
  for (const ChannelLogs::Appended& appended : strokes) {
    if (appended.stroke->removes == nullptr) continue;
    if (const State* const state = channels_.find(*appended.log)) state->index->hidden.add(*appended.stroke);
  }
}

void RemovalIndex::on_compacted(ChannelLog& log) {
  if (State* const state = channels_.find(log)) state->index = new_index(log);
}

void RemovalIndex::flush() {
  while (reads_ < kIndexReadsMax && !queued_.empty()) {
    const Scan scan = std::move(queued_.front());
    queued_.pop_front();
    const WindowRead read(*scan.log, scan.index->unread, kIndexReadBytes);
    if (!read.stored()) {
      on_read(scan, read, {});
      continue;
    }
    ++reads_;
    store_.send(*read.stored(), [this, scan, read](const ReadDone& done) {
      --reads_;
      on_read(scan, read, done);
    });
  }
}

void RemovalIndex::on_read(const Scan& scan, const WindowRead& read, const ReadDone& done) {
  Index& index = *scan.index;
  const OrderedWalk::Merged merged = read.merge(*scan.log, index.unread, done);
  for (const StrokePtr& entry : merged.entries) {
    index.hidden.add(*entry);
    index.unread.pass(*entry);
  }
  // Readers of that origin stop at its damaged record too, and are told that their history is incomplete.
  for (const Origin& origin : merged.unreadable)
    index.unread.skip(origin);
  index.is_reading = channels_.of(*scan.log).index == scan.index && !index.covers(index.wanted_ts);
  if (index.is_reading) queued_.push_back(scan);
  progressed_.push_back(scan.log);
}

}  // namespace inkmesh::core
