#include "generator/marker.h"

#include <gtest/gtest.h>

#include <set>

#include "generator/strokes.h"

namespace inkmesh::bench::marker_test {
namespace {

constexpr Mark kMark{0xabc123, 4'000'000'001, 0x0123456789abcdef};

TEST(Marker, IsUnchangedAfterWritingAndReading) {
  std::string text;
  append_mark(kMark, text);
  EXPECT_EQ(text.size(), kMarkBytes);
  std::size_t from = 0;
  Mark mark;
  ASSERT_TRUE(next_mark(text, from, mark));
  EXPECT_EQ(mark.publisher, kMark.publisher);
  EXPECT_EQ(mark.seq, kMark.seq);
  EXPECT_EQ(mark.due_ns, kMark.due_ns);
  EXPECT_FALSE(next_mark(text, from, mark));
}

TEST(Marker, FindsAllInABatch) {
  std::string batch;
  for (std::uint32_t seq = 1; seq <= 50; ++seq)
    append_stroke({3, seq, seq}, batch);
  std::size_t from = 0;
  Mark mark;
  for (std::uint32_t seq = 1; seq <= 50; ++seq) {
    ASSERT_TRUE(next_mark(batch, from, mark));
    EXPECT_EQ(mark.seq, seq);
  }
  EXPECT_FALSE(next_mark(batch, from, mark));
}

TEST(Marker, IgnoresSimilarText) {
  std::string whole;
  append_mark(kMark, whole);
  std::string wrong_digit = whole;
  wrong_digit[3] = 'G';
  for (const auto& text : {std::string(), std::string("@"), std::string(40, '@'), whole.substr(1),
                           whole.substr(0, kMarkBytes - 1), wrong_digit}) {
    std::size_t from = 0;
    Mark mark;
    EXPECT_FALSE(next_mark(text, from, mark)) << text;
  }
  std::size_t from = 0;
  Mark mark;
  EXPECT_TRUE(next_mark("@@" + whole, from, mark));
}

TEST(Marker, StrokesAreAboutTwoHundredBytes) {
  for (std::uint32_t seq = 1; seq < 100; ++seq) {
    std::string stroke;
    append_stroke({1, seq, 1}, stroke);
    EXPECT_GE(stroke.size(), 150U);
    EXPECT_LE(stroke.size(), 250U);
  }
}

TEST(Marker, EachStrokeHasItsOwnPoints) {
  std::set<std::string> paths;
  for (std::uint32_t i = 0; i < 10'000; ++i) {
    std::string stroke;
    append_stroke({i / 100, i % 100, 1}, stroke);
    paths.insert(stroke.substr(stroke.find("pts")));
  }
  EXPECT_EQ(paths.size(), 10'000U);
}

}  // namespace
}  // namespace inkmesh::bench::marker_test
