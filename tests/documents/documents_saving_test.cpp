// When a Hocuspocus client may take its document for saved.
#include <gmock/gmock.h>

#include "documents_fixture.h"

namespace inkmesh::node::documents_saving_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

const ConnId kAnn = person(1);
const ConnId kBob = person(2);
const std::string kName = "plan";
const std::string kNothing(2, '\0');

class DocumentsSaving : public DocumentsTest {
 protected:
  void sync_named(Node& node, ConnId conn) {
    ask(node, of<server::SyncRequest>(conn, kName));
  }
  static std::size_t messages_of_kind(Node& node, ConnId conn, const std::string& empty_message) {
    const std::string head = yjs::with_name(kName, empty_message.substr(0, 2));
    const std::vector<std::string>& all = node.messages[conn];
    const auto is_of_kind = [&head](const std::string& message) { return message.rfind(head, 0) == 0; };
    return static_cast<std::size_t>(std::count_if(all.begin(), all.end(), is_of_kind));
  }
};

TEST_F(DocumentsSaving, QueuedEditsAreAnsweredWhenTheClientsStep2IsSafe) {
  open(one_, kAnn, kName);
  sync_named(one_, kAnn);
  auto queued = of<server::EditRequest>(kAnn, kName);
  queued.update = checked(letter(1, 0, 'a'));
  queued.confirm = queued.unasked = true;
  ask(one_, queued);
  EXPECT_THAT(answers(one_, kAnn, kName), IsEmpty()) << "the client counts 1, and has more to send";
  one_.acknowledges = false;
  edit(one_, kAnn, letter(1, 1, 'b'), kName);
  EXPECT_THAT(answers(one_, kAnn, kName), IsEmpty());
  acknowledge(one_);
  EXPECT_THAT(answers(one_, kAnn, kName), ElementsAre(true, true));
}

TEST_F(DocumentsSaving, NothingIsSavedBeforeTheClientHasALargeDocument) {
  join(one_, kBob);
  edit(one_, kBob, text(9, 2'000'000));
  open(one_, kAnn, kName);
  one_.documents.take(of<server::SyncRequest>(kAnn, kName), now_ms_);
  edit(one_, kAnn, kNothing, kName);
  ASSERT_EQ(messages_of_kind(one_, kAnn, yjs::encode(yjs::SyncStep2{})), 1U);
  EXPECT_EQ(one_.messages[kAnn].back(), yjs::with_name(kName, yjs::encode(yjs::SyncStatus{true})));
}

TEST_F(DocumentsSaving, AClientThatSyncsAgainIsAskedAgain) {
  open(one_, kAnn, kName);
  sync_named(one_, kAnn);
  EXPECT_EQ(messages_of_kind(one_, kAnn, yjs::encode(yjs::SyncStep1{})), 1U);
  sync_named(one_, kAnn);
  EXPECT_EQ(messages_of_kind(one_, kAnn, yjs::encode(yjs::SyncStep1{})), 2U);
}

TEST_F(DocumentsSaving, AProviderThatIsMountedAgainGetsTheEditOfTheOneBefore) {
  open(one_, kAnn, kName);
  auto last = of<server::EditRequest>(kAnn, kName);
  last.update = checked(letter(1, 0, 'a'));
  last.confirm = true;
  one_.documents.take(std::move(last), now_ms_);
  one_.documents.take(of<server::CloseDocument>(kAnn, kName), now_ms_);
  one_.documents.take(of<server::OpenDocument>(kAnn, kName), now_ms_);
  one_.documents.advance(now_ms_, false);  // the new one is greeted before the core has the edit
  settle();
  EXPECT_EQ(messages_of_kind(one_, kAnn, yjs::encode(yjs::Edit{})), 1U);
  edit(one_, kAnn, kNothing, kName);
  EXPECT_THAT(answers(one_, kAnn, kName), ElementsAre(true));
}

TEST_F(DocumentsSaving, ALargeEditIsStoredAlthoughItsClientHasLeft) {
  join(one_, kAnn);
  join(two_, kBob);
  auto paste = of<server::EditRequest>(kAnn);
  paste.update = checked(text(9, 3'000'000));
  one_.documents.take(std::move(paste), now_ms_);
  one_.documents.on_closed(kAnn, now_ms_);
  settle();
  EXPECT_GT(got<yjs::Edit>(two_, kBob).at(0).size(), 3'000'000U);
  EXPECT_FALSE(one_.documents.serves(kAnn));
}

}  // namespace
}  // namespace inkmesh::node::documents_saving_test
