#include "server/back_end.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace inkmesh::server::back_end_test {
namespace {

bool passes(const char* address, std::map<std::string, std::string> headers = {}) {
  return is_back_end(parse_ip(address).value(), [&](const char* name) { return std::string_view(headers[name]); });
}

TEST(BackEnd, ComesFromAPrivateAddress) {
  for (const char* address :
       {"127.0.0.1", "10.255.0.7", "172.16.0.1", "172.31.255.255", "192.168.1.2", "100.64.0.1", "::1", "fd00::7"})
    EXPECT_TRUE(passes(address)) << address;
  for (const char* address : {"203.0.113.7", "11.0.0.1", "172.15.255.255", "172.32.0.0", "192.169.0.1", "100.128.0.1",
                              "2001:db8::a00:1", "::ffff:203.0.113.7", "64:ff9b::10.0.0.1"})
    EXPECT_FALSE(passes(address)) << address;
}

TEST(BackEnd, IsNoPage) {
  for (const char* origin : {"https://app.example.org", "http://localhost:8081", "null"})
    EXPECT_FALSE(passes("10.0.0.7", {{"Origin", origin}})) << origin;
}

TEST(BackEnd, MayUseProxiesOfThePrivateNetwork) {
  EXPECT_TRUE(passes("10.0.0.2", {{"X-Forwarded-For", "10.0.0.20:4711, [fd00::3]:80"}, {"X-Real-IP", "10.0.0.20"}}));
}

TEST(BackEnd, ForgedHeadersDoNotHideAPublicAddress) {
  EXPECT_FALSE(passes("203.0.113.7", {{"X-Forwarded-For", "10.0.0.20"}}));
  for (const char* list :
       {"203.0.113.7", "10.0.0.20, 203.0.113.7", "203.0.113.7, 10.0.0.3", "\", 203.0.113.7", "unknown"})
    EXPECT_FALSE(passes("10.0.0.2", {{"X-Forwarded-For", list}})) << list;
  for (const char* name : {"X-Real-IP", "CF-Connecting-IP"})
    EXPECT_FALSE(passes("10.0.0.2", {{"X-Forwarded-For", "10.0.0.20"}, {name, "203.0.113.7"}})) << name;
  EXPECT_FALSE(passes("10.0.0.2", {{"X-Forwarded-For", "10.0.0.20"}, {"Forwarded", "for=203.0.113.7"}}));
}

}  // namespace
}  // namespace inkmesh::server::back_end_test
