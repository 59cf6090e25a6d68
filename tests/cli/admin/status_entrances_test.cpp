// When a failure at the public address, at a balancer or at a node's own address is a problem.
#include "cli/admin/status_entrances.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace inkmesh::cli::status_entrances_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Cause = http_client::Failure::Cause;
using Kind = Entrance::Kind;

constexpr std::int64_t kDayS = 86'400;
constexpr std::int64_t kNowS = 1000 * kDayS;
const std::optional<Installation> kOnServer = Installation{{}, {}, true};

Entrance working(Kind kind, std::int64_t days_left = 60) {
  const std::int64_t end_s = kNowS + days_left * kDayS;
  return {kind, "a", {{}, Cause::other, http_client::Certificate{end_s - 90 * kDayS, end_s, true}}};
}
Entrance failing(Kind kind, Cause cause) {
  return {kind, "b", {"why", cause}};
}
Verdict verdict_of(const std::vector<Entrance>& entrances, const std::optional<Installation>& installation) {
  Verdict verdict;
  judge_entrances(entrances, {}, installation, kNowS, verdict);
  return verdict;
}

TEST(Entrances, EachCertificateThatEndsSoonIsOneProblemAnywhere) {
  EXPECT_THAT(verdict_of({working(Kind::url, 15)}, {}).problems, IsEmpty());
  EXPECT_THAT(verdict_of({working(Kind::url, 2)}, {}).problems, ElementsAre(HasSubstr("expires in 48 hours")));
  EXPECT_EQ(verdict_of({working(Kind::url, 2), working(Kind::balancer, 2)}, kOnServer).problems.size(), 1U);
  EXPECT_THAT(verdict_of({working(Kind::url), working(Kind::balancer, 2)}, kOnServer).problems,
              ElementsAre(HasSubstr("the load balancer a")));
  EXPECT_THAT(verdict_of({failing(Kind::url, Cause::certificate_expired)}, {}).problems,
              ElementsAre(HasSubstr("has expired")));
}

TEST(Entrances, AnUnreachableAddressIsAProblemOnlyIfNothingElseExplainsIt) {
  const Entrance silent = failing(Kind::url, Cause::unreachable);
  EXPECT_THAT(verdict_of({silent}, {}).problems, IsEmpty()) << "the command may run anywhere";
  EXPECT_THAT(verdict_of({silent, working(Kind::balancer)}, kOnServer).notes, ElementsAre(HasSubstr("NAT")));
  EXPECT_THAT(verdict_of({silent, {Kind::balancer, "203.0.113.2"}}, kOnServer).problems,
              ElementsAre(HasSubstr("the name leads to it")));
  EXPECT_THAT(verdict_of({silent, failing(Kind::balancer, Cause::unreachable)}, kOnServer).problems,
              ElementsAre(HasSubstr("systemctl status haproxy")));
  EXPECT_THAT(verdict_of({failing(Kind::url, Cause::unknown_name), working(Kind::balancer)}, kOnServer).problems,
              ElementsAre(HasSubstr("DNS")));
}

TEST(Entrances, ASecondBalancerAndEachNodeCount) {
  EXPECT_THAT(verdict_of({working(Kind::url), failing(Kind::balancer, Cause::unreachable),
                          failing(Kind::node, Cause::unreachable)},
                         kOnServer)
                  .problems,
              ElementsAre(HasSubstr("the load balancer b"), HasSubstr("b runs, but does not answer")));
  EXPECT_THAT(verdict_of({failing(Kind::balancer, Cause::unreachable)}, Installation()).problems, IsEmpty())
      << "a trusted proxy of the operator's own may be no balancer";
}

}  // namespace
}  // namespace inkmesh::cli::status_entrances_test
