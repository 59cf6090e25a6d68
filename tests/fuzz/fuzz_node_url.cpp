// Addresses from people, from /status and from redirects, and the start of the answer to a WebSocket handshake.
#include <algorithm>
#include <optional>
#include <stdexcept>
#include <string>

#include "cli/common/node_socket.h"
#include "cli/common/node_url.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

/// Its text can be part of a request, and means the same address.
void check(const cli::NodeUrl& url) {
  const std::string text = url.text();
  expect(std::all_of(text.begin(), text.end(), [](char c) { return c > ' ' && c < '\x7F'; }));
  expect(cli::parse_url(text + "/").text() == text);
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string text(fuzz::text_of(bytes, size));
  const cli::NodeUrl asked = cli::parse_url("https://ann:secret@example.org");
  expect(cli::http_status_of(text).value_or(0) < 1'000);
  if (const auto url = cli::advertised_url(text, asked)) {
    check(*url);
    expect(url->login.empty() || (url->tls && url->address.host == asked.address.host));
  }
  std::optional<cli::NodeUrl> parsed;
  std::optional<cli::NodeUrl> redirected;
  try {
    parsed = cli::parse_url(text);
    redirected = cli::redirected_url(asked, "/status", text, true);
  } catch (const std::runtime_error& refusal) {
    expect(*refusal.what() != '\0');
  }
  if (parsed) check(*parsed);
  if (redirected) {
    check(*redirected);
    expect(redirected->tls && redirected->address.host == asked.address.host);
  }
  return 0;
}
