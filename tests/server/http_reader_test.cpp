#include <gtest/gtest.h>

#include <string>

#include "inkmesh/types.h"
#include "server/http.h"
#include "server/http_reader.h"
#include "server/limits.h"
#include "wiring/routes.h"

namespace inkmesh::server::test::http_reader_test {
namespace {

using State = HttpReader::State;

const std::string kTwo =
    "POST /a HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc"
    "\r\nGET /b HTTP/1.1\r\nhost: x\r\n\r\n";

TEST(HttpReader, TheResultDoesNotDependOnHowTheBytesAreSplit) {
  for (std::size_t part = 1; part <= kTwo.size(); ++part) {
    HttpReader reader;
    std::size_t at = 0;
    for (; reader.state() != State::complete; at += part)
      ASSERT_NE(reader.read(std::string_view(kTwo).substr(at, part)), State::refused) << reader.reason();
    EXPECT_EQ(reader.request().get_uri(), "/a");
    EXPECT_EQ(reader.take_body(), "abc");
    reader.next();
    for (; at < kTwo.size(); at += part)
      ASSERT_NE(reader.read(std::string_view(kTwo).substr(at, part)), State::refused) << reader.reason();
    ASSERT_EQ(reader.state(), State::complete) << part;
    EXPECT_EQ(reader.request().get_uri(), "/b");
    EXPECT_EQ(reader.next(), State::head);
    EXPECT_TRUE(reader.idle());
  }
}

TEST(HttpReader, RequestsWhoseEndIsUncertainAreRefused) {
  const auto status = [](const std::string& headers) {
    HttpReader reader;
    const State state = reader.read("POST /a HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n");
    return state == State::refused ? reader.status() : 0;
  };
  EXPECT_EQ(status("Content-Length: 3\r\n"), 0);
  EXPECT_EQ(status("Content-Length: 3\r\nContent-Length: 3\r\n"), 400);
  EXPECT_EQ(status("Content-Length: 3x\r\n"), 400);
  EXPECT_EQ(status("Content-Length: +3\r\n"), 400);
  EXPECT_EQ(status("Content-Length : 3\r\n"), 400);
  EXPECT_EQ(status("X: a\nContent-Length: 3\r\n"), 400);
  EXPECT_EQ(status("X: a\rContent-Length: 3\r\n"), 400);
  EXPECT_EQ(status(std::string("X: a\0b\r\n", 8)), 400);
  EXPECT_EQ(status("Content-Length: 3\r\nTransfer-Encoding: chunked\r\n"), 400);
  EXPECT_EQ(status("Content-Length: 99999999999999999999\r\n"), 413);
  EXPECT_EQ(status("Content-Length: " + std::to_string(kFrameBytesMax + 1) + "\r\n"), 413);
  EXPECT_EQ(status("X: " + std::string(16'000, 'x') + "\r\n"), 431);
  EXPECT_EQ(status("X: " + std::string(15'966, 'x') + "\r\n"), 0) << "a head of exactly 16,000 bytes";
  EXPECT_EQ(status("X: " + std::string(15'967, 'x') + "\r\n"), 431);
}

TEST(HttpReader, OnlyTheQueryOfAChannelMayBeLong) {
  const std::string query(kCursorRequestBytesMax, 'x');
  for (const std::size_t part : {std::size_t{7}, 2 * query.size()}) {
    const auto status = [part](const std::string& target, const std::string& header = "x") {
      const std::string head = "GET " + target + " HTTP/1.1\r\nHost: x\r\nX: " + header + "\r\n\r\n";
      HttpReader reader;
      for (std::size_t at = 0; at < head.size() && reader.state() == State::head; at += part)
        reader.read(std::string_view(head).substr(at, part));
      return reader.state() == State::complete && reader.request().get_uri() == target ? 200 : reader.status();
    };
    EXPECT_EQ(status("/channels/a/strokes?" + query), 200);
    EXPECT_EQ(status("/channels/a/strokes?" + query + "x"), 431);
    EXPECT_EQ(status("/channels/a/strokes?" + query, std::string(16'000, 'x')), 431);
    EXPECT_EQ(status("/channels/a/strokes?a\nb"), 400);
    EXPECT_EQ(status("/channels/" + query), 431);
    EXPECT_EQ(status("/status?" + query), 431);
  }
}

TEST(HttpReader, OneLastEventIdMayBeAsLongAsAQuery) {
  const std::string id(kCursorRequestBytesMax, 'x');
  for (const std::size_t part : {std::size_t{7}, 4 * id.size()}) {
    const auto status = [part](const std::string& headers, const std::string& query = "") {
      const std::string head = "GET /channels/a/events?" + query + " HTTP/1.1\r\nHost: x\r\n" + headers + "\r\n\r\n";
      HttpReader reader;
      for (std::size_t at = 0; at < head.size() && reader.state() == State::head; at += part)
        reader.read(std::string_view(head).substr(at, part));
      return reader.state() == State::complete ? 200 : reader.status();
    };
    EXPECT_EQ(status("last-event-id:" + id + "\r\nX: x", id), 200);
    EXPECT_EQ(status("Last-Event-ID:" + id + "x"), 431);
    EXPECT_EQ(status("Last-Event-ID: 1\r\nLast-Event-ID:" + id), 431);
    EXPECT_EQ(status("X-Last-Event-ID:" + id), 431);
  }
}

TEST(HttpReader, ABodyThatWouldHaveToBeUnpackedIsRefusedOnEveryRoute) {
  for (const char* route :
       {"POST /channels/a", "POST /channels/a/files", "PUT /channels/a/files/0", "POST /documents/a"}) {
    const auto status = [route](const std::string& header, const char* length = "3") {
      HttpReader reader;
      reader.read(std::string(route) + " HTTP/1.1\r\nHost: x\r\nContent-Length: " + length + "\r\n" + header +
                  "\r\n\r\n");
      return reader.status();
    };
    for (const char* coding : {"gzip", "BR", "deflate", "identity, zstd", "identity\r\ncontent-encoding: x-gzip"})
      EXPECT_EQ(status(std::string("Content-Encoding: ") + coding), 415) << route << ' ' << coding;
    EXPECT_EQ(status("Content-Type: Multipart/Form-Data; boundary=a"), 415);
    EXPECT_EQ(status("Content-Range: bytes 0-2/9"), 400);
    EXPECT_EQ(status("Transfer-Encoding: gzip"), 400);
    // Some clients put a charset there.
    for (const char* coding : {"", "Identity", "UTF-8", "utf8"})
      EXPECT_EQ(status(std::string("Content-Encoding: ") + coding), 0) << coding;
    EXPECT_EQ(status("Content-Encoding: gzip", "0"), 0);
  }
}

TEST(HttpReader, RequestsThatServersCouldReadInTwoWaysAreRefused) {
  const auto status = [](const std::string& request) {
    HttpReader reader;
    return reader.read(request + "\r\n") == State::refused ? reader.status() : 0;
  };
  const std::string line = "GET /a HTTP/1.1\r\n";
  EXPECT_EQ(status(line + "Host: x\r\n"), 0);
  EXPECT_EQ(status(line + "Host: [2001:db8::1]:8081 \t\r\n"), 0) << "spaces behind a value do not count";
  EXPECT_EQ(status(line + "Host: x\r\nhost: x\r\n"), 400);
  EXPECT_EQ(status(line + "Host: x\r\nHost:\r\n"), 400);
  EXPECT_EQ(status("GET /a HTTP/1.0\r\nHost: x\r\nHost: y\r\n"), 400);
  EXPECT_EQ(status(line), 400);
  for (const char* host : {"a b", "a/b", "a@b", "\"a\"", "a\x80"})
    EXPECT_EQ(status(line + "Host: " + host + "\r\n"), 400) << host;
  EXPECT_EQ(status(line + "Host: x\r\nX: a\r\n b\r\n"), 400) << "a value on two lines";
  EXPECT_EQ(status(line + "Host: x\r\nX: a\r\n b: c\r\n"), 400) << "a value on two lines";
  EXPECT_EQ(status(line + "Host: x\r\nContent-Length:\r\n"), 400);
  EXPECT_EQ(status(line + "Host: x\r\nContent-Length:\r\nContent-Length: 3\r\n"), 400);
  EXPECT_EQ(status(line + "Host: x\r\nTransfer-Encoding:\r\n"), 400);

  const auto status_of = [&](const std::string& begin) { return status(begin + "\r\nHost: x\r\n"); };
  for (const char* good : {"GET http://x/a HTTP/1.1", "GET HTTPS://x HTTP/1.1", "GET http://x?a HTTP/1.1",
                           "OPTIONS * HTTP/1.1", "GET /a HTTP/1.9"}) {
    EXPECT_EQ(status_of(good), 0) << good;
  }
  for (const char* bad : {"GET a HTTP/1.1", "GET * HTTP/1.1", "CONNECT x:80 HTTP/1.1", "GET /a b HTTP/1.1",
                          "GET /a HTTP/1.1 ", "GET /a http/1.1", "GET /a HTTP/11", "GET /a", "GET  /a HTTP/1.1"}) {
    EXPECT_EQ(status_of(bad), 400) << bad;
  }
  EXPECT_EQ(status_of("GET /a HTTP/2.0"), 505);
}

TEST(HttpReader, DocumentsAndFilesHaveTheirOwnLimits) {
  const auto refusal = [](const std::string& path, std::size_t bytes) {
    HttpReader reader;
    reader.set_limits(wiring::routes(), std::size_t{20} << 20);
    reader.read("GET / HTTP/1.1\r\nHost: x\r\n\r\nPOST " + path +
                " HTTP/1.1\r\nHost: x\r\nContent-Length: " + std::to_string(bytes) + "\r\n\r\n");
    reader.next();
    return reader.reason();
  };
  EXPECT_EQ(refusal("/documents/a", std::size_t{20} << 20), "");
  EXPECT_EQ(refusal("/documents/a", (std::size_t{20} << 20) + 1),
            "the body is over limits.document_message (20MiB): send it as several smaller updates, or raise the limit");
  EXPECT_EQ(refusal("/channels/a/files", kFileBytesMax), "");
  EXPECT_EQ(refusal("/channels/a/files", kFileBytesMax + 1), "the body is over the limit for a file (10MiB)");
  EXPECT_EQ(refusal("/channels/a/strokes", kFrameBytesMax + 1), "the body is over the limit for a request (96KiB)");
}

TEST(HttpReader, OnlyALongBodyIsRefusedWithAProblemCode) {
  const auto answer_to = [](const std::string& length) {
    HttpReader reader;
    reader.read("POST /channels/a/strokes HTTP/1.1\r\nHost: x\r\nContent-Length: " + length + "\r\n\r\n");
    return reader.refusal();
  };
  EXPECT_EQ(answer_to("1000000").status, 413);
  EXPECT_EQ(
      answer_to("1000000").body,
      R"json({"type":"error","code":"too_large","message":"the body is over the limit for a request (96KiB)",)json"
      R"("problem":"body_too_large"})");
  EXPECT_EQ(answer_to("many").status, 400);
  EXPECT_EQ(answer_to("many").body.find("problem"), std::string::npos);
}

TEST(HttpReader, AnOldRequestKeepsItsHost) {
  HttpReader reader;
  ASSERT_EQ(reader.read("GET / HTTP/1.0\r\nHost: draw.example\r\n\r\n"), State::complete);
  EXPECT_EQ(reader.request().get_header("Host"), "draw.example");
}

TEST(HttpReader, AnotherReaderGetsAllBytes) {
  const std::string request = "GET /ws HTTP/1.1\r\nHost: x\r\n\r\n";
  HttpReader reader;
  ASSERT_EQ(reader.read(request + "frames"), State::complete);
  EXPECT_EQ(reader.bytes_after_head(), "frames");
}

TEST(HttpReader, TheClientDecidesWhetherTheConnectionStays) {
  const auto keeps = [](const std::string& request) {
    HttpReader reader;
    EXPECT_EQ(reader.read(request + "\r\n"), State::complete);
    return keeps_connection(reader.request());
  };
  EXPECT_TRUE(keeps("GET / HTTP/1.1\r\nHost: x\r\n"));
  EXPECT_FALSE(keeps("GET / HTTP/1.1\r\nHost: x\r\nConnection: Close\r\n"));
  EXPECT_FALSE(keeps("GET / HTTP/1.0\r\n"));
}

}  // namespace
}  // namespace inkmesh::server::test::http_reader_test
