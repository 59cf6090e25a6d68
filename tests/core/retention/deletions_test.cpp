// Deleted channels: a starting node learns of them before it takes clients, and nobody can use them any more.
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/two_nodes.h"
#include "inkmesh/core.h"
#include "inkmesh/core_status.h"
#include "model/deleted_channels.h"
#include "model/revocation_stroke.h"

namespace inkmesh::deletions_test {
namespace {

const Channel kDrawing = "drawing";
const Origin kBefore = "me~cccccccc";

class DeletionsTest : public testing::Test {
 protected:
  /// A node alone. An earlier process has stored so many deletions.
  void start(Seq deletions) {
    CoreSettings settings = two_nodes();
    settings.nodes = {"me"};
    settings.replicas = settings.ack = 1;
    std::vector<StoredHead> heads{{kDrawing, kBefore, 5, 7, 1}};
    if (deletions != 0) heads.push_back({kDeletionsChannel, kBefore, deletions, 7, 1});
    core_ = std::make_unique<IndexedCore>(settings, heads);
  }

  Effects turn(std::vector<Event> events) {
    ms_ += 50;
    Effects effects;
    for (Event& event : events)
      core_->step(std::move(event), Now{ms_, ms_ * 1000}, effects);
    core_->end_turn(Now{ms_, ms_ * 1000}, effects);
    return effects;
  }

  static StrokePtr deletion(Seq seq, const Channel& channel) {
    return std::make_shared<Stroke>(
        Stroke{kDeletionsChannel, kBefore, seq, 1, kBefore, seq, core::DeletedChannels::deletion_of(channel), false});
  }

  ErrorCode answer_to_reader() {
    const auto error = first<SendError>(turn({ConnOpened{1, "ann"}, Subscribe{1, 1, kDrawing, {}}}));
    return error ? error->code : ErrorCode::bad_message;
  }

  std::unique_ptr<IndexedCore> core_;
  MonotonicMs ms_ = 1000;
};

TEST_F(DeletionsTest, AStartingNodeTakesNoReadersBeforeItKnowsTheDeletions) {
  start(1);
  const auto read = first<Read>(turn({Tick{}}));
  ASSERT_TRUE(read);
  EXPECT_EQ(read->channel, kDeletionsChannel);
  EXPECT_FALSE(core_->status().ready) << "load balancers must not send clients";
  EXPECT_EQ(answer_to_reader(), ErrorCode::unavailable);

  turn({ReadDone{read->ticket, {deletion(1, kDrawing)}, false, {}}});
  while (ms_ < 2100)
    turn({Tick{}});
  EXPECT_TRUE(core_->status().ready);
  EXPECT_EQ(answer_to_reader(), ErrorCode::deleted);
}

TEST_F(DeletionsTest, AnotherListDoesNotDelayAStart) {
  CoreSettings settings = two_nodes();
  settings.meta = {{kSearchedMark, "1234"}};
  settings.state.complete_for = 1234;
  core_ =
      std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{{kDeletionsChannel, kBefore, 1'000'000, 7, 1}});
  // The peer resyncs, too, and does not finish its handover.
  const Hello own = core_->hello();
  std::vector<LinkMessage> answers;
  for (int tick = 0; tick < 14; ++tick) {
    const Effects effects =
        turn({answer_of("ws1", own.list_hash), frame_of("ws1", std::exchange(answers, {})), Tick{}});
    EXPECT_TRUE(!first<Read>(effects) || core_->knows_deletions()) << "the index has all deletions";
    for (const SendFrame& sent : all<SendFrame>(effects)) {
      for (const LinkMessage& message : sent.frame.messages) {
        const auto* const pull = std::get_if<Pull>(&message);
        if (pull == nullptr) continue;
        PullDone done;
        done.request = pull->request;
        done.channel = pull->channel;
        done.heads = pull->cursor;
        done.needs_resync = true;
        answers.emplace_back(std::move(done));
      }
    }
  }
  EXPECT_TRUE(core_->status().needs_resync);
  EXPECT_TRUE(core_->status().ready);
}

TEST_F(DeletionsTest, ADamagedRecordDoesNotKeepTheNodeFromStarting) {
  start(1);
  const MonotonicMs begin_ms = ms_;
  while (ms_ < begin_ms + 4200) {
    if (const auto read = first<Read>(turn({Tick{}}))) turn({ReadDone{read->ticket, {}, false, {{kBefore, 1}}}});
    EXPECT_EQ(core_->status().ready, ms_ >= begin_ms + 4050) << ms_;
  }
  EXPECT_TRUE(core_->status().ready);
}

TEST_F(DeletionsTest, ADeletionWhoseRecordIsRepairedHolds) {
  core_ = std::make_unique<IndexedCore>(two_nodes(), std::vector<StoredHead>{{kDeletionsChannel, kBefore, 1, 7, 1}});
  turn({answer_of("ws1"), ConnOpened{1, "ann"}, DamageFound{kDeletionsChannel, {{kBefore, 1}}}});
  const StrokePtr copy = deletion(1, kDrawing);
  const auto repair = first<Repair>(turn({frame_of("ws1", {StrokeRun{{copy}, true}})}));
  ASSERT_TRUE(repair);
  core_->index.add_deletion(*copy);
  turn({Committed{repair->ticket}});
  const auto refused = first<SendError>(turn({Publish{1, 1, kDrawing, "ann", 1, "{}"}}));
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->code, ErrorCode::deleted);
}

