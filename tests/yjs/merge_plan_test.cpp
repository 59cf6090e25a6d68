#include "yjs/merge_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <vector>

#include "yjs/clocks.h"

namespace inkmesh::yjs::merge_plan_test {
namespace {

using Positions = std::vector<std::size_t>;

constexpr StoredUpdate text(std::size_t bytes) {
  return {bytes, bytes / 20 + 1, false};
}

TEST(MergePlan, TakesThoseThatAreNotMuchLarger) {
  EXPECT_EQ(merge_with(text(1'000), {}), Positions());
  EXPECT_EQ(merge_with(text(1'000), {text(100'000), text(2'000), text(500)}), (Positions{1, 2}));
  EXPECT_EQ(merge_with(text(1'000), {text(6'000), text(2'000)}), (Positions{0, 1}));
  EXPECT_EQ(merge_with(text(1'000), {text(6'001), text(2'000)}), (Positions{1}));
}

TEST(MergePlan, TakesAnImageOnlyWhenItIsDeleted) {
  const StoredUpdate image{5'000'000, 1, false};
  const StoredUpdate deleted{5'000'000, 1, true};
  // The deleted one becomes small, so it is no reason to rewrite the other one.
  EXPECT_EQ(merge_with(text(1'000), {image, deleted}), (Positions{1}));
}

TEST(MergePlan, TheResultCanBeRead) {
  const StoredUpdate large{1'000, kPartsMax / 2, true};
  EXPECT_EQ(merge_with(text(1'000), {large, text(1'000)}), (Positions{1}));
}

TEST(MergePlan, EachByteIsRewrittenAFewTimes) {
  constexpr std::size_t kMerges = 500;
  std::vector<StoredUpdate> stored;
  std::size_t written = 0;
  for (std::size_t i = 0; i < kMerges; ++i) {
    StoredUpdate merged = text(1'000);
    const Positions chosen = merge_with(merged, stored);
    for (auto at = chosen.rbegin(); at != chosen.rend(); ++at) {
      merged = text(merged.bytes + stored[*at].bytes);
      stored.erase(stored.begin() + static_cast<std::ptrdiff_t>(*at));
    }
    stored.push_back(merged);
    written += merged.bytes;
    EXPECT_LE(stored.size(), 8U);
  }
  EXPECT_LE(written, 10 * kMerges * 1'000);
}

}  // namespace
}  // namespace inkmesh::yjs::merge_plan_test
