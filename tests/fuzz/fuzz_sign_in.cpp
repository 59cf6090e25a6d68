// A request to a cluster with `auth.sign_in`: its target, a line break, and its body. The same bytes also stand for the head of a proxy's
// request, and for a link's claim about its maker. Each token that the node signs is one that it accepts, and a link is for one drawing.
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "access/sign_in.h"
#include "base/text.h"
#include "one_secret.h"
#include "server/sign_in_gate.h"
#include "services/tokens/code_service.h"
#include "services/tokens/revocation_calls.h"
#include "target.h"
#include "wiring/dispatch.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

constexpr std::int64_t kNow = 1'800'000'000;

const std::shared_ptr<const access::TokenChecker>& checker() {
  static const auto made = fuzz::checker_with_one_secret(SignInSettings{"k", 30, "X-User"});
  return made;
}

/// `answer`: `{"token":"…",…}`.
access::TokenPtr token_in(const std::string& answer) {
  constexpr std::size_t start = 10;
  const auto checked = checker()->check(answer.substr(start, answer.find('"', start) - start), kNow);
  expect(std::holds_alternative<access::TokenPtr>(checked));
  return std::get<access::TokenPtr>(checked);
}

void check_link(const std::string& answer) {
  const access::TokenPtr link = token_in(answer);
  const auto& [channels, rooms] = std::tie(link->rights->patterns(), link->rooms->patterns());
  const auto& patterns = rooms.empty() ? channels : rooms;
  expect(patterns.size() == 1 && patterns[0].first.back() != '*' && patterns[0].second < Right::admin);
  expect(rooms.empty() || channels.empty());
  expect(link->user == nullptr && !access::is_personal(*link));
}

server::HttpAction ask(const char* method, std::string_view target, std::string_view body, const std::string& user) {
  static const access::TokenPtr admin = std::get<access::TokenPtr>(
      checker()->check(checker()->sign(R"({"aud":"inkmesh","exp":1800000060,"channels":{"*":"admin"}})"), kNow));
  server::HttpRequest request{1, method, std::string(target), std::string(body), {admin, admin->rights}};
  request.tokens = checker();
  request.now_s = kNow;
  request.vouched_user = user;
  return node::route(std::move(request));
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string_view text = fuzz::text_of(bytes, size);
  auto body = text;
  const std::string_view target = fuzz::cut(body, '\n');
  server::HttpAction link = ask("POST", "/links", body, {});
  if (const auto* reset = node::for_service<node::RevocationCall>(link)) {
    check_link(reset->reset.value().answer);
  } else if (const auto& answer = std::get<server::HttpResponse>(link); answer.status == 201) {
    check_link(answer.body);
  }
  server::HttpAction shown = ask("POST", "/codes", body, {});
  if (auto* const allowed = std::get_if<server::Allowed<Event>>(&shown)) {
    const auto sent = std::get<SignalSent>(allowed->take());
    expect(sent.channel == node::codes_channel() && valid_client(sent.signal.key));
  }
  server::HttpAction opened = ask("POST", "/codes/open", body, {});
  if (const auto* wanted = node::for_service<node::CodeWanted>(opened)) expect(valid_client(wanted->code));
  const int status = std::get<server::HttpResponse>(ask("GET", "/access?" + std::string(target), {}, {})).status;
  expect(status == 200 || status == 400);
  if (const auto door = server::front_door("GET", target))
    expect(door->headers.at(0).second.find_first_of("?#") == 6 && starts_with(door->headers[0].second, "boards"));

  const std::string secret(32, 's');
  const std::string head =
      "POST /sign-in HTTP/1.1\r\nX-Inkmesh-Proxy-Secret: " + secret + "\r\n" + std::string(text) + "\r\n\r\n";
  const auto vouched = server::vouched_user({true, head, "/sign-in"}, "X-User", access::ProxySecret(secret));
  if (const auto* user = std::get_if<std::string>(&vouched)) {
    const access::TokenPtr person = token_in(std::get<server::HttpResponse>(ask("POST", "/sign-in", {}, *user)).body);
    expect(access::is_personal(*person) && person->user->id == *user);
  }

  const access::LinkMaker maker = access::maker_in(text);
  expect(maker.issued_s >= 0 && maker.digests.size() <= 2);
  const access::LinkMaker again = access::maker_in(access::claim_of(maker));
  expect(again.digests == maker.digests && again.issued_s == maker.issued_s);
  return 0;
}
