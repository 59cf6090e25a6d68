// The sizes of drawings in the index. differential_test.cpp checks them after random changes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/deleted_channels.h"
#include "model/drawing_size.h"
#include "store/common/listings.h"
#include "store/fixture.h"
#include "store/format_4.h"
#include "store/stored_bytes.h"
#include "store/stroke_data.h"

namespace inkmesh::store::sizes_test {
namespace {

using testing::ElementsAre;
using testing::Pair;

const Origin kA = "ws1~00000000";
const Origin kB = "ws2~11111111";

Channel file_of(const Channel& drawing, char digit) {
  return file_channel(drawing, std::string(kFileNameBytes, digit));
}

class Sizes : public testing::Test {
 protected:
  /// Adds strokes that count 1,000 bytes each.
  void add(const Channel& channel, Seq strokes, const Origin& origin = kA) {
    const Seq first = store_->head(channel, origin) + 1;
    const std::size_t data_bytes = 1000 - core::counted_bytes(*make_stroke(channel, origin, 1, ""));
    const auto data = [data_bytes](Seq seq) { return noise(data_bytes, seq); };
    ASSERT_EQ(write(*store_, append_with(channel, origin, first, first + strokes - 1, data)).result, WriteResult::ok);
  }
  std::uint64_t size_of(const Channel& channel) {
    return store_->drawing_sizes({channel}).value().at(0);
  }
  std::vector<std::pair<Channel, std::uint64_t>> listed(const SizesWanted& wanted) {
    std::vector<std::pair<Channel, std::uint64_t>> sizes;
    page_ = list_sizes(*store_, wanted, UINT64_MAX).page.value();
    for (const DrawingEntry& entry : page_.names.entries)
      sizes.emplace_back(entry.channel, entry.bytes.value());
    return sizes;
  }
  auto largest(std::uint64_t limit, const std::string& prefix = {}) {
    return listed({SizesWanted::Kind::largest, {false, prefix, {}, limit}});
  }

  const TemporaryFolder folder_;
  std::unique_ptr<DiskStore> store_ = open_store({folder_.path(), 256 * kMiB});
  SizePage page_;
};

TEST_F(Sizes, IncludeFilesTheDocumentAndTheWriteAheadLog) {
  add("plan", 3);
  add(file_of("plan", 'a'), 20);
  add("plan_b", 1);
  ASSERT_TRUE(store_->await_tables(UINT64_MAX));
  add("plan", 4);
  add(document_channel("plan"), 100);
  EXPECT_EQ(size_of("plan"), 127'000U);
  EXPECT_THAT(listed({}), ElementsAre(Pair("plan", 127'000), Pair("plan_b", 1'000)));
}

TEST_F(Sizes, TheLargestComeFirstWhateverTheyConsistOf) {
  add("small", 60);
  add("strokes", 101);
  add(file_of("files", 'a'), 51);
  add(file_of("files", 'b'), 51);
  add(file_of("text", 'a'), 3);
  add(document_channel("text"), 100);
  EXPECT_THAT(largest(9),
              ElementsAre(Pair(document_channel("text"), 103'000), Pair("files", 102'000), Pair("strokes", 101'000)));
  add("small", 900);
  EXPECT_THAT(largest(1), ElementsAre(Pair("small", 960'000)));
  EXPECT_THAT(largest(9, "str"), ElementsAre(Pair(document_channel("text"), 103'000), Pair("strokes", 101'000)))
      << "a room whose name is not known passes every filter";
}

TEST_F(Sizes, ADeletedOrDroppedDrawingLeavesNoRecord) {
  for (const Channel drawing : {"deleted", "dropped"}) {
    add(drawing, 100);
    add(file_of(drawing, 'a'), 100);
  }
  write(*store_, append_of({make_stroke(kDeletionsChannel, kA, 1, core::DeletedChannels::deletion_of("deleted"))}));
  store_->ask(GiveAway{{{"dropped", {}}}});
  EXPECT_THAT(largest(9), ElementsAre(Pair("dropped", 100'000)));
  store_->ask(GiveAway{{{file_of("dropped", 'a'), {}}}});
  store_.reset();
  for (const auto& [key, value] : stored_records(folder_.file(), "index"))
    EXPECT_LT(key.front(), 'y');
}

TEST_F(Sizes, FilesComeInPages) {
  add("plan", 1);
  add(document_channel("plan"), 1);
  for (const char digit : {'1', 'a', 'f'})
    add(file_of("plan", digit), 2);
  EXPECT_THAT(listed({SizesWanted::Kind::files, {false, "plan", {}, 2}}),
              ElementsAre(Pair(file_of("plan", '1'), 2'000), Pair(file_of("plan", 'a'), 2'000)));
  EXPECT_EQ(page_.drawing_bytes, 8'000U);
  EXPECT_THAT(listed({SizesWanted::Kind::files, {false, "plan", page_.names.reached, 2}}),
              ElementsAre(Pair(file_of("plan", 'f'), 2'000)));
  EXPECT_EQ(page_.names.reached, "");
}

TEST_F(Sizes, EachStrokeCountsOnceIfItArrivesWhileANewIndexIsMeasured) {
  const std::vector<Channel> channels = {"a", "b", file_of("b", '0'), "c"};
  for (const Channel& channel : channels)
    add(channel, 2'500);
  store_.reset();
  format_4::convert(folder_.path());
  store_ = open_lmdb(folder_, 256 * kMiB);
  Seq steps = 0;
  for (; !store_->usage().is_measured; ++steps) {
    EXPECT_EQ(store_->drawing_sizes({"a"}), std::nullopt);
    EXPECT_TRUE(list_sizes(*store_, {SizesWanted::Kind::largest}, 0).is_behind);
    for (const Channel& channel : channels) {
      add(channel, 1);
      add(channel, 1, kB);
    }
    bool is_first = true;
    store_->measure([&](const RewriteProgress&) { return std::exchange(is_first, false); });
    store_.reset();
    store_ = open_lmdb(folder_, 256 * kMiB);
  }
  EXPECT_GT(steps, 3U);
  const std::uint64_t each = (2'500 + 2 * steps) * 1000;
  EXPECT_THAT(largest(9), ElementsAre(Pair("b", 2 * each), Pair("a", each), Pair("c", each)));
}

}  // namespace
}  // namespace inkmesh::store::sizes_test
