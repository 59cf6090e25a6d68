#include "server/sign_in_gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace inkmesh::server::sign_in_gate_test {
namespace {

using testing::HasSubstr;

/// The user, or the status and the body of the refusal.
std::string verdict(const std::string& headers, SignInCaller caller = {true, false, true},
                    const std::string& target = "/sign-in") {
  const std::string head = "POST " + target + " HTTP/1.1\r\nHost: a\r\n" + headers + "\r\n";
  caller.head = head;
  caller.path = "/sign-in";
  const auto user = vouched_user(caller, "X-User");
  const auto* refusal = std::get_if<HttpResponse>(&user);
  return refusal == nullptr ? std::get<std::string>(user) : std::to_string(refusal->status) + ' ' + refusal->body;
}

TEST(SignInGate, OnlyATrustedProxyThatReadsTheRequestVouches) {
  EXPECT_EQ(verdict("x-user:  CN=Zoë, OU=Staff \r\n"), "CN=Zoë, OU=Staff");
  EXPECT_THAT(verdict("X-User: ann\r\n", {false, false, true}), HasSubstr("trusted_proxies"));
  EXPECT_THAT(verdict("X-User: ann\r\n", {true, true, true}), HasSubstr("unread"));
}

TEST(SignInGate, TheHeaderNamesExactlyOneValidUser) {
  for (const auto& [headers, error] : std::vector<std::pair<std::string, std::string>>{
           {"", "no user"},
           {"X-User:\r\n", "no user"},
           {"X_User: ann\r\nX-User-Id: ann\r\nOther: X-User: ann\r\n", "no user"},
           {"X-User: ann\r\nx-user: bob\r\n", "twice"},
           {"X-User: ann\r\nX-User:\r\n", "twice"},
           {"X-User: Zo\xEB\r\n", "UTF-8"},
           {"X-User: " + std::string(129, 'a') + "\r\n", "128 bytes"},
       })
    EXPECT_THAT(verdict(headers), HasSubstr(error)) << headers;
}

TEST(SignInGate, OtherSpellingsOfThePathAreRefused) {
  for (const char* target : {"/%73ign-in", "/sign-in?a", "/sign-in#/../a", "http://a/sign-in"})
    EXPECT_THAT(verdict("X-User: ann\r\n", {true, false, true}, target), HasSubstr("exactly /sign-in")) << target;
}

TEST(SignInGate, PagesOfOtherSitesAreRefused) {
  EXPECT_THAT(verdict("X-User: ann\r\n", {true, false, false}), HasSubstr("other sites"));
  EXPECT_THAT(verdict("X-User: ann\r\nSec-Fetch-Site: same-site\r\n"), HasSubstr("other sites"));
  // The proxy has replaced Host, so only the browser knows.
  EXPECT_EQ(verdict("X-User: ann\r\nSec-Fetch-Site: same-origin\r\n", {true, false, false}), "ann");
}

TEST(SignInGate, OnlyTheBareAddressLeadsToTheStartPage) {
  const auto location = [](const char* target, const char* method = "GET") {
    const auto answer = front_door(method, target);
    return answer ? answer->headers.at(0).second : "none";
  };
  EXPECT_EQ(location("/"), "boards?door=1");
  EXPECT_EQ(location("/?", "HEAD"), "boards?door=1");
  EXPECT_EQ(location("/?utm_source=mail&stay=0"), "boards?door=1");
  EXPECT_EQ(location("/?stay"), "boards?door=1&stay=1");
  EXPECT_EQ(location("/?a=b&stay=true"), "boards?door=1&stay=1");
  for (const char* target : {"/?board=demo", "/?stay=1&board=a&whole=1", "/pad", "/boards"})
    EXPECT_EQ(location(target), "none") << target;
  EXPECT_EQ(location("/", "POST"), "none");
  EXPECT_EQ(location("/boards%23sign-in=a.b-c_d"), "boards#sign-in=a.b-c_d");
  EXPECT_EQ(location("/%2523sign-in%253Da.b)?utm_source=mail"), "boards#sign-in%253Da.b");
  for (const char* target : {"/boards%23a/b", "/pad%23a", "//%23a", "/boards%2"})
    EXPECT_EQ(location(target), "none") << target;
}

}  // namespace
}  // namespace inkmesh::server::sign_in_gate_test
