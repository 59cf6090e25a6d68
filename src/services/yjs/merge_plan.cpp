#include "services/yjs/merge_plan.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "services/yjs/compact.h"
#include "services/yjs/update_reader.h"

namespace inkmesh::yjs {
namespace {

/// A merge cuts structs where others overlap them, so the merged update may have more parts than those before.
constexpr std::size_t kMergedPartsMax = kPartsMax / 2;
/// Readers collect the parts of several merges at once, in a bounded memory. One update with waste or copies may have twice as much.
constexpr std::size_t kMergedBytesMax = std::size_t{16} << 20;
/// A merge rewrites so many bytes at most for each one that it frees.
constexpr std::size_t kRewrittenPerFreed = 3;
/// About what a struct takes beside its content.
constexpr std::size_t kStructBytes = 8;

ClockRanges inserted_by(std::string_view update) {
  RangeCollector inserted;
  UpdateReader reader(update);
  for (Struct part; reader.next_struct(part);)
    inserted.add(part.range());
  return inserted.take();
}

/// Nearly all bytes that the update inserts are in `others`. All letters or values of a struct count alike. `inserted`: by the update.
bool is_copy(std::string_view update, const ClockRanges& inserted, const ClockSet& others) {
  const auto is_shared = [&others](const ClockRange& range) { return others.count(range) != 0; };
  if (std::none_of(inserted.begin(), inserted.end(), is_shared)) return false;
  double all_bytes = 0;
  double shared_bytes = 0;
  UpdateReader reader(update);
  for (Struct part; reader.next_struct(part);) {
    const auto bytes = static_cast<double>(part.bytes.size() + kStructBytes);
    all_bytes += bytes;
    shared_bytes += bytes * static_cast<double>(others.count(part.range())) / static_cast<double>(part.length);
  }
  return shared_bytes >= all_bytes - all_bytes / 8;
}

std::size_t kept_bytes(const StoredUpdate& update) {
  return update.bytes - std::min(update.bytes, update.waste_bytes);
}

/// Its waste alone is worth a merge.
bool frees_enough(const StoredUpdate& update, bool makes_room) {
  return update.waste_bytes != 0 && (makes_room || kept_bytes(update) <= kRewrittenPerFreed * update.waste_bytes);
}

/// A copy adds no part to its original.
std::size_t added_parts(const StoredUpdate& update) {
  return update.waste_bytes == update.bytes ? 0 : update.parts;
}

/// Positions, the smallest update first.
std::vector<std::size_t> by_size(const std::vector<StoredUpdate>& stored) {
  std::vector<std::size_t> positions(stored.size());
  std::iota(positions.begin(), positions.end(), 0);
  const auto smaller = [&stored](std::size_t a, std::size_t b) { return stored[a].bytes < stored[b].bytes; };
  std::stable_sort(positions.begin(), positions.end(), smaller);
  return positions;
}

}  // namespace

StoredUpdate weigh(std::string_view update, const Deletions& deleted) {
  StoredUpdate stored{update.size()};
  UpdateReader reader(update);
  Compactor compactor(deleted);
  std::size_t parts_before = 0;
  std::size_t bytes_before = 0;
  std::size_t bytes_after = 0;
  for (Struct part; reader.next_struct(part); ++parts_before) {
    bytes_before += part.bytes.size() + kStructBytes;
    compactor.add(part, false, [&](const Struct& piece) {
      bytes_after += piece.bytes.size() + kStructBytes;
      ++stored.parts;
    });
  }
  for (ClockRange range; reader.next_deletion(range); ++parts_before)
    ++stored.parts;
  stored.is_oversized = parts_before > kPartsMax;
  stored.waste_bytes = bytes_before - std::min(bytes_before, bytes_after);
  return stored;
}

void mark_copies(const std::vector<SharedBytes>& updates, std::vector<StoredUpdate>& stored) {
  std::vector<std::size_t> largest_first = by_size(stored);
  std::reverse(largest_first.begin(), largest_first.end());
  // Most documents have none, and then no pair is compared.
  std::vector<std::pair<std::size_t, ClockRanges>> suspects;  // with what they insert
  ClockSet larger;
  for (const std::size_t at : largest_first) {
    const ClockRanges inserted = inserted_by(*updates[at]);
    if (is_copy(*updates[at], inserted, larger)) suspects.emplace_back(at, inserted);
    for (const ClockRange& range : inserted)
      larger.add(range);
  }
  for (const std::size_t original : largest_first) {
    if (!suspects.empty() && suspects.front().first == original) suspects.erase(suspects.begin());
    if (suspects.empty()) return;
    ClockSet own;
    for (const ClockRange& range : inserted_by(*updates[original]))
      own.add(range);
    std::vector<std::size_t> copies;
    std::size_t freed = 0;
    for (const auto& [at, inserted] : suspects) {
      if (!is_copy(*updates[at], inserted, own)) continue;
      copies.push_back(at);
      freed += stored[at].bytes;
    }
    const std::size_t rewritten = stored[original].bytes;
    if (copies.empty() || rewritten > kRewrittenPerFreed * freed || rewritten > 2 * kMergedBytesMax) continue;
    if (stored[original].parts > kPartsMax) continue;
    stored[original].has_copies = true;
    for (const std::size_t at : copies)
      stored[at].waste_bytes = stored[at].bytes;
    return;
  }
}

bool fits_one_merge(const StoredUpdate& sum) {
  return sum.parts <= kMergedPartsMax && kept_bytes(sum) <= kMergedBytesMax;
}

std::vector<std::size_t> merge_with(const StoredUpdate& recent, const std::vector<StoredUpdate>& earlier,
                                    bool makes_room) {
  std::vector<std::size_t> chosen;
  std::size_t bytes = recent.bytes;
  std::size_t parts = recent.parts;
  // Copies go only together with their original, so it has the first claim to the parts.
  const auto original = std::find_if(earlier.begin(), earlier.end(), [](const auto& one) { return one.has_copies; });
  const bool takes_copies = original != earlier.end() && parts + original->parts <= kMergedPartsMax;
  if (takes_copies) parts += original->parts;
  for (const std::size_t at : by_size(earlier)) {
    const StoredUpdate& update = earlier[at];
    const std::size_t kept = kept_bytes(update);
    if (update.has_copies || kept == 0) {
      if (!takes_copies) continue;
    } else {
      const bool frees = frees_enough(update, makes_room);
      const bool fits = bytes + kept <= (frees && chosen.empty() ? 2 : 1) * kMergedBytesMax;
      if (!fits || !(frees || update.bytes <= 2 * bytes) || parts + update.parts > kMergedPartsMax) continue;
      parts += update.parts;
    }
    chosen.push_back(at);
    bytes += kept;
  }
  std::sort(chosen.begin(), chosen.end());
  return chosen;
}

std::vector<std::size_t> most_wasteful(const std::vector<StoredUpdate>& earlier, bool makes_room) {
  std::vector<std::size_t> positions = by_size(earlier);
  std::stable_sort(positions.begin(), positions.end(), [&earlier](std::size_t a, std::size_t b) {
    return std::pair(earlier[a].has_copies, earlier[a].waste_bytes) >
           std::pair(earlier[b].has_copies, earlier[b].waste_bytes);
  });
  std::vector<std::size_t> chosen;
  StoredUpdate sum;
  for (const std::size_t at : positions) {
    const StoredUpdate& update = earlier[at];
    if (!update.has_copies && !frees_enough(update, makes_room)) continue;
    const StoredUpdate more{sum.bytes + kept_bytes(update), sum.parts + added_parts(update)};
    // The first one only gets smaller, so readers have memory for it.
    const bool fits = chosen.empty() ? update.parts <= kPartsMax || update.is_oversized
                                     : kept_bytes(update) == 0 || fits_one_merge(more);
    if (!fits) continue;
    chosen.push_back(at);
    sum = more;
  }
  std::sort(chosen.begin(), chosen.end());
  return chosen;
}

}  // namespace inkmesh::yjs
