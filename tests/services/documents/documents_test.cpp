#include <gmock/gmock.h>

#include "documents_fixture.h"
#include "services/yjs/reference.h"

namespace inkmesh::node::documents_test {
namespace {

using namespace std::string_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;

/// The update for a client that lacks nothing.

TEST_F(DocumentsTest, ANewcomerIsAskedForItsEditsAndGetsTheDocument) {
  join(one_, kAnn);
  edit(one_, kAnn, letter(1, 0, 'a'));
  edit(one_, kAnn, letter(1, 1, 'b'));
  open(two_, kBob);
  EXPECT_THAT(got<yjs::SyncStep1>(two_, kBob), ElementsAre(yjs::write_state_vector({{1, 2}})));
  EXPECT_THAT(got<yjs::SyncStep2>(two_, kBob), IsEmpty()) << "it has not asked";
  sync(two_, kBob);
  const auto document = got<yjs::SyncStep2>(two_, kBob);
  ASSERT_THAT(document, SizeIs(1));
  const auto update = yjs::read(document[0]);
  yjs::Summary summary;
  summary.add(std::get<yjs::Update>(update));
  EXPECT_EQ(summary.state_vector(), (yjs::StateVector{{1, 2}}));
  sync(two_, kBob, {{1, 2}});
  EXPECT_THAT(got<yjs::SyncStep2>(two_, kBob), ElementsAre(kNothing));
}

TEST_F(DocumentsTest, AnEditReachesEverybodyButItsAuthorAtOnce) {
  one_.acknowledges = false;
  join(one_, kAnn);
  join(one_, kBob);
  join(two_, kCem);
  const std::string update = letter(1, 0, 'a');
  edit(one_, kAnn, update);
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn), IsEmpty());
  EXPECT_THAT(got<yjs::Edit>(one_, kBob), ElementsAre(update));
  EXPECT_THAT(got<yjs::Edit>(two_, kCem), ElementsAre(update));
  EXPECT_EQ(count<Subscribe>(one_), 1U) << "the node reads a document once";
}

TEST_F(DocumentsTest, AnUpdateWithoutNewsIsNotStored) {
  join(one_, kAnn);
  join(two_, kBob);
  edit(one_, kAnn, letter(1, 0, 'a'));
  for (int i = 0; i < 3; ++i) {
    edit(one_, kAnn, letter(1, 0, 'a'));
    edit(two_, kBob, letter(1, 0, 'a'));
    edit(two_, kBob, kNothing);
  }
  EXPECT_THAT(strokes_, SizeIs(1));
}

