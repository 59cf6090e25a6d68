#include "cli/formats/drawing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <map>
#include <random>
#include <set>
#include <stdexcept>
#include <string>
#include <tuple>
#include <vector>

#include "cli/common/usage_error.h"
#include "cli/formats/drawing_file.h"

namespace inkmesh::cli::drawing_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string stroke(Seq seq) {
  const std::string number = std::to_string(seq);
  return R"({"origin":"a~1","seq":)" + number + R"(,"ts":)" + number + R"(,"client":"ann","op":)" + number +
         R"(,"data":)" + number + "}";
}

Drawing drawing_of(const std::vector<std::string>& entries) {
  Drawing drawing;
  for (const std::string& entry : entries) {
    const auto object = slice_object(entry);
    EXPECT_TRUE(object) << entry;
    if (object) drawing.take(*object);
  }
  return drawing;
}

TEST(Drawing, AnEntryKeepsItsBytesOnOneLine) {
  auto strokes =
      drawing_of(
          {"{\"type\":\"stroke\",\"channel\":\"c\",\"origin\":\"a~1\",\"seq\":1,\"ts\":1,\"client\":\"ann\",\"op\":1,"
           "\"data\":[1.50,\n2],\"user\":\"u\"}"})
          .take_painted()
          .loaded();
  ASSERT_EQ(strokes.size(), 1U);
  EXPECT_EQ(strokes[0].json, R"({"origin":"a~1","seq":1,"ts":1,"client":"ann","op":1,"data":[1.50, 2],"user":"u"})");
}

TEST(Drawing, RefusesRemovalsThatItCannotRead) {
  for (const char* removes : {"7", R"({"a~1":1})", R"({"a~1":[[1]]})", R"({"a~1":[[3,2]]})", R"({"a~1":[["1",2]]})"}) {
    const std::string entry = R"({"origin":"b~1","seq":1,"removes":)" + std::string(removes) + "}";
    Drawing drawing;
    EXPECT_THROW(drawing.take(*slice_object(entry)), std::runtime_error) << removes;
  }
}

struct Entry {
  std::tuple<TimeUs, Origin, Seq> place;
  Op op = 0;
  unsigned shape = 0;
  bool has_fields = false;
  std::tuple<Origin, Seq, Seq> removes;

  std::string json() const {
    const auto& [ts, origin, seq] = place;
    const auto& [named, first, last] = removes;
    return R"({"origin":")" + origin + R"(","seq":)" + std::to_string(seq) + R"(,"ts":)" + std::to_string(ts) +
           R"(,"client":"ann","op":)" + std::to_string(op) + R"(,"data":)" +
           (has_fields ? R"({"$shape":"s","fields":{}})" : "1") + R"(,"removes":{")" + named + "\":[[" +
           std::to_string(first) + "," + std::to_string(last) + "]],\"" + std::to_string(shape) +
           "-1~replaced\":[[1,1]]}}";
  }
};

/// By the rules of the protocol, all in memory.
std::vector<std::string> painted_of(std::vector<Entry> entries) {
  std::sort(entries.begin(), entries.end(), [](const Entry& a, const Entry& b) { return a.place < b.place; });
  std::set<std::pair<Origin, Seq>> removed;
  for (const Entry& entry : entries) {
    for (auto [origin, seq, last] = entry.removes; seq <= last; ++seq)
      removed.emplace(origin, seq);
  }
  std::set<Op> used;
  for (const Entry& entry : entries) {
    if (removed.count({std::get<1>(entry.place), std::get<2>(entry.place)}) > 0) used.insert(entry.op);
  }
  std::vector<const Entry*> shown;
  std::map<unsigned, const Entry*> newest;
  for (const Entry& entry : entries) {
    if (used.insert(entry.op).second) newest[entry.shape] = shown.emplace_back(&entry);
  }
  std::vector<std::string> painted;
  for (const Entry* const entry : shown) {
    if (entry->has_fields || newest[entry->shape] == entry) painted.push_back(entry->json());
  }
  return painted;
}

