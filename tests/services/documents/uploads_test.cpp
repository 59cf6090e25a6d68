// An edit that has arrived is stored, whatever its connection and the core do meanwhile.
#include <gmock/gmock.h>

#include <random>

#include "documents_fixture.h"

namespace inkmesh::node::uploads_test {
namespace {

using ::testing::IsEmpty;
using ::testing::SizeIs;

const ConnId kAnn = person(1);
const ConnId kBob = person(2);

/// Ann writes at the first node, and Bob watches at the second one.
class UploadsTest : public DocumentsTest {
 protected:
  UploadsTest() {
    join(one_, kAnn);
    join(two_, kBob);
  }
  /// Without a turn of the node.
  void send(const std::string& update) {
    one_.documents.take(EditRequest{of<OfDocument>(kAnn), checked(update), false}, now_ms_);
    sent_.push_back(update);
  }
  void limit_rate() {
    DocumentSettings settings;
    settings.limits.publish_per_s = 1;
    apply(settings);
  }
  bool bob_has_all() {
    return summary_of(got<yjs::Edit>(two_, kBob)) == summary_of(sent_);
  }

  std::vector<std::string> sent_;
};

TEST_F(UploadsTest, EditsOverTheRateAreJoinedAndOutliveTheirConnection) {
  limit_rate();
  for (char client = 1; client <= 20; ++client) {
    for (char clock = 0; clock < 100; ++clock)
      send(letter(client, clock, 'a'));
  }
  one_.documents.on_closed(kAnn, now_ms_);
  pass(1'000);
  EXPECT_TRUE(bob_has_all());
  const auto is_of_ann = [](const StrokePtr& stroke) { return stroke->removes == nullptr; };
  EXPECT_EQ(std::count_if(strokes_.begin(), strokes_.end(), is_of_ann), 11) << "ten at once, and one with the rest";
}

TEST_F(UploadsTest, TheOpsOfEachAuthorHaveNoHoles) {
  for (const char* const name : {"first", "second"})
    join(one_, person(3), name);
  for (int clock = 0; clock < 500; ++clock) {
    const auto next = [clock](int first_client) {
      return letter(static_cast<char>(first_client + clock / 100), static_cast<char>(clock % 100), 'a');
    };
    edit(one_, kAnn, next(10));
    edit(one_, person(3), next(20), "first");
    edit(one_, person(3), next(30), "second");
    pass(10);
  }
  std::map<ClientName, Op> last;
  for (const StrokePtr& stroke : strokes_)
    ASSERT_EQ(stroke->op, ++last[stroke->client]) << stroke->client;
  EXPECT_GT(last.size(), 3U) << "also those of merges";
}

TEST_F(UploadsTest, ADocumentStaysOpenForEditsThatWait) {
  limit_rate();
  send(text(9, 1'500'000));
  settle();
  EXPECT_TRUE(one_.paused[kAnn]);
  one_.documents.on_closed(kAnn, now_ms_);
  pass(30'000);
  EXPECT_TRUE(bob_has_all());
  EXPECT_EQ(one_.documents.stats().open, 0U);
}

TEST_F(UploadsTest, ANodeThatStopsStoresWhatWaitsAtOnce) {
  limit_rate();
  send(text(9, 1'500'000));
  settle();
  EXPECT_TRUE(one_.documents.has_uploads());
  one_.documents.hurry();
  settle();
  EXPECT_FALSE(one_.documents.has_uploads());
  EXPECT_TRUE(bob_has_all());
}

TEST_F(UploadsTest, AConnectionIsReadAgainWhenItsEditsHaveLeft) {
  send(text(9, 3'000'000));
  settle();
  EXPECT_EQ(one_.paused.at(kAnn), false);
  EXPECT_TRUE(bob_has_all());
}

TEST_F(UploadsTest, ACoreThatIsBusyForAMomentCostsNoEdit) {
  std::minstd_rand random(7);
  for (char client = 1; client <= 60; ++client) {
    one_.refuses = random() % 2 == 0 ? std::optional(ErrorCode::unavailable) : std::nullopt;
    send(text(client, random() % 5 == 0 ? 100'000 : 10));
    pass(random() % 300);
  }
  one_.refuses = std::nullopt;
  pass(1'000);
  EXPECT_TRUE(bob_has_all());
  EXPECT_TRUE(summary_of(got<yjs::Edit>(one_, kAnn)) == summary_of(sent_)) << "each one is confirmed";
  EXPECT_THAT(one_.closed, IsEmpty());
}

TEST_F(UploadsTest, ACoreThatStaysBusySendsTheClientToAnotherNode) {
  one_.refuses = ErrorCode::unavailable;
  send(letter(1, 0, 'a'));
  pass(9'000);
  EXPECT_THAT(one_.closed, IsEmpty());
  pass(2'000);
  EXPECT_EQ(one_.closed[kAnn], kCloseTryAgainLater);
  EXPECT_EQ(one_.documents.stats().dropped.not_stored, 1U);
}

TEST_F(UploadsTest, AFullStoreDoesSoAtOnce) {
  one_.refuses = ErrorCode::storage_full;
  send(text(1, 100'000));
  settle();
  EXPECT_EQ(one_.closed[kAnn], kCloseTryAgainLater);
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn), IsEmpty());
}

TEST_F(UploadsTest, EditsForADeletedDocumentAreGivenUp) {
  limit_rate();
  send(text(9, 1'500'000));
  one_.documents.take(SendDeleted{one_.subscriber, std::nullopt, channel_}, now_ms_);
  pass(30'000);
  EXPECT_THAT(strokes_, SizeIs(9)) << "those that were on their way";
  EXPECT_EQ(one_.closed[kAnn], kCloseGone);
}

TEST_F(UploadsTest, ALongUpdateTricklesDuringABacklog) {
  one_.documents.set_backlog(true);
  send(text(9, 3'000'000));
  pass(1'000);
  EXPECT_GE(kept_strokes().size(), 2U);
  EXPECT_LE(kept_strokes().size(), 22U) << "a MiB";
  one_.documents.set_backlog(false);
  pass(100);
  EXPECT_TRUE(bob_has_all());
}

TEST_F(UploadsTest, ALongDocumentIsSentInPieces) {
  send(text(9, 3'000'000));
  settle();
  open(two_, person(3));
  sync(two_, person(3));
  EXPECT_THAT(got<yjs::SyncStep2>(two_, person(3)), SizeIs(1));
  for (const ConnId conn : {kBob, person(3)}) {
    const std::vector<std::string> pieces = got<yjs::Edit>(two_, conn);
    EXPECT_GE(pieces.size(), 5U);
    for (const std::string& piece : pieces)
      EXPECT_LT(piece.size(), 530'000U);
  }
}

}  // namespace
}  // namespace inkmesh::node::uploads_test
