#include "core/clients/version_scans.h"

#include <memory>

namespace inkmesh::core {
namespace {

constexpr std::size_t kVersionReadsMax = 2;
constexpr std::size_t kVersionReadBytes = std::size_t{512} << 10;
/// Later windows grow.
constexpr std::size_t kFirstVersionEntries = 32;

}  // namespace

bool VersionScans::covers(ChannelLog& log, TimeUs ts) {
  if (log.view.versions == nullptr) log.view.versions = std::make_unique<KnownVersions>();
  KnownVersions& known = *log.view.versions;
  if (!known.unread) {
    std::vector<OrderedWalk::Part> parts;
    for (const auto& [origin, origin_log] : log.origins) {
      if (origin_log.has_removals()) parts.push_back({origin, 0, origin_log.committed(), origin_log.ts()});
    }
    known.unread.emplace(OrderedWalk::Direction::backward, std::move(parts), kFirstVersionEntries);
  }
  if (!known.is_reading) known.unread->skip(log.view.removed().strokes());
  if (known.unread->has_ended() || known.unread->next_ts() < ts) return true;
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
    if (!log->view.versions->unread || log->view.versions->unread->has_ended()) {
      end();
      continue;
    }
    const WindowRead read(*log, *log->view.versions->unread, kVersionReadBytes);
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
  const OrderedWalk::Merged merged = read.merge(log, *known.unread, done);
  for (const StrokePtr& entry : merged.entries) {
    known.shapes.add(*entry, log.view.removed().strokes());
    known.unread->pass(*entry);
  }
  // Readers of that origin stop at its damaged record too, and are told that their history is incomplete.
  for (const Origin& origin : merged.unreadable)
    known.unread->skip(origin);
}

}  // namespace inkmesh::core
