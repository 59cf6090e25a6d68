// What a client is told about its document and its edits, whatever happens to its rights.
#include <gmock/gmock.h>

#include "documents_fixture.h"
#include "services/yjs/combine.h"

namespace inkmesh::node::person_test {
namespace {

using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

/// An update that deletes so many of a client's first letters.
std::string deletion(yjs::YjsClient client, yjs::Clock letters) {
  return yjs::write({{}, {{{client, 0}, letters}}});
}

/// The letters a and b of client 1.
std::string both_letters() {
  return yjs::combine({std::make_shared<const std::string>(letter(1, 0, 'a')),
                       std::make_shared<const std::string>(letter(1, 1, 'b'))},
                      {})
      .front();
}

/// Ann has a Hocuspocus client at the first node.
class PersonTest : public DocumentsTest {
 protected:
  void deny() {
    auto request = newcomer<Deny>(kAnn, kName);
    request.rejection = Rejection{kCloseExpired, "the token has expired"};
    ask(one_, request);
  }
  void ann_syncs(yjs::StateVector vector = {}) {
    sync(one_, kAnn, std::move(vector), kName);
  }
  void ann_joins_as_reader(yjs::StateVector vector, const std::string& step2) {
    ask(one_, admit(kAnn, kName, false));
    ann_syncs(std::move(vector));
    drop(one_, kAnn, step2, true, kName);
  }
  /// As a provider with an empty document, which answers whenever it is asked.
  void answer_with_nothing(bool may_write) {
    for (int round = 0; !got<yjs::SyncStep1>(one_, kAnn, kName).empty(); ++round) {
      ASSERT_LT(round, 20);
      may_write ? reply(one_, kAnn, kNothing, kName) : drop(one_, kAnn, kNothing, true, kName);
    }
  }
  std::vector<bool> saved() {
    return answers(one_, kAnn, kName);
  }
  std::size_t denials() {
    return take_count(one_, kAnn, yjs::with_name(kName, yjs::encode(yjs::Denied{}).substr(0, 2)));
  }
  void bob_writes(const std::string& update) {
    join(two_, kBob);
    edit(two_, kBob, update);
  }
  void limit_documents() {
    DocumentSettings settings;
    settings.limits.document_bytes = 256 << 10;
    apply(settings);
  }
};

// ---- saved ----------------------------------------------------------------------------------------------------------

TEST_F(PersonTest, AnEditIsSavedWhenTheCoreHasAcknowledgedIt) {
  join(one_, kAnn, kName);
  one_.acknowledges = false;
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), IsEmpty());
  acknowledge(one_);
  EXPECT_THAT(saved(), ElementsAre(true));
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn, kName), IsEmpty());
}

