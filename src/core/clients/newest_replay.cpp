#include "core/clients/newest_replay.h"

#include <algorithm>
#include <utility>

#include "base/reserved_names.h"

namespace inkmesh::core {
namespace {

/// False for a new version of a shape, which takes the place of the versions that it removes.
bool shortens_drawing(const Stroke& entry) {
  if (entry.removes == nullptr) return false;
  const RangeSet::Entries& names = entry.removes->entries();
  return entry.data.empty() ||
         std::none_of(names.begin(), names.end(), [](const auto& name) { return is_replacement_mark(name.first); });
}

}  // namespace

void NewestReplay::on_sent(const ChannelLog& log, const Strokes& strokes) {
  bool has_counted_gap = false;
  for (const StrokePtr& entry : strokes) {
    const Seq counted = counted_.at(entry->origin);
    if (entry->gap != nullptr && first_seq(*entry) <= counted) has_counted_gap = true;
    if (entry->seq > counted && shortens_drawing(*entry)) has_later_removal_ = true;
  }
  // A permanent removal takes effect as soon as it is appended, before it is visible.
  if (has_counted_gap) end_.merge(log.appended());
}

void NewestReplay::check_duplicates(const ChannelLog& log) {
  const std::uint32_t version = log.duplicate_search.version;
  if (std::exchange(basis_.search_version, version) != version) end_.merge(log.appended());
}

}  // namespace inkmesh::core
