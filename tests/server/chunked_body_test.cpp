#include <gtest/gtest.h>

#include <string>

#include "server/http_reader.h"
#include "wiring/routes.h"

namespace inkmesh::server::test::chunked_body_test {
namespace {

using State = HttpReader::State;

const std::string kHead = "POST /documents/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n";

HttpReader after_reading(const std::string& bytes, std::size_t bytes_max = 100'000) {
  HttpReader reader;
  reader.set_limits(wiring::routes(), bytes_max);
  reader.read(bytes);
  return reader;
}

std::string repeated(const std::string& text, int count) {
  std::string all;
  for (int i = 0; i < count; ++i)
    all += text;
  return all;
}

TEST(ChunkedBody, EndsBeforeTheNextRequestHoweverTheBytesAreSplit) {
  const std::string bytes =
      kHead + "3 ;a=\"b\"\r\nabc\r\n00A\r\n\r\n0\r\n\r\nxyz\r\n0\r\nSum: 1\r\n\r\nGET /b HTTP/1.1\r\nHost: x\r\n\r\n";
  for (std::size_t part = 1; part <= bytes.size(); ++part) {
    HttpReader reader;
    for (std::size_t at = 0; at < bytes.size(); at += part)
      reader.read(bytes.substr(at, part));
    EXPECT_EQ(reader.take_body(), "abc\r\n0\r\n\r\nxyz");
    ASSERT_EQ(reader.next(), State::complete);
    EXPECT_EQ(reader.request().get_uri(), "/b");
  }
}

TEST(ChunkedBody, FramingThatAProxyCouldReadDifferentlyIsRefused) {
  for (const char* body : {"\r\n", " 1\r\n", "+1\r\n", "-1\r\n", "0x1\r\n", "1 1\r\n", "1\na", "1\ra", "1;a\nb\r\n",
                           "1\r\nab", "1\r\na\n", "0\r\n\n", "0\r\nGET /a:b HTTP/1.1\r\n", "0\r\n a: b\r\n"}) {
    EXPECT_EQ(after_reading(kHead + body).status(), 400) << body;
  }
  const std::string head = "POST /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: ";
  EXPECT_EQ(after_reading(head + "chunked, gzip\r\n\r\n").status(), 400);
  EXPECT_EQ(after_reading(head + "gzip, chunked\r\n\r\n").status(), 501);
  EXPECT_EQ(after_reading(head + "chunked\r\nContent-Encoding: gzip\r\n\r\n").status(), 415);
  EXPECT_EQ(after_reading("POST /a HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n").status(), 411);
}

TEST(ChunkedBody, AChunkOverTheLimitIsRefusedBeforeItIsHeld) {
  const std::string bytes = kHead + "3\r\nabc\r\n2\r\nde\r\n0\r\n\r\n";
  EXPECT_EQ(after_reading(bytes, 5).state(), State::complete);
  EXPECT_EQ(after_reading(bytes, 4).status(), 413);
  EXPECT_EQ(after_reading(bytes, 4).body_bytes(), 3U);
  for (const char* size : {"ffffffffffffffff\r\n", "10000000000000001\r\n"})
    EXPECT_EQ(after_reading(kHead + "1\r\na\r\n" + size).status(), 413) << size;
}

TEST(ChunkedBody, ExtensionsAndTrailersAreLimitedButTheNumberOfChunksIsNot) {
  EXPECT_EQ(after_reading(kHead + repeated("1\r\na\r\n", 20'000) + "0\r\n\r\n").state(), State::complete);
  for (const std::string& body : {repeated("0", 17'000), repeated("1;" + repeated("x", 1000) + "\r\na\r\n", 17),
                                  "0\r\n" + repeated("a:b\r\n", 4000)})
    EXPECT_EQ(after_reading(kHead + body).status(), 431);
}

}  // namespace
}  // namespace inkmesh::server::test::chunked_body_test
