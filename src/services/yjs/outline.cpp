#include "services/yjs/outline.h"

#include "services/yjs/update_reader.h"
#include "services/yjs/update_writer.h"

namespace inkmesh::yjs {

std::variant<Outline, Refusal> outline_of(std::string_view update, std::size_t ranges_max) {
  UpdateReader reader(update);
  Outline outline;
  for (Struct part; outline.ranges() <= ranges_max && reader.next_struct(part); ++outline.structs)
    append(outline.inserted, part.range());
  for (ClockRange range; outline.ranges() <= ranges_max && reader.next_deletion(range);)
    append(outline.deletions, range);
  if (!reader.ok()) return reader.refusal();
  if (outline.ranges() > ranges_max) {
    return Refusal{"an update with more than 1,000,000 separate ranges of insertions and deletions", true};
  }
  outline.is_regular = reader.is_regular();
  outline.trailing_bytes = reader.trailing_bytes();
  if (!outline.is_regular) {
    sort_and_join(outline.inserted);
    sort_and_join(outline.deletions);
  }
  return outline;
}

std::string receipt_for(const Outline& outline) {
  UpdateWriter writer;
  for (const ClockRange& range : outline.inserted) {
    Struct collected;
    collected.id = range.first;
    collected.length = range.end - range.first.clock;
    writer.add(collected);
  }
  for (const ClockRange& range : outline.deletions)
    writer.add_deletion(range);
  return writer.take();
}

}  // namespace inkmesh::yjs
