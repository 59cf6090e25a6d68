#include "base/ip_network.h"

#include <gtest/gtest.h>

namespace inkmesh::ip_network_test {
namespace {

bool contains(const char* network, const char* address) {
  return parse_network(network).value().contains(parse_network(address).value().first);
}

TEST(IpNetwork, ContainsTheAddressesWithItsFirstBits) {
  EXPECT_TRUE(contains("172.16.0.0/12", "172.16.0.0"));
  EXPECT_TRUE(contains("172.16.0.0/12", "172.31.255.255"));
  EXPECT_FALSE(contains("172.16.0.0/12", "172.32.0.0"));
  EXPECT_FALSE(contains("172.16.0.0/12", "172.15.255.255"));
  EXPECT_TRUE(contains("10.0.0.2", "10.0.0.2"));
  EXPECT_FALSE(contains("10.0.0.2", "10.0.0.3"));
  EXPECT_TRUE(contains("0.0.0.0/0", "203.0.113.9"));
  EXPECT_FALSE(contains("0.0.0.0/0", "2001:db8::1"));
  EXPECT_TRUE(contains("2001:db8::/33", "2001:db8:7fff::1"));
  EXPECT_FALSE(contains("2001:db8::/33", "2001:db8:8000::1"));
  EXPECT_TRUE(contains("10.0.0.0/8", "::ffff:10.1.2.3")) << "IPv4 on a socket for IPv6";
}

TEST(IpNetwork, EqualOnesHaveEqualText) {
  for (const auto& [text, equal] : {std::pair("10.0.0.2", "10.0.0.2"),
                                    {"10.0.0.2/32", "10.0.0.2"},
                                    {"172.16.9.1/12", "172.16.0.0/12"},
                                    {"::ffff:172.16.0.0/108", "172.16.0.0/12"},
                                    {"0:0::1", "::1"},
                                    {"2001:DB8::1/32", "2001:db8::/32"},
                                    {"0.0.0.0/0", "0.0.0.0/0"},
                                    {"::/0", "::/0"}}) {
    EXPECT_EQ(format_network(parse_network(text).value()), equal) << text;
  }
}

TEST(IpNetwork, OtherTextIsRefused) {
  for (const char* text :
       {"", "/8", "10.0.0.0/", "10.0.0.0/33", "10.0.0.0/08", "10.0.0.0/-1", "10.0.0.0/8/8", "10.0.0/8", "::1/129",
        "ws1", "10.0.0.*", "10.0.0.0/255.0.0.0", "10.0.0.2:80", " 10.0.0.2", "[::1]"}) {
    EXPECT_FALSE(parse_network(text).has_value()) << text;
  }
  EXPECT_FALSE(parse_network(std::string_view("10.0.0.2\0", 9)).has_value());
}

}  // namespace
}  // namespace inkmesh::ip_network_test
