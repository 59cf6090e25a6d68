#include "cli/formats/scene.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "cli/common/json_slice.h"
#include "cli/common/usage_error.h"

namespace inkmesh::cli::scene_test {
namespace {

using ::testing::HasSubstr;

std::string drawing(const std::string& elements, const std::string& more = "") {
  return R"({"type": "excalidraw", "version": 2, "elements": [)" + elements + "]" + more + "}";
}

std::string refusal_of(const std::string& text) {
  try {
    read_scene(text, "plan.excalidraw");
  } catch (const UsageError& error) {
    return error.what();
  }
  return "accepted";
}

TEST(Scene, HasTheElementsAsBoardsStoreThem) {
  const Scene scene = read_scene(drawing(R"({
    "id": "r1", "type": "rectangle", "x": 1.50, "text": "a  \" b",
    "version": 7, "versionNonce": 9, "index": "a1", "isDeleted": false
  }, {"id": "gone", "type": "ellipse", "isDeleted": true})",
                                         R"(, "appState": {"viewBackgroundColor": "#fdf8f6"})"),
                                 "plan.excalidraw");
  ASSERT_EQ(scene.elements.size(), 1U);
  EXPECT_EQ(
      scene.elements[0].data(),
      R"({"e":{"id":"r1","text":"a  \" b","type":"rectangle","x":1.50,"index":"a1","version":7,"versionNonce":9}})");
  EXPECT_EQ(scene.background, "#fdf8f6");
}

TEST(Scene, MissingAndRepeatedIdsAreMade) {
  const Scene scene = read_scene(drawing(R"({"type":"text"},{"id":"a","type":"text"},{"id":"a","type":"text"})"), "");
  ASSERT_EQ(scene.elements.size(), 3U);
  EXPECT_EQ(scene.elements[0].id, "element-0");
  EXPECT_EQ(scene.elements[1].id, "a");
  EXPECT_EQ(scene.elements[2].id, "a-2");
}

TEST(Scene, AnElementLooksTheSameAfterExcalidrawHasSavedItAgain) {
  const auto element = element_of(R"({"id":"a","type":"text","x":1,"link":null,"version":3,"updated":5})");
  const auto saved = element_of(R"({"version":4,"updated":6,"x":1,"type":"text","id":"a","groupIds":[]})");
  const auto moved = element_of(R"({"id":"a","type":"text","x":2,"version":3})");
  EXPECT_EQ(element->look(), saved->look());
  EXPECT_NE(element->look(), moved->look());
}

TEST(Scene, HasTheImagesThatItsElementsShow) {
  const std::string elements = R"({"id":"a","type":"image","fileId":"f1"},{"id":"b","type":"image","fileId":"f1"},
    {"id":"c","type":"image","fileId":"f2"},{"id":"d","type":"image","fileId":"lost"})";
  const Scene scene = read_scene(drawing(elements, R"(,"files":{
    "f1":{"id":"f1","mimeType":"image/png","dataURL":"data:image/png;base64,dGVzdA=="},
    "f2":{"id":"f2","mimeType":"image/svg+xml","dataURL":"data:image/svg+xml,%3Csvg/%3E"},
    "unused":{"id":"unused","mimeType":"image/png","dataURL":"data:image/png;base64,AAAA"}})"),
                                 "plan.excalidraw");
  ASSERT_EQ(scene.files.size(), 2U);
  EXPECT_EQ(scene.files[0].id, "f1");
  EXPECT_EQ(scene.files[0].file.name, "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08");
  EXPECT_EQ(scene.files[0].file.type, "image/png");
  EXPECT_EQ(scene.files[1].file.bytes, "<svg/>");
  EXPECT_EQ(scene.files_missing, 1U);
}

TEST(Scene, LongLinesLoseThePointsThatShowTheLeast) {
  std::string points;
  std::string pressures;
  for (int i = 0; i < 20'000; ++i) {
    points += (i > 0 ? ",[" : "[") + std::to_string(i) + ".123456789," + std::to_string(i % 7) + ".0001]";
    pressures += i > 0 ? ",0.5" : "0.5";
  }
  const std::string line =
      R"({"id":"a","type":"freedraw","points":[)" + points + R"(],"pressures":[)" + pressures + "]}";
  const Scene scene = read_scene(drawing(line), "");
  ASSERT_EQ(scene.elements.size(), 1U);
  EXPECT_LT(scene.elements[0].data().size(), 60'100U);
  const auto kept = slice_array(scene.elements[0].properties.at("points"));
  const auto forces = slice_array(scene.elements[0].properties.at("pressures"));
  ASSERT_TRUE(kept && forces);
  EXPECT_GT(kept->size(), 1U);
  EXPECT_EQ(kept->size(), forces->size());
  EXPECT_EQ(kept->front(), "[0.12,0]");
  EXPECT_EQ(kept->back(), "[19999.12,0]");
}

TEST(Scene, NamesTheElementsThatABoardCannotStore) {
  EXPECT_THAT(refusal_of(drawing(R"({"id":"a","type":"text","text":")" + std::string(70'000, 'x') + R"("},7)")),
              HasSubstr("plan.excalidraw: elements[0]: this text has 70"));
  EXPECT_THAT(refusal_of(drawing("7")), HasSubstr("plan.excalidraw: elements[0]: expected an object with a type"));
  EXPECT_THAT(refusal_of(R"({"type":"excalidraw"})"), HasSubstr("elements: expected a list"));
  EXPECT_THAT(refusal_of(drawing(R"({"type":"image","fileId":"f"})", R"(,"files":{"f":{"dataURL":"https://a/b"}})")),
              HasSubstr("the image f: expected a data URL"));
}

TEST(Scene, IsRecognizedByItsType) {
  EXPECT_TRUE(is_scene(drawing("")));
  EXPECT_TRUE(is_scene(R"({"elements":[],"type":"excalidraw/clipboard"})"));
  EXPECT_FALSE(is_scene(R"({"type":"excalidrawlib"})"));
  EXPECT_FALSE(is_scene(drawing("") + "\n{}"));
}

TEST(ScenePicture, APictureWithoutADrawingIsExplained) {
  for (const std::string& picture : {std::string("\x89PNG\r\n\x1a\n"), std::string(" <svg></svg>")}) {
    try {
      text_of_drawing(picture, "plan.png");
      ADD_FAILURE() << "accepted";
    } catch (const UsageError& error) {
      EXPECT_THAT(error.what(), HasSubstr("plan.png: a picture without a drawing in it"));
    }
  }
}

}  // namespace
}  // namespace inkmesh::cli::scene_test
