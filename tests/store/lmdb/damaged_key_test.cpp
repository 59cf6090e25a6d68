// A damaged key misleads LMDB's searches and scans for the whole page, also for intact records. The rule: a reader gets
// every stroke once the reported ones are repaired, or the store is marked for a repair. No read is short without saying so.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "store/common/record.h"
#include "store/disk.h"
#include "store/lmdb/map_access.h"
#include "store/stroke_data.h"

namespace inkmesh::store::damaged_key_test {
namespace {

const std::vector<Channel> kChannels = {"plan_a", "plan_b"};
const std::vector<Origin> kOrigins = {"ws1~00000000", "ws2~00000000", "ws3~00000000"};
constexpr Seq kStrokes = 5;

/// Reads the channel as a node does, with peers that have every stroke. Returns the strokes that were reported as damaged.
std::size_t expect_whole_after_repairs(DiskStore& store, const Channel& channel) {
  const ReadDone first = store.read(read_of(channel));
  Repair repair;
  for (const auto& [origin, seq] : first.damaged)
    repair.strokes.push_back(make_stroke(channel, origin, seq, noise(kOwnRunBytes, seq)));
  if (!repair.strokes.empty()) {
    EXPECT_EQ(store.repair(repair).result, WriteResult::ok);
  }
  const ReadDone second = store.read(read_of(channel));
  EXPECT_EQ(second.strokes.size(), kOrigins.size() * kStrokes) << channel;
  return first.damaged.size();
}

class DamagedKey : public testing::Test {
 protected:
  DamagedKey() {
    std::vector<StrokePtr> strokes;
    for (const Channel& channel : kChannels) {
      for (const Origin& origin : kOrigins) {
        for (Seq seq = 1; seq <= kStrokes; ++seq)
          strokes.push_back(make_stroke(channel, origin, seq, noise(kOwnRunBytes, seq)));
      }
    }
    EXPECT_EQ(write(*open_lmdb(folder_), append_of(strokes)).result, WriteResult::ok);
    whole_ = file_bytes(folder_.file());
  }

  /// Moves the key that begins at `at` down and up, by its channel, its origin and its last byte.
  void damage_key(std::size_t at, std::size_t key_bytes) {
    ASSERT_NE(at, std::string::npos);
    for (const std::size_t offset : {std::size_t{0}, std::size_t{12}, key_bytes - 1}) {
      for (const int step : {-1, 1}) {
        SCOPED_TRACE("byte " + std::to_string(offset) + " of the key at " + std::to_string(at));
        damage_byte(at + offset, static_cast<char>(whole_[at + offset] + step));
      }
    }
  }

  const TemporaryFolder folder_;
  std::string whole_;

 private:
  void damage_byte(std::size_t at, char byte) {
    std::fstream file(folder_.file(), std::ios::binary | std::ios::in | std::ios::out);
    std::string bytes = whole_;
    bytes[at] = byte;
    file << bytes << std::flush;
    clear_damaged_mark(folder_.path());
    try {
      const auto store = open_lmdb(folder_);
      std::size_t reported = 0;
      for (const Channel& channel : kChannels)
        reported += expect_whole_after_repairs(*store, channel);
      // A node without peers gives up each reported stroke.
      EXPECT_LE(reported, 1U) << "intact strokes were reported as damaged";
    } catch (const StoreError& error) {
      EXPECT_TRUE(is_marked_damaged(folder_.path())) << error.what();
    }
  }
};

TEST_F(DamagedKey, OfAStrokeHidesNoOtherStroke) {
  for (const Origin& origin : kOrigins) {
    for (const Seq seq : {Seq{1}, Seq{3}, kStrokes}) {
      const Key key = Key::of_stroke("plan_a", origin, seq);
      damage_key(whole_.find(key.bytes()), key.bytes().size());
    }
  }
}

TEST_F(DamagedKey, OfAHeadHidesNoOrigin) {
  for (const Channel& channel : kChannels) {
    for (const Origin& origin : kOrigins) {
      const std::string key(Key::of_head(channel, origin).bytes());
      // The keys of strokes begin in the same way. LMDB has the size of a key before it.
      const std::size_t size_at = whole_.find(std::string{static_cast<char>(key.size()), '\0'} + key);
      ASSERT_NE(size_at, std::string::npos);
      damage_key(size_at + 2, key.size());
    }
  }
}

TEST(DamagedBranchKey, MakesNoIntactStrokeCountAsDamaged) {
  constexpr Seq strokes = 200;
  const TemporaryFolder folder;
  ASSERT_EQ(write(*open_lmdb(folder), make_noise("plan_m", kOrigins[0], 1, strokes, kOwnRunBytes)).result,
            WriteResult::ok);
  const std::string whole = file_bytes(folder.file());
  // A key begins with the name of its channel.
  std::vector<std::size_t> names;
  for (std::size_t at = whole.find("plan_m"); at != std::string::npos; at = whole.find("plan_m", at + 1))
    names.push_back(at);
  // The first key of a leaf is also in the branch page.
  std::vector<std::size_t> places;
  for (Seq seq = 1; seq <= strokes; ++seq) {
    const std::string key(Key::of_stroke("plan_m", kOrigins[0], seq).bytes());
    std::vector<std::size_t> copies;
    for (const std::size_t at : names) {
      if (whole.compare(at, key.size(), key) == 0) copies.push_back(at);
    }
    if (copies.size() > 1) places.insert(places.end(), {copies.front(), copies.back()});
  }
  ASSERT_GE(places.size(), 4U);
  for (const std::size_t at : places) {
    for (const char letter : {'a', 'z'}) {
      std::string bytes = whole;
      bytes[at] = letter;
      std::fstream(folder.file(), std::ios::binary | std::ios::in | std::ios::out) << bytes;
      clear_damaged_mark(folder.path());
      try {
        const auto store = open_lmdb(folder);
        std::size_t reported = 0;
        for (Seq seq = 1; seq <= strokes; ++seq)
          reported += store->read(read_of("plan_m", Cursor({{kOrigins[0], seq - 1}}), 1)).damaged.size();
        EXPECT_LE(reported, 1U) << "byte " << at;
      } catch (const StoreError& error) {
        EXPECT_TRUE(is_marked_damaged(folder.path())) << error.what();
      }
    }
  }
}

}  // namespace
}  // namespace inkmesh::store::damaged_key_test
