// The secrets and signatures of webhooks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <utility>

#include "access/webhook_keys.h"

namespace inkmesh::access::webhook_keys_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::ThrowsMessage;

const std::string kSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

std::string signature_by(const std::string& file) {
  return WebhookSecrets(file).sign("msg_p5jXN8AQM9LWM0D4loKWxJek", 1'614'265'330, R"({"test": 2432232314})");
}

TEST(WebhookKeys, TheSignatureIsThatOfTheStandardWebhooksLibrary) {
  EXPECT_EQ(signature_by(kSecret + "\n"), "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
}

TEST(WebhookKeys, TwoSecretsGiveTwoSignatures) {
  const std::string other = "whsec_" + std::string(43, 'A') + "=";
  EXPECT_EQ(signature_by(kSecret + "\r\n\r\n" + other), signature_by(kSecret) + " " + signature_by(other));
}

TEST(WebhookKeys, AWrongFileIsExplainedAndNotRepeated) {
  const std::string three = kSecret + " " + kSecret + " " + kSecret;
  for (const auto& [contents, told] : {std::pair(std::string(" \n"), "found nothing"),
                                       {kSecret.substr(6), "does not begin with whsec_"},
                                       {kSecret + "!", "not base64"},
                                       {"whsec_MfKQ", "a secret of 3 bytes"},
                                       {kSecret + std::string(56, 'A'), "a secret of 66 bytes"},
                                       {three, "more than two"}}) {
    const std::string& file = contents;
    EXPECT_THAT([&file] { signature_by(file); },
                ThrowsMessage<std::runtime_error>(AllOf(HasSubstr(told), Not(HasSubstr("MfKQ")))));
  }
}

}  // namespace
}  // namespace inkmesh::access::webhook_keys_test
