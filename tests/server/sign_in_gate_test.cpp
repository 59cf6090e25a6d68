#include "server/sign_in_gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

namespace inkmesh::server::sign_in_gate_test {
namespace {

using testing::HasSubstr;

const std::string kSecret(32, 's');
const std::string kProof = "x-inkmesh-proxy-secret: " + kSecret + "\r\n";

/// The user, or the status and the body of the refusal.
std::string verdict(const std::string& headers, SignInCaller caller = {true}, const std::string& target = "/sign-in",
                    const std::string& proof = kProof) {
  const std::string head = "POST " + target + " HTTP/1.1\r\nHost: a\r\n" + proof + headers + "\r\n";
  caller.head = head;
  caller.path = "/sign-in";
  const auto user = vouched_user(caller, "X-User", access::ProxySecret(kSecret + "\r\n"));
  const auto* refusal = std::get_if<HttpResponse>(&user);
  return refusal == nullptr ? std::get<std::string>(user) : std::to_string(refusal->status) + ' ' + refusal->body;
}

TEST(SignInGate, OnlyAProxyWithTheSecretVouches) {
  EXPECT_EQ(verdict("x-user:  CN=Zoë, OU=Staff \r\n"), "CN=Zoë, OU=Staff");
  const std::string name = "X-Inkmesh-Proxy-Secret: ";
  const auto proofs = {std::string(),
                       name + "\r\n",
                       name + kSecret.substr(1) + "\r\n",
                       name + kSecret + "s\r\n",
                       name + "guess\r\n" + kProof,
                       "Other: " + kProof};
  for (const std::string& proof : proofs)
    EXPECT_THAT(verdict("X-User: ann\r\n", {true}, "/sign-in", proof), HasSubstr("must also send")) << proof;
  const auto secrets = {std::string("\n"), kSecret.substr(1), kSecret + " ", kSecret + "\n" + kSecret};
  for (const std::string& weak : secrets)
    EXPECT_THROW(access::ProxySecret{weak}, std::runtime_error) << weak;
}

TEST(SignInGate, TheSecretMayBeSavedAsEditorsAndShellsDo) {
  std::string utf16 = "\xFF\xFE";
  for (const char c : kSecret + "\r\n")
    utf16.append({c, '\0'});
  for (const std::string& file : {kSecret, "\xEF\xBB\xBF" + kSecret + "\r\n", utf16, utf16.substr(2)})
    EXPECT_TRUE(access::ProxySecret(file).matches(kSecret)) << file;
  EXPECT_THROW(access::ProxySecret{utf16.substr(0, 2 * kSecret.size())}, std::runtime_error) << "31 characters";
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
    EXPECT_THAT(verdict("X-User: ann\r\n", {true}, target), HasSubstr("exactly /sign-in")) << target;
}

TEST(SignInGate, PagesOfOtherSitesAreRefused) {
  EXPECT_THAT(verdict("X-User: ann\r\n", {false}), HasSubstr("other sites"));
  EXPECT_THAT(verdict("X-User: ann\r\nSec-Fetch-Site: same-site\r\n"), HasSubstr("other sites"));
  // The proxy has replaced Host, so only the browser knows.
  EXPECT_EQ(verdict("X-User: ann\r\nSec-Fetch-Site: same-origin\r\n", {false}), "ann");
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
