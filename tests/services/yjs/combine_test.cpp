#include "services/yjs/combine.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "parsed.h"
#include "samples.h"

namespace inkmesh::yjs::combine_test {
namespace {

using test::from_hex;
using test::outlined;
using test::parsed;
using test::shared;
using test::to_hex;
using test::typed;

const Selection kKeepingDeleted{nullptr, nullptr, true};

SharedBytes letters(YjsClient client, Clock clock, std::string_view text) {
  return shared(write(typed(client, clock, text)));
}

SharedBytes deleting(const Deletions& deletions) {
  return shared(write({{}, deletions}));
}

std::string one(const std::vector<SharedBytes>& updates, const Selection& selection = {}) {
  const std::vector<std::string> pieces = combine(updates, selection);
  EXPECT_EQ(pieces.size(), 1U);
  return pieces.front();
}

/// Also checks that the pieces are regular, and that together they are the update.
std::vector<std::string> pieces_of(const std::string& update, const PieceSize& size) {
  std::vector<std::string> pieces = combine({shared(update)}, kKeepingDeleted, size);
  std::vector<SharedBytes> again;
  for (const std::string& piece : pieces) {
    EXPECT_TRUE(outlined(piece).is_regular);
    EXPECT_LE(outlined(piece).parts(), size.parts);
    again.push_back(shared(piece));
  }
  EXPECT_EQ(to_hex(one(again, kKeepingDeleted)), to_hex(write(parsed(update))));
  return pieces;
}

TEST(Combine, NothingIsOneEmptyUpdate) {
  EXPECT_EQ(combine({}, {}, {1, 1}), std::vector{write({})});
}

TEST(Combine, HasEachClockOnceInAnyOrder) {
  std::vector updates{letters(1, 0, "abcd"), letters(1, 2, "cdef"), letters(1, 5, "fg"), letters(1, 1, "b"),
                      letters(2, 3, "x")};
  const std::string expected = write(merge({typed(1, 0, "abcdefg"), typed(2, 3, "x")}));
  std::sort(updates.begin(), updates.end());
  do {
    EXPECT_EQ(to_hex(one(updates)), to_hex(expected));
  } while (std::next_permutation(updates.begin(), updates.end()));
}

TEST(Combine, LeavesOutWhatIsSelected) {
  const std::vector updates{letters(1, 0, "abcdef"), letters(2, 0, "xyz"), deleting({{{2, 0}, 1}, {{1, 5}, 6}})};
  Selection selection;
  selection.than = std::make_shared<const StateVector>(StateVector{{2, 3}, {1, 4}});
  selection.known = std::make_shared<const Deletions>(Deletions{{{2, 0}, 2}});
  EXPECT_EQ(to_hex(one(updates, selection)), to_hex(from_hex("01 020104 8401030165 81010401 01 01010501")));
  selection.keeps_deleted = true;
  EXPECT_EQ(to_hex(one(updates, selection)), to_hex(from_hex("01 010104 840103026566 01 01010501")));
}

TEST(Combine, DropsContentThatOtherUpdatesDelete) {
  Selection selection;
  selection.deleted = std::make_shared<const Deletions>(Deletions{{{1, 0}, 3}});
  EXPECT_EQ(to_hex(one({letters(1, 0, "abc")}, selection)), to_hex(from_hex("0101 0100 0101017403 00")));
}

TEST(Combine, DropsThePlacesInDeletedTypes) {
  const auto kept = shared(from_hex("0104010007010161020400010001788401010179c401010102017a0101010004"));
  EXPECT_EQ(to_hex(one({kept})), "01020100010101610100030101010004");
}

TEST(Combine, ContentWinsIfDeletedContentIsKept) {
  std::vector updates{shared(from_hex("0101 0100 0008 00")), shared(from_hex("0101 0100 0101017406 00")),
                      letters(1, 1, "b"), shared(write(merge({typed(1, 3, "d"), typed(1, 6, "g")})))};
  const std::string expected =
      from_hex("0107 0100 0101017401 8401000162 81010101 8401020164 81010302 8401050167 0001 00");
  std::sort(updates.begin(), updates.end());
  do {
    EXPECT_EQ(to_hex(one(updates, kKeepingDeleted)), to_hex(expected));
  } while (std::next_permutation(updates.begin(), updates.end()));
}

TEST(Combine, AnUpdateThatFitsIsNotCut) {
  const std::string update = write(merge({typed(1, 0, std::string(300, 'a')), {{}, {{{2, 0}, 1}}}}));
  EXPECT_EQ(pieces_of(update, {update.size(), 2}), std::vector{update});
  EXPECT_EQ(pieces_of(update, {update.size() - 1, 2}).size(), 3U);
}

TEST(Combine, TheLastPieceHasTheFirstClocksAndTheDeletions) {
  const std::string emoji = "\xF0\x9F\x98\x80";
  std::string text;
  for (int i = 0; i < 200; ++i)
    text += emoji + "a\xC3\xA9";
  Update of_emoji = typed(2, 0, text);
  of_emoji.structs[0].length = 800;
  const Deletions deletions{{{2, 6}, 7}, {{1, 9}, 12}};
  const std::string update = write(merge({of_emoji, typed(1, 5, std::string(500, 'b')), {{}, deletions}}));
  for (std::size_t bytes = 100; bytes < 110; ++bytes) {
    const std::vector<std::string> pieces = pieces_of(update, {bytes});
    for (const std::string& piece : pieces)
      EXPECT_LE(piece.size(), bytes);
    const Outline last = outlined(pieces.back());
    EXPECT_TRUE(last.inserted == (ClockRanges{{{2, 0}, 2}, {{1, 5}, 6}}));
    EXPECT_TRUE(last.deletions == deletions);
  }
}

TEST(Combine, EverySampleCanBeCutToAnySize) {
  for (const test::Sample& sample : test::kSamples) {
    for (std::size_t bytes = 1; bytes < 70; ++bytes) {
      for (const std::string& piece : pieces_of(from_hex(sample.hex), {bytes, 1 + bytes % 3}))
        EXPECT_TRUE(piece.size() <= bytes || outlined(piece).parts() <= 1) << sample.name << ", " << bytes;
    }
  }
}

TEST(Combine, LargeLeadingValuesGoEarly) {
  std::string update = from_hex("0101 0100 08010161 04");
  for (const std::size_t size : {5'000U, 2'000U, 1U, 2'000U}) {
    update += from_hex("74");
    put_bytes(update, std::string(size, 'x'));
  }
  const std::vector<std::string> pieces = pieces_of(update + from_hex("00"), {4'500});
  ASSERT_EQ(pieces.size(), 3U);
  EXPECT_TRUE(outlined(pieces[0]).inserted == (ClockRanges{{{1, 0}, 1}}));
  EXPECT_TRUE(outlined(pieces[1]).inserted == (ClockRanges{{{1, 1}, 2}, {{1, 3}, 4}}));
  EXPECT_TRUE(outlined(pieces[2]).inserted == (ClockRanges{{{1, 2}, 3}}));
}

TEST(Combine, ManyDeletionsOrClientsAreSpreadOverPieces) {
  Update update;
  for (YjsClient client = 300; client > 0; --client) {
    update.structs.push_back(typed(client, 0, "abc").structs[0]);
    update.deletions.push_back({{client, 0}, 1});
    update.deletions.push_back({{client, 2}, 3});
  }
  EXPECT_EQ(pieces_of(write(update), {SIZE_MAX, 400}).size(), 3U);
  for (const std::string& piece : pieces_of(write(update), {1'000, 70}))
    EXPECT_LE(piece.size(), 1'000U);
}

}  // namespace
}  // namespace inkmesh::yjs::combine_test
