// The bytes of an HTTP connection. The requests in them do not depend on how the bytes are split. The first byte is the length of
// the pieces. The same bytes also serve as a chunked body, and as the content of one.
#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include "inkmesh/config.h"
#include "server/http_reader.h"
#include "server/http_semantics.h"
#include "server/http_syntax.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;
using server::HttpReader;
using State = HttpReader::State;

/// Its bodies have the limit that the reader is given.
const server::Routes kRoutes = {{"POST",
                                 "/documents/*",
                                 server::kAnyone,
                                 server::TokenFrom::header,
                                 {{0, "the limit"}},
                                 wire::takes::kBytes,
                                 server::ServerAnswer::health}};

std::vector<std::string> requests_in(std::string_view text, std::size_t piece) {
  HttpReader reader;
  reader.set_limits(kRoutes, LimitSettings().document_message_bytes);
  std::vector<std::string> requests;
  while (!text.empty() && reader.state() != State::refused) {
    reader.read(text.substr(0, piece));
    text.remove_prefix(std::min(piece, text.size()));
    for (; reader.state() == State::complete; reader.next()) {
      expect(reader.body_left() == 0 && reader.body_bytes() <= LimitSettings().document_message_bytes);
      expect(server::normal_target(reader.request().get_uri()) == reader.request().get_uri());
      server::HttpResponse response =
          server::refusal_of_headers(reader.request(), reader.route()).value_or(server::HttpResponse());
      server::apply_conditions(reader.request(), response);
      expect(response.body.empty() == (response.status < 400));
      requests.push_back(reader.request().get_method() + reader.request().get_uri() + reader.take_body());
    }
  }
  if (reader.state() == State::refused) requests.push_back(std::to_string(reader.status()) + reader.reason());
  return requests;
}

void check_chunks(std::string_view text, std::size_t piece) {
  const std::string head = "POST /documents/a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n";
  const std::string raw = head + std::string(text);
  expect(requests_in(raw, piece) == requests_in(raw, raw.size()));

  std::ostringstream chunks;
  for (std::size_t at = 0; at < text.size(); at += piece)
    chunks << std::hex << text.substr(at, piece).size() << "\r\n" << text.substr(at, piece) << "\r\n";
  constexpr std::size_t bytes_max = 200;
  HttpReader reader;
  reader.set_limits(kRoutes, bytes_max);
  reader.read(head + chunks.str() + "0\r\n\r\n");
  expect(reader.body_bytes() <= bytes_max);
  expect(text.size() > bytes_max ? reader.status() == 413
                                 : reader.state() == State::complete && reader.take_body() == text);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  if (size < 2) return 0;
  const auto text = fuzz::text_of(bytes + 1, size - 1);
  const auto whole = requests_in(text, text.size());
  expect(requests_in(text, 1) == whole);
  expect(requests_in(text, std::size_t{bytes[0]} + 1) == whole);
  check_chunks(text, std::size_t{bytes[0]} + 1);
  return 0;
}
