#include "services/documents/document_merge.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <variant>

#include "services/yjs/combine.h"
#include "services/yjs/merge_plan.h"
#include "services/yjs/outline.h"
#include "services/yjs/update_reader.h"

namespace inkmesh::node {
namespace {

/// What a merge of some updates may leave out, because of all updates.
yjs::Selection selection_for(const MergeInput& input) {
  yjs::Selection selection;
  selection.keeps_deleted = input.keeps_deleted;
  yjs::RangeCollector deletions;
  yjs::RangeCollector collected;
  const auto collect = [&](const std::vector<SharedBytes>& updates) {
    for (const SharedBytes& update : updates) {
      yjs::UpdateReader reader(*update);
      for (yjs::Struct part; reader.next_struct(part);) {
        if (part.content == yjs::Content::collected && collected.size() < yjs::kRangesMax) collected.add(part.range());
      }
      for (yjs::ClockRange range; reader.next_deletion(range);)
        deletions.add(range);
    }
  };
  if (!input.keeps_deleted) {
    collect(input.recent);
    collect(input.earlier);
  }
  selection.deleted = std::make_shared<const yjs::Deletions>(deletions.take());
  selection.collected = std::make_shared<const yjs::ClockRanges>(collected.take());
  return selection;
}

std::size_t parts_of(const std::string& update) {
  return std::get<yjs::Outline>(yjs::outline_of(update, SIZE_MAX)).parts();
}

/// Plans and makes one merge.
class Merger {
 public:
  explicit Merger(const MergeInput& input) : input_(input), selection_(selection_for(input)) {
    for (const SharedBytes& update : input.earlier)
      earlier_.push_back(weigh_earlier(update));
    yjs::mark_copies(input.earlier, earlier_);
  }

  Merged merge() const {
    const std::vector<SharedBytes> recent = recent_that_fit();
    const auto joined = std::make_shared<const std::string>(as_one(recent));
    const std::vector<std::size_t> also =
        yjs::merge_with({joined->size(), parts_of(*joined)}, earlier_, input_.makes_room);
    const std::vector<std::size_t> wasteful = yjs::most_wasteful(earlier_, input_.makes_room);
    const std::size_t recent_waste = bytes_of(recent) - std::min(bytes_of(recent), joined->size());
    if (waste_of(wasteful) > recent_waste + waste_of(also)) {
      if (Merged merged = without_recent(wasteful); !merged.update.empty()) return merged;
    }
    if (recent.empty()) return without_recent(also);
    if (!also.empty()) {
      std::vector<SharedBytes> updates = earlier_at(also);
      updates.push_back(joined);
      if (std::string update = as_one(updates); is_readable(update)) return {std::move(update), also, recent.size()};
    }
    return is_readable(*joined) ? Merged{*joined, {}, recent.size()} : Merged();
  }

 private:
  /// Later merges and readers hold at most kPartsMax parts of an update in memory.
  static bool is_readable(const std::string& update) {
    return parts_of(update) <= yjs::kPartsMax;
  }

  static std::size_t bytes_of(const std::vector<SharedBytes>& updates) {
    std::size_t bytes = 0;
    for (const SharedBytes& update : updates)
      bytes += update->size();
    return bytes;
  }

  std::string as_one(const std::vector<SharedBytes>& updates) const {
    return std::move(yjs::combine(updates, selection_).front());
  }

  /// The estimate misses what a merge saves by joining deleted structs, and in deleted types. A full document needs those bytes too.
  yjs::StoredUpdate weigh_earlier(const SharedBytes& update) const {
    yjs::StoredUpdate stored = yjs::weigh(*update, *selection_.deleted);
    if (input_.makes_room && !input_.keeps_deleted) {
      const std::string compacted = as_one({update});
      stored.parts = parts_of(compacted);
      stored.waste_bytes = stored.bytes - std::min(stored.bytes, compacted.size());
    }
    return stored;
  }

  std::vector<SharedBytes> recent_that_fit() const {
    std::vector<SharedBytes> taken;
    yjs::StoredUpdate sum;
    for (const SharedBytes& update : input_.recent) {
      const yjs::StoredUpdate next = yjs::weigh(*update, *selection_.deleted);
      sum = {sum.bytes + next.bytes, sum.parts + next.parts, sum.waste_bytes + next.waste_bytes};
      if (!taken.empty() && !yjs::fits_one_merge(sum)) break;
      taken.push_back(update);
    }
    return taken;
  }

  std::vector<SharedBytes> earlier_at(const std::vector<std::size_t>& positions) const {
    std::vector<SharedBytes> updates;
    updates.reserve(positions.size() + 1);
    for (const std::size_t position : positions)
      updates.push_back(input_.earlier[position]);
    return updates;
  }

  std::size_t waste_of(const std::vector<std::size_t>& positions) const {
    std::size_t bytes = 0;
    for (const std::size_t position : positions)
      bytes += earlier_[position].waste_bytes;
    return bytes;
  }

  /// Nothing is merged unless the result is smaller, so repeated merges come to an end.
  Merged without_recent(const std::vector<std::size_t>& positions) const {
    const std::vector<SharedBytes> updates = earlier_at(positions);
    std::string update = as_one(updates);
    const bool was_oversized = positions.size() == 1 && earlier_[positions.front()].is_oversized;
    if (update.size() >= bytes_of(updates) || !(was_oversized || is_readable(update))) return {};
    return {std::move(update), positions, 0};
  }

  const MergeInput& input_;
  yjs::Selection selection_;
  std::vector<yjs::StoredUpdate> earlier_;  ///< for each of `input_.earlier`
};

}  // namespace

Merged merge_updates(const MergeInput& input) {
  return Merger(input).merge();
}

}  // namespace inkmesh::node
