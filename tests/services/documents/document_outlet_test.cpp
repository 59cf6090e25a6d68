#include "services/documents/document_outlet.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "base/websocket_frame.h"

namespace inkmesh::node::document_outlet_test {
namespace {

struct Received {
  std::string message;
  std::size_t frames = 0;
};

/// Reads one message off `frames`. Its fragments must follow each other.
Received read(std::string& frames) {
  Received received;
  for (;;) {
    websocket::Frame frame;
    std::size_t used = 0;
    const auto parsed = websocket::parse_frame(frames.data(), frames.size(), frames.size(), frame, used);
    EXPECT_EQ(parsed, websocket::Parsed::frame);
    if (parsed != websocket::Parsed::frame) return received;
    const bool first = received.frames++ == 0;
    EXPECT_EQ(frame.opcode, first ? websocket::Opcode::binary : websocket::Opcode::continuation);
    received.message += frame.payload;
    const bool last = frame.fin;
    frames.erase(0, used);
    if (last) return received;
  }
}

TEST(DocumentOutlet, AShortMessageIsAFrame) {
  DocumentOutlet outlet;
  outlet.push("one", std::make_shared<const std::string>(" two"));
  outlet.push("three");
  std::string frames = outlet.take(1'000);
  EXPECT_TRUE(outlet.empty());
  EXPECT_EQ(read(frames).message, "one two");
  const Received last = read(frames);
  EXPECT_EQ(last.message, "three");
  EXPECT_EQ(last.frames, 1U);
  EXPECT_TRUE(frames.empty());
}

TEST(DocumentOutlet, ALongMessageLeavesInFragments) {
  DocumentOutlet outlet;
  std::string body(200'000, '\0');
  for (std::size_t i = 0; i < body.size(); ++i)
    body[i] = static_cast<char>(i * 7 + i / 251);
  outlet.push(std::string(40'000, 'h'), std::make_shared<const std::string>(body));
  outlet.push("next");
  std::string frames;
  std::size_t parts = 0;
  for (; !outlet.empty(); ++parts) {
    const std::string part = outlet.take(50'000);
    EXPECT_LT(part.size(), 100'000U);
    frames += part;
  }
  EXPECT_GT(parts, 2U);
  const Received received = read(frames);
  EXPECT_EQ(received.message, std::string(40'000, 'h') + body);
  EXPECT_GT(received.frames, 4U);
  EXPECT_EQ(read(frames).message, "next");
}

TEST(DocumentOutlet, AMessageAsLongAsAFragmentHasNoEmptyOneBehindIt) {
  DocumentOutlet outlet;
  outlet.push(std::string(32'768, 'x'));
  std::string frames = outlet.take(1);
  EXPECT_TRUE(outlet.empty());
  EXPECT_EQ(read(frames).frames, 1U);
  EXPECT_TRUE(frames.empty());
}

}  // namespace
}  // namespace inkmesh::node::document_outlet_test