TEST_F(DocumentsTest, ASlowClientGetsWhatItMissedInOneMessage) {
  join(one_, kAnn);
  join(two_, kBob);
  two_.documents.set_memory(0, UINT64_MAX);  // the smallest window
  two_.reads = false;
  edit(one_, kAnn, letter(1, 0, 'a'));
  for (int clock = 1; clock < 120; ++clock)
    edit(one_, kAnn, letter(1, static_cast<char>(clock), 'b'));
  for (char client = 2; client < 100; ++client)
    edit(one_, kAnn, letter(client, 0, 'c'));
  EXPECT_LT(two_.frames[kBob].size(), 9'000U);
  two_.reads = true;
  settle();
  const auto edits = got<yjs::Edit>(two_, kBob);
  yjs::Summary summary;
  for (const std::string& one : edits)
    summary.add(std::get<yjs::Update>(yjs::read(one)));
  EXPECT_EQ(summary.inserted().ranges().size(), 99U);
  EXPECT_TRUE(summary.inserted().has({{1, 0}, 120}));
}

TEST_F(DocumentsTest, ALargeEditIsStoredInPartsAndArrivesWhole) {
  join(one_, kAnn);
  join(two_, kBob);
  // A binary value of 300 KB under the key `i` of the map `t`.
  const std::string image(300'000, '\x7f');
  std::string update = {1, 1, 1, 0, 0x23, 1, 1, 't', 1, 'i'};
  for (std::size_t size = image.size(); size > 0; size >>= 7U)
    update += static_cast<char>((size & 127U) | (size > 127 ? 128U : 0U));
  update += image + '\0';
  edit(one_, kAnn, update);
  EXPECT_THAT(strokes_, SizeIs(7));
  const auto edits = got<yjs::Edit>(two_, kBob);
  ASSERT_THAT(edits, SizeIs(1));
  EXPECT_TRUE(edits[0] == update);
}

TEST_F(DocumentsTest, NobodyIsSyncedWhileTheDocumentLagsBehindTheCore) {
  join(one_, kAnn);
  join(two_, kBob);
  const ConnId subscriber = std::exchange(two_.subscriber, 0);  // its connection to the core is full
  edit(one_, kAnn, letter(1, 0, 'a'));
  two_.visible.raise(one_.origin, 1);
  open(two_, kCem);
  sync(two_, kCem);
  pass(20'000);
  EXPECT_THAT(got<yjs::SyncStep2>(two_, kCem), IsEmpty());
  two_.subscriber = subscriber;
  deliver_all(two_);
  pass(500);
  EXPECT_THAT(got<yjs::SyncStep2>(two_, kCem), ElementsAre(letter(1, 0, 'a')));
}

TEST_F(DocumentsTest, ADocumentThatIsLargerThanTheMemoryForAllOpens) {
  join(two_, kBob);
  edit(two_, kBob, text(9, 2'000'000));
  one_.also = [this](DocumentOutput& /*output*/) { one_.documents.set_memory(1 << 30, 100'000); };
  open(one_, kAnn);
  sync(one_, kAnn);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), SizeIs(1));
  pass(1'500);
  EXPECT_LT(one_.documents.stats().bytes, 100'000U);
  EXPECT_THAT(one_.closed, IsEmpty());
}

TEST_F(DocumentsTest, TheAnswersToManyTokensWaitForASlowClient) {
  one_.documents.set_memory(0, UINT64_MAX);
  one_.reads = false;
  for (int room = 0; room < 200; ++room)
    one_.documents.take(admit(kAnn, std::string(900, 'n') + std::to_string(room)), now_ms_);
  settle();
  EXPECT_THAT(one_.closed, IsEmpty());
}

TEST_F(DocumentsTest, AnEmptyDocumentWaitsForNodesThatAreAway) {
  away_ = true;
  one_.complete = false;
  open(one_, kAnn);
  sync(one_, kAnn);
  pass(14'000);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), IsEmpty());
  pass(2'000);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), ElementsAre(kNothing)) << "they may never return";
}

TEST_F(DocumentsTest, ACursorDoesNotProlongTheWait) {
  away_ = true;
  one_.complete = false;
  open(one_, kAnn);
  sync(one_, kAnn);
  pass(14'900);
  now_ms_ += 200;
  auto change = of<AwarenessChange>(kAnn);
  change.entries = {{1, 1, "{}"}};
  ask(one_, std::move(change));
  pass(1'000);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), ElementsAre(kNothing));
}

TEST_F(DocumentsTest, ACursorThatKeepsMovingDoesNotProlongTheWait) {
  away_ = true;
  one_.complete = false;
  open(one_, kAnn);
  sync(one_, kAnn);
  auto change = of<AwarenessChange>(kAnn);
  for (std::uint64_t clock = 1; clock <= 160; ++clock) {
    change.entries = {{1, clock, "{}"}};
    ask(one_, change);
    pass(100);
  }
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), ElementsAre(kNothing));
}

TEST_F(DocumentsTest, WhileAnEmptyDocumentWaitsNothingIsSaved) {
  away_ = true;
  one_.complete = false;
  open(one_, kAnn, "plan");
  sync(one_, kAnn, {}, "plan");
  reply(one_, kAnn, kNothing, "plan");
  pass(14'000);
  EXPECT_THAT(answers(one_, kAnn, "plan"), IsEmpty()) << "clients take it for the document";
  pass(2'000);
  EXPECT_THAT(answers(one_, kAnn, "plan"), ElementsAre(true));
}

TEST_F(DocumentsTest, AnEmptyDocumentIsThereAtOnceWhileNobodyIsAway) {
  one_.complete = false;  // while nodes have different node lists, for example
  open(one_, kAnn);
  sync(one_, kAnn);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), ElementsAre(kNothing));
}

TEST_F(DocumentsTest, WhatAPersonBringsEndsTheWait) {
  away_ = true;
  one_.complete = false;
  open(one_, kAnn);
  sync(one_, kAnn);
  edit(one_, kAnn, letter(1, 0, 'a'));
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), SizeIs(1));
}

TEST_F(DocumentsTest, CursorsReachOthersAndNewcomersAndVanish) {
  join(one_, kAnn);
  join(one_, kBob);
  join(two_, kCem);
  auto change = of<AwarenessChange>(kAnn);
  const yjs::AwarenessEntry entry{7, 1, R"({"name":"Ann"})"};
  change.entries = {entry};
  ask(one_, change);
  EXPECT_THAT(cursors(one_, kAnn), IsEmpty());
  EXPECT_THAT(cursors(one_, kBob), ElementsAre(entry));
  EXPECT_THAT(cursors(two_, kCem), ElementsAre(entry));
  open(two_, person(4));
  EXPECT_THAT(cursors(two_, person(4)), IsEmpty()) << "one of them may be its own";
  reply(two_, person(4), kNothing);
  EXPECT_THAT(cursors(two_, person(4)), ElementsAre(entry));

  one_.documents.on_closed(kAnn, now_ms_);
  pass(2'000);
  EXPECT_THAT(cursors(two_, kCem), IsEmpty()) << "she may come back";
  pass(2'000);
  const yjs::AwarenessEntry gone{7, 1, ""};
  EXPECT_THAT(cursors(one_, kBob), ElementsAre(gone));
  EXPECT_THAT(cursors(two_, kCem), ElementsAre(gone));
}

TEST_F(DocumentsTest, ANodeThatOpensADocumentAsksForCursors) {
  join(one_, kAnn);
  auto change = of<AwarenessChange>(kAnn);
  change.entries = {{7, 1, "{}"}};
  ask(one_, change);
  open(two_, kBob);
  pass(2'000);  // he sends no entry of his own
  EXPECT_THAT(cursors(two_, kBob), SizeIs(1));
}

class LoadingNodeTest : public DocumentsTest, public ::testing::WithParamInterface<std::string> {};
INSTANTIATE_TEST_SUITE_P(BothDialects, LoadingNodeTest, ::testing::Values("", kName));

TEST_P(LoadingNodeTest, ItsCursorsReachANodeThatHasOpenedTheDocumentMeanwhile) {
  const yjs::AwarenessEntry entry{7, 1, "{}"};
  one_.documents.take(admit(kAnn, GetParam()), now_ms_);
  std::vector<Event> subscription = one_.documents.take_events();
  show(one_, kAnn, {entry}, GetParam());
  join(two_, kBob);
  give_to_core(one_, std::move(subscription));
  settle();
  EXPECT_THAT(cursors(two_, kBob), ElementsAre(entry));
}

TEST_F(DocumentsTest, APersonWhoClosesTheDocumentIsGoneAtOnce) {
  join(one_, kAnn);
  join(two_, kBob);
  auto change = of<AwarenessChange>(kAnn);
  change.entries = {{7, 1, "{}"}};
  ask(one_, change);
  cursors(two_, kBob);
  ask(one_, of<CloseDocument>(kAnn));
  EXPECT_THAT(cursors(two_, kBob), SizeIs(1));
}

TEST_F(DocumentsTest, WithANodeTheCursorsOfItsPeopleVanish) {
  join(one_, kAnn);
  join(two_, kBob);
  auto change = of<AwarenessChange>(kAnn);
  change.entries = {{7, 1, "{}"}};
  ask(one_, change);
  cursors(two_, kBob);
  two_.documents.take(
      SendPresenceChange{
          std::make_shared<const std::vector<ConnId>>(1, two_.subscriber), channel_, {}, {{"aaaaaaaa", "ws1"}}, 1},
      now_ms_);
  pass(4'000);
  EXPECT_THAT(cursors(two_, kBob), ElementsAre(yjs::AwarenessEntry{7, 1, ""}));
}

TEST_F(DocumentsTest, AQuietClientGetsAMessageEvery15Seconds) {
  join(one_, kAnn);
  pass(46'000);
  EXPECT_THAT(got<yjs::AwarenessSent>(one_, kAnn), ElementsAre("\0"s, "\0"s, "\0"s));
}

TEST_F(DocumentsTest, ADeletedDocumentEndsItsConnectionsForGood) {
  join(one_, kAnn);
  one_.documents.take(SendDeleted{one_.subscriber, std::nullopt, channel_}, now_ms_);
  settle();
  EXPECT_EQ(one_.closed[kAnn], kCloseGone);
  edit(one_, kAnn, letter(1, 0, 'a'));
  EXPECT_THAT(strokes_, IsEmpty());
}

TEST_F(DocumentsTest, ADocumentIsClosedAfterItsPeople) {
  join(one_, kAnn);
  one_.documents.on_closed(kAnn, now_ms_);
  pass(9'000);
  EXPECT_EQ(count<ConnClosed>(one_), 0U) << "she may load the page again";
  pass(2'000);
  EXPECT_EQ(count<ConnClosed>(one_), 1U);
}

TEST_F(DocumentsTest, StrokesThatAreNoUpdatesAreSkipped) {
  Stroke stroke;
  stroke.channel = channel_;
  stroke.origin = "ws9~cccccccc";
  stroke.client = "eve";
  for (const char* const data : {"7", R"("AQEB")", R"({"u":"x","i":1,"n":2,"b":"AAAA"})", R"("!")"}) {
    stroke.data = data;
    ++stroke.seq;
    strokes_.push_back(std::make_shared<const Stroke>(stroke));
  }
  open(one_, kAnn);
  sync(one_, kAnn);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), ElementsAre(kNothing));
}

TEST_F(DocumentsTest, AConnectionCarriesSeveralDocuments) {
  open(one_, kAnn, kName);
  open(one_, kAnn, kName + std::string("\0second", 7));
  open(two_, kBob, kName);
  edit(two_, kBob, letter(1, 0, 'a'), kName);
  std::vector<std::string> names;
  for (const std::string& message : one_.messages[kAnn]) {
    const auto named = std::get<yjs::NamedMessage>(yjs::parse_named(message));
    if (named.message == yjs::encode(yjs::Edit{letter(1, 0, 'a')})) names.emplace_back(named.name);
  }
  EXPECT_THAT(names, ElementsAre(kName, kName + std::string("\0second", 7)));
}

// ---- merging --------------------------------------------------------------------------------------------------------

TEST_F(DocumentsTest, ManyEditsBecomeOneStroke) {
  join(one_, kAnn);
  join(two_, kBob);
  for (int client = 1; client <= 5; ++client) {
    for (int clock = 0; clock < 100; ++clock)
      edit(one_, kAnn, letter(static_cast<char>(client), static_cast<char>(clock), 'a'));
  }
  got<yjs::Edit>(two_, kBob);
  pass(2'000);
  const auto removed = kept_strokes();
  EXPECT_THAT(removed, SizeIs(1)) << "one node was first";
  EXPECT_THAT(got<yjs::Edit>(two_, kBob), IsEmpty()) << "a merge has no news";
  join(two_, kCem);
  sync(two_, kCem);
  const auto document = got<yjs::SyncStep2>(two_, kCem);
  ASSERT_THAT(document, SizeIs(1));
  yjs::Summary summary;
  summary.add(std::get<yjs::Update>(yjs::read(document[0])));
  for (yjs::YjsClient client = 1; client <= 5; ++client)
    EXPECT_TRUE(summary.inserted().has({{client, 0}, 100}));
}

TEST_F(DocumentsTest, WhatTheLastPersonLeavesIsMerged) {
  join(one_, kAnn);
  for (int clock = 0; clock < 20; ++clock)
    edit(one_, kAnn, letter(1, static_cast<char>(clock), 'a'));
  one_.documents.on_closed(kAnn, now_ms_);
  pass(15'000);
  EXPECT_THAT(kept_strokes(), SizeIs(1));
  EXPECT_EQ(count<ConnClosed>(one_), 1U);
}

TEST_F(DocumentsTest, EditsAreMergedWhenPeopleLeaveTwoNodesAtOnce) {
  join(one_, kAnn);
  join(two_, kBob);
  for (Node* const node : {&one_, &two_}) {
    SendPresenceChange change;
    change.to = std::make_shared<const std::vector<ConnId>>(1, node->subscriber);
    change.total = 2;
    node->documents.take(std::move(change), now_ms_);
  }
  for (int clock = 0; clock < 20; ++clock)
    edit(one_, kAnn, letter(1, static_cast<char>(clock), 'a'));
  one_.documents.on_closed(kAnn, now_ms_);
  two_.documents.on_closed(kBob, now_ms_);
  pass(15'000);
  EXPECT_THAT(kept_strokes(), SizeIs(1));
}

TEST_F(DocumentsTest, ALargeMergeReplacesOthersWithItsLastStroke) {
  join(one_, kAnn);
  for (char client = 1; client <= 5; ++client)
    edit(one_, kAnn, text(client, 30'000));
  for (int clock = 0; clock < 20; ++clock)
    edit(one_, kAnn, letter(9, static_cast<char>(clock), 'a'));
  one_.acknowledges = false;
  one_.documents.on_closed(kAnn, now_ms_);
  pass(2'000);
  for (const StrokePtr& stroke : strokes_)
    EXPECT_EQ(stroke->removes, nullptr) << "its other strokes are not safe yet";
  one_.acknowledges = true;
  acknowledge(one_);
  settle();
  EXPECT_THAT(kept_strokes(), SizeIs(4));
}

TEST_F(DocumentsTest, OnlyTheCreditOfItsClientsIsTaken) {
  open(one_, kAnn);
  EXPECT_TRUE(one_.documents.on_credit({kAnn, 0}, now_ms_));
  EXPECT_FALSE(one_.documents.on_credit({kBob, 0}, now_ms_)) << "the core sends to it";
  one_.documents.on_closed(kAnn, now_ms_);
  EXPECT_FALSE(one_.documents.on_credit({kAnn, 0}, now_ms_));
}

TEST_F(DocumentsTest, DocumentsThatRestMakeRoomAndAreReadAgain) {
  join(one_, kAnn);
  edit(one_, kAnn, letter(1, 0, 'a'));
  edit(one_, kAnn, text(9, 10'000));
  pass(1'000);
  one_.documents.set_memory(1 << 30, 7'000);
  EXPECT_EQ(count<Subscribe>(one_), 1U);
  EXPECT_THAT(one_.closed, IsEmpty());
  edit(one_, kAnn, letter(1, 1, 'b'));
  open(one_, kBob);
  sync(one_, kBob);
  EXPECT_EQ(count<Subscribe>(one_), 2U);
  const auto document = got<yjs::SyncStep2>(one_, kBob);
  ASSERT_THAT(document, SizeIs(1));
  yjs::Summary summary;
  summary.add(std::get<yjs::Update>(yjs::read(document[0])));
  EXPECT_EQ(summary.state_vector(), (yjs::StateVector{{9, 10'000}, {1, 2}}));
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn), SizeIs(3)) << "she has it all, and gets only the echoes of her edits";
}

TEST_F(DocumentsTest, APersonWhoReturnsGetsDeletionsAndNobodyReadsTheDocument) {
  join(one_, kAnn);
  edit(one_, kAnn, text(9, 10'000));
  const std::string deletion = {0, 1, 9, 1, 5, 2};
  edit(one_, kAnn, deletion);
  pass(1'000);
  one_.documents.set_memory(1 << 30, 7'000);
  open(one_, kBob);
  sync(one_, kBob, {{9, 10'000}});
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kBob), ElementsAre(deletion));
  EXPECT_EQ(count<Subscribe>(one_), 1U);
}

/// Every second one of the first letters of client 9 is deleted: so many.
std::string scattered_deletions(yjs::Clock count) {
  yjs::Update update;
  for (yjs::Clock i = 0; i < count; ++i)
    update.deletions.push_back({{9, 2 * i}, 2 * i + 1});
  return yjs::write(update);
}

TEST_F(DocumentsTest, APersonWhoReturnsGetsOnlyDeletionsThatItDoesNotKnow) {
  join(one_, kAnn);
  edit(one_, kAnn, text(9, 1'000));
  edit(one_, kAnn, scattered_deletions(300));
  const yjs::Deletions last = {{{9, 598}, 599}};
  for (const yjs::Clock letters : {1'000U, 990U}) {
    const ConnId conn = person(letters);
    open(one_, conn);
    sync(one_, conn, {{9, letters}});
    EXPECT_THAT(got<yjs::SyncStep2>(one_, conn), IsEmpty());
    drop(one_, conn, scattered_deletions(299), true);
    const std::vector<std::string> answers = got<yjs::SyncStep2>(one_, conn);
    ASSERT_THAT(answers, SizeIs(1));
    EXPECT_EQ(checked(answers[0])->outline.deletions, last);
    EXPECT_THAT(checked(answers[0])->outline.inserted, SizeIs(letters == 990 ? 1 : 0));
  }
}

TEST_F(DocumentsTest, AClientThatDoesNotTellItsDeletionsGetsAllOfThem) {
  join(one_, kAnn);
  edit(one_, kAnn, text(9, 1'000));
  edit(one_, kAnn, scattered_deletions(300));
  open(one_, kBob);
  sync(one_, kBob, {{9, 1'000}});
  pass(500);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kBob), ElementsAre(scattered_deletions(300)));
}

// ---- limits ---------------------------------------------------------------------------------------------------------

TEST_F(DocumentsTest, APersonWhoDoesNotReadGetsTheLatestCursorsLater) {
  join(one_, kAnn);
  join(one_, kBob);
  one_.documents.set_memory(0, UINT64_MAX);  // the smallest window
  one_.reads = false;
  auto change = of<AwarenessChange>(kAnn);
  for (std::uint64_t clock = 1; clock <= 100; ++clock) {
    change.entries = {{7, clock, R"({"name":")" + std::string(1'000, 'x') + R"("})"}};
    ask(one_, change);
    pass(100);
  }
  EXPECT_LT(one_.frames[kBob].size(), 9'000U);
  one_.reads = true;
  settle();
  EXPECT_EQ(cursors(one_, kBob).back(), change.entries[0]);
}

TEST_F(DocumentsTest, WhatSomebodyAsksWithoutReadingHasALimit) {
  one_.documents.set_memory(0, UINT64_MAX);
  join(one_, kAnn);
  edit(one_, kAnn, text(9, 100'000));
  one_.reads = false;
  yjs::StateVector vector;
  for (yjs::YjsClient client = 300'000; client > 10; --client)
    vector.push_back({client, 1});
  for (ConnId conn = 11; conn <= 20; ++conn) {
    open(one_, person(conn));
    sync(one_, person(conn));
    for (int i = 0; i < 3; ++i)
      sync(one_, person(conn), vector);
  }
  EXPECT_THAT(one_.closed, SizeIs(7)) << "three questions of 5 MB are half of the memory for long messages";
  EXPECT_EQ(one_.closed.begin()->second, kCloseTryAgainLater);
}

TEST_F(DocumentsTest, TheAddressWhoseDocumentsTakeTheMostLosesThem) {
  join(one_, kAnn);
  std::string deletions = {0, 1, 9, 60};
  for (char clock = 0; clock < 120; clock = static_cast<char>(clock + 2))
    deletions += {clock, 1};
  edit(one_, kAnn, deletions);
  Admit other = admit(kBob);
  other.channel = "yjs:other";
  other.client = "bob";
  other.share = 7;
  ask(one_, other);
  pass(1'000);
  one_.documents.set_memory(1 << 30, 7'000);
  settle();
  EXPECT_THAT(one_.closed, ElementsAre(Pair(kAnn, kCloseTryAgainLater)));
}

}  // namespace
}  // namespace inkmesh::node::documents_test
