#include "services/tokens/revocation_calls.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "wiring/dispatch.h"

namespace inkmesh::node::revocation_calls_test {
namespace {

using testing::HasSubstr;

constexpr ConnId kConn = conn_as(ConnKind::http, 9);
constexpr std::int64_t kNewYear = 1'798'761'600;  // 2027-01-01

server::HttpRequest post(std::string body, const std::string& pattern = "*", Right right = Right::admin) {
  auto rights = std::make_shared<Rights>();
  rights->add(pattern, right);
  return {kConn, "POST", "/revocations", std::move(body), {std::make_shared<access::Token>(), rights}};
}

server::HttpResponse refusal_of(server::HttpRequest request) {
  return std::get<server::HttpResponse>(route(std::move(request)));
}

class RevocationCallsTest : public testing::Test {
 protected:
  std::optional<Revoke> begin(const std::string& body) {
    return calls_.begin(service_request<RevocationCall>(route(post(body))), kNewYear);
  }

  access::Revocations known_;
  std::vector<server::HttpResponse> answers_;
  RevocationCalls calls_{known_, [this](ConnId, server::HttpResponse&& answer) { answers_.push_back(answer); }, 1};
};

TEST_F(RevocationCallsTest, NeedAuthAndTheRightAdminOnAllChannels) {
  EXPECT_EQ(refusal_of(post("{}", "drawing_*")).status, 403);
  EXPECT_EQ(refusal_of(post("{}", "*", Right::write)).status, 403);
  server::HttpRequest request = post("{}");
  request.access = {};
  EXPECT_EQ(refusal_of(request).status, 409);
  request.method = "GET";
  EXPECT_EQ(refusal_of(request).status, 405);
}

TEST_F(RevocationCallsTest, MistakesOfTheBodyAreNamed) {
  for (const auto& [body, mistake] : std::vector<std::pair<std::string, std::string>>{
           {"", "expected an object"},
           {R"({"jti":"a","until":"2028-01-01"} x)", "not valid JSON"},
           {R"({"jti":"a","until":"2028-01-01")", "not valid JSON"},
           {R"({"until":"2028-01-01"})", "either sub"},
           {R"({"sub":"a","jti":"a"})", "either sub"},
           {R"({"sub":"a","sub":"b"})", "sub twice"},
           {R"({"sub":42})", "sub must be a string"},
           {R"({"sub":"a\n"})", "control characters"},
           {R"({"jti":""})", "jti must be 1 to"},
           {R"({"sub":"a","until":"2028-01-01"})", "before is missing"},
           {R"({"jti":"a","befor":"2027-01-01","until":"2028-01-01"})", "did you mean before?"},
           {R"({"jti":"a","before":"1970-01-01","until":"2028-01-01"})", "before must be a time"},
           {R"({"jti":"a","until":"2028-01-01T12:00:00"})", "until must be a time"},
           {R"({"sub":"a","before":"1970-01-21T19:39:21.600Z","until":"2028-01-01"})",
            "seconds were taken for milliseconds"},
           {R"({"sub":"a","before":1798761600,"until":"2028-01-01"})", "not seconds or milliseconds"},
           {R"({"sub":"a","before":"2027-01-01T00:00:00","until":"2028-01-01"})", "time zone"},
           {R"({"sub":"a","jti":null,"before":null,"until":"2028-01-01"})", "before is missing"},
       }) {
    const server::HttpResponse answer = refusal_of(post(body));
    EXPECT_EQ(answer.status, 400) << body;
    EXPECT_THAT(answer.body, HasSubstr(mistake)) << body;
  }
}

TEST_F(RevocationCallsTest, TheAnswerFollowsTheAcknowledgement) {
  const auto event = begin(R"({"sub":"a\"n","before":"2027-01-01T01:00:00.5+01:00","until":"2027-01-02"})");
  ASSERT_TRUE(event);
  EXPECT_EQ(event->revocation, (Revocation{access::user_digest("a\"n"), kNewYear + 1, Revocation::kNever}));
  EXPECT_TRUE(answers_.empty());
  const SendAck ack{kConn, 0, kDeletionsChannel, "ws1~00000000", 1, 1, 2};
  EXPECT_TRUE(calls_.take(ack));
  EXPECT_FALSE(calls_.take(ack));
  EXPECT_EQ(answers_.at(0).status, 201);
  EXPECT_EQ(answers_.at(0).body,
            R"({"sub":"a\"n","before":"2027-01-01T00:00:01Z","until":"9999-12-31T23:59:59Z","copies":2})");
}

TEST_F(RevocationCallsTest, AMailAddressIsAlsoRevokedInLowerCase) {
  EXPECT_EQ(begin(R"({"sub":"Lee@a.org","before":"2027-01-01"})").value().revocation.digest,
            access::user_digest("Lee@a.org"));
  const SendAck ack{kConn, 0, kDeletionsChannel, "ws1~00000000", 1, 1, 2};
  EXPECT_TRUE(calls_.take(ack));
  EXPECT_TRUE(answers_.empty());
  EXPECT_EQ(calls_.take_further().at(0).revocation, (Revocation{access::user_digest("lee@a.org"), kNewYear}));
  EXPECT_TRUE(calls_.take(ack));
  EXPECT_EQ(answers_.at(0).status, 201);
}

TEST_F(RevocationCallsTest, NoneEnds) {
  for (const char* body :
       {R"({"jti":"a"})", R"({"jti":"a","until":"2026-12-31"})", R"({"jti":"a","until":"2028-01-01"})"})
    EXPECT_EQ(begin(body).value().revocation.until_s, Revocation::kNever) << body;
}

TEST_F(RevocationCallsTest, OneThatWouldRefuseFutureTokensIsRefused) {
  EXPECT_TRUE(begin(R"({"sub":"a","before":"2027-01-01T00:15:00Z","until":"2028-01-01"})"));
  EXPECT_FALSE(begin(R"({"sub":"a","before":"2027-01-01T01:00:00Z","until":"2028-01-01"})"));
  EXPECT_THAT(answers_.at(0).body, HasSubstr("15 minutes ahead"));
}

TEST_F(RevocationCallsTest, AtTheLimitOnlyKnownNamesAreTaken) {
  const auto event = begin(R"({"jti":"a","until":"2028-01-01"})");
  ASSERT_TRUE(event);
  EXPECT_EQ(event->revocation.before_s, Revocation::kAllTokens);
  known_.add(event->revocation);
  EXPECT_TRUE(begin(R"({"jti":"a","before":"2027-01-01"})"));
  EXPECT_FALSE(begin(R"({"jti":"b","until":"2028-01-01"})"));
  EXPECT_EQ(answers_.at(0).status, 429);
}

}  // namespace
}  // namespace inkmesh::node::revocation_calls_test
