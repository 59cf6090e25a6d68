#include "services/yjs/comparison.h"

#include <algorithm>

#include "services/yjs/compact.h"
#include "services/yjs/update_reader.h"

namespace inkmesh::yjs {
namespace {

bool covers_all(const ClockRanges& sorted, const ClockRanges& ranges) {
  return std::all_of(ranges.begin(), ranges.end(), [&](const ClockRange& range) { return covers(sorted, range); });
}

bool overlaps_any(const ClockRanges& sorted, const ClockRanges& ranges) {
  return std::any_of(ranges.begin(), ranges.end(), [&](const ClockRange& range) { return overlaps(sorted, range); });
}

}  // namespace

Comparison compare(std::string_view update, const Outline& outline, const Outline& document) {
  Comparison comparison;
  if (!covers_all(document.inserted, outline.inserted) || !covers_all(document.deletions, outline.deletions)) {
    const bool has_some =
        overlaps_any(document.inserted, outline.inserted) || overlaps_any(document.deletions, outline.deletions);
    comparison.news = has_some ? Comparison::News::some : Comparison::News::all;
  }
  UpdateReader reader(update);
  Compactor compactor(outline.deletions);
  for (Struct part; !document.deletions.empty() && !comparison.has_deleted_content && reader.next_struct(part);) {
    compactor.add(part, false, [&](const Struct& piece) {
      if (piece.has_content() && overlaps(document.deletions, piece.range())) comparison.has_deleted_content = true;
    });
  }
  return comparison;
}

}  // namespace inkmesh::yjs