TEST_F(PersonTest, WhatTheNodeHasAlreadyIsSavedWhenItsStrokesAre) {
  open(one_, kAnn, kName);
  one_.acknowledges = false;
  bob_writes(letter(1, 0, 'a'));
  ann_syncs({{1, 1}});
  reply(one_, kAnn, kNothing, kName);
  EXPECT_THAT(saved(), IsEmpty()) << "this node may have seen the stroke before any disk had it";
  acknowledge(one_);
  EXPECT_THAT(saved(), ElementsAre(true));
  EXPECT_THAT(strokes_, SizeIs(1)) << "the core knows the repeated stroke";
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, ANewcomerHasNothingToSave) {
  bob_writes(letter(1, 0, 'a'));
  one_.acknowledges = false;
  open(one_, kAnn, kName);
  ann_syncs();
  reply(one_, kAnn, kNothing, kName);
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, OfAWholeDocumentOnlyTheNewsAreStored) {
  bob_writes(text(1, 30'000));
  join(one_, kAnn, kName);
  one_.acknowledges = false;
  edit(one_, kAnn, text(1, 30'010), kName);
  ASSERT_THAT(strokes_, SizeIs(2));
  EXPECT_LT(strokes_[1]->data.size(), 50U);
  ASSERT_THAT(one_.acks, SizeIs(2));
  one_.documents.take(SendAck(one_.acks.front()), now_ms_);
  settle();
  EXPECT_THAT(saved(), IsEmpty()) << "the part that was left out may not be safe";
  acknowledge(one_);
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, EditsFromTheOfflineQueueGetNoAnswersOfTheirOwn) {
  open(one_, kAnn, kName);
  ann_syncs({{1, 1}});
  edit(one_, kAnn, letter(1, 1, 'b'), kName);
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), IsEmpty()) << "the client has more to send";
  one_.acknowledges = false;
  reply(one_, kAnn, letter(2, 0, 'c'), kName);
  EXPECT_THAT(saved(), IsEmpty());
  acknowledge(one_);
  EXPECT_THAT(saved(), ElementsAre(true, true)) << "for its step 1, and for the edit that it made after that";
}

TEST_F(PersonTest, NothingIsSavedBeforeTheClientHasALargeDocument) {
  bob_writes(text(9, 2'000'000));
  open(one_, kAnn, kName);
  one_.documents.take(of<SyncRequest>(kAnn, kName), now_ms_);
  reply(one_, kAnn, kNothing, kName);
  EXPECT_EQ(one_.messages[kAnn].back(), yjs::with_name(kName, yjs::encode(yjs::SyncStatus{true})));
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn, kName), SizeIs(1));
}

TEST_F(PersonTest, AForcedSyncCancelsTheAnswersThatAreOpen) {
  join(one_, kAnn, kName);
  one_.acknowledges = false;
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  edit(one_, kAnn, letter(1, 1, 'b'), kName);
  ann_syncs({{1, 2}});
  EXPECT_THAT(got<yjs::SyncStep1>(one_, kAnn, kName), SizeIs(1));
  reply(one_, kAnn, kNothing, kName);
  acknowledge(one_);
  EXPECT_THAT(saved(), ElementsAre(true)) << "the client has set its counter to 1";
}

TEST_F(PersonTest, AProviderThatIsMountedAgainGetsTheEditOfTheOneBefore) {
  join(one_, kAnn, kName);
  one_.documents.take(EditRequest{of<OfDocument>(kAnn, kName), checked(letter(1, 0, 'a')), false}, now_ms_);
  one_.documents.take(of<CloseDocument>(kAnn, kName), now_ms_);
  one_.documents.take(admit(kAnn, kName), now_ms_);
  one_.documents.take(of<SyncRequest>(kAnn, kName), now_ms_);
  one_.documents.advance(now_ms_, false);  // the new one is synced before the core has the edit
  settle();
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn, kName), SizeIs(1));
  reply(one_, kAnn, kNothing, kName);
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, SoDoesOneThatReplacesAnotherWithoutAClose) {
  join(one_, kAnn, kName);
  one_.documents.take(EditRequest{of<OfDocument>(kAnn, kName), checked(letter(1, 0, 'a')), false}, now_ms_);
  one_.documents.take(of<SyncRequest>(kAnn, kName), now_ms_);
  one_.documents.advance(now_ms_, false);
  settle();
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn, kName), SizeIs(1));
}

// ---- the queue of a socket -----------------------------------------------------------------------------------------

TEST_F(PersonTest, AnOldStep1NeitherHidesContentNorCountsQueuedEdits) {
  bob_writes(letter(2, 0, 'b'));
  one_.documents.take(admit(kAnn, kName), now_ms_);
  one_.documents.take(SyncRequest{of<OfDocument>(kAnn, kName), {{1, 1}}}, now_ms_);
  ann_syncs({{2, 1}});
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn, kName), ElementsAre(letter(2, 0, 'b')));
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  reply(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), ElementsAre(true));
}

// Seed 9607 of the editors' random test.
TEST_F(PersonTest, AStep1ThatLacksACountedEditKeepsTheCountAfterARefusal) {
  open(one_, kAnn, kName);
  ann_syncs();
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  deny();
  drop(one_, kAnn, letter(1, 1, 'b'), false, kName);
  open(one_, kAnn, kName);
  ann_syncs();
  ann_syncs();
  reply(one_, kAnn, both_letters(), kName);
  EXPECT_THAT(saved(), ElementsAre(true, true, true));
}

