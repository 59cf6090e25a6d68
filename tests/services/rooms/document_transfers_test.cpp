// Whole documents over HTTP, at the first of the fixture's two nodes.
#include "services/rooms/document_transfers.h"

#include <gmock/gmock.h>

#include "services/documents/documents_fixture.h"
#include "services/yjs/reference.h"

namespace inkmesh::node::document_transfers_test {
namespace {

using ::testing::Contains;
using ::testing::IsEmpty;
using ::testing::Pair;
using ::testing::SizeIs;

constexpr ConnId kRequest = conn_as(ConnKind::http, 9);

class DocumentTransfersTest : public DocumentsTest {
 protected:
  DocumentTransfersTest() {
    one_.also = [this](DocumentOutput& output) {
      for (HistoryPage& page : std::exchange(questions_, {})) {
        Effect answer = std::move(page);
        transfers_.take(answer);
      }
      output.jobs.insert(output.jobs.end(), jobs_.begin(), jobs_.end());
      jobs_.clear();
      transfers_.run(now_ms_);
      transfers_.take(output.answers, now_ms_);
    };
  }

  void load(bool may_write = false, const std::string& if_none_match = {}) {
    begin(LoadDocument{kRequest, kDrawing, 0, "plan", if_none_match, may_write});
  }
  void store(const std::string& update) {
    begin(StoreDocument{kRequest, kDrawing, std::make_shared<const std::string>(update), "u42"});
  }
  server::HttpResponse answer() {
    EXPECT_THAT(answers_, SizeIs(1));
    server::HttpResponse only = answers_.empty() ? server::HttpResponse() : answers_.front();
    answers_.clear();
    return only;
  }
  static yjs::StateVector vector_of(const std::string& update) {
    const auto read = yjs::read(update);
    yjs::Summary summary;
    summary.add(std::get<yjs::Update>(read));
    return summary.state_vector();
  }

  std::vector<server::HttpResponse> answers_;
  DocumentTransfers transfers_{one_.documents, "http-aaaaaaaa",
                               [this](ConnId conn, server::HttpResponse&& response) {
                                 EXPECT_EQ(conn, kRequest);
                                 answers_.push_back(std::move(response));
                               },
                               [this](Event&& event) { on_question(std::get<HistoryRequest>(event)); },
                               [this](DocumentJob&& job) { jobs_.push_back(std::move(job)); }};

  Cursor strokes_elsewhere_;  ///< that the core knows of

 private:
  /// The core says which strokes the document has, as it does when it has asked the other nodes.
  void on_question(const HistoryRequest& request) {
    EXPECT_EQ(request.conn, kRequest);
    HistoryPage page{request.conn, request.channel, {}, strokes_elsewhere_, false, one_.complete};
    for (const StrokePtr& stroke : strokes_)
      page.cursor.raise(stroke->origin, stroke->seq);
    questions_.push_back(std::move(page));
  }

  std::vector<HistoryPage> questions_;
  std::vector<DocumentJob> jobs_;

