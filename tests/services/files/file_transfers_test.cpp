#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "services/files/file_transfers.h"

namespace inkmesh::node::file_transfers_test {
namespace {

constexpr ConnId kConn = conn_as(ConnKind::http, 9);
const std::string kTestName =
    "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";  // sha256sum of `test`

class FileTransfersTest : public ::testing::Test {
 protected:
  void store(std::string body, std::string name = {}) {
    begin(StoreFile{kConn, "drawing_7", std::move(name), "image/png", std::move(body), ""});
    run();
  }
  void load(const std::string& name) {
    begin(LoadFile{kConn, "drawing_7", name, true});
    run();
  }
  template <typename Request>
  void begin(Request&& request) {
    files_.begin(std::move(request), now_ms);
  }

  /// Continues all transfers. The core here stores each part in `stored`, and returns pages of two strokes.
  void run() {
    std::vector<Event> events;
    do {
      files_.run([&](Event&& event) { events.push_back(std::move(event)); }, now_ms);
      for (Event& event : std::exchange(events, {}))
        handle(event);
    } while (files_.waits());
  }

  void handle(Event& event) {
    if (auto* part = std::get_if<Publish>(&event)) {
      ++parts;
      Effect answer = SendAck{part->conn, part->id, part->channel, "ws1~5k2m9x1q", part->op, 1, 2};
      if (part->op == refused_op) answer = SendError{part->conn, part->id, refusal, "no", 0};
      auto stroke = std::make_shared<Stroke>();
      stroke->client = part->client;
      stroke->op = part->op;
      stroke->data = part->data;
      stored[part->channel].push_back(std::move(stroke));
      EXPECT_TRUE(files_.take(answer));
      return;
    }
    const auto& request = std::get<HistoryRequest>(event);
    if (!request.stored_only) asked_others = true;
    const Strokes& all = stored[request.channel];
    const std::size_t from = request.start.cursor.at("ws1~5k2m9x1q");
    HistoryPage page{request.conn, request.channel, {}, {}, from + 2 < all.size(), !request.stored_only};
    for (std::size_t i = from; i < std::min(from + 2, all.size()); ++i)
      page.strokes.push_back(all[i]);
    page.cursor.raise("ws1~5k2m9x1q", from + 2);
    Effect answer = std::move(page);
    EXPECT_TRUE(files_.take(answer));
  }

  std::map<Channel, Strokes> stored;
  std::vector<server::HttpResponse> answers;
  MonotonicMs now_ms = 1'000;
  int parts = 0;
  bool asked_others = false;
  Op refused_op = 0;
  ErrorCode refusal = ErrorCode::storage_full;

  FileTransfers files_{[this](ConnId conn, server::HttpResponse&& response) {
                         EXPECT_EQ(conn, kConn);
                         answers.push_back(std::move(response));
                       },
                       "5k2m9x1q"};
};

TEST_F(FileTransfersTest, FilesOfEverySizeComeBack) {
  for (const std::size_t size : {1, 2, 3, 47'999, 48'000, 48'001, 1'000'003}) {
    std::string body(size, '\0');
    for (std::size_t i = 0; i < size; ++i)
      body[i] = static_cast<char>(i * 7 + i / 251);
    store(body);
    ASSERT_EQ(answers.back().status, 201) << answers.back().body;
    load(answers.back().body.substr(9, 64));
    ASSERT_EQ(answers.back().status, 200) << answers.back().body;
    EXPECT_TRUE(answers.back().body == body) << size;
    EXPECT_EQ(answers.back().content_type, "image/png");
  }
  EXPECT_FALSE(asked_others);
}

TEST_F(FileTransfersTest, TheNameIsTheSha256OfTheBytes) {
  store("test");
  EXPECT_EQ(answers.back().body, R"({"file":")" + kTestName + "\"}");
  store("test", kTestName);
  EXPECT_EQ(answers.back().status, 201);
  store("Test", kTestName);
  EXPECT_EQ(answers.back().status, 400);
  EXPECT_EQ(stored.size(), 1U);
}

TEST_F(FileTransfersTest, AnErrorIsAnsweredOnceAndAfterAllOtherParts) {
  refused_op = 3;
  store(std::string(600'000, 'x'));
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].status, 507);
  EXPECT_EQ(parts, 9) << "no more parts after the error";
  refusal = ErrorCode::op_reused;
  refused_op = 1;
  store("test");
  EXPECT_EQ(answers.back().status, 201) << "stored before with another type";
}

TEST_F(FileTransfersTest, AFileWithoutAllItsPartsIsMissing) {
  store(std::string(200'000, 'x'));
  const std::string name = answers.back().body.substr(9, 64);
  stored.begin()->second.pop_back();
  load(name);
  EXPECT_EQ(answers.back().status, 404);
  EXPECT_TRUE(asked_others);
}

TEST_F(FileTransfersTest, AnEndedTransferDoesNotDisturbTheNextOneOfItsConnection) {
  begin(StoreFile{kConn, "drawing_7", kTestName, "image/png", "Test", ""});
  files_.run([](Event&&) {}, now_ms);
  EXPECT_EQ(answers.back().status, 400);
  begin(LoadFile{kConn, "drawing_7", kTestName, true});
  int requests = 0;
  while (files_.waits())
    files_.run([&](Event&&) { ++requests; }, now_ms);
  EXPECT_EQ(requests, 1) << "a second answer would reach the next request";
}

TEST_F(FileTransfersTest, ATransferWithoutAnAnswerIsForgotten) {
  begin(LoadFile{kConn, "drawing_7", kTestName, true});
  files_.run([](Event&&) {}, now_ms);
  files_.run([](Event&&) {}, now_ms + 10'001);
  Effect late = SendError{kConn, std::nullopt, ErrorCode::unavailable, "", 0};
  EXPECT_FALSE(files_.take(late));
}

TEST_F(FileTransfersTest, AnUploadTricklesDuringABacklog) {
  files_.set_backlog(true);
  store(std::string(1'000'000, 'x'));
  const int at_once = parts;
  EXPECT_LE(at_once, 5);
  ASSERT_TRUE(files_.has_throttled());
  now_ms += 100;
  run();
  EXPECT_GT(parts, at_once);
  EXPECT_TRUE(answers.empty());

  files_.set_backlog(false);
  run();
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].status, 201);
}

}  // namespace
}  // namespace inkmesh::node::file_transfers_test
