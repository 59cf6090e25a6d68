#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "server/limits.h"
#include "services/files/file_downloads.h"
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
  /// Reads a streamed answer to its end, or to its first failure, and leaves it as one response.
  void load(const std::string& name) {
    load_head(name);
    server::HttpResponse whole = answers.back();
    while (whole.status == 200 && whole.body.size() < whole.streamed_bytes) {
      const server::HttpResponse& piece = next_piece();
      EXPECT_LE(piece.body.size(), server::kPieceBytesMin);
      whole.status = piece.status;
      whole.body += piece.body;
    }
    answers.push_back(std::move(whole));
  }
  void load_head(const std::string& name) {
    downloads_.begin(LoadFile{kConn, "drawing_7", name, true});
    run();
  }
  const server::HttpResponse& next_piece() {
    downloads_.take(server::AnswerDemand{kConn, server::kPieceBytesMin});
    run();
    return answers.back();
  }
  /// Stores a file whose parts all differ. Returns its name.
  std::string store_varied(std::string& body, std::size_t size) {
    body.resize(size);
    for (std::size_t i = 0; i < size; ++i)
      body[i] = static_cast<char>(i * 7 + i / 251);
    store(body);
    EXPECT_EQ(answers.back().status, 201) << answers.back().body;
    return answers.back().body.substr(9, 64);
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
      downloads_.run([&](Event&& event) { events.push_back(std::move(event)); });
      for (Event& event : std::exchange(events, {}))
        handle(event);
    } while (files_.waits() || downloads_.waits());
  }

  void handle(Event& event) {
    if (auto* part = std::get_if<Publish>(&event)) {
      ++parts;
      Effect answer = SendAck{part->conn, part->id, part->channel, "ws1~5k2m9x1q", part->op, 1, 2};
      if (part->op == refused_op) answer = SendError{part->conn, part->id, refusal, "no", 0};
      auto stroke = std::make_shared<Stroke>();
      stroke->client = part->client;
      stroke->origin = "ws1~5k2m9x1q";
      stroke->seq = stored[part->channel].size() + 1;
      stroke->op = part->op;
      stroke->data = part->data;
      stored[part->channel].push_back(std::move(stroke));
      EXPECT_TRUE(files_.take(answer));
      return;
    }
    const auto& request = std::get<HistoryRequest>(event);
    if (!request.stored_only) asked_others = true;
    ++reads;
    HistoryPage page{request.conn, request.channel, {}, request.start.cursor, false, !request.stored_only};
    for (const StrokePtr& stroke : stored[request.channel]) {
      if (stroke->seq <= request.start.cursor.at(stroke->origin)) continue;
      page.more = page.strokes.size() == 2;
      if (page.more) break;
      page.strokes.push_back(stroke);
      page.cursor.raise(stroke->origin, stroke->seq);
    }
    Effect answer = std::move(page);
    EXPECT_TRUE(downloads_.take(answer) || files_.take(answer));
  }

  /// A copy of a stroke at another place.
  static StrokePtr moved(const StrokePtr& stroke, const Origin& origin, Seq seq) {
    auto copy = std::make_shared<Stroke>(*stroke);
    copy->origin = origin;
    copy->seq = seq;
    return copy;
  }

  std::map<Channel, Strokes> stored;
  std::vector<server::HttpResponse> answers;
  MonotonicMs now_ms = 1'000;
  int parts = 0;
  int reads = 0;
  bool asked_others = false;
  Op refused_op = 0;
  ErrorCode refusal = ErrorCode::storage_full;

  FileTransfers files_{[this](ConnId conn, server::HttpResponse&& response) {
                         EXPECT_EQ(conn, kConn);
                         answers.push_back(std::move(response));
                       },
                       "5k2m9x1q"};
  FileDownloads downloads_{
      [this](ConnId /*conn*/, server::HttpResponse&& response) { answers.push_back(std::move(response)); }};
};

