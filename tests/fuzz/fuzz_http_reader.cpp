// The bytes of an HTTP connection. The requests in them do not depend on how the bytes are split. The first byte is the length of
// the pieces.
#include <algorithm>
#include <string>
#include <vector>

#include "inkmesh/config.h"
#include "server/http_reader.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;
using server::HttpReader;
using State = HttpReader::State;

std::vector<std::string> requests_in(std::string_view text, std::size_t piece) {
  HttpReader reader;
  std::vector<std::string> requests;
  while (!text.empty() && reader.state() != State::refused) {
    reader.read(text.substr(0, piece));
    text.remove_prefix(std::min(piece, text.size()));
    for (; reader.state() == State::complete; reader.next()) {
      expect(reader.body_left() == 0 && reader.body_bytes() <= LimitSettings().document_message_bytes);
      requests.push_back(reader.request().get_method() + reader.request().get_uri() + reader.take_body());
    }
  }
  if (reader.state() == State::refused) requests.push_back(std::to_string(reader.status()) + reader.reason());
  return requests;
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const auto text = fuzz::text_of(bytes + 1, size - 1);
  const auto whole = requests_in(text, text.size());
  expect(requests_in(text, 1) == whole);
  expect(requests_in(text, std::size_t{bytes[0]} + 1) == whole);
  return 0;
}
