#include "server/local_gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

namespace inkmesh::server::local_gate_test {
namespace {

using testing::HasSubstr;
using Headers = std::map<std::string, std::string>;

RequestSource local_source(const char* host = "127.0.0.1:8081") {
  return {false, parse_ip("127.0.0.1"), parse_ip("127.0.0.1"), false, "HTTP/1.1", host};
}

std::string verdict(RequestSource source, Headers headers = {}) {
  source.header = [&headers](const char* name) { return std::string_view(headers[name]); };
  const auto refusal = refusal_without_auth(source, true);
  return refusal ? refusal->body : "served";
}

TEST(LocalGate, OtherMachinesAreRefusedAtBothAddresses) {
  for (const bool is_at_admin_address : {false, true}) {
    RequestSource source = local_source();
    source.is_at_admin_address = is_at_admin_address;
    EXPECT_EQ(verdict(source), "served");
    source.peer = parse_ip("10.0.0.9");
    EXPECT_THAT(verdict(source), HasSubstr("only its own machine"));
    source.peer.reset();
    EXPECT_EQ(verdict(source), "served") << "the client has reset its connection";
    source.own = parse_ip("10.0.0.7");
    EXPECT_THAT(verdict(source), HasSubstr("only its own machine"));
  }
}

TEST(LocalGate, AProxyIsKnownByAnyOfItsTraces) {
  for (const char* name : {"X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto", "Forwarded", "X-Real-IP", "Via"})
    EXPECT_THAT(verdict(local_source(), {{name, "127.0.0.1"}}), HasSubstr("no proxy")) << name;
  EXPECT_THAT(verdict(local_source(), {{"Connection", "upgrade"}}), HasSubstr("no proxy"));
  EXPECT_EQ(verdict(local_source(), {{"Connection", "Upgrade"}, {"Upgrade", "websocket"}}), "served");
  RequestSource source = local_source();
  source.version = "HTTP/1.0";
  EXPECT_THAT(verdict(source), HasSubstr("no proxy"));
  source = local_source();
  source.has_proxy_header = true;
  EXPECT_THAT(verdict(source), HasSubstr("no proxy"));
}

TEST(LocalGate, TheHostMustBeOneThatNoSiteCanOwn) {
  for (const char* host : {"localhost", "LOCALHOST:1", "app.localhost:8081", "[::1]:8081", "127.0.0.2"})
    EXPECT_EQ(verdict(local_source(host)), "served") << host;
  for (const char* host :
       {"a.example", "localhost.a.example", "127.0.0.1.a.example", "notlocalhost", "nodes", "192.0.2.1", ""})
    EXPECT_THAT(verdict(local_source(host)), HasSubstr("requests for localhost")) << host;
}

TEST(LocalGate, OnlyLocalAndListedPagesAreAllowed) {
  const auto allows = [](Callers callers, const char* origin) {
    return Pages({}, {}, callers).allow(origin, "localhost", "");
  };
  for (const Callers callers : {Callers::local, Callers::local_and_files}) {
    for (const char* origin : {"", "http://localhost:3000", "https://app.localhost", "http://127.0.0.1",
                               "http://[::1]:1", "http://0.0.0.0:8000"})
      EXPECT_TRUE(allows(callers, origin)) << origin;
    for (const char* origin : {"https://a.example", "http://localhost.a.example", "http://127.a.example",
                               "http://localhost@a.example", "http://192.168.0.2", "app://localhost", "localhost"})
      EXPECT_FALSE(allows(callers, origin)) << origin;
    for (const char* origin : {"null", "file://"})
      EXPECT_EQ(allows(callers, origin), callers == Callers::local_and_files) << origin;
  }
  const Pages listed({"https://a.example"}, {}, Callers::local);
  EXPECT_TRUE(listed.allow("https://a.example", "localhost", ""));
  EXPECT_FALSE(listed.allow("http://localhost:3000", "localhost", ""));
}

}  // namespace
}  // namespace inkmesh::server::local_gate_test
