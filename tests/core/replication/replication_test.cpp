// What a node takes from the runs of its peers, and whom it tells.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/three_nodes.h"
#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"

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

/// ws1 has numbered strokes, but this node stores them from ws2. Without a confirmation, an author at ws1 would wait a second for its
/// next offer, and ws1 would count the strokes as in flight.
struct Relayed {
  ThreeNodes nodes;
  const Channel channel = nodes.channel_of({"ws1", "ws2"});

  Relayed() {
    nodes.run(1500);
  }
  StrokeRun run_of(Seq seq) const {
    return {{std::make_shared<Stroke>(Stroke{channel, kOrigin, seq, seq, "ann", seq, "{}"})}, false};
  }
  Ticket append(const NodeId& from, Seq seq) {
    return first<Append>(nodes.turn({frame_of(from, {run_of(seq)})})).value().ticket;
  }
  /// The highest number that ws1 was told since the last call.
  Seq confirmed() {
    Seq seq = 0;
    for (const Heads& heads : nodes.take<Heads>("ws1")) {
      for (const Heads::Entry& entry : heads.entries) {
        if (const auto* confirm = std::get_if<Confirm>(&entry)) seq = std::max(seq, confirm->heads.at(kOrigin));
      }
    }
    return seq;
  }
};

TEST(Confirmations, ReachEachPeerThatHasSentOrOfferedTheStrokes) {
  for (const bool is_offer : {true, false}) {
    for (const bool is_early : {true, false}) {
      SCOPED_TRACE(testing::Message() << "offer " << is_offer << ", early " << is_early);
      Relayed scene;
      const LinkMessage message =
          is_offer ? LinkMessage(offer_of(scene.channel, kOrigin, 2, 7)) : LinkMessage(scene.run_of(2));
      if (is_early) scene.nodes.turn({frame_of("ws1", {message})});
      const std::vector<Ticket> tickets = {scene.append("ws2", 1), scene.append("ws2", 2)};
      if (!is_early) scene.nodes.turn({frame_of("ws1", {message})});
      EXPECT_EQ(scene.confirmed(), 0U) << "nothing is on the disk yet";
      for (const Seq seq : {1U, 2U}) {
        scene.nodes.turn({Committed{tickets[seq - 1]}});
        EXPECT_EQ(scene.confirmed(), seq);
      }
      scene.nodes.turn({Committed{scene.append("ws2", 3)}});
      EXPECT_EQ(scene.confirmed(), 0U) << "ws1 waits for no more";
    }
  }
}

TEST(Confirmations, ReachAPeerWhoseStrokesTheStoreHadRefused) {
  Relayed scene;
  scene.nodes.turn({AppendFailed{scene.append("ws1", 1), AppendError::full}});
  EXPECT_EQ(scene.confirmed(), 0U);
  scene.nodes.turn({Committed{scene.append("ws2", 1)}});
  EXPECT_EQ(scene.confirmed(), 1U);
}

TEST(Confirmations, AreNotAwaitedFromAPeerThatDropsItsCopy) {
  ThreeNodes nodes;
  const Channel channel = nodes.channel_of({"me", "ws1"});
  nodes.run(1500);
  const auto append = first<Append>(nodes.turn({ConnOpened{1, "ann"}, Publish{1, 1, channel, "ann", 1, "{}"}}));
  ASSERT_TRUE(append);
  nodes.turn({Committed{append->ticket}});
  ASSERT_GT(nodes.core->status().peers.front().inflight_bytes, 0U);
  nodes.turn({frame_of("ws1", {DroppingCopies{{channel}}})});
  EXPECT_EQ(nodes.core->status().peers.front().inflight_bytes, 0U);
}

}  // namespace
}  // namespace inkmesh::replication_test
