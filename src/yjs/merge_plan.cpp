#include "yjs/merge_plan.h"

#include <algorithm>
#include <numeric>

#include "yjs/summary.h"

namespace inkmesh::yjs {
namespace {

/// Compacting cuts structs where deletions begin and end, so the merged update may have more parts than those before.
constexpr std::size_t kMergedPartsMax = kPartsMax / 2;
/// Readers collect the parts of several merges at once, in a bounded memory. One update with waste or copies may have twice as much.
constexpr std::size_t kMergedBytesMax = std::size_t{16} << 20;
/// A merge rewrites so many bytes at most for each one that it frees.
constexpr std::size_t kRewrittenPerFreed = 3;
/// About what a struct takes beside its content.
constexpr std::size_t kStructBytes = 8;

/// The bytes of the structs that have these clocks, with `struct_bytes` more for each. All letters or values of a struct count alike.
std::size_t bytes_with(const Update& update, const ClockSet& clocks, std::size_t struct_bytes) {
  double bytes = 0;
  for (const Struct& part : update.structs) {
    const double share = static_cast<double>(clocks.count({part.id, part.end()})) / static_cast<double>(part.length);
    bytes += share * static_cast<double>(part.bytes.size() + struct_bytes);
  }
  return static_cast<std::size_t>(bytes);
}

/// Nearly all that the update inserts is in `others`.
bool is_copy(const Update& update, const Summary& others) {
  std::size_t all_bytes = 0;
  for (const Struct& part : update.structs)
    all_bytes += part.bytes.size() + kStructBytes;
  return all_bytes != 0 && bytes_with(update, others.inserted(), kStructBytes) >= all_bytes - all_bytes / 8;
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

std::size_t content_bytes(const Update& update, const ClockSet& clocks) {
  return bytes_with(update, clocks, 0);
}

void mark_copies(const std::vector<Update>& updates, std::vector<StoredUpdate>& stored) {
  std::vector<std::size_t> largest_first = by_size(stored);
  std::reverse(largest_first.begin(), largest_first.end());
  // Most documents have none, and then no pair is compared.
  std::vector<std::size_t> suspects;
  Summary larger;
  for (const std::size_t at : largest_first) {
    if (is_copy(updates[at], larger)) suspects.push_back(at);
    larger.add(updates[at]);
  }
  for (const std::size_t original : largest_first) {
    suspects.erase(std::remove(suspects.begin(), suspects.end(), original), suspects.end());
    if (suspects.empty()) return;
    Summary own;
    own.add(updates[original]);
    std::vector<std::size_t> copies;
    std::size_t freed = 0;
    for (const std::size_t at : suspects) {
      if (!is_copy(updates[at], own)) continue;
      copies.push_back(at);
      freed += stored[at].bytes;
    }
    const std::size_t rewritten = stored[original].bytes;
    if (copies.empty() || rewritten > kRewrittenPerFreed * freed || rewritten > 2 * kMergedBytesMax) continue;
    stored[original].has_copies = true;
    for (const std::size_t at : copies)
      stored[at].waste_bytes = stored[at].bytes;
    return;
  }
}

std::vector<std::size_t> merge_with(const StoredUpdate& recent, const std::vector<StoredUpdate>& earlier,
                                    bool makes_room) {
  std::vector<std::size_t> chosen;
  std::size_t bytes = recent.bytes;
  std::size_t parts = recent.parts;
  for (const std::size_t at : by_size(earlier)) {
    const StoredUpdate& update = earlier[at];
    const std::size_t kept = update.bytes - std::min(update.bytes, update.waste_bytes);
    const bool frees = makes_room ? update.waste_bytes != 0 : kept <= kRewrittenPerFreed * update.waste_bytes;
    const bool fits = bytes + kept <= (frees && chosen.empty() ? 2 : 1) * kMergedBytesMax;
    const bool is_worth_it = update.has_copies || kept == 0 || (fits && (frees || update.bytes <= 2 * bytes));
    // A copy adds no part to its original.
    const std::size_t more_parts = update.waste_bytes == update.bytes ? 0 : update.parts;
    if (!is_worth_it || parts + more_parts > kMergedPartsMax) continue;
    chosen.push_back(at);
    parts += more_parts;
    bytes += kept;
  }
  std::sort(chosen.begin(), chosen.end());
  return chosen;
}

}  // namespace inkmesh::yjs
