#include "load/event_stream.h"

#include <gtest/gtest.h>

#include <sstream>
#include <utility>
#include <vector>

namespace inkmesh::bench::event_stream_test {
namespace {

using Events = std::vector<std::pair<std::string, std::string>>;  // data and id

std::string in_chunks(std::string_view text, std::size_t chunk_bytes = std::string_view::npos) {
  std::ostringstream body;
  while (!text.empty()) {
    const auto content = text.substr(0, chunk_bytes);
    body << std::hex << content.size() << "\r\n" << content << "\r\n";
    text.remove_prefix(content.size());
  }
  return body.str();
}

Events read(EventStream& stream, std::string_view body, std::size_t read_bytes = std::string_view::npos) {
  Events events;
  while (!body.empty()) {
    const auto bytes = body.substr(0, read_bytes);
    body.remove_prefix(bytes.size());
    stream.add(bytes);
    while (const auto event = stream.next())
      events.emplace_back(event->data, event->id);
  }
  return events;
}

TEST(EventStreamTest, EventsAreTheSameWhereverChunksAndReadsEnd) {
  const std::string text =
      "data: {\"type\":\"live\"}\nid: {}\n\n"
      "retry: 250\n\n"
      ":\n\n"
      "data: {\"type\":\"stroke\",\"data\":\"id: 7\"}\nid: {\"ws1~a\":1}\n\n"
      "data: {\"type\":\"signal\"}\n\n";
  const Events expected{{R"({"type":"live"})", "{}"},
                        {R"({"type":"stroke","data":"id: 7"})", R"({"ws1~a":1})"},
                        {R"({"type":"signal"})", ""}};
  for (std::size_t chunk_bytes = 1; chunk_bytes <= text.size(); ++chunk_bytes) {
    for (const std::size_t read_bytes : {1U, 2U, 7U, 50U, 1000U}) {
      EventStream stream;
      ASSERT_EQ(read(stream, in_chunks(text, chunk_bytes), read_bytes), expected) << chunk_bytes << ", " << read_bytes;
      EXPECT_FALSE(stream.ended());
    }
  }
}

TEST(EventStreamTest, TheLastChunkEndsTheStreamAndCompletesNoEvent) {
  EventStream stream;
  EXPECT_EQ(read(stream, in_chunks("data: 1\n\ndata: 2\n") + "0\r\n\r\n"), (Events{{"1", ""}}));
  EXPECT_TRUE(stream.ended());
}

TEST(EventStreamTest, InvalidBodiesThrow) {
  for (const std::string& body :
       {std::string("data: 1\n\n"), std::string("8\r\ndata: 1\n\n\r\n"), in_chunks("data: 1\ndata: 2\n\n"),
        in_chunks(std::string(EventStream::kEventBytesMax + 1, 'x'))}) {
    EventStream stream;
    EXPECT_THROW(read(stream, body), std::runtime_error) << body.substr(0, 30);
  }
}

TEST(EventStreamTest, OnlyASuccessWithTheMediaTypeBeginsAStream) {
  EXPECT_TRUE(begins_event_stream("HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked"));
  EXPECT_FALSE(begins_event_stream("HTTP/1.1 200 OK\r\nContent-Type: application/json"));
  EXPECT_FALSE(begins_event_stream("HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/event-stream"));
}

}  // namespace
}  // namespace inkmesh::bench::event_stream_test
