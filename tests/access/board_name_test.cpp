#include "access/board_name.h"

#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <random>
#include <string>
#include <vector>

#include "base/utf8.h"

namespace inkmesh::board_name_test {
namespace {

TEST(BoardName, IsTheChannelOfThePage) {
  EXPECT_EQ(channel_of_board("plan"), "drawing_plan");
  EXPECT_EQ(channel_of_board("class 7b"), "drawing_u:Y2xhc3MgN2I");
  EXPECT_EQ(channel_of_board("会议"), "drawing_u:5Lya6K6u");
  EXPECT_EQ(channel_of_board("  plan \n"), "drawing_plan");
  EXPECT_EQ(channel_of_board(""), "drawing_demo");
  EXPECT_EQ(channel_of_board("u:x"), "drawing_u:dTp4");
  EXPECT_EQ(channel_of_board("caf\u00e9"), channel_of_board("cafe\u0301"));
}

TEST(BoardName, CanBeTheAddressOfThePage) {
  EXPECT_EQ(channel_of_board("https://draw.example.org/?board=plan"), "drawing_plan");
  EXPECT_EQ(channel_of_board("http://127.0.0.1:8081/pad?stay=1&board=class+7b&element=a#token=x?board=no"),
            "drawing_u:Y2xhc3MgN2I");
  EXPECT_EQ(channel_of_board("draw.example.org/?board=%E4%BC%9A%E8%AE%AE"), "drawing_u:5Lya6K6u");
  EXPECT_EQ(channel_of_board("https://draw.example.org/"), "drawing_demo");
  EXPECT_EQ(channel_of_board(" HTTPS://example.org/draw\n"), "drawing_demo");
  EXPECT_EQ(channel_of_board("why?"), "drawing_u:d2h5Pw");
}

TEST(BoardName, OfAnEncryptedBoardIsInItsAddress) {
  EXPECT_EQ(channel_of_board("https://draw.example.org/encrypted?board=plan#key=x"), "drawing_u::plan");
  EXPECT_EQ(channel_of_board("https://example.org/draw/encrypted?stay=1&board=class+7b"), "drawing_u::u:Y2xhc3MgN2I");
  EXPECT_EQ(channel_of_board("127.0.0.1:8081/encrypted?board=plan"), "drawing_u::plan");
  for (const char* other : {"https://draw.example.org/?board=encrypted",
                            "https://draw.example.org/pad?board=/encrypted", "u::plan", ":plan", "u:", "u:u::plan"}) {
    const auto channel = channel_of_board(other);
    ASSERT_TRUE(channel.has_value()) << other;
    EXPECT_NE(channel->rfind("drawing_u::", 0), 0U) << other << " leads to " << *channel;
  }
}

TEST(BoardName, IsRefusedIfNoBoardCanHaveIt) {
  EXPECT_TRUE(channel_of_board(std::string(120, 'x')).has_value());
  EXPECT_FALSE(channel_of_board(std::string(121, 'x')).has_value());
  EXPECT_FALSE(channel_of_board("\xff").has_value());
  EXPECT_FALSE(channel_of_board("https://draw.example.org/?board=%ff").has_value());
}

/// Each character alone, and behind others that it may be joined with.
std::vector<std::u32string> many_names() {
  std::vector<std::u32string> names;
  std::vector<char32_t> joined;
  // Letters and marks of Latin, Greek, Cyrillic, Devanagari and Japanese, and the parts of Korean syllables.
  constexpr std::pair<char32_t, char32_t> kScripts[] = {
      {0x41, 0x5a},     {0x61, 0x7a},     {0xc0, 0x24f},    {0x300, 0x36f},   {0x391, 0x45f},   {0x915, 0x94d},
      {0x1100, 0x1112}, {0x1161, 0x1175}, {0x11a7, 0x11c2}, {0x3041, 0x309c}, {0xac00, 0xac1c}, {0x1e00, 0x1fff}};
  for (const auto& [first, last] : kScripts) {
    for (char32_t character = first; character <= last; ++character)
      joined.push_back(character);
  }
  for (char32_t character = 1; character < 0x30000; ++character) {
    if (character < 0xd800 || character > 0xdfff) names.push_back({character});
  }
  std::mt19937 random(1);  // NOLINT: the same names in each run
  for (int i = 0; i < 100'000; ++i) {
    std::u32string& name = names.emplace_back();
    for (unsigned length = 2 + random() % 4; length > 0; --length)
      name += joined[random() % joined.size()];
  }
  return names;
}

std::string utf8_of(const std::u32string& characters) {
  std::string text;
  for (const char32_t character : characters)
    append_utf8(text, character);
  return text;
}

// The names go to the function of the page as lines of percent-encoded text.
TEST(BoardName, AgreesWithTheScriptOfThePageForEachCharacter) {
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("inkmesh_names_" + std::to_string(std::random_device()()));
  std::filesystem::create_directories(folder);
  const std::vector<std::u32string> names = many_names();
  {
    std::ofstream file(folder / "names");
    for (const std::u32string& name : names) {
      for (const char byte : utf8_of(name)) {
        char text[4];
        std::snprintf(text, sizeof text, "%%%02x", static_cast<unsigned>(static_cast<unsigned char>(byte)));
        file << text;
      }
      file << '\n';
    }
  }
  const std::string script =
      "import { readFileSync, writeFileSync } from 'node:fs';"
      "import { readAddress } from '" INKMESH_SOURCE_DIR
      "/web/pages/common/address.js';"
      "const names = readFileSync('" +
      (folder / "names").string() +
      "', 'utf8').trim().split('\\n');"
      "const isNew = (name) => /\\p{Cn}/u.test(decodeURIComponent(name));"
      "const channel = (name) => isNew(name) ? '' : readAddress('?board=' + name).channel;"
      "writeFileSync('" +
      (folder / "channels").string() + "', names.map(channel).join('\\n') + '\\n');";
  std::ofstream(folder / "script.mjs") << script;
  ASSERT_EQ(std::system(("node " + (folder / "script.mjs").string()).c_str()), 0);  // NOLINT: a program of this test
  std::ifstream channels(folder / "channels");
  std::size_t compared = 0;
  for (const std::u32string& name : names) {
    std::string channel;
    ASSERT_TRUE(std::getline(channels, channel));
    if (channel.empty()) continue;  // a character that this Node.js does not know
    ++compared;
    ASSERT_EQ(channel_of_board(utf8_of(name)), channel) << "of character " << std::hex << unsigned{name[0]};
  }
  EXPECT_GT(compared, 200'000U);
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace inkmesh::board_name_test
