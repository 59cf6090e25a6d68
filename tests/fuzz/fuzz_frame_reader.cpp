// The bytes of a WebSocket client, as websocketpp reads them. The messages do not depend on how the bytes are split, a text is valid UTF-8,
// and each answer can be sent. The first byte is the length of the pieces.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/utf8.h"
#include "server/frame_reader.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;
using server::FrameReader;
using server::Message;

constexpr std::size_t kMessageBytesMax = 300;

/// Each message with its opcode, and at last the close code of a violation.
using Messages = std::vector<std::pair<unsigned, std::string>>;

void check(const FrameReader& reader, const Message& message) {
  const std::string& payload = message.get_payload();
  expect(payload.size() <= kMessageBytesMax);
  if (message.get_opcode() == Message::opcode::text) expect(is_utf8(payload));
  if (message.get_opcode() == Message::opcode::ping)
    expect(reader.control_frame(websocket::Opcode::pong, payload) != nullptr);
  if (message.get_opcode() == Message::opcode::close)
    expect(reader.close_frame(server::answer_to_close(payload)) != nullptr);
}

Messages read_all(std::string bytes, std::size_t piece, bool compressed) {
  FrameReader reader(compressed);
  Messages messages;
  for (std::size_t at = 0; at < bytes.size();) {
    const FrameReader::Step step = reader.read(&bytes[at], std::min(piece, bytes.size() - at), kMessageBytesMax);
    if (step.violation.code != 0) {
      expect(server::ends_connection(step.violation.code) && reader.close_frame(step.violation) != nullptr);
      messages.emplace_back(step.violation.code, "");
      break;
    }
    expect(step.bytes > 0);
    at += step.bytes;
    if (step.message == nullptr) continue;
    check(reader, *step.message);
    messages.emplace_back(step.message->get_opcode(), step.message->get_payload());
  }
  return messages;
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const std::string text(fuzz::text_of(bytes + 1, size - 1));
  for (const bool compressed : {false, true}) {
    const Messages whole = read_all(text, text.size(), compressed);
    expect(read_all(text, 1, compressed) == whole);
    expect(read_all(text, std::size_t{bytes[0]} + 1, compressed) == whole);
  }
  return 0;
}
