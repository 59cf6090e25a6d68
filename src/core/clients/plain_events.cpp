#include "core/clients/plain_events.h"

#include <algorithm>

#include "core/clients/fan_out.h"
#include "model/removal_marks.h"
#include "model/text_versions.h"

namespace inkmesh::core {
namespace {

/// False for the gap of a permanently removed stroke, which lists only itself.
bool removes_others(const Stroke& entry) {
  return entry.removes != nullptr &&
         entry.removes->has_key([](const RangeKey& key) { return key.kind() != KeyKind::permanent; });
}

}  // namespace

void PlainEvents::pass(const ChannelLog& log, const StrokePtr& entry, Cursor& cursor, DeliverPlain& out) {
  const bool is_repeated = log.view.duplicates().has_copy_in(*entry, cursor);
  id_.advance(log, *entry, cursor.at(entry->origin));
  move_past(cursor, {entry});
  if (is_repeated) return;
  // Viewers and writers share these events.
  const bool is_painted = log.view.shows(*entry) && !is_text_version(*entry);
  const bool tells_removal = removes_others(*entry) && entry->seq > quiet_.at(entry->origin);
  if (!is_painted && !tells_removal) return;
  out.events.push_back({entry, is_painted, tells_removal, id_.id()});
  out.credit_bytes += stroke_bytes(*entry) + id_bytes_of(out.events.back().id, 0);
}

}  // namespace inkmesh::core
