// Edits that wait for their check, for the document, or for their review.
#include <gtest/gtest.h>

#include "documents_fixture.h"
#include "services/yjs/stroke_data.h"

namespace inkmesh::node::held_edits_test {

using HeldEditsTest = DocumentsTest;

TEST_F(HeldEditsTest, AnOldCopyThatArrivesBeforeTheDocumentIsStoredWithoutWhatThatHas) {
  join(one_, kAnn);
  edit(one_, kAnn, text(1, 50));
  two_.documents.take(admit(kBob), now_ms_);
  two_.documents.take(EditRequest{of<OfDocument>(kBob), checked(text(1, 51))}, now_ms_);
  EXPECT_TRUE(two_.documents.has_uploads());
  settle();
  ASSERT_EQ(strokes_.size(), 2U);
  EXPECT_EQ(strokes_.back()->data, yjs::to_stroke_data(letter(1, 50, 1), "").front());
  EXPECT_FALSE(two_.documents.has_uploads());
}

TEST_F(HeldEditsTest, AnEditThatContradictsTheDocumentIsRefusedWithAllBehindIt) {
  join(one_, kAnn);
  edit(one_, kAnn, letter(1, 0, 'a'));
  edit(one_, kAnn, letter(2, 0, 'x'));
  edit(one_, kAnn, letter(1, 1, 'b'));
  ConnId next = 10;
  for (const std::string& other : {letter(1, 0, 'z'), letter(1, 1, 'z'), text(2, 2'000'000)}) {
    for (const bool is_step2 : {false, true}) {
      const ConnId conn = person(++next);
      join(two_, conn);
      two_.documents.take(EditRequest{of<OfDocument>(conn), checked(other), is_step2}, now_ms_);
      edit(two_, conn, letter(3, 0, 'c'));
      EXPECT_EQ(two_.closed[conn], kCloseBadRequest);
    }
  }
  EXPECT_EQ(strokes_.size(), 3U);
  EXPECT_FALSE(two_.documents.has_uploads());
}

TEST_F(HeldEditsTest, AnEditThatRepeatsTheDocumentIsSavedInItsOrder) {
  join(one_, kAnn);
  edit(one_, kAnn, text(1, 2'000'000));
  join(two_, kBob, kName);
  two_.documents.take(EditRequest{of<OfDocument>(kBob, kName), checked(text(1, 2'000'001))}, now_ms_);
  edit(two_, kBob, letter(2, 0, 'b'), kName);
  EXPECT_EQ(answers(two_, kBob, kName), std::vector<bool>(2, true));
  EXPECT_EQ(strokes_.back()->data, yjs::to_stroke_data(letter(2, 0, 'b'), "").front());
}

class LongEditsTest : public DocumentsTest {
 protected:
  /// Ann sends these without a turn in between. Each long one is not checked yet.
  void send(const std::vector<std::string>& updates) {
    for (const std::string& update : updates) {
      if (update.size() < 100) {
        one_.documents.take(EditRequest{of<OfDocument>(kAnn, kName), checked(update)}, now_ms_);
      } else {
        one_.documents.take(LongEdit{newcomer<OfNewcomer>(kAnn, kName), std::make_shared<const std::string>(update)},
                            now_ms_);
      }
    }
    EXPECT_TRUE(one_.documents.has_uploads());
  }
  /// The Yjs clients of the edits that Bob has got, in their order.
  std::vector<yjs::YjsClient> arrived() {
    settle();
    EXPECT_FALSE(one_.documents.has_uploads());
    std::vector<yjs::YjsClient> clients;
    for (const std::string& update : got<yjs::Edit>(two_, kBob)) {
      const CheckedUpdatePtr read = checked(update);
      for (const yjs::ClockRange& range : read->outline.inserted)
        clients.push_back(range.first.client);
    }
    return clients;
  }
  void SetUp() override {
    join(one_, kAnn, kName);
    join(two_, kBob);
  }
};

TEST_F(LongEditsTest, KeepTheirPlaceAmongTheOthers) {
  send({text(1, 200), letter(2, 0, 'a'), text(3, 200), letter(4, 0, 'a')});
  EXPECT_EQ(arrived(), (std::vector<yjs::YjsClient>{1, 2, 3, 4}));
  EXPECT_EQ(answers(one_, kAnn, kName), std::vector<bool>(4, true));
}

TEST_F(LongEditsTest, AreStoredAfterTheirConnectionHasEnded) {
  send({text(1, 200), letter(2, 0, 'a')});
  one_.documents.on_closed(kAnn, now_ms_);
  EXPECT_EQ(arrived(), (std::vector<yjs::YjsClient>{1, 2}));
}

TEST_F(LongEditsTest, DoNotDelayADenial) {
  send({text(1, 200)});
  one_.documents.take(newcomer<Deny>(kAnn, kName), now_ms_);
  EXPECT_EQ(one_.documents.people(kDrawing), 0U);
  EXPECT_EQ(arrived(), (std::vector<yjs::YjsClient>{1}));
}

TEST_F(LongEditsTest, AMalformedOneEndsTheRoom) {
  send({text(1, 200).substr(0, 150), letter(2, 0, 'a')});
  EXPECT_TRUE(arrived().empty());
  EXPECT_EQ(one_.documents.stats().dropped.invalid, 1U);
}

}  // namespace inkmesh::node::held_edits_test
