#include "config/config_values.h"

#include <gtest/gtest.h>

#include <string>

#include "base/cluster_config.h"
#include "base/nearest_word.h"

namespace inkmesh::config::config_values_test {
namespace {

std::string read_back(const std::string& text) {
  const auto address = parse_address(text);
  return address ? format_address(*address) : "refused";
}

TEST(ConfigAddress, AcceptsIpv4Ipv6AndNames) {
  EXPECT_EQ(read_back("127.0.0.1:8081"), "127.0.0.1:8081");
  EXPECT_EQ(read_back("[::1]:8081"), "[::1]:8081");
  EXPECT_EQ(read_back("ws1.example.org:65535"), "ws1.example.org:65535");
  EXPECT_EQ(read_back("localhost:1"), "localhost:1");
  EXPECT_EQ(read_back("my_service-2:80"), "my_service-2:80");
}

TEST(ConfigAddress, EqualAddressesHaveEqualText) {
  EXPECT_EQ(read_back("[2001:DB8:0:0:0:0:0:7]:80"), "[2001:db8::7]:80");
  EXPECT_EQ(read_back("WS1.Example.org:80"), "ws1.example.org:80");
  EXPECT_EQ(read_back("[::ffff:127.0.0.1]:80"), "127.0.0.1:80");
  EXPECT_EQ(read_back("[0:0:0:0:0:FFFF:7f00:1]:80"), "127.0.0.1:80");
  EXPECT_EQ(read_back("[0:0:0:0:0:0:0:1]:80"), "[::1]:80");
}

TEST(ConfigAddress, RefusesInvalidAddresses) {
  for (const char* text : {"",
                           ":",
                           "8081",
                           "ws1",
                           "ws1:",
                           ":8081",
                           "ws1:0",
                           "ws1:65536",
                           "ws1:-1",
                           "ws1:+80",
                           "ws1:8o",
                           "::1:8081",
                           "[::1]",
                           "[::1]8081",
                           "[127.0.0.1]:80",
                           "[]:80",
                           "300.1.1.1:80",
                           "1.2.3:80",
                           "-ws:80",
                           "a..b:80",
                           "ws1.:80",
                           "ws 1:80",
                           "http://ws1:80",
                           "ws1:80/x",
                           "[::1%eth0]:80",
                           "127.0.0.1:0080",
                           "127.0.0.01:80",
                           "ws1:99999999999999999999"}) {
    EXPECT_EQ(read_back(text), "refused") << text;
  }
  EXPECT_EQ(read_back(std::string(64, 'a') + ":80"), "refused");
  EXPECT_EQ(read_back(std::string("127.0.0.1\0x:80", 15)), "refused");
  EXPECT_EQ(read_back(std::string("[::1\0]:80", 10)), "refused");
  EXPECT_EQ(read_back(std::string(63, 'a') + ":80"), std::string(63, 'a') + ":80");
}

TEST(ConfigAddress, RecognizesWildcards) {
  EXPECT_TRUE(is_wildcard({"0.0.0.0", 80}));
  EXPECT_TRUE(is_wildcard({"::", 80}));
  EXPECT_FALSE(is_wildcard({"127.0.0.1", 80}));
  EXPECT_EQ(read_back("[0:0:0:0:0:0:0:0]:80"), "[::]:80");
}

TEST(ConfigTime, IsWrittenAsRfc3339Says) {
  constexpr std::int64_t noon = 1'798'718'400;  // 2026-12-31T12:00:00Z
  for (const char* text : {"2026-12-31T12:00:00Z", "2026-12-31t12:00:00z", "2026-12-31 12:00:00Z",
                           "2026-12-31T13:00:00+01:00", "2026-12-31T07:30:00-04:30", "2026-12-31T12:00:00-00:00",
                           "2026-12-31T12:00:00.000Z", "2027-01-01T02:00:00+14:00"}) {
    EXPECT_EQ(parse_time(text), noon) << text;
  }
  EXPECT_EQ(parse_time("2026-12-31T11:59:59.123Z"), noon) << "tokens have whole seconds";
  EXPECT_EQ(parse_time("2026-12-31T11:59:59.999999999999+00:00"), noon);
  EXPECT_EQ(parse_time("2026-12-31"), noon - 43'200);
  EXPECT_EQ(parse_time("1970-01-01T00:00:00Z"), 0);
  EXPECT_EQ(parse_time("2024-02-29T00:00:00Z"), 1'709'164'800);
  // A leap second has the number of the second after it.
  EXPECT_EQ(parse_time("2016-12-31T23:59:60Z"), 1'483'228'800);
  EXPECT_EQ(parse_time("2017-01-01T00:59:60.5+01:00"), 1'483'228'801);
  EXPECT_EQ(format_time(noon), "2026-12-31T12:00:00Z");
}

TEST(ConfigTime, OtherTextIsRefused) {
  for (const char* text : {"",
                           "2026",
                           "2026-12",
                           "2026-12-31T",
                           "2026-12-31T12:00:00",
                           "2026-12-31T12:00Z",
                           "2026-12-31T12:00:00.Z",
                           "2026-12-31T12:00:00,5Z",
                           "2026-12-31T12:00:00+0100",
                           "2026-12-31T12:00:00+01",
                           "2026-12-31T12:00:00+24:00",
                           "2026-12-31T12:00:00ZZ",
                           "2026-12-31T24:00:00Z",
                           "2026-12-31T12:60:00Z",
                           "2026-12-31T12:00:60Z",
                           "2026-12-31T12:00:61Z",
                           "2026-02-29T00:00:00Z",
                           "2026-13-01",
                           "2026-00-01",
                           "2026-04-31",
                           "26-12-31",
                           "1798718400",
                           "31.12.2026",
                           "12/31/2026",
                           "today",
                           "2026-12-31  12:00:00Z",
                           "+026-12-31",
                           "2026-12-3a",
                           " 2026-12-31"}) {
    EXPECT_EQ(parse_time(text), std::nullopt) << text;
  }
}

TEST(ConfigOrigin, IsWrittenAsBrowsersSendIt) {
  for (const char* text :
       {"https://app.example.org", "http://localhost:3000", "capacitor://localhost", "tauri://localhost",
        "ionic://localhost", "chrome-extension://abcdefghijklmnop", "http://[::1]:8081", "null"}) {
    EXPECT_EQ(parse_origin(text), text);
  }
  EXPECT_EQ(parse_origin("https://app.example.org:443"), "https://app.example.org");
  EXPECT_EQ(parse_origin("http://app.example.org:80"), "http://app.example.org");
  EXPECT_EQ(parse_origin("http://app.example.org:443"), "http://app.example.org:443");
  for (const char* text : {"", "a.example", "https://a.example/", "https://A.example", "https://", "://localhost", "*",
                           "https://*.example.org", "capacitor:localhost", "Null", "1a://b"}) {
    EXPECT_EQ(parse_origin(text), std::nullopt) << text;
  }
}

TEST(ConfigPattern, IsAChannelItsBeginningOrABoard) {
  EXPECT_EQ(parse_pattern("drawing_*"), "drawing_*");
  EXPECT_EQ(parse_pattern("*"), "*");
  EXPECT_EQ(parse_pattern("yjs/notes"), std::nullopt) << "it is no board";
  EXPECT_EQ(parse_pattern("plan"), "plan") << "a channel of this name may be meant";
  EXPECT_EQ(parse_pattern("class 7b"), "drawing_u:Y2xhc3MgN2I");
  EXPECT_EQ(parse_pattern("会议"), "drawing_u:5Lya6K6u");
  EXPECT_EQ(parse_pattern("https://draw.example.org/?board=plan"), "drawing_plan");
  EXPECT_EQ(parse_pattern("drawing_class 7b"), "drawing_u:Y2xhc3MgN2I");
  for (const char* text : {"", "*chat", "class 7*", "\xff"}) {
    EXPECT_EQ(parse_pattern(text), std::nullopt) << text;
  }
}

TEST(ConfigSize, IsANumberWithItsUnit) {
  EXPECT_EQ(parse_size("64GiB"), std::uint64_t{64} << 30);
  EXPECT_EQ(parse_size("512KiB"), std::uint64_t{512} << 10);
  EXPECT_EQ(parse_size("1TiB"), std::uint64_t{1} << 40);
  EXPECT_EQ(parse_size("4096B"), std::uint64_t{4096});
  for (const char* text :
       {"", "64", "GiB", "64GB", "64 GiB", "64gib", "-1GiB", "1.5GiB", "64G", "064GiB", "99999999999TiB"}) {
    EXPECT_EQ(parse_size(text), std::nullopt) << text;
  }
}

TEST(ConfigSize, IsFormattedWithItsLargestUnit) {
  EXPECT_EQ(format_size(std::uint64_t{64} << 30), "64GiB");
  EXPECT_EQ(format_size(std::uint64_t{1536} << 10), "1536KiB");
  EXPECT_EQ(format_size(1), "1B");
  EXPECT_EQ(format_size(0), "0B");
}

TEST(ConfigNearest, FindsSimilarWordsOnly) {
  const std::vector<std::string> known = {"id", "client", "gossip", "mesh", "replicas"};
  EXPECT_EQ(nearest("clinet", known), "client");
  EXPECT_EQ(nearest("replica", known), "replicas");
  EXPECT_EQ(nearest("Mesh", known), "mesh");
  EXPECT_EQ(nearest("di", known), "id");
  EXPECT_EQ(nearest("name", known), "");
  EXPECT_EQ(nearest(std::string(100'000, 'x'), known), "");
}

}  // namespace
}  // namespace inkmesh::config::config_values_test
