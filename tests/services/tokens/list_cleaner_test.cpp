#include "services/tokens/list_cleaner.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <variant>

namespace inkmesh::node::list_cleaner_test {
namespace {

const std::string kName = "vbji23uia4pvl2u5-plan";
const Origin kOrigin = "ws1~00000000";

StrokePtr entry(Seq seq, const std::string& kind, const std::string& name, const std::string& more = R"("title":"T")") {
  Stroke stroke;
  stroke.origin = kOrigin;
  stroke.seq = seq;
  stroke.data = R"({"kind":")" + kind + R"(","name":")" + name + "\"," + more + '}';
  return std::make_shared<const Stroke>(std::move(stroke));
}

class ListCleanerTest : public testing::Test {
 protected:
  void answer_read(Strokes strokes, bool is_complete = true) {
    const auto request = std::get<HistoryRequest>(cleaner_.next(now_ms_).value());
    EXPECT_EQ(request.channel, "boards:vbji23uia4pvl2u5");
    EXPECT_TRUE(request.removed);
    EXPECT_TRUE(
        cleaner_.take(HistoryPage{request.conn, request.channel, std::move(strokes), {}, false, is_complete}, now_ms_));
  }
  /// Returns how many strokes it has removed permanently, and the first one.
  std::pair<std::size_t, Seq> acknowledge_removal() {
    const auto removal = std::get<Publish>(cleaner_.next(now_ms_).value());
    EXPECT_TRUE(cleaner_.take(SendAck{removal.conn, 0, removal.channel, kOrigin}, now_ms_));
    const RangeSet::Ranges& ranges = removal.removes->of("00000000~expunged");
    return {ranges.size(), ranges.front().first};
  }

  ListCleaner cleaner_{"lists-1"};
  MonotonicMs now_ms_ = 1;
};

TEST_F(ListCleanerTest, RemovesOnlyTheEntriesOfTheDeletedDrawing) {
  const Strokes list{entry(1, "pad", kName),   entry(2, "board", kName + "2"),
                     entry(3, "text", kName),  entry(5, "encrypted", kName),
                     entry(7, "board", kName), entry(9, "board", kName, R"("deletedAt":1)")};
  for (const auto& [drawing, count, first] :
       {std::tuple("drawing_" + kName, 2U, 1U), std::tuple("yjs:" + kName, 1U, 3U),
        std::tuple("drawing_u::" + kName, 1U, 5U)}) {
    cleaner_.add(drawing);
    answer_read(list);
    EXPECT_EQ(acknowledge_removal(), (std::pair<std::size_t, Seq>(count, first))) << drawing;
    EXPECT_FALSE(cleaner_.due_ms());
  }
}

TEST_F(ListCleanerTest, LeavesOtherDrawingsAndAnswersAlone) {
  for (const char* drawing : {"drawing_demo", "drawing_vbji23uia4pvl2u5", "chat_vbji23uia4pvl2u5-a", "yjs:"})
    cleaner_.add(drawing);
  EXPECT_FALSE(cleaner_.due_ms());
  EXPECT_FALSE(cleaner_.take(SendAck{conn_as(ConnKind::http, 9), 0, "a", kOrigin}, now_ms_));
}

TEST_F(ListCleanerTest, RepeatsUntilACompleteListHasNoEntry) {
  cleaner_.add("drawing_" + kName);
  ASSERT_TRUE(cleaner_.next(now_ms_));
  now_ms_ = cleaner_.due_ms().value();  // without an answer
  const auto refused = std::get<HistoryRequest>(cleaner_.next(now_ms_).value());
  cleaner_.take(SendError{refused.conn, 0, ErrorCode::unavailable, "busy"}, now_ms_);
  EXPECT_FALSE(cleaner_.next(now_ms_));
  now_ms_ = cleaner_.due_ms().value();
  answer_read({}, false);
  now_ms_ = cleaner_.due_ms().value();
  Strokes many;
  for (Seq seq = 1; seq < 600; seq += 2)
    many.push_back(entry(seq, "board", kName));
  answer_read(many);
  EXPECT_EQ(acknowledge_removal().first, 200U);
  answer_read({});
  EXPECT_FALSE(cleaner_.due_ms());
}

}  // namespace
}  // namespace inkmesh::node::list_cleaner_test
