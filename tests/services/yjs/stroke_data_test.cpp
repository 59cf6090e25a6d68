#include "services/yjs/stroke_data.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "inkmesh/types.h"

namespace inkmesh::yjs::stroke_data_test {
namespace {

using Outcome = UpdateCollector::Outcome;

constexpr std::size_t kRoom = 1 << 20;

std::string bytes_of(std::size_t size) {
  std::string bytes(size, '\0');
  for (std::size_t i = 0; i < size; ++i)
    bytes[i] = static_cast<char>(i * 7 + i / 256);
  return bytes;
}

TEST(StrokeData, AnUpdateComesBack) {
  for (const std::size_t size : {std::size_t{1}, std::size_t{2}, std::size_t{3}, kStrokeUpdateBytes,
                                 kStrokeUpdateBytes + 1, 5 * kStrokeUpdateBytes}) {
    const std::string update = bytes_of(size);
    const std::vector<std::string> strokes = to_stroke_data(update, "5k2m9x1q");
    EXPECT_EQ(strokes.size(), (size + kStrokeUpdateBytes - 1) / kStrokeUpdateBytes);
    UpdateCollector collector(kRoom);
    std::vector<std::uint64_t> numbers;
    for (std::size_t i = 0; i < strokes.size(); ++i) {
      EXPECT_LE(strokes[i].size(), kDataBytesMax);
      numbers.push_back(10 + i);
      const auto result = collector.take(strokes[i], "ws1~a", 10 + i, 0);
      if (i + 1 < strokes.size()) {
        ASSERT_EQ(result.outcome, Outcome::part);
        EXPECT_GT(collector.bytes(), 0U);
      } else {
        ASSERT_EQ(result.outcome, Outcome::update);
        EXPECT_EQ(result.update, update);
        EXPECT_EQ(result.strokes, numbers);
      }
    }
    EXPECT_EQ(collector.bytes(), 0U);
  }
}

TEST(StrokeData, HasTheFormThatIsDescribed) {
  EXPECT_EQ(to_stroke_data("abc", "x"), (std::vector<std::string>{R"("YWJj")"}));
  const auto parts = to_stroke_data(std::string(kStrokeUpdateBytes, '\0') + "abc", "x");
  ASSERT_EQ(parts.size(), 2U);
  EXPECT_EQ(parts[1], R"({"u":"x","i":1,"n":2,"b":"YWJj"})");
}

TEST(StrokeData, UpdatesOfSeveralOriginsAreCollectedAtOnce) {
  const auto parts = to_stroke_data(bytes_of(2 * kStrokeUpdateBytes), "x");
  UpdateCollector collector(kRoom);
  EXPECT_EQ(collector.take(parts[0], "ws1~a", 1, 5).outcome, Outcome::part);
  EXPECT_EQ(collector.take(parts[0], "ws2~b", 2, 6).outcome, Outcome::part);
  ASSERT_EQ(collector.unfinished().size(), 2U);
  EXPECT_EQ(collector.take(parts[1], "ws1~a", 3, 7).strokes, (std::vector<std::uint64_t>{1, 3}));
  ASSERT_EQ(collector.unfinished().size(), 1U);
  EXPECT_EQ(collector.unfinished()[0].since_ms, 6U);
  EXPECT_EQ(collector.unfinished()[0].strokes, (std::vector<std::uint64_t>{2}));
}

TEST(StrokeData, OtherStrokesAreUseless) {
  UpdateCollector collector(kRoom);
  for (const char* data :
       {"", "7", "null", "[]", "{}", R"("a")", R"("\u0041AAA")", R"("YWJj)", R"({"u":"x","i":1,"n":2,"b":"YWJj"})",
        R"({"u":"x","i":0,"n":0,"b":"YWJj"})", R"({"u":"","i":0,"n":2,"b":"YWJj"})", R"({"u":"x","i":0,"n":2,"b":""})",
        R"({"u":"x","i":0,"n":2,"b":7})", R"({"u":7,"i":0,"n":2,"b":"YWJj"})", R"({"u":"x","i":-1,"n":2,"b":"YWJj"})",
        R"({"u":"x","i":0,"n":2.5,"b":"YWJj"})", R"({"u":"x","i":0,"n":2,"b":"YWJj"}x)",
        R"({"type":"line","points":[[1,2],[3,4]]})"}) {
    EXPECT_EQ(collector.take(data, "ws1~a", 1, 0).outcome, Outcome::useless) << data;
  }
  EXPECT_EQ(collector.bytes(), 0U);
}

TEST(StrokeData, ALostPartMakesTheOthersUseless) {
  const auto parts = to_stroke_data(bytes_of(3 * kStrokeUpdateBytes), "x");
  UpdateCollector collector(kRoom);
  EXPECT_EQ(collector.take(parts[0], "ws1~a", 1, 0).outcome, Outcome::part);
  EXPECT_EQ(collector.take(parts[2], "ws1~a", 3, 0).outcome, Outcome::useless);
  EXPECT_EQ(collector.unfinished().size(), 1U);
}

TEST(StrokeData, AnUpdateThatWasNeverFinishedMakesRoom) {
  const auto parts = to_stroke_data(bytes_of(2 * kStrokeUpdateBytes), "x");
  UpdateCollector collector(3 * kStrokeUpdateBytes);
  for (const char* const origin : {"ws3~a", "ws2~a", "ws1~a"})
    EXPECT_EQ(collector.take(parts[0], origin, 1, 0).outcome, Outcome::part);
  EXPECT_EQ(collector.take(parts[1], "ws1~a", 2, 0).outcome, Outcome::update);
}

TEST(StrokeData, PartsHaveALimit) {
  const auto parts = to_stroke_data(bytes_of(3 * kStrokeUpdateBytes), "x");
  UpdateCollector collector(2 * kStrokeUpdateBytes);
  EXPECT_EQ(collector.take(parts[0], "ws1~a", 1, 0).outcome, Outcome::part);
  EXPECT_EQ(collector.take(parts[1], "ws1~a", 2, 0).outcome, Outcome::full);
  EXPECT_EQ(collector.take(parts[2], "ws1~a", 3, 0).outcome, Outcome::useless);
  EXPECT_EQ(collector.bytes(), 0U);
}

}  // namespace
}  // namespace inkmesh::yjs::stroke_data_test
