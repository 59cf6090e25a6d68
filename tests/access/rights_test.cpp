#include <gtest/gtest.h>

#include "inkmesh/access.h"

namespace inkmesh::rights_test {
namespace {

TEST(Rights, TheHighestMatchingPatternCounts) {
  Rights rights;
  rights.add("team7:*", Right::read);
  rights.add("team7:plan", Right::write);
  EXPECT_EQ(rights.on("team7:plan"), Right::write);
  EXPECT_EQ(rights.on("team7:plans"), Right::read);
  EXPECT_EQ(rights.on("team7:"), Right::read);
  EXPECT_EQ(rights.on("team70"), Right::none);
  EXPECT_EQ(rights.on("team7"), Right::none);
  EXPECT_EQ(rights.on_all(), Right::none);
  rights.add("*", Right::admin);
  EXPECT_EQ(rights.on("anything"), Right::admin);
  EXPECT_EQ(rights.on_all(), Right::admin);
}

TEST(Rights, PatternsAreChannelsOrTheirBeginnings) {
  for (const char* good : {"*", "a", "a*", "team7:*"})
    EXPECT_TRUE(valid_pattern(good)) << good;
  for (const char* bad : {"", "**", "a*b", "*a", "a b"})
    EXPECT_FALSE(valid_pattern(bad)) << bad;
}

TEST(User, IdsAreTextWithoutControlCharacters) {
  EXPECT_TRUE(valid_user("auth0|5f7c8ec7"));
  EXPECT_TRUE(valid_user("Анна"));
  EXPECT_FALSE(valid_user(""));
  EXPECT_FALSE(valid_user("a\nb"));
  EXPECT_FALSE(valid_user("\xff"));
  EXPECT_FALSE(valid_user(std::string(kUserBytesMax + 1, 'a')));
}

}  // namespace
}  // namespace inkmesh::rights_test