TEST_F(DeletionsTest, ADeletedChannelIsClosedAndErased) {
  start(0);
  turn({Tick{}, ConnOpened{1, "ann"}, ConnOpened{2, "bob"}, Subscribe{1, 1, kDrawing, {}}});
  const auto append = first<Append>(turn({DeleteChannel{2, 9, kDrawing}}));
  ASSERT_TRUE(append);
  const Effects effects = turn({Committed{append->ticket}});
  const auto deleted = all<SendDeleted>(effects);
  ASSERT_EQ(deleted.size(), 2U);
  EXPECT_EQ(deleted[0].conn, 1U);
  EXPECT_FALSE(deleted[0].id) << "the subscriber did not ask for it";
  EXPECT_EQ(deleted[1].conn, 2U);
  EXPECT_EQ(deleted[1].id, 9U);
  const auto erase = first<Erase>(turn({Tick{}}));
  ASSERT_TRUE(erase);
  EXPECT_EQ(erase->channel, kDrawing);
  EXPECT_EQ(core_->status().erasing_channels, 1U);
  turn({Erased{kDrawing, true}});
  EXPECT_EQ(core_->status().erasing_channels, 0U);
  EXPECT_EQ(core_->status().channels, 1U) << "the deletions";
  EXPECT_EQ(answer_to_reader(), ErrorCode::deleted);
}

TEST_F(DeletionsTest, APeersDeletionHoldsAlthoughTheStoreHasNoRoomForIt) {
  core_ = std::make_unique<IndexedCore>(two_nodes(), std::vector<StoredHead>{{kDrawing, kBefore, 5, 7, 1}});
  const auto peer = [] { return GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}; };
  while (ms_ < 7000)
    turn({peer(), answer_of("ws1"), Tick{}});
  turn({ConnOpened{1, "ann"}, Subscribe{1, 1, kDrawing, {}}});
  const auto append = first<Append>(turn({frame_of("ws1", {StrokeRun{{deletion(1, kDrawing)}, false}})}));
  ASSERT_TRUE(append);
  const Effects effects = turn({AppendFailed{append->ticket, AppendError::full}});
  ASSERT_TRUE(first<SendDeleted>(effects));
  EXPECT_EQ(answer_to_reader(), ErrorCode::deleted);
  const auto erase = first<Erase>(turn({Tick{}}));
  ASSERT_TRUE(erase) << "it makes room";
  EXPECT_EQ(erase->channel, kDrawing);
  // The peer's disk may be lost: the same request stores another deletion.
  EXPECT_TRUE(first<Append>(turn({peer(), DeleteChannel{2, 9, kDrawing}})));
}

TEST_F(DeletionsTest, ADrawingsFilesAreDeletedWithIt) {
  start(0);
  const Channel file = file_channel(kDrawing, std::string(64, 'a'));
  const Channel other = file_channel("another", std::string(64, 'a'));
  const auto publish = [](const Channel& channel) { return Publish{3, 1, channel, "file", 1, "1"}; };
  const auto stored = first<Append>(turn({Tick{}, publish(file), publish(other)}));
  ASSERT_TRUE(stored);
  turn({Committed{stored->ticket}});
  const auto append = first<Append>(turn({DeleteChannel{2, 9, kDrawing}}));
  ASSERT_TRUE(append);
  turn({Committed{append->ticket}});
  std::set<Channel> erased;
  for (const Erase& erase : all<Erase>(turn({Tick{}})))
    erased.insert(erase.channel);
  EXPECT_EQ(erased.count(file), 1U);
  EXPECT_EQ(erased.count(other), 0U);
  const auto error = first<SendError>(turn({publish(file)}));
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, ErrorCode::deleted);
}

TEST_F(DeletionsTest, ASecondDeletionHasTheSameAnswerAndStoresNothing) {
  start(0);
  const auto append = first<Append>(turn({Tick{}, DeleteChannel{2, 9, kDrawing}}));
  ASSERT_TRUE(append);
  turn({Committed{append->ticket}});
  const Effects effects = turn({DeleteChannel{2, 10, kDrawing}});
  EXPECT_FALSE(first<Append>(effects));
  const auto deleted = first<SendDeleted>(effects);
  ASSERT_TRUE(deleted);
  EXPECT_EQ(deleted->id, 10U);
}

TEST_F(DeletionsTest, WithoutEnoughNodesNothingIsDeleted) {
  CoreSettings settings = two_nodes();
  settings.ack = 2;
  core_ = std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{});
  const Effects effects = turn({Tick{}, DeleteChannel{2, 9, kDrawing}});
  EXPECT_FALSE(first<Append>(effects));
  const auto error = first<SendError>(effects);
  ASSERT_TRUE(error);
  EXPECT_EQ(error->code, ErrorCode::unavailable);
}

