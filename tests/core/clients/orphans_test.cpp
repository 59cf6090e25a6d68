// The order of the store's answers during a search for duplicates. tests/sim/orphans_test.cpp has whole clusters.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <utility>

#include "core/three_nodes.h"

namespace inkmesh::orphans_test {
namespace {

const Origin kFirst = "ws1~aaaaaaaa";
const Origin kSecond = "ws2~aaaaaaaa";

/// Ann's stroke is stored under two origins, and Bob has removed the second copy. The store has yet to answer the search.
struct DuplicateSearchTest : testing::Test {
  ThreeNodes nodes;
  const Channel channel = nodes.channel_of({"me", "ws1"});
  Strokes log = {copy_at(kFirst), removal(2, kSecond), copy_at(kSecond)};
  std::optional<Read> read;

  void SetUp() override {
    nodes.run(1500);
    const auto append =
        first<Append>(nodes.turn({frame_of("ws1", {StrokeRun{{log[0], log[1]}, false}, StrokeRun{{log[2]}, false}})}));
    ASSERT_TRUE(append);
    read = first<Read>(nodes.turn({Committed{append->ticket, {channel}}}));
    ASSERT_TRUE(read);
  }

  StrokePtr copy_at(const Origin& origin) const {
    return std::make_shared<const Stroke>(Stroke{channel, origin, 1, 1000, "ann", 1, "{}"});
  }
  StrokePtr removal(Seq seq, const Origin& named) const {
    Stroke made{channel, kFirst, seq, 1000 + seq, "bob", seq, ""};
    made.removes = std::make_shared<const RangeSet>(RangeSet({{named, {{1, 1}}}}));
    return std::make_shared<const Stroke>(std::move(made));
  }
  /// A peer sends the removal of the first copy, and the next read already finds it.
  std::optional<Append> store_removal_of_orphan() {
    log.insert(log.begin() + 2, removal(3, kFirst));
    return first<Append>(nodes.turn({frame_of("ws1", {StrokeRun{{log[2]}, false}})}));
  }
  /// `read` is empty afterwards if the search has ended.
  Effects answer_read() {
    ReadDone done{read->ticket, {}, false, {}, read->after};
    for (const StrokePtr& stroke : log) {
      if (stroke->seq > read->after.at(stroke->origin)) done.strokes.push_back(stroke);
    }
    Effects effects = nodes.turn({std::move(done)});
    read = first<Read>(effects);
    return effects;
  }
};

TEST_F(DuplicateSearchTest, EndsWithTheRemovalOfTheOrphan) {
  const auto append = first<Append>(answer_read());
  EXPECT_FALSE(read);
  ASSERT_TRUE(append);
  EXPECT_TRUE(append->items.front().stroke->removes->has(kFirst, 1));
}

// Otherwise a reader would get the orphan in a complete history that ends before its removal.
TEST_F(DuplicateSearchTest, LastsUntilTheStoreHasReportedEachRemovalThatItHasRead) {
  const auto append = store_removal_of_orphan();
  ASSERT_TRUE(append);
  for (int i = 0; i < 3; ++i) {
    answer_read();
    ASSERT_TRUE(read) << i;
  }
  nodes.turn({Committed{append->ticket}});
  EXPECT_FALSE(first<Append>(answer_read())) << "the peer has already removed the orphan";
  EXPECT_FALSE(read);
}

}  // namespace
}  // namespace inkmesh::orphans_test
