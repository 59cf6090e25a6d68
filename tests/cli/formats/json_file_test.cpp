#include "cli/formats/json_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "access/encoding.h"
#include "cli/common/usage_error.h"
#include "cli/formats/drawing_file.h"
#include "cli/formats/scene.h"

namespace inkmesh::cli::json_file_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr const char* kStart = "{\n  \"type\": \"excalidraw\",\n  \"elements\": [\n";
constexpr const char* kElement = "    {\"type\": \"text\", \"text\": \"会\", \"x\": -1.5, \"locked\": false}\n";

std::string scene(const std::string& elements) {
  return kStart + elements + "  ]\n}";
}

/// What `inkmesh import` says about a file with the name f.
std::string refusal_of(const std::string& bytes) {
  try {
    const std::string text = text_of_drawing(bytes, "f");
    if (is_scene(text)) {
      read_scene(text, "f");
    } else {
      read_drawing_file(text, "f");
    }
  } catch (const UsageError& error) {
    return error.what();
  }
  return "accepted";
}

auto refused(const std::string& place, const std::string& cause) {
  return AllOf(StartsWith(place + ": "), HasSubstr(cause));
}

TEST(DamagedFile, AConflictMarkerIsNamedWithItsLine) {
  const std::string conflict = std::string("<<<<<<< HEAD\n") + kElement + "=======\n" + kElement + ">>>>>>> main\n";
  EXPECT_THAT(refusal_of(scene(conflict)), refused("f:4", "at: <<<<<<< HEAD"));
  EXPECT_THAT(refusal_of(scene(kElement + std::string("=======\r\n"))), refused("f:5", "at: ======="));
  EXPECT_THAT(refusal_of(conflict), refused("f:1", "at: <<<<<<< HEAD"));
  EXPECT_THAT(refusal_of("<svg>\n" + conflict + "</svg>"), refused("f:2", "a conflict marker"));
  EXPECT_THAT(refusal_of("{\"format\":\"inkmesh drawing\",\"version\":1}\n\n" + conflict),
              refused("f:3", "at: <<<<<<< HEAD"));
}

TEST(DamagedFile, ADrawingThatIsCutOffAnywhereHasItsErrorInTheLastLine) {
  const std::string whole = scene(kElement);
  ASSERT_EQ(refusal_of(whole), "accepted");
  for (std::size_t size = 1; size < whole.size(); ++size) {
    const std::string cut = whole.substr(0, size);
    const std::string text = cut.substr(0, cut.find_last_not_of(" \n") + 1);
    const std::string line = std::to_string(std::count(text.begin(), text.end(), '\n') + 1);
    EXPECT_THAT(refusal_of(cut),
                AllOf(StartsWith("f:" + line + ": "), ::testing::ContainsRegex("is missing|not text in UTF-8|at: f")))
        << cut;
  }
}

TEST(DamagedFile, EditsAndCrashesAreShown) {
  EXPECT_THAT(refusal_of(scene("{\"type\": \"text\"},\n")), refused("f:5", "at: ]"));
  EXPECT_THAT(refusal_of(scene("// none\n")), refused("f:4", "at: // none"));
  EXPECT_THAT(refusal_of(scene("-Infinity\n")), refused("f:4", "at: Infinity"));
  EXPECT_THAT(refusal_of("```json\n" + scene("")), refused("f:1", "at: ```json"));
  EXPECT_THAT(refusal_of("{}\r{}\r"), refused("f:1", "at: {}"));
  EXPECT_THAT(refusal_of(kStart + std::string(9, '\0')), refused("f:4", "not text"));
  EXPECT_THAT(refusal_of(scene("") + "\n" + scene("")), refused("f:6", "at: {"));
  EXPECT_THAT(refusal_of("{\"type\":\"excalidraw\",\"elements\":[]}\n{}"), refused("f:2", "at: {"));
  EXPECT_THAT(refusal_of("\n{\"format\":\"inkmesh drawing\",\n{\"data\":1}\n"), refused("f:3", "not JSON"));
  EXPECT_THAT(refusal_of(scene(kElement + std::string(",\n7\n"))), refused("f:6", "elements[1]: expected an object"));
}

TEST(DamagedFile, AnotherKindOfFileIsNamed) {
  EXPECT_THAT(refusal_of("{\n\"type\": \"excalidrawlib\",\n\"libraryItems\": []\n}"), refused("f", "a library"));
  EXPECT_THAT(refusal_of("version https://git-lfs.github.com/spec/v1\nsize 9\n"),
              refused("f:1", "at: version https://git-lfs"));
  EXPECT_THAT(refusal_of("---\n\nexcalidraw-plugin: parsed\n---\n"), refused("f:1", "not JSON"));
  EXPECT_THAT(refusal_of("\n<!DOCTYPE html>\n<html><svg></svg></html>"), refused("f", "a web page"));
}

TEST(DamagedFile, APictureWithADamagedDrawingIsNotOneWithoutADrawing) {
  using namespace std::string_literals;
  std::string svg = "<svg>\n<!-- payload-start -->\n\t";
  access::append_base64(svg, scene(kElement));
  EXPECT_EQ(refusal_of(svg + "\n<!-- payload-end --></svg>"), "accepted");
  EXPECT_THAT(refusal_of(svg.substr(0, svg.size() - 8)), refused("f:2", "damaged or cut off"));
  const std::string png = "\x89PNG\r\n\x1a\n\0\0\0\x1ftEXtapplication/vnd.excalidraw+json"s;
  EXPECT_THAT(refusal_of(png), refused("f", "the picture is cut off"));
  EXPECT_THAT(refusal_of(png + "1234"), refused("f", "damaged"));
}

}  // namespace
}  // namespace inkmesh::cli::json_file_test
