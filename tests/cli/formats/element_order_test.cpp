#include "cli/formats/element_order.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace inkmesh::cli::element_order_test {
namespace {

using ::testing::ElementsAre;
using Indices = std::vector<std::string>;

void expect_order(const std::string& low, const Indices& indices, const std::string& high) {
  std::string last = low;
  for (const std::string& index : indices) {
    EXPECT_TRUE(valid_index(index)) << index;
    EXPECT_LT(last, index);
    last = index;
  }
  EXPECT_TRUE(high.empty() || last < high) << last << " " << high;
}

TEST(ElementOrder, NumbersFollowEachOther) {
  EXPECT_THAT(indices_between("", "", 3), ElementsAre("a0", "a1", "a2"));
  EXPECT_THAT(indices_between("a9", "", 2), ElementsAre("aA", "aB"));
  EXPECT_THAT(indices_between("az", "", 2), ElementsAre("b00", "b01"));
  EXPECT_THAT(indices_between("", "a0", 1), ElementsAre("Zz"));
  EXPECT_THAT(indices_between("", "b00", 1), ElementsAre("az"));
  EXPECT_THAT(indices_between("", "a0V", 1), ElementsAre("a0"));
}

TEST(ElementOrder, ThereIsRoomBetweenAnyTwo) {
  EXPECT_THAT(indices_between("a1", "a2", 1), ElementsAre("a1V"));
  const std::string lowest(26, '0');
  const Indices bounds = {"",
                          "A" + lowest + "1",
                          "A" + lowest.substr(1) + "1",
                          "Zz",
                          "a0",
                          "a01",
                          "a0V",
                          "a1",
                          "az",
                          "azz",
                          "b00",
                          "b01",
                          std::string(27, 'z'),
                          ""};
  for (std::size_t i = 0; i < bounds.size(); ++i) {
    for (std::size_t j = i + 1; j < bounds.size(); ++j) {
      const Indices found = indices_between(bounds[i], bounds[j], 100);
      ASSERT_EQ(found.size(), 100U);
      expect_order(bounds[i], found, bounds[j]);
    }
  }
}

TEST(ElementOrder, ManyElementsBetweenTwoHaveShortIndices) {
  const Indices found = indices_between("a1", "a2", 10'000);
  expect_order("a1", found, "a2");
  const auto longest =
      std::max_element(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.size() < b.size(); });
  EXPECT_LT(longest->size(), 12U);
}

TEST(ElementOrder, NewElementsComeAboveThoseBeforeThem) {
  EXPECT_THAT(placed({"", ""}, {}), ElementsAre("a0", "a1"));
  EXPECT_THAT(placed({"", ""}, {"a3", "a5"}), ElementsAre("a6", "a7"));
  // Somebody has drawn a2 over a1.
  EXPECT_THAT(placed({"a0", "a1", ""}, {"a0", "a1", "a2"}), ElementsAre("a0", "a1", "a1V"));
  EXPECT_THAT(placed({"", "a1"}, {"a0", "a1", "a2"}), ElementsAre("a0V", "a1"));
  EXPECT_THAT(placed({"", "a0"}, {"a0"}), ElementsAre("Zz", "a0"));
}

TEST(ElementOrder, OneElementThatMovesLeavesTheOthersAlone) {
  EXPECT_THAT(placed({"a3", "a0", "a1", "a2"}, {"a0", "a1", "a2", "a3"}), ElementsAre("Zz", "a0", "a1", "a2"));
  EXPECT_THAT(placed({"a1", "a2", "a0"}, {"a0", "a1", "a2"}), ElementsAre("a1", "a2", "a3"));
  EXPECT_THAT(placed({"a1", "a1"}, {"a1"}), ElementsAre("a0", "a1"));
  EXPECT_THAT(placed({"a1", "not valid"}, {"a1"}), ElementsAre("a1", "a2"));
}

}  // namespace
}  // namespace inkmesh::cli::element_order_test