  template <typename Request>
  void begin(Request request) {
    transfers_.begin(std::move(request), now_ms_);
    pass(100);
  }
};

TEST_F(DocumentTransfersTest, ADocumentIsOneUpdate) {
  join(two_, person(1));
  for (char clock = 0; clock < 3; ++clock)
    edit(two_, person(1), letter(1, clock, 'a'));
  load();
  const server::HttpResponse whole = answer();
  EXPECT_EQ(whole.status, 200);
  EXPECT_EQ(vector_of(whole.body), (yjs::StateVector{{1, 3}}));
  EXPECT_THAT(whole.headers, Contains(Pair("Inkmesh-Complete", "true")));
  EXPECT_EQ(one_.documents.people(kDrawing), 0U) << "the request has left";
  EXPECT_EQ(transfers_.next_ms(), std::numeric_limits<MonotonicMs>::max());
}

TEST_F(DocumentTransfersTest, ALargeDocumentIsWhole) {
  one_.documents.set_memory(1 << 20, 64 << 20);
  // A value of binary content, under a key of a map.
  std::string update = {1, 1, 1, 0, 0x23, 1, 1, 'm', 1, 'k'};
  constexpr std::size_t size = 3'000'000;
  for (std::size_t left = size; left > 0; left >>= 7U)
    update += static_cast<char>((left & 127U) | (left > 127 ? 128U : 0U));
  update += std::string(size, 'x') + '\0';
  store(update);
  EXPECT_EQ(answer().status, 201);
  load();
  EXPECT_EQ(answer().body, update);
}

TEST_F(DocumentTransfersTest, OnlyPaddingMayFollowAValidUpdateOfAnySize) {
  for (const std::string& update : {text(1, 2), text(2, 2'000'000)}) {
    for (const std::string& body :
         {std::string(), std::string("{}"), update.substr(0, update.size() - 2), update + update}) {
      store(body);
      const server::HttpResponse refusal = answer();
      EXPECT_EQ(refusal.status, 400);
      EXPECT_THAT(refusal.body,
                  testing::HasSubstr(body.size() > update.size() ? "Y.mergeUpdates()" : "send the bytes that"));
    }
    store(update + '\n');
    EXPECT_EQ(answer().status, 201);
  }
}

TEST_F(DocumentTransfersTest, ReadersAndWritersShareATagOnlyIfTheirCopiesAreEquivalent) {
  store(letter(7, 0, 'a'));
  answer();
  for (const bool keeps_deleted : {false, true}) {
    DocumentRule rule{"plan"};
    rule.keep_deleted = keeps_deleted;
    apply({{}, {rule}});
    for (const bool may_write : {false, true}) {
      load(may_write);
      const auto [name, tag] = answer().headers.back();
      ASSERT_EQ(name, "ETag");
      load(may_write, tag);
      EXPECT_EQ(answer().status, 304);
      load(!may_write, tag);
      EXPECT_EQ(answer().status, keeps_deleted ? 200 : 304);
    }
  }
}

TEST_F(DocumentTransfersTest, AnEmptyRoomHasAnEmptyUpdate) {
  load();
  EXPECT_EQ(answer().body, std::string(2, '\0'));
}

TEST_F(DocumentTransfersTest, ACopyWaitsForOtherNodesAndSaysWhatItLacks) {
  join(two_, person(1));
  edit(two_, person(1), letter(1, 0, 'a'));
  one_.complete = false;
  load();
  pass(4'000);
  EXPECT_THAT(answers_, IsEmpty());
  pass(1'500);
  const server::HttpResponse part = answer();
  EXPECT_EQ(vector_of(part.body), (yjs::StateVector{{1, 1}}));
  EXPECT_THAT(part.headers, Contains(Pair("Inkmesh-Complete", "false")));
}

TEST_F(DocumentTransfersTest, ACopyHasWhatTheCoreGotFromOtherNodes) {
  strokes_elsewhere_.raise("ws~bbbbbbbb", 1);
  load();
  pass(100);
  EXPECT_THAT(answers_, IsEmpty()) << "the stroke is on its way to the document";
  join(two_, person(1));
  edit(two_, person(1), letter(1, 0, 'a'));
  pass(100);
  EXPECT_EQ(vector_of(answer().body), (yjs::StateVector{{1, 1}}));
}

TEST_F(DocumentTransfersTest, ADocumentThatIsEmptyOnlyHereIsNotCalledEmpty) {
  one_.complete = false;
  away_ = true;
  load();
  pass(9'000);
  EXPECT_EQ(answer().status, 503);
}

TEST_F(DocumentTransfersTest, AnUpdateIsStoredOnceAndAnsweredWhenItIsSafe) {
  join(two_, person(1));
  one_.acknowledges = false;
  store(letter(7, 0, 'a'));
  EXPECT_THAT(answers_, IsEmpty());
  acknowledge(one_);
  EXPECT_EQ(answer().status, 201);
  EXPECT_THAT(got<yjs::Edit>(two_, person(1)), SizeIs(1)) << "people see it";
  one_.acknowledges = true;
  store(letter(7, 0, 'a'));
  EXPECT_EQ(answer().status, 201);
  ASSERT_THAT(strokes_, SizeIs(1)) << "an update without news";
}

TEST_F(DocumentTransfersTest, AnUpdateThatCanNeverFitIsRefusedWithTheLimitsName) {
  DocumentSettings settings;
  settings.limits.document_bytes = 256 << 10;
  apply(settings);
  store(text(7, 300'000));
  const server::HttpResponse refusal = answer();
  EXPECT_EQ(refusal.status, 413);
  EXPECT_THAT(refusal.body, ::testing::HasSubstr("limits.document (256KiB)"));
}

TEST_F(DocumentTransfersTest, ADeletedDocumentIsGone) {
  one_.acknowledges = false;
  store(letter(7, 0, 'a'));
  one_.documents.take(SendDeleted{one_.subscriber, 0, document_channel(kDrawing)}, now_ms_);
  settle();
  EXPECT_EQ(answer().status, 410);
}

TEST_F(DocumentTransfersTest, ADownloadEndsWithItsClient) {
  one_.complete = false;
  load();
  ASSERT_THAT(answers_, IsEmpty());
  transfers_.abandon(kRequest, now_ms_);
  EXPECT_EQ(answer().status, 503);
  EXPECT_EQ(one_.documents.people(kDrawing), 0U);
}

TEST_F(DocumentTransfersTest, ARequestThatTheServerHasAnsweredIsForgotten) {
  one_.acknowledges = false;
  store(letter(7, 0, 'a'));
  pass(10'500);
  acknowledge(one_);
  EXPECT_THAT(answers_, IsEmpty());
  EXPECT_EQ(one_.documents.people(kDrawing), 0U);
}

}  // namespace
}  // namespace inkmesh::node::document_transfers_test
