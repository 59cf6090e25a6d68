#include "yjs/merge_plan.h"

#include <algorithm>
#include <numeric>

#include "yjs/clocks.h"

namespace inkmesh::yjs {
namespace {

/// Compacting cuts structs where deletions begin and end, so the merged update may have more parts than those before.
constexpr std::size_t kMergedPartsMax = kPartsMax / 2;
/// Readers collect the parts of several merges at once, in a bounded memory.
constexpr std::size_t kMergedBytesMax = std::size_t{16} << 20;

}  // namespace

std::vector<std::size_t> merge_with(const StoredUpdate& recent, const std::vector<StoredUpdate>& earlier) {
  std::vector<std::size_t> by_size(earlier.size());
  std::iota(by_size.begin(), by_size.end(), 0);
  const auto smaller = [&earlier](std::size_t a, std::size_t b) { return earlier[a].bytes < earlier[b].bytes; };
  std::stable_sort(by_size.begin(), by_size.end(), smaller);

  std::vector<std::size_t> chosen;
  std::size_t bytes = recent.bytes;
  std::size_t parts = recent.parts;
  for (const std::size_t at : by_size) {
    const StoredUpdate& update = earlier[at];
    const bool is_worth_it = update.waste || (update.bytes <= 2 * bytes && bytes + update.bytes <= kMergedBytesMax);
    if (!is_worth_it || parts + update.parts > kMergedPartsMax) continue;
    chosen.push_back(at);
    parts += update.parts;
    if (!update.waste) bytes += update.bytes;
  }
  std::sort(chosen.begin(), chosen.end());
  return chosen;
}

}  // namespace inkmesh::yjs
