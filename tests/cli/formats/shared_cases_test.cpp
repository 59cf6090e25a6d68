// The commands and the pages each implement the format of drawings and boards. web/test/shared_cases.test.js reads the same cases.
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/file_text.h"
#include "cli/common/json_slice.h"
#include "cli/formats/board_changes.h"
#include "cli/formats/element_look.h"
#include "cli/formats/element_order.h"
#include "cli/formats/hand_line.h"

namespace inkmesh::cli::shared_cases_test {
namespace {

std::string_view section(const char* name) {
  static const std::string text = file_text(INKMESH_SHARED_CASES);
  return slice_object(text).value().raw(name);
}

std::vector<JsonObject> objects_in(std::string_view list) {
  const std::vector<std::string_view> elements = slice_array(list).value();
  std::vector<JsonObject> objects;
  objects.reserve(elements.size());
  for (const std::string_view element : elements)
    objects.push_back(slice_object(element).value());
  return objects;
}

/// For JSON whose strings have no spaces.
std::string without_spaces(std::string_view json) {
  std::string text(json);
  text.erase(std::remove_if(text.begin(), text.end(), [](unsigned char c) { return std::isspace(c); }), text.end());
  return text;
}

TEST(SharedCases, WhatADrawingPaints) {
  for (const JsonObject& one : objects_in(section("painted"))) {
    Drawing drawing;
    for (const JsonObject& entry : objects_in(one.raw("entries")))
      drawing.take(entry);
    std::vector<std::string> places;
    for (const DrawnStroke& drawn : drawing.take_painted().loaded())
      places.push_back(drawn.origin + ":" + std::to_string(drawn.seq));
    EXPECT_EQ(places, one.texts("painted")) << one.text("name");
  }
}

TEST(SharedCases, TheIndicesOfExcalidraw) {
  const JsonObject indices = slice_object(section("indices")).value();
  for (const std::string& index : indices.texts("valid"))
    EXPECT_TRUE(valid_index(index)) << index;
  for (const std::string& index : indices.texts("invalid"))
    EXPECT_FALSE(valid_index(index)) << index;
}

TEST(SharedCases, WhatABoardShowsOfAnElement) {
  const JsonObject looks = slice_object(section("looks")).value();
  const std::map<std::string, Shown> names = {
      {"itself", Shown::itself}, {"standIn", Shown::stand_in}, {"nothing", Shown::nothing}};
  for (const auto& [name, shown] : names) {
    const std::vector<std::string_view> elements = slice_array(looks.raw(name)).value();
    for (const std::string_view json : elements)
      EXPECT_EQ(shown_of(element_of(json).value()), shown) << json;
  }
}

TEST(SharedCases, ThePointsThatALineKeeps) {
  for (const JsonObject& one : objects_in(section("lines"))) {
    std::map<std::string, std::string> properties = {{"points", without_spaces(one.raw("points"))}};
    shorten_line(properties, one.number("bytesMax").value());
    EXPECT_EQ(properties.at("points"), without_spaces(one.raw("kept"))) << one.text("name");
  }
}

TEST(SharedCases, WhatAnImportPublishes) {
  for (const JsonObject& one : objects_in(section("imports"))) {
    const std::vector<std::string_view> stored = slice_array(one.raw("board")).value();
    std::vector<DrawnStroke> board;
    for (const std::string_view data : stored) {
      const Seq seq = board.size() + 1;
      board.push_back({"a~1", seq, seq, "ann", seq, R"({"data":)" + std::string(data) + "}"});
    }
    std::string published;
    for (const BoardChange& change : changes_for(read_scene(one.raw("file"), "plan"), board, "import").changes) {
      published.append(published.empty() ? "" : ",").append(R"({"data":)").append(change.data);
      published.append(change.removes.empty() ? "" : R"(,"removes":)").append(change.removes).append("}");
    }
    EXPECT_EQ("[" + published + "]", without_spaces(one.raw("publishes"))) << one.text("name");
  }
}

}  // namespace
}  // namespace inkmesh::cli::shared_cases_test
