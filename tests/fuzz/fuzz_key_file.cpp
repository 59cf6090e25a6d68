// A file with keys or certificates, which may come from an identity provider. It gives keys or is refused with a reason, and
// no file that checks tokens as a public key is also a secret.
#include <stdexcept>
#include <string>
#include <vector>

#include "access/key_file.h"
#include "access/token_keys.h"
#include "access/webhook_keys.h"
#include "target.h"

namespace {

using namespace inkmesh;
using fuzz::expect;

bool is_taken(TokenAlgorithm algorithm, const std::string& contents) {
  try {
    const std::vector<access::TokenKey> keys = access::checking_keys(algorithm, contents).keys;
    expect(!keys.empty());
    expect(algorithm == TokenAlgorithm::hs256 || keys.size() <= 100 || keys[100].needs_id);
    return true;
  } catch (const std::runtime_error& error) {
    expect(*error.what() != '\0');
    return false;
  }
}

void check_as_webhook_secrets(const std::string& contents) {
  try {
    const std::size_t bytes = access::WebhookSecrets(contents).sign("id", 1, "body").size();
    expect(bytes == 47 || bytes == 47 + 1 + 47);
  } catch (const std::runtime_error& error) {
    expect(*error.what() != '\0');
  }
}

}  // namespace

int LLVMFuzzerTestOneInput(const std::uint8_t* bytes, std::size_t size) {
  const std::string contents(fuzz::text_of(bytes, size));
  const access::KeyFile file = access::parse_key_file(contents);
  expect(!file.description().empty());
  const bool is_public = is_taken(TokenAlgorithm::rs256, contents) || is_taken(TokenAlgorithm::es256, contents);
  expect(!(is_public && is_taken(TokenAlgorithm::hs256, contents)));
  check_as_webhook_secrets(contents);
  expect(ERR_peek_error() == 0);
  return 0;
}