TEST(Drawing, PaintsRandomHistoriesOfAnySizeByTheRules) {
  std::mt19937 random(3);
  const std::vector<Origin> origins = {"a~1", "a~10", "b~1"};
  for (const unsigned count : {1U, 3U, 10U, 10U, 30U, 30U, 300U, 30'000U}) {
    const auto below = [&random](unsigned end) { return static_cast<unsigned>(random() % end); };
    std::vector<Entry> entries;
    for (Seq i = 0; i < count; ++i) {
      const Seq first = 1 + below(2 * count);
      entries.push_back({{below(count), origins[i % 3], 1 + i / 3},
                         1 + below(2 * count),
                         below(count),
                         below(4) == 0,
                         {origins[below(3)], first, first + below(3)}});
    }
    std::shuffle(entries.begin(), entries.end(), random);
    Drawing drawing;
    for (const Entry& entry : entries)
      drawing.take(slice_object(entry.json()).value());
    std::vector<std::string> painted;
    drawing.take_painted().for_each([&](const DrawnStroke& drawn) { painted.push_back(drawn.json); });
    ASSERT_EQ(painted, painted_of(entries)) << count;
  }
}

TEST(FilesOfADrawing, AreThoseThatTheStrokesName) {
  const std::string image(64, 'a');
  const std::string other(64, 'b');
  const auto entry = [](const std::string& seq, const std::string& data) {
    return R"({"origin":"a~1","seq":)" + seq + R"(,"client":"ann","op":)" + seq + R"(,"data":)" + data + "}";
  };
  Drawing drawing = drawing_of({entry("1", R"({"f":{"id":"7","hash":")" + image + "\"}}"),
                                entry("2", "[\"" + other + "\",\"" + image + "\"]"),
                                entry("3", "\"not " + std::string(64, 'c') + "\"")});
  EXPECT_THAT(names_of_files(drawing.take_painted()), ElementsAre(image, other));
}

