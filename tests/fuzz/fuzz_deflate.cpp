// A client's offer of compression and a compressed message. The first byte is the limit for the message, in kilobytes.
#include <string>

#include "base/websocket_frame.h"
#include "server/deflate.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;
using server::Inflater;

/// The payload of the compressed message that a client gets for two fragments.
std::string payload_of_fragments(std::string_view first, std::string_view last) {
  static server::Deflater deflater;
  std::string payload;
  for (const bool is_last : {false, true}) {
    std::string fragment;
    websocket::append_server_frame(websocket::Opcode::continuation, is_last ? last : first, fragment);
    if (!is_last) fragment[0] = static_cast<char>(websocket::Opcode::binary);
    const std::string form = deflater.frames(fragment).value();
    payload += form.substr(websocket::header_bytes(static_cast<std::uint8_t>(form[1])));
  }
  return payload;
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const auto text = fuzz::text_of(bytes + 1, size - 1);
  const std::size_t limit = std::size_t{bytes[0]} * 1'000;
  const std::string answer = server::accept_deflate(text, text);
  expect(answer.empty() || answer.find("no_context_takeover") != std::string::npos);

  static Inflater inflater;
  // A limit of its own for each message: a larger buffer is kept.
  const auto result = inflater.inflate(text, limit);
  const std::string message(inflater.message());
  expect(message.size() <= limit);
  expect(result == Inflater::Result::message || message.empty());
  expect(inflater.inflate(text, limit) == result && inflater.message() == message);

  const std::size_t middle = text.size() * bytes[0] / 255;
  const std::string payload = payload_of_fragments(text.substr(0, middle), text.substr(middle));
  expect(inflater.inflate(payload, text.size()) == Inflater::Result::message && inflater.message() == text);
  return 0;
}
