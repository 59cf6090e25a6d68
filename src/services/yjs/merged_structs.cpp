#include "services/yjs/merged_structs.h"

#include <algorithm>
#include <utility>

#include "services/yjs/places.h"

namespace inkmesh::yjs {
namespace {

/// Moves the entry at `at` down to its place in a heap of cursors.
template <typename Cursor>
void sift_down(std::vector<Cursor*>& heap, std::size_t at) {
  for (std::size_t child = 2 * at + 1; child < heap.size(); at = std::exchange(child, 2 * child + 1)) {
    if (child + 1 < heap.size() && comes_before(heap[child + 1]->part, heap[child]->part)) ++child;
    if (!comes_before(heap[child]->part, heap[at]->part)) return;
    std::swap(heap[at], heap[child]);
  }
}

}  // namespace

MergedStructs::MergedStructs(const std::vector<SharedBytes>& updates, bool prefers_content)
    : prefers_content_(prefers_content) {
  RangeCollector deletions;
  layers_[0].cursors.reserve(updates.size());
  for (const SharedBytes& update : updates) {
    UpdateReader reader(*update);
    std::array<std::size_t, 3> last_restart{SIZE_MAX, SIZE_MAX, SIZE_MAX};  // that has a cursor, for each layer
    for (Struct part; reader.next_struct(part); ++structs_) {
      has_nested_types_ = has_nested_types_ || starts_nested(part);
      const std::size_t layer = layer_of(part);
      if (std::exchange(last_restart[layer], reader.restarts()) == reader.restarts()) continue;
      layers_[layer].cursors.push_back({part, reader});
    }
    for (ClockRange range; reader.next_deletion(range);)
      deletions.add(range);
  }
  deletions_ = deletions.take();
  for (Layer& layer : layers_) {
    layer.heap.reserve(layer.cursors.size());
    for (Cursor& cursor : layer.cursors)
      layer.heap.push_back(&cursor);
    for (std::size_t at = layer.heap.size() / 2; at-- > 0;)
      sift_down(layer.heap, at);
  }
}

std::size_t MergedStructs::layer_of(const Struct& part) const {
  if (!prefers_content_ || part.has_content()) return 0;
  return part.content == Content::deleted ? 1 : 2;
}

/// Drops the clocks before `to`. False: the cursor has no more.
bool MergedStructs::advance(Cursor& cursor, const Id& to) const {
  const std::size_t layer = layer_of(cursor.part);
  const std::size_t restarts = cursor.reader.restarts();
  while (layer_of(cursor.part) != layer || (cursor.part.id.client == to.client && !start_at(cursor.part, to.clock))) {
    if (!cursor.reader.next_struct(cursor.part) || cursor.reader.restarts() != restarts) return false;
  }
  return true;
}

void MergedStructs::advance(Layer& layer, const Id& to) const {
  std::vector<Cursor*>& heap = layer.heap;
  // What one struct covers is dropped from the others at once. Otherwise many long copies would be cut again and again.
  Id covered = to;
  while (!heap.empty() && heap.front()->part.id < to) {
    Cursor& cursor = *heap.front();
    if (!advance(cursor, covered)) {
      heap.front() = heap.back();
      heap.pop_back();
    } else if (cursor.part.id == covered) {
      covered.clock = cursor.part.end();
    }
    sift_down(heap, 0);
  }
}

bool MergedStructs::next(Struct& part) {
  const Struct* first = nullptr;
  Clock end = 0;
  for (const Layer& layer : layers_) {
    if (layer.heap.empty()) continue;
    const Struct& candidate = layer.heap.front()->part;
    if (first != nullptr && !(candidate.id < first->id)) continue;
    // It ends where a preferred struct starts.
    const bool meets = first != nullptr && first->id.client == candidate.id.client;
    end = meets ? std::min(candidate.end(), first->id.clock) : candidate.end();
    first = &candidate;
  }
  if (first == nullptr) return false;
  part = *first;
  if (end < part.end()) cut(part, end - part.id.clock);
  for (Layer& layer : layers_)
    advance(layer, {part.id.client, end});
  return true;
}

}  // namespace inkmesh::yjs