TEST_F(PersonTest, AStep1ThatHasTheCountedEditsResetsTheCountAfterARefusal) {
  deny();
  ann_syncs();
  drop(one_, kAnn, letter(1, 0, 'a'), false, kName);
  open(one_, kAnn, kName);
  ann_syncs({{1, 1}});
  reply(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, AnOldStep2ForAnotherNodeSavesNothing) {
  open(one_, kAnn, kName);
  ann_syncs({{1, 2}});
  reply(one_, kAnn, letter(1, 1, 'b'), kName);
  EXPECT_THAT(saved(), IsEmpty()) << "only the other node had the first letter";
  reply(one_, kAnn, both_letters(), kName);
  EXPECT_THAT(saved(), ElementsAre(true));
}

// Seed 3368 of the editors' random test, with and without a token and a second answer in the queue.
TEST_F(PersonTest, AWholeOldSyncInTheQueueSavesNothing) {
  for (const ConnId conn : {kAnn, kBob}) {
    const char client = conn == kAnn ? 1 : 2;
    const std::string own = letter(client, 0, 'a');
    open(one_, conn, kName);
    sync(one_, conn, {{static_cast<yjs::YjsClient>(client), 1}}, kName);
    if (conn == kBob) open(one_, conn, kName);
    sync(one_, conn, {}, kName);
    reply(one_, conn, kNothing, kName);
    if (conn == kBob) reply(one_, conn, kNothing, kName);
    EXPECT_THAT(answers(one_, conn, kName), IsEmpty()) << "the node lacks the letter";
    edit(one_, conn, own, kName);
    reply(one_, conn, own, kName);
    EXPECT_THAT(answers(one_, conn, kName), ElementsAre(true));
  }
}

TEST_F(PersonTest, AWholeOldSyncOfAReaderSavesNothingEither) {
  ask(one_, admit(kAnn, kName, false));
  ann_syncs({{1, 1}});
  ann_syncs();
  drop(one_, kAnn, kNothing, true, kName);
  EXPECT_THAT(saved(), IsEmpty());
  drop(one_, kAnn, letter(1, 0, 'a'), true, kName);
  EXPECT_THAT(saved(), ElementsAre(false));
}

TEST_F(PersonTest, AProviderThatLacksWhatItsPredecessorHasAnnouncedIsSavedAllTheSame) {
  open(one_, kAnn, kName);
  ann_syncs({{1, 1}});
  ann_syncs();
  answer_with_nothing(true);
  EXPECT_THAT(saved(), ElementsAre(true));
}

// Seed 5323 of the editors' random test. The queue has a step 2, and then all that a provider has sent until its end.
TEST_F(PersonTest, SoIsOneWhoseQueueAnnouncesEditsThatNeverCome) {
  for (const bool may_write : {false, true}) {
    const auto ann = of<OfDocument>(kAnn, kName);
    one_.documents.take(admit(kAnn, kName, may_write), now_ms_);
    one_.documents.take(SyncRequest{ann, {}}, now_ms_);
    if (may_write) {
      one_.documents.take(EditRequest{ann, checked(kNothing), true}, now_ms_);
    } else {
      one_.documents.take(DroppedEdit{ann, {}, true}, now_ms_);
    }
    one_.documents.take(SyncRequest{ann, {{1, 2}}}, now_ms_);
    if (!may_write) one_.documents.take(DroppedEdit{ann, checked(letter(1, 1, 'b'))->outline, false}, now_ms_);
    one_.documents.take(CloseDocument{ann, false}, now_ms_);
    ask(one_, admit(kAnn, kName, may_write));
    answer_with_nothing(may_write);
    const std::vector<bool> told = saved();
    EXPECT_THAT(told, Contains(true)) << may_write;
    EXPECT_THAT(told, Each(true)) << may_write;
    ask(one_, of<CloseDocument>(kAnn, kName));
  }
}

TEST_F(PersonTest, AnOldStep2OfAReaderSavesNothingEither) {
  ann_joins_as_reader({{1, 1}}, kNothing);
  EXPECT_THAT(saved(), IsEmpty());
  drop(one_, kAnn, letter(1, 0, 'a'), true, kName);
  EXPECT_THAT(saved(), ElementsAre(false));
}

TEST_F(PersonTest, AfterAnOldCloseTheProviderIsStillAskedAndServed) {
  bob_writes(letter(2, 0, 'b'));
  one_.documents.take(admit(kAnn, kName), now_ms_);
  one_.documents.take(of<SyncRequest>(kAnn, kName), now_ms_);
  ask(one_, CloseDocument{of<OfDocument>(kAnn, kName), false});
  EXPECT_THAT(got<yjs::SyncStep1>(one_, kAnn, kName), SizeIs(1));
  EXPECT_EQ(one_.documents.stats().people, 0U);
  open(one_, kAnn, kName);
  reply(one_, kAnn, kNothing, kName);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn, kName), ElementsAre(letter(2, 0, 'b')));
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, AProviderIsAlsoAskedIfItsRoomIsForgottenBeforeTheDocumentHasLoaded) {
  bob_writes(letter(2, 0, 'b'));
  one_.documents.take(admit(kAnn, kName), now_ms_);
  one_.documents.take(SyncRequest{of<OfDocument>(kAnn, kName), {{1, 1}}}, now_ms_);
  one_.documents.take(CloseDocument{of<OfDocument>(kAnn, kName), false}, now_ms_);
  ask(one_, of<CloseDocument>(kAnn, kName));
  EXPECT_THAT(got<yjs::SyncStep1>(one_, kAnn, kName), ElementsAre(yjs::write_state_vector({{1, 1}})));
  EXPECT_EQ(one_.documents.stats().people, 0U);
}

