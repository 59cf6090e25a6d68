// Sets of numbers by name, and their bytes on disks and between nodes.
#include "inkmesh/range_set.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <random>
#include <set>
#include <string>
#include <utility>

#include "inkmesh/types.h"

namespace inkmesh::range_set_test {
namespace {

using namespace std::string_literals;
using Entries = RangeSet::Entries;

TEST(RangeSet, RangesInAnyOrderAreSortedAndJoined) {
  const RangeSet set({{"b", {{5, 6}, {1, 2}}}, {"none", {}}, {"a", {{9, 9}, {3, 7}, {4, 5}}}, {"b", {{3, 4}, {8, 8}}}});
  EXPECT_EQ(set.entries(), (Entries{{"a", {{3, 7}, {9, 9}}}, {"b", {{1, 6}, {8, 8}}}}));
  EXPECT_EQ(set.size(), 4U);
  EXPECT_TRUE(RangeSet(Entries{{"a", {}}}).empty());
}

TEST(RangeSet, AnAddedRangeJoinsThoseThatItTouches) {
  const auto with = [](NumberRange range) {
    RangeSet set({{"a", {{10, 12}, {20, 22}, {30, 32}}}});
    set.add("a", range);
    return set.entries().front().second;
  };
  using Ranges = RangeSet::Ranges;
  EXPECT_EQ(with({1, 8}), (Ranges{{1, 8}, {10, 12}, {20, 22}, {30, 32}}));
  EXPECT_EQ(with({1, 9}), (Ranges{{1, 12}, {20, 22}, {30, 32}}));
  EXPECT_EQ(with({11, 11}), (Ranges{{10, 12}, {20, 22}, {30, 32}}));
  EXPECT_EQ(with({13, 18}), (Ranges{{10, 18}, {20, 22}, {30, 32}}));
  EXPECT_EQ(with({13, 19}), (Ranges{{10, 22}, {30, 32}}));
  EXPECT_EQ(with({14, 18}), (Ranges{{10, 12}, {14, 18}, {20, 22}, {30, 32}}));
  EXPECT_EQ(with({15, 29}), (Ranges{{10, 12}, {15, 32}}));
  EXPECT_EQ(with({1, 50}), (Ranges{{1, 50}}));
  EXPECT_EQ(with({33, 33}), (Ranges{{10, 12}, {20, 22}, {30, 33}}));
  EXPECT_EQ(with({34, kNumberMax}), (Ranges{{10, 12}, {20, 22}, {30, 32}, {34, kNumberMax}}));
}

TEST(RangeSet, HasTheNumbersOfTheNameAlone) {
  const RangeSet set({{"b", {{3, 5}, {7, 7}}}});
  for (const std::uint64_t number : {3U, 4U, 5U, 7U})
    EXPECT_TRUE(set.has("b", number)) << number;
  for (const std::uint64_t number : {0U, 2U, 6U, 8U})
    EXPECT_FALSE(set.has("b", number)) << number;
  for (const char* other : {"a", "bb", "c", ""})
    EXPECT_FALSE(set.has(other, 4)) << other;
  EXPECT_FALSE(RangeSet().has("b", 4));
}

/// A set of up to 3 names, and the same numbers one by one.
std::pair<RangeSet, std::map<std::string, std::set<std::uint64_t>>> random_set(std::mt19937_64& random) {
  std::pair<RangeSet, std::map<std::string, std::set<std::uint64_t>>> both;
  for (std::uint64_t left = random() % 12; left > 0; --left) {
    const std::string name(1, static_cast<char>('a' + random() % 3));
    const std::uint64_t first = 1 + random() % 60;
    const std::uint64_t last = first + random() % 6;
    both.first.add(name, {first, last});
    for (std::uint64_t number = first; number <= last; ++number)
      both.second[name].insert(number);
  }
  return both;
}

TEST(RangeSet, RandomSetsAgreeWithSingleNumbers) {
  std::mt19937_64 random(7);
  for (int round = 0; round < 2000; ++round) {
    auto [set, numbers] = random_set(random);
    const auto [other, more] = random_set(random);
    set.add(other);
    for (const auto& [name, of_name] : more)
      numbers[name].insert(of_name.begin(), of_name.end());
    for (const std::string name : {"a", "b", "c"}) {
      for (std::uint64_t number = 0; number < 70; ++number)
        ASSERT_EQ(set.has(name, number), numbers[name].count(number) != 0) << round << " " << name << " " << number;
    }
    ASSERT_EQ(set, RangeSet(set.entries())) << round << ": a sorted and joined set stays as it is";
    const auto back = RangeSet::from_bytes(set.to_bytes());
    ASSERT_TRUE(back && *back == set) << round;
  }
}

TEST(RangeSet, BytesHaveNamesCountsAndDistances) {
  EXPECT_EQ(RangeSet().to_bytes(), "");
  EXPECT_EQ(RangeSet({{"ab", {{1, 1}, {3, 5}}}, {"c", {{300, 300}}}}).to_bytes(), "\2ab\2\1\0\2\2\1c\1\xAC\2\0"s);
}

TEST(RangeSet, TheLargestNumbersAndNamesKeepTheirBytes) {
  const RangeSet set(
      {{std::string(255, 'x'), {{1, kNumberMax - 2}, {kNumberMax, kNumberMax}}}, {"y", {{kNumberMax, kNumberMax}}}});
  const auto back = RangeSet::from_bytes(set.to_bytes());
  ASSERT_TRUE(back);
  EXPECT_EQ(*back, set);
  EXPECT_TRUE(RangeSet::from_bytes("")->empty());
}

TEST(RangeSet, WithoutAnotherOneHasTheRemainingNumbers) {
  const auto set_of = [](unsigned bits) {
    RangeSet set;
    for (std::uint64_t number = 1; number <= 7; ++number) {
      if ((bits >> (number - 1) & 1U) != 0) set.add("a", {number, number});
    }
    return set;
  };
  for (unsigned all = 0; all < 128; ++all) {
    for (unsigned cut = 0; cut < 128; ++cut)
      ASSERT_TRUE(set_of(all).without(set_of(cut)) == set_of(all & ~cut)) << all << " without " << cut;
  }
  EXPECT_TRUE(set_of(5).without(RangeSet({{"b", {{1, 7}}}})) == set_of(5));
}

TEST(RangeSet, OtherBytesAreRefused) {
  ASSERT_TRUE(RangeSet::from_bytes("\1a\1\1\0"s));
  const std::pair<std::string, const char*> bad[] = {
      {"\0"s, "a name of no bytes"},
      {"\1a\0"s, "a name without ranges"},
      {"\1a\1\0\0"s, "a range that begins at 0"},
      {"\1a\2\1\0\1\0"s, "ranges that touch"},
      {"\1a\2\1\0\0\0"s, "a range that begins where the last one ends"},
      {"\1b\1\1\0\1a\1\1\0"s, "names in the wrong order"},
      {"\1a\1\1\0\1a\1\5\0"s, "a name twice"},
      {"\1a\1\x81\0\0"s, "a number in more bytes than it needs"},
      {"\1a\1\xFF\xFF\xFF\xFF\xFF\xFF\xFF\x1F\0"s, "a range that begins past the last number"},
      {"\1a\1\2\xFF\xFF\xFF\xFF\xFF\xFF\xFF\x0F"s, "a range that ends past the last number"},
      {"\1a\1\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF\1\0"s, "a number of 64 bits"},
      {"\1a\xFF\xFF\xFF\x7F\1\0"s, "more ranges than bytes"},
      {"\1a\1\1\0\0"s, "bytes after the end"},
      {"\5a\1\1\0"s, "a name that is cut short"},
  };
  for (const auto& [bytes, what] : bad)
    EXPECT_FALSE(RangeSet::from_bytes(bytes)) << what;
  const std::string whole = RangeSet({{"ws1~5k2m9x1q", {{1, 1}, {500, 70'000}}}}).to_bytes();
  for (std::size_t size = 1; size < whole.size(); ++size)
    EXPECT_FALSE(RangeSet::from_bytes(std::string_view(whole).substr(0, size))) << size;
}

}  // namespace
}  // namespace inkmesh::range_set_test
