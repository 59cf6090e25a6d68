// A node takes gaps from its peer: it keeps what it has, and takes the rest.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"

namespace inkmesh::replication_test {
namespace {

const Channel kDrawing = "drawing";
const Origin kOrigin = "ws1~aaaaaaaa";

class GapRunTest : public testing::Test {
 protected:
  GapRunTest() {
    start(core_);
    turn({answer_of("ws1"), ConnOpened{1, "bob"}});
  }

  Effects turn(std::vector<Event> events) {
    Effects effects;
    for (Event& event : events)
      core_.step(std::move(event), Now{1000, 1'000'000}, effects);
    core_.end_turn(Now{1000, 1'000'000}, effects);
    return effects;
  }
  static StrokePtr stroke(Seq seq) {
    return std::make_shared<Stroke>(Stroke{kDrawing, kOrigin, seq, seq, "ann", seq, "{}", false});
  }
  static StrokePtr gap(Seq first, Seq last) {
    Stroke gap;
    gap.channel = kDrawing;
    gap.origin = kOrigin;
    gap.seq = last;
    gap.ts = last;
    gap.gap = std::make_shared<const Gap>(Gap{first, 1000 + last, RangeSet({{"ann", {{first, last}}}})});
    return std::make_shared<const Stroke>(std::move(gap));
  }
  Effects receive(Strokes strokes) {
    return turn({frame_of("ws1", {StrokeRun{std::move(strokes), false}})});
  }
  /// The strokes and gaps that the node gives to its store.
  static std::vector<std::pair<Seq, Seq>> appended(const Effects& effects) {
    std::vector<std::pair<Seq, Seq>> appended;
    for (const Append& append : all<Append>(effects)) {
      for (const Append::Item& item : append.items)
        appended.emplace_back(first_seq(*item.stroke), item.stroke->seq);
    }
    return appended;
  }
  StoredHead head() const {
    const auto heads = core_.committed(kDrawing);
    return heads.empty() ? StoredHead{} : heads.front();
  }

  using Places = std::vector<std::pair<Seq, Seq>>;
  IndexedCore core_{two_nodes(), {{kDrawing, kOrigin, 45, 7, 45}}};
};

TEST_F(GapRunTest, AGapThatBeginsBeforeTheHeadIsCut) {
  const Effects effects = receive({gap(44, 49), stroke(50)});
  EXPECT_EQ(appended(effects), (Places{{46, 49}, {50, 50}}));
  const Append append = all<Append>(effects).front();
  EXPECT_EQ(append.items[0].running_hash, 1049U) << "that of the gap";
  EXPECT_EQ(append.items[1].running_hash, next_running_hash(1049, *stroke(50)));
  turn({Committed{append.ticket}});
  EXPECT_EQ(head().seq, 50U);
  EXPECT_EQ(head().running_hash, append.items[1].running_hash);
}

TEST_F(GapRunTest, AGapThatIsKnownOrAheadIsNotAppended) {
  EXPECT_EQ(appended(receive({gap(40, 45)})), Places{});
  EXPECT_EQ(appended(receive({gap(47, 49)})), Places{});
  EXPECT_EQ(appended(receive({gap(46, 49)})), (Places{{46, 49}}));
}

TEST_F(GapRunTest, ASubscriberWithAnOlderCursorGetsTheWholeGap) {
  const Effects before = receive({gap(46, 60)});
  turn({Committed{all<Append>(before).front().ticket}});
  StartAt start;
  start.kind = StartAt::Kind::cursor;
  start.cursor.set(kOrigin, 50);
  const Effects effects = turn({Subscribe{1, 1, kDrawing, start}});
  const auto delivered = all<DeliverStrokes>(effects);
  ASSERT_EQ(delivered.size(), 1U);
  ASSERT_EQ(delivered[0].strokes.size(), 1U);
  EXPECT_LE(first_seq(*delivered[0].strokes[0]), 51U);
  EXPECT_EQ(delivered[0].strokes[0]->seq, 60U);
}

TEST_F(GapRunTest, ARefusedGapIsTakenBackAsAWhole) {
  const Effects effects = receive({gap(44, 49), stroke(50)});
  turn({AppendFailed{all<Append>(effects).front().ticket, AppendError::failed}});
  EXPECT_EQ(head().seq, 45U);
  const Effects again = receive({gap(44, 49), stroke(50)});
  EXPECT_EQ(appended(again), (Places{{46, 49}, {50, 50}}));
  EXPECT_EQ(all<Append>(again).front().items[0].running_hash, 1049U);
}

}  // namespace
}  // namespace inkmesh::replication_test
