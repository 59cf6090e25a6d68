// HTTP requests and the memory that they hold: waiting for it, streamed answers, and clients that are slow or leave.
#include <gmock/gmock.h>
#include <sys/socket.h>

#include <mutex>
#include <string>
#include <vector>

#include "server/limits.h"
#include "server_fixture.h"

namespace inkmesh::server::test::http_memory_test {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr std::size_t kDocumentBytes = std::size_t{9} << 20;

/// The server has no headroom, so each lane has 16 MiB. The test answers for the node.
class HttpMemory : public ServerTest {
 protected:
  HttpMemory() {
    node.on_http = [this](HttpRequest&& request) {
      const std::lock_guard lock(node.mutex);
      asked_.push_back(request.conn);
      return true;
    };
    start();
    server->set_free_memory(0, false);
  }
  ~HttpMemory() override {
    server = nullptr;
  }

  RawClient ask(const std::string& line, const char* from = "127.0.0.1", const std::string& more = "") {
    RawClient one = client(from, 4'096);
    one.send_raw(line + " HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + more + "\r\n");
    return one;
  }
  std::size_t asked_count() {
    return node.look([this] { return asked_.size(); });
  }
  /// Waits for the request with this index.
  ConnId asked(std::size_t index) {
    EXPECT_TRUE(eventually([&] { return asked_count() > index; }));
    return node.look([&] { return asked_.at(index); });
  }
  std::size_t demand(std::size_t index) {
    EXPECT_TRUE(node.wait([&] { return node.demands.size() > index; }));
    return node.look([&] { return node.demands.at(index).bytes; });
  }
  void answer(ConnId conn, std::string body, int status = 200) {
    server->answer(conn, HttpResponse{status, "application/octet-stream", std::move(body), {}});
  }
  void begin_stream(ConnId conn, std::size_t bytes) {
    HttpResponse head;
    head.streamed_bytes = bytes;
    server->answer(conn, std::move(head));
  }
  /// Lets the server's time pass in steps.
  template <typename Done>
  bool in_time(MonotonicMs step_ms, Done done) {
    return eventually([&] {
      advance_clock(Millis(step_ms));
      std::this_thread::sleep_for(kGlance / 2);
      return done();
    });
  }
  /// The second answer does not fit beside the first one, whose client reads nothing.
  std::pair<RawClient, RawClient> two_documents(const char* second_from) {
    RawClient first = ask("GET /documents/a");
    answer(asked(0), std::string(kDocumentBytes, 'a'));
    EXPECT_THAT(first.read_head(), HasSubstr(" 200 "));
    RawClient second = ask("GET /documents/b", second_from);
    answer(asked(1), std::string(kDocumentBytes, 'b'));
    return {std::move(first), std::move(second)};
  }

 private:
  std::vector<ConnId> asked_;
};

TEST_F(HttpMemory, RequestsReachTheNodeOnlyAsTheirAnswersFit) {
  std::vector<RawClient> readers;
  readers.reserve(20);
  for (int i = 0; i < 20; ++i)
    readers.push_back(ask("GET /channels/d/strokes"));
  asked(7);
  const RawClient neighbour = ask("GET /channels/d/strokes", "127.0.0.2");
  asked(8);
  std::this_thread::sleep_for(kGlance);
  EXPECT_EQ(asked_count(), 9U);
  for (std::size_t i = 0; i <= readers.size(); ++i)
    answer(asked(i), "page");
  for (RawClient& reader : readers)
    EXPECT_THAT(reader.read_all(), EndsWith("page"));
}

TEST_F(HttpMemory, AReadWhoseAnswerDoesNotFitIsAskedAgainInItsTurn) {
  auto [first, second] = two_documents("127.0.0.1");
  EXPECT_EQ(second.read_some(kGlance), "");
  first.close_now();
  answer(asked(2), std::string(kDocumentBytes, 'c'));
  EXPECT_THAT(second.read_head(), HasSubstr(" 200 "));
  EXPECT_THAT(second.read_some(), StartsWith("c"));
}

TEST_F(HttpMemory, ASlowReaderGivesWayToAnotherAddress) {
  auto [first, second] = two_documents("127.0.0.2");
  // It reads enough for kHttpWriteMs.
  EXPECT_TRUE(in_time(1'000, [&, &slow = first] {
    for (std::size_t got = 0, more = 1; got < 200'000 && more > 0; got += more)
      more = slow.read_some().size();
    return asked_count() == 3;
  }));
  EXPECT_LT(first.read_all().size(), kDocumentBytes / 2);
}

TEST_F(HttpMemory, AWaitEndsWithA503) {
  std::vector<RawClient> readers;
  readers.reserve(40);
  for (int i = 0; i < 40; ++i)
    readers.push_back(ask("GET /documents/a"));
  asked(7);
  std::this_thread::sleep_for(kGlance);
  std::string answer;
  EXPECT_TRUE(in_time(kMemoryWaitMs / 2, [&] { return !(answer = readers.back().read_some(Millis(1))).empty(); }));
  EXPECT_THAT(answer, HasSubstr(" 503 "));
}

TEST_F(HttpMemory, AnUploadIsReadWhenThereIsMemoryForIt) {
  const std::string body(5'000'000, 'x');
  const std::string length = "Content-Length: " + std::to_string(body.size()) + "\r\n";
  RawClient first = ask("POST /channels/d/files", "127.0.0.1", length);
  first.send_raw(body);
  asked(0);
  RawClient second = ask("POST /channels/d/files", "127.0.0.1", length);
  std::thread sending([&] { second.send_raw(body); });
  std::this_thread::sleep_for(kGlance);
  EXPECT_EQ(asked_count(), 1U);
  answer(asked(0), "first");
  answer(asked(1), "second");
  sending.join();
  EXPECT_THAT(second.read_all(), EndsWith("second"));
}

TEST_F(HttpMemory, TheNodeLearnsOfAReaderThatHasLeft) {
  RawClient one = ask("GET /documents/a");
  asked(0);
  one.close_now();
  EXPECT_EQ(demand(0), 0U);
}

TEST_F(HttpMemory, AReaderThatHasOnlyClosedItsSideGetsItsAnswer) {
  RawClient one = ask("GET /documents/a");
  shutdown(one.fd(), SHUT_WR);
  std::string got = one.read_some();
  answer(asked(0), "whole");
  got += one.read_all();
  EXPECT_THAT(got, StartsWith("HTTP/1.1 200 "));
  EXPECT_THAT(got, EndsWith("whole"));
}

TEST_F(HttpMemory, AStreamThatFailsEndsShortOfItsLength) {
  RawClient one = client();
  one.send_raw("GET /channels/d/files/f HTTP/1.1\r\nHost: x\r\n\r\n");
  begin_stream(asked(0), 10);
  EXPECT_THAT(one.read_head(), HasSubstr("Content-Length: 10\r\n"));
  EXPECT_GE(demand(0), kPieceBytesMin);
  answer(asked(0), "half");
  demand(1);
  answer(asked(0), "failed", 503);
  EXPECT_EQ(one.read_all(), "half");
}

TEST_F(HttpMemory, AStreamIsDemandedOnlyAsItIsReadAndEndsWithItsClient) {
  RawClient one = ask("GET /channels/d/files/f");
  begin_stream(asked(0), kFileBytesMax);
  std::size_t pieces = 0;
  std::size_t given = 0;
  for (demand(0); node.wait([&] { return node.demands.size() > pieces; }, kGlance); ++pieces) {
    given += demand(pieces);
    answer(asked(0), std::string(demand(pieces), 'x'));
  }
  EXPECT_LE(given, 2 * kPieceBytesMax);
  one.close_now();
  EXPECT_TRUE(node.wait([&] { return node.demands.back().bytes == 0; }));
}

TEST_F(HttpMemory, HeadEndsAStreamBeforeItsFirstPiece) {
  RawClient one = ask("HEAD /channels/d/files/f");
  begin_stream(asked(0), 10);
  EXPECT_THAT(one.read_head(), HasSubstr("Content-Length: 10\r\n"));
  EXPECT_EQ(demand(0), 0U);
}

}  // namespace
}  // namespace inkmesh::server::test::http_memory_test
