// Readers get gaps for permanently removed strokes, and a peer that stores these gaps has the same running hashes.
#include "model/withholding_reader.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "model/gaps.h"
#include "model/removal_marks.h"

namespace inkmesh::core::withholding_reader_test {
namespace {

const Origin kA = "ws1~aaaaaaaa";
const std::string kMark = "aaaaaaaa~expunged";

class WithholdingReaderTest : public testing::Test {
 protected:
  WithholdingReaderTest() {
    for (Seq seq = 1; seq <= 100; ++seq) {
      auto stroke = std::make_shared<Stroke>(Stroke{"drawing", kA, seq, 1000 + seq, "ann", seq, "{}"});
      stroke->user = "ann@example.org";
      hashes_[seq] = next_running_hash(hashes_[seq - 1], *stroke);
      log_.push_back(std::move(stroke));
    }
  }

  ReadDone read(Seq after, std::size_t limit_strokes, std::size_t limit_bytes = SIZE_MAX) {
    return reader_.read(Read{1, "drawing", Cursor(Cursor::Map{{kA, after}}), limit_bytes, limit_strokes, {}});
  }

  ReadDone read_stored(const Read& read) {
    ReadDone done;
    done.forgotten = forgotten_;
    for (const StrokePtr& stroke : log_) {
      if (stroke->seq <= read.after.at(kA)) continue;
      if (stroke->seq == damaged_ || done.strokes.size() == read.limit_strokes) break;
      done.strokes.push_back(stroke);
    }
    strokes_read_ += done.strokes.size();
    std::uint64_t running_hash = 0;
    if (!compacted_next_.empty()) log_ = compacted(log_, std::exchange(compacted_next_, {}), running_hash);
    return done;
  }

  Strokes log_;
  std::map<Seq, std::uint64_t> hashes_;  ///< after each stroke
  RangeSet forgotten_;
  RangeSet compacted_next_;  ///< after the next read
  Seq damaged_ = 0;
  std::size_t strokes_read_ = 0;
  WithholdingReader reader_{[this](const Read& read) { return read_stored(read); }};
};

TEST_F(WithholdingReaderTest, AGapHasTheHashTheOpAndTheMarkOfItsStrokeAndNothingElse) {
  forgotten_ = RangeSet({{kMark, {{50, 50}}}, {"aaaaaaaa~outdated", {{51, 51}}}});
  const Strokes strokes = read(48, 4).strokes;
  ASSERT_EQ(strokes.size(), 4U);
  EXPECT_EQ(strokes[0], log_[48]);
  EXPECT_EQ(strokes[3], log_[51]);
  const Stroke& gap = *strokes[1];
  ASSERT_NE(gap.gap, nullptr);
  EXPECT_EQ(gap.data + gap.user + gap.client, "");
  EXPECT_EQ(gap.gap->running_hash, hashes_[50]);
  EXPECT_TRUE(gap.gap->ops.has("ann", 50));
  EXPECT_EQ(of_kind(*gap.removes, KeyKind::permanent), RangeSet({{kMark, {{50, 50}}}}));
  EXPECT_TRUE(gap.removes->has("aaaaaaaa~resolved", 50));
  EXPECT_EQ(*strokes[2]->removes, RangeSet({{"aaaaaaaa~outdated", {{51, 51}}}}));
}

TEST_F(WithholdingReaderTest, PagesDoNotReadTheLogFromItsStartEachTime) {
  forgotten_ = RangeSet({{kMark, {{1, 100}}}});
  for (Seq after = 0; after < 100; after += 5)
    EXPECT_EQ(read(after, 5).strokes.back()->gap->running_hash, hashes_[after + 5]);
  EXPECT_LE(strokes_read_, 200U);
}

TEST_F(WithholdingReaderTest, APageKeepsItsLimitAlthoughGapsAreLarger) {
  forgotten_ = RangeSet({{kMark, {{1, 100}}}});
  const ReadDone done = read(0, 10, 10 * stroke_bytes(*log_[0]));
  EXPECT_LT(done.strokes.size(), 10U);
  EXPECT_TRUE(done.more);
  EXPECT_EQ(read(0, 10, 1).strokes.size(), 1U);
}

TEST_F(WithholdingReaderTest, ACompactionBetweenTheReadsDoesNotChangeTheHash) {
  forgotten_ = RangeSet({{kMark, {{40, 50}}}});
  compacted_next_ = RangeSet({{kA, {{40, 50}}}});
  const StrokePtr gap = read(49, 1).strokes.at(0);
  EXPECT_EQ(gap->gap->running_hash, hashes_[50]);
}

TEST_F(WithholdingReaderTest, BehindADamagedRecordTheHashIsUnknownAndTheStrokeIsNotLost) {
  forgotten_ = RangeSet({{kMark, {{50, 50}}}});
  damaged_ = 7;
  const StrokePtr gap = read(49, 1).strokes.at(0);
  EXPECT_EQ(gap->gap->running_hash, kUnknownHash);
  EXPECT_FALSE(is_lost(*gap));
}

TEST(UnnamedMarks, AreTheStoredStrokesThatNoRemovalNames) {
  const RangeSet forgotten({{kMark, {{1, 3}, {5, 9}, {12, 30}}}, {"cccccccc~expunged", {{1, 1}}}});
  RangeSet unnamed;
  add_unnamed(forgotten, RangeSet({{kA, {{1, 5}, {7, 7}, {9, 13}}}}), Cursor(Cursor::Map{{kA, 20}}), unnamed);
  const RangeSet::Ranges expected = {{6, 6}, {8, 8}, {14, 20}};
  EXPECT_EQ(unnamed, RangeSet({{kA, expected}, {kMark, expected}}));
}

}  // namespace
}  // namespace inkmesh::core::withholding_reader_test
