#include "cli/formats/board_changes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace inkmesh::cli::board_changes_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Kind = BoardChange::Kind;

const std::string kImporter = "import-1";

std::string rectangle(const std::string& id, int x, int version = 1) {
  return R"({"id":")" + id + R"(","type":"rectangle","x":)" + std::to_string(x) + R"(,"version":)" +
         std::to_string(version) + "}";
}

Scene scene_of(const std::vector<std::string>& elements, const std::string& background = "#ffffff") {
  std::string text;
  for (const std::string& element : elements)
    text += (text.empty() ? "" : ",") + element;
  return read_scene(R"({"type":"excalidraw","elements":[)" + text + R"(],"appState":{"viewBackgroundColor":")" +
                        background + R"("}})",
                    "plan.excalidraw");
}

/// A board that gets the changes of imports, and those of people.
class Board {
 public:
  /// Publishes what nodes do not know yet, as `inkmesh import` does.
  std::vector<Kind> import(const Scene& scene) {
    std::vector<Kind> stored;
    for (const BoardChange& change : changes_for(scene, strokes_, kImporter).changes) {
      Op op = change.op;
      if (known(op)) op = change.again;
      if (op == 0 || known(op)) continue;
      known_.push_back(op);
      publish(kImporter + "-user", op, change.data, change.removes);
      stored.push_back(change.kind);
    }
    return stored;
  }

  void publish(const ClientName& client, Op op, const std::string& data, const std::string& removes = {}) {
    const auto is_removed = [&](const DrawnStroke& stroke) {
      const std::string seq = std::to_string(stroke.seq);
      return removes.find("[" + seq + "," + seq + "]") != std::string::npos;
    };
    strokes_.erase(std::remove_if(strokes_.begin(), strokes_.end(), is_removed), strokes_.end());
    strokes_.push_back({"ws1~5k2m9x1q", ++seq_, seq_, client, op, "{\"data\":" + data + "}"});
  }

  /// Replaces what the board has of an element.
  void change(const std::string& element) {
    const std::string id = element.substr(0, element.find(','));
    std::string removes;
    for (const DrawnStroke& stroke : strokes_) {
      const std::string seq = std::to_string(stroke.seq);
      if (stroke.json.find(id) != std::string::npos) removes += "[" + seq + "," + seq + "]";
    }
    publish("ann", seq_ + 1, "{\"e\":" + element + "}", removes);
  }

  std::vector<std::string> data() const {
    std::vector<std::string> all;
    for (const DrawnStroke& stroke : strokes_)
      all.push_back(stroke.json);
    return all;
  }

 private:
  bool known(Op op) const {
    return std::find(known_.begin(), known_.end(), op) != known_.end();
  }

  std::vector<DrawnStroke> strokes_;
  std::vector<Op> known_;
  Seq seq_ = 0;
};

TEST(BoardChanges, AnImportAddsTheElementsInTheirOrder) {
  Board board;
  EXPECT_THAT(board.import(scene_of({rectangle("a", 1), rectangle("b", 2)})), ElementsAre(Kind::added, Kind::added));
  EXPECT_THAT(board.data(), ElementsAre(HasSubstr(R"("id":"a","type":"rectangle","x":1,"index":"a0")"),
                                        HasSubstr(R"("id":"b","type":"rectangle","x":2,"index":"a1")")));
  EXPECT_THAT(board.import(scene_of({rectangle("a", 1), rectangle("b", 2)})), IsEmpty());
}

TEST(BoardChanges, AChangedFileChangesWhatItHasChanged) {
  Board board;
  board.import(scene_of({rectangle("a", 1), rectangle("b", 2), rectangle("c", 3)}));
  board.change(rectangle("b", 20, 2));
  board.change(rectangle("own", 9));
  // a has moved, b is as before, c is gone, d is new.
  EXPECT_THAT(board.import(scene_of({rectangle("a", 10, 5), rectangle("b", 2), rectangle("d", 4)})),
              ElementsAre(Kind::changed, Kind::added, Kind::removed));
  EXPECT_THAT(board.data(), ElementsAre(HasSubstr(R"("id":"b","type":"rectangle","x":20)"), HasSubstr("\"own\""),
                                        HasSubstr(R"("id":"a","type":"rectangle","x":10)"), HasSubstr("\"d\""),
                                        HasSubstr(R"("id":"c","version":2,"versionNonce":0,"isDeleted":true)")));
}

TEST(BoardChanges, AFileCanReturnToAnEarlierState) {
  Board board;
  board.import(scene_of({rectangle("a", 1)}));
  board.import(scene_of({rectangle("a", 2)}));
  EXPECT_THAT(board.import(scene_of({rectangle("a", 1)})), ElementsAre(Kind::changed));
  EXPECT_THAT(board.data(), ElementsAre(HasSubstr(R"("x":1)")));
  EXPECT_THAT(board.import(scene_of({rectangle("a", 1)})), IsEmpty());
}

TEST(BoardChanges, WhatPeopleHaveChangedSinceStays) {
  Board board;
  board.import(scene_of({rectangle("a", 1), rectangle("b", 1)}));
  board.import(scene_of({rectangle("a", 2), rectangle("b", 1)}));
  board.change(rectangle("a", 7, 9));
  board.change(R"({"id":"b","version":9,"versionNonce":1,"isDeleted":true})");
  EXPECT_THAT(board.import(scene_of({rectangle("a", 2), rectangle("b", 1)})), IsEmpty());
}

TEST(BoardChanges, AnotherDrawingWithTheSameFileNameRemovesNothing) {
  Board board;
  board.import(scene_of({rectangle("a", 1)}));
  EXPECT_THAT(board.import(scene_of({rectangle("z", 1)})), ElementsAre(Kind::added));
  EXPECT_EQ(board.data().size(), 2U);
}

TEST(BoardChanges, OnlyAChosenBackgroundCounts) {
  Board board;
  EXPECT_THAT(board.import(scene_of({}, "#ffffff")), IsEmpty());
  EXPECT_THAT(board.import(scene_of({}, "#123456")), ElementsAre(Kind::background));
  EXPECT_THAT(board.import(scene_of({}, "#ffffff")), ElementsAre(Kind::background));
  EXPECT_THAT(board.data(), ElementsAre(R"({"data":{"b":"#ffffff"}})"));
}

TEST(BoardChanges, ImagesAreStoredOnce) {
  const Scene scene = read_scene(R"({"type":"excalidraw","elements":[{"id":"i","type":"image","fileId":"f"}],
    "files":{"f":{"mimeType":"image/png","dataURL":"data:image/png;base64,dGVzdA=="}}})",
                                 "");
  Board board;
  EXPECT_THAT(board.import(scene), ElementsAre(Kind::image, Kind::added));
  EXPECT_THAT(
      board.data()[0],
      HasSubstr(R"({"f":{"id":"f","hash":"9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08"}})"));
  EXPECT_THAT(board.import(scene), IsEmpty());
}

}  // namespace
}  // namespace inkmesh::cli::board_changes_test