// Its Close may also have come before the token from its queue, when the node did not know the room yet.
TEST_F(PersonTest, AProviderThatWasDetachedBeforeItsFirstStep1IsAskedAgain) {
  for (const ConnId conn : {kAnn, kBob}) {
    open(one_, conn, kName);
    if (conn == kAnn) {
      ask(one_, CloseDocument{of<OfDocument>(conn, kName), false});
      open(one_, conn, kName);
      edit(one_, conn, letter(1, 0, 'a'), kName);
    }
    one_.messages.clear();
    open(one_, conn, kName);
    sync(one_, conn, {{1, 2}}, kName);
    EXPECT_THAT(got<yjs::SyncStep1>(one_, conn, kName), SizeIs(1));
    reply(one_, conn, letter(1, 1, 'b'), kName);
    EXPECT_THAT(answers(one_, conn, kName), ElementsAre(true));
  }
}

TEST_F(PersonTest, AfterACloseNothingIsKnownOfTheClientAndItsEditsAreThoseOfAnother) {
  bob_writes(letter(2, 0, 'b'));
  join(one_, kAnn, kName);
  one_.documents.take(EditRequest{of<OfDocument>(kAnn, kName), checked(letter(1, 0, 'a')), false}, now_ms_);
  std::vector<Event> delayed = one_.documents.take_events();
  ask(one_, CloseDocument{of<OfDocument>(kAnn, kName), false});
  open(one_, kAnn, kName);
  reply(one_, kAnn, kNothing, kName);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn, kName), ElementsAre(letter(2, 0, 'b')));
  give_to_core(one_, std::move(delayed));
  settle();
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn, kName), ElementsAre(letter(1, 0, 'a')));
}

