#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "server/http.h"
#include "server/limits.h"
#include "server/timer_wheel.h"

namespace inkmesh::server::limits_test {
namespace {

TEST(TimerWheel, EachEntryIsDueOnceAtOrJustAfterItsTime) {
  TimerWheel wheel(10'000);
  std::vector<std::pair<ConnId, MonotonicMs>> up;
  MonotonicMs now = 10'000;
  const auto run_to = [&](MonotonicMs until) {
    for (; now <= until; now += 10)
      wheel.advance(now, [&](ConnId conn, std::uint64_t) { up.emplace_back(conn, now); });
  };
  wheel.add(1, 10'300);
  wheel.add(2, 10'101);
  wheel.add(3, 9'000);
  run_to(12'000);
  ASSERT_EQ(up.size(), 3U);
  EXPECT_EQ(up[0].first, 3U);
  EXPECT_EQ(up[1], (std::pair<ConnId, MonotonicMs>(2, 10'150)));
  EXPECT_EQ(up[2], (std::pair<ConnId, MonotonicMs>(1, 10'300)));
}

TEST(TimerWheel, FarEntriesAreDueAtTheHorizonAndEntriesCanBeAddedMeanwhile) {
  TimerWheel wheel(0);
  wheel.add(1, 10'000'000);
  int seen = 0;
  wheel.advance(60'000, [&](ConnId conn, std::uint64_t) {
    ++seen;
    if (seen < 3) wheel.add(conn, 1'000'000);
  });
  EXPECT_EQ(seen, 1);
  wheel.advance(200'000, [&](ConnId, std::uint64_t) { ++seen; });
  EXPECT_EQ(seen, 2);
}

IpAddress ip(const char* text) {
  const auto parsed = parse_ip(text);
  EXPECT_TRUE(parsed) << text;
  return parsed.value_or(IpAddress{});
}

TEST(IpAddress, EachFormThatProxiesWriteIsParsed) {
  EXPECT_EQ(ip("192.0.2.1"), ip("192.0.2.1:8080"));
  EXPECT_EQ(ip("192.0.2.1"), ip("::ffff:192.0.2.1"));
  EXPECT_EQ(ip("2001:db8::1"), ip("[2001:db8::1]:443"));
  EXPECT_EQ(ip("2001:db8::1"), ip("[2001:db8::1]"));
  for (const char* bad :
       {"", "unknown", "1.2.3", "1.2.3.4.5", "[::1", "::g", "1.2.3.4 ", "999.1.1.1", "1.2.3.4:", "1.2.3.4:http",
        "1.2.3.4:65536", "1.2.3.4:80x", "1.2.3.4:-1", "[::1]80", "[::1]:", "[::1]:x"}) {
    EXPECT_FALSE(parse_ip(bad)) << bad;
  }
  EXPECT_FALSE(parse_ip(std::string("1.2.3.4\0", 8)));
  EXPECT_FALSE(parse_ip(std::string("::1\0x", 5)));
}

TEST(TrustedProxies, OnlyTrustedProxiesCanNameAnotherAddress) {
  const TrustedProxies proxies({"10.0.0.1", "10.0.0.2", "192.0.2.7", "2001:db8::1"});
  EXPECT_TRUE(proxies.contains(ip("10.0.0.2")));
  EXPECT_TRUE(proxies.contains(ip("::ffff:10.0.0.2"))) << "an IPv4 client of a socket for both versions";
  EXPECT_TRUE(proxies.contains(ip("2001:db8:0::1")));
  EXPECT_FALSE(proxies.contains(ip("10.0.0.3")));
  EXPECT_FALSE(proxies.contains(ip("2001:db8::2")));

  EXPECT_EQ(proxies.client_of(ip("203.0.113.9"), "1.1.1.1"), ip("203.0.113.9")) << "the peer itself is not trusted";
  EXPECT_EQ(proxies.client_of(ip("10.0.0.1"), "1.1.1.1, 198.51.100.4"), ip("198.51.100.4"))
      << "the client itself can have written the rest";
  EXPECT_EQ(proxies.client_of(ip("10.0.0.1"), "198.51.100.4, 10.0.0.2 ,192.0.2.7"), ip("198.51.100.4"));
  EXPECT_EQ(proxies.client_of(ip("10.0.0.1"), ""), ip("10.0.0.1"));
  EXPECT_EQ(proxies.client_of(ip("10.0.0.1"), "nonsense"), ip("10.0.0.1"));
  EXPECT_EQ(proxies.client_of(ip("10.0.0.1"), "10.0.0.3, 10.0.0.2"), ip("10.0.0.3"));
}

TEST(TrustedProxies, NetworksHaveAllTheirAddresses) {
  const TrustedProxies proxies({"172.16.0.0/12", "10.1.2.128/25", "192.0.2.7/32", "fd00::/8", "2001:db8:0:8000::/49"});
  for (const char* inside :
       {"172.16.0.0", "172.31.255.255", "10.1.2.128", "10.1.2.255", "192.0.2.7", "fd12::1", "2001:db8:0:ffff::1"}) {
    EXPECT_TRUE(proxies.contains(ip(inside))) << inside;
  }
  for (const char* outside : {"172.15.255.255", "172.32.0.0", "10.1.2.127", "10.1.3.128", "192.0.2.6", "fe00::1",
                              "2001:db8:0:7fff::1", "::1"}) {
    EXPECT_FALSE(proxies.contains(ip(outside))) << outside;
  }
  EXPECT_EQ(proxies.client_of(ip("172.17.0.1"), "198.51.100.4, 172.18.0.9"), ip("198.51.100.4"));
  EXPECT_TRUE(TrustedProxies({"0.0.0.0/0"}).contains(ip("203.0.113.9")));
  EXPECT_FALSE(TrustedProxies({"0.0.0.0/0"}).contains(ip("2001:db8::1")));
}

TEST(TrustedProxies, InvalidEntriesAreRefused) {
  const auto why = [](const std::string& text) {
    try {
      const TrustedProxies proxies({text});
    } catch (const std::runtime_error& error) {
      return std::string(error.what());
    }
    return std::string("accepted");
  };
  for (const char* bad : {"proxy.example", "10.0.0.1:80", "[::1]", "", "/8", "[::]/0", "10.0.0.0/33", "10.0.0.0/",
                          "10.0.0.0/8x", "10.0.0.0/-1", "10.0.0.0/255.0.0.0", "10.0.0.0/4294967304", "::/129"}) {
    EXPECT_NE(why(bad).find("expected an IP address, or a network such as"), std::string::npos) << why(bad);
  }
  EXPECT_EQ(
      why("172.17.0.1/12"),
      "trusted proxy \"172.17.0.1/12\": this is an address inside a network. Write 172.16.0.0/12 for the network, "
      "or 172.17.0.1 for the address alone");
  EXPECT_NE(why("2001:db8::1/32").find("Write 2001:db8::/32 for"), std::string::npos);
}

TEST(Pages, ThoseOfTheListAndOfTheNodesAreAllowed) {
  const Pages pages({"https://app.example.org", "capacitor://localhost", "null"},
                    {"https://draw.example.org:8443/board", "10.0.0.7:8081", "https://plain.example"});
  const auto allow = [&](const char* origin, const char* host = "nodes", const char* forwarded = "") {
    return pages.allow(origin, host, forwarded);
  };
  EXPECT_TRUE(allow("")) << "no browser";
  for (const char* listed : {"https://app.example.org", "capacitor://localhost", "null"})
    EXPECT_TRUE(allow(listed)) << listed;
  // A proxy has put its own name for the nodes into Host.
  for (const char* own : {"https://draw.example.org:8443", "http://10.0.0.7:8081", "https://plain.example"})
    EXPECT_TRUE(allow(own)) << own;
  for (const char* other : {"https://draw.example.org", "http://draw.example.org:8443", "http://10.0.0.7:8082",
                            "http://plain.example", "https://app.example.org.evil.example", "tauri://localhost",
                            "http://nodes.evil.example", "https://", "://nodes", "nodes"}) {
    EXPECT_FALSE(allow(other)) << other;
  }
  EXPECT_TRUE(allow("https://a.example", "a.example"));
  EXPECT_TRUE(allow("https://a.example", "A.example:443")) << "$host:$server_port";
  EXPECT_FALSE(allow("https://a.example", "a.example:80"));
  EXPECT_TRUE(allow("http://[::1]:8081", "[::1]:8081"));
  EXPECT_TRUE(allow("http://[::1]", "[::1]"));
  EXPECT_TRUE(allow("https://a.example", "nodes", "a.example"));
  EXPECT_TRUE(allow("https://a.example", "nodes", "inner.example, a.example")) << "of two proxies";
  EXPECT_FALSE(allow("https://a.example", "nodes", "b.example"));
  EXPECT_TRUE(Pages({}, {}).allow("https://any.example", "nodes", ""));
}

TEST(AddressCounts, EachAddressHasALimit) {
  AddressCounts counts;
  constexpr std::uint32_t limit = 2;
  EXPECT_TRUE(counts.enter(ip("192.0.2.1"), limit));
  EXPECT_TRUE(counts.enter(ip("192.0.2.1"), limit));
  EXPECT_FALSE(counts.enter(ip("192.0.2.1"), limit));
  EXPECT_TRUE(counts.enter(ip("192.0.2.2"), limit));
  counts.leave(ip("192.0.2.1"));
  EXPECT_TRUE(counts.enter(ip("192.0.2.1"), limit));
}

TEST(AddressCounts, Ipv6AddressesOfOneNetworkCountTogether) {
  AddressCounts counts;
  constexpr std::uint32_t limit = 1;
  EXPECT_TRUE(counts.enter(ip("2001:db8:0:1::1"), limit));
  EXPECT_FALSE(counts.enter(ip("2001:db8:0:1:ffff::2"), limit));
  EXPECT_TRUE(counts.enter(ip("2001:db8:0:2::1"), limit));
}

}  // namespace
}  // namespace inkmesh::server::limits_test
