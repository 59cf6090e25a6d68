#include "services/yjs/update.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "parsed.h"
#include "samples.h"

namespace inkmesh::yjs::update_test {
namespace {

using test::from_hex;
using test::parsed;
using test::refusal_of;
using test::to_hex;
using test::typed;

TEST(Update, SamplesOfYjsAreWrittenAsTheyWere) {
  for (const test::Sample& sample : test::kSamples) {
    std::string hex = sample.hex;
    // Yjs marks an item that has a key also when it names a neighbour instead. Nobody reads that bit.
    if (hex == test::kMap.hex) hex.replace(hex.find("a80100"), 2, "88");
    const std::string bytes = from_hex(sample.hex);
    EXPECT_EQ(to_hex(write(parsed(bytes))), hex) << sample.name;
  }
}

TEST(Update, ItsBeginIsNoUpdate) {
  for (const test::Sample& sample : test::kSamples) {
    const std::string bytes = from_hex(sample.hex);
    for (std::size_t size = 0; size < bytes.size(); ++size)
      EXPECT_NE(refusal_of(std::string(bytes, 0, size)), "") << sample.name << ", " << size << " bytes";
  }
}

TEST(Update, WhatYjsCannotReadOrApplyIsRefused) {
  const std::vector<std::pair<const char*, const char*>> cases = {
      {"0101 0100 0401017401ff 00", "a text that is not UTF-8"},
      {"0101 0101 00ffffffffffffff0f 00", "a struct of a wrong length"},
      {"0101 0100 1001 00", "a struct of an unknown kind"},                  // content 16
      {"0101 0105 8401050161 00", "an item that refers to a later one"},     // its left neighbour is itself
      {"0101 0105 4401060161 00", "an item that refers to a later one"},     // its right neighbour comes later
      {"0101 0105 04000105 0161 00", "an item that refers to a later one"},  // it is in itself
      {"0101 0100 040274 0161 00", "an item without a place"},
      {"0101 0100 05010174017b 00", "a value that is not JSON"},
      {"0101 0100 060101740162017b 00", "a value that is not JSON"},
      {"0101 0100 0701017407 00", "a type of an unknown kind"},
      {"0101 0100 080101740173 00", "a value of an unknown kind"},
      {"0101 0100 0901017401677e 00", "a document without options"},
      {"00 01 0101 00 ffffffffffffffffff01", "a number above 2^53"},
      {"00 01 0101 01 ffffffffffffff0f", "a deletion of a wrong length"},
  };
  for (const auto& [hex, reason] : cases)
    EXPECT_EQ(refusal_of(from_hex(hex)), reason) << hex;
}

TEST(Update, ClientsMayComeInAnyOrder) {
  const std::string bytes = from_hex("02 0101000001 0102000001 02 01010001 02010001");
  EXPECT_EQ(to_hex(write(parsed(bytes))), to_hex(from_hex("02 0102000001 0101000001 02 02010001 01010001")));
}

/// An array in an array, `levels` deep.
std::string nested(unsigned levels) {
  std::string bytes = from_hex("0101 0100 0801017401");
  for (unsigned i = 0; i < levels; ++i)
    bytes += from_hex("7501");
  return bytes + from_hex("7e 00");
}

/// The same as JSON, in an embed.
std::string nested_json(unsigned levels) {
  std::string bytes = from_hex("0101 0100 05010174");
  put_bytes(bytes, std::string(levels, '[') + std::string(levels, ']'));
  return bytes + from_hex("00");
}

TEST(Update, ValuesMayBeNestedUpToALimit) {
  // Nodes read updates on threads other than the main one.
  std::thread([] {
    for (const auto make : {nested, nested_json}) {
      EXPECT_EQ(refusal_of(make(kDepthMax)), "");
      for (const unsigned levels : {kDepthMax + 1, 100'000U}) {
        const std::string bytes = make(levels);
        EXPECT_EQ(refusal_of(bytes), "a value that is nested more than 1,000 levels deep");
        EXPECT_TRUE(std::get<Refusal>(read(bytes)).too_large);
      }
    }
  }).join();
}

TEST(Update, HasALimitOfParts) {
  const auto structs = [](std::size_t count) {
    std::string bytes = from_hex("01");
    bytes +=
        {static_cast<char>(count | 0x80U), static_cast<char>(count >> 7U | 0x80U), static_cast<char>(count >> 14U)};
    bytes += from_hex("0100");
    for (std::size_t i = 0; i < count; ++i)
      bytes += from_hex("0001");
    return bytes + from_hex("00");
  };
  EXPECT_EQ(refusal_of(structs(kPartsMax)), "");
  const std::string many = structs(kPartsMax + 1);
  const auto refusal = read(many);
  ASSERT_TRUE(std::holds_alternative<Refusal>(refusal));
  EXPECT_TRUE(std::get<Refusal>(refusal).too_large);
  EXPECT_THAT(refusal_of(many), ::testing::HasSubstr("400,000"));
}

TEST(Update, LettersThatFollowEachOtherAreMergedIntoOneString) {
  std::vector<Update> letters;
  for (Clock clock = 0; clock < 5; ++clock)
    letters.push_back(typed(1, clock, std::string_view("hello").substr(clock, 1)));
  const std::string expected = from_hex("0101 0100 0401017405") + "hello" + from_hex("00");
  const auto by_id = [](const Update& a, const Update& b) { return a.structs[0].id < b.structs[0].id; };
  do {
    EXPECT_EQ(to_hex(write(merge(letters))), to_hex(expected));
  } while (std::next_permutation(letters.begin(), letters.end(), by_id));
}

TEST(Update, AMergedUpdateHasEverythingOnce) {
  const Update begin = typed(1, 0, "abcd");
  const Update middle = typed(1, 2, "cdef");
  const Update end = typed(1, 5, "fg");
  EXPECT_EQ(write(merge({end, begin, middle, begin})), write(typed(1, 0, "abcdefg")));
}

TEST(Update, AGapIsWrittenAsASkip) {
  const std::string merged = write(merge({typed(1, 4, "e"), typed(1, 0, "ab")}));
  EXPECT_EQ(to_hex(merged), to_hex(from_hex("0103 0100 04010174026162 0a02 8401030165 00")));
  EXPECT_EQ(write(parsed(merged)), merged);
}

TEST(Update, DeletionsAreMergedWhereTheyTouch) {
  const std::string first = from_hex("00 02 02010001 0102 0002 0503");
  const std::string second = from_hex("00 01 01020203 0902");
  EXPECT_EQ(to_hex(write(merge({parsed(first), parsed(second)}))), to_hex(from_hex("00 02 02010001 0102 0008 0902")));
}

TEST(Update, AClientGetsWhatItLacks) {
  const Update both = merge({typed(1, 0, "abcdef"), typed(2, 0, "xyz")});
  EXPECT_EQ(write(newer(both, {})), write(both));
  EXPECT_EQ(write(newer(both, {{2, 3}, {1, 4}})), write(typed(1, 4, "ef")));
  EXPECT_EQ(write(newer(both, {{1, 6}})), write(typed(2, 0, "xyz")));
  EXPECT_TRUE(newer(both, {{2, 3}, {1, 9}}).empty());
}

TEST(Update, HalvesOfAnEmojiAreReplacementCharacters) {
  const std::string bytes = from_hex(test::kString.hex);  // a, two halves, e with accent
  Struct begin = parsed(bytes).structs.front();
  ASSERT_EQ(begin.length, 4U);
  const Struct end = cut(begin, 2);
  EXPECT_EQ(to_hex(write({{begin}, {}})), to_hex(from_hex("0101 0100 0401017404 61efbfbd 00")));
  EXPECT_EQ(to_hex(write({{end}, {}})), to_hex(from_hex("0101 0102 84010105 efbfbdc3a9 00")));
  // A merged update has the whole emoji if one of the updates has it.
  EXPECT_EQ(write(merge({{{end}, {}}, {{begin}, {}}, parsed(bytes)})), bytes);
}

TEST(Update, AStringCanBeCutAnywhere) {
  const std::string letters = "plain letters, \xC3\xA9, \xE2\x82\xAC, \xF0\x9F\x98\x80, and more plain letters";
  Update update = typed(1, 0, letters);
  update.structs[0].length = letters.size() - 1 - 2 - 2;
  for (Clock at = 1; at < update.structs[0].length; ++at) {
    Struct begin = update.structs[0];
    const Struct end = cut(begin, at);
    const std::string first = write({{begin}, {}});
    const std::string second = write({{end}, {}});
    EXPECT_EQ(parsed(first).structs[0].length, at);
    EXPECT_EQ(parsed(second).structs[0].length, update.structs[0].length - at);
    if (!begin.ends_with_half) {
      EXPECT_EQ(std::string(begin.bytes) + std::string(end.bytes), letters);
    }
  }
}

TEST(Update, ValuesCanBeCutAnywhere) {
  for (const test::Sample& sample : {test::kAny, test::kJson}) {
    const std::string bytes = from_hex(sample.hex);
    const Struct whole = parsed(bytes).structs.front();
    for (Clock at = 1; at < whole.length; ++at) {
      Struct begin = whole;
      const Struct end = cut(begin, at);
      const std::string second = write({{end}, {}});
      EXPECT_EQ(parsed(second).structs[0].length, whole.length - at) << sample.name;
      EXPECT_EQ(write({{begin, end}, {}}), bytes) << sample.name;
    }
  }
}

}  // namespace
}  // namespace inkmesh::yjs::update_test