TEST_F(DeletionsTest, ARestartedNodeAsksItsPeersWhatTheyHaveDeleted) {
  CoreSettings settings = two_nodes();
  core_ = std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{{kDeletionsChannel, kBefore, 1, 7, 1}});
  core_->index.add_deletion(*deletion(1, kDrawing));
  bool asked = false;
  for (int i = 0; i < 100 && !asked; ++i) {
    const Effects effects =
        turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), Tick{}});
    if (const auto read = first<Read>(effects)) turn({ReadDone{read->ticket, {deletion(1, kDrawing)}, false, {}}});
    for (const SendFrame& sent : all<SendFrame>(effects)) {
      for (const LinkMessage& message : sent.frame.messages)
        asked = asked || asks_for_heads(message, kDeletionsChannel);
    }
  }
  EXPECT_TRUE(asked);
  EXPECT_EQ(core_->status().peers[0].deletions_missing, 1U);
  turn({frame_of("ws1", {heads_of(kDeletionsChannel, kBefore, 1)})});
  EXPECT_EQ(core_->status().peers[0].deletions_missing, 0U);
}

// ---- revocations ----------------------------------------------------------------------------------------------------

const Revocation kRevocation{{7}, 1000, 2000};

StrokeRun revocation_of_peer() {
  const Origin origin = "ws1~aaaaaaaa";
  const Stroke stroke{kDeletionsChannel, origin, 1, 1, origin, 1, core::revocation_data(kRevocation), false};
  return {{std::make_shared<Stroke>(stroke)}, false};
}

TEST_F(DeletionsTest, ARevocationIsAnsweredOnceItIsStoredAndInForce) {
  start(0);
  const Effects asked = turn({Tick{}, Revoke{2, kRevocation}});
  const auto append = first<Append>(asked);
  ASSERT_TRUE(append);
  EXPECT_FALSE(first<SendAck>(asked));
  const Effects stored = turn({Committed{append->ticket}});
  ASSERT_TRUE(first<TokensRevoked>(stored));
  EXPECT_EQ(first<TokensRevoked>(stored)->revocation, kRevocation);
  EXPECT_TRUE(first<SendAck>(stored));
  EXPECT_EQ(core_->status().deleted_channels, 0U);
}

TEST_F(DeletionsTest, WithoutEnoughNodesNothingIsRevoked) {
  CoreSettings settings = two_nodes();
  settings.ack = 2;
  core_ = std::make_unique<IndexedCore>(settings, std::vector<StoredHead>{});
  const Effects effects = turn({Tick{}, Revoke{2, kRevocation}});
  EXPECT_FALSE(first<Append>(effects));
  ASSERT_TRUE(first<SendError>(effects));
  EXPECT_EQ(first<SendError>(effects)->code, ErrorCode::unavailable);
}

TEST_F(DeletionsTest, AStartingNodeReportsTheRevocationsOfItsPeerBeforeItKnowsTheDeletions) {
  core_ = std::make_unique<IndexedCore>(two_nodes(), std::vector<StoredHead>{});
  const auto tick = [this] {
    return turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), Tick{}});
  };
  std::optional<Pull> pull;
  for (int ticks = 0; ticks < 30; ++ticks) {
    for (const SendFrame& sent : all<SendFrame>(tick())) {
      for (const LinkMessage& message : sent.frame.messages) {
        if (const auto* const one = std::get_if<Pull>(&message)) pull = *one;
      }
    }
    ASSERT_FALSE(core_->knows_deletions()) << "the peer has not answered";
  }
  ASSERT_TRUE(pull);
  PullDone done;
  done.request = pull->request;
  done.channel = kDeletionsChannel;
  done.heads.raise("ws1~aaaaaaaa", 1);
  const auto append = first<Append>(turn({frame_of("ws1", {revocation_of_peer(), done})}));
  ASSERT_TRUE(append);
  tick();
  EXPECT_FALSE(core_->knows_deletions()) << "the revocation is not reported yet";
  EXPECT_TRUE(first<TokensRevoked>(turn({Committed{append->ticket}})));
  tick();
  EXPECT_TRUE(core_->knows_deletions());
}

TEST_F(DeletionsTest, APeersRevocationHoldsAlthoughTheStoreHasNoRoomForIt) {
  core_ = std::make_unique<IndexedCore>(two_nodes(), std::vector<StoredHead>{});
  while (ms_ < 7000)
    turn({GossipReceived{GossipMessage{"ws1", "aaaaaaaa", Heartbeat{}}}, answer_of("ws1"), Tick{}});
  const auto append = first<Append>(turn({frame_of("ws1", {revocation_of_peer()})}));
  ASSERT_TRUE(append);
  EXPECT_TRUE(first<TokensRevoked>(turn({AppendFailed{append->ticket, AppendError::full}})));
}

}  // namespace
}  // namespace inkmesh::deletions_test
