// A client's token, as it comes with hello or in an Authorization header, and the payload of a token whose signature fits. It
// is refused with a reason, or its values are within their limits.
#include <memory>
#include <string>

#include "access/token.h"
#include "one_secret.h"
#include "server/http.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

/// A checker with one key.
struct Secret {
  Secret() {
    const std::string claims = R"({"aud":"inkmesh","exp":1800000060,"channels":{}})";
    const std::string token = access::sign_token(claims, TokenAlgorithm::hs256, fuzz::kSecret, "");
    key = std::get<access::TokenPtr>(checker->check(token, 1'800'000'000))->key;
  }

  std::shared_ptr<const access::TokenChecker> checker = fuzz::checker_with_one_secret();
  std::uint64_t key = 0;
};

void check(const std::variant<access::TokenPtr, std::string>& checked) {
  const auto* reason = std::get_if<std::string>(&checked);
  if (reason != nullptr) {
    expect(!reason->empty());
    return;
  }
  const access::Token& token = *std::get<access::TokenPtr>(checked);
  expect(token.rights != nullptr && token.expires_s > 0);
  for (const auto& [pattern, right] : token.rights->patterns())
    expect(valid_pattern(pattern));
  if (token.user == nullptr) return;
  expect(valid_user(token.user->id) && valid_text(token.user->name, kUserNameBytesMax));
  expect(valid_text(token.user->color, kUserColorBytesMax));
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  constexpr std::int64_t now_s = 1'800'000'000;
  static const Secret secret;
  const access::TokenChecker& checker = *secret.checker;
  const std::string text(fuzz::text_of(bytes, size));
  check(checker.check(text, now_s));
  check(checker.check_claims(text, secret.key, now_s));
  const auto token = server::bearer_token(text);
  expect(!token || token->size() < text.size());
  return 0;
}
