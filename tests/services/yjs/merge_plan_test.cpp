#include "services/yjs/merge_plan.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "parsed.h"
#include "services/yjs/clocks.h"

namespace inkmesh::yjs::merge_plan_test {
namespace {

using Positions = std::vector<std::size_t>;

constexpr StoredUpdate text(std::size_t bytes) {
  return {bytes, bytes / 20 + 1};
}

TEST(MergePlan, TakesThoseThatAreNotMuchLarger) {
  EXPECT_EQ(merge_with(text(1'000), {}), Positions());
  EXPECT_EQ(merge_with(text(1'000), {text(100'000), text(2'000), text(500)}), (Positions{1, 2}));
  EXPECT_EQ(merge_with(text(1'000), {text(6'000), text(2'000)}), (Positions{0, 1}));
  EXPECT_EQ(merge_with(text(1'000), {text(6'001), text(2'000)}), (Positions{1}));
}

TEST(MergePlan, TakesAnImageOnlyWhenItIsDeleted) {
  const StoredUpdate image{5'000'000, 1};
  const StoredUpdate deleted{5'000'000, 1, 4'999'980};
  // The deleted one becomes small, so it is no reason to rewrite the other one.
  EXPECT_EQ(merge_with(text(1'000), {image, deleted}), (Positions{1}));
}

TEST(MergePlan, TakesAnUpdateOfWhichAGoodPartIsDeleted) {
  const StoredUpdate little{5'000'000, 9, 1'000'000};
  const StoredUpdate much{5'000'000, 9, 2'000'000};
  EXPECT_EQ(merge_with(text(1'000), {little}), Positions());
  EXPECT_EQ(merge_with(text(1'000), {much}), (Positions{0}));
  EXPECT_EQ(merge_with(text(1'000), {little}, true), (Positions{0})) << "the document is full";
}

TEST(MergePlan, TakesCopiesTogetherWithTheirOriginal) {
  const auto letters = [](YjsClient client, Clock count) {
    return test::shared(write(test::typed(client, 0, std::string(count, 'a'))));
  };
  const auto chosen = [](const std::vector<SharedBytes>& updates) {
    std::vector<StoredUpdate> stored;
    stored.reserve(updates.size());
    for (const SharedBytes& update : updates)
      stored.push_back(weigh(*update, {}));
    mark_copies(updates, stored);
    return merge_with({}, stored);
  };
  EXPECT_EQ(chosen({letters(1, 100'000), letters(2, 900'000), letters(1, 100'000), letters(1, 99'000)}),
            (Positions{0, 2, 3}));
  EXPECT_EQ(chosen({letters(1, 900'000), letters(1, 50'000)}), Positions()) << "the copy is not worth it";
  EXPECT_EQ(chosen({letters(1, 900'000), letters(2, 900'000)}), Positions());
}

TEST(MergePlan, TheResultCanBeRead) {
  const StoredUpdate large{1'000, kPartsMax / 2, 900};
  EXPECT_EQ(merge_with(text(1'000), {large, text(1'000)}), (Positions{1}));
}

TEST(MergePlan, UpdatesWithManyPartsAreMergedWithoutRecentOnes) {
  const StoredUpdate little{1'000, kPartsMax / 2, 10};
  const StoredUpdate much{1'000, kPartsMax / 2, 900};
  EXPECT_EQ(most_wasteful({little, text(1'000), much}, false), (Positions{2}));
  EXPECT_EQ(most_wasteful({little, text(1'000)}, false), Positions());
  EXPECT_EQ(most_wasteful({little, text(1'000)}, true), (Positions{0})) << "the document is full";

  const StoredUpdate original{1'000, kPartsMax / 2, 0, true};
  const StoredUpdate copy{1'000, kPartsMax / 2, 1'000};
  EXPECT_EQ(merge_with(text(1'000), {copy, original}), Positions());
  EXPECT_EQ(most_wasteful({copy, much, original}, false), (Positions{0, 2}));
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