TEST(Removals, NameEverythingUpToACursorInParts) {
  EXPECT_TRUE(removals_up_to({}).empty());
  EXPECT_THAT(removals_up_to(Cursor({{"b~1", 7}, {"a~1", 42}})), ElementsAre(R"({"a~1":[[1,42]],"b~1":[[1,7]]})"));
  Cursor::Map many;
  for (int epoch = 0; epoch < 3'000; ++epoch)
    many.emplace_back("ws1~" + std::to_string(10'000'000 + epoch), kNumberMax);
  std::size_t named = 0;
  const auto removals = removals_up_to(Cursor(many));
  for (const std::string& removes : removals) {
    EXPECT_LE(removes.size(), 48U * 1024);
    const auto origins = slice_object(removes);
    ASSERT_TRUE(origins);
    named += origins->members().size();
  }
  EXPECT_EQ(named, many.size());
  EXPECT_EQ(removals.size(), 3U);
}

const std::string kNameOfTest = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";
const std::string kLineOfTest = R"({"file":")" + kNameOfTest + R"(","type":"text/plain","base64":"dGVzdA=="})";

std::vector<std::string> strokes_in(const DrawingContent& content) {
  std::vector<std::string> strokes;
  for (Spool::Reader reader(content.strokes); const auto data = reader.next();)
    strokes.emplace_back(*data);
  EXPECT_EQ(strokes.size(), content.stroke_count);
  return strokes;
}

class DrawingFileTest : public ::testing::Test {
 protected:
  DrawingFileTest() : folder_(::testing::TempDir() + "/inkmesh_drawing_XXXXXX") {
    EXPECT_NE(::mkdtemp(folder_.data()), nullptr);
    path_ = folder_ + "/drawing.jsonl";
  }
  ~DrawingFileTest() override {
    ::unlink(path_.c_str());
    ::rmdir(folder_.c_str());
  }

  std::string text() const {
    std::ifstream in(path_, std::ios::binary);
    return {std::istreambuf_iterator<char>(in), {}};
  }

  std::string folder_;
  std::string path_;
};

TEST_F(DrawingFileTest, ASavedDrawingCanBeRead) {
  WholeDrawing drawing;
  drawing.strokes = drawing_of({stroke(1), stroke(2)}).take_painted();
  drawing.files.add({kNameOfTest, "text/plain", "test"});
  drawing.complete = true;
  DrawingFile(path_).save("drawing_demo", drawing);
  const std::string written = text();
  EXPECT_THAT(written, HasSubstr(R"({"format":"inkmesh drawing","version":1,"channel":"drawing_demo","time":"20)"));
  EXPECT_THAT(written, HasSubstr("Z\",\"strokes\":2,\"files\":1,\"complete\":true}\n" + kLineOfTest + "\n" + stroke(1) +
                                 "\n" + stroke(2) + "\n"));
  const DrawingContent content = read_drawing_file(written, "f");
  EXPECT_THAT(strokes_in(content), ElementsAre("1", "2"));
  ASSERT_EQ(content.files.size(), 1U);
  content.files.for_each([](const DrawnFile& file) {
    EXPECT_EQ(file.type, "text/plain");
    EXPECT_EQ(file.bytes, "test");
  });
}

TEST_F(DrawingFileTest, AFileThatExistsIsKept) {
  std::ofstream(path_) << "copy";
  EXPECT_THROW(DrawingFile{path_}, UsageError);
  EXPECT_EQ(text(), "copy");
}

TEST_F(DrawingFileTest, WithoutADrawingThereIsNoFile) {
  { const DrawingFile file(path_); }
  EXPECT_NE(::access(path_.c_str(), F_OK), 0);
}

std::string refusal_of(const std::string& text) {
  try {
    read_drawing_file(text, "f");
  } catch (const UsageError& error) {
    return error.what();
  }
  return "accepted";
}

const std::string kFirstLine = "{\"format\":\"inkmesh drawing\",\"version\":1}\n";

TEST(ReadDrawingFile, AcceptsBlankLinesAndAMissingLineEnd) {
  EXPECT_THAT(strokes_in(read_drawing_file(kFirstLine + "{\"data\":[1.50]}\r\n\n{\"seq\":7,\"data\":null}", "f")),
              ElementsAre("[1.50]", "null"));
  EXPECT_TRUE(strokes_in(read_drawing_file(kFirstLine, "f")).empty());
}

TEST(DrawingReader, TakesPartsThatEndAnywhere) {
  const std::string text = "\n" + kFirstLine + kLineOfTest + "\r\n{\"data\":\"会\"}\n\n{\"data\":2}";
  for (std::size_t cut = 0; cut <= text.size(); ++cut) {
    DrawingReader reader("f");
    reader.take(text.substr(0, cut));
    reader.take(text.substr(cut));
    const DrawingContent content = reader.finish();
    EXPECT_THAT(strokes_in(content), ElementsAre("\"会\"", "2"));
    EXPECT_EQ(content.files.size(), 1U);
  }
}

TEST(DrawingReader, RefusesALineWithoutAnEnd) {
  DrawingReader reader("f");
  reader.take(kFirstLine);
  EXPECT_THAT([&] { reader.take(std::string((64U << 20U) + 1, ' ')); },
              ::testing::ThrowsMessage<UsageError>(HasSubstr("f:2: expected a line of at most 64 MiB")));
}

TEST(ReadDrawingFile, NamesLineFieldAndWhatWasExpected) {
  EXPECT_EQ(refusal_of(kFirstLine + "{\"data\":1}\n{\"dota\":1}\n7\n{\"data\":}\n"),
            "f:3: data: expected the data of a stroke, found nothing\n"
            "f:4: expected a JSON object, found 7\n"
            "f:5: expected a JSON object, found no JSON: expected a value (byte 9) at: }");
  EXPECT_EQ(refusal_of(kFirstLine + "{\"data\":\"" + std::string(70'000, 'x') + "\"}"),
            "f:2: data: expected at most 65536 bytes, found 70002");
  EXPECT_EQ(refusal_of(kFirstLine + "{\"data\":" + std::string(65, '[') + std::string(65, ']') + "}"),
            "f:2: data: expected at most 64 levels of nesting, found more");
  EXPECT_EQ(refusal_of(kFirstLine + "{\"data\":" + std::string(64, '[') + std::string(64, ']') + "}"), "accepted");
}

TEST(ReadDrawingFile, ChecksTheBytesOfFiles) {
  EXPECT_EQ(refusal_of(kFirstLine + kLineOfTest), "accepted");
  EXPECT_EQ(refusal_of(kFirstLine + R"({"file":"x","type":"text/plain","base64":"dGVzdA=="})"),
            "f:2: file: expected " + kNameOfTest + ", the SHA-256 of the bytes, found x");
  EXPECT_EQ(refusal_of(kFirstLine + R"({"file":"x","type":"text/plain","base64":"dGVz?A=="})"),
            R"(f:2: base64: expected the bytes of a file, found "dGVz?A==")");
  EXPECT_EQ(refusal_of(kFirstLine + R"({"file":")" + kNameOfTest + R"(","type":"a\r\nb: c","base64":"dGVzdA=="})"),
            R"(f:2: type: expected up to 100 characters such as image/png, found "a\r\nb: c")");
}

TEST(ReadDrawingFile, ShowsTheFirstMistakesOfMany) {
  std::string text = kFirstLine;
  for (int i = 0; i < 25; ++i)
    text += "{}\n";
  const std::string refusal = refusal_of(text);
  EXPECT_THAT(refusal, HasSubstr("f:11: data"));
  EXPECT_THAT(refusal, ::testing::Not(HasSubstr("f:12")));
  EXPECT_THAT(refusal, HasSubstr("and 15 more errors"));
}

TEST(ReadDrawingFile, RefusesOtherFilesAndCutOnes) {
  for (const char* other : {"", "\n", "{\"t\":\"pen\"}\n", "[1,2]", "{\"format\":\"png\"}"}) {
    EXPECT_THAT(refusal_of(other), HasSubstr("f:1: format: expected \"inkmesh drawing\"")) << other;
  }
  EXPECT_THAT(refusal_of("{\"format\":\"inkmesh drawing\",\"version\":2}\n"),
              HasSubstr("f:1: version: expected 1, found 2"));
  const std::string three =
      "{\"format\":\"inkmesh drawing\",\"version\":1,\"strokes\":3}\n{\"data\":1}\n{\"data\":2}\n";
  EXPECT_THAT(refusal_of(three), HasSubstr("f:1: strokes: expected 3 strokes, found 2: a part of the file is missing"));
  EXPECT_EQ(refusal_of(three + "{\"data\":3}\n"), "accepted");
}

}  // namespace
}  // namespace inkmesh::cli::drawing_test