TEST_F(FileTransfersTest, FilesOfEverySizeComeBack) {
  for (const std::size_t size : {1, 2, 3, 47'999, 48'000, 48'001, 1'000'003}) {
    std::string body;
    load(store_varied(body, size));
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

TEST_F(FileTransfersTest, PartsOfSeveralOriginsComeInTheFilesOrder) {
  std::string body;
  const std::string name = store_varied(body, 500'000);
  Strokes& all = stored.begin()->second;
  Strokes mixed;
  for (std::size_t i = 4; i < all.size(); ++i)
    mixed.push_back(moved(all[i], "a~1", i - 3));
  for (std::size_t i = 0; i < 6; ++i)
    mixed.push_back(moved(all[i], "b~1", i + 1));
  all = mixed;
  load(name);
  EXPECT_TRUE(answers.back().body == body);
}

TEST_F(FileTransfersTest, StrokesThatArriveDuringADownloadAreSkipped) {
  std::string body;
  load_head(store_varied(body, 500'000));
  Strokes& all = stored.begin()->second;
  const StrokePtr last = all.back();
  for (Seq seq = 5; seq > 0; --seq)
    all.insert(all.begin(), moved(last, "a~1", seq));
  EXPECT_TRUE(next_piece().body == body.substr(0, 48'000));
}

TEST_F(FileTransfersTest, AFileThatIsRemovedDuringItsDownloadFailsIt) {
  std::string body;
  load_head(store_varied(body, 500'000));
  EXPECT_EQ(next_piece().status, 200);
  stored.clear();
  EXPECT_EQ(next_piece().status, 503);
}

TEST_F(FileTransfersTest, ReadersOfOneFileShareAScanAndNothingIsReadAhead) {
  std::string body;
  const std::string name = store_varied(body, 500'000);
  load_head(name);
  downloads_.take(server::AnswerDemand{kConn, 0});
  const int of_one = std::exchange(reads, 0);
  answers.clear();
  for (ConnId conn = kConn + 1; conn <= kConn + 32; ++conn)
    downloads_.begin(LoadFile{conn, "drawing_7", name, true});
  run();
  EXPECT_EQ(reads, of_one);
  ASSERT_EQ(answers.size(), 32U);
  EXPECT_EQ(answers.back().streamed_bytes, body.size());

  load_head(name);
  EXPECT_EQ(reads, of_one + 1) << "the others are still reading the file";
  downloads_.take(server::AnswerDemand{kConn, 0});
  Strokes& all = stored.begin()->second;
  all = {moved(std::make_shared<Stroke>(), all.back()->origin, all.back()->seq + 1)};
  load_head(name);
  EXPECT_EQ(answers.back().status, 404) << "it was removed since";
}

TEST_F(FileTransfersTest, ADownloadEndsWithItsClient) {
  std::string body;
  const std::string name = store_varied(body, 500'000);
  answers.clear();
  downloads_.begin(LoadFile{kConn, "drawing_7", name, true});
  downloads_.take(server::AnswerDemand{kConn, 0});
  run();
  EXPECT_EQ(answers.size(), 1U) << "the server counts the request's memory until it has an answer";
  EXPECT_EQ(reads, 0);

  load_head(name);
  reads = 0;
  downloads_.take(server::AnswerDemand{kConn, server::kPieceBytesMin});
  downloads_.take(server::AnswerDemand{kConn, 0});
  run();
  EXPECT_EQ(answers.size(), 2U) << "a further answer would reach the next request";
  EXPECT_EQ(reads, 0);
}

TEST_F(FileTransfersTest, AnEndedTransferDoesNotDisturbTheNextOneOfItsConnection) {
  begin(StoreFile{kConn, "drawing_7", kTestName, "image/png", "Test", ""});
  files_.run([](Event&&) {}, now_ms);
  EXPECT_EQ(answers.back().status, 400);
  begin(RemoveFile{kConn, "drawing_7", kTestName, "", ""});
  int requests = 0;
  while (files_.waits())
    files_.run([&](Event&&) { ++requests; }, now_ms);
  EXPECT_EQ(requests, 1) << "a second answer would reach the next request";
}

TEST_F(FileTransfersTest, ATransferWithoutAnAnswerIsForgotten) {
  begin(RemoveFile{kConn, "drawing_7", kTestName, "", ""});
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
