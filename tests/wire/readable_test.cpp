#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "wire/readable.h"

namespace inkmesh::wire::readable_test {
namespace {

std::string readable(std::string json) {
  make_readable(json);
  return json;
}

TEST(Readable, HalfAnEmojiBecomesAReplacementCharacter) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"("ready \ud83d")", R"("ready \ufffd")"},
      {R"("\ud83d\ude00")", R"("\ud83d\ude00")"},
      {R"("\uD83D\uDE00")", R"("\uD83D\uDE00")"},
      {R"("\ude00\ud83d")", R"("\ufffd\ufffd")"},
      {R"("\ud83d\ud83d\ude00")", R"("\ufffd\ud83d\ude00")"},
      {R"("\ud83dx\ude00")", R"("\ufffdx\ufffd")"},
      {R"("\\ud83d")", R"("\\ud83d")"},
      {R"("\\\ud83d")", R"("\\\ufffd")"},
      {R"({"\udbff":["\u0041","\n\ud7ff"]})", R"({"\ufffd":["\u0041","\n\ud7ff"]})"},
  };
  for (const auto& [json, expected] : cases)
    EXPECT_EQ(readable(json), expected) << json;
}

}  // namespace
}  // namespace inkmesh::wire::readable_test
