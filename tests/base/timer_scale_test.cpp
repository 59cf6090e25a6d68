#include "base/timer_scale.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <stdexcept>

namespace inkmesh::timer_scale_test {
namespace {

TEST(TimerScale, IsOneWithoutTheVariable) {
  EXPECT_EQ(parse_timer_scale(nullptr), 1U);
}

TEST(TimerScale, IsAWholeNumberFrom1To100) {
  EXPECT_EQ(parse_timer_scale("1"), 1U);
  EXPECT_EQ(parse_timer_scale("10"), 10U);
  EXPECT_EQ(parse_timer_scale("100"), 100U);
}

TEST(TimerScale, AnyOtherValueIsRefusedWithTheNameOfTheVariable) {
  for (const char* text : {"", "0", "101", "-1", "+5", "1.5", "1e1", "0x10", " 5", "5 ", "ten", "4294967297"}) {
    EXPECT_THAT([text] { parse_timer_scale(text); },
                testing::ThrowsMessage<std::runtime_error>(
                    testing::StartsWith("INKMESH_TEST_TIMER_SCALE: expected a whole number from 1 to 100")))
        << '"' << text << '"';
  }
}

}  // namespace
}  // namespace inkmesh::timer_scale_test