TEST_F(PersonTest, EditsBehindTheOldStep2OfAReplacedProviderReachTheNewOne) {
  bob_writes(text(2, 5));
  edit(two_, kBob, deletion(2, 1));
  open(one_, kAnn, kName);
  ann_syncs({{2, 5}});
  ask(one_, CloseDocument{of<OfDocument>(kAnn, kName), false});
  one_.messages.clear();
  one_.documents.take(admit(kAnn, kName), now_ms_);
  one_.documents.take(of<SyncRequest>(kAnn, kName), now_ms_);
  one_.documents.take(EditRequest{of<OfDocument>(kAnn, kName), checked(deletion(2, 1)), true}, now_ms_);
  edit(two_, kBob, letter(2, 5, 'b'));
  EXPECT_EQ(summary_of(got<yjs::SyncStep2>(one_, kAnn, kName)).deleted().ranges().size(), 1U);
  one_.messages.clear();
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn, kName), ElementsAre(letter(1, 0, 'a')));
}

TEST_F(PersonTest, ATokenBehindAnOldCloseKeepsTheCount) {
  open(one_, kAnn, kName);
  ann_syncs();
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  ask(one_, CloseDocument{of<OfDocument>(kAnn, kName), false});
  open(one_, kAnn, kName);
  reply(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), ElementsAre(true, true));
}

TEST_F(PersonTest, ANewProviderGetsNoAnswersThatItsPredecessorWasOwed) {
  join(one_, kAnn, kName);
  ann_syncs();
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  ask(one_, CloseDocument{of<OfDocument>(kAnn, kName), false});
  open(one_, kAnn, kName);
  edit(one_, kAnn, letter(2, 0, 'b'), kName);
  reply(one_, kAnn, letter(2, 0, 'b'), kName);
  EXPECT_THAT(saved(), ElementsAre(true)) << "its token is late, so it has counted only its edit";
}

TEST_F(PersonTest, AnEchoFromTheQueueDoesNotHideItsOwnerForever) {
  join(two_, kBob);
  show(two_, kBob, {{8, 1, "{}"}});
  open(one_, kAnn, kName);
  ann_syncs();
  show(one_, kAnn, {{8, 1, "{}"}}, kName);
  reply(one_, kAnn, kNothing, kName);
  const yjs::AwarenessEntry moved{8, 5, R"({"x":1})"};
  show(two_, kBob, {moved});
  pass(1'000);
  EXPECT_THAT(cursors(one_, kAnn, kName), Contains(Field(&yjs::AwarenessEntry::state, moved.state)));
}

TEST_F(PersonTest, AQueuedStateWithAHigherClockIsNotSentBackToTheNewProvider) {
  open(one_, kAnn, kName);
  ann_syncs();
  show(one_, kAnn, {{7, 1, R"({"is":"new"})"}}, kName);
  show(one_, kAnn, {{7, 4, R"({"is":"old"})"}}, kName);
  reply(one_, kAnn, kNothing, kName);
  pass(1'000);
  EXPECT_EQ(take_count(one_, kAnn, yjs::with_name(kName, yjs::encode(yjs::AwarenessWanted{}))), 1U);
  EXPECT_THAT(cursors(one_, kAnn, kName), Each(Field(&yjs::AwarenessEntry::state, "")));
}

TEST_F(PersonTest, TheQueuedCursorOfAReplacedProviderStaysHidden) {
  join(two_, kBob);
  open(one_, kAnn, kName);
  ann_syncs();
  show(one_, kAnn, {{7, 1, "{}"}}, kName);
  show(one_, kAnn, {{6, 1, "{}"}}, kName);
  EXPECT_THAT(cursors(two_, kBob), ElementsAre(yjs::AwarenessEntry{7, 1, "{}"}));
}

// ---- rights ---------------------------------------------------------------------------------------------------------

TEST_F(PersonTest, ATokenAfterARefusalBringsTheDocumentAndStoresWhatWasTyped) {
  bob_writes(letter(2, 0, 'b'));
  deny();
  ann_syncs();
  drop(one_, kAnn, letter(1, 0, 'a'), false, kName);
  EXPECT_EQ(denials(), 1U);
  EXPECT_THAT(one_.messages[kAnn], IsEmpty());
  open(one_, kAnn, kName);
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn, kName), ElementsAre(letter(2, 0, 'b')));
  EXPECT_THAT(saved(), IsEmpty());
  reply(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), ElementsAre(true, true));
}

