#include "services/yjs/outline.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "parsed.h"
#include "samples.h"
#include "services/yjs/combine.h"

namespace inkmesh::yjs::outline_test {
namespace {

using test::from_hex;
using test::outlined;
using test::parsed;
using test::to_hex;
using test::typed;
using ::testing::HasSubstr;

TEST(Outline, HasTheClocksOfTheUpdate) {
  for (const test::Sample& sample : test::kSamples) {
    const std::string bytes = from_hex(sample.hex);
    const Outline outline = outlined(bytes);
    Summary summary;
    summary.add(outline);
    EXPECT_TRUE(summary == test::summary_of(parsed(bytes))) << sample.name;
    EXPECT_EQ(outline.parts(), parsed(bytes).parts()) << sample.name;
    EXPECT_EQ(outline.ranges(), summary.ranges()) << sample.name;
    EXPECT_TRUE(outline.is_regular) << sample.name;
  }
}

TEST(Outline, WhatYjsTakesButNeverWritesIsMadeRegular) {
  struct Case {
    const char* name;
    const char* irregular;
    const char* regular;
  };
  const Case cases[] = {
      {"no letter", "0102 0100 0401017400 040101740161 00", "0101 0100 040101740161 00"},
      {"GC of nothing", "0101 0100 0000 00", "0000"},
      {"nothing deleted", "0101 0100 0101017400 00", "0000"},
      {"no value", "0101 0100 0801017400 00", "0000"},
      {"a Skip of nothing", "0103 0100 0001 0a00 0001 00", "0101 0100 0002 00"},
      {"a Skip with a neighbour", "0102 0100 4a01 0001 00", "0101 0101 0001 00"},
      {"GC with a neighbour", "0101 0100 8001 00", "0101 0100 0001 00"},
      {"clients out of order", "02 0101000001 0102000001 00", "02 0102000001 0101000001 00"},
      {"a client twice", "02 0101050001 0101000001 00", "01 030100 0001 0a04 0001 00"},
      {"a client's structs twice", "02 0101000003 0101010003 00", "01 0101000004 00"},
      {"a client's deletions twice", "00 02 01010501 01010001", "00 01 0102 0001 0501"},
      {"a deletion of nothing", "00 01 01010500", "0000"},
      {"deletions out of order", "00 01 0102 0501 0001", "00 01 0102 0001 0501"},
      {"deletions that overlap", "00 01 0102 0003 0202", "00 01 0101 0004"},
      {"trailing bytes", "0101 0100 0001 00 0707", "0101 0100 0001 00"},
      {"trailing zeros", "0000 0000000000000000000000000000", "0000"},
  };
  for (const Case& each : cases) {
    const std::string bytes = from_hex(each.irregular);
    const Outline outline = outlined(bytes);
    const Outline expected = outlined(from_hex(each.regular));
    EXPECT_TRUE(!outline.is_regular && expected.is_regular) << each.name;
    EXPECT_TRUE(outline.inserted == expected.inserted && outline.deletions == expected.deletions) << each.name;
    EXPECT_EQ(to_hex(combine({test::shared(bytes)}, {}).at(0)), to_hex(from_hex(each.regular))) << each.name;
    EXPECT_EQ(to_hex(write(parsed(bytes))), to_hex(from_hex(each.regular))) << each.name;
  }
}

TEST(Outline, OtherFormatsAreNotTakenForAnUpdateWithTrailingBytes) {
  EXPECT_THAT(test::refusal_of(from_hex("0000 0101 00 00 0104 0402746141 0101 00 00 01010000")), HasSubstr("v2"));
  EXPECT_THAT(test::refusal_of(from_hex("00010b 0101 0100 040101740161 00")), HasSubstr("y-protocols"));
}

std::string collected(std::size_t structs, Clock step) {
  std::string bytes = from_hex("01");
  put_number(bytes, structs * step);
  bytes += from_hex("0100");
  const std::string each = from_hex(step == 1 ? "0001" : "0001 0a01");
  for (std::size_t i = 0; i < structs; ++i)
    bytes += each;
  return bytes + from_hex("00");
}

TEST(Outline, HasALimitOfRangesButNotOfStructs) {
  const Outline outline = outlined(collected(kRangesMax + 1, 1));
  EXPECT_EQ(outline.structs, kRangesMax + 1);
  EXPECT_EQ(outline.ranges(), 1U);
  const auto refusal = outline_of(collected(kRangesMax + 1, 2));
  ASSERT_TRUE(std::holds_alternative<Refusal>(refusal));
  EXPECT_TRUE(std::get<Refusal>(refusal).too_large);
  EXPECT_THAT(std::get<Refusal>(refusal).reason, HasSubstr("1,000,000"));
}

TEST(Outline, AReceiptHasItsClocksWithoutContent) {
  Update update = merge({typed(1, 0, "abc"), typed(1, 5, "f"), typed(2, 7, "xy")});
  update.deletions = {{{3, 1}, 4}};
  EXPECT_EQ(to_hex(receipt_for(outlined(write(update)))),
            to_hex(from_hex("02 010207 0002 030100 0003 0a02 0001 01 03010103")));
}

TEST(Outline, ASummaryTellsWhichRangesItLacks) {
  Summary summary;
  summary.add(Outline{{{{2, 0}, 5}, {{1, 0}, 5}}, {{{1, 0}, 2}}});
  const Outline outline{{{{2, 1}, 3}, {{1, 4}, 6}}, {{{1, 0}, 1}, {{1, 3}, 4}}};
  EXPECT_FALSE(summary.has(outline));
  const Outline lacking = summary.lacking(outline);
  EXPECT_TRUE(lacking.inserted == (ClockRanges{{{1, 4}, 6}}));
  EXPECT_TRUE(lacking.deletions == (Deletions{{{1, 3}, 4}}));
  summary.add(lacking);
  EXPECT_TRUE(summary.has(outline) && summary.lacking(outline).empty());
}

}  // namespace
}  // namespace inkmesh::yjs::outline_test
