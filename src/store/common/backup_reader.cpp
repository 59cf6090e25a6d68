#include "store/common/backup_reader.h"

#include <utility>

#include "base/clock.h"

namespace inkmesh::store {

BackupReader::BackupReader(Store& store, OnDamage on_damage)
    : store_(store),
      on_damage_(std::move(on_damage)),
      withholding_([&store](const Read& read) { return store.read(read); }) {}

StrokePage BackupReader::read(const StrokesWanted& wanted, std::size_t bytes_max) {
  const MonotonicMs end_ms = monotonic_ms() + kBackupPageMs;
  StrokePage page;
  std::size_t bytes = 0;
  for (const StrokesWanted::Item& item : wanted.items) {
    ReadDone done = item.hole ? read_hole(item, bytes_max - bytes) : read_log(item, bytes_max - bytes);
    for (const StrokePtr& stroke : done.strokes)
      bytes += stroke_bytes(*stroke);
    page.entries.push_back(std::move(done.strokes));
    page.more = done.more;
    if (page.more || bytes >= bytes_max || monotonic_ms() > end_ms) break;
  }
  return page;
}

ReadDone BackupReader::read_log(const StrokesWanted::Item& item, std::size_t bytes_max) {
  ReadDone done = withholding_.read({0, item.channel, item.after, bytes_max, SIZE_MAX, {}});
  if (done.damaged.empty()) return done;
  // A channel that is being erased lacks strokes, too.
  const StoredChannel stored = std::get<LookedUp>(store_.ask(LookUp{{item.channel}})).channels.at(0);
  if (!stored.heads.empty() && !stored.deletion && !stored.is_leaving) on_damage_({item.channel, done.damaged});
  return done;
}

/// The strokes may be in the history, or still in the log.
ReadDone BackupReader::read_hole(const StrokesWanted::Item& item, std::size_t bytes_max) {
  const auto& [origin, last] = *item.hole;
  ReadDone found;
  Seq after = item.after.at(origin);
  for (found.more = after < last; found.more && found.strokes.empty();) {
    const ReadDone done = store_.read(
        {0, item.channel, Cursor({{origin, after}}), bytes_max, last - after, origin, {}, Read::Removed::in_place});
    for (const StrokePtr& stroke : done.strokes) {
      if (stroke->gap == nullptr && stroke->seq <= last) found.strokes.push_back(stroke);
      after = stroke->seq;
    }
    found.more = done.more && after < last;
  }
  return found;
}

}  // namespace inkmesh::store
