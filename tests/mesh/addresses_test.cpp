#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>
#include <string>
#include <vector>

#include "mesh/addresses.h"

namespace inkmesh::mesh::addresses_test {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;

std::vector<std::string> found(const Address& address) {
  std::vector<std::string> texts;
  for (const TcpEndpoint& endpoint : look_up(address))
    texts.push_back(text_of(endpoint));
  return texts;
}

TEST(Addresses, PutIpv6IntoBrackets) {
  EXPECT_EQ(text_of(Address{"10.0.0.1", 7001}), "tcp://10.0.0.1:7001");
  EXPECT_EQ(text_of(Address{"fe80::1", 7001}), "tcp://[fe80::1]:7001");
  EXPECT_EQ(text_of(Address{"ws1.example.org", 7001}), "tcp://ws1.example.org:7001");
}

TEST(Addresses, NumericHostsStayAsTheyAre) {
  EXPECT_THAT(found({"0.0.0.0", 7001}), ElementsAre("tcp://0.0.0.0:7001"));
  EXPECT_THAT(found({"::1", 7001}), ElementsAre("tcp://[::1]:7001"));
  EXPECT_FALSE(numeric({"localhost", 7001}));
}

TEST(Addresses, NamesGiveEveryAddressIpv4First) {
  EXPECT_THAT(found({"localhost", 7001}), Contains("tcp://127.0.0.1:7001"));
  EXPECT_EQ(found({"localhost", 7001}).front(), "tcp://127.0.0.1:7001");
}

TEST(Addresses, AnUnknownNameSaysSo) {
  EXPECT_THROW(look_up({"no-such-host.invalid", 7001}), std::runtime_error);
}

TEST(Addresses, AnIpv4AddressInsideIpv6IsShownAsIpv4) {
  EXPECT_EQ(host_of(look_up({"::ffff:10.0.0.1", 7001}).front()), "10.0.0.1");
  EXPECT_EQ(host_of(look_up({"fe80::1", 7001}).front()), "fe80::1");
}

}  // namespace
}  // namespace inkmesh::mesh::addresses_test
