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

using ::testing::StartsWith;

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
