#include "core/clients/version_scans.h"

#include <memory>

namespace inkmesh::core {
namespace {

constexpr std::size_t kVersionReadsMax = 2;
constexpr std::size_t kVersionReadBytes = std::size_t{512} << 10;
/// Later windows grow.
constexpr std::size_t kFirstVersionEntries = 32;

OrderedWalk walk_back(const ChannelLog& log, bool has_all_origins) {
  std::vector<OrderedWalk::Part> parts;
  for (const auto& [origin, origin_log] : log.origins) {
    if (has_all_origins || origin_log.has_removals())
      parts.push_back({origin, 0, origin_log.committed(), origin_log.ts()});
  }
  return {OrderedWalk::Direction::backward, std::move(parts), kFirstVersionEntries};
}

bool has_passed(const OrderedWalk& walk, TimeUs ts) {
  return walk.has_ended() || walk.next_ts() < ts;
}

/// The walk that the next read continues.
OrderedWalk& current_walk(KnownVersions& known) {
  return known.again ? *known.again : *known.unread;
}

void start_over(const ChannelLog& log, KnownVersions& known) {
  known.has_all_origins = known.shapes.has_had_any();
  known.unread = walk_back(log, known.has_all_origins);
  known.again.reset();
  known.shapes.start_over();
}

/// Between two reads. Entries are read again only when the reader has all others, so that one such walk is enough for it.
void plan_read(const ChannelLog& log, KnownVersions& known, TimeUs ts) {
  if (known.has_all_origins != known.shapes.has_had_any()) start_over(log, known);
  const RangeSet& removed = log.view.removed().strokes();
  known.unread->skip(removed);
  if (known.again && has_passed(*known.again, known.again_ts)) known.again.reset();
  if (!known.again && has_passed(*known.unread, ts) && known.shapes.missed_ts() != kNumberMax) {
    known.again_ts = known.shapes.take_missed_ts();
    known.again = walk_back(log, true);
  }
  if (known.again) known.again->skip(removed);
}

}  // namespace

bool VersionScans::covers(ChannelLog& log, TimeUs ts) {
  if (log.view.versions == nullptr) log.view.versions = std::make_unique<KnownVersions>();
  KnownVersions& known = *log.view.versions;
  if (!known.unread) start_over(log, known);
  if (!known.is_reading) plan_read(log, known, ts);
  const bool may_lack_first =
      known.has_all_origins != known.shapes.has_had_any() || known.again || known.shapes.missed_ts() != kNumberMax;
  if (has_passed(*known.unread, ts) && !may_lack_first) return true;
  if (!std::exchange(known.is_reading, true)) queued_.emplace_back(&log);
  return false;
}

void VersionScans::flush() {
  for (; reads_ < kVersionReadsMax && !queued_.empty(); queued_.pop_front()) {
    const ChannelRef log = queued_.front();
    const auto end = [this, log] {
      log->view.versions->is_reading = false;
      progressed_.push_back(log);
    };
    // A search makes the walk start over.
    if (!log->view.versions->unread || current_walk(*log->view.versions).has_ended()) {
      end();
      continue;
    }
    const WindowRead read(*log, current_walk(*log->view.versions), kVersionReadBytes);
    if (!read.stored()) {
      on_read(*log, read, {});
      end();
      continue;
    }
    ++reads_;
    store_.send(*read.stored(), [this, log, read, end, version = log->view.version()](const ReadDone& done) {
      --reads_;
      if (version == log->view.version()) on_read(*log, read, done);
      end();
    });
  }
}

void VersionScans::on_read(ChannelLog& log, const WindowRead& read, const ReadDone& done) {
  KnownVersions& known = *log.view.versions;
  OrderedWalk& walk = current_walk(known);
  const OrderedWalk::Merged merged = read.merge(log, walk, done);
  for (const StrokePtr& entry : merged.entries) {
    known.shapes.add(*entry, log.view.removed().strokes());
    walk.pass(*entry);
  }
  // Readers of that origin stop at its damaged record too, and are told that their history is incomplete.
  for (const Origin& origin : merged.unreadable)
    walk.skip(origin);
}

}  // namespace inkmesh::core
