#include "services/documents/document_content.h"

#include <gtest/gtest.h>

#include "documents_fixture.h"

namespace inkmesh::node::document_content_test {
namespace {

const Origin kOrigin = "ws1~aaaaaaaa";
constexpr MonotonicMs kHourMs = 3'600'000;

/// The first of the parts of an update.
Stroke first_part() {
  return Stroke{"document", kOrigin, 1, 1, "ann", 1, yjs::to_stroke_data(text(9, 100'000), "image").front()};
}

TEST(DocumentContent, PartsOfAnUnfinishedUpdateStayWhileAnotherNodeMayHaveTheRest) {
  DocumentContent content(1 << 20);
  content.take(first_part(), 0);
  EXPECT_TRUE(content.removal_of({}, {}, 2 * kHourMs, 2 * kHourMs).empty());
  EXPECT_TRUE(content.removal_of({}, {}, 3 * kHourMs - 1, 2 * kHourMs).empty());
  EXPECT_TRUE(content.removal_of({}, {}, 3 * kHourMs, 2 * kHourMs).has(kOrigin, 1));
}

TEST(DocumentContent, OneRemovalCanNameAllStrokesOfAMerge) {
  DocumentContent content(1 << 20);
  for (unsigned epoch = 1; epoch <= 1200; ++epoch) {
    const Origin origin = make_origin(std::string(kNodeIdBytesMax, 'n'), epoch_from_bits(epoch));
    const std::string data = yjs::to_stroke_data(text(static_cast<char>(epoch % 100 + 1), 1), "edit").front();
    content.add(content.take(Stroke{"document", origin, 1, 1, "ann", epoch, data}, 0).value());
  }
  const DocumentContent::Mergeable some = content.mergeable();
  const RangeSet removal = content.removal_of(some, merge_updates(some.input), 0, 0);
  EXPECT_EQ(removal.size(), 500U);
  EXPECT_LE(removal.to_bytes().size(), kRemovesBytesMax);
}

TEST(DocumentContent, AMergeNamesOnlyRealStrokesWhateverTheirNumbers) {
  constexpr Seq highest = (Seq{1} << 40) - 1;
  DocumentContent content(1 << 20);
  const std::string edit = yjs::to_stroke_data(text(1, 1), "edit").front();
  content.add(content.take(Stroke{"document", kOrigin, highest, 1, "ann", 1, edit}, 0).value());
  for (const Seq seq : {highest + 1, 3 * highest, kNumberMax}) {
    for (const std::string& data : {edit, first_part().data})
      ASSERT_FALSE(content.take(Stroke{"document", kOrigin, seq, 1, "ann", 2, data}, 0)) << seq;
  }
  EXPECT_EQ(content.useless_strokes(), 6U);
  const DocumentContent::Mergeable all = content.mergeable();
  const RangeSet removal = content.removal_of(all, merge_updates(all.input), 2 * kHourMs, 0);
  EXPECT_EQ(removal.size(), 1U);
  EXPECT_TRUE(removal.has(kOrigin, highest));
}

TEST(DocumentContent, RemovedPartsLeaveTheMemory) {
  DocumentContent content(1 << 20);
  content.take(first_part(), 0);
  EXPECT_GT(content.memory_bytes(), content.kept_bytes());
  Stroke removal{"document", kOrigin, 2, 2, "ann", 2, ""};
  removal.removes = std::make_shared<const RangeSet>(RangeSet({{kOrigin, {{1, 1}}}}));
  content.take(removal, 0);
  EXPECT_EQ(content.memory_bytes(), content.kept_bytes());
}

}  // namespace
}  // namespace inkmesh::node::document_content_test