TEST_F(PersonTest, SomebodyWhoWasOutsideGetsWhatHappenedMeanwhile) {
  join(one_, kAnn, kName);
  deny();
  pass(15'000);  // the node closes the document
  bob_writes(letter(2, 0, 'b'));
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn, kName), IsEmpty());
  open(one_, kAnn, kName);
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn, kName), ElementsAre(letter(2, 0, 'b')));
  reply(one_, kAnn, kNothing, kName);
  EXPECT_THAT(saved(), IsEmpty()) << "its counter is 0";
}

TEST_F(PersonTest, AClientWhoseStep1WasNotSeenGetsTheWholeDocumentFirst) {
  bob_writes(letter(2, 0, 'b'));
  open(one_, kAnn, kName);
  reply(one_, kAnn, kNothing, kName);
  EXPECT_EQ(one_.messages[kAnn].back(), yjs::with_name(kName, yjs::encode(yjs::SyncStatus{true})));
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn, kName), ElementsAre(letter(2, 0, 'b')));
}

TEST_F(PersonTest, AReadersEditIsStoredWhenItMayWrite) {
  ann_joins_as_reader({}, kNothing);
  drop(one_, kAnn, letter(1, 0, 'a'), false, kName);
  EXPECT_THAT(saved(), ElementsAre(true, false));
  EXPECT_THAT(strokes_, IsEmpty());
  one_.messages.clear();
  open(one_, kAnn, kName);
  EXPECT_THAT(got<yjs::SyncStep1>(one_, kAnn, kName), SizeIs(1));
  edit(one_, kAnn, letter(1, 1, 'b'), kName);
  EXPECT_THAT(saved(), IsEmpty()) << "its first letter is missing";
  reply(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(saved(), ElementsAre(true, true));
  EXPECT_EQ(one_.documents.stats().dropped.read_only, 1U);
}

TEST_F(PersonTest, AReaderWhoseCursorWasNeverSeenIsAskedForItWhenItMayWrite) {
  join(two_, kBob);
  show(two_, kBob, {{8, 1, "{}"}});
  ann_joins_as_reader({}, kNothing);
  pass(1'000);
  ASSERT_THAT(cursors(one_, kAnn, kName), Contains(Field(&yjs::AwarenessEntry::client, 8)));
  const std::string query = yjs::with_name(kName, yjs::encode(yjs::AwarenessWanted{}));
  one_.messages.clear();
  open(one_, kAnn, kName);
  reply(one_, kAnn, kNothing, kName);
  EXPECT_EQ(take_count(one_, kAnn, query), 1U);
  show(one_, kAnn, {{8, 1, "{}"}, {7, 4, "{}"}}, kName);
  EXPECT_THAT(cursors(two_, kBob), Contains(yjs::AwarenessEntry{7, 4, "{}"}));
}

TEST_F(PersonTest, ATokenWithTheSameRightsChangesNothing) {
  join(one_, kAnn, kName);
  open(one_, kAnn, kName);
  EXPECT_THAT(one_.messages[kAnn], ElementsAre(yjs::with_name(kName, yjs::encode(yjs::Authenticated{false}))));
}

TEST_F(PersonTest, AReaderThatHasDeletedSomethingOfflineIsNotSaved) {
  bob_writes(letter(1, 0, 'a'));
  ann_joins_as_reader({{1, 1}}, deletion(1, 1));
  EXPECT_THAT(saved(), ElementsAre(false));
}

TEST_F(PersonTest, ADeletionThatAReadersYjsHasDerivedIsNoEdit) {
  // Two clients set the key `k` of the map `m` at the same time. The value of the first one loses.
  for (const char client : {'\1', '\2'})
    bob_writes({1, 1, client, 0, 0x28, 1, 1, 'm', 1, 'k', 1, 120, 0});
  ann_joins_as_reader({{2, 1}, {1, 1}}, deletion(1, 1));
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, AReaderThatIsAheadOfTheNodeIsSavedWhenTheNodeHasCaughtUp) {
  ann_joins_as_reader({{1, 1}}, letter(1, 0, 'a'));
  EXPECT_THAT(saved(), ElementsAre(false));
  bob_writes(letter(2, 0, 'b'));
  EXPECT_THAT(saved(), IsEmpty());
  bob_writes(letter(1, 0, 'a'));
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, AReaderWithYWebsocketIsToldOnce) {
  ask(one_, admit(kAnn, {}, false));
  sync(one_, kAnn);
  for (char clock = 0; clock < 3; ++clock)
    drop(one_, kAnn, letter(1, clock, 'a'), false);
  EXPECT_EQ(take_count(one_, kAnn, yjs::encode(yjs::PermissionDenied{}).substr(0, 2)), 1U);
}

// ---- refusals -------------------------------------------------------------------------------------------------------

TEST_F(PersonTest, AnInvalidEditIsReportedAndCounted) {
  join(one_, kAnn, kName);
  ask(one_, DroppedEdit{of<OfDocument>(kAnn, kName), Rejection{kCloseBadRequest, "broken"}, false});
  edit(one_, kAnn, letter(1, 1, 'b'), kName);
  EXPECT_EQ(denials(), 1U);
  EXPECT_THAT(strokes_, IsEmpty());
  open(one_, kAnn, kName);
  reply(one_, kAnn, text(1, 2), kName);
  EXPECT_THAT(saved(), ElementsAre(true, true));
}

TEST_F(PersonTest, AnEditThatCanNeverFitIsRefusedFinally) {
  limit_documents();
  bob_writes(text(2, 220'000));
  EXPECT_THAT(two_.documents.stats().nearly_full, ElementsAre(kDrawing));
  edit(two_, kBob, text(3, 100'000));
  EXPECT_EQ(two_.closed[kBob], kCloseTooLarge);
  join(one_, kAnn, kName);
  edit(one_, kAnn, text(1, 100'000), kName);
  EXPECT_THAT(one_.messages[kAnn], ElementsAre(HasSubstr("limits.document (256KiB)")));
  EXPECT_THAT(one_.closed, IsEmpty()) << "its other rooms go on";
  EXPECT_THAT(one_.documents.stats().too_large, ElementsAre(kDrawing));
}

TEST_F(PersonTest, ALowerLimitEndsNoWarning) {
  limit_documents();
  bob_writes(text(2, 220'000));
  edit(two_, kBob, text(3, 100'000));
  DocumentSettings settings;
  settings.limits.document_bytes = std::size_t{128} << 10;
  two_.documents.apply(settings);
  EXPECT_THAT(two_.documents.stats().too_large, ElementsAre(kDrawing));
}

TEST_F(PersonTest, DeletingMakesRoomInAFullDocument) {
  limit_documents();
  bob_writes(text(2, 220'000));
  edit(two_, kBob, deletion(2, 200'000));
  edit(two_, kBob, text(3, 100'000));
  EXPECT_EQ(two_.closed[kBob], kCloseTryAgainLater);
  pass(3'000);
  EXPECT_THAT(two_.documents.stats().nearly_full, IsEmpty());
  join(one_, kAnn, kName);
  edit(one_, kAnn, text(3, 100'000), kName);
  EXPECT_THAT(saved(), ElementsAre(true));
}

TEST_F(PersonTest, APhotoCanBePastedAndDeletedAnyNumberOfTimes) {
  limit_documents();
  bob_writes(text(2, 200'000));
  ConnId next = 3;
  for (char photo = 10; photo < 20; ++photo) {
    for (int attempt = 0; attempt < 2; ++attempt) {
      const ConnId conn = person(next++);
      join(two_, conn);
      edit(two_, conn, text(photo, 40'000));
      ASSERT_NE(two_.closed[conn], kCloseTooLarge) << "photo " << int{photo};
      pass(2'000);
    }
    edit(two_, kBob, deletion(photo, 40'000));
  }
}

TEST_F(PersonTest, ADocumentIsFullBeforeItsDeletionsWouldNotFitIntoAStep2) {
  constexpr yjs::Clock ranges = yjs::kRangesMax / 20 * 18;
  DocumentSettings settings;
  settings.limits.document_bytes = 256 << 20;
  apply(settings);
  yjs::Update sieve;
  for (yjs::Clock clock = 0; clock < 2 * ranges; clock += 2)
    sieve.deletions.push_back({{2, clock}, clock + 1});
  join(one_, kAnn, kName);
  edit(one_, kAnn, yjs::write(sieve), kName);
  edit(one_, kAnn, deletion(3, 1), kName);
  EXPECT_EQ(denials(), 0U);
  edit(one_, kAnn, letter(1, 0, 'a'), kName);
  EXPECT_THAT(one_.messages[kAnn].back(), HasSubstr("too many separate deletions"));
}

TEST_F(PersonTest, AnEditThatReplacesContentMakesItsOwnRoom) {
  limit_documents();
  bob_writes(text(2, 220'000));
  join(one_, kAnn, kName);
  const auto replace = [&](yjs::Clock letters) {
    const std::vector<SharedBytes> both = {std::make_shared<const std::string>(text(1, 100'000)),
                                           std::make_shared<const std::string>(deletion(2, letters))};
    edit(one_, kAnn, yjs::combine(both, {}).front(), kName);
  };
  replace(10);
  EXPECT_EQ(denials(), 1U);
  EXPECT_THAT(got<yjs::Edit>(two_, kBob), SizeIs(1)) << "his own echo: nothing was deleted";
  open(one_, kAnn, kName);
  replace(200'000);
  pass(2'000);
  EXPECT_EQ(denials(), 0U);
  EXPECT_THAT(one_.documents.stats().nearly_full, IsEmpty());
}

TEST_F(PersonTest, AMergeThatMakesNoRoomEndsTheRetries) {
  limit_documents();
  bob_writes(text(2, 220'000));
  edit(two_, kBob, deletion(2, 10));
  std::vector<std::uint16_t> codes;
  for (ConnId attempt = 3; attempt <= 4; ++attempt) {
    join(two_, person(attempt));
    edit(two_, person(attempt), text(3, 100'000));
    codes.push_back(two_.closed[person(attempt)]);
    pass(5'000);
  }
  EXPECT_THAT(codes, ElementsAre(kCloseTryAgainLater, kCloseTooLarge));
}

// ---- echoes ---------------------------------------------------------------------------------------------------------

TEST_F(PersonTest, YWebsocketGetsItsEditBackWhenItIsSaved) {
  join(one_, kAnn);
  one_.acknowledges = false;
  edit(one_, kAnn, letter(1, 0, 'a'));
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn), IsEmpty());
  acknowledge(one_);
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn), ElementsAre(letter(1, 0, 'a')));
  edit(one_, kAnn, text(2, 100'000));
  acknowledge(one_);
  EXPECT_THAT(got<yjs::Edit>(one_, kAnn), ElementsAre(yjs::receipt_for({{{{2, 0}, 100'000}}, {}})));
}

TEST_F(PersonTest, ADownloadDoesNotConfirmTheClientsOwnInsertions) {
  away_ = true;
  one_.complete = one_.acknowledges = false;
  open(one_, kAnn);
  sync(one_, kAnn);
  edit(one_, kAnn, letter(1, 0, 'a'));
  EXPECT_THAT(got<yjs::SyncStep2>(one_, kAnn), ElementsAre(kNothing));
}

TEST_F(PersonTest, AnEchoThatWasLostWithItsConnectionIsRepeated) {
  bob_writes(text(1, 5));
  edit(two_, kBob, deletion(1, 2));
  open(one_, kAnn);
  sync(one_, kAnn, {{1, 5}});
  reply(one_, kAnn, deletion(1, 2));
  EXPECT_EQ(summary_of(got<yjs::Edit>(one_, kAnn)), summary_of({text(1, 5), deletion(1, 2)}));
}

}  // namespace
}  // namespace inkmesh::node::person_test
