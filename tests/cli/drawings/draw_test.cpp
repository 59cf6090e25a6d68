#include "cli/drawings/draw.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "cli/common/usage_error.h"

namespace inkmesh::cli::draw_test {
namespace {

using Clock = Publisher::Clock;
using std::chrono::milliseconds;
using ::testing::StartsWith;

const Clock::time_point kStart = Clock::time_point{} + std::chrono::hours(1);

std::string ack(Op op, const std::string& more = "") {
  return R"({"type":"ack","id":)" + std::to_string(op) +
         R"(,"channel":"c","origin":"ws1~5k2m9x1q","seq":1,"ts":1,"copies":2)" + more + "}";
}

std::string error(const std::string& id, const std::string& code, unsigned retry_ms) {
  return R"({"type":"error",)" + id + R"("code":")" + code + R"(","message":"why","retry_ms":)" +
         std::to_string(retry_ms) + "}";
}

TEST(Publisher, NumbersStrokesAndCountsAcknowledgements) {
  Publisher publisher("c");
  publisher.set_rate(1000);
  ASSERT_TRUE(publisher.has_room(kStart));
  EXPECT_EQ(publisher.publish("[1.50]"), R"({"type":"publish","id":1,"channel":"c","op":1,"data":[1.50]})");
  EXPECT_EQ(publisher.outstanding(), 1U);
  publisher.take(ack(1, R"(,"duplicate":true)"), kStart);
  publisher.take(ack(1), kStart);
  publisher.take(ack(77), kStart);
  EXPECT_EQ(publisher.outstanding(), 0U);
  EXPECT_EQ(publisher.counts().acked, 1U);
  EXPECT_EQ(publisher.counts().duplicates, 1U);
  EXPECT_EQ(publisher.counts().copies_min, 2U);
}

TEST(Publisher, TheWindowLimitsOutstandingStrokes) {
  Publisher publisher("c", 2);
  publisher.set_rate(1e6);
  auto now = kStart;
  int sent = 0;
  for (int i = 0; i < 10; ++i, now += milliseconds(10)) {
    if (!publisher.has_room(now)) continue;
    publisher.publish("1");
    ++sent;
  }
  EXPECT_EQ(sent, 2);
  publisher.take(ack(1), now);
  EXPECT_TRUE(publisher.has_room(now));
}

TEST(Publisher, ObservesTheRate) {
  Publisher publisher("c", 100'000);
  publisher.set_rate(200);
  int sent = 0;
  for (int ms = 0; ms < 10'000; ++ms) {
    while (publisher.has_room(kStart + milliseconds(ms))) {
      publisher.publish("1");
      ++sent;
    }
  }
  EXPECT_GE(sent, 1990);
  EXPECT_LE(sent, 2011);
}

TEST(Publisher, RepeatsEachOutstandingStrokeOnceAfterALostConnection) {
  Publisher publisher("c");
  publisher.set_rate(1e6);
  auto now = kStart;
  for (int i = 0; i < 3; ++i) {
    now += milliseconds(1);
    ASSERT_TRUE(publisher.has_room(now));
    publisher.publish(std::to_string(i));
  }
  publisher.take(ack(2), now);
  publisher.connection_lost(now);
  EXPECT_EQ(publisher.repeat(now += milliseconds(1)),
            R"({"type":"publish","id":1,"channel":"c","op":1,"retry":true,"data":0})");
  EXPECT_EQ(publisher.repeat(now += milliseconds(1)),
            R"({"type":"publish","id":3,"channel":"c","op":3,"retry":true,"data":2})");
  EXPECT_EQ(publisher.repeat(now += milliseconds(1)), std::nullopt);
  EXPECT_EQ(publisher.counts().resent, 2U);
}

TEST(Publisher, WaitsForTheTimeThatTheNodeNames) {
  Publisher publisher("c");
  publisher.set_rate(1e6);
  ASSERT_TRUE(publisher.has_room(kStart));
  publisher.publish("0");
  publisher.take(error(R"("id":1,)", "rate_limited", 500), kStart);
  EXPECT_FALSE(publisher.has_room(kStart + milliseconds(499)));
  EXPECT_EQ(publisher.repeat(kStart + milliseconds(499)), std::nullopt);
  EXPECT_NE(publisher.repeat(kStart + milliseconds(500)), std::nullopt);
  EXPECT_EQ(publisher.repeat(kStart + milliseconds(501)), std::nullopt) << "an answer is expected";
  EXPECT_EQ(publisher.outstanding(), 1U);
}

TEST(Publisher, AFinalRefusalNamesTheStroke) {
  Publisher publisher("c");
  publisher.set_rate(1e6);
  ASSERT_TRUE(publisher.has_room(kStart));
  publisher.publish("0");
  try {
    publisher.take(error(R"("id":1,)", "op_reused", 0), kStart);
    FAIL() << "accepted";
  } catch (const std::runtime_error& refused) {
    EXPECT_STREQ(refused.what(), "stroke 1: op_reused: why (this --client has drawn here before: choose another name)");
  }
  EXPECT_THROW(publisher.take(error("", "unauthorized", 0), kStart), std::runtime_error);
  EXPECT_THROW(publisher.take(error(R"("id":1,)", "storage_full", 1000), kStart), std::runtime_error);
}

class StrokeSourceTest : public ::testing::Test {
 protected:
  void SetUp() override {
    char path[] = "/tmp/inkmesh_strokes_XXXXXX";
    const int fd = ::mkstemp(path);
    ASSERT_GE(fd, 0);
    ::close(fd);
    path_ = path;
  }
  void TearDown() override {
    ::unlink(path_.c_str());
  }

  std::vector<std::string> strokes_of(const std::string& text) {
    std::ofstream(path_, std::ios::binary) << text;
    StrokeSource source(path_);
    std::vector<std::string> strokes;
    while (!source.ended()) {
      if (auto stroke = source.next()) strokes.push_back(std::move(*stroke));
    }
    return strokes;
  }

  std::string refusal_of(const std::string& text) {
    try {
      strokes_of(text);
    } catch (const UsageError& error) {
      return std::string(error.what()).substr(path_.size());
    }
    return "accepted";
  }

  std::string path_;
};

using Strokes = std::vector<std::string>;

TEST_F(StrokeSourceTest, EachLineIsAStroke) {
  EXPECT_EQ(strokes_of("{\"n\":1.50}\n\n  \"x\" \r\n7"), (Strokes{"{\"n\":1.50}", "\"x\"", "7"}));
  EXPECT_EQ(strokes_of(""), Strokes{});
  EXPECT_EQ(strokes_of("\n\n"), Strokes{});
}

TEST_F(StrokeSourceTest, EachElementOfAnArrayIsAStroke) {
  EXPECT_EQ(strokes_of("[{\"n\":1},{\"n\":2}]"), (Strokes{"{\"n\":1}", "{\"n\":2}"}));
  EXPECT_EQ(strokes_of("[\n  {\"n\": 1},\n  {\"n\": 2}\n]\n"), (Strokes{"{\"n\": 1}", "{\"n\": 2}"}));
}

TEST_F(StrokeSourceTest, OneObjectCanHaveManyLines) {
  EXPECT_EQ(strokes_of("{\n  \"n\": 1\n}\n"), (Strokes{"{\n  \"n\": 1\n}"}));
}

TEST_F(StrokeSourceTest, ReadsLongFiles) {
  std::string text;
  for (int i = 0; i < 50'000; ++i)
    text += std::to_string(i) + "\n";
  const auto strokes = strokes_of(text);
  ASSERT_EQ(strokes.size(), 50'000U);
  EXPECT_EQ(strokes.back(), "49999");
}

TEST_F(StrokeSourceTest, AFileMayBeLongerThanTheLongestValue) {
  const std::string line = '"' + std::string(1000, 'x') + "\"\n";
  std::ofstream file(path_, std::ios::binary);
  for (int i = 0; i < 70'000; ++i)
    file << line;
  file.close();
  StrokeSource source(path_);
  for (int i = 0; i < 2000; ++i)
    ASSERT_TRUE(source.next());
}

TEST_F(StrokeSourceTest, RefusalsHaveTheLineNumber) {
  EXPECT_EQ(refusal_of("1\n{\"a\":}\n"), ":2: not JSON: expected a value (byte 6) at: }");
  EXPECT_EQ(refusal_of("1\n\"" + std::string(70'000, 'x') + "\"\n"), ":2: a stroke of 70002 bytes; at most 65536");
  EXPECT_EQ(refusal_of("{\n\"n\": 1\n"), ":2: not JSON: expected ',' or '}' (byte 7), but the rest is missing");
  EXPECT_THAT(refusal_of("\n[\n1,\n<<<<<<< HEAD\n2\n]"),
              StartsWith(":4: not JSON: expected a value (byte 1) at: <<<<<<< HEAD"));
  EXPECT_THAT(refusal_of("<<<<<<< HEAD\n1\n"), StartsWith(":1: not JSON: expected a value (byte 1) at: <<<<<<< HEAD"));
  EXPECT_THAT(refusal_of("{\"n\":\n{\"n\":2}\n{\"n\":3}\n"), StartsWith(":3: not JSON"));
  EXPECT_THAT(refusal_of("\n[\n1,\n\"" + std::string(70'000, 'x') + "\"]"), StartsWith(":4: a stroke of 70002 bytes"));
  EXPECT_THAT(refusal_of("1\n" + std::string(99, '[') + std::string(99, ']')), StartsWith(":2: expected at most"));
}

TEST_F(StrokeSourceTest, RefusesLibrariesOfExcalidraw) {
  EXPECT_THAT(refusal_of("{\n\"type\": \"excalidrawlib\",\n\"libraryItems\": []\n}"), StartsWith(":1: a library of"));
  EXPECT_THAT(refusal_of("1\n{\"type\":\"excalidrawlib\",\"library\":[]}"), StartsWith(":2: a library of"));
  EXPECT_EQ(strokes_of(R"({"text":"excalidrawlib"})").size(), 1U);
}

TEST_F(StrokeSourceTest, RecognizesDrawingsOfExcalidraw) {
  const std::string png = "\x89PNG\r\n\x1a\n more";
  const std::string svg = "<svg>\n<!-- payload-type:application/vnd.excalidraw+json -->\n</svg>";
  for (const std::string& text : {std::string("\n{\n\"type\": \"excalidraw\", \"elements\": []}"), png, svg}) {
    try {
      strokes_of(text);
      ADD_FAILURE() << "accepted as strokes: " << text;
    } catch (const OtherDrawing& found) {
      EXPECT_EQ(found.bytes, text);
    }
  }
  EXPECT_EQ(refusal_of("1\n{\"type\":\"excalidraw\",\"elements\":[]}"),
            ":2: a drawing of Excalidraw behind strokes. 'inkmesh import' draws it from a file of its own");
}

TEST_F(StrokeSourceTest, ReadsWhatWindowsSaves) {
  using namespace std::string_literals;
  EXPECT_EQ(strokes_of("\xEF\xBB\xBF\r\n1\r\n\"\xC3\xA4\"\r\n"), (Strokes{"1", "\"\xC3\xA4\""}));
  EXPECT_EQ(strokes_of("\xFF\xFE\"\0\xE4\0\"\0\n\0"s), (Strokes{"\"\xC3\xA4\""}));
  EXPECT_THAT(refusal_of("1\n\"\xE4\"\n"), StartsWith(":2: not text in UTF-8 or UTF-16"));
  EXPECT_THAT(refusal_of("1\n\"\xE4\""), StartsWith(":2: not JSON: a string that is not UTF-8"));
}

TEST_F(StrokeSourceTest, RefusesExportedDrawings) {
  EXPECT_EQ(refusal_of(R"({"format":"inkmesh drawing","version":1})"),
            ":1: an exported drawing. 'inkmesh import' draws it");
}

TEST_F(StrokeSourceTest, RefusesPathsThatAreNoFile) {
  EXPECT_THROW(StrokeSource("/nowhere/strokes.jsonl"), UsageError);
  EXPECT_THROW(StrokeSource("/tmp"), UsageError);
}

TEST_F(StrokeSourceTest, DoesNotWaitForAPipe) {
  int ends[2];
  ASSERT_EQ(::pipe(ends), 0);
  const std::string path = "/proc/self/fd/" + std::to_string(ends[0]);
  StrokeSource source(path);
  EXPECT_EQ(source.next(), std::nullopt);
  EXPECT_FALSE(source.ended());
  ASSERT_EQ(::write(ends[1], "1\n2", 3), 3);
  EXPECT_EQ(source.next(), "1");
  EXPECT_EQ(source.next(), std::nullopt) << "half a line";
  ASSERT_EQ(::write(ends[1], "3\n", 2), 2);
  EXPECT_EQ(source.next(), "23");
  ::close(ends[1]);
  EXPECT_EQ(source.next(), std::nullopt);
  EXPECT_TRUE(source.ended());
  EXPECT_LT(source.progress(), 0);
  ::close(ends[0]);
}

}  // namespace
}  // namespace inkmesh::cli::draw_test
