// Frozen drawings: whose changes a node refuses, which record counts, and who is told when.
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/three_nodes.h"
#include "inkmesh/problem_codes.h"
#include "model/freeze_stroke.h"

namespace inkmesh::freezes_test {
namespace {

const Channel kDrawing = "drawing";

struct FreezesTest : testing::Test, ThreeNodes {
  Publish change(const Channel& channel, bool lacks_admin = true) {
    ++op;
    Publish publish{1, op, channel, "ann", op, "{}"};
    publish.lacks_admin = lacks_admin;
    return publish;
  }
  /// Commits what the events append, and returns the effects of that.
  Effects commit(Event event) {
    return turn({Committed{all<Append>(turn({std::move(event)})).at(0).ticket}});
  }
  bool is_refused(Publish publish) {
    const Effects effects = turn({std::move(publish)});
    if (const auto append = first<Append>(effects)) turn({Committed{append->ticket}});
    const auto error = first<SendError>(effects);
    return error && error->code == ErrorCode::rate_limited && error->problem == ProblemCode::drawing_frozen;
  }
  /// The peer's first record, made at that time.
  Effects record_of(const NodeId& peer, bool frozen, TimeUs time_us) {
    auto stroke = std::make_shared<Stroke>(core::freeze_stroke(kDrawing, frozen, 0, time_us));
    stroke->channel = kDeletionsChannel;
    stroke->origin = peer + "~aaaaaaaa";
    stroke->seq = stroke->ts = 1;
    return commit(frame_of(peer, {StrokeRun{{stroke}, false}}));
  }
  Effects confirm(const NodeId& peer, Seq seq) {
    return turn({frame_of(peer, {heads_of(kDeletionsChannel, "me~bbbbbbbb", seq)})});
  }

  Op op = 0;
};

TEST_F(FreezesTest, AStartingNodeTakesChangesOnlyWithAdmin) {
  run(100);
  EXPECT_EQ(all<SendError>(turn({change(kDrawing)})).at(0).code, ErrorCode::unavailable);
  EXPECT_TRUE(first<Append>(turn({change(kDrawing, false)})));
}

TEST_F(FreezesTest, ARecordStopsStrokesRemovalsFilesAndTheDocumentOfThoseWithoutAdmin) {
  run(5000);
  const Publish stored = change(kDrawing);
  ASSERT_FALSE(is_refused(stored));
  record_of("ws1", true, 1000);
  for (const Channel& channel :
       {kDrawing, document_channel(kDrawing), file_channel(kDrawing, std::string(kFileNameBytes, 'a'))}) {
    EXPECT_TRUE(is_refused(change(channel))) << channel;
    EXPECT_FALSE(is_refused(change(channel, false))) << channel;
  }
  Publish erasure = change(kDrawing);
  erasure.data.clear();
  erasure.removes = std::make_shared<const RangeSet>(RangeSet({{"me~bbbbbbbb", {{1, 1}}}}));
  EXPECT_TRUE(is_refused(erasure));
  EXPECT_FALSE(is_refused(change("other")));
  Publish retry = stored;
  retry.known = KnownOp{"me~bbbbbbbb", 1, 1, data_hash(stored.data, nullptr)};
  EXPECT_FALSE(is_refused(retry)) << "it was stored before";
}

TEST_F(FreezesTest, SubscribersAreToldAndALateOlderRecordChangesNothing) {
  run(5000);
  EXPECT_FALSE(all<SendSubscribed>(turn({ConnOpened{1, "ann"}, Subscribe{1, 1, kDrawing, {}}})).at(0).frozen);
  EXPECT_TRUE(all<SendFrozen>(record_of("ws1", true, kNumberMax / 2)).at(0).frozen);
  EXPECT_FALSE(first<SendFrozen>(record_of("ws2", false, 1000)));
  EXPECT_TRUE(all<SendSubscribed>(turn({ConnOpened{2, "bob"}, Subscribe{2, 1, kDrawing, {}}})).at(0).frozen);

  const std::vector<SendFrozen> told = all<SendFrozen>(commit(Freeze{9, kDrawing, false}));
  ASSERT_EQ(told.size(), 2U) << "although the clock of ws1 was far ahead";
  EXPECT_FALSE(told[0].frozen);
  EXPECT_FALSE(is_refused(change(kDrawing)));
}

TEST_F(FreezesTest, TheAnswerWaitsForAllPeersButNotLongForASlowOne) {
  run(5000);
  commit(Freeze{9, kDrawing, true});
  EXPECT_FALSE(first<SendFrozen>(confirm("ws1", 1)));
  EXPECT_EQ(all<SendFrozen>(confirm("ws2", 1)).at(0).conn, 9U);

  commit(Freeze{9, kDrawing, false});
  EXPECT_FALSE(first<SendFrozen>(run(2000))) << "no quorum has it";
  EXPECT_FALSE(all<SendFrozen>(confirm("ws1", 2)).at(0).frozen);
  commit(Freeze{9, kDrawing, true});
  confirm("ws1", 3);
  EXPECT_TRUE(first<SendFrozen>(run(2000)));
}

}  // namespace
}  // namespace inkmesh::freezes_test
