#include <gtest/gtest.h>

#include <cstdint>
#include <map>

#include "model/split_map.h"

namespace inkmesh::split_map_test {
namespace {

std::uint64_t mixed(std::uint64_t key) {
  return key * 0x9e3779b97f4a7c15U;
}

TEST(SplitMap, HoldsWhatAMapHolds) {
  SplitMap<std::uint64_t, int> split(7);
  std::map<std::uint64_t, int> plain;
  for (std::uint64_t i = 0; i < 20'000; ++i) {
    const std::uint64_t key = mixed(i) % 5'000;
    if (i % 3 == 0) {
      split.erase(key);
      plain.erase(key);
    } else {
      ++split.at(key);
      ++plain[key];
    }
  }
  ASSERT_EQ(split.size(), plain.size());
  for (std::uint64_t key = 0; key < 5'000; ++key) {
    const int* found = split.find(key);
    const auto expected = plain.find(key);
    ASSERT_EQ(found != nullptr, expected != plain.end()) << key;
    EXPECT_TRUE(found == nullptr || *found == expected->second) << key;
  }
  std::map<std::uint64_t, int> visited;
  split.for_each([&visited](std::uint64_t key, int value) { visited[key] = value; });
  EXPECT_EQ(visited, plain);
}

}  // namespace
}  // namespace inkmesh::split_map_test
