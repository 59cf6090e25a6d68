#include "cli/common/node_url.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>

#include "cli/common/usage_error.h"

namespace inkmesh::cli::node_url_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string parsed(const std::string& url) {
  return parse_url(url).text();
}

TEST(Url, AcceptsAddressesFromBrowsersAndOperators) {
  EXPECT_EQ(parsed("http://127.0.0.1:8081"), "http://127.0.0.1:8081");
  EXPECT_EQ(parsed("http://127.0.0.1:8081/"), "http://127.0.0.1:8081");
  EXPECT_EQ(parsed("http://127.0.0.1:8081/?board=demo#x"), "http://127.0.0.1:8081");
  EXPECT_EQ(parsed("ws://[::1]:8081/ws"), "http://[::1]:8081");
  EXPECT_EQ(parsed("ws1.example.org:8081"), "http://ws1.example.org:8081");
  EXPECT_EQ(parsed("ws1:8081/pad?from=https://example.org/a@b"), "http://ws1:8081");
  EXPECT_EQ(parsed("http://ws1.example.org"), "http://ws1.example.org:80");
  EXPECT_EQ(parsed("http://[::1]"), "http://[::1]:80");
  EXPECT_EQ(parsed("[::1]:8081"), "http://[::1]:8081");
  EXPECT_EQ(parsed("http://status"), "http://status:80");
  EXPECT_EQ(parsed("https://draw.example.org"), "https://draw.example.org:443");
  EXPECT_EQ(parsed("wss://draw.example.org:8443/draw/ws"), "https://draw.example.org:8443/draw");
  EXPECT_EQ(parsed("example.org/my boards/ä"), "http://example.org:80/my%20boards/%C3%A4");
}

TEST(Url, APathIsAPrefixUpToThePageOfANode) {
  for (const char* start : {"https://example.org", "WSS://Example.org:443", " \tHttps://ann:secret@example.org"}) {
    for (const char* end :
         {"", "/", "//", "/ws", "/status", "/readyz", "/metrics", "/mesh", "/index.html", "?board=a/b",
          "/?board=a#token=b", "/encrypted?board=a#key=b", "/pad#x", "\r\n", "/\u00a0"}) {
      EXPECT_EQ(parsed(start + std::string("/a/draw") + end), "https://example.org:443/a/draw") << start << end;
    }
  }
  EXPECT_EQ(parsed("https://example.org/pad/"), "https://example.org:443/pad");
}

TEST(Url, RefusesOtherText) {
  for (const char* url : {"", " ", "http://", "ftp://a:1", "http://a:0", "http://a:b", "http://:80", "http://a b:80",
                          "http:///x", "::1:8081", "http://ann@"}) {
    EXPECT_THROW(parse_url(url), UsageError) << url;
  }
}

TEST(Url, HasAPasswordThatNoMessageShows) {
  EXPECT_EQ(parse_url("https://ann:a%2Fb@c@example.org").login, "ann:a/b@c");
  EXPECT_EQ(parse_url("ann@example.org").login, "ann:");
  EXPECT_EQ(without_secrets("https://ann:secret@example.org/draw/#token=secret"), "https://example.org/draw/");
  for (const char* url :
       {"ftp://ann:secret@a", "https://ann:secret/x@a", "https://ann:secret#x@a", "a:b/#token=secret"}) {
    EXPECT_THAT([&] { parse_url(url); }, ::testing::ThrowsMessage<UsageError>(Not(HasSubstr("secret")))) << url;
  }
}

TEST(Url, OnlyOtherMachinesAreReachedThroughAProxy) {
  for (const char* url : {"localhost:1", "a.localhost", "127.0.0.1", "127.8.0.1", "[::1]", "0.0.0.0:1"})
    EXPECT_FALSE(parse_url(url).may_use_proxy) << url;
  for (const char* url : {"example.org", "127.example.org", "192.0.2.1"})
    EXPECT_TRUE(parse_url(url).may_use_proxy) << url;
  EXPECT_FALSE(NodeUrl(Address{"ws2.example.org", 8081}).may_use_proxy);
  EXPECT_FALSE(advertised_url("ws2:8081", parse_url("localhost:8081")).value_or(parse_url("a")).may_use_proxy);
  EXPECT_TRUE(advertised_url("ws2:8081", parse_url("ws1:8081")).value_or(NodeUrl()).may_use_proxy);
}

TEST(Url, AnAdvertisedOneKeepsItsWholePathAndGetsThePasswordOnlyForTheSameServer) {
  const auto advertised = [](const std::string& text) {
    const auto url = advertised_url(text, parse_url("https://ann:secret@example.org/pad/"));
    return url ? url->text() + " " + url->login : "none";
  };
  EXPECT_EQ(advertised("https://example.org/pad"), "https://example.org:443/pad ann:secret");
  EXPECT_EQ(advertised("http://example.org"), "http://example.org:80 ");
  EXPECT_EQ(advertised("ws2.example.org:443"), "https://ws2.example.org:443 ");
  EXPECT_EQ(advertised("ws2"), "none");
}

std::string redirected(const std::string& from, const std::string& location, bool has_token) {
  try {
    return redirected_url(parse_url(from), "/status?a=1", location, has_token).text();
  } catch (const std::runtime_error& error) {
    return error.what();
  }
}

TEST(Url, ASecretFollowsARedirectOnlyToTheSameServer) {
  EXPECT_EQ(redirected("http://a", "https://a/status?a=1", true), "https://a:443");
  EXPECT_EQ(redirected("https://a", "https://a/draw/status", true), "https://a:443/draw");
  EXPECT_EQ(redirected("https://a", "https://b/status", false), "https://b:443");
  EXPECT_THAT(redirected("https://a", "https://b/status", true), HasSubstr("not sent to another server"));
  EXPECT_THAT(redirected("https://a", "https://a:8443/status", true), HasSubstr("not sent to another server"));
  EXPECT_THAT(redirected("https://a", "https://a@b/status", true), HasSubstr("not sent to another server"));
  EXPECT_THAT(redirected("http://ann:secret@a", "https://b/status", false), HasSubstr("not sent to another server"));
  EXPECT_THAT(redirected("https://a", "http://a/status", false), HasSubstr("has no TLS"));
  EXPECT_THAT(redirected("https://a", "https://a/login?next=/status", false),
              HasSubstr("https://a/login, which is not"));
  EXPECT_THAT(redirected("https://a", "ftp://a/status", false), HasSubstr("which is not"));
}

}  // namespace
}  // namespace inkmesh::cli::node_url_test
