// What the rules of the cluster file change in a room, and who is seen after a return.
#include <gmock/gmock.h>

#include "documents_fixture.h"

namespace inkmesh::node::document_rules_test {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

class DocumentRules : public DocumentsTest {
 protected:
  void set_rule(bool DocumentRule::*option) {
    DocumentRule rule{"pl*"};
    rule.*option = true;
    apply({{}, {DocumentRule{"other"}, rule}});
  }
  /// What a newcomer gets after a word was written and deleted, and the edits were merged.
  std::string document_after_a_deletion() {
    join(one_, kAnn);
    for (char clock = 0; clock < 20; ++clock)
      edit(one_, kAnn, letter(1, clock, 'w'));
    edit(one_, kAnn, yjs::write({{}, {{{1, 0}, 20}}}));
    one_.documents.on_closed(kAnn, now_ms_);
    pass(15'000);
    EXPECT_EQ(kept_strokes().size(), 1U);
    open(two_, kBob);
    sync(two_, kBob);
    return got<yjs::SyncStep2>(two_, kBob).at(0);
  }
  void say(const std::string& text) {
    ask(one_, StatelessMessage{of<OfDocument>(kAnn, kName), text});
  }
};

TEST_F(DocumentRules, DeletedContentIsDropped) {
  EXPECT_THAT(document_after_a_deletion(), Not(HasSubstr("www")));
}

TEST_F(DocumentRules, DeletedContentIsKeptForSnapshots) {
  set_rule(&DocumentRule::keep_deleted);
  EXPECT_THAT(document_after_a_deletion(), HasSubstr(std::string(20, 'w')));
}

class Readers : public DocumentRules, public testing::WithParamInterface<bool> {
 protected:
  void SetUp() override {
    if (GetParam()) set_rule(&DocumentRule::keep_deleted);
  }
  void read(Node& node, ConnId conn) {
    ask(node, admit(conn, {}, false));
    sync(node, conn);
    drop(node, conn, kNothing, true);
  }
  static std::string all_sent(Node& node, ConnId conn) {
    std::string all;
    for (const std::string& message : node.messages[conn])
      all += message;
    return all;
  }
  static std::string deletion(yjs::YjsClient client) {
    return yjs::write({{}, {{{client, 0}, 5}}});
  }
};
INSTANTIATE_TEST_SUITE_P(WithAndWithoutKeepDeleted, Readers, testing::Bool());

TEST_P(Readers, GetNoDeletedContentFromTheCopyForNewcomers) {
  join(one_, kAnn);
  edit(one_, kAnn, text('x', 5));
  edit(one_, kAnn, text('y', 5));
  join(one_, kBob);
  edit(one_, kAnn, deletion('x'));
  read(one_, kCem);
  EXPECT_THAT(all_sent(one_, kCem), testing::AllOf(HasSubstr("yyyyy"), Not(HasSubstr("xxxxx"))));
  open(one_, person(4));
  sync(one_, person(4));
  EXPECT_EQ(all_sent(one_, person(4)).find("xxxxx") != std::string::npos, GetParam()) << "a writer";
}

TEST_P(Readers, GetNoTextThatWasTypedIntoADeletedType) {
  using namespace std::string_literals;
  join(one_, kAnn);
  // Client 1 makes a text at the key k of the map m, and deletes it. Client 2 has typed into it meanwhile.
  edit(one_, kAnn, "\1\1\1\0\x27\1\1m\1k\2\0"s);
  edit(one_, kAnn, yjs::write({{}, {{{1, 0}, 1}}}));
  read(one_, kBob);
  edit(one_, kAnn, "\1\1\2\0\4\0\1\0\5xxxxx\0"s);
  edit(one_, kAnn, text('y', 5));
  read(one_, kCem);
  EXPECT_THAT(all_sent(one_, kCem), testing::AllOf(HasSubstr("yyyyy"), Not(HasSubstr("xxxxx"))));
}

TEST_P(Readers, AndLaterWritersGetNothingThatHasLostAgainstAConcurrentEdit) {
  using namespace std::string_literals;
  join(one_, kAnn);
  // Client 2 types into a text that client 1 has deleted. Clients 3 and 4 set the key v concurrently.
  for (const std::string& update : {"\1\1\1\0\x27\1\1m\1k\2\1\1\1\0\1"s, "\1\1\2\0\4\0\1\0\5xxxxx\0"s,
                                    "\1\1\4\0\x28\1\1m\1v\1\x77\5yyyyy\0"s, "\1\1\3\0\x28\1\1m\1v\1\x77\5zzzzz\0"s})
    edit(one_, kAnn, update);
  open(two_, kBob);
  sync(two_, kBob);
  const std::string sent = all_sent(two_, kBob);
  EXPECT_THAT(sent, HasSubstr("yyyyy"));
  for (const char* const lost : {"xxxxx", "zzzzz"})
    EXPECT_EQ(sent.find(lost) != std::string::npos, GetParam()) << lost;
}

TEST_P(Readers, GetNoLiveEditThatLosesAgainstAConcurrentOne) {
  using namespace std::string_literals;
  join(one_, kAnn);
  edit(one_, kAnn, "\1\1\1\0\x27\1\1m\1k\2\0"s);
  read(two_, kCem);
  edit(one_, kAnn, yjs::write({{}, {{{1, 0}, 1}}}));
  // Client 2 types into the deleted text, and continues there. Client 3 sets the key v, which client 4 has set concurrently.
  const std::vector<std::string> updates{"\1\1\2\0\4\0\1\0\5xxxxx\0"s, "\1\1\2\5\x84\2\4\5xxxxx\0"s,
                                         "\1\1\4\0\x28\1\1m\1v\1\x77\5yyyyy\0"s,
                                         "\1\1\3\0\x28\1\1m\1v\1\x77\5xxxxx\0"s};
  for (const std::string& update : updates)
    edit(one_, kAnn, update);
  EXPECT_THAT(all_sent(two_, kCem), testing::AllOf(HasSubstr("yyyyy"), Not(HasSubstr("xxxxx"))));
  EXPECT_TRUE(summary_of(got<yjs::Edit>(two_, kCem)).has(summary_of(updates).outline()));
}

TEST_F(DocumentRules, DerivedDeletionsAreFoundInADocumentOfAnySize) {
  using namespace std::string_literals;
  join(one_, kAnn);
  // Client 5 has put 500,000 binary values into the array a, each before the last one.
  std::string many = "\1\xa0\xc2\x1e\5\0\3\1\1a\0"s;
  for (yjs::Clock clock = 1; clock < 500'000; ++clock) {
    many += "\x43\5";
    yjs::put_number(many, clock - 1);
    many += '\0';
  }
  for (const std::string& update : {many + '\0', "\1\1\1\0\x27\1\1m\1k\2\1\1\1\0\1"s, "\1\1\2\0\4\0\1\0\5xxxxx\0"s})
    edit(one_, kAnn, update);
  ask(one_, admit(kCem, {}, false));
  sync(one_, kCem);
  ASSERT_THAT(got<yjs::SyncStep2>(one_, kCem), ElementsAre(Not(HasSubstr("xxxxx"))));
  EXPECT_THAT(got<yjs::Edit>(one_, kCem), testing::Each(Not(HasSubstr("xxxxx"))));

  const std::size_t stored = strokes_.size();
  open(one_, kBob, kName);
  sync(one_, kBob, {{5, 500'000}, {2, 5}, {1, 1}}, kName);
  reply(one_, kBob, yjs::write({{}, {{{2, 0}, 5}, {{1, 0}, 1}}}), kName);
  EXPECT_THAT(answers(one_, kBob, kName), ElementsAre(true));
  EXPECT_EQ(strokes_.size(), stored) << "the history would name the writer for what Yjs has deleted";
}

TEST_P(Readers, GetNoEditWhoseContentIsDeletedWhenItArrives) {
  join(one_, kAnn);
  edit(one_, kAnn, text('y', 5));
  read(two_, kCem);
  edit(one_, kAnn, deletion('x'));
  edit(one_, kAnn, text('x', 5));
  // As after offline work with an undo stack.
  edit(one_, kAnn, text('z', 5).substr(0, 14) + deletion('z').substr(1));
  const std::vector<std::string> edits = got<yjs::Edit>(two_, kCem);
  EXPECT_TRUE(summary_of(edits).has(summary_of({text('x', 5), text('z', 5), deletion('z')}).outline()));
  EXPECT_THAT(edits, testing::Each(testing::AllOf(Not(HasSubstr("xxxxx")), Not(HasSubstr("zzzzz")))));
}

TEST_F(DocumentRules, StatelessMessagesReachTheRoomOrAreCounted) {
  join(one_, kAnn, kName);
  join(two_, kBob, kName);
  join(two_, kCem);
  say("dropped");
  EXPECT_EQ(one_.documents.stats().dropped.stateless, 1U);
  set_rule(&DocumentRule::stateless);
  say(R"("quoted"})");
  EXPECT_THAT(got<yjs::Stateless>(one_, kAnn, kName), ElementsAre(R"("quoted"})"));
  EXPECT_THAT(got<yjs::Stateless>(two_, kBob, kName), ElementsAre(R"("quoted"})"));
  EXPECT_THAT(two_.messages[kCem], IsEmpty()) << "y-websocket does not know them";
}

TEST_F(DocumentRules, AReaderIsPresentWhileARuleAsksForIt) {
  join(two_, kBob);
  ask(one_, admit(kAnn, {}, false));
  sync(one_, kAnn);
  show(one_, kAnn, {{7, 1, "{}"}});
  drop(one_, kAnn, kNothing, true);
  EXPECT_THAT(cursors(two_, kBob), IsEmpty());
  set_rule(&DocumentRule::readers_present);
  EXPECT_EQ(take_count(one_, kAnn, yjs::encode(yjs::AwarenessWanted{})), 1U);
  show(one_, kAnn, {{7, 1, "{}"}});
  EXPECT_THAT(cursors(two_, kBob), ElementsAre(yjs::AwarenessEntry{7, 1, "{}"}));
  apply({});
  EXPECT_THAT(cursors(two_, kBob), ElementsAre(yjs::AwarenessEntry{7, 1, ""}));
}

TEST_F(DocumentRules, SomebodyWhoReturnsGetsEverybodyWithAHigherClock) {
  join(one_, kAnn);
  join(one_, kBob);
  join(two_, kCem);
  show(one_, kAnn, {{7, 1, "{}"}});
  show(one_, kBob, {{8, 1, "{}"}});
  show(two_, kCem, {{9, 1, "{}"}});
  one_.documents.on_closed(kAnn, now_ms_);
  const ConnId again = person(4);
  join(one_, again);
  show(one_, again, {{7, 1, "{}"}});
  pass(100);
  const yjs::AwarenessEntries seen = cursors(one_, again);
  EXPECT_THAT(seen, Contains(yjs::AwarenessEntry{8, 2, "{}"}));
  EXPECT_THAT(seen, Contains(yjs::AwarenessEntry{9, 2, "{}"}));
  EXPECT_THAT(cursors(two_, kCem), Contains(yjs::AwarenessEntry{9, 2, "{}"})) << "the owner counts on from there";
}

}  // namespace
}  // namespace inkmesh::node::document_rules_test
