#include "node/http/signal_rates.h"

#include <gtest/gtest.h>

namespace inkmesh::node::signal_rates_test {
namespace {

TEST(SignalRates, EachAddressHasTheRateHoweverLongItSends) {
  constexpr std::uint32_t per_s = 10;
  SignalRates rates;
  SignalSent flood{1, "chat", {"ann", "", "1"}, "", 7};
  SignalSent other = flood;
  other.share = 8;
  unsigned taken = 0;
  for (MonotonicMs ms = 5'000; ms <= 15'000; ms += 10) {
    const int status = rates.admit(flood, per_s, ms).status;
    ASSERT_TRUE(status == 202 || status == 429);
    taken += status == 202 ? 1 : 0;
    if (ms % 100 == 0) {
      ASSERT_EQ(rates.admit(other, per_s, ms).status, 202);
    }
  }
  EXPECT_EQ(taken, per_s + 10 * per_s) << "one burst, and the rate for ten seconds";
}

}  // namespace
}  // namespace inkmesh::node::signal_rates_test
