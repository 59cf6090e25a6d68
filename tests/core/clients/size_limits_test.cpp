// Which additions a node refuses for the size of their drawing, and what homes tell other nodes about it.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/three_nodes.h"

namespace inkmesh::size_limits_test {
namespace {

constexpr std::uint64_t kLargeBytes = 10'000;

struct SizeLimitsTest : testing::Test, ThreeNodes {
  SizeLimitsTest() {
    run(2000);
  }
  Publish addition(const Channel& channel, std::size_t bytes = 1) {
    ++op;
    return {1, op, channel, "ann", op, std::string(bytes, '1')};
  }
  /// Nothing: the publish is stored.
  std::optional<SendError> refusal_of(Publish publish) {
    const Effects effects = turn({std::move(publish)});
    if (const auto append = first<Append>(effects)) {
      turn({Committed{append->ticket}});
      return std::nullopt;
    }
    return all<SendError>(effects).at(0);
  }
  /// What ws2 was told since the last call.
  std::vector<std::uint64_t> reports() {
    std::vector<std::uint64_t> sizes;
    for (const SizeReport& report : take<SizeReport>("ws2"))
      sizes.push_back(report.bytes);
    return sizes;
  }

  const Channel own = channel_of({"me", "ws1"});
  Op op = 0;
};

TEST_F(SizeLimitsTest, ANearlyFullStoreStopsLargeDrawingsWithTheirFilesAndDocuments) {
  ASSERT_FALSE(refusal_of(addition(own, kLargeBytes)));
  turn({StoreFill{false, false, kLargeBytes}});
  for (const Channel& channel : {own, document_channel(own), file_channel(own, std::string(kFileNameBytes, 'a'))}) {
    const auto error = refusal_of(addition(channel));
    ASSERT_TRUE(error) << channel;
    EXPECT_EQ(error->code, ErrorCode::storage_full);
    EXPECT_EQ(error->limit, 0U) << "another node may have room";
  }
  EXPECT_FALSE(refusal_of(addition("small")));
  Publish long_file = addition(file_channel("small", std::string(kFileNameBytes, 'a')));
  long_file.announced_bytes = kLargeBytes;
  EXPECT_TRUE(refusal_of(long_file)) << "it would make the drawing large";

  Publish erasure = addition(own, 0);
  erasure.removes = std::make_shared<const RangeSet>(RangeSet({{"me~bbbbbbbb", {{1, 1}}}}));
  EXPECT_FALSE(refusal_of(erasure));
  EXPECT_TRUE(refusal_of(addition(own))) << "the history keeps what was erased";
  turn({StoreFill{}});
  EXPECT_FALSE(refusal_of(addition(own)));
}

TEST_F(SizeLimitsTest, AHomeReportsADrawingThatGrowsWithoutRoomAndThenItsRoom) {
  turn({StoreFill{false, false, kLargeBytes}});
  ASSERT_FALSE(refusal_of(addition(own)));
  EXPECT_TRUE(reports().empty());
  const auto stroke =
      std::make_shared<const Stroke>(Stroke{own, "ws2~aaaaaaaa", 1, 1, "bob", 1, std::string(kLargeBytes, '1')});
  turn({Committed{all<Append>(turn({frame_of("ws2", {StrokeRun{{stroke}, false}})})).at(0).ticket}});
  EXPECT_EQ(reports(), std::vector{SizeReport::kNoRoom});
  turn({StoreFill{}});
  EXPECT_LT(reports().at(0), 2 * kLargeBytes);
}

TEST_F(SizeLimitsTest, AnotherNodeStopsADrawingOnlyWhileNoHomeHasRoom) {
  const Channel channel = channel_of({"ws1", "ws2"});
  turn({frame_of("ws1", {SizeReport{channel, SizeReport::kNoRoom}})});
  EXPECT_FALSE(refusal_of(addition(channel))) << "one full disk stops nobody at other nodes";
  turn({frame_of("ws2", {SizeReport{channel, SizeReport::kNoRoom}})});
  EXPECT_TRUE(refusal_of(addition(channel)));
  EXPECT_TRUE(refusal_of(addition(document_channel(channel))));
  turn({frame_of("ws1", {SizeReport{channel, kLargeBytes}})});
  EXPECT_FALSE(refusal_of(addition(channel)));
}

TEST_F(SizeLimitsTest, AHomeReportsEachChangeOfADrawingAtItsLimit) {
  turn({LimitsChanged{{}, false, {{"*", kLargeBytes}}}});
  for (const std::size_t bytes : {kLargeBytes, std::size_t{1}}) {
    Publish merge = addition(own, bytes);
    merge.allowance = Allowance::unlimited;
    ASSERT_FALSE(refusal_of(merge));
    EXPECT_EQ(reports().size(), 1U) << "a peer whose link was reset has forgotten the last report";
  }
}

}  // namespace
}  // namespace inkmesh::size_limits_test
